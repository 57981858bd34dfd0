/* What a caller's roles say about managing a channel. */
#include "dispatch/access/claims.h"

#include "chat/policy/policy.h"
#include "chat/policy/policy_queries.h"

static uint64_t public_claims(const struct auth_rules *rules, const struct principal *principal,
                              struct bytes id)
{
    return (auth_authorize(rules, principal, AUTH_MANAGE, id) == AUTH_ALLOWED ? CLAIM_MANAGE : 0) |
           (auth_authorize(rules, principal, AUTH_CREATE, id) == AUTH_ALLOWED ? CLAIM_CREATE : 0);
}

uint64_t claims_of_view(const struct access_view *view, struct bytes channel_id)
{
    if (view == NULL) {
        return CLAIM_MANAGE;
    }
    if (view->principal == NULL) {
        return 0;
    }
    const uint32_t rights = auth_cluster_rights(view->rules, view->principal);
    return public_claims(view->rules, view->principal, channel_id) |
           ((rights & AUTH_PRIVATE_MANAGE) != 0 ? REACH_MANAGE : 0) |
           ((rights & AUTH_PRIVATE_ACCESS) != 0 ? REACH_ACCESS : 0);
}

static uint64_t claims_of_caller(const struct work *work, struct bytes channel_id)
{
    struct access_view view;
    const bool is_limited =
        access_open_view(work->dispatch, &work->call->caller, AUTH_MANAGE, &view);
    const uint64_t claims = claims_of_view(is_limited ? &view : NULL, channel_id);
    access_close_view(&view);
    return claims;
}

uint64_t claims_prepare(struct work *work, struct bytes channel_id, struct command *command)
{
    struct command target = {.channel_id = channel_id};
    reach_prepare(work, &target);
    work_name_sender(work, command);
    return (claims_of_caller(work, channel_id) & ~(uint64_t)CLAIMS_REACH) | target.reach;
}

void claims_state(struct work *work, struct command *command)
{
    if (!chat_may_have_policies(work->dispatch->chat)) {
        work->may_lack_claims = true;
        return;
    }
    const uint64_t claims = claims_of_caller(work, command->channel_id);
    command->claims = SENDER_IS_STATED | ((claims & CLAIM_MANAGE) != 0 ? SENDER_HAS_MANAGE : 0) |
                      ((claims & CLAIM_CREATE) != 0 ? SENDER_HAS_CREATE : 0);
    work_name_sender(work, command);
}

enum node_outcome trial_check_claims(const struct trial *trial, struct bytes channel_id,
                                     uint64_t claims)
{
    const struct command target = {.channel_id = channel_id,
                                   .reach = (uint8_t)(claims & CLAIMS_REACH)};
    const enum node_outcome outcome = trial_check_channel(trial, &target);
    const uint64_t granted =
        CLAIMS_REACH | public_claims(trial->rules, trial->principal, channel_id);
    return outcome == NODE_OK && (claims & ~granted) != 0 ? NODE_FORBIDDEN : outcome;
}
