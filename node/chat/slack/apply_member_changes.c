/* Appends to the list of members.h. */
#include "chat/apply_record_access.h"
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

void slack_note_member(struct record_access *records, uint64_t life, struct bytes stored_id,
                       struct bytes user_id, bool has_joined)
{
    const struct applier *applier = &records->chat->applier;
    if (applier->working.command_format < SLACK_MEMBERS_FORMAT || user_id.size == 0) {
        return;
    }
    const struct slack_change_number taken = {take_number(records)};
    if (taken.number == 0) {
        return;
    }
    const struct reader_key bot = reader_key_of(user_id);
    if (records_get(records, RECORD_KEY(slack_lease_record, &bot)).size > 0) {
        RECORDS_PUT(records, has_joined ? &taken : NULL, slack_bot_join_record, life, &bot);
    }
    if (applier->command->kind == COMMAND_IMPORT_CHANNEL) {
        return;
    }
    const struct bytes inviter = has_joined ? find_inviter(records, applier->command) : user_id;
    const struct slack_member_change change = {
        .time_ms = (uint64_t)applier->command->timestamp_ms,
        .life = life,
        .stored_id = stored_id,
        .user_id = user_id,
        .inviter_id = bytes_equal(inviter, user_id) ? (struct bytes){0} : inviter,
        .has_joined = has_joined,
    };
    RECORDS_PUT(records, &change, slack_member_change_record, taken.number);
}
