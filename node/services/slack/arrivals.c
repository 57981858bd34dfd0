/* Finds the channels in which something has happened for a bot: by a survey of its channels when
 * this node gets its lease, and from then on by the chat's activity (channel_news.h). Whether the
 * bot may read them is decided for each delivery. */
#include "base/errors.h"
#include "chat/channels/channel_news.h"
#include "chat/make_private/move_queries.h"
#include "chat/messages/records.h"
#include "chat/records/record_type.h"
#include "chat/slack/members.h"
#include "chat/streams/stream_queries.h"
#include "services/slack/relay_internal.h"

#include <stdio.h>

#define FEW_BOTS 4 /* asking each of them is cheaper than any walk of a channel's members */
#define SURVEYED_AT_ONCE 64
#define OLD_ITEMS_MAX 1000 /* inbox items that are looked at only to count expired mentions */

/* Whatever a failure has missed, a survey finds. */
static void check(struct bot *bot, int rc)
{
    if (rc != 0 && rc != ERR_NOT_FOUND) {
        bot->survey.is_needed = true;
        if (rc != ERR_FULL) {
            slack_relay_note_error(bot->relay, rc);
        }
    }
}

/* Only after a whole survey is it known that no older event waits. */
static void open_lane(struct bot *bot, const struct channel_info *channel, enum slack_lane lane,
                      uint64_t needed, uint64_t first_new)
{
    const bool is_following = bot->survey.stage == SURVEY_NONE && !bot->survey.is_needed;
    check(bot, cursors_open(bot, channel, lane, needed, is_following ? first_new - 1 : 0));
}

static void open_if_joined(struct bot *bot, const struct channel_info *channel, uint64_t first_new)
{
    const struct chat_reader reader = bot_reader(bot);
    struct channel_info own = *channel;
    struct reader_state state = {0};
    int rc = channel_is_private(channel)
                 ? channel_access_find_own(bot_chat(bot), bytes_of_text(channel_plain_id(channel)),
                                           bot->subject, &own)
                 : 0;
    check(bot, rc == 0 ? chat_find_reader_state(bot_chat(bot), &own, &reader, &state) : rc);
    if (state.is_joined && own.last_sequence > state.floor) {
        open_lane(bot, &own, SLACK_LANE_MESSAGES, own.last_sequence, first_new);
    }
    if (state.is_joined && own.is_direct) {
        open_lane(bot, &own, SLACK_LANE_INTERACTIONS, own.last_sequence, first_new);
    }
}

/* ---- activity ---- */

struct arrival {
    struct relay *relay;
    struct channel_info channel;
    uint64_t first_sequence;
    size_t budget; /* members that may still be looked at */
};

static struct bot *find_served(const struct relay *relay, struct bytes key)
{
    struct bot *bot = bot_of(ordered_find(&relay->bots, key));
    return bot != NULL && bot->has_lease ? bot : NULL;
}

static struct bot *find_served_id(const struct relay *relay, struct bytes id)
{
    const struct reader_key key = reader_key_of(id);
    return find_served(relay, (struct bytes){&key, sizeof(key)});
}

static int visit(struct arrival *arrival, struct bot *bot)
{
    if (bot != NULL) {
        open_if_joined(bot, &arrival->channel, arrival->first_sequence);
    }
    return --arrival->budget > 0 ? 0 : ERR_FULL;
}

static int visit_member(void *context, const uint8_t key[ACCOUNT_KEY_BYTES],
                        const struct channel_member *member)
{
    struct arrival *arrival = context;
    return visit(arrival, find_served_id(arrival->relay, member->subject));
}

static int visit_reader(void *context, struct bytes key, struct bytes value)
{
    struct arrival *arrival = context;
    struct key_parts parts;
    return record_key_parse(&channel_settings_record, key, &parts)
               ? visit(arrival, find_served(arrival->relay, parts.person))
               : ERR_CORRUPT;
}

/* Goes through the channel's members or this node's bots, whichever are fewer. */
static void open_for_members(struct arrival *arrival)
{
    struct chat *chat = arrival->relay->dispatch->chat;
    const uint64_t life = channel_info_life(&arrival->channel);
    arrival->budget = arrival->relay->counts.leases;
    const int rc = arrival->budget <= FEW_BOTS ? ERR_FULL
                   : channel_is_private(&arrival->channel)
                       ? chat_walk_members(chat, &arrival->channel, visit_member, arrival)
                       : chat_walk_records(chat, NULL, RECORD_PREFIX(channel_settings_record, life),
                                           arrival->budget, visit_reader, arrival);
    if (rc == 0) {
        return;
    }
    RELAY_EACH_BOT (arrival->relay, bot) {
        if (bot->has_lease) {
            open_if_joined(bot, &arrival->channel, arrival->first_sequence);
        }
    }
}

static int open_for_mentions(const struct arrival *arrival)
{
    const struct channel_info *channel = &arrival->channel;
    const struct channel_key key = channel_whole_key_of(channel);
    uint64_t after = arrival->first_sequence - 1;
    after = after < channel->first_sequence ? channel->first_sequence - 1 : after;
    while (after < channel->last_sequence) {
        struct message_page *page = NULL;
        const int rc =
            chat_read_page(arrival->relay->dispatch->chat, &key, after, PAGE_MESSAGES_MAX, &page);
        if (rc != 0) {
            return rc;
        }
        for (size_t i = 0; i < page->count; i++) {
            const struct message *message = page->messages[i];
            struct bytes ids = message->mentions_size > 0 && stream_is_whole_message(message)
                                   ? message_mentions(message).user_ids
                                   : (struct bytes){0};
            for (struct bytes id; account_list_next(&ids, &id);) {
                struct bot *bot = find_served_id(arrival->relay, id);
                if (bot != NULL) {
                    open_lane(bot, channel, SLACK_LANE_MENTIONS, message->sequence,
                              message->sequence);
                }
            }
        }
        after = page->count > 0 ? page->last_sequence : UINT64_MAX;
        page_unref(page);
    }
    return 0;
}

static int take_item(struct relay *relay, const struct channel_news_item *item)
{
    struct arrival arrival = {.relay = relay, .first_sequence = item->first_sequence};
    int rc = ERR_TRIMMED;
    /* A trim may overtake the reading. */
    for (size_t tries = 0; rc == ERR_TRIMMED && tries < 3; tries++) {
        rc = chat_find_recorded_channel(relay->dispatch->chat, item->stored_id, &arrival.channel);
        if (rc == 0 && tries == 0) {
            open_for_members(&arrival);
        }
        rc = rc == 0 ? open_for_mentions(&arrival) : rc;
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

static void open_members(struct bot *bot)
{
    static const struct channel_info no_channel;
    check(bot, cursors_open(bot, &no_channel, SLACK_LANE_MEMBERS, bot->relay->last_change, 0));
}

static void take_member_changes(struct relay *relay)
{
    const uint64_t index = chat_applied(relay->dispatch->chat);
    struct slack_change_number last;
    if (index == relay->last_change_index ||
        CHAT_READ(relay->dispatch->chat, NULL, &last, slack_last_change_record) != 0) {
        return;
    }
    relay->last_change_index = index;
    if (last.number == relay->last_change) {
        return;
    }
    relay->last_change = last.number;
    RELAY_EACH_BOT (relay, bot) {
        if (bot->has_lease) {
            open_members(bot);
        }
    }
}

void arrivals_take(struct relay *relay)
{
    take_member_changes(relay);
    SCOPED(buf) list = {};
    bool is_whole = chat_take_activity(relay->dispatch->chat, &list);
    struct channel_news_item item;
    for (struct bytes rest = buf_bytes(&list); is_whole && channel_news_next(&rest, &item);) {
        is_whole = take_item(relay, &item) == 0;
    }
    if (!is_whole) {
        RELAY_EACH_BOT (relay, bot) {
            bot->survey.is_needed = bot->has_lease;
        }
    }
}

/* ---- surveys ---- */

static void survey_channel(struct bot *bot, struct bytes stored_id)
{
    struct channel_info channel;
    int64_t last_ms = 0;
    int rc = chat_find_recorded_channel(bot_chat(bot), stored_id, &channel);
    rc = rc == 0 ? chat_find_channel_time(bot_chat(bot), bytes_of_text(channel.id), &last_ms) : rc;
    check(bot, rc);
    if (rc == 0 && (uint64_t)last_ms >= bot->first_ms) {
        open_if_joined(bot, &channel, 1);
    }
}

/* Returns true if there may be more. */
static bool survey_channels(struct bot *bot, bool is_private)
{
    struct survey *survey = &bot->survey;
    const struct chat_reader reader = bot_reader(bot);
    const struct bytes after = bytes_of_text(survey->after_id);
    SCOPED(buf) ids = {};
    const int rc = is_private ? chat_list_private(bot_chat(bot), bot->subject, after,
                                                  (struct bytes){0}, SURVEYED_AT_ONCE, &ids)
                              : chat_list_joined(bot_chat(bot), &reader, after, (struct bytes){0},
                                                 SURVEYED_AT_ONCE, &ids);
    check(bot, rc);
    size_t count = 0;
    struct bytes rest = buf_bytes(&ids);
    for (struct bytes id; rc == 0 && account_list_next(&rest, &id); count++) {
        struct private_id memory;
        survey_channel(bot, is_private ? conversation_mark_id(id, &memory) : id);
        (void)snprintf(survey->after_id, sizeof(survey->after_id), "%s", (const char *)id.data);
    }
    return count > 0;
}

struct inbox_slice {
    struct bot *bot;
    uint64_t life; /* of the previous item */
    size_t count;
};

/* The newest come first. Errors: ERR_CLOSED (the rest is too old). */
static int survey_item(void *context, struct bytes key, struct bytes stored_id)
{
    struct inbox_slice *slice = context;
    struct bot *bot = slice->bot;
    struct key_parts parts;
    if (!record_key_parse(&inbox_item_record, key, &parts) ||
        record_key_copy(key, &bot->survey.after_item) != 0) {
        return ERR_CORRUPT;
    }
    const bool is_old = parts.time_ms + SLACK_EVENT_MS < bot->relay->now_ms;
    bot->survey.old_count += is_old;
    if (parts.time_ms < bot->first_ms || bot->survey.old_count > OLD_ITEMS_MAX) {
        return ERR_CLOSED;
    }
    if (parts.life != slice->life) {
        struct channel_info channel;
        const int rc = chat_find_recorded_channel(bot_chat(bot), stored_id, &channel);
        check(bot, rc);
        if (rc == 0 && channel_info_life(&channel) == parts.life) {
            /* A streamed answer has its item at its start, and its event at its end. */
            const bool may_end_later = !is_old && chat_may_have_streams(bot_chat(bot));
            open_lane(bot, &channel, SLACK_LANE_MENTIONS,
                      may_end_later ? channel.last_sequence : parts.sequence, 1);
        }
    }
    slice->life = parts.life;
    slice->count++;
    return 0;
}

static bool survey_inbox(struct bot *bot)
{
    struct inbox_slice slice = {.bot = bot};
    const int rc = chat_walk_records(bot_chat(bot), &bot->survey.after_item,
                                     RECORD_PREFIX(inbox_item_record, &bot->key),
                                     (size_t)4 * SURVEYED_AT_ONCE, survey_item, &slice);
    check(bot, rc == ERR_CLOSED ? 0 : rc);
    return rc == 0 && slice.count > 0;
}

void survey_begin(struct bot *bot)
{
    if (bot->survey.is_needed && bot->survey.stage == SURVEY_NONE) {
        bot->survey = (struct survey){.stage = SURVEY_PUBLIC};
        open_members(bot);
        bot_make_busy(bot);
    }
}

void survey_continue(struct bot *bot)
{
    struct survey *survey = &bot->survey;
    const bool has_more = survey->stage == SURVEY_INBOX
                              ? survey_inbox(bot)
                              : survey_channels(bot, survey->stage == SURVEY_PRIVATE);
    if (!has_more) {
        survey->after_id[0] = '\0';
        survey->stage = survey->stage == SURVEY_INBOX ? SURVEY_NONE : survey->stage + 1;
    }
}
