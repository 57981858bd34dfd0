/* Goes through a channel's periods. A hook's beginning is a time, because its creation cannot write
 * a position for every channel. */
#include "services/hooks/global_scope.h"

#include "chat/messages/history.h"

#include <string.h>

/* Returns the time from which the hook gets the period's messages; 0: it gets none. */
static uint64_t find_start_ms(const struct hook *hook, const struct period *period)
{
    if (period->has_end_users) {
        return hook->created_ms;
    }
    uint8_t creator[ACCOUNT_KEY_BYTES];
    account_subject_key(hook->creator, creator);
    return memcmp(creator, period->owner, sizeof(creator)) == 0 ? hook->creator_since_ms : 0;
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

int global_scope_find(struct chat *chat, const struct hook *hook,
                      const struct channel_info *channel, uint64_t sequence,
                      struct message_run *out)
{
    while (sequence < channel->last_sequence) {
        struct period period;
        int rc = chat_find_period(chat, channel, sequence + 1, &period);
        if (rc != 0) {
            return rc;
        }
        const uint64_t start_ms = find_start_ms(hook, &period);
        const uint64_t last = period.last_sequence < channel->last_sequence
                                  ? period.last_sequence
                                  : channel->last_sequence;
        uint64_t after = start_ms == 0 ? last : sequence;
        rc = after < last ? pass_earlier(chat, channel, (int64_t)start_ms, &after) : 0;
        if (rc != 0) {
            return rc;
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
