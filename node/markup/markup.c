/* JSON values as text, and the pieces of the web UI's markup. */
#include "markup/markup_internal.h"

#include "base/percent.h"
#include "base/text_file.h"
#include "base/unconst.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#define LABEL_BYTES_MAX 1000 /* with its escapes, it is within the limit of web/markup/links.js */

static void append_value(const json_t *value, bool is_trimmed, struct buf *out)
{
    if (json_is_integer(value) || json_is_boolean(value) ||
        (json_is_string(value) && json_is_written_number(value))) {
        json_append_scalar(out, value);
        return;
    }
    if (!json_is_string(value)) {
        return;
    }
    struct bytes text = {json_string_value(value), json_string_length(value)};
    text = is_trimmed ? text_trim(text) : text;
    const char *data = text.data;
    size_t copied = 0;
    for (size_t at = 0; at < text.size; at++) {
        if (data[at] == '\0' || data[at] == '\r') {
            /* A string ends with a NUL, so the next byte exists. */
            const char *substitute = data[at] == '\0' ? "\uFFFD" : data[at + 1] == '\n' ? "" : "\n";
            buf_append(out, data + copied, at - copied);
            buf_append_text(out, substitute);
            copied = at + 1;
        }
    }
    buf_append(out, data + copied, text.size - copied);
}

void markup_value(const json_t *value, struct buf *out)
{
    append_value(value, true, out);
}

void markup_verbatim(const json_t *value, struct buf *out)
{
    append_value(value, false, out);
}

/* json_parse() limits the depth. */
static void append_data(json_t *value, bool is_nested, struct buf *out)
{
    const size_t count = json_array_size(value) + json_object_size(value);
    void *member = json_object_iter(value);
    markup_value(value, out);
    buf_append_text(out, is_nested && count > 0 ? "(" : "");
    for (size_t i = 0; i < count; i++, member = json_object_iter_next(value, member)) {
        buf_append_text(out, i > 0 ? ", " : "");
        if (member != NULL) {
            buf_printf(out, "%s: ", json_object_iter_key(member));
        }
        append_data(member != NULL ? json_object_iter_value(member) : json_array_get(value, i),
                    true, out);
    }
    buf_append_text(out, is_nested && count > 0 ? ")" : "");
}

void markup_data(const json_t *value, struct buf *out)
{
    append_data(unconst(value), false, out);
}

void markup_join_lines(size_t start, struct buf *out)
{
    for (size_t at = start; at < out->size; at++) {
        out->data[at] = out->data[at] == '\n' ? ' ' : out->data[at];
    }
}

void markup_phrase(const json_t *value, struct buf *out)
{
    size_t start = out->size;
    markup_value(value, out);
    markup_join_lines(start, out);
}

bool markup_is(const json_t *value, const char *text)
{
    return json_is_string(value) && strcmp(json_string_value(value), text) == 0;
}

bool markup_has_word(const json_t *value, const char *word)
{
    const char *text = json_is_string(value) ? json_string_value(value) : "";
    for (const char *at = text; (at = strstr(at, word)) != NULL; at++) {
        const char *end = at + strlen(word);
        end += *end == '-' || *end == '_'; /* "@channel-ops" is another name */
        if ((at == text || !isalnum((unsigned char)at[-1])) && !isalnum((unsigned char)*end)) {
            return true;
        }
    }
    return false;
}

void markup_end_line(struct buf *out)
{
    if (out->size > 0 && out->data[out->size - 1] != '\n') {
        buf_append_byte(out, '\n');
    }
}

void markup_wrap(size_t start, const char *before, const char *after, struct buf *out)
{
    size_t size = out->size - start;
    size_t gap = strlen(before);
    if (size == 0 || buf_extend(out, gap) == NULL) {
        return;
    }
    memmove(out->data + start + gap, out->data + start, size);
    for (size_t i = 0; i < gap; i++) {
        out->data[start + i] = (uint8_t)before[i];
    }
    buf_append_text(out, after);
}

/* Escapes what would end the address early. */
static void append_address(struct bytes url, struct buf *out)
{
    const uint8_t *data = url.data;
    for (size_t at = 0; at < url.size; at++) {
        if (data[at] <= ' ' || strchr("<>\"`", data[at]) != NULL) {
            percent_append_escape(out, data[at]);
        } else {
            buf_append_byte(out, data[at]);
        }
    }
}

/* True if each `open` is closed, and they nest no deeper than `depth_max`. */
static bool is_balanced(struct bytes text, char open, char close, size_t depth_max)
{
    const char *data = text.data;
    size_t depth = 0;
    for (size_t at = 0; at < text.size; at++) {
        if ((data[at] == open && depth == depth_max) || (data[at] == close && depth == 0)) {
            return false;
        }
        depth += data[at] == open;
        depth -= data[at] == close;
    }
    return depth == 0;
}

static void append_label(struct bytes label, struct buf *out)
{
    const uint8_t *data = label.data;
    const bool is_clear = is_balanced(label, '[', ']', 1) && !memchr(data, '\\', label.size) &&
                          !memmem(data, label.size, "](", 2);
    buf_append_byte(out, '[');
    for (size_t at = 0; at < label.size; at++) {
        buf_append_text(out, !is_clear && (data[at] == '[' || data[at] == ']') ? "\\" : "");
        buf_append_byte(out, data[at]);
    }
    buf_append_byte(out, ']');
}

static void append_target(struct bytes url, struct buf *out)
{
    bool is_clear = is_balanced(url, '(', ')', 1);
    for (size_t at = 0; at < url.size; at++) {
        is_clear &= ((const uint8_t *)url.data)[at] < 0x7f;
    }
    buf_append_text(out, is_clear ? "(" : "(<");
    append_address(url, out);
    buf_append_text(out, is_clear ? ")" : ">)");
}

static void append_bare_address(struct bytes url, struct buf *out)
{
    const size_t start = out->size;
    append_address(url, out);
    if (markup_is_web_address(url)) {
        markup_wrap(start, DRAFT_ADDRESS, DRAFT_ADDRESS, out);
    } else {
        markup_escape(start, MARKUP_PLAIN, out);
    }
}

void markup_link(size_t start, struct bytes url, const char *emphasis, struct buf *out)
{
    markup_join_lines(start, out);
    SCOPED(buf) text = {};
    buf_append_text(&text, buf_failed(out) ? "" : buf_text(out) + start);
    buf_cut(out, start);
    const char *whole = buf_text(&text);
    const struct bytes label = text_trim(bytes_of_text(whole));
    const char *first = label.size > 0 ? label.data : whole;
    const bool is_link = markup_is_web_address(url) && label.size <= LABEL_BYTES_MAX;
    buf_append(out, whole, (size_t)(first - whole));
    if (is_link && label.size > 0 && out->size > 0 && out->data[out->size - 1] == '!') {
        buf_append_text(out, MARKUP_JOINER); /* or it would be an image */
    }
    start = out->size;
    if (label.size == 0) {
        append_bare_address(url, out);
    } else if (is_link) {
        append_label(label, out);
        append_target(url, out);
    } else {
        buf_append(out, label.data, label.size);
    }
    if (label.size > 0 && emphasis[0] != '\0') {
        markup_wrap(start, DRAFT_OPEN "**", DRAFT_CLOSE "**", out);
    }
    if (label.size > 0 && !is_link) {
        start = out->size;
        append_bare_address(url, out);
        markup_wrap(start, " (", ")", out);
    }
    buf_append_text(out, label.size > 0 || url.size > 0 ? first + label.size : "");
    out->failed |= buf_failed(&text);
}

void markup_append_link(struct bytes label, struct bytes url, struct buf *out)
{
    const size_t start = out->size;
    buf_append(out, label.data, bytes_equal(label, url) ? 0 : label.size);
    markup_escape(start, MARKUP_LITERAL, out);
    markup_link(start, url, "", out);
    markup_finish(start, out);
}

void markup_link_to_value(size_t start, const json_t *url, const char *emphasis, struct buf *out)
{
    SCOPED(buf) text = {};
    markup_value(url, &text);
    markup_link(start, buf_bytes(&text), emphasis, out);
    out->failed |= buf_failed(&text);
}

void markup_credit(const json_t *author, struct buf *out)
{
    SCOPED(buf) name = {};
    markup_phrase(author, &name);
    if (name.size > 0 && out->size > 0) {
        /* Blocks begin only at the start of a line, and so do their escapes. */
        const char *text = buf_text(out);
        const bool may_be_block = text[0] == '>' || text[strspn(text, " 0123456789")] == '\\' ||
                                  strchr(text, '\n') != NULL;
        markup_escape(0, MARKUP_PLAIN, &name);
        markup_wrap(0, "**", may_be_block ? ":**\n" : ":** ", &name);
        markup_finish(0, &name);
        markup_wrap(0, buf_text(&name), "", out);
    }
    out->failed |= buf_failed(&name);
}

/* Returns how many backticks stand in a row at `at`. */
static size_t count_ticks(const struct buf *text, size_t at)
{
    size_t end = at;
    while (end < text->size && text->data[end] == '`') {
        end++;
    }
    return end - at;
}

/* A span ends at as many backticks as open it, and three would open a block. */
void markup_code(size_t start, struct buf *out)
{
    markup_join_lines(start, out);
    bool has_run[3] = {false}; /* of one, of two, and of more */
    for (size_t at = start, run; at < out->size; at += run + 1) {
        run = count_ticks(out, at);
        if (run > 0) {
            has_run[run < 3 ? run - 1 : 2] = true;
        }
    }
    if (!has_run[0]) {
        const bool is_padded = has_run[1] || has_run[2];
        markup_wrap(start, is_padded ? "` " : "`", is_padded ? " `" : "`", out);
        return;
    }
    /* No span can hold runs of both one and two, so a run of two is shared by two spans. */
    SCOPED(buf) code = {};
    for (size_t at = start, run; at < out->size; at += run) {
        run = count_ticks(out, at);
        if (run == 2) {
            buf_append_text(&code, "` ``" MARKUP_JOINER "`` `");
        } else {
            run += run == 0;
            buf_append(&code, out->data + at, run);
        }
    }
    buf_cut(out, start);
    buf_printf(out, "`` %s ``", buf_text(&code));
    out->failed |= buf_failed(&code);
}

void markup_code_apart(size_t start, struct buf *out)
{
    markup_code(start, out);
    markup_wrap(start, start > 0 && out->data[start - 1] == '`' ? MARKUP_JOINER : "", "", out);
}

void markup_quote(size_t start, struct buf *out)
{
    SCOPED(buf) quoted = {};
    for (size_t at = start; at < out->size; at++) {
        if (at == start || out->data[at - 1] == '\n') {
            buf_append_text(&quoted, "> ");
        }
        buf_append_byte(&quoted, out->data[at]);
    }
    buf_cut(out, start);
    buf_append(out, quoted.data, quoted.size);
    out->failed |= buf_failed(&quoted);
}

void markup_code_block(size_t start, struct buf *out)
{
    size_t size = strlen("```");
    for (size_t at = start, run; at < out->size; at += run + 1) {
        run = count_ticks(out, at);
        size = run >= size ? run + 1 : size;
    }
    SCOPED(buf) fence = {};
    while (fence.size < size && !buf_failed(&fence)) {
        buf_append_byte(&fence, '`');
    }
    buf_append_byte(&fence, '\n');
    if (out->size > start) {
        markup_end_line(out);
        markup_wrap(start, buf_text(&fence), buf_text(&fence), out);
    }
    out->failed |= buf_failed(&fence);
}

/* ---- cards ---- */

/* Returns 0 if it is no color. */
static unsigned long rgb_of(const json_t *color)
{
    const char *name = json_is_string(color) ? json_string_value(color) : "";
    const char *hex = name[0] == '#' ? name + 1 : name;
    if (strlen(hex) == 3) {
        const char doubled[] = {hex[0], hex[0], hex[1], hex[1], hex[2], hex[2], '\0'};
        return strtoul(doubled, NULL, 16);
    }
    return strcmp(name, "danger") == 0    ? 0xff0000
           : strcmp(name, "warning") == 0 ? 0xffff00
           : strcmp(name, "good") == 0    ? 0x00ff00
           : strlen(hex) == 6             ? strtoul(hex, NULL, 16)
                                          : (unsigned long)json_integer_value(color);
}

const char *markup_sign_of(const json_t *color)
{
    const unsigned long rgb = rgb_of(color);
    unsigned long red = (rgb >> 16) & 0xff;
    unsigned long green = (rgb >> 8) & 0xff;
    unsigned long blue = rgb & 0xff;
    if (2 * red > 3 * blue && 4 * red >= 3 * green) {
        return red > 2 * green ? MARKUP_RED : MARKUP_YELLOW;
    }
    return 2 * green > 3 * red && 4 * green > 5 * blue ? MARKUP_GREEN : "";
}

/* True if a sign before this text would keep it from being code, a list, a table or the like. */
static bool begins_block(const char *text)
{
    const char *marker = text + strspn(text, "0123456789");
    const bool is_item = marker[0] != '\0' &&
                         strchr(marker > text ? ".)" : "-*+", marker[0]) != NULL &&
                         marker[1] == ' ';
    return is_item || strchr(">#| ", text[0]) != NULL || strncmp(text, "```", 3) == 0 ||
           strncmp(text, "~~~", 3) == 0;
}

void markup_sign_card(size_t start, const json_t *color, struct buf *out)
{
    const unsigned long rgb = rgb_of(color);
    if (rgb == 0 || out->size == start) {
        return;
    }
    const char *sign = markup_sign_of(color);
    if (sign[0] == '\0') {
        sign = 2 * (rgb & 0xff) > 3 * ((rgb >> 16) & 0xff) ? MARKUP_BLUE : MARKUP_GRAY;
    }
    const char *text = buf_text(out);
    markup_wrap(start, !buf_failed(out) && begins_block(text + start) ? "\n" : "", "", out);
    markup_wrap(start, sign, "", out);
}

void markup_end_title(size_t start, const char *sign, const json_t *url, struct buf *out)
{
    markup_link_to_value(start, url, "**", out);
    markup_wrap(start, sign, "\n", out);
}

void markup_end_field_name(size_t start, struct buf *out)
{
    markup_join_lines(start, out);
    bool has_colon = out->size > start && out->data[out->size - 1] == ':';
    markup_wrap(start, DRAFT_OPEN "**", has_colon ? DRAFT_CLOSE "** " : ":" DRAFT_CLOSE "** ", out);
}

void markup_end_card(size_t start, struct buf *out)
{
    markup_wrap(start, start > 0 ? "\n" : "", "", out);
}
