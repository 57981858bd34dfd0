/* The tables of the service `scheduled`, and what its leader decides by the roles. */
#include "base/errors.h"
#include "chat/channels/conversation_queries.h"
#include "chat/scheduled/scheduled.h"
#include "dispatch/access/channel_access.h"
#include "dispatch/access/sender_claims.h"
#include "dispatch/command_rows.h"
#include "dispatch/handler.h"
#include "dispatch/login/account_status.h"
#include "dispatch/login/login.h"
#include "services/scheduled/scheduled.h"

#include <string.h>

extern const struct method_row scheduled_methods[];

int scheduled_find_claims(void *context, const struct scheduled *scheduled,
                          struct scheduled_claims *out)
{
    struct dispatch *dispatch = context;
    /* Without accounts or without this one, no role grants anything. */
    *out = (struct scheduled_claims){.is_forbidden = 1};
    if (!dispatch_has_accounts(dispatch)) {
        return 0;
    }
    struct auth_rules *rules = auth_acquire(dispatch->options.auth);
    struct principal *author = NULL;
    const enum auth_result result = account_status_find_subject(dispatch, rules, scheduled->user_id,
                                                                true, (struct bytes){0}, &author);
    if (result == AUTH_OK) {
        const struct bytes id = scheduled->channel_id;
        const enum auth_decision decision = auth_authorize(rules, author, AUTH_SEND, id);
        out->on_channel = claims_pack((struct claims){channel_access_grants(rules, author, id),
                                                      .may_be_private = true,
                                                      .is_not_public = decision != AUTH_ALLOWED});
        out->is_forbidden = decision == AUTH_FORBIDDEN;
        if (scheduled->about_channel_id.size > 0) {
            out->on_about_channel =
                claims_pack(sender_claims_to_read(rules, author, scheduled->about_channel_id));
        }
        principal_drop(author);
    }
    auth_release(rules);
    return result == AUTH_NO_MEMORY ? ERR_NOMEM : 0;
}

uint32_t scheduled_reminder_right(struct dispatch *dispatch, const struct principal *caller)
{
    const struct bytes people = {caller->subject, strlen(caller->subject) + 1};
    const bool may_send =
        dispatch_offers(dispatch, caller, dispatch_method(DISPATCH_SCHEDULE_MESSAGE)) ||
        chat_find_direct(dispatch->chat, people) == 0;
    return may_send ? 0 : AUTH_PRIVATE_CREATE;
}

/* What it claims about a private answer counts only for the trial, and is decided anew later. */
static enum node_outcome check(const struct leader_check *leader, const struct command *command)
{
    struct scheduled_change change;
    if (scheduled_change_decode(command->value, &change) != 0) {
        return NODE_FORBIDDEN;
    }
    if (change.added.user_id.size == 0) {
        return leader->method->id == DISPATCH_CANCEL_SCHEDULED ? NODE_OK : NODE_FORBIDDEN;
    }
    if (leader->method->id != DISPATCH_SCHEDULE_MESSAGE ||
        !leader_check_is_caller(leader, change.added.user_id)) {
        return NODE_FORBIDDEN;
    }
    if (scheduled_is_reminder(&change.added)) {
        const uint32_t right = scheduled_reminder_right(leader->dispatch, leader->principal);
        return leader_check_has_rights(leader, right) ? NODE_OK : NODE_FORBIDDEN;
    }
    struct claims claims = claims_unpack(change.claims.on_channel);
    claims.is_for_policy = true;
    return leader_check_claims(leader, change.added.channel_id, claims);
}

static const struct command_rule command_rules[] = {{COMMAND_SCHEDULED, .check = check}, {0}};

static_assert(SCHEDULED_MAX == 100, "a text below says so");

static const struct refusal_row refusals[] = {
    {COMMAND_SCHEDULED_NOT_FOUND, DISPATCH_NOT_FOUND, "SCHEDULED_NOT_FOUND",
     "you have no such scheduled message: it may have been sent or cancelled"},
    {COMMAND_TOO_MANY_SCHEDULED, DISPATCH_RESOURCE_EXHAUSTED, "TOO_MANY_SCHEDULED",
     "an account has at most 100 scheduled messages and reminders, with failed ones: cancel some"},
    {COMMAND_INVALID_SEND_TIME, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD",
     "send_unix_ms must be in the future, and within a year"},
    {0},
};

const struct service scheduled_service = {
    .methods = {scheduled_methods},
    .rules = command_rules,
    .refusals = refusals,
};
