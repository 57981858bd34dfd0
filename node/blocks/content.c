/* The text of a Slack program's message, and whom it mentions: only those whom it refers to in
 * Slack's syntax. The text that it got from us has such references only for real mentions. */
#include "blocks/content.h"

#include "blocks/blocks_internal.h"
#include "blocks/buttons.h"
#include "markup/markup.h"
#include "markup/plain.h"
#include "json/json_repair.h"

#include <ctype.h>

#define ACCOUNT_ID_BYTES 32

/* ---- references ---- */

static bool is_account_id(const char *id)
{
    const size_t size = strspn(id, "abcdefghijklmnopqrstuvwxyz0123456789_-");
    return islower((unsigned char)id[0]) && size <= ACCOUNT_ID_BYTES && id[size] == '\0';
}

/* Groups share their ids with accounts, and the node tells them apart. */
static void mention(struct slack_content *content, struct bytes id)
{
    Raftogram__V1__Mentioned *mentioned = &content->mentioned;
    for (size_t i = 0; i < mentioned->n_user_ids; i++) {
        if (bytes_equal(id, bytes_of_text(content->mentioned_ids[i]))) {
            return;
        }
    }
    if (mentioned->n_user_ids == SLACK_MENTIONS_MAX) {
        slack_content_warn(content, "further_mentions");
        return;
    }
    struct buf copy = {0};
    buf_append(&copy, id.data, id.size);
    content->mentioned_ids[mentioned->n_user_ids++] = slack_content_keep(content, &copy);
}

/* Returns true for a reference to an account or a group. The id of a private channel says nothing
 * to a reader, so its label stands for it. */
static bool write_reference(char sign, struct bytes id, struct bytes name,
                            char ours[SLACK_OWN_ID_BYTES_MAX + 1], struct buf *out)
{
    const bool has_label = name.size != id.size + 1;
    bool is_known = slack_read_id(id, sign == '@' ? "UBS" : has_label ? "C" : "CGD", ours);
    if (sign == '@') {
        is_known = (is_known || slack_read_user(id, ours)) && is_account_id(ours);
    }
    if (is_known) {
        buf_printf(out, "%c%s", sign, ours);
    } else {
        buf_append(out, name.data, name.size);
    }
    return is_known && sign == '@';
}

static void append_reference(void *context, char sign, struct bytes id, struct bytes name,
                             struct buf *out)
{
    char ours[SLACK_OWN_ID_BYTES_MAX + 1];
    if (write_reference(sign, id, name, ours, out)) {
        mention(context, bytes_of_text(ours));
    }
}

static void append_quoted_reference(void *context, char sign, struct bytes id, struct bytes name,
                                    struct buf *out)
{
    char ours[SLACK_OWN_ID_BYTES_MAX + 1];
    (void)context;
    (void)write_reference(sign, id, name, ours, out);
}

/* Never everyone: the text may be a person's, who was not allowed to. A word with a dash or an
 * underscore at its end is offered without that too. */
static bool link_name(void *context, struct bytes name, struct buf *out)
{
    char id[ACCOUNT_ID_BYTES + 1] = {0};
    (void)out;
    for (size_t i = 0; i < name.size && name.size <= ACCOUNT_ID_BYTES; i++) {
        id[i] = (char)tolower(((const uint8_t *)name.data)[i]);
    }
    if (is_account_id(id)) {
        mention(context, bytes_of_text(id));
    }
    return false;
}

static void link_names(struct slack_content *content)
{
    const struct plain_options options = {
        .size_max = SIZE_MAX, .append_mention = link_name, .context = content};
    SCOPED(buf) visible = {};
    plain_append(buf_bytes(&content->text), &options, &visible);
    content->lacks_memory |= buf_failed(&visible);
}

/* ---- arguments ---- */

bool slack_is_flag(const json_t *value, bool wanted)
{
    return (json_is_boolean(value) && json_is_true(value) == wanted) ||
           (json_is_integer(value) && (json_integer_value(value) != 0) == wanted) ||
           markup_is(value, wanted ? "true" : "false") || markup_is(value, wanted ? "1" : "0") ||
           markup_is(value, wanted ? "True" : "False");
}

/* Returns a new list, which is empty if the argument is absent. NULL: it is no list of objects. */
static json_t *read_list(json_t *value)
{
    json_auto_t *list = NULL;
    if (json_string_length(value) == 0) {
        list = json_is_string(value) || value == NULL ? json_null() : json_incref(value);
    } else if (json_parse_repaired(
                   (struct bytes){json_string_value(value), json_string_length(value)}, &list) !=
               0) {
        return NULL;
    }
    if (json_is_null(list)) {
        return json_array();
    }
    bool is_valid = json_is_array(list);
    for (size_t i = 0; i < json_array_size(list); i++) {
        is_valid &= json_is_object(json_array_get(list, i));
    }
    return is_valid ? json_incref(list) : NULL;
}

static bool have_types(const json_t *blocks)
{
    for (size_t i = 0; i < json_array_size(blocks); i++) {
        if (!json_is_string(json_object_get(json_array_get(blocks, i), "type"))) {
            return false;
        }
    }
    return true;
}

static void write_text(struct slack_content *content, const json_t *arguments, json_t *blocks,
                       json_t *attachments)
{
    bool has_broadcast = false;
    bool is_loud = false;
    const struct markup_dialect dialect = {.is_from_app = true,
                                           .is_drawn = content->has_layout,
                                           .has_broadcast = &has_broadcast,
                                           .has_loud_broadcast = &is_loud,
                                           .append_reference = append_reference,
                                           .append_quoted_reference = append_quoted_reference,
                                           .context = content};
    json_t *markdown = json_object_get(arguments, "markdown_text");
    json_auto_t *root =
        json_pack("{sO*,so,sO,sb}", "text", json_object_get(arguments, "text"), "blocks",
                  json_array_size(blocks) == 0 && json_string_length(markdown) > 0
                      ? json_pack("[{ss,sO}]", "type", "markdown", "text", markdown)
                      : json_incref(blocks),
                  "attachments", attachments, "mrkdwn",
                  !slack_is_flag(json_object_get(arguments, "mrkdwn"), false));
    struct buf *text = &content->text;
    slack_append_message(root, &dialect, text);
    while (text->size > 0 && text->data[text->size - 1] == '\n') {
        buf_cut(text, text->size - 1);
    }
    if (slack_is_flag(json_object_get(arguments, "link_names"), true)) {
        link_names(content);
    }
    content->mentioned.is_everyone = has_broadcast;
    content->mentioned.is_here = has_broadcast && !is_loud;
    content->lacks_memory |= root == NULL || buf_failed(text);
}

static int stop(void *context, json_t *block, size_t attachment_id)
{
    (void)context;
    (void)block;
    (void)attachment_id;
    return 1;
}

const char *slack_content_read(struct slack_content *content, const json_t *arguments)
{
    raftogram__v1__mentioned__init(&content->mentioned);
    content->mentioned.user_ids = content->mentioned_ids;
    content->strings = json_array();
    json_auto_t *blocks = read_list(json_object_get(arguments, "blocks"));
    json_auto_t *attachments = read_list(json_object_get(arguments, "attachments"));
    const char *error = NULL;
    if (blocks == NULL) {
        error = "invalid_blocks_format";
    } else if (!have_types(blocks) || !slack_take_buttons(content, blocks)) {
        error = "invalid_blocks";
    } else if (attachments == NULL || !slack_take_buttons(content, attachments)) {
        error = "invalid_attachments";
    } else {
        slack_label_rows(content);
        write_text(content, arguments, blocks, attachments);
        const bool has_blocks =
            content->has_layout && blocks_walk_blocks(arguments, stop, NULL) != 0;
        error =
            content->text.size == 0 && content->button_count == 0 && !has_blocks ? "no_text" : NULL;
    }
    return content->lacks_memory ? "internal_error" : error;
}

void slack_content_fill(struct slack_content *content, Raftogram__V1__SendMessageRequest *request)
{
    request->payload = (ProtobufCBinaryData){content->text.size, content->text.data};
    request->mentioned = &content->mentioned;
    request->buttons = content->button_list;
    request->n_buttons = content->button_count;
}

void slack_content_finish(struct slack_content *content)
{
    buf_finish(&content->text);
    json_decref(content->warnings);
    json_decref(content->strings);
    *content = (struct slack_content){0};
}
