/* The records of Socket Mode. */
#include "chat/command.h"
#include "chat/records/record_type.h"
#include "chat/slack/members.h"
#include "chat/slack/slack.h"

static const struct record_field lease_fields[] = {
    RECORD_NUMBER(slack_lease, first_ms),
    RECORD_NUMBER(slack_lease, acquired_ms),
    RECORD_NUMBER(slack_lease, holder),
    RECORD_FIELD(slack_lease, node_id, SLACK_NODE_ID_BYTES_MAX, MEANS_TEXT),
};

const struct record_type slack_lease_record = {
    .name = "lease of a Slack bot",
    .format = 11,
    .key = {KEY_TAG("Sl"), KEY_READER},
    .value = {VALUE_STRUCT(slack_lease, lease_fields)},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out; the bot gets no events from before its next connection",
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

static const struct record_field position_fields[] = {
    RECORD_NUMBER(slack_position, sequence),
    RECORD_BYTES(slack_position, unacknowledged, SLACK_LIST_BYTES_MAX),
};

static bool is_position(const void *value)
{
    return slack_position_is_valid(value);
}

const struct record_type slack_position_record = {
    .name = "position of a Slack bot",
    .format = 11,
    .key = {KEY_TAG("Sp"), KEY_LIFE, KEY_READER, KEY_NUMBER("lane", 1)},
    .value = {VALUE_STRUCT(slack_position, position_fields), .is_valid = is_position},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out; the bot gets the channel's events of the last day again",
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_REMOVED,
    .on_restore = RESTORE_KEEPS,
};

static const struct record_field reaction_fields[] = {
    RECORD_NUMBER(slack_removed_reaction, time_ms),
    RECORD_NUMBER(slack_removed_reaction, target),
    RECORD_INTERNAL(slack_removed_reaction, stored_id, COMMAND_ID_BYTES_MAX),
    RECORD_FIELD(slack_removed_reaction, text, COMMAND_REACTION_BYTES_MAX, MEANS_TEXT),
};

const struct record_type slack_removed_reaction_record = {
    .name = "removed reaction, for Slack bots",
    .format = 11,
    .key = {KEY_TAG("Sr"), KEY_LIFE, KEY_SEQUENCE, KEY_READER},
    .value = {VALUE_STRUCT(slack_removed_reaction, reaction_fields)},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out; bots that have not had its reaction_removed do not get it",
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_REMOVED,
    .on_restore = RESTORE_KEEPS,
};

static const struct record_field change_fields[] = {
    RECORD_NUMBER(slack_member_change, time_ms),
    RECORD_NUMBER(slack_member_change, life),
    RECORD_INTERNAL(slack_member_change, stored_id, COMMAND_ID_BYTES_MAX),
    RECORD_FIELD(slack_member_change, user_id, COMMAND_ID_BYTES_MAX, MEANS_USER_ID),
    RECORD_FIELD(slack_member_change, inviter_id, COMMAND_ID_BYTES_MAX, MEANS_USER_ID),
    RECORD_NUMBER(slack_member_change, kind),
};

const struct record_type slack_member_change_record = {
    .name = "change of members, for Slack bots",
    .format = SLACK_MEMBERS_FORMAT,
    .key = {KEY_TAG("Sm"), KEY_SEQUENCE},
    .value = {VALUE_STRUCT(slack_member_change, change_fields)},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out; bots that have not had its event do not get it",
    .on_erasure = POLICY_KEPT("it has only ids, and goes after a day"),
    .on_channel_deletion = POLICY_KEPT("it has only ids, and goes after a day"),
    .on_restore = RESTORE_KEEPS,
};

static const struct record_field number_fields[] = {RECORD_NUMBER(slack_change_number, number)};

const struct record_type slack_last_change_record = {
    .name = "last change of members",
    .format = SLACK_MEMBERS_FORMAT,
    .key = {KEY_TAG("Sn")},
    .value = {VALUE_STRUCT(slack_change_number, number_fields)},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out; the next change of members writes it again",
    .on_erasure = POLICY_UNRELATED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

const struct record_type slack_bot_join_record = {
    .name = "join of a Slack bot",
    .format = SLACK_MEMBERS_FORMAT,
    .key = {KEY_TAG("Sj"), KEY_LIFE, KEY_READER},
    .value = {VALUE_STRUCT(slack_change_number, number_fields)},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out; the bot may learn who joined or left shortly before it came",
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_REMOVED,
    .on_restore = RESTORE_KEEPS,
};

const struct record_type slack_member_position_record = {
    .name = "position of a Slack bot among changes of members",
    .format = SLACK_MEMBERS_FORMAT,
    .key = {KEY_TAG("Sq"), KEY_READER},
    .value = {VALUE_STRUCT(slack_position, position_fields), .is_valid = is_position},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out; the bot gets the last day's events about members again",
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

const struct record_type *const slack_records[] = {
    &slack_lease_record,
    &slack_position_record,
    &slack_removed_reaction_record,
    &slack_member_change_record,
    &slack_last_change_record,
    &slack_bot_join_record,
    &slack_member_position_record,
    NULL,
};
