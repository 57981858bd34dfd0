/* Leases, positions and removed reactions. */
#include "chat/slack/apply_slack.h"

#include "chat/apply_record_access.h"
#include "chat/channels/apply_access.h"
#include "chat/make_private/apply_former_ids.h"
#include "chat/slack/members.h"
#include "chat/slack/slack.h"

static void acquire(struct record_access *records, const struct slack_item *item,
                    const struct reader_key *bot, struct slack_lease lease)
{
    if (lease.holder == item->previous) {
        lease.first_ms = lease.holder == 0 ? records->now_ms : lease.first_ms;
        lease.acquired_ms = records->now_ms;
        lease.holder = item->holder;
        lease.node_id = item->node_id;
        RECORDS_PUT(records, &lease, slack_lease_record, bot);
    }
}

/* A command whose outcome was unknown may be applied after its successor, and must not undo it. */
static bool is_behind(const struct slack_position *next, const struct slack_position *stored)
{
    return next->sequence < stored->sequence ||
           (next->sequence == stored->sequence &&
            slack_list_count(next->unacknowledged) >= slack_list_count(stored->unacknowledged));
}

static void advance(struct record_access *records, const struct slack_item *item,
                    const struct reader_key *bot)
{
    struct overlay_channel *channel = NULL;
    const int rc = apply_find_recorded_channel(records->chat, item->stored_id, &channel);
    records_fail(records, rc == ERR_NOT_FOUND ? 0 : rc);
    if (rc != 0 || apply_life_of(channel) != item->life ||
        item->sequence > channel->state.last_sequence) {
        return;
    }
    const struct slack_position next = {item->sequence, item->unacknowledged};
    struct slack_position stored;
    RECORDS_GET(records, &stored, slack_position_record, item->life, bot, item->lane);
    if (!is_behind(&next, &stored)) {
        RECORDS_PUT(records, &next, slack_position_record, item->life, bot, item->lane);
    }
}

static void advance_members(struct record_access *records, const struct slack_item *item,
                            const struct reader_key *bot)
{
    const struct slack_position next = {item->sequence, item->unacknowledged};
    struct slack_position stored;
    struct slack_change_number last;
    RECORDS_GET(records, &stored, slack_member_position_record, bot);
    RECORDS_GET(records, &last, slack_last_change_record);
    if (item->sequence <= last.number && !is_behind(&next, &stored)) {
        RECORDS_PUT(records, &next, slack_member_position_record, bot);
    }
}

static bool has_later_lane(const struct chat *chat, struct bytes items)
{
    for (struct slack_item item; chat->applier.working.command_format < SLACK_MEMBERS_FORMAT &&
                                 slack_items_next(&items, &item);) {
        if (item.operation == SLACK_ADVANCE && item.lane == SLACK_LANE_MEMBERS) {
            return true;
        }
    }
    return false;
}

static void apply_item(struct record_access *records, const struct slack_item *item)
{
    const struct reader_key bot = reader_key_of(item->bot_id);
    struct account account;
    struct slack_lease lease;
    if (!records_get_account(records, item->bot_id, &account) ||
        (account.flags & (ACCOUNT_IS_BOT | ACCOUNT_IS_ERASED)) != ACCOUNT_IS_BOT) {
        return;
    }
    RECORDS_GET(records, &lease, slack_lease_record, &bot);
    if (item->operation == SLACK_ACQUIRE) {
        acquire(records, item, &bot, lease);
    } else if (lease.holder == item->holder) {
        (item->lane == SLACK_LANE_MEMBERS ? advance_members : advance)(records, item, &bot);
    }
}

int apply_slack(struct chat *chat, const struct command *command, struct command_result *out)
{
    struct bytes items = command->value;
    if (slack_items_count(items) == 0 || has_later_lane(chat, items)) {
        out->outcome = COMMAND_REFUSED;
        return 0;
    }
    struct record_access records = {
        .chat = chat, .index = apply_index(chat), .now_ms = (uint64_t)command->timestamp_ms};
    for (struct slack_item item; records.rc == 0 && slack_items_next(&items, &item);) {
        apply_item(&records, &item);
    }
    out->sequence = records.index;
    return records_finish(&records);
}

int slack_note_deletion(struct chat *chat, const struct overlay_channel *channel,
                        const struct command *deletion, const struct message *target)
{
    const bool is_reaction = target->kind == MESSAGE_REACTION;
    const bool is_no_event = !is_reaction && (target->is_deleted || message_is_aside(target));
    if (!(is_no_event || (is_reaction && !target->is_deleted)) ||
        chat->applier.working.command_format < COMMAND_TEAM_FORMAT) {
        return 0;
    }
    struct record_access records = {.chat = chat, .now_ms = (uint64_t)deletion->timestamp_ms};
    struct record_key lease = {0};
    const struct reader_key author =
        is_reaction ? reader_key_of(message_author_id(target)) : (struct reader_key){0};
    if (records_next(&records, RECORD_PREFIX(slack_lease_record), &lease, NULL) &&
        !(is_reaction && records_is_erased(&records, message_author_id(target)))) {
        const struct slack_removed_reaction removed = {.time_ms = records.now_ms,
                                                       .target = target->sequence,
                                                       .stored_id = channel_id(channel),
                                                       .text = is_reaction ? message_payload(target)
                                                                           : (struct bytes){0}};
        RECORDS_PUT(&records, &removed, slack_removed_reaction_record, apply_life_of(channel),
                    channel->state.last_sequence + 1, &author);
    }
    return records_finish(&records);
}
