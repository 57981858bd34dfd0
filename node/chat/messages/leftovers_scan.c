/* The leader's side: the commands that it proposes, and the steps of the scan. */
#include "base/errors.h"
#include "chat/channels/channel_walk.h"
#include "chat/messages/leftovers.h"
#include "chat/messages/masks.h"
#include "chat/records/record_queries.h"

#include <string.h>
#include <sys/param.h>

void leftovers_append_command(const struct leftovers_change *change, struct buf *out)
{
    struct buf value = {0};
    leftovers_change_encode(change, &value);
    command_encode(&(struct command){.kind = COMMAND_LEFTOVERS, .value = buf_bytes(&value)}, out);
    out->failed |= buf_failed(&value);
    buf_finish(&value);
}

static_assert(WALK_STEP_BUDGET / WALK_LOOKUP_COST < LEFTOVERS_ERASED_MAX, "a step's finds fit");

struct scan {
    struct channel_info channel;
    struct walk_range range;
    size_t budget;
    struct buf sequences;
};

static void begin_channel(struct scan *scan, uint64_t after)
{
    const uint64_t trimmed = scan->channel.first_sequence - 1;
    const uint64_t last = scan->channel.last_sequence;
    scan->range = (struct walk_range){trimmed > 0 ? MAX(after, trimmed) : last, last};
}

static int resume(struct chat *chat, struct scan *scan)
{
    struct buf memory = {0};
    struct leftover_scan position;
    int rc = CHAT_FIND(chat, &memory, &position, leftover_scan_record);
    if (rc == 0 && position.channel_id.size > 0) {
        memcpy(scan->channel.id, position.channel_id.data, position.channel_id.size);
        rc = chat_find_kept_channel(chat, position.channel_id, &scan->channel);
        if (rc == 0) {
            begin_channel(scan, position.sequence);
        }
        rc = rc == ERR_NOT_FOUND ? 0 : rc; /* the scan goes on with the next one */
    }
    buf_finish(&memory);
    return rc;
}

static int note_leftover(void *context, const struct message *message)
{
    struct scan *scan = context;
    if (message_is_leftover(message, scan->channel.first_sequence - 1)) {
        buf_append_u64(&scan->sequences, message->sequence);
        walk_charge(&scan->budget, WALK_LOOKUP_COST);
    }
    return buf_failed(&scan->sequences) ? ERR_NOMEM : 0;
}

int leftovers_scan_step(struct chat *chat, struct buf *command)
{
    struct scan scan = {.budget = WALK_STEP_BUDGET};
    int rc = resume(chat, &scan);
    if (rc != 0) {
        return rc;
    }
    /* A command erases in one channel. */
    while (rc == 0 && scan.budget > 0 && scan.sequences.size == 0) {
        if (walk_is_done(&scan.range)) {
            rc = walk_next_channel(chat, &scan.channel, &scan.budget);
            begin_channel(&scan, 0);
        } else {
            rc =
                walk_messages(chat, &scan.channel, &scan.range, &scan.budget, note_leftover, &scan);
        }
    }
    if (rc == 0) {
        leftovers_append_command(
            &(struct leftovers_change){LEFTOVERS_SCAN, bytes_of_text(scan.channel.id),
                                       buf_bytes(&scan.sequences), scan.range.after},
            command);
    } else if (rc == ERR_NOT_FOUND) {
        leftovers_append_command(&(struct leftovers_change){.operation = LEFTOVERS_END_SCAN},
                                 command);
        rc = 0;
    }
    buf_finish(&scan.sequences);
    return rc;
}
