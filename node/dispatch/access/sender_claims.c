/* Turns a caller's roles into claims, and compares claims with the leader's roles. */
#include "dispatch/access/sender_claims.h"

#include "base/errors.h"
#include "chat/attention/additions.h"
#include "chat/channel_names/name_queries.h"
#include "chat/policy/policy_queries.h"

#include <string.h>

#define GRANTS_OF_OUTSIDERS (GRANT_PRIVATE_MANAGE | GRANT_PRIVATE_ACCESS)

static bool is_public(struct chat *chat, struct bytes id)
{
    struct channel_info channel;
    return chat_find_channel(chat, id, &channel) == 0;
}

bool sender_has_no_channel(struct dispatch *dispatch, struct principal *sender,
                           struct claims claims)
{
    if (!claims.is_not_public || (claims.grants & GRANTS_OF_OUTSIDERS) != 0 ||
        atomic_load_explicit(&sender->standing.has_been_member, memory_order_relaxed)) {
        return false;
    }
    const int rc = chat_find_past_member(dispatch->chat, sender->standing.key);
    atomic_store(&sender->standing.has_been_member, rc == 0);
    return rc == ERR_NOT_FOUND;
}

/* A new leader may not yet have applied what its predecessor has acknowledged. Until then it leaves
 * membership to apply. */
static bool is_current_leader(struct dispatch *dispatch)
{
    struct node_status node;
    node_get_status(dispatch->node, &node);
    struct store_meta meta;
    chat_get_meta(dispatch->chat, &meta);
    return node.raft.role == RAFT_LEADER && node.raft.is_ready &&
           (node.applied_index >= node.raft.commit_index || meta.applied_term == node.raft.term);
}

/* ---- the node that has the caller ---- */

void work_name_sender(const struct work *work, struct command *command)
{
    const struct principal *caller = work->call->caller.principal;
    if (caller != NULL) {
        memcpy(command->guard.subject, caller->standing.key, sizeof(command->guard.subject));
    }
}

/* A follower leaves it to the leader: waiting here would let the caller's next command overtake. */
static bool may_know_members(const struct work *work)
{
    return work->tries > 0 || is_current_leader(work->dispatch);
}

static bool may_be_private(const struct work *work, struct bytes id)
{
    return work->call->caller.principal != NULL && access_is_deferred(work->call->method, id);
}

/* Without `manage`, a command is a creator's only if the public channel is known. */
static bool may_be_public(const struct work *work, const struct command *command,
                          struct claims claims)
{
    return (claims.grants & work->call->method->right) != 0 &&
           (!claims.names_other || (claims.grants & GRANT_SEND_AS) != 0) &&
           (!claims_cover_managing(command) || (claims.grants & GRANT_MANAGE) != 0 ||
            is_public(work->dispatch->chat, command->channel_id));
}

static uint32_t find_grants(const struct work *work, struct access_view *view, struct bytes id)
{
    if (work->admission_rules != NULL) {
        return channel_access_grants(work->admission_rules, work->call->caller.principal, id);
    }
    if (view->rules == NULL) {
        (void)access_open_view(work->dispatch, &work->call->caller, AUTH_READ, view);
    }
    return channel_access_describe(view, id).grants;
}

static struct claims gather(struct work *work, struct access_view *view,
                            const struct command *command)
{
    struct principal *caller = work->call->caller.principal;
    struct chat *chat = work->dispatch->chat;
    struct claims claims = {.grants = find_grants(work, view, command->channel_id)};
    if (!may_be_private(work, command->channel_id)) {
        return claims;
    }
    claims.names_other = command->author_id.size > 0 &&
                         !bytes_equal(command->author_id, bytes_of_text(caller->subject));
    claims.is_not_public = !may_be_public(work, command, claims);
    /* An id is never both. */
    claims.may_be_private = claims.is_not_public || chat_has_conversations(chat) ||
                            !is_public(chat, command->channel_id);
    work->is_privileged |= claims.may_be_private && (claims.grants & GRANTS_OF_OUTSIDERS) != 0;
    work->is_stranger =
        work->is_stranger ||
        (sender_has_no_channel(work->dispatch, caller, claims) && may_know_members(work) &&
         sender_has_no_channel(work->dispatch, caller, claims)); /* it may just have caught up */
    return claims;
}

static bool approves_names(const struct work *work)
{
    const struct dispatch_caller *caller = &work->call->caller;
    return caller->principal != NULL &&
           access_is_granted(work->dispatch, caller, AUTH_USERS, (struct bytes){0});
}

static enum adder describe_adder(const struct work *work)
{
    const struct principal *caller = work->call->caller.principal;
    if (caller == NULL) {
        return ADDER_IS_UNSTATED;
    }
    if (work_is_granted(work, AUTH_PRIVATE_MANAGE) || work_is_granted(work, AUTH_PRIVATE_ACCESS)) {
        return ADDER_IS_EXEMPT;
    }
    return caller->kind == PRINCIPAL_TOKEN ? ADDER_HAS_JWT : ADDER_IS_UNSTATED;
}

void sender_claims_write(struct work *work, struct access_view *view, struct command *command)
{
    const bool may_be_restricted = claims_cover_policy(command);
    const bool is_for_policy = may_be_restricted && chat_may_have_policies(work->dispatch->chat);
    command->is_by_admin = claims_cover_naming(command) && approves_names(work);
    command->adder = claims_cover_adding(command) ? (uint8_t)describe_adder(work) : 0;
    work->may_lack_claims |= may_be_restricted && !is_for_policy;
    if (!is_for_policy && !claims_cover_moderating(command) && !claims_cover_managing(command) &&
        !may_be_private(work, command->channel_id)) {
        return;
    }
    struct claims claims = gather(work, view, command);
    claims.is_for_policy = is_for_policy;
    claims_write(claims, command);
    if (claims.may_be_private || is_for_policy || command->is_creator_only) {
        work_name_sender(work, command);
    }
}

struct claims sender_claims_on(struct work *work, struct bytes channel_id)
{
    struct access_view view = {0};
    const struct claims claims = gather(work, &view, &(struct command){.channel_id = channel_id});
    access_close_view(&view);
    return claims;
}

void sender_claims_write_found(struct work *work, const struct channel_info *channel,
                               struct command *command)
{
    if (channel_is_private(channel)) {
        const uint32_t grants = channel->is_member ? 0 : GRANT_PRIVATE_ACCESS;
        work->is_privileged |= !channel->is_member;
        claims_write((struct claims){grants, .may_be_private = true, .is_not_public = true},
                     command);
    }
    work_name_sender(work, command);
}

struct claims sender_claims_to_read(const struct auth_rules *rules,
                                    const struct principal *principal, struct bytes channel_id)
{
    const uint32_t grants = channel_access_grants(rules, principal, channel_id);
    return (struct claims){grants & GRANT_PRIVATE_ACCESS, .may_be_private = true,
                           .is_not_public = (grants & GRANT_READ) == 0};
}

/* ---- the leader ---- */

/* Every send states its sender's roles. While two nodes' roles differ, only those fail for which
 * that matters. */
static uint32_t find_unused(struct chat *chat, struct bytes id, struct claims claims)
{
    return claims.is_for_policy && !chat_has_policy(chat, id) ? GRANT_MANAGE | GRANT_CREATE : 0;
}

/* Membership is for apply to decide. */
enum node_outcome leader_check_claims(const struct leader_check *leader, struct bytes channel_id,
                                      struct claims claims)
{
    const struct dispatch_method *method = leader->method;
    const uint32_t needed =
        (claims.may_be_private ? 0 : channel_action_grants(method->row->action)) |
        (claims.names_other ? GRANT_SEND_AS : 0);
    const uint32_t lacking = (claims.grants | needed) &
                             ~channel_access_grants(leader->rules, leader->principal, channel_id);
    if ((lacking & GRANTS_OF_OUTSIDERS) != 0 ||
        (sender_has_no_channel(leader->dispatch, leader->principal, claims) &&
         is_current_leader(leader->dispatch))) {
        return NODE_FORBIDDEN;
    }
    if (claims.is_not_public) {
        return NODE_OK;
    }
    const enum auth_decision decision =
        auth_authorize(leader->rules, leader->principal, method->right, channel_id);
    if (decision != AUTH_ALLOWED) {
        return decision == AUTH_HIDDEN ? NODE_HIDDEN : NODE_FORBIDDEN;
    }
    return lacking == 0 || (lacking & ~find_unused(leader->dispatch->chat, channel_id, claims)) == 0
               ? NODE_OK
               : NODE_FORBIDDEN;
}

bool leader_check_adder(const struct leader_check *leader, const struct command *command)
{
    return command->adder != ADDER_IS_EXEMPT ||
           (auth_cluster_rights(leader->rules, leader->principal) &
            (AUTH_PRIVATE_MANAGE | AUTH_PRIVATE_ACCESS)) != 0;
}
