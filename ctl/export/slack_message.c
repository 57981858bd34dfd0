/* A message in Slack's format. docs/reference/backups.md lists the members that we add.
 *
 * Slack has replies only in threads, so any other becomes one that was also sent to the channel.
 * An answer that is still being streamed has only its first piece. */
#include "export/slack_message.h"

#include "base/base64.h"
#include "base/hex.h"
#include "base/image.h"
#include "chat/accounts/account.h"
#include "chat/link_previews/cards.h"
#include "chat/metadata/metadata.h"
#include "export/files.h"
#include "export/names.h"
#include "markup/markup.h"
#include "store/message_extras.h"

#include <inttypes.h>

#define SECOND_US 1000000
#define FILE_ID_TEXT_BYTES (2 * FILE_ID_BYTES + 2)

char slack_export_id_letter(const struct export_conversation *conversation)
{
    return "CGD"[conversation->kind];
}

void slack_export_append_user(struct slack_export *slack, struct export_person *person)
{
    if (person == NULL) {
        slack->is_nobody_named = true;
        buf_append_text(&slack->zip.text, "\"" SLACK_EXPORT_NOBODY "\"");
        return;
    }
    person->is_named = true;
    buf_append_text(&slack->zip.text, "\"U");
    buf_append_text(&slack->zip.text, person->key);
    buf_append_byte(&slack->zip.text, '"');
}

/* Appends the members that say who wrote an entry, and when. */
static void append_origin(struct slack_export *slack, const struct timeline_entry *entry)
{
    buf_append_text(&slack->zip.text, "\"user\":");
    slack_export_append_user(slack, entry->is_stand_in ? NULL : entry->author);
    buf_printf(&slack->zip.text, ",\"ts\":\"%" PRIu64 ".%06" PRIu64 "\"",
               entry->unix_us / SECOND_US, entry->unix_us % SECOND_US);
}

static void append_time(struct slack_export *slack, const char *name, uint64_t unix_us)
{
    buf_printf(&slack->zip.text, ",\"%s\":\"%" PRIu64 ".%06" PRIu64 "\"", name, unix_us / SECOND_US,
               unix_us % SECOND_US);
}

static void append_sender(struct slack_export *slack, const struct message *row)
{
    if (row != NULL && row->sender_size > 0) {
        buf_append_text(&slack->zip.text, ",\"sender_id\":");
        json_append_string(&slack->zip.text, message_sender_id(row));
    }
}

/* ---- texts ---- */

static bool append_mention(struct slack_export *slack, struct bytes id, struct buf *out)
{
    struct export_person *person = export_source_find_person(slack->source, id);
    if (person != NULL && person->has_account) {
        person->is_named = true;
        buf_printf(out, "@U%s", person->key);
        return true;
    }
    if (bytes_equal(id, bytes_of_text("channel")) || bytes_equal(id, bytes_of_text("here"))) {
        buf_printf(out, "!%.*s", (int)id.size, (const char *)id.data);
        return true;
    }
    return false;
}

static bool append_reference(void *context, char sign, struct bytes id, struct buf *out)
{
    struct slack_export *slack = context;
    if (sign == '@') {
        return append_mention(slack, id, out);
    }
    const json_t *found = json_object_getn(slack->source->conversation_places, id.data, id.size);
    const size_t place = (size_t)json_integer_value(found);
    if (found == NULL || slack->source->conversations[place].kind == EXPORT_DIRECT) {
        return false;
    }
    const struct export_conversation *channel = &slack->source->conversations[place];
    buf_printf(out, "#%c%s|", slack_export_id_letter(channel), channel->key);
    mrkdwn_escape(bytes_of_text(json_string_value(json_array_get(slack->names, place))), out);
    return true;
}

void slack_export_append_text(struct slack_export *slack, struct bytes markup)
{
    const struct mrkdwn_references references = {
        .append = append_reference, .context = slack, .keeps_emoji = true};
    buf_reset(&slack->mrkdwn);
    mrkdwn_from_markup(markup, &references, &slack->mrkdwn);
    (void)export_source_has_memory(slack->source, !buf_failed(&slack->mrkdwn));
    json_append_string(&slack->zip.text, buf_bytes(&slack->mrkdwn));
}

/* Slack's own member `metadata` has another form. */
void slack_export_append_metadata(struct slack_export *slack, struct bytes metadata)
{
    struct buf *out = &slack->zip.text;
    size_t count = 0;
    for (struct metadata_entry entry; metadata_next(&metadata, &entry); count++) {
        buf_append_text(out, count == 0 ? ",\"app_metadata\":{" : ",");
        json_append_string(out, bytes_of_text(entry.key));
        buf_append_byte(out, ':');
        json_append_string(out, bytes_of_text(entry.value));
    }
    buf_append_text(out, count > 0 ? "}" : "");
}

/* In Slack's markup, a page's "<!channel>" or "<URL|label>" would be a mention or a link. */
static void append_words(struct slack_export *slack, const char *member, const char *words)
{
    buf_reset(&slack->mrkdwn);
    mrkdwn_escape(bytes_of_text(words), &slack->mrkdwn);
    (void)export_source_has_memory(slack->source, !buf_failed(&slack->mrkdwn));
    buf_printf(&slack->zip.text, ",\"%s\":", member);
    json_append_string(&slack->zip.text, buf_bytes(&slack->mrkdwn));
}

/* As Slack writes an unfurled link, but with the image inline. */
static void append_cards(struct slack_export *slack, const char *member, struct bytes list)
{
    static const char *const links[] = {"from_url", "original_url", "title_link"};
    struct buf *out = &slack->zip.text;
    size_t count = 0;
    for (struct link_card card; link_cards_next(&list, &card); count++) {
        if (count == 0) {
            buf_printf(out, ",\"%s\":[", member);
        }
        buf_printf(out, "%s{\"id\":%zu", count > 0 ? "," : "", count + 1);
        for (size_t i = 0; i < sizeof(links) / sizeof(links[0]); i++) {
            buf_printf(out, ",\"%s\":", links[i]);
            json_append_string(out, bytes_of_text(card.url));
        }
        append_words(slack, "title", card.title);
        append_words(slack, "text", card.description);
        append_words(slack, "service_name", card.site_name);
        const char *type = image_describe(card.image).content_type;
        if (type != NULL) {
            buf_printf(out, ",\"thumb_url\":\"data:%s;base64,", type);
            base64_append(out, card.image, BASE64_PADDED);
            buf_append_byte(out, '"');
        }
        buf_append_byte(out, '}');
    }
    buf_append_text(out, count > 0 ? "]" : "");
}

/* `is_removed`: the member `attachments` will say so. */
static void append_payload(struct slack_export *slack, const struct message *row, bool is_removed)
{
    struct buf *out = &slack->zip.text;
    buf_reset(&slack->markup);
    if (!timeline_append_text(row, &slack->markup)) {
        buf_append_text(out, ",\"payload_base64\":\"");
        base64_append(out, message_payload(row), BASE64_PADDED);
        buf_append_byte(out, '"');
    }
    (void)export_source_has_memory(slack->source, !buf_failed(&slack->markup));
    buf_append_text(out, ",\"text\":");
    slack_export_append_text(slack, buf_bytes(&slack->markup));
    append_cards(slack, is_removed ? "deleted_attachments" : "attachments",
                 message_extras_link_previews(message_extras(row)));
    slack_export_append_metadata(slack, message_extras_metadata(message_extras(row)));
}

static void append_payload_of(struct slack_export *slack, const struct timeline_entry *entry,
                              bool is_removed)
{
    struct message *row = timeline_read(slack->timeline, entry);
    if (row != NULL) {
        append_payload(slack, row, is_removed);
    }
    message_unref(row);
}

/* ---- threads and reactions ---- */

static void append_replies(struct slack_export *slack, const struct timeline_entry *root)
{
    struct buf *out = &slack->zip.text;
    const struct timeline_entry *last = NULL;
    uint64_t count = 0;
    for (const struct timeline_entry *reply;
         (reply = timeline_next_child(slack->timeline, root, last, MESSAGE_PLAIN)) != NULL;
         last = reply) {
        buf_append_text(out, count++ == 0 ? ",\"replies\":[{" : ",{");
        append_origin(slack, reply);
        buf_append_byte(out, '}');
        zip_writer_drain(&slack->zip);
    }
    if (last != NULL) {
        buf_printf(out, "],\"reply_count\":%" PRIu64, count);
        append_time(slack, "latest_reply", last->unix_us);
        append_time(slack, "thread_ts", root->unix_us);
    }
}

static void append_thread(struct slack_export *slack, const struct timeline_entry *entry)
{
    if (entry->parent == 0) {
        append_replies(slack, entry);
        return;
    }
    const struct timeline_entry *root = &slack->timeline->entries[entry->parent];
    append_time(slack, "thread_ts", root->unix_us);
    if (!root->is_stand_in) {
        buf_append_text(&slack->zip.text, ",\"parent_user_id\":");
        slack_export_append_user(slack, root->author);
    }
    if (!entry->is_thread_only && !timeline_is_removed(entry)) {
        buf_append_text(&slack->zip.text, ",\"subtype\":\"thread_broadcast\"");
    }
}

/* Adds a reaction's author to the list of its emoji's name. */
static void group_reaction(struct slack_export *slack, const struct timeline_entry *reaction,
                           json_t *groups)
{
    struct message *row = timeline_read(slack->timeline, reaction);
    struct buf *name = &slack->markup;
    buf_reset(name);
    if (row != NULL && !markup_name_emoji(message_payload(row), name)) {
        (void)timeline_append_text(row, name);
    }
    message_unref(row);
    const char *text = buf_text(name);
    const size_t colons = name->size > 2 && text[0] == ':' && text[name->size - 1] == ':';
    const struct bytes key = {text + colons, buf_failed(name) ? 0 : name->size - 2 * colons};
    if (json_object_getn(groups, key.data, key.size) == NULL) {
        (void)json_object_setn_new_nocheck(groups, key.data, key.size, json_array());
    }
    reaction->author->is_named = true;
    const int rc = json_array_append_new(json_object_getn(groups, key.data, key.size),
                                         json_sprintf("U%s", reaction->author->key));
    (void)export_source_has_memory(slack->source, rc == 0 && !buf_failed(name));
}

static void append_reactions(struct slack_export *slack, const struct timeline_entry *entry,
                             const char *member, bool are_deleted)
{
    struct buf *out = &slack->zip.text;
    json_auto_t *groups = NULL;
    for (const struct timeline_entry *each = NULL;
         (each = timeline_next_child(slack->timeline, entry, each, MESSAGE_REACTION)) != NULL;) {
        if (each->is_deleted == are_deleted) {
            groups = groups != NULL ? groups : json_object();
            group_reaction(slack, each, groups);
        }
    }
    if (groups == NULL) {
        return;
    }
    const char *name;
    const char *comma = "";
    json_t *users;
    buf_printf(out, ",\"%s\":[", member);
    json_object_foreach(groups, name, users)
    {
        buf_printf(out, "%s{\"count\":%zu,\"name\":", comma, json_array_size(users));
        json_append_string(out, bytes_of_text(name));
        buf_append_text(out, ",\"users\":");
        json_append_value(out, users);
        buf_append_byte(out, '}');
        comma = ",";
    }
    buf_append_byte(out, ']');
}

/* ---- files ---- */

static const char *write_file_id(const struct message_file *file, char out[FILE_ID_TEXT_BYTES])
{
    out[0] = 'F';
    (void)hex_write(file->id, FILE_ID_BYTES, out + 1);
    return out;
}

void slack_export_append_file_path(const struct message_file *file, struct buf *out)
{
    char id[FILE_ID_TEXT_BYTES];
    buf_printf(out, "__uploads/%s/", write_file_id(file, id));
    export_name_append(file->name, out);
}

static void append_files(struct slack_export *slack, struct bytes list)
{
    struct buf *out = &slack->zip.text;
    const char *before = ",\"files\":[";
    for (struct message_file file; message_files_next(&list, &file); before = ",") {
        const enum export_file_state state = export_files_find(slack->source, &file);
        char id[FILE_ID_TEXT_BYTES];
        buf_printf(out, "%s{\"id\":\"%s\",\"mode\":\"%s\",\"size\":%" PRIu32 ",\"name\":", before,
                   write_file_id(&file, id), state == EXPORT_FILE_DELETED ? "tombstone" : "hosted",
                   file.size_bytes);
        json_append_string(out, file.name);
        buf_append_text(out, ",\"title\":");
        json_append_string(out, file.name);
        buf_append_text(out, ",\"mimetype\":");
        json_append_string(out, file.content_type);
        if (file.duration_ms != 0) {
            buf_printf(out, ",\"duration_ms\":%" PRIu32, file.duration_ms);
        }
        if (state == EXPORT_FILE_PRESENT) {
            buf_reset(&slack->markup);
            slack_export_append_file_path(&file, &slack->markup);
            buf_append_text(out, ",\"url_private\":");
            json_append_string(out, buf_bytes(&slack->markup));
        }
        buf_append_text(out, list.size > 0 ? "}" : "}]");
    }
}

/* ---- the message ---- */

/* Importers skip this subtype. Viewers ignore it, so an attachment says the same. Of that,
 * slack-export-viewer --no-external-references shows service_name, but not the text. */
static void append_deletion(struct slack_export *slack, const struct timeline_entry *entry)
{
    struct buf *out = &slack->zip.text;
    const struct timeline_entry *deletion =
        timeline_next_child(slack->timeline, entry, NULL, MESSAGE_DELETE);
    buf_append_text(out, ",\"subtype\":\"message_deleted\",\"deleted\":{");
    if (deletion != NULL) {
        append_origin(slack, deletion);
    }
    buf_append_text(out, entry->is_expired ? "},\"is_expired\":true" : "}");
    buf_printf(out,
               ",\"attachments\":[{\"color\":\"danger\",\"service_name\":\"Deleted\","
               "\"text\":\"%s\"}]",
               entry->is_stand_in  ? "This message is gone. Its edits or reactions are left."
               : entry->is_deleted ? "This message was deleted. A hold has kept it."
                                   : "This message was removed by retention. A hold has kept it.");
}

/* With `streamed`, that is the text. */
static void append_version(struct slack_export *slack, const struct timeline_entry *version,
                           const struct bytes *streamed, size_t *count)
{
    struct buf *out = &slack->zip.text;
    buf_append_text(out, (*count)++ == 0 ? "{" : ",{");
    append_origin(slack, version);
    if (streamed != NULL) {
        buf_append_text(out, ",\"is_streamed\":true,\"text\":");
        slack_export_append_text(slack, *streamed);
    } else {
        append_payload_of(slack, version, false);
    }
    buf_append_byte(out, '}');
    zip_writer_drain(&slack->zip);
}

static void append_versions(struct slack_export *slack, const struct timeline_entry *entry,
                            const struct timeline_entry *current)
{
    size_t count = 0;
    buf_append_text(&slack->zip.text, ",\"earlier_versions\":[");
    if (current != entry && timeline_has_original(entry)) {
        append_version(slack, entry, NULL, &count);
    }
    SCOPED(buf) texts = {};
    timeline_list_streamed(slack->timeline, entry, &texts);
    struct bytes rest = buf_bytes(&texts);
    for (struct bytes text; account_list_next(&rest, &text);) {
        append_version(slack, entry, &text, &count);
    }
    for (const struct timeline_entry *edit = NULL;
         (edit = timeline_next_child(slack->timeline, entry, edit, MESSAGE_EDIT)) != NULL;) {
        if (edit != current) {
            append_version(slack, edit, NULL, &count);
        }
    }
    buf_append_byte(&slack->zip.text, ']');
}

/* A stand-in has no `row`. */
static void append_texts(struct slack_export *slack, const struct timeline_entry *entry,
                         const struct message *row)
{
    struct buf *out = &slack->zip.text;
    const struct timeline_entry *current = timeline_current(slack->timeline, entry);
    if (current != entry) {
        append_payload_of(slack, current, timeline_is_removed(entry));
        buf_append_text(out, ",\"edited\":{");
        append_origin(slack, current);
        buf_append_byte(out, '}');
    } else if (row != NULL) {
        append_payload(slack, row, timeline_is_removed(entry));
    } else {
        buf_append_text(out, ",\"text\":\"This message was deleted.\"");
    }
    const struct timeline_entry *first_edit =
        timeline_next_child(slack->timeline, entry, NULL, MESSAGE_EDIT);
    if (!slack->source->selection.has_deleted) {
        slack->source->omitted[OMITTED_EARLIER_VERSIONS].count +=
            first_edit != NULL && (first_edit != current || timeline_has_original(entry));
    } else if (first_edit != NULL || entry->is_preserved || entry->is_streamed) {
        append_versions(slack, entry, current);
    }
}

/* A stand-in has no subtype, although Slack has "tombstone" for it: Mattermost and Rocket.Chat skip
 * that, and Mattermost then drops the replies too. */
void slack_export_append_message(struct slack_export *slack, const struct timeline_entry *entry)
{
    struct buf *out = &slack->zip.text;
    const struct export_conversation *conversation = slack->timeline->conversation;
    struct message *row = entry->is_stand_in ? NULL : timeline_read(slack->timeline, entry);
    buf_append_text(out, "{\"type\":\"message\",");
    append_origin(slack, entry);
    buf_append_text(out, entry->is_stand_in ? ",\"is_stand_in\":true" : "");
    append_texts(slack, entry, row);
    append_sender(slack, row);
    if (entry->is_pinned) {
        buf_printf(out, ",\"pinned_to\":[\"%c%s\"]", slack_export_id_letter(conversation),
                   conversation->key);
    }
    if (timeline_is_removed(entry)) {
        append_deletion(slack, entry);
    }
    append_thread(slack, entry);
    append_reactions(slack, entry, "reactions", false);
    append_reactions(slack, entry, "deleted_reactions", true);
    append_files(slack, row != NULL ? message_files(row) : (struct bytes){0});
    buf_append_byte(out, '}');
    message_unref(row);
}

/* The row's payload is the member, and its author is whoever made the change. Private channels get
 * the same subtypes, because Mattermost does not know group_join and group_leave. */
void slack_export_append_notice(struct slack_export *slack, const struct timeline_entry *entry)
{
    struct buf *out = &slack->zip.text;
    struct message *row = timeline_read(slack->timeline, entry);
    struct export_person *member =
        row != NULL ? export_source_person(slack->source, message_payload(row)) : NULL;
    if (member != NULL) {
        const bool has_joined = entry->kind == MESSAGE_JOINED;
        buf_printf(out, "{\"type\":\"message\",\"subtype\":\"channel_%s\",\"user\":",
                   has_joined ? "join" : "leave");
        slack_export_append_user(slack, member);
        append_time(slack, "ts", entry->unix_us);
        buf_printf(out, ",\"text\":\"<@U%s> has %s the channel\"", member->key,
                   has_joined ? "joined" : "left");
        if (row->author_size > 0 && entry->author != member) {
            buf_append_text(out, has_joined ? ",\"inviter\":" : ",\"removed_by\":");
            slack_export_append_user(slack, entry->author);
        }
        append_sender(slack, row);
        buf_append_text(out, entry->is_expired ? ",\"is_expired\":true}" : "}");
    }
    message_unref(row);
}
