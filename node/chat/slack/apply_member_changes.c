/* Appends to the list of members.h. */
#include "chat/apply_record_access.h"
#include "chat/channels/apply_access.h"
#include "chat/slack/members.h"

#define CHANGES_OF_COMMAND_BITS 16 /* no command makes more */

/* Only some commands have their sender's id. An account's token names it too. */
static struct bytes find_inviter(struct record_access *records, const struct command *command)
{
    struct account_token token;
    if (command->kind == COMMAND_ADD_MEMBERS) {
        return command->author_id;
    }
    const bool is_addition = command->kind == COMMAND_CHANGE_JOINS ||
                             command->kind == COMMAND_CREATE_PRIVATE ||
                             command->kind == COMMAND_MAKE_PRIVATE;
    return is_addition && records_get_token(records, command->guard.token, &token)
               ? token.owner
               : (struct bytes){0};
}

/* Returns 0 while no bot has connected. After a salvage, the numbers go on beyond all positions. */
static uint64_t take_number(struct record_access *records)
{
    struct slack_change_number last = {apply_index(records->chat) << CHANGES_OF_COMMAND_BITS};
    struct record_key lease = {0};
    if (!RECORDS_FIND(records, &last, slack_last_change_record) &&
        !records_next(records, RECORD_PREFIX(slack_lease_record), &lease, NULL)) {
        return 0;
    }
    last.number++;
    RECORDS_PUT(records, &last, slack_last_change_record);
    const struct record_key oldest =
        RECORD_KEY(slack_member_change_record, last.number - SLACK_MEMBER_CHANGES_MAX);
    if (records_get(records, oldest).size > 0) {
        records_put(records, oldest, (struct bytes){0});
    }
    return last.number;
}

/* Adds the time and the inviter. Returns the change's number, or 0 while there is no list. An
 * import takes a number, but is not listed. */
static uint64_t append(struct record_access *records, struct slack_member_change change)
{
    const struct applier *applier = &records->chat->applier;
    if (applier->working.command_format < SLACK_MEMBERS_FORMAT ||
        (change.user_id.size == 0 && change.kind <= SLACK_CHANGE_JOINED)) {
        return 0;
    }
    const uint64_t number = take_number(records);
    if (number == 0 || applier->command->kind == COMMAND_IMPORT_CHANNEL) {
        return number;
    }
    if (change.kind == SLACK_CHANGE_JOINED) {
        const struct bytes inviter = find_inviter(records, applier->command);
        change.inviter_id = bytes_equal(inviter, change.user_id) ? (struct bytes){0} : inviter;
    }
    change.time_ms = (uint64_t)applier->command->timestamp_ms;
    RECORDS_PUT(records, &change, slack_member_change_record, number);
    return number;
}

void slack_note_member(struct record_access *records, uint64_t life, struct bytes stored_id,
                       struct bytes user_id, bool has_joined)
{
    const struct slack_member_change change = {
        .life = life,
        .stored_id = stored_id,
        .user_id = user_id,
        .kind = has_joined ? SLACK_CHANGE_JOINED : SLACK_CHANGE_LEFT,
    };
    const struct slack_change_number taken = {append(records, change)};
    if (taken.number == 0) {
        return;
    }
    const struct reader_key bot = reader_key_of(user_id);
    if (records_get(records, RECORD_KEY(slack_lease_record, &bot)).size > 0) {
        RECORDS_PUT(records, has_joined ? &taken : NULL, slack_bot_join_record, life, &bot);
    }
}

void slack_note_move(struct record_access *records, uint64_t life, struct bytes stored_id,
                     struct bytes user_id)
{
    const struct slack_member_change change = {
        .life = life, .stored_id = stored_id, .user_id = user_id, .kind = SLACK_CHANGE_MOVED};
    const struct reader_key bot = reader_key_of(user_id);
    if (records_get(records, RECORD_KEY(slack_lease_record, &bot)).size > 0) {
        (void)append(records, change);
    }
}

void slack_note_new_channel(struct record_access *records, uint64_t life, struct bytes id,
                            struct bytes creator_id)
{
    const struct slack_member_change change = {
        .life = life, .stored_id = id, .user_id = creator_id, .kind = SLACK_CHANGE_NEW_CHANNEL};
    (void)append(records, change);
}

void slack_note_channel_in(struct record_access *records, const struct overlay_channel *channel,
                           enum slack_change_kind kind)
{
    struct slack_member_change change = {
        .life = apply_life_of(channel), .stored_id = channel_id(channel), .kind = kind};
    struct account_token token;
    if (records->chat->applier.working.command_format < SLACK_MEMBERS_FORMAT) {
        return;
    }
    if (records_get_token(records, records->chat->applier.command->guard.token, &token)) {
        change.user_id = token.owner;
    }
    (void)append(records, change);
}

int slack_note_channel(struct chat *chat, struct overlay_channel *channel,
                       enum slack_change_kind kind)
{
    struct record_access records = {.chat = chat};
    channel->pins++;
    slack_note_channel_in(&records, channel, kind);
    channel->pins--;
    return records_finish(&records);
}

/* Apps greet a new person. So one who was imported is new only when they claim their account. */
void slack_note_account(struct record_access *records, const struct account *before,
                        const struct account *after)
{
    const uint64_t ungreeted = ACCOUNT_IS_BOT | ACCOUNT_IS_UNCLAIMED | ACCOUNT_IS_DISABLED;
    const uint64_t shown = ACCOUNT_IS_DISABLED | ACCOUNT_IS_GUEST;
    const bool is_created = before->id.size == 0;
    const bool was_absent = is_created || (before->flags & ACCOUNT_IS_UNCLAIMED) != 0;
    const bool is_new_person = was_absent && (after->flags & ungreeted) == 0;
    const bool has_changed = !bytes_equal(before->name, after->name) ||
                             !bytes_equal(before->avatar_version, after->avatar_version) ||
                             ((before->flags ^ after->flags) & shown) != 0;
    if ((is_created || is_new_person || has_changed) && !account_is_end_user(after)) {
        const struct slack_member_change change = {.user_id = after->id,
                                                   .kind = is_new_person ? SLACK_CHANGE_NEW_PERSON
                                                                         : SLACK_CHANGE_ACCOUNT};
        (void)append(records, change);
    }
}
