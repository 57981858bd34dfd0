/* Slack's rich_text blocks: sections, lists, quotes and preformatted text. */
#include "markup/markup_internal.h"

#include <string.h>
#include <time.h>

#define LABEL_SEARCHES_MAX 50 /* in one message, since each reads its whole fallback text */
#define LABEL_BYTES_MAX 200
#define LIST_INDENT_MAX 4 /* the web UI shows the markers of deeper items */
#define LIST_OFFSET_MAX 100000000
#define STYLE_COUNT 3

/* From the outermost to the innermost. Bit i of a set of styles stands for styles[i]. */
static const struct {
    const char *name;
    const char *open;
    const char *close;
} styles[STYLE_COUNT] = {{"bold", DRAFT_OPEN "**", DRAFT_CLOSE "**"},
                         {"strike", DRAFT_OPEN "~~", DRAFT_CLOSE "~~"},
                         {"italic", DRAFT_OPEN "_", DRAFT_CLOSE "_"}};

static const json_t *member(const json_t *object, const char *name)
{
    return json_object_get(object, name);
}

static struct bytes string_of(const json_t *value)
{
    return bytes_of_text(json_is_string(value) ? json_string_value(value) : "");
}

/* ---- elements, without their styles ---- */

/* Elements have only ids. The names are in the fallback text, as in "<#C1|ops>". */
static struct bytes find_label(struct slack_writer *writer, struct bytes id)
{
    struct bytes text = string_of(writer->fallback);
    if (id.size == 0 || writer->label_search_count++ >= LABEL_SEARCHES_MAX) {
        return (struct bytes){0};
    }
    const char *found = memmem(text.data, text.size, id.data, id.size);
    if (found == NULL || found[id.size] != '|') {
        return (struct bytes){0};
    }
    const char *label = found + id.size + 1;
    size_t size = strcspn(label, "<>\n");
    return (struct bytes){label, label[size] == '>' && size <= LABEL_BYTES_MAX ? size : 0};
}

static void append_reference(struct slack_writer *writer, const struct markup_dialect *dialect,
                             char sign, const json_t *id, struct buf *out)
{
    mrkdwn_append_reference(dialect, sign, string_of(id), find_label(writer, string_of(id)), out);
}

static void append_emoji(const json_t *element, struct buf *out)
{
    SCOPED(buf) name = {};
    json_int_t tone = json_integer_value(member(element, "skin_tone"));
    markup_phrase(member(element, "name"), &name);
    if (tone >= 2 && tone <= 6) {
        buf_printf(&name, "::skin-tone-%d", (int)tone);
    }
    struct bytes emoji = markup_find_emoji(buf_bytes(&name));
    if (emoji.size > 0) {
        buf_append(out, emoji.data, emoji.size);
    } else {
        buf_printf(out, ":%s:", buf_text(&name));
    }
    out->failed |= buf_failed(&name);
}

static void append_date(const json_t *element, struct buf *out)
{
    const time_t seconds = (time_t)json_integer_value(member(element, "timestamp"));
    struct tm parts;
    char text[64];
    markup_phrase(member(element, "fallback"), out);
    if (out->size == 0 && gmtime_r(&seconds, &parts) != NULL) {
        buf_append(out, text, strftime(text, sizeof(text), "%Y-%m-%d %H:%M UTC", &parts));
    }
}

/* What an element has become, before its styles. */
enum content {
    CONTENT_TEXT,
    CONTENT_REFERENCE,
    CONTENT_DRAFT,
};

/* `out` has the label. In code, a link that only repeats its address is a part of the code. */
static enum content make_link(const json_t *element, bool is_preformatted, struct buf *out)
{
    const bool is_code = json_is_true(member(member(element, "style"), "code"));
    struct bytes address = string_of(member(element, "url"));
    const char *scheme_end = strstr(address.data, "://");
    if (bytes_has_prefix(address, bytes_of_text("mailto:")) ||
        bytes_has_prefix(address, bytes_of_text("tel:"))) {
        address = bytes_of_text(strchr(address.data, ':') + 1);
    }
    const bool is_bare = out->size == 0 || bytes_equal(buf_bytes(out), address);
    const bool is_typed = scheme_end != NULL && strcmp(buf_text(out), scheme_end + 3) == 0;
    if (address.size == 0 || is_preformatted || (is_code && (is_bare || is_typed))) {
        buf_append(out, address.data, out->size == 0 ? address.size : 0);
        return CONTENT_TEXT;
    }
    buf_cut(out, is_bare ? 0 : out->size);
    if (is_code) {
        markup_code(0, out);
    } else {
        markup_escape(0, MARKUP_LITERAL, out);
    }
    markup_link(0, address, "", out);
    return CONTENT_DRAFT;
}

/* `out` is empty. */
static enum content write_element(struct slack_writer *writer, const json_t *element,
                                  bool is_preformatted, struct buf *out)
{
    const json_t *type = member(element, "type");
    if (markup_is(type, "text")) {
        markup_verbatim(member(element, "text"), out);
        return CONTENT_TEXT;
    }
    if (markup_is(type, "user")) {
        append_reference(writer, writer->dialect, '@', member(element, "user_id"), out);
    } else if (markup_is(type, "channel")) {
        append_reference(writer, writer->dialect, '#', member(element, "channel_id"), out);
    } else if (markup_is(type, "usergroup")) {
        append_reference(writer, mrkdwn_dialect_of_group(writer->dialect), '@',
                         member(element, "usergroup_id"), out);
    } else if (markup_is(type, "broadcast")) {
        mrkdwn_append_broadcast(writer->dialect, markup_is(member(element, "range"), "here"), out);
    }
    if (out->size > 0) {
        return CONTENT_REFERENCE;
    }
    if (markup_is(type, "emoji")) {
        append_emoji(element, out);
    } else if (markup_is(type, "color")) {
        markup_phrase(member(element, "value"), out);
    } else if (markup_is(type, "date")) {
        append_date(element, out);
    } else {
        markup_verbatim(member(element, "text"), out);
    }
    const enum content content =
        markup_is(type, "emoji") ? CONTENT_TEXT : make_link(element, is_preformatted, out);
    /* A canvas is also among the message's files. */
    writer->has_unknown |= out->size == 0 && !markup_is(type, "canvas");
    return content;
}

/* ---- styles ---- */

/* Closes and opens marks, so that the `wanted` styles hold for what follows. A closing mark must
 * touch its word, so it goes before the blanks. */
static void restyle(unsigned *current, unsigned wanted, struct buf *out)
{
    if (*current == wanted) {
        return;
    }
    size_t first = 0;
    while (((*current ^ wanted) & (1U << first)) == 0) {
        first++;
    }
    for (size_t i = STYLE_COUNT; i-- > first;) {
        if ((*current & (1U << i)) == 0) {
            continue;
        }
        size_t end = out->size;
        while (end > 0 && (out->data[end - 1] == ' ' || out->data[end - 1] == '\t')) {
            end--;
        }
        if (end == out->size) {
            buf_append_text(out, styles[i].close);
        } else {
            markup_wrap(end, styles[i].close, "", out);
        }
    }
    for (size_t i = first; i < STYLE_COUNT; i++) {
        buf_append_text(out, (wanted & (1U << i)) != 0 ? styles[i].open : "");
    }
    *current = wanted;
}

/* Marks end with their line, so each line gets its own. */
static void append_styled(const char *text, const json_t *style, enum content content,
                          unsigned *current, struct buf *out)
{
    unsigned wanted = 0;
    for (size_t i = 0; i < STYLE_COUNT; i++) {
        wanted |= json_is_true(member(style, styles[i].name)) ? 1U << i : 0;
    }
    while (*text != '\0') {
        size_t blank_count = strspn(text, " \t");
        buf_append(out, text, blank_count);
        text += blank_count;
        size_t size = strcspn(text, "\n");
        if (size > 0) {
            restyle(current, wanted, out);
            size_t start = out->size;
            buf_append(out, text, size);
            if (content != CONTENT_DRAFT && json_is_true(member(style, "code"))) {
                markup_code_apart(start, out);
            } else if (content == CONTENT_TEXT) {
                markup_escape(start, MARKUP_LITERAL, out);
            } else if (content == CONTENT_REFERENCE) {
                markup_wrap(start, DRAFT_SEAM, DRAFT_SEAM, out);
            }
        }
        text += size;
        if (*text == '\n') {
            restyle(current, 0, out);
            buf_append_byte(out, (uint8_t)*text++);
        }
    }
}

/* slackdump keeps an element that it does not know as a string of JSON. Returns that, or NULL. */
static json_t *parse_raw(const json_t *element)
{
    json_t *raw = NULL;
    const json_t *text = member(element, "Raw");
    return json_is_string(text) && json_parse(string_of(text), &raw, NULL) == 0 ? raw : NULL;
}

static void append_elements(struct slack_writer *writer, const json_t *parent, bool is_preformatted)
{
    const json_t *elements = member(parent, "elements");
    SCOPED(buf) text = {};
    unsigned current = 0;
    for (size_t i = 0; i < json_array_size(elements); i++) {
        json_auto_t *raw = parse_raw(json_array_get(elements, i));
        const json_t *element = raw != NULL ? raw : json_array_get(elements, i);
        buf_reset(&text);
        const enum content content = write_element(writer, element, is_preformatted, &text);
        if (is_preformatted) {
            buf_append(writer->out, text.data, text.size);
        } else {
            append_styled(buf_text(&text), member(element, "style"), content, &current,
                          writer->out);
        }
        writer->out->failed |= buf_failed(&text);
    }
    restyle(&current, 0, writer->out);
}

/* ---- the parts of a block ---- */

static int bounded(const json_t *value, int max)
{
    json_int_t number = json_integer_value(value);
    return number < 0 ? 0 : number > max ? max : (int)number;
}

static void append_list(struct slack_writer *writer, const json_t *list, int level)
{
    const json_t *items = member(list, "elements");
    /* An item is nested if it begins where the text after "1. " does. */
    const int indent = 3 * level;
    const size_t offset = (size_t)bounded(member(list, "offset"), LIST_OFFSET_MAX);
    for (size_t i = 0; i < json_array_size(items); i++) {
        if (markup_is(member(list, "style"), "ordered")) {
            buf_printf(writer->out, "%*s%zu. ", indent, "", offset + i + 1);
        } else {
            buf_printf(writer->out, "%*s- ", indent, "");
        }
        append_elements(writer, json_array_get(items, i), false);
        markup_end_line(writer->out);
    }
}

void rich_text_append(struct slack_writer *writer, const json_t *block)
{
    const json_t *parts = member(block, "elements");
    struct buf *out = writer->out;
    int level = -1; /* of the list before; the web UI cannot skip one */
    for (size_t i = 0; i < json_array_size(parts); i++) {
        const json_t *part = json_array_get(parts, i);
        const json_t *type = member(part, "type");
        const bool is_quote = markup_is(type, "rich_text_quote");
        if (i > 0) {
            markup_end_line(out);
        }
        size_t start = out->size;
        const bool is_list = markup_is(type, "rich_text_list");
        const int level_max = level < LIST_INDENT_MAX ? level + 1 : level;
        level = is_list ? bounded(member(part, "indent"), level_max) : -1;
        if (is_list) {
            append_list(writer, part, level);
        } else if (markup_is(type, "rich_text_preformatted")) {
            append_elements(writer, part, true);
            markup_code_block(start, out);
        } else {
            writer->has_unknown |= !is_quote && !markup_is(type, "rich_text_section");
            append_elements(writer, part, false);
        }
        if (is_quote || json_integer_value(member(part, "border")) > 0) {
            markup_quote(start, out);
        }
    }
}
