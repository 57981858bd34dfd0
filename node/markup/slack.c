/* Slack's messages: their blocks and attachments. */
#include "markup/markup_internal.h"

#include "base/utf8.h"

#include <ctype.h>

#define SEPARATOR " · "
#define QUOTE_DEPTH_MAX 3 /* shared messages within each other */

static void append_line(struct slack_writer *writer, const json_t *value, bool has_marks)
{
    mrkdwn_write(writer, value, has_marks);
    markup_end_line(writer->out);
}

/* ---- blocks ---- */

/* A plain text mentions nobody. */
static void append_words(struct slack_writer *writer, const json_t *text, bool is_plain)
{
    const struct markup_dialect *dialect = writer->dialect;
    struct markup_dialect quiet;
    if (is_plain && dialect != NULL) {
        quiet = *dialect;
        quiet.has_broadcast = NULL;
        if (quiet.is_from_app) {
            quiet.append_reference = quiet.append_quoted_reference;
        }
        dialect = &quiet;
    }
    mrkdwn_write(
        &(struct slack_writer){.dialect = dialect, .is_in_block = true, .out = writer->out}, text,
        !is_plain);
}

static void append_text_object(struct slack_writer *writer, const json_t *object)
{
    const json_t *text = json_is_object(object) ? json_object_get(object, "text") : object;
    /* An object there is the label of a control, and a list is that of an unknown block. */
    if (!json_is_object(text) && !json_is_array(object)) {
        append_words(writer, text, markup_is(json_object_get(object, "type"), "plain_text"));
    }
}

/* Unlike those of a menu, they are shown without a click. */
static void append_options(struct slack_writer *writer, const json_t *options)
{
    static const char *const names[] = {"text", "description"};
    struct buf *out = writer->out;
    const size_t line = out->size;
    for (size_t i = 0; i < json_array_size(options); i++) {
        for (size_t k = 0; k < sizeof(names) / sizeof(names[0]); k++) {
            size_t start = out->size;
            append_text_object(writer, json_object_get(json_array_get(options, i), names[k]));
            markup_wrap(start, start > line ? SEPARATOR : "", "", out);
        }
    }
}

/* Of buttons, only those that are links can work here. */
static void append_element(struct slack_writer *writer, const json_t *element)
{
    size_t start = writer->out->size;
    const json_t *url = json_object_get(element, "url");
    const json_t *type = json_object_get(element, "type");
    if (markup_is(type, "checkboxes") || markup_is(type, "radio_buttons")) {
        append_options(writer, json_object_get(element, "options"));
    } else if (!markup_is(type, "button") && !markup_is(type, "url")) {
        append_text_object(writer, element);
    } else if (json_is_string(url)) {
        append_text_object(writer, json_object_get(element, "text"));
        markup_link_to_value(start, url, "", writer->out);
    }
}

static void append_elements(struct slack_writer *writer, const json_t *elements)
{
    struct buf *out = writer->out;
    size_t line = out->size;
    for (size_t i = 0; i < json_array_size(elements); i++) {
        size_t start = out->size;
        append_element(writer, json_array_get(elements, i));
        markup_wrap(start, start > line ? SEPARATOR : "", "", out);
    }
    markup_end_line(out);
}

static void append_image(struct slack_writer *writer, const json_t *block)
{
    const json_t *title = json_object_get(block, "title");
    const json_t *description = json_object_get(block, "alt_text");
    if (!json_equal(json_object_get(title, "text"), description)) {
        append_text_object(writer, title);
        markup_end_line(writer->out);
    }
    size_t start = writer->out->size;
    markup_value(description, writer->out);
    markup_escape(start, MARKUP_PLAIN, writer->out);
    markup_link_to_value(start, json_object_get(block, "image_url"), "", writer->out);
}

static void append_medium(const char *label, const json_t *url, struct buf *out)
{
    if (json_string_length(url) > 0) {
        const size_t start = out->size;
        buf_append_text(out, label);
        markup_link_to_value(start, url, "", out);
        markup_end_line(out);
    }
}

static void append_section(struct slack_writer *writer, const json_t *block)
{
    const json_t *fields = json_object_get(block, "fields");
    append_text_object(writer, json_object_get(block, "text"));
    markup_end_line(writer->out);
    for (size_t i = 0; i < json_array_size(fields); i++) {
        append_text_object(writer, json_array_get(fields, i));
        markup_end_line(writer->out);
    }
    const json_t *accessory = json_object_get(block, "accessory");
    if (markup_is(json_object_get(accessory, "type"), "image")) {
        append_image(writer, accessory);
    } else {
        append_element(writer, accessory);
    }
}

static void append_cell(struct slack_writer *writer, const json_t *cell)
{
    struct buf *out = writer->out;
    SCOPED(buf) text = {};
    writer->out = &text;
    rich_text_append(writer, cell);
    writer->out = out;
    const json_t *plain = json_object_get(cell, "text");
    const size_t start = text.size;
    markup_data(plain != NULL ? plain : json_object_get(cell, "value"), &text);
    markup_escape(start, MARKUP_LITERAL, &text);
    markup_join_lines(0, &text);
    buf_append_byte(out, ' ');
    for (size_t at = 0; at < text.size; at++) {
        buf_append_text(out, text.data[at] == '|' ? "\\" : "");
        buf_append_byte(out, text.data[at]);
    }
    buf_append_text(out, " |");
    out->failed |= buf_failed(&text);
}

static void append_table(struct slack_writer *writer, const json_t *rows)
{
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *cells = json_array_get(rows, i);
        buf_append_byte(writer->out, '|');
        for (size_t k = 0; k < json_array_size(cells); k++) {
            append_cell(writer, json_array_get(cells, k));
        }
        for (size_t k = 0; i == 0 && k < json_array_size(cells); k++) {
            buf_append_text(writer->out, k == 0 ? "\n| --- |" : " --- |");
        }
        buf_append_byte(writer->out, '\n');
    }
}

static void append_points(struct slack_writer *writer, const json_t *points)
{
    for (size_t i = 0; i < json_array_size(points); i++) {
        const size_t start = writer->out->size;
        append_words(writer, json_object_get(json_array_get(points, i), "label"), true);
        markup_end_field_name(start, writer->out);
        append_words(writer, json_object_get(json_array_get(points, i), "value"), true);
        markup_end_line(writer->out);
    }
}

static void append_chart(struct slack_writer *writer, const json_t *chart)
{
    const json_t *series = json_object_get(chart, "series");
    append_points(writer, json_object_get(chart, "segments"));
    for (size_t i = 0; i < json_array_size(series); i++) {
        append_words(writer, json_object_get(json_array_get(series, i), "name"), true);
        markup_end_line(writer->out);
        append_points(writer, json_object_get(json_array_get(series, i), "data"));
    }
}

static void append_blocks(struct slack_writer *writer, const json_t *blocks, const char *sign);

/* Videos, cards, inputs and whatever Slack adds name their texts alike. */
static void append_other_block(struct slack_writer *writer, const json_t *block)
{
    static const char *const names[] = {"subtitle", "label",       "text",
                                        "body",     "subtext",     "description",
                                        "hint",     "author_name", "provider_name"};
    static const char *const lists[] = {"fields", "elements", "blocks", "child_blocks", "tasks"};
    size_t start = writer->out->size;
    const json_t *title = json_object_get(block, "title");
    if (json_is_string(title) && json_object_get(block, "chart") != NULL) {
        append_words(writer, title, true);
    } else {
        append_text_object(writer, title);
    }
    markup_end_title(start, "", json_object_get(block, "title_url"), writer->out);
    rich_text_append(writer, json_object_get(block, "rich_text_title"));
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        markup_end_line(writer->out);
        append_text_object(writer, json_object_get(block, names[i]));
    }
    markup_end_line(writer->out);
    append_medium("video", json_object_get(block, "video_url"), writer->out);
    append_element(writer, json_object_get(block, "element"));
    markup_end_line(writer->out);
    rich_text_append(writer, json_object_get(block, "details"));
    markup_end_line(writer->out);
    rich_text_append(writer, json_object_get(block, "output"));
    markup_end_line(writer->out);
    append_image(writer, json_object_get(block, "hero_image"));
    markup_end_line(writer->out);
    append_chart(writer, json_object_get(block, "chart"));
    for (size_t i = 0; i < sizeof(lists) / sizeof(lists[0]); i++) {
        append_blocks(writer, json_object_get(block, lists[i]), "");
    }
    append_elements(writer, json_object_get(block, "sources"));
    append_elements(writer, json_object_get(block, "actions"));
    writer->has_unknown = true;
}

static void append_blocks(struct slack_writer *writer, const json_t *blocks, const char *sign)
{
    struct buf *out = writer->out;
    for (size_t i = 0; i < json_array_size(blocks); i++) {
        const json_t *block = json_array_get(blocks, i);
        const json_t *type = json_object_get(block, "type");
        size_t start = out->size;
        if (markup_is(type, "rich_text")) {
            rich_text_append(writer, block);
        } else if (markup_is(type, "header")) {
            append_text_object(writer, json_object_get(block, "text"));
            markup_end_title(start, sign, NULL, out);
        } else if (markup_is(type, "section")) {
            append_section(writer, block);
        } else if (markup_is(type, "context") || markup_is(type, "actions")) {
            append_elements(writer, json_object_get(block, "elements"));
        } else if (markup_is(type, "markdown")) {
            mrkdwn_write_markdown(writer, json_object_get(block, "text"));
        } else if (markup_is(type, "image")) {
            append_image(writer, block);
        } else if (markup_is(type, "table") || markup_is(type, "data_table")) {
            append_line(writer, json_object_get(block, "caption"), false);
            append_table(writer, json_object_get(block, "rows"));
            /* The next line could be taken for a row. */
            markup_wrap(start, "", i + 1 < json_array_size(blocks) ? "\n" : "", out);
        } else if (markup_is(type, "button") || markup_is(type, "plain_text")) {
            append_element(writer, block); /* inside an unknown block */
        } else if (!markup_is(type, "divider")) {
            append_other_block(writer, block);
        }
        markup_end_line(out);
    }
}

/* ---- texts that repeat each other ---- */

/* Letters and digits, roughly. Emoji are left out, since one text has them as short codes. */
static struct bytes take_word(const char **at, const char *end)
{
    const char *begin = *at;
    for (; *at < end; ++*at) {
        const uint8_t byte = (uint8_t)**at;
        const bool is_inside = utf8_is_continuation(byte) && *at > begin;
        if (!isalnum(byte) && !is_inside && (byte < 0xc3 || byte == 0xe2 || byte >= 0xef)) {
            if (*at > begin) {
                break;
            }
            begin = *at + 1;
        }
    }
    return (struct bytes){begin, (size_t)(*at - begin)};
}

/* True if `part` has words, and `whole` has them all, in the same order. */
static bool has_words(struct bytes whole, struct bytes part)
{
    const char *at = whole.data;
    const char *next = part.data;
    const char *end = next + part.size;
    struct bytes wanted = take_word(&next, end);
    for (struct bytes word = wanted; word.size > 0;) {
        word = take_word(&at, (const char *)whole.data + whole.size);
        wanted = bytes_equal(word, wanted) ? take_word(&next, end) : wanted;
        if (wanted.size == 0) {
            return true;
        }
    }
    return false;
}

/* Appends the text that stands for the blocks after `start`, if they are empty or incomplete. If
 * one of the two says all that the other does, only that one stays. */
static void append_fallback(struct slack_writer *writer, size_t start, const json_t *text,
                            bool has_marks)
{
    struct buf *out = writer->out;
    const size_t middle = out->size;
    if (middle == start || writer->has_unknown) {
        mrkdwn_write(writer, text, has_marks);
    }
    if (middle == start || middle == out->size || buf_failed(out)) {
        return;
    }
    const struct bytes blocks = {out->data + start, middle - start};
    const struct bytes fallback = {out->data + middle, out->size - middle};
    if (has_words(blocks, fallback)) {
        buf_cut(out, middle);
    } else if (has_words(fallback, blocks)) {
        memmove(out->data + start, fallback.data, fallback.size);
        buf_cut(out, start + fallback.size);
    }
}

/* Removes the lines after `start` if they are the same as `earlier`, a part of `out`. */
static void drop_repeat(size_t start, size_t earlier, size_t earlier_end, struct buf *out)
{
    if (out->size > start && earlier_end > earlier &&
        bytes_equal((struct bytes){out->data + start, out->size - start},
                    (struct bytes){out->data + earlier, earlier_end - earlier})) {
        buf_cut(out, start);
    }
}

/* ---- attachments ---- */

static bool is_shared(const json_t *attachment)
{
    return json_is_true(json_object_get(attachment, "is_share")) ||
           json_is_true(json_object_get(attachment, "is_msg_unfurl")) ||
           json_is_true(json_object_get(attachment, "is_reply_unfurl")) ||
           json_is_true(json_object_get(attachment, "is_thread_root_unfurl"));
}

static bool is_app_preview(const json_t *attachment)
{
    return json_is_true(json_object_get(attachment, "is_app_unfurl")) ||
           json_string_length(json_object_get(attachment, "app_unfurl_url")) > 0;
}

static bool is_preview(const json_t *attachment)
{
    return is_app_preview(attachment) ||
           json_string_length(json_object_get(attachment, "from_url")) > 0 ||
           json_string_length(json_object_get(attachment, "original_url")) > 0;
}

static void append_heading(struct slack_writer *writer, const json_t *attachment, const char *sign)
{
    const size_t start = writer->out->size;
    mrkdwn_write(writer, json_object_get(attachment, "title"), false);
    markup_end_title(start, sign, json_object_get(attachment, "title_link"), writer->out);
}

static void append_fields(struct slack_writer *writer, const json_t *fields)
{
    for (size_t i = 0; i < json_array_size(fields); i++) {
        const json_t *field = json_array_get(fields, i);
        const size_t start = writer->out->size;
        mrkdwn_write(writer, json_object_get(field, "title"), false);
        markup_end_field_name(start, writer->out);
        append_line(writer, json_object_get(field, "value"), true);
    }
}

static bool has_header(const json_t *blocks)
{
    for (size_t i = 0; i < json_array_size(blocks); i++) {
        if (markup_is(json_object_get(json_array_get(blocks, i), "type"), "header")) {
            return true;
        }
    }
    return false;
}

/* `said` is the message's own text, which senders often repeat in an attachment. */
static void append_card(struct slack_writer *writer, const json_t *attachment, const json_t *said)
{
    struct buf *out = writer->out;
    const json_t *pretext = json_object_get(attachment, "pretext");
    const json_t *text = json_object_get(attachment, "text");
    const json_t *fallback = json_object_get(attachment, "fallback");
    const bool is_page = is_preview(attachment) && !is_app_preview(attachment);
    const char *sign = markup_sign_of(json_object_get(attachment, "color"));
    const size_t card = out->size;
    append_line(writer, json_equal(pretext, said) ? NULL : pretext, true);
    append_line(writer, json_object_get(attachment, "service_name"), false);
    size_t start = out->size;
    mrkdwn_write(writer, json_object_get(attachment, "author_name"), false);
    if (out->size > start) {
        markup_link_to_value(start, json_object_get(attachment, "author_link"), "", out);
        markup_end_line(out);
    }
    const size_t heading = out->size;
    append_heading(writer, attachment, is_preview(attachment) ? "" : sign);
    start = out->size;
    const bool is_titled = start > heading || has_header(json_object_get(attachment, "blocks"));
    append_line(writer, json_equal(text, said) || json_equal(text, pretext) ? NULL : text,
                !is_page);
    const size_t text_end = out->size;
    append_fields(writer, json_object_get(attachment, "fields"));
    const size_t blocks = out->size;
    writer->has_unknown = false;
    append_blocks(writer, json_object_get(attachment, "blocks"), sign);
    drop_repeat(blocks, start, text_end, out);
    /* That of a preview is a note such as "[no preview available]". */
    const bool is_said = said != NULL && (json_equal(fallback, said) || json_equal(text, said) ||
                                          json_equal(pretext, said));
    append_fallback(writer, card, is_said || is_preview(attachment) ? NULL : fallback, true);
    if (!is_titled && !is_preview(attachment)) {
        /* The fallback may have replaced the lines before the heading. */
        const bool is_line = heading > 0 && heading < out->size && out->data[heading - 1] == '\n';
        markup_sign_card(is_line ? heading : card, json_object_get(attachment, "color"), out);
    }
    markup_end_line(out);
    append_medium("image", json_object_get(attachment, "image_url"), out);
    append_medium("video", json_object_get(attachment, "video_url"), out);
    append_elements(writer, json_object_get(attachment, "actions"));
    append_line(writer, json_object_get(attachment, "footer"), false);
}

static void append_attachments(struct slack_writer *writer, const json_t *attachments,
                               const json_t *said);

/* Somebody else's message: its author, as a link to the original, and its text. The footer only
 * says that it is from Slack. */
static void append_shared(struct slack_writer *writer, const json_t *attachment)
{
    struct buf *out = writer->out;
    const json_t *original = json_object_get(
        json_array_get(json_object_get(attachment, "message_blocks"), 0), "message");
    const json_t *blocks = json_object_get(original, "blocks");
    const json_t *inner = json_object_get(attachment, "attachments");
    const json_t *author_id = json_object_get(attachment, "author_id");
    size_t start = out->size;
    markup_phrase(json_object_get(attachment, "author_name"), out);
    markup_phrase(out->size == start ? json_object_get(attachment, "author_subname") : NULL, out);
    markup_escape(start, MARKUP_LITERAL, out);
    if (out->size == start && json_string_length(author_id) > 0) {
        mrkdwn_append_reference(writer->dialect, '@', bytes_of_text(json_string_value(author_id)),
                                (struct bytes){0}, out);
    }
    markup_end_title(start, "", json_object_get(attachment, "from_url"), out);
    const size_t body = out->size;
    append_line(writer, json_object_get(attachment, "pretext"), true);
    append_heading(writer, attachment, "");
    start = out->size;
    writer->fallback = json_object_get(attachment, "text");
    append_blocks(writer, blocks != NULL ? blocks : json_object_get(attachment, "blocks"), "");
    append_fallback(writer, start, writer->fallback, true);
    markup_end_line(out);
    append_fields(writer, json_object_get(attachment, "fields"));
    append_medium("image", json_object_get(attachment, "image_url"), out);
    if (writer->quote_depth < QUOTE_DEPTH_MAX) {
        append_attachments(writer, inner != NULL ? inner : json_object_get(original, "attachments"),
                           writer->fallback);
    }
    /* The fallback of files without a text has only the date and the author. */
    const bool has_files = json_array_size(json_object_get(attachment, "files")) > 0 ||
                           json_array_size(json_object_get(original, "files")) > 0;
    if (out->size == body && !has_files) {
        append_line(writer, json_object_get(attachment, "fallback"), true);
    }
}

/* What the writer has not said is a quotation, and mentions nobody. */
static void append_quoted(const struct slack_writer *outer, const json_t *attachment)
{
    struct markup_dialect dialect = {.is_from_hook = true};
    dialect = outer->dialect != NULL ? *outer->dialect : dialect;
    dialect.has_broadcast = NULL;
    if (dialect.append_quoted_reference != NULL) {
        dialect.append_reference = dialect.append_quoted_reference;
    }
    struct slack_writer writer = {
        .dialect = &dialect, .quote_depth = outer->quote_depth + 1, .out = outer->out};
    const size_t start = writer.out->size;
    if (is_shared(attachment) && !dialect.is_drawn) {
        append_shared(&writer, attachment);
    } else {
        append_card(&writer, attachment, NULL);
    }
    markup_quote(start, writer.out);
}

static void append_attachments(struct slack_writer *writer, const json_t *attachments,
                               const json_t *said)
{
    struct buf *out = writer->out;
    for (size_t i = 0; i < json_array_size(attachments); i++) {
        const json_t *attachment = json_array_get(attachments, i);
        markup_end_line(out);
        const size_t card = out->size;
        if (is_shared(attachment) || is_preview(attachment)) {
            append_quoted(writer, attachment);
        } else {
            append_card(writer, attachment, said);
        }
        markup_end_card(card, out);
    }
}

void slack_append_attachments(const json_t *attachments, const struct markup_dialect *dialect,
                              struct buf *out)
{
    const size_t start = out->size;
    append_attachments(&(struct slack_writer){.dialect = dialect, .out = out}, attachments, NULL);
    markup_finish(start, out);
}

void slack_append_message(const json_t *root, const struct markup_dialect *dialect, struct buf *out)
{
    const json_t *text = json_object_get(root, "text");
    struct slack_writer writer = {.dialect = dialect, .fallback = text, .out = out};
    const size_t start = out->size;
    append_blocks(&writer, json_object_get(root, "blocks"), "");
    const bool shows_text = out->size == start;
    append_fallback(&writer, start, text, !json_is_false(json_object_get(root, "mrkdwn")));
    append_attachments(&writer, json_object_get(root, "attachments"),
                       shows_text && out->size > start ? text : NULL);
    markup_finish(start, out);
}
