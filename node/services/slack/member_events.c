/* Decides which changes of chat/slack/members.h are events for a bot. Each is a batch. */
#include "base/errors.h"
#include "base/memory.h"
#include "chat/messages/records.h"
#include "chat/slack/members.h"
#include "dispatch/access/moved.h"
#include "services/channel_names/channel_names.h"
#include "services/slack/relay_internal.h"

#include <string.h>

struct member_batch {
    struct slack_batch batch; /* first, for free() */
    Raftogram__V1__Channel channel;
    Raftogram__V1__StoredMessage entry;
    char stored_id[COMMAND_ID_BYTES_MAX + 1];
    char user_id[COMMAND_ID_BYTES_MAX + 1];
    char inviter_id[COMMAND_ID_BYTES_MAX + 1];
    char name[COMMAND_NAME_BYTES_MAX + 1];
};

/* The second name is for a private channel. */
static const struct {
    enum slack_event_type type;
    const char *names[2];
} kinds[] = {
    [SLACK_CHANGE_LEFT] = {SLACK_EVENT_LEFT, {"member_left_channel", "member_left_channel"}},
    [SLACK_CHANGE_JOINED] = {SLACK_EVENT_JOINED,
                             {"member_joined_channel", "member_joined_channel"}},
    [SLACK_CHANGE_NEW_CHANNEL] = {SLACK_EVENT_CHANNEL, {"channel_created"}},
    [SLACK_CHANGE_NEW_PERSON] = {SLACK_EVENT_NEW_PERSON, {"team_join"}},
    [SLACK_CHANGE_ACCOUNT] = {SLACK_EVENT_ACCOUNT, {"user_change"}},
    [SLACK_CHANGE_RENAMED] = {SLACK_EVENT_CHANNEL, {"channel_rename", "group_rename"}},
    [SLACK_CHANGE_ARCHIVED] = {SLACK_EVENT_CHANNEL, {"channel_archive", "group_archive"}},
    [SLACK_CHANGE_UNARCHIVED] = {SLACK_EVENT_CHANNEL, {"channel_unarchive", "group_unarchive"}},
    [SLACK_CHANGE_DELETED] = {SLACK_EVENT_CHANNEL, {"channel_deleted"}},
};

static const char *name_of(const struct slack_member_change *change)
{
    return kinds[change->kind].names[conversation_is_marked(change->stored_id)];
}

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

/* Errors: ERR_NOT_FOUND (the bot cannot see it, or it is no longer public), those of the store. */
static int find_changed_channel(struct reading *reading, const struct slack_member_change *change,
                                uint64_t number, char name[COMMAND_NAME_BYTES_MAX + 1])
{
    struct chat *chat = bot_chat(reading->bot);
    if (change->kind == SLACK_CHANGE_DELETED) {
        return channel_lister_sees_public(reading->lister, change->stored_id) ? 0 : ERR_NOT_FOUND;
    }
    const int rc =
        conversation_is_marked(change->stored_id)
            ? find_channel(reading, change, number)
            : moved_find_listed(chat, reading->lister, change->stored_id, &reading->channel);
    if (rc != 0) {
        return rc;
    }
    if (channel_info_life(&reading->channel) != change->life ||
        !bytes_equal(bytes_of_text(reading->channel.id), change->stored_id)) {
        return ERR_NOT_FOUND;
    }
    return names_describe(chat, reading->lister, &reading->channel, name);
}

static char *copy_id(struct bytes id, char out[COMMAND_ID_BYTES_MAX + 1])
{
    return id.size > 0 ? memcpy(out, id.data, id.size) : out;
}

static struct slack_batch *create_batch(const struct slack_member_change *change, uint64_t number,
                                        uint32_t attempt, const char *name)
{
    struct member_batch *made = NEW(struct member_batch);
    raftogram__v1__channel__init(&made->channel);
    made->channel.channel_id = copy_id(conversation_plain_id(change->stored_id), made->stored_id);
    made->channel.is_private = conversation_is_marked(change->stored_id);
    raftogram__v1__stored_message__init(&made->entry);
    made->entry.sequence = number;
    made->entry.timestamp_unix_ms = (int64_t)change->time_ms;
    made->entry.author_id = copy_id(change->user_id, made->user_id);
    made->batch.channel = &made->channel;
    made->batch.origin_name = memcpy(made->name, name, strlen(name) + 1);
    made->batch.bytes = sizeof(*made);
    made->batch.events[made->batch.count++] = (struct slack_event){
        .type = kinds[change->kind].type,
        .name = name_of(change),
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
    int rc = name_of(&change) != NULL ? bot_check_event(bot, name_of(&change)) : ERR_NOT_FOUND;
    if (rc != 0) {
        return rc;
    }
    const bool is_own = bytes_equal(change.user_id, bytes_of_text(bot->id));
    char name[COMMAND_NAME_BYTES_MAX + 1] = "";
    if (kinds[change.kind].type == SLACK_EVENT_CHANNEL) {
        rc = find_changed_channel(reading, &change, number, name);
        if (rc != 0) {
            return rc;
        }
    } else if (change.kind == SLACK_CHANGE_JOINED ||
               (change.kind == SLACK_CHANGE_LEFT && !is_own)) {
        rc = find_channel(reading, &change, number);
        if (rc != 0) {
            return rc;
        }
        change.stored_id = bytes_of_text(reading->channel.id);
    }
    if (change.time_ms + SLACK_EVENT_MS < bot->relay->now_ms) {
        *out = VERDICT_EXPIRED;
        return 0;
    }
    reading->member_batch = create_batch(&change, number, attempt, name);
    *out = VERDICT_ADDED;
    return 0;
}

int reading_consider_member(struct reading *reading, uint64_t number, uint32_t attempt,
                            enum verdict *out)
{
    SCOPED(buf) memory = {};
    struct slack_member_change change;
    int rc =
        CHAT_FIND(bot_chat(reading->bot), &memory, &change, slack_member_change_record, number);
    *out = VERDICT_NO_EVENT;
    if (rc == 0 && change.kind == SLACK_CHANGE_NEW_CHANNEL &&
        conversation_is_marked(change.stored_id)) {
        change.kind = SLACK_CHANGE_MOVED; /* out of the trash, which Slack has no event for */
        change.user_id = bytes_of_text(reading->bot->id);
    }
    if (rc == 0 && change.kind == SLACK_CHANGE_MOVED &&
        bytes_equal(change.user_id, bytes_of_text(reading->bot->id))) {
        change.kind = SLACK_CHANGE_JOINED;
    }
    if (rc == 0 && change.kind <= SLACK_CHANGE_DELETED && change.kind != SLACK_CHANGE_MOVED &&
        change.time_ms >= reading->bot->first_ms) {
        rc = consider(reading, change, number, attempt, out);
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}
