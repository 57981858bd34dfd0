/* Decides which changes of members are events for a bot. Each is a batch of its own. */
#include "base/errors.h"
#include "chat/messages/records.h"
#include "chat/slack/members.h"
#include "dispatch/access/moved.h"
#include "services/slack/relay_internal.h"

#include <stdlib.h>
#include <string.h>

struct member_batch {
    struct slack_batch batch; /* first, for free() */
    Raftogram__V1__Channel channel;
    Raftogram__V1__StoredMessage entry;
    char stored_id[COMMAND_ID_BYTES_MAX + 1];
    char user_id[COMMAND_ID_BYTES_MAX + 1];
    char inviter_id[COMMAND_ID_BYTES_MAX + 1];
};

/* Errors: ERR_NOT_FOUND (the bot is not in the channel, or was not yet), those of the store. */
static int find_channel(struct reading *reading, const struct slack_member_change *change,
                        uint64_t number)
{
    struct chat *chat = bot_chat(reading->bot);
    const struct chat_reader reader = bot_reader(reading->bot);
    struct reader_state state;
    struct slack_change_number join;
    int rc = moved_find_listed(chat, reading->lister, change->stored_id, &reading->channel);
    rc = rc == 0 ? chat_find_reader_state(chat, &reading->channel, &reader, &state) : rc;
    if (rc != 0 || !state.is_joined || channel_info_life(&reading->channel) != change->life) {
        return rc != 0 ? rc : ERR_NOT_FOUND;
    }
    rc = CHAT_READ(chat, NULL, &join, slack_bot_join_record, change->life, &reader.key);
    return rc == 0 && join.number > number ? ERR_NOT_FOUND : rc;
}

static char *copy_id(struct bytes id, char out[COMMAND_ID_BYTES_MAX + 1])
{
    return id.size > 0 ? memcpy(out, id.data, id.size) : out;
}

static struct slack_batch *create_batch(const struct slack_member_change *change, uint64_t number,
                                        uint32_t attempt)
{
    struct member_batch *made = calloc(1, sizeof(*made));
    if (made == NULL) {
        return NULL;
    }
    raftogram__v1__channel__init(&made->channel);
    made->channel.channel_id = copy_id(conversation_plain_id(change->stored_id), made->stored_id);
    made->channel.is_private = conversation_is_marked(change->stored_id);
    raftogram__v1__stored_message__init(&made->entry);
    made->entry.sequence = number;
    made->entry.timestamp_unix_ms = (int64_t)change->time_ms;
    made->entry.author_id = copy_id(change->user_id, made->user_id);
    made->batch.channel = &made->channel;
    made->batch.bytes = sizeof(*made);
    made->batch.events[made->batch.count++] = (struct slack_event){
        .type = change->has_joined != 0 ? SLACK_EVENT_JOINED : SLACK_EVENT_LEFT,
        .key = {.sequence = number, .lane = SLACK_LANE_MEMBERS},
        .attempt = attempt,
        .entry = &made->entry,
        .inviter_id = copy_id(change->inviter_id, made->inviter_id),
    };
    return &made->batch;
}

/* A bot learns of its own leaving by the id that the channel had while it was a member. */
static int consider(struct reading *reading, struct slack_member_change change, uint64_t number,
                    uint32_t attempt, enum verdict *out)
{
    const struct bot *bot = reading->bot;
    if (change.has_joined != 0 || !bytes_equal(change.user_id, bytes_of_text(bot->id))) {
        const int rc = find_channel(reading, &change, number);
        if (rc != 0) {
            return rc;
        }
        change.stored_id = bytes_of_text(reading->channel.id);
    }
    if (change.time_ms + SLACK_EVENT_MS < bot->relay->now_ms) {
        *out = VERDICT_EXPIRED;
        return 0;
    }
    reading->member_batch = create_batch(&change, number, attempt);
    *out = VERDICT_ADDED;
    return reading->member_batch != NULL ? 0 : ERR_NOMEM;
}

int reading_consider_member(struct reading *reading, uint64_t number, uint32_t attempt,
                            enum verdict *out)
{
    struct buf memory = {0};
    struct slack_member_change change;
    int rc =
        CHAT_FIND(bot_chat(reading->bot), &memory, &change, slack_member_change_record, number);
    *out = VERDICT_NO_EVENT;
    if (rc == 0 && change.time_ms >= reading->bot->first_ms) {
        rc = consider(reading, change, number, attempt, out);
    }
    buf_finish(&memory);
    return rc == ERR_NOT_FOUND ? 0 : rc;
}
