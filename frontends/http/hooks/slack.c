/* Slack's messages, and Discord's, whose embeds are modeled on Slack's attachments. */
#include "markup.h"

#include <stdlib.h>
#include <string.h>

#define SEPARATOR " · "

/* Senders tell good news from bad by the color. Returns its sign; "" for a neutral one. */
static const char *sign_of(const json_t *color)
{
    const char *name = json_is_string(color) ? json_string_value(color) : "";
    const char *hex = name[0] == '#' ? name + 1 : name;
    unsigned long rgb = strcmp(name, "danger") == 0    ? 0xff0000
                        : strcmp(name, "warning") == 0 ? 0xffff00
                        : strcmp(name, "good") == 0    ? 0x00ff00
                        : strlen(hex) == 6             ? strtoul(hex, NULL, 16)
                                                       : (unsigned long)json_integer_value(color);
    unsigned long red = (rgb >> 16) & 0xff;
    unsigned long green = (rgb >> 8) & 0xff;
    unsigned long blue = rgb & 0xff;
    if (2 * red > 3 * blue && 4 * red >= 3 * green) {
        return red > 2 * green ? MARKUP_RED : MARKUP_YELLOW;
    }
    return 2 * green > 3 * red && 4 * green > 5 * blue ? MARKUP_GREEN : "";
}

static void append_line(const json_t *value, bool has_marks, struct buf *out)
{
    mrkdwn_append(value, has_marks, out);
    markup_end_line(out);
}

/* Makes a heading of the text after `start`. */
static void end_title(size_t start, const char *sign, const json_t *url, struct buf *out)
{
    markup_link_to_value(start, url, "**", out);
    markup_wrap(start, sign, "\n", out);
}

/* Makes the text after `start` the name of a field. */
static void end_field_name(size_t start, struct buf *out)
{
    markup_join_lines(start, out);
    bool has_colon = out->size > start && out->data[out->size - 1] == ':';
    markup_wrap(start, "**", has_colon ? "** " : ":** ", out);
}

/* Leaves an empty line between a card, which begins at `start`, and what came before it. */
static void end_card(size_t start, struct buf *out)
{
    markup_wrap(start, start > 0 ? "\n" : "", "", out);
}

/* ---- blocks ---- */

static void append_text_object(const json_t *object, struct buf *out)
{
    mrkdwn_append(json_is_object(object) ? json_object_get(object, "text") : object,
                  !markup_is(json_object_get(object, "type"), "plain_text"), out);
}

/* Of buttons, only those that are links can work here. */
static void append_element(const json_t *element, struct buf *out)
{
    size_t start = out->size;
    const json_t *url = json_object_get(element, "url");
    if (!markup_is(json_object_get(element, "type"), "button")) {
        append_text_object(element, out);
    } else if (json_is_string(url)) {
        append_text_object(json_object_get(element, "text"), out);
        markup_link_to_value(start, url, "", out);
    }
}

static void append_elements(const json_t *elements, struct buf *out)
{
    size_t line = out->size;
    for (size_t i = 0; i < json_array_size(elements); i++) {
        size_t start = out->size;
        append_element(json_array_get(elements, i), out);
        markup_wrap(start, start > line ? SEPARATOR : "", "", out);
    }
    markup_end_line(out);
}

static void append_section(const json_t *block, struct buf *out)
{
    const json_t *fields = json_object_get(block, "fields");
    append_text_object(json_object_get(block, "text"), out);
    markup_end_line(out);
    for (size_t i = 0; i < json_array_size(fields); i++) {
        append_text_object(json_array_get(fields, i), out);
        markup_end_line(out);
    }
    append_element(json_object_get(block, "accessory"), out);
}

static void append_blocks(const json_t *blocks, const char *sign, struct buf *out)
{
    for (size_t i = 0; i < json_array_size(blocks); i++) {
        const json_t *block = json_array_get(blocks, i);
        const json_t *type = json_object_get(block, "type");
        size_t start = out->size;
        if (markup_is(type, "header")) {
            append_text_object(json_object_get(block, "text"), out);
            end_title(start, sign, NULL, out);
        } else if (markup_is(type, "section")) {
            append_section(block, out);
        } else if (markup_is(type, "context") || markup_is(type, "actions")) {
            append_elements(json_object_get(block, "elements"), out);
        } else if (markup_is(type, "markdown")) {
            markup_value(json_object_get(block, "text"), out);
        } else if (markup_is(type, "image")) {
            markup_value(json_object_get(block, "alt_text"), out);
            markup_link_to_value(start, json_object_get(block, "image_url"), "", out);
        }
        markup_end_line(out);
    }
}

/* ---- attachments ---- */

static void append_attachment(const json_t *attachment, struct buf *out)
{
    const json_t *fields = json_object_get(attachment, "fields");
    const char *sign = sign_of(json_object_get(attachment, "color"));
    size_t card = out->size;
    append_line(json_object_get(attachment, "pretext"), true, out);
    append_line(json_object_get(attachment, "author_name"), false, out);
    size_t start = out->size;
    mrkdwn_append(json_object_get(attachment, "title"), false, out);
    end_title(start, sign, json_object_get(attachment, "title_link"), out);
    append_line(json_object_get(attachment, "text"), true, out);
    for (size_t i = 0; i < json_array_size(fields); i++) {
        start = out->size;
        mrkdwn_append(json_object_get(json_array_get(fields, i), "title"), false, out);
        end_field_name(start, out);
        append_line(json_object_get(json_array_get(fields, i), "value"), true, out);
    }
    append_blocks(json_object_get(attachment, "blocks"), sign, out);
    if (out->size == card) {
        append_line(json_object_get(attachment, "fallback"), true, out);
    }
    append_elements(json_object_get(attachment, "actions"), out);
    append_line(json_object_get(attachment, "footer"), false, out);
    end_card(card, out);
}

void slack_append(const json_t *root, struct buf *out)
{
    const json_t *attachments = json_object_get(root, "attachments");
    append_blocks(json_object_get(root, "blocks"), "", out);
    if (out->size == 0) { /* beside blocks, the text is only their fallback */
        mrkdwn_append(json_object_get(root, "text"),
                      !json_is_false(json_object_get(root, "mrkdwn")), out);
    }
    /* That is what an outgoing hook sends. With more members, the name is that of a tool. */
    if (json_object_size(root) == 2 && json_object_get(root, "text") != NULL) {
        markup_credit(json_object_get(root, "username"), out);
    }
    for (size_t i = 0; i < json_array_size(attachments); i++) {
        markup_end_line(out);
        append_attachment(json_array_get(attachments, i), out);
    }
}

/* ---- Discord, whose markup is the web UI's ---- */

static void append_embed(const json_t *embed, struct buf *out)
{
    const json_t *fields = json_object_get(embed, "fields");
    size_t card = out->size;
    markup_value(json_object_get(embed, "title"), out);
    end_title(card, sign_of(json_object_get(embed, "color")), json_object_get(embed, "url"), out);
    markup_value(json_object_get(embed, "description"), out);
    markup_end_line(out);
    for (size_t i = 0; i < json_array_size(fields); i++) {
        size_t start = out->size;
        markup_value(json_object_get(json_array_get(fields, i), "name"), out);
        end_field_name(start, out);
        markup_value(json_object_get(json_array_get(fields, i), "value"), out);
        markup_end_line(out);
    }
    markup_value(json_object_get(json_object_get(embed, "footer"), "text"), out);
    end_card(card, out);
}

void discord_append(const json_t *root, struct buf *out)
{
    const json_t *embeds = json_object_get(root, "embeds");
    markup_value(json_object_get(root, "content"), out);
    for (size_t i = 0; i < json_array_size(embeds); i++) {
        markup_end_line(out);
        append_embed(json_array_get(embeds, i), out);
    }
}
