/* Apply's check of membership. */
#include "chat/channels/apply_reach.h"

#include "base/errors.h"
#include "chat/messages/records.h"

uint64_t apply_life_of(const struct overlay_channel *channel)
{
    return channel_life(channel->number, channel->state.created_index);
}

struct conversation records_get_conversation(struct record_access *records, uint64_t life)
{
    struct conversation conversation;
    RECORDS_GET(records, &conversation, conversation_record, life);
    return conversation;
}

bool records_get_member(struct record_access *records, uint64_t life,
                        const uint8_t subject[ACCOUNT_KEY_BYTES], struct channel_member *out)
{
    return RECORDS_FIND(records, out, member_record, life, subject);
}

static int find_member(struct chat *chat, const uint8_t sender[ACCOUNT_KEY_BYTES], unsigned need,
                       struct reached *reached)
{
    struct record_access records = {.chat = chat};
    struct channel_member member;
    uint64_t life = apply_life_of(reached->channel);
    reached->channel->pins++;
    reached->is_member = records_get_member(&records, life, sender, &member);
    if (reached->is_member) {
        reached->floor = member.floor;
        reached->bytes_before = member.bytes_before;
    }
    if (reached->is_member && (need & (REACH_FOR_OWNER | REACH_ASKS_OWNER)) != 0) {
        reached->is_owner = bytes_equal(records_get_conversation(&records, life).owner,
                                        (struct bytes){sender, ACCOUNT_KEY_BYTES});
    }
    reached->channel->pins--;
    return records_finish(&records);
}

static enum command_outcome decide(unsigned reach, unsigned need, struct reached *reached)
{
    bool is_manager = (reach & REACH_MANAGE) != 0;
    if ((reach & REACH_ACCESS) != 0) {
        reached->is_owner = true;
        reached->floor = reached->bytes_before = 0;
        return COMMAND_OK;
    }
    if (!reached->is_member && !is_manager) {
        return COMMAND_CHANNEL_NOT_FOUND;
    }
    bool is_allowed = ((need & REACH_FOR_MEMBER) != 0 && reached->is_member) ||
                      ((need & REACH_FOR_OWNER) != 0 && reached->is_owner) ||
                      ((need & REACH_FOR_MANAGER) != 0 && is_manager);
    if (!is_allowed) {
        return COMMAND_FORBIDDEN;
    }
    return (reach & REACH_NAMES_OTHER) != 0 ? COMMAND_AUTHOR_MISMATCH : COMMAND_OK;
}

static int find(struct chat *chat, struct bytes id, unsigned need, struct overlay_channel **out)
{
    return (need & REACH_INTO_TRASH) != 0 ? apply_find_kept_channel(chat, id, out)
                                          : apply_find_live_channel(chat, id, out);
}

int apply_reach(struct chat *chat, const uint8_t sender[ACCOUNT_KEY_BYTES],
                const struct command *command, unsigned need, struct reached *out,
                enum command_outcome *outcome)
{
    struct private_id memory;
    int rc = ERR_NOT_FOUND;
    *out = (struct reached){0};
    *outcome = COMMAND_OK;
    if ((command->reach & REACH_PRIVATE) != 0 && conversation_may_be_private(command->channel_id)) {
        rc = find(chat, conversation_mark_id(command->channel_id, &memory), need, &out->channel);
        out->is_private = rc == 0;
    }
    if (out->is_private) {
        rc = find_member(chat, sender, need, out);
        *outcome = decide(command->reach, need, out);
        if (*outcome == COMMAND_FORBIDDEN && out->channel->state.is_trashed) {
            *outcome = COMMAND_CHANNEL_NOT_FOUND; /* for all but its managers */
        }
    } else if (rc == ERR_NOT_FOUND && (command->reach & REACH_NOT_PUBLIC) == 0) {
        rc = find(chat, command->channel_id, need, &out->channel);
    }
    if (rc == ERR_NOT_FOUND) {
        *outcome = COMMAND_CHANNEL_NOT_FOUND;
        rc = 0;
    }
    if (rc != 0 || *outcome != COMMAND_OK) {
        out->channel = NULL;
    }
    return rc;
}
