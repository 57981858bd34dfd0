/* Accounts as the committed entries must leave them, and the checks of the nodes against that. */
#include "node_sim_accounts.h"

#include "base/check.h"
#include "base/errors.h"
#include "chat/accounts/account_queries.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- names ---- */

struct sim_hash sim_hash_of(unsigned token)
{
    struct sim_hash hash = {0};
    store_u64(hash.data, token);
    return hash;
}

struct bytes sim_role_list(unsigned roles)
{
    static const struct bytes lists[] = {
        [SIM_WRITER] = {"writer", sizeof("writer")},
        [SIM_ADMIN] = {"admin", sizeof("admin")},
        [SIM_WRITER | SIM_ADMIN] = {"writer\0admin", sizeof("writer\0admin")},
    };
    return lists[roles];
}

unsigned sim_roles_in(struct bytes list)
{
    return (account_list_has(list, bytes_of_text("writer")) ? SIM_WRITER : 0) |
           (account_list_has(list, bytes_of_text("admin")) ? SIM_ADMIN : 0);
}

/* The number after the first character. */
static unsigned number_in(struct bytes name)
{
    char text[16] = "";
    CHECK(name.size < sizeof(text));
    memcpy(text, name.data, name.size);
    return (unsigned)strtoul(text + 1, NULL, 10);
}

void sim_accounts_init_model(struct sim_accounts *accounts)
{
    for (unsigned i = 0; i < SIM_USERS; i++) {
        struct sim_user *user = &accounts->users[i];
        (void)snprintf(user->id, sizeof(user->id), "u%u", i);
        account_subject_key(bytes_of_text(user->id), user->key);
    }
    accounts->tokens[0] = (struct sim_token){
        .is_valid = true, .roles = SIM_WRITER | SIM_ADMIN, .uses = 1, .uses_left = 1};
}

/* ---- changes ---- */

static void end_tokens(struct sim_accounts *accounts, unsigned owner, unsigned kind)
{
    for (unsigned i = 1; i <= accounts->operation_count; i++) {
        struct sim_token *token = &accounts->tokens[i];
        if (token->kind == kind && token->owner == owner) {
            token->is_valid = false;
        }
    }
}

static bool is_last_admin(const struct sim_accounts *accounts, unsigned number)
{
    unsigned admins = 0;
    for (unsigned i = 0; i < SIM_USERS; i++) {
        const struct sim_user *user = &accounts->users[i];
        admins |= (user->roles & SIM_ADMIN) != 0 && !user->is_disabled ? 1u << i : 0;
    }
    return admins == 1u << number;
}

static enum command_outcome open_session(struct sim *sim, raft_index index,
                                         const struct account_change *change)
{
    struct sim_accounts *accounts = sim->accounts;
    unsigned owner = number_in(change->user_id);
    struct sim_user *user = &accounts->users[owner];
    struct sim_token *session = &accounts->tokens[load_u64(change->token.data)];
    if (session->is_valid) {
        return COMMAND_OK; /* proposed twice */
    }
    if (change->operation == ACCOUNT_REGISTER) {
        struct sim_token *invite = &accounts->tokens[load_u64(change->proof.data)];
        if (!invite->is_valid) {
            return COMMAND_INVITE_INVALID;
        }
        if (user->exists) {
            return COMMAND_USER_EXISTS;
        }
        invite->is_valid = --invite->uses_left > 0;
        if (sim_upgrade_format(sim) >= COMMAND_EVIDENCE_FORMAT) {
            user->invite = (unsigned)load_u64(change->proof.data);
        }
        user->exists = true;
        user->roles = invite->roles;
        user->restricted = index;
    }
    if (user->is_disabled) {
        return COMMAND_USER_DISABLED;
    }
    *session = (struct sim_token){.kind = ACCOUNT_SESSION, .is_valid = true, .owner = owner};
    return COMMAND_OK;
}

/* SET_ROLES and SET_DISABLED. */
static enum command_outcome change_user(struct sim *sim, raft_index index,
                                        const struct account_change *change)
{
    struct sim_accounts *accounts = sim->accounts;
    unsigned number = number_in(change->user_id);
    struct sim_user *user = &accounts->users[number];
    struct sim_user after = *user;
    if (change->operation == ACCOUNT_SET_ROLES) {
        after.roles = sim_roles_in(change->roles);
    } else {
        after.is_disabled = (change->options & ACCOUNT_WITH_DISABLED) != 0;
    }
    bool is_admin = (after.roles & SIM_ADMIN) != 0 && !after.is_disabled;
    if (!is_admin && is_last_admin(accounts, number)) {
        return COMMAND_LAST_ADMIN;
    }
    if (!is_admin) {
        end_tokens(accounts, number, ACCOUNT_INVITE);
    }
    if ((user->roles & ~after.roles) != 0 || (after.is_disabled && !user->is_disabled)) {
        after.restricted = index;
    }
    if (after.is_disabled && user->invite != 0) {
        accounts->tokens[user->invite].is_valid = false;
    }
    if (user->is_disabled && !after.is_disabled &&
        sim_upgrade_format(sim) >= COMMAND_EVIDENCE_FORMAT) {
        end_tokens(accounts, number, ACCOUNT_SESSION);
    }
    *user = after;
    return COMMAND_OK;
}

static enum command_outcome apply_change(struct sim *sim, raft_index index,
                                         const struct command_guard *guard,
                                         const struct account_change *change)
{
    struct sim_accounts *accounts = sim->accounts;
    switch (change->operation) {
    case ACCOUNT_REGISTER:
    case ACCOUNT_LOGIN:
        return open_session(sim, index, change);
    case ACCOUNT_CREATE_INVITE:
        accounts->tokens[load_u64(change->token.data)] = (struct sim_token){
            .kind = ACCOUNT_INVITE,
            .is_valid = true,
            .owner = number_in(change->actor),
            .roles = sim_roles_in(change->roles),
            .uses = change->uses,
            .uses_left = change->uses,
            .session = sim_upgrade_format(sim) >= COMMAND_SAFE_FORMAT ? load_u64(guard->token) : 0,
        };
        return COMMAND_OK;
    case ACCOUNT_REVOKE: {
        struct sim_token *token = &accounts->tokens[load_u64(change->proof.data)];
        bool was_valid = token->is_valid;
        token->is_valid = false;
        for (unsigned i = 1; i <= accounts->operation_count; i++) {
            accounts->tokens[i].is_valid &=
                accounts->tokens[i].session != load_u64(change->proof.data);
        }
        return was_valid ? COMMAND_OK : COMMAND_TOKEN_NOT_FOUND;
    }
    default:
        return change_user(sim, index, change);
    }
}

/* ---- guards ---- */

/* A guard that holds must imply access at this very entry, however stale its node's view was. */
static bool holds(struct sim *sim, raft_index index, const struct command_guard *guard,
                  unsigned needed_roles)
{
    const struct sim_accounts *accounts = sim->accounts;
    const struct sim_user *user = accounts->users;
    while (memcmp(user->key, guard->subject, sizeof(user->key)) != 0) {
        user++;
        CHECK(user < accounts->users + SIM_USERS);
    }
    uint64_t token = load_u64(guard->token);
    if (user->restricted > guard->as_of || (token != 0 && !accounts->tokens[token].is_valid)) {
        return false;
    }
    if (user->is_disabled || (user->roles & needed_roles) != needed_roles) {
        sim_violation(sim, "entry %llu of %s was authorized as of %llu, when it had no access",
                      (unsigned long long)index, user->id, (unsigned long long)guard->as_of);
    }
    return true;
}

bool sim_accounts_apply(struct sim *sim, raft_index index, const struct command *command)
{
    struct sim_accounts *accounts = sim->accounts;
    struct account_change change = {0};
    bool is_change = command->kind == COMMAND_ACCOUNT;
    bool has_guard = command->guard.as_of != 0;
    if (!is_change && !has_guard) {
        return true;
    }
    CHECK(!is_change || account_change_decode(command->payload, &change) == 0);
    bool needs_admin = change.operation != ACCOUNT_REVOKE || change.options == ACCOUNT_WITH_ADMIN;
    unsigned needed_roles = !is_change ? SIM_WRITER : needs_admin ? SIM_ADMIN : 0;
    enum command_outcome outcome = COMMAND_OK;
    if (has_guard && !holds(sim, index, &command->guard, needed_roles)) {
        outcome = COMMAND_ACCOUNT_CHANGED;
    } else if (is_change) {
        outcome = apply_change(sim, index, &command->guard, &change);
    }
    unsigned operation = number_in(is_change ? change.reserved : command->client_message_id);
    sim_trace(sim, "account entry %llu: operation %u, %s %.*s, outcome %d",
              (unsigned long long)index, operation,
              is_change ? account_change_name(&change) : "send", (int)change.user_id.size,
              is_change ? (const char *)change.user_id.data : "", (int)outcome);
    accounts->outcomes[operation] |= 1u << outcome;
    accounts->changed = is_change ? index : accounts->changed;
    return outcome == COMMAND_OK;
}

/* ---- the nodes ---- */

/* An account's display name tells its invite. */
static void compare_users(struct sim_node *node, struct buf *memory)
{
    const struct sim_accounts *accounts = node->sim->accounts;
    uint8_t yields[SIM_ACCOUNT_OPERATIONS + 1] = {0};
    for (const struct sim_user *user = accounts->users; user < accounts->users + SIM_USERS;
         user++) {
        struct account found = {0};
        int rc = chat_find_account(node->boot.chat, bytes_of_text(user->id), memory, &found);
        CHECK(rc == 0 || rc == ERR_NOT_FOUND);
        unsigned invite = rc == 0 ? number_in(found.name) : 0;
        if (rc == 0 && ++yields[invite] > accounts->tokens[invite].uses) {
            sim_violation(node->sim, "invite %u has made more accounts on %s than its %llu uses",
                          invite, node->name, (unsigned long long)accounts->tokens[invite].uses);
        }
        if ((rc == 0) != user->exists || sim_roles_in(found.roles) != user->roles ||
            ((found.flags & ACCOUNT_IS_DISABLED) != 0) != user->is_disabled) {
            sim_violation(node->sim, "account %s on %s differs from the model", user->id,
                          node->name);
        }
    }
}

static void compare_tokens(struct sim_node *node, struct buf *memory)
{
    const struct sim_accounts *accounts = node->sim->accounts;
    for (unsigned i = 1; i <= accounts->operation_count; i++) {
        const struct sim_token *token = &accounts->tokens[i];
        if (token->kind == 0) {
            continue;
        }
        struct account_token found = {0};
        const struct sim_hash hash = sim_hash_of(i);
        int rc = chat_find_token(node->boot.chat, hash.data, memory, &found);
        CHECK(rc == 0 || rc == ERR_NOT_FOUND);
        if ((rc == 0) != token->is_valid) {
            sim_violation(node->sim, "%s %u is %s on %s",
                          token->kind == ACCOUNT_INVITE ? "invite" : "session", i,
                          token->is_valid ? "missing" : "still valid", node->name);
        }
    }
}

void sim_accounts_compare(struct sim_node *node, bool is_forced)
{
    struct sim_accounts *accounts = node->sim->accounts;
    if (accounts == NULL || chat_applied(node->boot.chat) < accounts->changed ||
        (!is_forced && accounts->compared[node->id] == accounts->changed)) {
        return;
    }
    struct buf memory = {0};
    accounts->compared[node->id] = accounts->changed;
    compare_users(node, &memory);
    compare_tokens(node, &memory);
    buf_finish(&memory);
}
