/* Finds the format of a post. */
#include "convert.h"

#include "base/errors.h"
#include "base/text_decoder.h"
#include "base/text_file.h"
#include "base/utf8.h"
#include "body.h"
#include "formats.h"

#include <ctype.h>
#include <string.h>

#define SLACK_ID_BYTES_MIN 9

static const char *check_encoding(struct bytes text)
{
    if (bytes_has_prefix(text, bytes_of_text("\xff\xfe")) ||
        bytes_has_prefix(text, bytes_of_text("\xfe\xff"))) {
        return "the body is UTF-16 or UTF-32: send it as UTF-8";
    }
    if (bytes_has_prefix(text, bytes_of_text("\x1f\x8b"))) {
        return "the body is compressed with gzip: send it uncompressed, as UTF-8";
    }
    if (text.size > 0 && memchr(text.data, 0, text.size) != NULL) {
        return "the body has a NUL byte: send text, as UTF-8";
    }
    return bytes_is_utf8(text) ? NULL : "the body is not UTF-8: convert it, whatever its charset";
}

/* ---- other JSON ---- */

static bool is_message_member(const char *name, const json_t *value)
{
    static const char *const names[] =
        {
            "attachments", "avatar_url", "blocks",   "channel",      "content",
            "embeds",      "icon_emoji", "icon_url", "link_names",   "mrkdwn",
            "text",        "tts",        "username", "unfurl_links", "unfurl_media",
            "thread_ts",   "parse",      "timeout", /* @slack/webhook sends this option along */
        };
    bool is_text = strcmp(name, "text") == 0 || strcmp(name, "content") == 0;
    if (json_is_object(value) || (is_text && json_is_array(value))) {
        return false;
    }
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        if (strcmp(name, names[i]) == 0) {
            return true;
        }
    }
    return false;
}

/* For a value in which no format has found a text: tells an empty message from other JSON. */
static bool has_other_data(json_t *root)
{
    const char *name;
    json_t *value;
    json_object_foreach(root, name, value)
    {
        if (!is_message_member(name, value)) {
            return true;
        }
    }
    return json_array_size(root) > 0;
}

/* ---- Slack ---- */

static bool names_person(const json_t *channel)
{
    const char *name = json_is_string(channel) ? json_string_value(channel) : "";
    name += strspn(name, " ");
    /* The id of a user or of a direct conversation, but not a name such as "DEPLOY2024". */
    const size_t size = strspn(name, "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789");
    bool is_id = size >= SLACK_ID_BYTES_MIN && name[size] == '\0' &&
                 strchr("UWD", name[0]) != NULL && isdigit((unsigned char)name[1]);
    return is_id || name[0] == '@' || strncmp(name, "<@", 2) == 0;
}

/* The label of <@ann|Ann Lee> would not mention her. Slack's own ids are in upper case. */
static void append_reference(void *context, char sign, struct bytes id, struct bytes name,
                             struct buf *out)
{
    (void)context;
    const struct bytes label = {(const char *)name.data + 1, name.size > 0 ? name.size - 1 : 0};
    if (sign == '@' && id.size > 0 && islower(*(const uint8_t *)id.data) &&
        !bytes_equal(id, label)) {
        buf_append_byte(out, '@');
        buf_append(out, id.data, id.size);
        buf_append_text(out, " (");
        buf_append(out, label.data, label.size);
        buf_append_byte(out, ')');
    } else {
        buf_append(out, name.data, name.size);
    }
}

/* With link_names, Slack reads "@channel" too. Attachments are left out: they quote others. */
static bool links_everyone(const json_t *root)
{
    const json_t *option = json_object_get(root, "link_names");
    const json_t *text = json_object_get(root, "text");
    return (json_is_true(option) || json_integer_value(option) == 1 || markup_is(option, "1") ||
            markup_is(option, "true") || markup_is(json_object_get(root, "parse"), "full")) &&
           (markup_has_word(text, "@channel") || markup_has_word(text, "@here") ||
            markup_has_word(text, "@everyone"));
}

/* ---- the format ---- */

static void append_chat(const json_t *root, struct hook_post *out, struct buf *text)
{
    const struct markup_dialect dialect = {.is_from_hook = true,
                                           .has_broadcast = &out->may_mention_everyone,
                                           .append_reference = append_reference};
    markup_phrase(json_object_get(root, "title"), text);
    markup_end_title(0, "", NULL, text);
    const size_t start = text->size;
    slack_append_message(root, &dialect, text);
    /* That is what an outgoing hook sends. With more members, the name is that of a tool. */
    if (json_object_size(root) == 2 && json_object_get(root, "text") != NULL) {
        markup_credit(json_object_get(root, "username"), text);
    }
    discord_append(root, text);
    out->may_mention_everyone |= links_everyone(root) || discord_mentions_everyone(root);
    out->is_quoted = !discord_allows_mentions(root, "users");
    if (text->size == start) {
        buf_cut(text, 0);
    }
}

static bool is_data(const json_t *value)
{
    return json_is_object(value) || json_is_array(value);
}

static bool has_slack_members(const json_t *root)
{
    const json_t *attachments = json_object_get(root, "attachments");
    for (size_t i = 0; i < json_array_size(attachments); i++) {
        if (json_object_get(json_array_get(attachments, i), "contentType") == NULL) {
            return true;
        }
    }
    return json_object_get(root, "blocks") != NULL;
}

/* Empties a member that is shown. It stays, since it may tell the format. */
static void blank(json_t *root, const char *name, struct buf *text)
{
    if (json_object_get(root, name) != NULL) {
        text->failed |= json_object_set_new(root, name, json_string("")) != 0;
    }
}

/* Moves what one format has found to the text, and keeps the next from repeating what they share.
 */
static void take_part(json_t *rest, const char *shown, struct buf *part, struct buf *text)
{
    static const char *const names[] = {"text", "content", "summary"};
    if (part->size > 0) {
        markup_end_line(text);
        buf_append_text(text, text->size > 0 ? "\n" : "");
        buf_append(text, part->data, part->size);
        json_auto_t *value = json_incref(json_object_get(rest, shown));
        for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
            if (json_equal(json_object_get(rest, names[i]), value)) {
                blank(rest, names[i], text);
            }
        }
        blank(rest, "title", text);
    }
    text->failed |= buf_failed(part);
    buf_reset(part);
}

/* Some senders fill the members of several formats, so that any receiver finds its own. Each is
 * read, since they need not say the same. */
static void convert_formats(json_t *root, struct hook_post *out)
{
    static const char *const names[] = {"text", "content"};
    struct buf *text = &out->text;
    SCOPED(buf) part = {};
    json_auto_t *rest = json_copy(root);
    text->failed |= rest == NULL;
    /* Alone, a list or an object there is other JSON. */
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        if (is_data(json_object_get(rest, names[i]))) {
            blank(rest, names[i], text);
        }
    }
    alerts_append(rest, &part);
    take_part(rest, "message", &part, text);
    /* The first of these decides whose markup `text` has. */
    const bool is_slack_first = has_slack_members(root);
    for (int turn = 0; turn < 2; turn++) {
        if ((turn == 0) == is_slack_first) {
            append_chat(rest, out, &part);
        } else {
            teams_append(rest, &part);
        }
        take_part(rest, "text", &part, text);
    }
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]) && text->size > 0; i++) {
        if (is_data(json_object_get(root, names[i]))) {
            markup_end_line(text);
            markup_data(json_object_get(root, names[i]), text);
        }
    }
}

static void convert_json(json_t *root, size_t text_bytes_max, struct hook_post *out)
{
    struct buf *text = &out->text;
    const json_t *cluster_id = json_object_get(root, "clusterId");
    if (json_string_length(cluster_id) == CLUSTER_ID_HEX_BYTES) {
        memcpy(out->cluster_id, json_string_value(cluster_id), CLUSTER_ID_HEX_BYTES);
        out->is_ignored = relayed_is_copy(root);
    }
    relayed_append(root, text);
    if (text->size > 0) {
        out->is_quoted = relayed_is_event(root);
        out->may_mention_everyone = !out->is_quoted && relayed_mentions_everyone(root);
        return;
    }
    convert_formats(root, out);
    if (text->size > 0 && names_person(json_object_get(root, "channel"))) {
        buf_cut(text, 0);
        out->refusal = "channel names a person, but a hook posts only into its own channel, "
                       "where others would read it: remove channel";
    } else if (text->size == 0 && has_other_data(root)) {
        code_block_append(root, text_bytes_max, text);
        out->may_mention_everyone = false;
    }
}

/* Returns why a post at a forge's path belongs to another one, or NULL. Ignoring it as an unknown
 * event would hide the mistake. */
static const char *check_path(const json_t *root, enum hook_source source)
{
    static const char *const chat_members[] = {"text",        "content", "blocks",
                                               "attachments", "embeds",  "alerts"};
    const bool is_gitlab = json_is_string(json_object_get(root, "object_kind"));
    const bool is_github =
        !is_gitlab && (json_is_object(json_object_get(root, "sender")) ||
                       json_object_get(json_object_get(root, "repository"), "full_name") != NULL ||
                       json_object_get(root, "zen") != NULL);
    if (is_gitlab && source == HOOK_SOURCE_GITHUB) {
        return "this is an event of GitLab: end the path with /gitlab";
    }
    if (is_github && source == HOOK_SOURCE_GITLAB) {
        return "this is an event of GitHub, Gitea or Forgejo: end the path with /github";
    }
    for (size_t i = 0; i < sizeof(chat_members) / sizeof(chat_members[0]); i++) {
        if (!is_gitlab && !is_github && json_object_get(root, chat_members[i]) != NULL) {
            return "this is a message, and no event of a forge: use the path without its last part";
        }
    }
    return NULL;
}

static void convert(json_t *root, enum hook_source source, size_t text_bytes_max,
                    struct hook_post *out)
{
    struct buf *text = &out->text;
    out->refusal = source != HOOK_SOURCE_ANY ? check_path(root, source) : NULL;
    if (source == HOOK_SOURCE_ANY) {
        convert_json(root, text_bytes_max, out);
    } else if (out->refusal == NULL) {
        (source == HOOK_SOURCE_GITHUB ? github_append : gitlab_append)(root, text);
        out->is_ignored = text->size == 0;
        out->is_quoted = true; /* its names are those of another system */
    }
    markup_finish(0, text);
    while (text->size > 0 && strchr("\n ", text->data[text->size - 1]) != NULL) {
        buf_cut(text, text->size - 1);
    }
    if (text->size == 0 && out->refusal == NULL && !out->is_ignored) {
        out->refusal = "the JSON has no text: put one into text, blocks, attachments or content";
    }
}

/* ---- any body ---- */

static void drop_excess(size_t text_bytes_max, struct buf *text)
{
    if (text->size > text_bytes_max) {
        size_t size = text_bytes_max + 1;
        while (size < text->size && utf8_is_continuation(text->data[size])) {
            size++;
        }
        buf_cut(text, size);
    }
}

int hook_convert(struct bytes body, enum hook_source source, size_t text_bytes_max,
                 struct hook_post *out)
{
    json_auto_t *root = NULL;
    out->refusal = check_encoding(body);
    body = text_skip_bom(body);
    if (out->refusal == NULL && text_trim(body).size == 0) {
        out->refusal = "the body is empty: send a text, or JSON such as {\"text\": \"hello\"}";
    }
    if (out->refusal != NULL) {
        return 0;
    }
    int rc = hook_body_parse(body, &root, &out->refusal);
    if (root != NULL) {
        convert(root, source, text_bytes_max, out);
    } else if (out->refusal == NULL && source != HOOK_SOURCE_ANY) {
        out->refusal = "the body is not JSON: for a text, use the path without its last part";
    } else if (rc == 0 && out->refusal == NULL) {
        buf_append(&out->text, body.data, body.size);
        /* JSON is most often broken by a text that was pasted into it. */
        out->may_mention_everyone = !bytes_has_prefix(text_trim(body), bytes_of_text("{")) &&
                                    !bytes_has_prefix(text_trim(body), bytes_of_text("[{"));
    }
    drop_excess(text_bytes_max, &out->text);
    return buf_failed(&out->text) ? ERR_NOMEM : rc;
}
