/* Looks for the messages of others. */
#include "chat/channels/apply_writers.h"

#include <string.h>

static bool is_by(const struct message *message, const uint8_t subject[ACCOUNT_KEY_BYTES])
{
    uint8_t author[ACCOUNT_KEY_BYTES];
    account_subject_key(message_author_id(message), author);
    return message->sender_size == 0 && memcmp(author, subject, sizeof(author)) == 0;
}

enum command_outcome apply_check_sole_writer(struct record_access *records,
                                             const struct channel_access *access)
{
    struct overlay_channel *channel = access->channel;
    const struct store_channel_state *state = &channel->state;
    if (access->facts.is_private || channel_access_is_by_role(access)) {
        return COMMAND_OK;
    }
    bool is_sole = state->last_sequence - state->trimmed_sequence <= MANAGERS_SCAN_MESSAGES_MAX &&
                   state->total_bytes - state->trimmed_bytes <= MANAGERS_SCAN_BYTES_MAX;
    for (uint64_t sequence = state->last_sequence; is_sole && sequence > state->trimmed_sequence;
         sequence--) {
        struct message *message = NULL;
        records_fail(records, apply_find_message(records->chat, channel, sequence, &message));
        is_sole =
            records->rc == 0 && (message->kind != MESSAGE_PLAIN || is_by(message, access->sender));
        /* The sender pays also for a message that is in memory. */
        meter_count_lookup(&records->chat->applier.meter, 0);
        message_unref(message);
    }
    return is_sole ? COMMAND_OK : COMMAND_OTHERS_HAVE_WRITTEN;
}
