/* The leader's checks of the commands of `channels`, and the statuses of their refusals. */
#include "chat/channels/conversation.h"
#include "dispatch/access/adding.h"
#include "dispatch/access/apps.h"
#include "dispatch/command_rows.h"

/* An app may open direct channels, and create no others. */
static enum node_outcome check_creation(const struct leader_check *leader,
                                        const struct command *command)
{
    const enum node_outcome outcome = leader_check_target(leader, command);
    return outcome != NODE_OK && (command->flags & CONVERSATION_IS_DIRECT) != 0 &&
                   command->reach == 0 &&
                   access_admits_app(leader->dispatch, leader->rules, leader->principal,
                                     leader->method)
               ? NODE_OK
               : outcome;
}

/* TRIM_CHANNELS has no rule: only the leader proposes it. */
const struct command_rule channels_rules[] = {
    {COMMAND_CREATE_CHANNEL, .check = leader_check_target},
    {COMMAND_UPDATE_CHANNEL, .check = leader_check_target},
    {COMMAND_PURGE_CHANNEL, .check = leader_check_target},
    {COMMAND_DELETE_CHANNEL, .check = leader_check_target},
    {COMMAND_CREATE_PRIVATE, .check = check_creation},
    {COMMAND_ADD_MEMBERS, .check = adding_check_forwarded},
    {COMMAND_REMOVE_MEMBER, .check = leader_check_target},
    {COMMAND_SET_OWNER, .check = leader_check_target},
    {COMMAND_SET_TOPIC, .check = leader_check_target},
    {0},
};

const struct refusal_row channels_refusals[] = {
    {COMMAND_FORBIDDEN, DISPATCH_PERMISSION_DENIED, "FORBIDDEN",
     "only members may do this in a private channel; the permission "
     "conversations: [manage] does not allow reading or writing"},
    {COMMAND_AUTHOR_MISMATCH, DISPATCH_PERMISSION_DENIED, "AUTHOR_MISMATCH",
     "naming someone else in a private channel needs the "
     "permission conversations: [access]"},
    {COMMAND_OTHERS_HAVE_WRITTEN, DISPATCH_PERMISSION_DENIED, "FORBIDDEN",
     "a channel's creator may do this only while nobody else has written there, and it has at most "
     "4096 messages and 8 MiB: ask a holder of manage"},
    {COMMAND_NOT_PRIVATE, DISPATCH_FAILED_PRECONDITION, "NOT_PRIVATE",
     "a public channel has no owner: roles decide who may read and manage it"},
    {COMMAND_DIRECT_CHANNEL, DISPATCH_FAILED_PRECONDITION, "DIRECT_CHANNEL",
     "the members of a direct channel never change, and it has no owner"},
    {COMMAND_NOT_MEMBER, DISPATCH_FAILED_PRECONDITION, "NOT_MEMBER",
     "only a member can be the owner: add this user first"},
    {COMMAND_TOO_MANY_MEMBERS, DISPATCH_FAILED_PRECONDITION, "TOO_MANY_CHANNEL_MEMBERS",
     "members can be added to a channel until it has 10000"},
    {COMMAND_MEMBER_IS_GUEST, DISPATCH_FAILED_PRECONDITION, "MEMBER_IS_GUEST",
     "a guest cannot own a channel: choose another owner, or make the guest a member first"},
    {COMMAND_MEMBER_DISABLED, DISPATCH_FAILED_PRECONDITION, "MEMBER_DISABLED",
     "this member is disabled: choose an enabled one as the owner"},
    {0},
};
