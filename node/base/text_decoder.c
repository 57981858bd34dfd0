/* Converts saved text to UTF-8 as it arrives. */
#include "base/text_decoder.h"

#include <string.h>

#define REMEDY "; save it as UTF-8"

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

/* True for two Latin characters whose high bytes are at `high` and `high + 2`. */
static bool looks_like_utf16(const uint8_t start[static 4], size_t high)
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
        (looks_like_utf16(decoder->pending, 0) || looks_like_utf16(decoder->pending, 1))) {
        return "looks like UTF-16 without a byte order mark" REMEDY;
    }
    start = text_skip_bom(start);
    buf_append(out, start.data, start.size);
    decoder->encoding = TEXT_UTF8;
    decoder->pending_size = 0;
    return NULL;
}

static void append_utf8(struct buf *out, uint32_t point)
{
    static const uint8_t first_bits[] = {0x00, 0xc0, 0xe0, 0xf0};
    unsigned more = (point >= 0x80) + (point >= 0x800) + (point >= 0x10000);
    buf_append_byte(out, (uint8_t)(first_bits[more] | point >> (6 * more)));
    while (more-- > 0) {
        buf_append_byte(out, (uint8_t)(0x80 | ((point >> (6 * more)) & 0x3f)));
    }
}

static uint32_t unit_at(const struct text_decoder *decoder, size_t offset)
{
    const uint8_t *unit = decoder->pending + offset;
    size_t high = decoder->encoding == TEXT_UTF16_LE ? 1 : 0;
    return (uint32_t)unit[high] << 8 | unit[1 - high];
}

/* Appends the pending UTF-16 character if it is complete (RFC 2781, 2.2). */
static const char *convert_pending(struct text_decoder *decoder, struct buf *out)
{
    if (decoder->pending_size < 2) {
        return NULL;
    }
    uint32_t point = unit_at(decoder, 0);
    if ((point & 0xf800) == 0xd800) {
        if (decoder->pending_size < 4) {
            return NULL;
        }
        uint32_t low = unit_at(decoder, 2);
        if (point >= 0xdc00 || (low & 0xfc00) != 0xdc00) {
            return bad_utf16;
        }
        point = 0x10000 + ((point & 0x3ff) << 10 | (low & 0x3ff));
    }
    append_utf8(out, point);
    decoder->pending_size = 0;
    return NULL;
}

const char *text_decoder_feed(struct text_decoder *decoder, struct bytes chunk, bool is_last,
                              struct buf *out)
{
    const uint8_t *data = chunk.data;
    size_t at = 0;
    const char *problem = NULL;
    if (decoder->encoding == TEXT_UNKNOWN) {
        while (at < chunk.size && decoder->pending_size < sizeof(decoder->pending)) {
            decoder->pending[decoder->pending_size++] = data[at++];
        }
        /* A short first line from a pipe or a terminal must not wait for the second. */
        bool has_line = memchr(decoder->pending, '\n', decoder->pending_size) != NULL;
        if (decoder->pending_size < sizeof(decoder->pending) && !is_last && !has_line) {
            return NULL;
        }
        problem = choose_encoding(decoder, out);
        if (problem != NULL) {
            return problem;
        }
    }
    if (decoder->encoding == TEXT_UTF8) {
        if (at < chunk.size) {
            buf_append(out, data + at, chunk.size - at);
        }
        return NULL;
    }
    problem = convert_pending(decoder, out);
    while (problem == NULL && at < chunk.size) {
        decoder->pending[decoder->pending_size++] = data[at++];
        problem = convert_pending(decoder, out);
    }
    return is_last && decoder->pending_size > 0 ? bad_utf16 : problem;
}
