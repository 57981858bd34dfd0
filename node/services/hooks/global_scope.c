/* Goes through a channel's periods. A hook's beginning is a time, because its creation cannot write
 * a position for every channel. Apply notes the new messages whose time is earlier. */
#include "services/hooks/global_scope.h"

#include "chat/messages/history.h"
#include "chat/messages/records.h"
#include "chat/records/record_queries.h"

#include <string.h>

/* The hook gets a period's messages from this time or this sequence on, whichever comes first. */
struct start {
    uint64_t time_ms;  /* 0: it gets none */
    uint64_t sequence; /* 0: only the time counts */
};

static struct start find_start(const struct hook *hook, const struct global_position *position,
                               const struct period *period)
{
    if (period->has_end_users) {
        return (struct start){hook->created_ms, position->backdated_sequence};
    }
    uint8_t creator[ACCOUNT_KEY_BYTES];
    account_subject_key(hook->creator, creator);
    if (memcmp(creator, period->owner, sizeof(creator)) != 0) {
        return (struct start){};
    }
    const bool is_of_creator = position->creator_since_ms == hook->creator_since_ms;
    return (struct start){hook->creator_since_ms,
                          is_of_creator ? position->creator_backdated_sequence : 0};
}

/* Moves `*after` past the messages from before `start_ms`. It reads none if all of the channel's
 * messages are earlier, or all are later. */
static int pass_earlier(struct chat *chat, const struct channel_info *channel, int64_t start_ms,
                        uint64_t *after)
{
    int64_t newest_ms = 0;
    int rc = chat_find_channel_time(chat, bytes_of_text(channel->id), &newest_ms);
    if (rc != 0) {
        return rc;
    }
    if (newest_ms < start_ms) {
        *after = channel->last_sequence;
        return 0;
    }
    if (channel->first_timestamp_ms >= start_ms) {
        return 0;
    }
    struct channel_info rest = *channel;
    if (rest.first_sequence <= *after) {
        rest.first_sequence = *after + 1;
    }
    return history_find_time(chat, &rest, start_ms, after);
}

int global_scope_find(struct chat *chat, const uint8_t id[HOOK_ID_BYTES], const struct hook *hook,
                      const struct channel_info *channel, uint64_t sequence,
                      struct message_run *out)
{
    struct global_position position;
    int rc =
        CHAT_READ(chat, NULL, &position, global_position_record, channel_info_life(channel), id);
    if (rc != 0) {
        return rc;
    }
    sequence = sequence > position.sequence ? sequence : position.sequence;
    while (sequence < channel->last_sequence) {
        struct period period;
        rc = chat_find_period(chat, channel, sequence + 1, &period);
        if (rc != 0) {
            return rc;
        }
        const struct start start = find_start(hook, &position, &period);
        const uint64_t last = period.last_sequence < channel->last_sequence
                                  ? period.last_sequence
                                  : channel->last_sequence;
        uint64_t after = start.time_ms == 0 ? last : sequence;
        rc = after < last ? pass_earlier(chat, channel, (int64_t)start.time_ms, &after) : 0;
        if (rc != 0) {
            return rc;
        }
        if (start.sequence != 0 && after >= start.sequence) {
            after = start.sequence > sequence ? start.sequence - 1 : sequence;
        }
        if (after < last) {
            *out = (struct message_run){after, last};
            return 0;
        }
        sequence = last;
    }
    *out = (struct message_run){sequence, sequence};
    return 0;
}
