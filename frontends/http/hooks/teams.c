/* The cards of Microsoft Teams. Their elements are many, and more are added, but all name their
 * texts and their children alike. So one walk reads them, whatever their type. */
#include "formats.h"

#include <string.h>
#include <strings.h>

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))
#define CARD_TYPE_PREFIX "application/vnd.microsoft."

struct card {
    struct buf *out;
    const char *sign; /* for the first title */
    bool is_titled;
    bool is_in_row;
};

static const json_t *member(const json_t *object, const char *name)
{
    return json_object_get(object, name);
}

static const json_t *either(const json_t *first, const json_t *second)
{
    return first != NULL && !json_is_null(first) ? first : second;
}

/* Reads the address of the <a href="…"> at `at`. Returns the size of the tag; 0: there is none. */
static size_t read_anchor(const char *at, struct buf *url)
{
    const char *close = strncasecmp(at, "<a ", 3) == 0 ? at + 1 + strcspn(at + 1, "<>") : at;
    const char *href = at;
    while (href < close && strncasecmp(href, " href=", 6) != 0) {
        href++;
    }
    if (*close != '>' || href == close) {
        return 0;
    }
    href += 6;
    const int end = *href == '"' || *href == '\'' ? *href++ : ' ';
    for (; href < close && *href != end; href += strncmp(href, "&amp;", 5) == 0 ? 5 : 1) {
        buf_append_byte(url, (uint8_t)*href);
    }
    return url->size > 0 ? (size_t)(close + 1 - at) : 0;
}

/* Makes a link of the text after `start`, and empties `url`. */
static void end_anchor(size_t start, struct buf *url, struct buf *out)
{
    if (url->size > 0 && !buf_failed(out)) {
        const struct bytes label = {buf_text(out) + start, out->size - start};
        buf_cut(out, bytes_equal(label, buf_bytes(url)) ? start : out->size);
        markup_link(start, buf_bytes(url), "", out);
    }
    buf_cut(url, 0);
}

/* Texts are Markdown with a few tags. Other tags stay: they may be a part of the news. */
static void append_text(const json_t *value, bool is_verbatim, struct buf *out)
{
    static const char *const tags[][2] = {
        {"<at>", "@"},  {"</at>", ""},  {"<br>", "\n"},     {"<br/>", "\n"},     {"<br />", "\n"},
        {"<b>", "**"},  {"</b>", "**"}, {"<strong>", "**"}, {"</strong>", "**"}, {"<p>", ""},
        {"</p>", "\n"}, {"&lt;", "<"},  {"&gt;", ">"},      {"&amp;", "&"},      {"&nbsp;", " "},
    };
    SCOPED(buf) source = {};
    SCOPED(buf) url = {}; /* of the anchor that is open */
    size_t label = 0;
    bool has_comment_end = true;
    (is_verbatim ? markup_verbatim : markup_data)(value, &source);
    for (const char *at = buf_text(&source); *at != '\0';) {
        if (!is_verbatim && has_comment_end && strncmp(at, "<!--", 4) == 0) {
            const char *end = strstr(at + 2, "-->");
            has_comment_end = end != NULL;
            at = end != NULL ? end + 3 : at;
            continue;
        }
        size_t size = url.size == 0 ? read_anchor(at, &url) : 0;
        if (size > 0) {
            label = out->size;
            at += size;
            continue;
        }
        if (url.size > 0 && strncasecmp(at, "</a>", 4) == 0) {
            end_anchor(label, &url, out);
            at += 4;
            continue;
        }
        size = strcspn(at, "<&");
        size_t i = size > 0 ? COUNT(tags) : 0;
        while (i < COUNT(tags) && strncasecmp(at, tags[i][0], strlen(tags[i][0])) != 0) {
            i++;
        }
        if (i < COUNT(tags)) {
            buf_append_text(out, tags[i][1]);
            at += strlen(tags[i][0]);
        } else {
            size += size == 0;
            buf_append(out, at, size);
            at += size;
        }
    }
    end_anchor(label, &url, out);
    out->failed |= buf_failed(&source) || buf_failed(&url);
}

static void append_line(const json_t *value, struct buf *out)
{
    append_text(value, false, out);
    markup_end_line(out);
}

static void append_title(struct card *card, const json_t *value)
{
    size_t start = card->out->size;
    append_text(value, false, card->out);
    markup_end_title(start, card->is_titled ? "" : card->sign, NULL, card->out);
    card->is_titled |= card->out->size > start;
}

/* Returns the address of a link button or an image, or NULL. */
static const json_t *url_of(const json_t *element)
{
    const json_t *url = either(member(element, "url"), member(element, "image"));
    url = either(url, member(element, "contentUrl"));
    url = either(url, member(json_array_get(member(element, "targets"), 0), "uri"));
    url = either(url, json_array_get(member(element, "target"), 0));
    if (markup_is(member(element, "type"), "openUrl")) {
        url = member(element, "value");
    }
    const char *text = json_string_value(url);
    return text != NULL && text[0] != '\0' && strncmp(text, "data:", 5) != 0 ? url : NULL;
}

/* The first line of an element: a link, a fact or a heading. */
static void append_head(struct card *card, const json_t *element)
{
    struct buf *out = card->out;
    const json_t *title = either(member(element, "title"), member(element, "name"));
    const json_t *url = url_of(element);
    const size_t start = out->size;
    if (url != NULL) {
        append_text(either(title, either(member(element, "altText"), member(element, "alt"))),
                    false, out);
        markup_link_to_value(start, url, "", out);
    } else if (member(element, "value") != NULL) {
        append_text(title, false, out);
        markup_end_field_name(start, out);
        /* That of an action is what a click would send. */
        const json_t *value = member(element, "value");
        append_text(member(element, "type") != NULL && json_is_object(value) ? NULL : value, false,
                    out);
    } else {
        append_title(card, title);
    }
    markup_end_line(out);
}

static void append_texts(struct card *card, const json_t *element)
{
    static const char *const names[] = {"activitySubtitle", "subtitle",   "activityText", "label",
                                        "description",      "placeholder"};
    struct buf *out = card->out;
    const json_t *inlines = member(element, "inlines");
    const char *weight = json_string_value(member(element, "weight"));
    const char *text = json_string_value(member(element, "text"));
    append_title(card, member(element, "activityTitle"));
    for (size_t i = 0; i < COUNT(names); i++) {
        append_line(member(element, names[i]), out);
    }
    if (weight != NULL && strcasecmp(weight, "bolder") == 0 && text != NULL &&
        strpbrk(text, "*\n") == NULL) {
        append_title(card, member(element, "text"));
    } else {
        append_line(member(element, "text"), out);
    }
    for (size_t i = 0; i < json_array_size(inlines); i++) {
        const json_t *run = json_array_get(inlines, i);
        const size_t begin = out->size;
        append_text(either(member(run, "text"), run), true, out);
        markup_escape(begin, MARKUP_PLAIN, out); /* a run has no Markdown */
    }
    markup_end_line(out);
    size_t start = out->size;
    markup_value(member(element, "codeSnippet"), out);
    markup_code_block(start, out);
}

static void append_element(struct card *card, const json_t *element);

/* A row of a table is one line. */
static void append_cells(struct card *card, const json_t *cells)
{
    struct buf *out = card->out;
    if (card->is_in_row || json_array_size(cells) == 0) {
        append_element(card, cells);
        return;
    }
    card->is_in_row = true;
    const size_t line = out->size;
    for (size_t i = 0; i < json_array_size(cells); i++) {
        size_t start = out->size;
        append_element(card, json_array_get(cells, i));
        markup_wrap(start, start > line ? "· " : "", "", out);
    }
    markup_join_lines(line, out);
    buf_cut(out, out->size - (out->size > line));
    markup_end_line(out);
    card->is_in_row = false;
}

/* json_parse() limits the depth. */
static void append_element(struct card *card, const json_t *element)
{
    static const char *const children[] = {
        "heroImage", "header",  "body",    "sections",        "items",   "columns",
        "rows",      "pages",   "facts",   "images",          "choices", "inputs",
        "card",      "actions", "buttons", "potentialAction",
    };
    for (size_t i = 0; i < json_array_size(element); i++) {
        append_element(card, json_array_get(element, i));
    }
    if (!json_is_object(element) || json_is_false(member(element, "isVisible"))) {
        return;
    }
    const size_t start = card->out->size;
    append_head(card, element);
    append_texts(card, element);
    append_cells(card, member(element, "cells"));
    for (size_t i = 0; i < COUNT(children); i++) {
        append_element(card, member(element, children[i]));
    }
    if (card->out->size == start) {
        append_element(card, member(element, "fallback"));
        append_line(either(member(element, "fallbackText"), member(element, "summary")), card->out);
    }
}

static void append_card(const json_t *content, struct buf *out)
{
    const size_t start = out->size;
    struct card card = {.out = out, .sign = markup_sign_of(member(content, "themeColor"))};
    append_element(&card, content);
    markup_sign_card(start, card.is_titled ? NULL : member(content, "themeColor"), out);
    markup_end_card(start, out);
}

static bool has_card_attachment(const json_t *root)
{
    const json_t *attachments = member(root, "attachments");
    for (size_t i = 0; i < json_array_size(attachments); i++) {
        const char *type = json_string_value(member(json_array_get(attachments, i), "contentType"));
        if (type != NULL && strncmp(type, CARD_TYPE_PREFIX, strlen(CARD_TYPE_PREFIX)) == 0) {
            return true;
        }
    }
    return false;
}

/* Teams does not insist on the type of a message card. */
static bool is_card(const json_t *root)
{
    const json_t *section = json_array_get(member(root, "sections"), 0);
    return markup_is(member(root, "@type"), "MessageCard") ||
           markup_is(member(root, "type"), "AdaptiveCard") || member(root, "themeColor") != NULL ||
           member(root, "potentialAction") != NULL || member(section, "facts") != NULL ||
           member(section, "activityTitle") != NULL ||
           (json_is_object(section) &&
            either(member(root, "text"), member(root, "summary")) != NULL);
}

void teams_append(const json_t *root, struct buf *out)
{
    const json_t *attachments = has_card_attachment(root) ? member(root, "attachments") : NULL;
    if (is_card(root) || attachments != NULL) {
        append_card(root, out);
    }
    for (size_t i = 0; i < json_array_size(attachments); i++) {
        const json_t *attachment = json_array_get(attachments, i);
        if (member(attachment, "contentType") != NULL) { /* else it is Slack's */
            append_card(either(member(attachment, "content"), attachment), out);
        }
    }
}
