/* Prints a backup's channels, messages and keys, and has its hooks and records printed. */
#include "cluster/backup_export.h"

#include "backup/contents.h"
#include "base/arena.h"
#include "base/errors.h"
#include "base/unconst.h"
#include "chat/apps/extras.h"
#include "chat/channels/conversation.h"
#include "chat/metadata/metadata_map.h"
#include "cli/complain.h"
#include "cli/field.h"
#include "cli/output.h"
#include "cluster/backup_files.h"
#include "cluster/backup_hooks.h"
#include "cluster/backup_names.h"
#include "cluster/backup_records.h"
#include "link_previews/card_rows.h"
#include "messages/message_output.h"
#include "raftogram/v1/messaging.pb-c.h"
#include "json/json.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

struct exporting {
    struct buf before; /* members of each message's object */
    struct backup_file *backup;
    struct store *store;
    struct store_read *read;
    struct backup_bucket bucket;
    int files_directory;        /* -1: the contents of files are not wanted */
    int write_errno;            /* of that directory */
    struct backup_names *names; /* NULL: the records are not wanted */
};

static int end_if_output_is_gone(void)
{
    return ferror(stdout) != 0 ? ERR_CLOSED : 0;
}

static int export_channel(void *context, const struct store_channel *channel)
{
    struct exporting *exporting = context;
    buf_reset(&exporting->before);
    buf_append_text(&exporting->before, "\"type\":\"message\",\"channelId\":");
    json_append_string(&exporting->before, conversation_plain_id(channel->id));
    buf_append_text(&exporting->before, ",");
    Raftogram__V1__Channel row = RAFTOGRAM__V1__CHANNEL__INIT;
    SCOPED(arena) arena = {};
    char *id = arena_text(&arena, conversation_plain_id(channel->id));
    char *name = arena_text(&arena, channel->name);
    int rc = arena.has_failed || buf_failed(&exporting->before) ? ERR_NOMEM : 0;
    if (rc == 0 && exporting->names != NULL) {
        rc = backup_names_add_channel(exporting->names, channel);
    }
    if (rc != 0) {
        return rc;
    }
    row.channel_id = id;
    row.name = name;
    row.is_private = conversation_is_marked(channel->id);
    const struct store_channel_state *state = &channel->state;
    const struct store_retention *limits = &state->retention;
    Raftogram__V1__Retention retention = RAFTOGRAM__V1__RETENTION__INIT;
    retention.max_messages = limits->max_messages;
    retention.max_bytes = limits->max_bytes;
    retention.max_age_ms = limits->max_age_ms;
    retention.dedupe_window_ms = limits->dedupe_window_ms;
    retention.newest_case = RAFTOGRAM__V1__RETENTION__NEWEST_EXPIRE_NEWEST;
    retention.expire_newest = limits->expire_newest != 0;
    row.last_sequence = state->last_sequence;
    row.first_sequence = state->trimmed_sequence + 1;
    row.stored_bytes = state->total_bytes - state->trimmed_bytes;
    row.retention = &retention;
    output_json(&row.base, "\"type\":\"channel\",");
    return end_if_output_is_gone();
}

/* Points to the ids of a list. Returns their number. */
static size_t link_ids(struct bytes list, char **out, size_t count_max)
{
    char *text = unconst(list.data);
    size_t count = 0;
    for (size_t at = 0; at < list.size && count < count_max; at += strlen(text + at) + 1) {
        out[count++] = text + at;
    }
    return count;
}

static void describe_attention(const struct message *message, Raftogram__V1__Mentioned *mentioned,
                               char *ids[MESSAGE_MENTIONS_MAX], Raftogram__V1__StoredMessage *row)
{
    if (message->thread_sequence != 0) {
        row->thread_case = RAFTOGRAM__V1__STORED_MESSAGE__THREAD_THREAD_SEQUENCE;
        row->thread_sequence = message->thread_sequence;
    }
    if (message->is_thread_only) {
        row->place_case = RAFTOGRAM__V1__STORED_MESSAGE__PLACE_IS_THREAD_ONLY;
        row->is_thread_only = true;
    }
    if (!message->has_mentioned) {
        return;
    }
    const struct message_mentions lists = message_mentions(message);
    mentioned->user_ids = ids;
    mentioned->n_user_ids = link_ids(lists.user_ids, ids, MESSAGE_MENTIONS_MAX);
    mentioned->group_ids = ids + mentioned->n_user_ids;
    mentioned->n_group_ids = link_ids(lists.group_ids, mentioned->group_ids,
                                      MESSAGE_MENTIONS_MAX - mentioned->n_user_ids);
    mentioned->is_everyone = message->mentions_everyone;
    mentioned->is_here = message->mentions_here;
    row->decision_case = RAFTOGRAM__V1__STORED_MESSAGE__DECISION_MENTIONED;
    row->mentioned = mentioned;
}

struct extras_memory {
    Raftogram__V1__Interaction interaction;
    Raftogram__V1__Button buttons[MESSAGE_BUTTONS_MAX];
    Raftogram__V1__Button *links[MESSAGE_BUTTONS_MAX];
};

static void describe_rich_parts(const struct message_extras *extras,
                                Raftogram__V1__StoredMessage *row)
{
    if (extras->layout != NULL) {
        row->form_case = RAFTOGRAM__V1__STORED_MESSAGE__FORM_LAYOUT;
        row->layout = unconst(extras->layout);
    }
    if (extras->stream_part == STREAM_PART_START) {
        row->streaming_case = RAFTOGRAM__V1__STORED_MESSAGE__STREAMING_IS_STREAMING;
        row->is_streaming = true;
    } else if (extras->stream_part == STREAM_PART_END) {
        row->streaming_case = RAFTOGRAM__V1__STORED_MESSAGE__STREAMING_IS_STREAM_END;
        row->is_stream_end = true;
    }
    if (extras->thread_sequence != 0 && extras->has_interaction) {
        row->interaction->thread_case = RAFTOGRAM__V1__INTERACTION__THREAD_THREAD_SEQUENCE;
        row->interaction->thread_sequence = extras->thread_sequence;
    } else if (extras->thread_sequence != 0) {
        row->subject_thread_case =
            RAFTOGRAM__V1__STORED_MESSAGE__SUBJECT_THREAD_ABOUT_THREAD_SEQUENCE;
        row->about_thread_sequence = extras->thread_sequence;
    }
    if (extras->has_interaction && extras->interaction.type != NULL) {
        row->interaction->kind_case = RAFTOGRAM__V1__INTERACTION__KIND_TYPE;
        row->interaction->type = unconst(extras->interaction.type);
        row->interaction->content_case = RAFTOGRAM__V1__INTERACTION__CONTENT_DETAILS;
        row->interaction->details = unconst(extras->interaction.details);
    }
}

static void describe_extras(const struct message *message, struct extras_memory *memory,
                            Raftogram__V1__StoredMessage *row)
{
    struct message_extras extras;
    (void)message_extras_decode(message_extras(message), &extras);
    if (extras.has_interaction) {
        row->cause_case = RAFTOGRAM__V1__STORED_MESSAGE__CAUSE_INTERACTION;
        row->interaction = &memory->interaction;
        raftogram__v1__interaction__init(row->interaction);
        row->interaction->command = unconst(extras.interaction.command);
        row->interaction->text = unconst(extras.interaction.text);
        row->interaction->action_id = unconst(extras.interaction.action_id);
        row->interaction->value = unconst(extras.interaction.value);
        row->interaction->channel_id = unconst(extras.interaction.channel_id);
        row->interaction->sequence = extras.interaction.sequence;
    }
    if (extras.about_channel_id != NULL) {
        row->subject_case = RAFTOGRAM__V1__STORED_MESSAGE__SUBJECT_ABOUT_CHANNEL_ID;
        row->about_channel_id = unconst(extras.about_channel_id);
    }
    describe_rich_parts(&extras, row);
    row->n_buttons = extras.button_count;
    row->buttons = memory->links;
    for (size_t i = 0; i < extras.button_count; i++) {
        Raftogram__V1__Button *button = memory->links[i] = &memory->buttons[i];
        raftogram__v1__button__init(button);
        button->action_id = unconst(extras.buttons[i].action_id);
        button->label = unconst(extras.buttons[i].label);
        button->value = unconst(extras.buttons[i].value);
        button->style = (Raftogram__V1__Button__Style)extras.buttons[i].style;
    }
}

static int export_message(void *context, const struct store_channel *channel,
                          const struct message *message)
{
    struct exporting *exporting = context;
    Raftogram__V1__StoredMessage row = RAFTOGRAM__V1__STORED_MESSAGE__INIT;
    SCOPED(arena) arena = {};
    char *author = arena_text(&arena, message_author_id(message));
    char *client_id = arena_text(&arena, message_client_id(message));
    char *sender = arena_text(&arena, message_sender_id(message));
    int rc = arena.has_failed ? ERR_NOMEM : 0;
    if (rc == 0 && exporting->names != NULL) {
        rc = backup_names_add_user(exporting->names, message_author_id(message));
    }
    if (rc == 0 && exporting->files_directory >= 0) {
        rc = backup_files_write(exporting->backup, exporting->store, exporting->read,
                                message_files(message), exporting->files_directory,
                                &exporting->write_errno);
    }
    if (rc != 0) {
        return rc;
    }
    struct backup_file_rows files;
    row.n_files = backup_files_describe(message_files(message), &files);
    row.files = files.messages;
    row.sequence = message->sequence;
    row.author_id = author;
    row.payload = field_of_bytes(message_payload(message));
    row.client_message_id = client_id;
    row.timestamp_unix_ms = message->timestamp_ms;
    row.kind = (Raftogram__V1__MessageKind)message->kind;
    row.target_sequence = message->target_sequence;
    row.is_deleted = message->is_deleted;
    if (message->is_rewritten) {
        row.revision_case = RAFTOGRAM__V1__STORED_MESSAGE__REVISION_IS_REWRITTEN;
        row.is_rewritten = true;
    }
    if (message_is_imported(message)) {
        row.origin_case = RAFTOGRAM__V1__STORED_MESSAGE__ORIGIN_IS_IMPORTED;
        row.is_imported = true;
    }
    if (message->is_from_hook) {
        row.source_case = RAFTOGRAM__V1__STORED_MESSAGE__SOURCE_IS_FROM_HOOK;
        row.is_from_hook = true;
    }
    if (message->sender_size > 0) {
        row.sender_case = RAFTOGRAM__V1__STORED_MESSAGE__SENDER_SENDER_ID;
        row.sender_id = sender;
    }
    Raftogram__V1__Mentioned mentioned = RAFTOGRAM__V1__MENTIONED__INIT;
    char *mentioned_ids[MESSAGE_MENTIONS_MAX];
    describe_attention(message, &mentioned, mentioned_ids, &row);
    struct extras_memory extras;
    describe_extras(message, &extras, &row);
    metadata_map_set(&arena, &row.base, message_extras_metadata(message_extras(message)));
    card_rows_set(&arena, &row.base, message_extras_link_previews(message_extras(message)));
    message_output_json(&row, buf_text(&exporting->before));
    rc = backup_files_export_objects(exporting->store, exporting->read, message_files(message),
                                     &exporting->bucket);
    return rc == 0 ? end_if_output_is_gone() : rc;
}

static int export_value(void *context, struct bytes key, struct bytes value)
{
    SCOPED(buf) text = {};
    buf_append_text(&text, "{\"type\":\"key\",\"key\":");
    json_append_string(&text, key);
    buf_append_text(&text, ",\"value\":");
    json_append_string(&text, value);
    buf_append_text(&text, "}\n");
    if (buf_failed(&text)) {
        return ERR_NOMEM;
    }
    output_json_text(buf_text(&text));
    return end_if_output_is_gone();
}

static int export_store(struct exporting *exporting, const char *files_path)
{
    struct store *store = exporting->store;
    if (files_path != NULL) {
        exporting->files_directory = backup_files_open_directory(files_path);
        if (exporting->files_directory < 0) {
            exporting->write_errno = errno;
            return ERR_IO;
        }
    }
    const struct contents_visitor visitor = {.channel = export_channel,
                                             .message = export_message,
                                             .value = export_value,
                                             .context = exporting};
    int rc = store->ops->read_begin(store, &exporting->read);
    if (rc == 0) {
        rc = backup_files_read_bucket(store, exporting->read, &exporting->bucket);
        rc = rc == 0 ? contents_walk(store, exporting->read, &visitor) : rc;
        if (rc == 0) {
            rc = backup_hooks_export(store, exporting->read);
        }
        if (rc == 0 && exporting->names != NULL) {
            rc = backup_records_export(store, exporting->read, exporting->names);
        }
        store->ops->read_end(exporting->read);
    }
    if (files_path != NULL) {
        (void)close(exporting->files_directory);
    }
    return rc;
}

int backup_export(struct backup_file *backup, const char *files_path, bool has_records, char *error,
                  size_t error_size)
{
    struct store *store;
    int rc = backup_check_chunks(backup, NULL, error, error_size);
    if (rc == 0) {
        rc = backup_open_store(backup, &store, error, error_size);
    }
    if (rc != 0) {
        return rc;
    }
    SCOPED(backup_names) names = {};
    struct exporting exporting = {.backup = backup,
                                  .store = store,
                                  .files_directory = -1,
                                  .names = has_records ? &names : NULL};
    rc = export_store(&exporting, files_path);
    store->ops->close(store);
    buf_finish(&exporting.before);
    if (exporting.write_errno != 0) {
        snprintf(error, error_size, "cannot write files to %.900s: %s", files_path,
                 strerror(exporting.write_errno));
    } else if (rc != 0) {
        snprintf(error, error_size, "%s: %s", backup->path,
                 rc == ERR_CORRUPT ? "damaged: the export is not complete" : error_text(rc));
    } else if (files_path != NULL && exporting.bucket.message.file_count > 0 &&
               backup->object_count == 0) {
        complain(
            "files in S3 are not written, because this backup has only their descriptions: the "
            "lines of type object say where they are");
    }
    return rc;
}
