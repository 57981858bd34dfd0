#include "json/json_repair.h"

#include "base/errors.h"
#include "base/hex.h"

#include <ctype.h>

#define ESCAPE_BYTES 6 /* of \uXXXX */

enum half { HALF_NONE, HALF_HIGH, HALF_LOW };

static enum half surrogate_at(struct bytes text, size_t at)
{
    const uint8_t *escape = (const uint8_t *)text.data + at;
    if (text.size - at < ESCAPE_BYTES || escape[0] != '\\' || escape[1] != 'u' ||
        tolower(escape[2]) != 'd' || !isxdigit(escape[3]) || escape[3] < '8' ||
        !isxdigit(escape[4]) || !isxdigit(escape[5])) {
        return HALF_NONE;
    }
    return tolower(escape[3]) <= 'b' ? HALF_HIGH : HALF_LOW;
}

/* Returns the size of the escape at `at`. */
static size_t repair_escape(struct bytes text, size_t at, struct buf *out, bool *has_replaced)
{
    const uint8_t *escape = (const uint8_t *)text.data + at;
    const enum half half = surrogate_at(text, at);
    size_t size = 2;
    if (half == HALF_HIGH && surrogate_at(text, at + ESCAPE_BYTES) == HALF_LOW) {
        size = (size_t)2 * ESCAPE_BYTES;
    } else if (half != HALF_NONE) {
        buf_append_text(out, "\uFFFD");
        *has_replaced = true;
        return ESCAPE_BYTES;
    } else if (at + 1 == text.size || escape[1] < ' ') {
        buf_append_text(out, "\\\\"); /* it ends a line of a pasted command */
        return 1;
    }
    buf_append(out, escape, size);
    return size;
}

/* A script pastes a program's output into a string, or cuts a text in the middle of an emoji. */
struct json_repairs json_repair(struct bytes text, struct buf *out)
{
    struct json_repairs repairs = {.values_max = 1};
    const uint8_t *data = text.data;
    bool is_in_string = false;
    for (size_t at = 0; at < text.size;) {
        const uint8_t byte = data[at];
        if (is_in_string && byte == '\\') {
            at += repair_escape(text, at, out, &repairs.has_replaced);
            continue;
        }
        if (is_in_string && byte < ' ') {
            const char escape[] = {
                '\\', 'u', '0', '0', HEX_DIGITS[byte >> 4], HEX_DIGITS[byte & 15]};
            buf_append(out, escape, sizeof(escape));
        } else {
            buf_append_byte(out, byte);
        }
        is_in_string ^= byte == '"';
        repairs.values_max += !is_in_string && (byte == ',' || byte == '[' || byte == '{');
        at++;
    }
    return repairs;
}

int json_parse_repaired(struct bytes text, json_t **out)
{
    int rc = json_parse(text, out, NULL);
    if (rc == ERR_INVALID) {
        struct buf repaired = {0};
        (void)json_repair(text, &repaired);
        if (buf_failed(&repaired)) {
            rc = ERR_NOMEM;
        } else if (!bytes_equal(buf_bytes(&repaired), text)) {
            rc = json_parse(buf_bytes(&repaired), out, NULL);
        }
        buf_finish(&repaired);
    }
    return rc;
}
