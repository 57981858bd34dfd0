/* A shortcut for the JSON that most requests are: short, without escapes, and with only small whole
 * numbers. It builds the same tree as jansson's parser, which reads a byte at a time. Anything
 * else, including every invalid text, is left to jansson. */
#include "json/json_internal.h"

#include <string.h>

#define TEXT_BYTES_MAX 4096 /* limits the work that is lost when it gives up */
#define KEY_BYTES_MAX 63
#define DEPTH_MAX 16
#define DIGITS_MAX 18

struct cursor {
    const char *at;
    const char *end;
};

static json_t *read_value(struct cursor *cursor, unsigned depth);

static void skip_space(struct cursor *cursor)
{
    while (cursor->at < cursor->end && (*cursor->at == ' ' || *cursor->at == '\n' ||
                                        *cursor->at == '\r' || *cursor->at == '\t')) {
        cursor->at++;
    }
}

static bool take(struct cursor *cursor, const char *token)
{
    size_t size = strlen(token);
    skip_space(cursor);
    if ((size_t)(cursor->end - cursor->at) < size || memcmp(cursor->at, token, size) != 0) {
        return false;
    }
    cursor->at += size;
    return true;
}

/* These three begin after the opening character. */
static bool read_string(struct cursor *cursor, struct bytes *out)
{
    size_t size =
        json_plain_length((const uint8_t *)cursor->at, (size_t)(cursor->end - cursor->at));
    *out = (struct bytes){cursor->at, size};
    cursor->at += size;
    bool is_closed = cursor->at < cursor->end && *cursor->at == '"';
    cursor->at += is_closed ? 1 : 0;
    return is_closed;
}

static bool read_members(struct cursor *cursor, unsigned depth, json_t *object)
{
    do {
        struct bytes name;
        char key[KEY_BYTES_MAX + 1];
        if (!take(cursor, "\"") || !read_string(cursor, &name) || name.size > KEY_BYTES_MAX ||
            !take(cursor, ":")) {
            return false;
        }
        memcpy(key, name.data, name.size);
        key[name.size] = '\0';
        if (json_object_set_new_nocheck(object, key, read_value(cursor, depth)) != 0) {
            return false;
        }
    } while (take(cursor, ","));
    return take(cursor, "}");
}

static bool read_elements(struct cursor *cursor, unsigned depth, json_t *array)
{
    do {
        if (json_array_append_new(array, read_value(cursor, depth)) != 0) {
            return false;
        }
    } while (take(cursor, ","));
    return take(cursor, "]");
}

/* A fraction, an exponent or a further digit stays unread, and nothing accepts it afterwards. */
static json_t *read_integer(struct cursor *cursor)
{
    const char *start = cursor->at;
    json_int_t number = 0;
    while (cursor->at < cursor->end && cursor->at - start < DIGITS_MAX && *cursor->at >= '0' &&
           *cursor->at <= '9') {
        number = number * 10 + (*cursor->at++ - '0');
    }
    bool is_valid = cursor->at > start && (*start != '0' || cursor->at == start + 1);
    return is_valid ? json_integer(number) : NULL;
}

static json_t *read_value(struct cursor *cursor, unsigned depth)
{
    json_t *container;
    bool is_whole;
    if (take(cursor, "\"")) {
        struct bytes text;
        return read_string(cursor, &text) ? json_stringn_nocheck(text.data, text.size) : NULL;
    }
    if (depth < DEPTH_MAX && take(cursor, "{")) {
        container = json_object();
        is_whole = take(cursor, "}") || read_members(cursor, depth + 1, container);
    } else if (depth < DEPTH_MAX && take(cursor, "[")) {
        container = json_array();
        is_whole = take(cursor, "]") || read_elements(cursor, depth + 1, container);
    } else {
        return take(cursor, "true")    ? json_true()
               : take(cursor, "false") ? json_false()
               : take(cursor, "null")  ? json_null()
                                       : read_integer(cursor);
    }
    if (!is_whole) {
        json_decref(container);
        return NULL;
    }
    return container;
}

json_t *json_parse_plain(struct bytes text)
{
    if (text.size == 0 || text.size > TEXT_BYTES_MAX) {
        return NULL;
    }
    struct cursor cursor = {text.data, (const char *)text.data + text.size};
    json_t *value = read_value(&cursor, 0);
    skip_space(&cursor);
    if (cursor.at != cursor.end) {
        json_decref(value);
        return NULL;
    }
    return value;
}
