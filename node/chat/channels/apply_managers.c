/* Apply's check of a channel's managers. */
#include "chat/channels/apply_managers.h"

#include <string.h>

/* Owes apply_release_managed() only for COMMAND_OK. The channel is pinned already. */
static enum command_outcome decide(struct record_access *records, uint64_t claims,
                                   struct managed *managed)
{
    managed->conversation =
        records_get_conversation(records, apply_life_of(managed->reached.channel));
    managed->role = manager_role_of(claims, managed->sender, managed->reached.is_private,
                                    &managed->conversation);
    if (records->rc == 0 && managed->role != MANAGER_NONE) {
        return COMMAND_OK;
    }
    apply_release_managed(managed);
    if (records->rc != 0) {
        return COMMAND_CHANNEL_NOT_FOUND;
    }
    return (managed->conversation.flags & CONVERSATION_IS_DIRECT) != 0 ? COMMAND_DIRECT_CHANNEL
                                                                       : COMMAND_FORBIDDEN;
}

enum command_outcome apply_find_managed(struct record_access *records,
                                        const struct command *command, struct bytes channel_id,
                                        uint64_t claims, struct managed *out)
{
    const struct command target = {.channel_id = channel_id,
                                   .reach = (uint8_t)(claims & CLAIMS_REACH)};
    enum command_outcome outcome = COMMAND_OK;
    *out = (struct managed){.sender = command->guard.subject};
    records_fail(records, apply_reach(records->chat, out->sender, &target,
                                      REACH_FOR_MEMBER | REACH_FOR_MANAGER | REACH_ASKS_OWNER,
                                      &out->reached, &outcome));
    if (out->reached.channel == NULL) {
        return outcome != COMMAND_OK ? outcome : COMMAND_CHANNEL_NOT_FOUND;
    }
    out->reached.channel->pins++;
    return decide(records, claims, out);
}

enum command_outcome apply_check_managed(struct record_access *records,
                                         const struct command *command,
                                         struct overlay_channel *channel, uint64_t claims,
                                         struct managed *out)
{
    struct reached *reached = &out->reached;
    struct channel_member member = {0};
    *out = (struct managed){.sender = command->guard.subject};
    reached->channel = channel;
    reached->is_private = conversation_is_marked(channel_id(channel));
    channel->pins++;
    reached->is_member = reached->is_private &&
                         records_get_member(records, apply_life_of(channel), out->sender, &member);
    if ((claims & REACH_ACCESS) == 0) {
        reached->floor = member.floor;
        reached->bytes_before = member.bytes_before;
    }
    const bool may_know = reached->is_private ? (claims & REACH_PRIVATE) != 0 &&
                                                    (reached->is_member ||
                                                     (claims & (REACH_MANAGE | REACH_ACCESS)) != 0)
                                              : (claims & REACH_NOT_PUBLIC) == 0;
    if (!may_know) {
        apply_release_managed(out);
        return COMMAND_CHANNEL_NOT_FOUND;
    }
    return decide(records, claims, out);
}

void apply_release_managed(struct managed *managed)
{
    if (managed->reached.channel != NULL) {
        managed->reached.channel->pins--;
        managed->reached.channel = NULL;
    }
}

static bool is_by(const struct message *message, const uint8_t subject[ACCOUNT_KEY_BYTES])
{
    uint8_t author[ACCOUNT_KEY_BYTES];
    account_subject_key(message_author_id(message), author);
    return message->sender_size == 0 && memcmp(author, subject, sizeof(author)) == 0;
}

enum command_outcome apply_check_sole_writer(struct record_access *records,
                                             const struct managed *managed)
{
    struct overlay_channel *channel = managed->reached.channel;
    const struct store_channel_state *state = &channel->state;
    if (managed->role != MANAGER_CREATOR) {
        return COMMAND_OK;
    }
    bool is_sole = state->last_sequence - state->trimmed_sequence <= MANAGERS_SCAN_MESSAGES_MAX &&
                   state->total_bytes - state->trimmed_bytes <= MANAGERS_SCAN_BYTES_MAX;
    for (uint64_t sequence = state->last_sequence; is_sole && sequence > state->trimmed_sequence;
         sequence--) {
        struct message *message = NULL;
        records_fail(records, apply_find_message(records->chat, channel, sequence, &message));
        is_sole =
            records->rc == 0 && (message->kind != MESSAGE_PLAIN || is_by(message, managed->sender));
        /* The sender pays also for a message that is in memory. */
        meter_count_lookup(&records->chat->applier.meter, 0);
        message_unref(message);
    }
    return is_sole ? COMMAND_OK : COMMAND_OTHERS_HAVE_WRITTEN;
}
