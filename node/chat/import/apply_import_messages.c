/* Appends a batch of imported messages. Each has an outcome of its own, and is checked before
 * anything of it is prepared. Only an error takes the batch back. */
#include "base/errors.h"
#include "chat/attention/apply_shared.h"
#include "chat/attention/mention_list.h"
#include "chat/files/apply_files.h"
#include "chat/import/apply_import.h"
#include "chat/import/apply_target.h"
#include "chat/messages/apply_kinds.h"
#include "chat/messages/apply_message.h"
#include "store/message_extras.h"

struct step {
    struct record_access records;
    const struct command *command;
    struct overlay_channel *channel; /* pinned */
    struct import_state state;
    uint64_t newest_ms; /* of the messages that it has stored, in the source */
    struct buf mentions;
    struct buf files;
};

/* ---- look-ups ---- */

/* Returns the sequence of the entry with this id, which may be trimmed; 0: none. */
static uint64_t find_entry(struct step *step, struct bytes id, struct client_id_digest *digest)
{
    struct chat *chat = step->records.chat;
    uint64_t sequence = 0;
    client_id_digest(&chat->applier.working.secret, id, (struct bytes){0}, digest);
    int rc = apply_find_repeated(chat, step->channel, digest,
                                 apply_time_in(step->channel, step->command), &sequence);
    records_fail(&step->records, rc == ERR_NOT_FOUND ? 0 : rc);
    return rc == 0 ? sequence : 0;
}

/* Returns a new reference; NULL if there is no such plain message any more. */
static struct message *find_plain(struct step *step, uint64_t sequence)
{
    struct message *message = NULL;
    int rc = sequence != 0 && step->records.rc == 0
                 ? apply_find_target(step->records.chat, step->channel, sequence, &message)
                 : ERR_NOT_FOUND;
    records_fail(&step->records, rc == ERR_NOT_FOUND ? 0 : rc);
    if (rc == 0 && message->kind != MESSAGE_PLAIN) {
        message_unref(message);
        return NULL;
    }
    return rc == 0 ? message : NULL;
}

static bool may_be_forgotten(const struct step *step, uint64_t time_ms)
{
    return (int64_t)time_ms <= import_forgotten_until(&step->channel->state, &step->state,
                                                      apply_time_in(step->channel, step->command));
}

/* ---- entries ---- */

static void append(struct step *step, const struct command *entry,
                   const struct client_id_digest *digest)
{
    if (step->records.rc == 0) {
        step->records.rc =
            apply_append_message(step->records.chat, step->channel, entry, buf_bytes(&step->files),
                                 digest, entry->timestamp_ms);
        step->state.entry_count++;
    }
    buf_reset(&step->files);
}

static void add_to_thread(struct step *step, const struct import_message *message,
                          struct command *entry, struct import_result *result)
{
    struct client_id_digest digest;
    struct message *parent = message->parent_id.size > 0
                                 ? find_plain(step, find_entry(step, message->parent_id, &digest))
                                 : NULL;
    enum command_outcome ignored = COMMAND_OK;
    result->is_orphan = message->parent_id.size > 0 && parent == NULL;
    if (parent != NULL) {
        entry->target_sequence = parent->sequence;
        entry->thread =
            (message->flags & IMPORT_IN_CHANNEL) != 0 ? THREAD_AND_CHANNEL : THREAD_ONLY;
    }
    buf_reset(&step->mentions);
    if (step->records.rc == 0 && (parent != NULL || mention_list_names_anybody(entry->mentions))) {
        step->records.rc = attention_note_message(step->records.chat, step->channel, entry, parent,
                                                  &step->mentions, &ignored);
    }
    message_unref(parent);
}

static enum import_outcome add_message(struct step *step, const struct import_message *message,
                                       const struct client_id_digest *digest,
                                       struct import_result *result)
{
    const struct command *command = step->command;
    const int64_t earliest_ms = import_earliest_time(&step->channel->state, &step->state);
    const int64_t own_ms = (int64_t)message->time_ms < command->timestamp_ms
                               ? (int64_t)message->time_ms
                               : command->timestamp_ms;
    SCOPED(buf) extras = {};
    message_extras_add_options(&extras, message->link_previews, message->metadata);
    records_fail(&step->records, buf_failed(&extras) ? ERR_NOMEM : 0);
    struct command entry = {.kind = COMMAND_SEND_MESSAGE,
                            .extras = buf_bytes(&extras),
                            .timestamp_ms = own_ms > earliest_ms ? own_ms : earliest_ms,
                            .author_id = message->author_id,
                            .client_message_id = message->id,
                            .payload = message->payload,
                            .mentions = message->mentions,
                            .file_ids = message->file_ids};
    if (records_is_erased(&step->records, message->author_id)) {
        return IMPORT_AUTHOR_ERASED;
    }
    if (message->file_ids.size > 0 &&
        !records_attach_for_author(&step->records, step->channel, command->guard.subject, &entry,
                                   &step->files)) {
        return IMPORT_FILE_NOT_FOUND;
    }
    result->is_late = own_ms < earliest_ms;
    step->newest_ms = (uint64_t)own_ms > step->newest_ms ? (uint64_t)own_ms : step->newest_ms;
    add_to_thread(step, message, &entry, result);
    append(step, &entry, digest);
    return IMPORT_STORED;
}

/* False: it is refused. */
static bool add_reaction(struct step *step, const struct message *target, struct bytes author_id,
                         struct bytes emoji)
{
    const struct import_id id =
        import_id_of_reaction(message_stored_client_id(target), author_id, emoji);
    struct client_id_digest digest;
    if (!import_is_reaction(author_id, emoji)) {
        return false;
    }
    if (find_entry(step, import_id_bytes(&id), &digest) != 0) {
        return true;
    }
    if (records_is_erased(&step->records, author_id) || step->records.rc != 0) {
        return false;
    }
    const struct command entry = {.kind = COMMAND_SEND_MESSAGE,
                                  .timestamp_ms = step->channel->state.last_timestamp_ms,
                                  .author_id = author_id,
                                  .client_message_id = import_id_bytes(&id),
                                  .payload = emoji,
                                  .message_kind = MESSAGE_REACTION,
                                  .target_sequence = target->sequence,
                                  .is_thread_only = target->is_thread_only};
    enum command_outcome outcome;
    uint64_t repeated;
    struct message *found = NULL;
    step->records.rc =
        apply_prepare_kind(step->records.chat, step->channel, &entry, &outcome, &repeated, &found);
    message_unref(found);
    if (outcome == COMMAND_OK && repeated == 0) {
        append(step, &entry, &digest);
    }
    return outcome != COMMAND_TOO_MANY_REACTIONS;
}

/* False: it is refused. */
static bool add_pin(struct step *step, uint64_t sequence)
{
    const struct attended at = attended_of(&step->records, step->channel);
    const struct record_key key = RECORD_KEY(imported_pin_record, at.life, sequence);
    const struct bytes nobody = bytes_of_text("");
    if (sequence <= step->channel->state.trimmed_sequence ||
        records_get(&step->records, key).size > 0) {
        return true;
    }
    if (pins_set(&at, sequence, &nobody) != COMMAND_OK) {
        return false;
    }
    records_put(&step->records, key, bytes_of_text("1"));
    return true;
}

static void add_related(struct step *step, const struct import_message *message, uint64_t sequence,
                        struct import_result *result)
{
    const bool is_pinned = (message->flags & IMPORT_PINNED) != 0;
    struct message *target =
        is_pinned || message->reactions.size > 0 ? find_plain(step, sequence) : NULL;
    if (target != NULL && !target->is_deleted) {
        struct bytes list = message->reactions;
        unsigned refused = 0;
        for (struct bytes author_id, emoji;
             account_list_next(&list, &author_id) && account_list_next(&list, &emoji);) {
            refused += !add_reaction(step, target, author_id, emoji);
        }
        result->refused_reaction_count[0] = (uint8_t)refused;
        result->refused_reaction_count[1] = (uint8_t)(refused >> 8);
        result->is_pin_refused = is_pinned && !add_pin(step, sequence);
    }
    message_unref(target);
}

static struct import_result import_one(struct step *step, const struct import_message *message)
{
    struct import_result result = {.outcome = (uint8_t)message->refusal};
    struct client_id_digest digest;
    uint64_t sequence = 0;
    if (message->refusal == 0) {
        sequence = find_entry(step, message->id, &digest);
        result.outcome = sequence != 0 || may_be_forgotten(step, message->time_ms)
                             ? IMPORT_EXISTS
                             : (uint8_t)add_message(step, message, &digest, &result);
    }
    if (result.outcome == IMPORT_STORED) {
        sequence = step->channel->state.last_sequence;
    }
    for (size_t at = 0; result.outcome != IMPORT_STORED && at < message->file_ids.size;
         at += FILE_ID_BYTES) {
        records_discard_upload_of(&step->records, (const uint8_t *)message->file_ids.data + at,
                                  step->command->guard.subject);
    }
    add_related(step, message, sequence, &result);
    return result;
}

/* ---- the batch ---- */

static bool is_too_old(struct step *step)
{
    const struct import_target target = import_target_of(step->channel);
    const struct conversation conversation = records_get_conversation(&step->records, target.life);
    struct bytes batch = step->command->payload;
    for (struct import_message message; import_message_next(&batch, &message);) {
        if (message.refusal == 0) {
            return import_is_too_old(&target, import_kind_of(&conversation), message.time_ms);
        }
    }
    return false;
}

static void note_progress(struct step *step)
{
    const uint64_t life = apply_life_of(step->channel);
    struct import_progress progress = {0};
    if (step->records.chat->applier.working.command_format < COMMAND_SAFE_FORMAT ||
        (records_get_conversation(&step->records, life).flags & CONVERSATION_IS_PRIVATE) == 0) {
        return;
    }
    RECORDS_GET(&step->records, &progress, import_progress_record, life);
    if (step->newest_ms > progress.newest_ms) {
        progress.newest_ms = step->newest_ms;
        RECORDS_PUT(&step->records, &progress, import_progress_record, life);
    }
}

static void import_all(struct step *step, struct buf *results)
{
    struct chat *chat = step->records.chat;
    struct overlay_channel *channel = step->channel;
    const struct store_channel_state before = channel->state;
    const uint64_t message_count = chat->applier.working.message_count;
    struct bytes batch = step->command->payload;
    buf_reset(results);
    for (struct import_message message;
         step->records.rc == 0 && import_message_next(&batch, &message);) {
        const struct import_result result = import_one(step, &message);
        buf_append(results, &result, sizeof(result));
    }
    records_fail(&step->records, buf_failed(results) ? ERR_NOMEM : 0);
    if (channel->state.last_sequence > before.last_sequence) {
        RECORDS_PUT(&step->records, &step->state, import_state_record, apply_life_of(channel));
        note_progress(step);
    }
    if (step->records.rc != 0) {
        for (uint64_t left = channel->state.last_sequence - before.last_sequence; left > 0;
             left--) {
            apply_take_back_message(chat, channel);
        }
        channel->state = before;
        chat->applier.working.message_count = message_count;
    }
    atomic_fetch_add(&chat->imported_count, channel->state.last_sequence - before.last_sequence);
}

int apply_import_messages(struct chat *chat, const struct command *command,
                          struct command_result *out)
{
    struct step step = {.records = {.chat = chat, .now_ms = (uint64_t)command->timestamp_ms},
                        .command = command};
    if (!import_batch_is_valid(command->payload, command->has_metadata)) {
        out->outcome = COMMAND_REFUSED;
        return 0;
    }
    step.channel = records_find_imported(&step.records, command->channel_id, &step.state);
    if (step.channel == NULL) {
        out->outcome = COMMAND_CHANNEL_NOT_FOUND;
        return records_finish(&step.records);
    }
    step.channel->pins++;
    if (step.state.entry_count == 0 && is_too_old(&step)) {
        out->outcome = COMMAND_NEWER_MESSAGES;
    } else {
        import_all(&step, &chat->applier.result);
        out->items = buf_bytes(&chat->applier.result);
    }
    step.channel->pins--;
    buf_finish(&step.mentions);
    buf_finish(&step.files);
    return records_finish(&step.records);
}
