/* A new message, and its channel's next state. */
#include "chat/messages/apply_message.h"

#include "base/errors.h"
#include "chat/accounts/account.h"
#include "chat/attention/mention_list.h"
#include "chat/channels/apply_trim.h"
#include "chat/holds/apply_coverage.h"
#include "chat/hooks/apply_backdated.h"

/* Hashes the message as the overlay has it, which is what the store will get; not as the command
 * had it. */
static void hash_message(struct store_meta *working, uint64_t channel_number,
                         const struct message *message)
{
    apply_hash_numbers(working, channel_number, message->sequence, (uint64_t)message->timestamp_ms,
                       (uint64_t)message->author_size << 32 | message->client_id_size);
    apply_hash_bytes(working, message->data, message_data_bytes(message));
    if (message->kind != 0 || message->target_sequence != 0 || message->is_id_of_author) {
        apply_hash_numbers(working, message->kind, message->target_sequence,
                           message->is_id_of_author, message->is_from_hook);
    }
    if (message_attention(message) != 0 || message->thread_sequence != 0) {
        apply_hash_numbers(working, message_attention(message), message->thread_sequence,
                           message->mentions_size, 0);
    }
    if (message->extras_size != 0) {
        apply_hash_numbers(working, message->extras_size, 0, 0, 0);
    }
}

/* Sets `out` to the command's sender_id if its author is another person's account. */
static int find_sender(struct chat *chat, const struct command *command, struct bytes *out)
{
    if (command->kind == COMMAND_SEND_DUE) { /* the mark of scheduled/reminder.h */
        *out = command->author_id;
        return 0;
    }
    if (command->sender_id.size == 0 || !account_is_other(command->author_id, command->sender_id)) {
        return 0;
    }
    const struct record_key key = RECORD_KEY(account_record, command->author_id);
    int rc = apply_find_value(chat, record_key_bytes(&key));
    if (rc == 0) {
        *out = command->sender_id;
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

static struct message *create_message(const struct command *command, struct message_parts *parts,
                                      uint64_t sequence, int64_t timestamp_ms)
{
    struct bytes list = command->mentions;
    struct mention_entry mentioned = {0};
    if (list.size > 0 && mention_list_next(&list, &mentioned)) {
        /* Apply has put the groups behind the entry. */
        parts->mentions = (struct bytes){mentioned.ids.data, mentioned.ids.size + list.size};
    }
    struct message *message = message_create_from(sequence, timestamp_ms, parts);
    if (message != NULL) {
        message->kind = command->message_kind;
        message->target_sequence = command->target_sequence;
        message->is_id_of_author = command->is_id_of_author;
        message->is_from_hook = command->is_from_hook;
        message->thread_sequence = command->thread_sequence;
        message->is_thread_only = command->is_thread_only;
        message->has_mentioned = mentioned.is_decided;
        message->mentions_everyone = mentioned.is_everyone;
        message->mentions_here = mentioned.is_here;
    }
    return message;
}

int apply_draft_message(struct chat *chat, const struct command *command, struct message **out)
{
    struct message_parts parts = {
        .author_id = command->author_id, .payload = command->payload, .extras = command->extras};
    const int rc = find_sender(chat, command, &parts.sender_id);
    if (rc != 0) {
        return rc;
    }
    *out = create_message(command, &parts, 0, 0);
    return *out != NULL ? 0 : ERR_NOMEM;
}

/* Works out the channel's state with the message, trimmed to its limits. */
static int next_state(struct chat *chat, struct overlay_channel *channel,
                      const struct message *message, struct store_channel_state *state)
{
    bool was_empty = state->last_sequence == state->trimmed_sequence;
    if (state->retention.dedupe_window_ms != 0) {
        apply_note_time(state, message->timestamp_ms);
    }
    state->last_sequence = message->sequence;
    state->last_timestamp_ms = message->timestamp_ms;
    state->first_timestamp_ms = was_empty ? message->timestamp_ms : state->first_timestamp_ms;
    state->total_bytes += message_stored_bytes(message);
    state->history_hash += message_hash(message);
    return apply_trim(chat, channel, state, message->timestamp_ms);
}

/* Whether the message changes nobody's count of unread messages in the channel. */
static bool is_minor(const struct chat *chat, const struct overlay_channel *channel,
                     const struct message *message)
{
    if (message->kind == MESSAGE_DELETE) {
        const struct message *target =
            erased_find(&chat->applier.erased_by_key, channel->number, message->target_sequence);
        return target != NULL && target->kind == MESSAGE_REACTION;
    }
    return message->kind == MESSAGE_REACTION ||
           (message->kind == MESSAGE_PLAIN && message->is_thread_only);
}

int apply_append_message(struct chat *chat, struct overlay_channel *channel,
                         const struct command *command, struct bytes files,
                         const struct client_id_digest *client_id, int64_t now_ms)
{
    struct message_parts parts = {.author_id = command->author_id,
                                  .client_id = command->client_message_id,
                                  .payload = command->payload,
                                  .files = files,
                                  .extras = command->extras};
    channel->pins++;
    int rc = find_sender(chat, command, &parts.sender_id);
    rc = rc == 0 ? holds_note_writer(chat, apply_life_of(channel), parts.author_id) : rc;
    rc = rc == 0 ? holds_note_writer(chat, apply_life_of(channel), command->sender_id) : rc;
    if (rc == 0 && !message_id_is_imported(parts.client_id)) { /* no hook gets those */
        rc = hooks_note_message_time(chat, channel, now_ms);
    }
    channel->pins--;
    if (rc == 0) {
        rc = apply_reserve_touched(&chat->applier);
    }
    if (rc != 0) {
        return rc;
    }
    struct store_channel_state state = channel->state;
    struct message *message = create_message(command, &parts, state.last_sequence + 1, now_ms);
    if (message == NULL) {
        return ERR_NOMEM;
    }
    channel->pins++;
    rc = next_state(chat, channel, message, &state);
    channel->pins--;
    uint64_t trimmed = state.trimmed_sequence - channel->state.trimmed_sequence;
    uint64_t gone = store_gone_sequence(&state) - store_gone_sequence(&channel->state);
    if (rc == 0) {
        rc = overlay_append_message(&chat->overlay, channel, message, client_id, &state);
    }
    if (rc != 0) {
        message_unref(message);
        return rc;
    }
    const bool is_major =
        channel->has_major_change || trimmed > 0 || !is_minor(chat, channel, message);
    apply_touch(&chat->applier, channel);
    channel->has_major_change = is_major;
    struct store_meta *working = &chat->applier.working;
    hash_message(working, channel->number, message);
    if (trimmed > 0) {
        apply_hash_numbers(working, state.trimmed_sequence, state.trimmed_bytes, 0, 0);
    }
    working->message_count += 1 - gone;
    meter_count_row(&chat->applier.meter, message_data_bytes(message));
    chat_count(&chat->messages_applied);
    return 0;
}

void apply_take_back_message(struct chat *chat, struct overlay_channel *channel)
{
    overlay_take_back_message(&chat->overlay, channel);
    atomic_fetch_sub_explicit(&chat->messages_applied, 1, memory_order_relaxed);
}

int apply_find_repeated(struct chat *chat, struct overlay_channel *channel,
                        const struct client_id_digest *client_id, int64_t now_ms,
                        uint64_t *out_sequence)
{
    int rc = apply_find_client_id(chat, channel, client_id, out_sequence);
    bool is_forgotten = rc == 0 && *out_sequence <= channel->state.trimmed_sequence &&
                        *out_sequence <= apply_forgotten_sequence(&channel->state, now_ms);
    return is_forgotten ? ERR_NOT_FOUND : rc;
}
