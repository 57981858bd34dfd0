/* Converts saved text to UTF-8 as it arrives. */
#include "base/text_decoder.h"
#include "base/ascii.h"
#include "base/check.h"

#include "base/unconst.h"

#include <errno.h>
#include <iconv.h>
#include <string.h>

#define REMEDY "; save it as UTF-8"

enum { UNIT_BYTES = 2, CONVERTED_BYTES = 4096 };

static const char bad_utf16[] = "is UTF-16 with an incomplete character" REMEDY;

static bool has_prefix(struct bytes text, const char *prefix, size_t size)
{
    return text.size >= size && memcmp(text.data, prefix, size) == 0;
}

struct bytes text_skip_bom(struct bytes text)
{
    if (!has_prefix(text, "\xef\xbb\xbf", 3)) {
        return text;
    }
    return (struct bytes){(const uint8_t *)text.data + 3, text.size - 3};
}

struct bytes text_line_content(struct bytes line)
{
    line = text_skip_bom(line);
    while (line.size > 0 && ((const char *)line.data)[line.size - 1] == '\r') {
        line.size--;
    }
    return line;
}

/* True if the bytes at `high` and `high + 2` are NUL, and the others are not. No text begins so. */
static bool has_alternate_nuls(const uint8_t start[static 4], size_t high)
{
    return start[high] == 0 && start[high + 2] == 0 && start[1 - high] != 0 && start[3 - high] != 0;
}

/* Chooses the encoding from the pending bytes, and consumes the byte order mark. */
static const char *choose_encoding(struct text_decoder *decoder, struct buf *out)
{
    struct bytes start = {decoder->pending, decoder->pending_size};
    if (has_prefix(start, "\xff\xfe\0\0", 4) || has_prefix(start, "\0\0\xfe\xff", 4)) {
        return "is UTF-32" REMEDY;
    }
    if (has_prefix(start, "\xff\xfe", 2) || has_prefix(start, "\xfe\xff", 2)) {
        decoder->encoding = decoder->pending[0] == 0xff ? TEXT_UTF16_LE : TEXT_UTF16_BE;
        decoder->pending_size -= 2;
        memmove(decoder->pending, decoder->pending + 2, decoder->pending_size);
        return NULL;
    }
    if (start.size == 4 &&
        (has_alternate_nuls(decoder->pending, 0) || has_alternate_nuls(decoder->pending, 1))) {
        return "looks like UTF-16 without a byte order mark" REMEDY;
    }
    start = text_skip_bom(start);
    buf_append(out, start.data, start.size);
    decoder->encoding = TEXT_UTF8;
    decoder->pending_size = 0;
    return NULL;
}

/* Leaves an incomplete character at the end of `input` pending, unless it `is_last`. */
static const char *convert(struct text_decoder *decoder, iconv_t converter, struct bytes input,
                           bool is_last, struct buf *out)
{
    char *from = unconst(input.data);
    size_t left = input.size;
    decoder->pending_size = 0;
    while (left > 0) {
        char converted[CONVERTED_BYTES];
        char *to = converted;
        size_t space = sizeof(converted);
        const int error = iconv(converter, &from, &left, &to, &space) == (size_t)-1 ? errno : 0;
        buf_append(out, converted, sizeof(converted) - space);
        if (error == 0 || error == E2BIG) {
            continue;
        }
        if (error == EINVAL && !is_last) {
            CHECK(left < sizeof(decoder->pending));
            memcpy(decoder->pending, from, left);
            decoder->pending_size = left;
            break;
        }
        if (!decoder->marks_invalid) {
            return bad_utf16;
        }
        const size_t size = left < UNIT_BYTES ? left : UNIT_BYTES;
        buf_append_byte(out, TEXT_INVALID_MARK);
        from += size;
        left -= size;
    }
    return NULL;
}

static const char *feed_utf16(struct text_decoder *decoder, struct bytes chunk, bool is_last,
                              struct buf *out)
{
    /* With the byte order named, the conversion has no state that the next chunk would need. */
    iconv_t converter =
        iconv_open("UTF-8", decoder->encoding == TEXT_UTF16_LE ? "UTF-16LE" : "UTF-16BE");
    if ((intptr_t)converter == -1) {
        return "is UTF-16, for which the C library cannot load its converter" REMEDY;
    }
    struct buf input = {0};
    buf_append(&input, decoder->pending, decoder->pending_size);
    buf_append(&input, chunk.data, chunk.size);
    out->failed |= buf_failed(&input);
    const char *problem = convert(decoder, converter, buf_bytes(&input), is_last, out);
    buf_finish(&input);
    iconv_close(converter);
    return problem;
}

const char *text_decoder_feed(struct text_decoder *decoder, struct bytes chunk, bool is_last,
                              struct buf *out)
{
    const uint8_t *data = chunk.data;
    size_t at = 0;
    if (decoder->encoding == TEXT_UNKNOWN) {
        while (at < chunk.size && decoder->pending_size < sizeof(decoder->pending)) {
            decoder->pending[decoder->pending_size++] = data[at++];
        }
        /* A short first line from a pipe or a terminal must not wait for the second. */
        bool has_line = memchr(decoder->pending, '\n', decoder->pending_size) != NULL;
        if (decoder->pending_size < sizeof(decoder->pending) && !is_last && !has_line) {
            return NULL;
        }
        const char *problem = choose_encoding(decoder, out);
        if (problem != NULL) {
            return problem;
        }
    }
    chunk = ascii_skip(chunk, at);
    if (decoder->encoding != TEXT_UTF8) {
        return feed_utf16(decoder, chunk, is_last, out);
    }
    buf_append(out, chunk.data, chunk.size);
    return NULL;
}
