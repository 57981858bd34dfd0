/* Turns the tokens of plain_append() into marks, and cuts the result, as web/markup/excerpt.js
 * does. */
#include "base/text.h"
#include "markup/plain.h"

#include <string.h>
#include <utf8proc.h>

#define REFERENCE_BYTES_MAX 100 /* of a group's mention or a channel, which have no tokens */

/* A place in the result, and the marks that are open there. */
struct place {
    size_t size;
    size_t json_size;
    const char *code_end; /* "" outside code */
    const char *struck_end;
};

struct shortening {
    struct buf out;
    struct place now;
    struct place kept; /* the last one at which the result may be cut */
    const char *struck_mark;
    size_t struck_depth;
    bool is_code;
    bool is_block;
    bool is_whole;
    bool has_begun_whole;
};

static size_t json_size_of(struct bytes text)
{
    size_t size = 0;
    for (size_t i = 0; i < text.size; i++) {
        const uint8_t byte = ((const uint8_t *)text.data)[i];
        size += byte < ' ' ? strlen("\\u0000") : 1u + (byte == '"' || byte == '\\');
    }
    return size;
}

static size_t closed_size(struct place place)
{
    return place.json_size + json_size_of(bytes_of_text(place.code_end)) +
           json_size_of(bytes_of_text(place.struck_end));
}

static void put(struct shortening *state, struct bytes text)
{
    buf_append(&state->out, text.data, text.size);
    state->now.size = state->out.size;
    state->now.json_size += json_size_of(text);
}

/* `rest` begins with the token. */
static void take_token(struct shortening *state, struct bytes rest)
{
    const uint8_t *at = rest.data;
    if (*at == PLAIN_CODE) {
        const uint8_t *end = memchr(at + 1, PLAIN_CODE, rest.size - 1);
        state->is_code = !state->is_code;
        state->is_block = end != NULL && memchr(at, '\n', (size_t)(end - at)) != NULL;
        put(state, bytes_of_text(state->now.code_end));
        state->now.code_end = "";
    } else if (*at == PLAIN_WHOLE) {
        state->is_whole = !state->is_whole;
        state->has_begun_whole = false;
    } else if (*at == PLAIN_OPENS + PLAIN_STRUCK) {
        state->struck_depth++;
    } else if (*at == PLAIN_CLOSES + PLAIN_STRUCK && state->struck_depth > 0) {
        state->struck_depth--;
    }
}

/* Marks wait for a character, so that none is around nothing. */
static void put_character(struct shortening *state, struct bytes character)
{
    if ((state->struck_depth > 0) != (*state->now.struck_end != '\0')) {
        put(state, bytes_of_text(state->struck_mark));
        state->now.struck_end = state->struck_depth > 0 ? state->struck_mark : "";
    }
    if (state->is_code && *state->now.code_end == '\0') {
        put(state, bytes_of_text(state->is_block ? "```\n" : "`"));
        state->now.code_end = state->is_block ? "\n```" : "`";
    }
    put(state, character);
    state->has_begun_whole = state->is_whole;
}

bool plain_shorten(struct buf *text, size_t size_max, const char *struck_mark)
{
    const struct place start = {0, strlen("\"\""), "", ""};
    struct shortening state = {.now = start, .kept = start, .struck_mark = struck_mark};
    int32_t grapheme = 0;
    int32_t previous = 0;
    size_t name_end = 0;
    for (size_t at = 0, size; at < text->size && state.now.json_size <= size_max; at += size) {
        const struct bytes rest = {text->data + at, text->size - at};
        size = bytes_utf8_character(rest);
        if (size == 0) {
            take_token(&state, rest);
            size = 1;
            continue;
        }
        const struct bytes character = {rest.data, size};
        const int32_t point = (int32_t)text_code_point(character);
        name_end = point > ' ' ? name_end : 0;
        if (utf8proc_grapheme_break_stateful(previous, point, &grapheme) && at >= name_end &&
            !state.has_begun_whole && closed_size(state.now) + strlen(PLAIN_ELLIPSIS) <= size_max) {
            state.kept = state.now;
        }
        if (at >= name_end && (point == '@' || point == '#')) {
            name_end = at + REFERENCE_BYTES_MAX;
        }
        previous = point;
        put_character(&state, character);
    }
    const bool is_cut = closed_size(state.now) > size_max;
    const struct place end = is_cut ? state.kept : state.now;
    buf_cut(text, 0);
    buf_append(text, state.out.data, end.size);
    buf_printf(text, "%s%s%s", end.code_end, end.struck_end, is_cut ? PLAIN_ELLIPSIS : "");
    text->failed |= buf_failed(&state.out);
    buf_finish(&state.out);
    return is_cut;
}
