/* The members are those of the event and response types of Slack's SDK. */
#include "slack/message_json.h"

#include "base/errors.h"
#include "base/utf8.h"
#include "blocks/layout.h"
#include "common/transcript.h"
#include "markup/markup.h"
#include "services/assistants/assistants.h"
#include "services/streams/streams.h"
#include "slack/objects.h"

#include <strings.h>

/* ---- the text ---- */

struct referents {
    const Raftogram__V1__Mentioned *mentioned; /* may be NULL */
    const json_t *channels;
};

static bool is_name(struct bytes name, const char *id)
{
    return name.size == strlen(id) && strncasecmp(name.data, id, name.size) == 0;
}

static const char *find_id(struct bytes name, char *const *ids, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (is_name(name, ids[i])) {
            return ids[i];
        }
    }
    return NULL;
}

static void append_mention(const Raftogram__V1__Mentioned *mentioned, struct bytes name,
                           struct buf *out)
{
    const char *user_id = find_id(name, mentioned->user_ids, mentioned->n_user_ids);
    const char *group_id = find_id(name, mentioned->group_ids, mentioned->n_group_ids);
    if (user_id != NULL) {
        buf_printf(out, "@%s", slack_id('U', user_id).text);
    } else if (group_id != NULL) {
        buf_printf(out, "!subteam^%s|@%s", slack_id('S', group_id).text, group_id);
    } else if (mentioned->is_everyone && is_name(name, "here")) {
        buf_append_text(out, "!here");
    } else if (mentioned->is_everyone && !mentioned->is_here) {
        buf_append_text(out, is_name(name, "everyone")                          ? "!everyone"
                             : is_name(name, "channel") || is_name(name, "all") ? "!channel"
                                                                                : "");
    }
}

static bool append_reference(void *context, char sign, struct bytes name, struct buf *out)
{
    const struct referents *referents = context;
    const size_t start = out->size;
    if (sign == '#') {
        const json_t *reference = json_object_getn(referents->channels, name.data, name.size);
        buf_append_text(out, json_is_string(reference) ? json_string_value(reference) : "");
    } else if (referents->mentioned != NULL) {
        append_mention(referents->mentioned, name, out);
    }
    return out->size > start;
}

void slack_append_text(const Raftogram__V1__StoredMessage *entry, const json_t *channels,
                       struct buf *out)
{
    const bool is_decided =
        entry->decision_case == RAFTOGRAM__V1__STORED_MESSAGE__DECISION_MENTIONED;
    struct referents referents = {is_decided ? entry->mentioned : NULL, channels};
    SCOPED(buf) text = {};
    utf8_append_repaired(&text, (struct bytes){entry->payload.data, entry->payload.len});
    mrkdwn_from_markup(
        buf_bytes(&text),
        &(struct mrkdwn_references){.append = append_reference, .context = &referents}, out);
    out->failed |= buf_failed(&text);
}

/* ---- parts of a message: each returns the members that it adds ---- */

static json_t *membership_json(const Raftogram__V1__StoredMessage *entry)
{
    const bool is_join = entry->kind == RAFTOGRAM__V1__MESSAGE_KIND__JOINED;
    char id[LOOKUP_ID_BYTES_MAX + 1] = {0};
    if (entry->payload.len > 0 && entry->payload.len < sizeof(id)) {
        memcpy(id, entry->payload.data, entry->payload.len);
    }
    const struct slack_id user = slack_id('U', id);
    const struct slack_id author = slack_id('U', entry->author_id);
    return json_pack(
        "{ss,ss,so,ss*}", "subtype", is_join ? "channel_join" : "channel_leave", "user", user.text,
        "text", json_sprintf("<@%s> has %s the channel", user.text, is_join ? "joined" : "left"),
        "inviter", is_join && strcmp(id, entry->author_id) != 0 ? author.text : NULL);
}

/* A hook's author is no user, whatever its name. */
static json_t *author_json(const struct slack_draft *draft)
{
    const Raftogram__V1__StoredMessage *message = draft->message;
    if (message->source_case == RAFTOGRAM__V1__STORED_MESSAGE__SOURCE_IS_FROM_HOOK) {
        return json_pack("{ss,ss,so}", "subtype", "bot_message", "bot_id",
                         slack_id('B', message->author_id).text, "username",
                         slack_name_json(message->author_id));
    }
    json_t *author =
        json_pack("{ss,ss}", "user", slack_id('U', message->author_id).text, "team", SLACK_TEAM_ID);
    if (!draft->is_from_bot) {
        return author;
    }
    const char *bot_id = transcript_writer(message);
    const struct slack_id bot = slack_id('B', bot_id);
    const struct slack_id app = slack_id('A', bot_id);
    return slack_merge(author, json_pack("{ss,ss,s{ss,ss,ss,ss}}", "bot_id", bot.text, "app_id",
                                         app.text, "bot_profile", "id", bot.text, "app_id",
                                         app.text, "name", bot_id, "team_id", SLACK_TEAM_ID));
}

/* Programs replace the buttons of these blocks, and send the rest back. */
static json_t *blocks_json(const Raftogram__V1__StoredMessage *version, json_t *text)
{
    json_auto_t *blocks =
        json_string_length(text) == 0
            ? json_array()
            : json_pack("[{ss,ss,s{ss,sO,sb}}]", "type", "section", "block_id", "text", "text",
                        "type", "mrkdwn", "text", text, "verbatim", true);
    return slack_append_button_blocks(blocks, version->buttons, version->n_buttons)
               ? json_pack("{sO}", "blocks", blocks)
               : NULL;
}

static json_t *text_json(const Raftogram__V1__StoredMessage *version, const json_t *channels)
{
    struct buf text = {0};
    slack_append_text(version, channels, &text);
    return json_pack("{so}", "text", slack_take_string(&text));
}

/* A layout may have any other member, such as `user`, which must not replace ours. */
static json_t *layout_json(const char *text)
{
    static const char *const names[] = {"text",   "blocks",   "attachments", "metadata",
                                        "mrkdwn", "username", "icon_emoji"};
    json_auto_t *layout = NULL;
    json_t *members =
        blocks_parse(bytes_of_text(text), &layout) != ERR_NOMEM ? json_object() : NULL;
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        json_t *value = json_object_get(layout, names[i]);
        if (value != NULL && !json_is_null(value)) {
            members = slack_merge(members, json_pack("{sO}", names[i], value));
        }
    }
    return members;
}

const char *slack_layout_of(const Raftogram__V1__StoredMessage *version)
{
    return version->form_case == RAFTOGRAM__V1__STORED_MESSAGE__FORM_LAYOUT ? version->layout : "";
}

json_t *slack_given_json(const Raftogram__V1__StoredMessage *version, const json_t *channels)
{
    const char *layout = slack_layout_of(version);
    json_t *members = layout[0] != '\0' ? layout_json(layout) : json_object();
    if (!layout_has_content(members)) {
        members = slack_merge(members, text_json(version, channels));
    }
    if (version->n_buttons > 0 && !layout_is_drawn(members)) {
        members = slack_merge(members, blocks_json(version, json_object_get(members, "text")));
    }
    return members;
}

/* Its text is what was streamed, without the blocks around it. */
static json_t *stream_end_json(const json_t *blocks)
{
    json_t *text = NULL;
    for (size_t i = 0; text == NULL && i < json_array_size(blocks); i++) {
        const json_t *block = json_array_get(blocks, i);
        if (markup_is(json_object_get(block, "block_id"), STREAM_TEXT_BLOCK_ID)) {
            text = json_object_get(block, "text");
        }
    }
    return json_pack("{ss,sO*}", "streaming_state", "completed", "text",
                     json_is_string(text) ? text : NULL);
}

static json_t *version_json(const struct slack_draft *draft, const json_t *channels)
{
    const Raftogram__V1__StoredMessage *version =
        draft->edit != NULL ? draft->edit : draft->message;
    json_t *members = slack_given_json(version, channels);
    (void)json_object_del(members, "mrkdwn");
    const bool is_stream_end =
        version->streaming_case == RAFTOGRAM__V1__STORED_MESSAGE__STREAMING_IS_STREAM_END;
    if (is_stream_end) {
        members = slack_merge(members, stream_end_json(json_object_get(members, "blocks")));
    } else if (slack_is_streaming(draft)) {
        members = slack_merge(members, json_pack("{ss,sO*}", "streaming_state", "in_progress",
                                                 "text", json_object_get(draft->members, "text")));
    }
    if (json_object_get(members, "text") == NULL) { /* Slack derives one from blocks too */
        members = slack_merge(members, json_object_get(members, "blocks") != NULL
                                           ? text_json(version, channels)
                                           : json_pack("{ss}", "text", ""));
    }
    if (draft->edit != NULL && !is_stream_end) {
        members =
            slack_merge(members, json_pack("{s{ss,ss}}", "edited", "user",
                                           slack_id('U', transcript_writer(version)).text, "ts",
                                           slack_ts_of(draft->ts_offset, version).text));
    }
    return members;
}

static json_t *files_json(const Raftogram__V1__StoredMessage *message, const char *base_url)
{
    json_auto_t *files = json_array();
    for (size_t i = 0; i < message->n_files; i++) {
        if (json_array_append_new(files, slack_file_json(message->files[i], message, base_url)) !=
            0) {
            return NULL;
        }
    }
    return json_pack("{sO,sb}", "files", files, "upload", false);
}

static json_t *reactions_json(json_t *by_name)
{
    json_auto_t *list = json_array();
    for (void *at = json_object_iter(by_name); at != NULL;
         at = json_object_iter_next(by_name, at)) {
        if (json_array_append(list, json_object_iter_value(at)) != 0) {
            return NULL;
        }
    }
    return json_pack("{sO}", "reactions", list);
}

json_t *slack_message_json(const struct slack_draft *draft, const json_t *channels,
                           const char *base_url)
{
    const Raftogram__V1__StoredMessage *message = draft->message;
    json_t *object =
        json_pack("{ss,ss}", "type", "message", "ts", slack_ts_of(draft->ts_offset, message).text);
    if (message->kind != RAFTOGRAM__V1__MESSAGE_KIND__MESSAGE) {
        return slack_merge(object, membership_json(message));
    }
    if (draft->members != NULL) {
        object = slack_merge(object, json_incref(draft->members));
    }
    object = slack_merge(object, author_json(draft));
    if (message->is_deleted) {
        return slack_merge(object, json_pack("{ss,ss,sb}", "subtype", "tombstone", "text",
                                             "This message was deleted.", "hidden", true));
    }
    object = slack_merge(object, version_json(draft, channels));
    if (assistants_is_new_chat(bytes_of_text(message->client_message_id))) {
        object = slack_merge(object, json_pack("{ss}", "subtype", "assistant_app_thread"));
    }
    if (message->n_files > 0) {
        object = slack_merge(object, files_json(message, base_url));
    }
    return draft->reactions != NULL ? slack_merge(object, reactions_json(draft->reactions))
                                    : object;
}
