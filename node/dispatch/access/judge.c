/* Commands that a follower forwards: it names the caller, and the leader decides again by its own
 * rules. */
#include "base/errors.h"
#include "base/unconst.h"
#include "chat/accounts/account_queries.h"
#include "dispatch/access/events.h"
#include "dispatch/access/sender_claims.h"
#include "dispatch/command_rows.h"
#include "dispatch/dispatch_internal.h"
#include "dispatch/login/account_status.h"
#include "phalanx/consensus.pb-c.h"
#include "json/json.h"

#include <string.h>

void access_describe(struct dispatch *dispatch, const struct dispatch_caller *caller,
                     const struct dispatch_method *method, struct buf *out)
{
    const struct principal *principal = caller->principal;
    if (!access_is_on(dispatch) || (principal == NULL && !method->is_open)) {
        return;
    }
    Phalanx__Caller message = PHALANX__CALLER__INIT;
    if (principal != NULL) {
        message.subject = unconst(principal->subject);
        message.n_roles = principal->role_count;
        message.roles = unconst(principal->roles);
    }
    const char *alias = method->row->forwarded_as;
    message.method = unconst(alias != NULL ? alias : method->name);
    json_pack_protobuf(&message.base, out);
}

/* ---- the leader ---- */

enum node_outcome leader_check_channel(const struct leader_check *leader,
                                       const struct command *message)
{
    struct claims claims = claims_read(message);
    claims.names_other =
        message->author_id.size > 0 && !leader_check_is_caller(leader, message->author_id);
    return leader_check_claims(leader, message->channel_id, claims);
}

enum node_outcome leader_check_target(const struct leader_check *leader,
                                      const struct command *command)
{
    const uint32_t right = leader->method->right;
    if ((right & AUTH_KV_RIGHTS) == 0) {
        return leader_check_channel(leader, command);
    }
    return command->author_id.size == 0 && auth_authorize(leader->rules, leader->principal, right,
                                                          command->key) == AUTH_ALLOWED
               ? NODE_OK
               : NODE_FORBIDDEN;
}

bool leader_check_has_rights(const struct leader_check *leader, uint32_t rights)
{
    return (auth_cluster_rights(leader->rules, leader->principal) & rights) == rights;
}

bool leader_check_is_caller(const struct leader_check *leader, struct bytes user_id)
{
    return bytes_equal(user_id, bytes_of_text(leader->principal->subject));
}

const struct command_rule *command_rule_find(unsigned kind)
{
    for (size_t i = 0; services[i] != NULL; i++) {
        const struct command_rule *rule = services[i]->rules;
        for (; rule != NULL && rule->kind != 0; rule++) {
            if (rule->kind == kind) {
                return rule;
            }
        }
    }
    return NULL;
}

/* A follower adds no guard until it has applied the first account command, which may have been
 * about this caller. */
static bool lacks_guard(struct dispatch *dispatch, struct auth_rules *rules,
                        struct principal *principal, const struct command *command)
{
    struct principal *checked = NULL;
    if (command->guard.as_of != 0 || !chat_has_accounts(dispatch->chat)) {
        return false;
    }
    enum auth_result result = account_status_recheck(dispatch, rules, principal, &checked);
    principal_drop(checked);
    return result != AUTH_OK;
}

/* Returns NULL if the caller is not described, or not known here. */
static struct principal *read_caller(struct dispatch *dispatch, struct auth_rules *rules,
                                     const Phalanx__Caller *caller)
{
    struct bytes roles[AUTH_ROLES_MAX];
    struct principal *principal = NULL;
    if (caller->n_roles > AUTH_ROLES_MAX) {
        return NULL;
    }
    for (size_t i = 0; i < caller->n_roles; i++) {
        roles[i] = bytes_of_text(caller->roles[i]);
    }
    (void)auth_from_forward(rules, bytes_of_text(caller->subject), roles, caller->n_roles,
                            &principal);
    if (principal != NULL && account_status_find_forwarded(dispatch, rules, &principal) != 0) {
        principal_drop(principal);
        return NULL;
    }
    return principal;
}

/* A follower that still takes a former guest for one names no roles. After FORBIDDEN it catches up
 * and decides again. */
static bool may_lack_roles(const struct leader_check *leader, const struct command *command)
{
    return leader->principal != NULL && leader->principal->role_count == 0 &&
           command->guard.as_of != 0 &&
           !account_is_unchanged(chat_account_changes(leader->dispatch->chat),
                                 command->guard.subject, command->guard.as_of);
}

/* The follower may not have reloaded auth.accounts yet. A post to a hook has no credential of the
 * person for whom it acts. */
static bool is_restricted(const struct leader_check *leader, struct auth_rules *rules,
                          const struct command *command)
{
    if (leader->principal == NULL || leader->method->is_open) {
        return false;
    }
    struct principal found = {0};
    const int rc = account_status_restrict_guard(leader->dispatch, rules, leader->principal,
                                                 &command->guard, &found.standing);
    return rc != 0 || access_is_restricted(&found, leader->method);
}

/* A stream proposes nothing but its admin event. */
static bool may_propose(const struct dispatch_method *method, const struct command *command)
{
    const struct method_row *row = method->row;
    struct admin_event event = {0};
    return method->is_mutation ||
           (row->stream != NULL && row->event != NULL && row->event(command, &event));
}

static enum node_outcome judge(struct dispatch *dispatch, struct auth_rules *rules,
                               const Phalanx__Caller *caller, struct bytes encoded,
                               struct buf *event)
{
    struct command command;
    struct leader_check leader = {
        .dispatch = dispatch, .rules = rules, .method = dispatch_method_by_name(caller->method)};
    if (command_decode(encoded, &command) != 0) {
        return NODE_FORBIDDEN;
    }
    const struct command_rule *rule = command_rule_find(command.kind);
    if (rule == NULL) {
        return NODE_FORBIDDEN;
    }
    if (rule->needs_no_caller != NULL && rule->needs_no_caller(&command)) {
        return NODE_OK;
    }
    if (leader.method == NULL || !may_propose(leader.method, &command)) {
        return NODE_FORBIDDEN;
    }
    const struct dispatch_method *called = leader.method;
    if (leader.method->row->judged_as != NULL) {
        leader.method = dispatch_method_by_name(leader.method->row->judged_as);
    }
    leader.principal = read_caller(dispatch, rules, caller);
    bool is_known = leader.principal != NULL
                        ? !lacks_guard(dispatch, rules, leader.principal, &command)
                        : rule->is_open;
    enum node_outcome outcome = is_known && (rule->is_of_accounts || !leader.method->is_of_accounts)
                                    ? rule->check(&leader, &command)
                                    : NODE_FORBIDDEN;
    if (outcome == NODE_OK &&
        (access_is_restricted(leader.principal, called) ||
         is_restricted(&leader, rules, &command) || !leader_check_adder(&leader, &command) ||
         (command.is_by_admin && !leader_check_has_rights(&leader, AUTH_USERS)))) {
        outcome = NODE_FORBIDDEN;
    }
    if (outcome == NODE_OK) {
        events_describe(rules, leader.principal, called, &command, event);
    }
    if ((outcome == NODE_OK && principal_is_guest(leader.principal) &&
         method_refuses_guests(leader.method->row)) ||
        (outcome == NODE_HIDDEN && may_lack_roles(&leader, &command))) {
        outcome = NODE_FORBIDDEN;
    }
    principal_drop(leader.principal);
    return outcome;
}

enum node_outcome dispatch_judge(void *context, struct bytes caller, struct bytes command,
                                 struct buf *event)
{
    struct dispatch *dispatch = context;
    if (!access_is_on(dispatch)) {
        return NODE_OK;
    }
    /* An empty one has no method: a node with auth.mode off cannot speak for anybody. */
    Phalanx__Caller *message = phalanx__caller__unpack(NULL, caller.size, caller.data);
    if (message == NULL) {
        return NODE_FORBIDDEN;
    }
    struct auth_rules *rules = auth_acquire(dispatch->options.auth);
    enum node_outcome outcome =
        auth_is_required(rules) ? judge(dispatch, rules, message, command, event) : NODE_OK;
    auth_release(rules);
    phalanx__caller__free_unpacked(message, NULL);
    return outcome;
}
