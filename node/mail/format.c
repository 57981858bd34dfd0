/* Addresses and headers. */
#include "mail/format.h"

#include "base/base64.h"
#include "base/hex.h"
#include "base/text.h"
#include "base/utc.h"
#include "base/utf8.h"
#include "mail/idn.h"

#include <ctype.h>
#include <utf8proc.h>

#define HEADER_VALUE_BYTES_MAX 900 /* RFC 5322, 2.1.1: a line has at most 998 */
#define PLAIN_BYTES_MAX 400        /* each of them may need a backslash */
/* RFC 2047, 2: a line with an encoded word has at most 76 characters. */
#define SUBJECT_WORD_BYTES_MAX 39
#define NAME_WORD_BYTES_MAX 42

/* ---- addresses ---- */

/* False for what is invisible, and for what a relay may map to a space or to ASCII punctuation
 * (UTS #46). Some scripts need the joiners. */
static bool is_of_script(uint32_t point)
{
    enum { NON_JOINER = 0x200c, JOINER = 0x200d, IDEOGRAPHIC_STOP = 0x3002, PARTS_MAX = 18 };
    utf8proc_int32_t parts[PARTS_MAX];
    /* NOLINTNEXTLINE(clang-analyzer-optin.core.EnumCastOutOfRange): the options are flags */
    const utf8proc_option_t options = UTF8PROC_DECOMPOSE | UTF8PROC_COMPAT;
    const utf8proc_ssize_t count =
        utf8proc_decompose_char((utf8proc_int32_t)point, parts, PARTS_MAX, options, NULL);
    for (utf8proc_ssize_t i = 0; i < count && i < PARTS_MAX; i++) {
        if (parts[i] == IDEOGRAPHIC_STOP || (parts[i] < 0x80 && !isalnum(parts[i]))) {
            return false;
        }
    }
    const utf8proc_category_t category = utf8proc_category((utf8proc_int32_t)point);
    return point == NON_JOINER || point == JOINER ||
           (category != UTF8PROC_CATEGORY_CF && category != UTF8PROC_CATEGORY_ZS);
}

/* Words with single dots between them, of letters, digits, `signs` and any other script. */
static bool is_dotted(struct bytes rest, const char *signs)
{
    uint32_t last = '.';
    for (size_t size; (size = bytes_utf8_character(rest)) > 0;) {
        const uint32_t point = text_code_point((struct bytes){rest.data, size});
        const bool is_allowed =
            point == '.'
                ? last != '.'
                : !text_is_control(point) &&
                      (point >= 0x80 ? is_of_script(point)
                                     : isalnum((int)point) || strchr(signs, (int)point) != NULL);
        /* Some programs decode an encoded word even in an address. */
        if (!is_allowed || (last == '=' && point == '?')) {
            return false;
        }
        last = point;
        rest = (struct bytes){(const char *)rest.data + size, rest.size - size};
    }
    return rest.size == 0 && last != '.';
}

bool mail_is_address(struct bytes address)
{
    const char *sign = address.size > 0 ? memchr(address.data, '@', address.size) : NULL;
    if (sign == NULL || address.size > MAIL_ADDRESS_BYTES_MAX) {
        return false;
    }
    const size_t local_size = (size_t)(sign - (const char *)address.data);
    return is_dotted((struct bytes){address.data, local_size}, "!#$%&'*+-/=?^_`{|}~") &&
           is_dotted((struct bytes){sign + 1, address.size - local_size - 1}, "-_");
}

/* ---- headers ---- */

void format_line(struct buf *out, struct bytes text, size_t size_max)
{
    while (text.size > 0) {
        size_t size = bytes_utf8_character(text);
        struct bytes character = {text.data, size};
        if (size == 0) {
            character = bytes_of_text("\xEF\xBF\xBD");
            size = 1;
        } else if (text_is_control(text_code_point(character))) {
            character = bytes_of_text(" ");
        }
        if (out->size + character.size > size_max) {
            return;
        }
        buf_append(out, character.data, character.size);
        text = (struct bytes){(const char *)text.data + size, text.size - size};
    }
}

static bool is_printable_ascii(const char *text)
{
    while (*text >= ' ' && *text <= '~') {
        text++;
    }
    return *text == '\0';
}

/* RFC 2047, 5: each word has whole characters. */
static void append_encoded_words(struct buf *out, struct bytes text, size_t word_bytes_max)
{
    const uint8_t *data = text.data;
    for (size_t begin = 0, end; begin < text.size; begin = end) {
        end = begin + utf8_fit((struct bytes){data + begin, text.size - begin}, word_bytes_max);
        buf_append_text(out, begin > 0 ? "\r\n =?UTF-8?B?" : "=?UTF-8?B?");
        base64_append(out, (struct bytes){data + begin, end - begin}, BASE64_PADDED);
        buf_append_text(out, "?=");
    }
}

static void append_text(struct buf *out, struct bytes text, bool is_name)
{
    SCOPED(buf) line = {};
    format_line(&line, text, MAIL_SUBJECT_BYTES_MAX);
    const char *plain = buf_text(&line);
    if (line.size > PLAIN_BYTES_MAX || !is_printable_ascii(plain) || strstr(plain, "=?") != NULL) {
        append_encoded_words(out, buf_bytes(&line),
                             is_name ? NAME_WORD_BYTES_MAX : SUBJECT_WORD_BYTES_MAX);
        buf_append_text(out, is_name ? "\r\n" : "");
    } else if (is_name && line.size > 0) {
        buf_append_byte(out, '"');
        for (; *plain != '\0'; plain++) {
            buf_printf(out, "%s%c", *plain == '"' || *plain == '\\' ? "\\" : "", *plain);
        }
        buf_append_byte(out, '"');
    } else {
        buf_append_text(out, plain);
    }
    out->failed |= buf_failed(&line);
}

void mail_add_header(struct mail *mail, const char *name, const char *value)
{
    mail->headers.failed |= !is_printable_ascii(value) || strlen(value) > HEADER_VALUE_BYTES_MAX;
    buf_printf(&mail->headers, "%s: %s%c", name, value, 0);
}

void format_headers(struct buf *out, const struct mail *mail, const struct mail_relay *relay,
                    int64_t now_ms)
{
    const char *from = (const char *)relay->from_address.data;
    const char *domain = strchr(from, '@') + 1;
    char id[2 * MAIL_ID_BYTES + 1];
    hex_write(mail->id, MAIL_ID_BYTES, id);
    buf_append_text(out, "From: ");
    append_text(out, buf_bytes(&relay->from_name), true);
    buf_printf(out, " <%s>%cTo: ", from, 0);
    idn_append_address(out, bytes_of_text(mail->to));
    buf_printf(out, "%cSubject: ", 0);
    append_text(out, buf_bytes(&mail->subject), false);
    buf_printf(out, "%cDate: %s%c", 0, utc_format(now_ms, UTC_MAIL).text, 0);
    buf_printf(out, "Message-ID: <%s@%s>%c", id, domain, 0);
    buf_printf(out, "Auto-Submitted: auto-generated%c", 0);
    buf_append(out, mail->headers.data, mail->headers.size);
    out->failed |= buf_failed(&mail->headers) || buf_failed(&mail->subject);
}
