/* The leader's checks of the commands of `accounts`, and the statuses of their refusals. */
#include "chat/accounts/account_command.h"
#include "chat/accounts/account_queries.h"
#include "chat/accounts/newcomers.h"
#include "chat/accounts/origins.h"
#include "chat/accounts/shares.h"
#include "dispatch/command_rows.h"
#include "services/end_users/end_users.h"

static bool needs_admin(const struct account_change *change)
{
    switch ((enum account_operation)change->operation) {
    case ACCOUNT_SET_NAME:
    case ACCOUNT_SET_PASSWORD:
    case ACCOUNT_CREATE_TOKEN:
    case ACCOUNT_CREATE_TICKET:
    case ACCOUNT_SET_STATUS:
    case ACCOUNT_SET_AVATAR:
        return !bytes_equal(change->actor, change->user_id);
    case ACCOUNT_REVOKE:
        return (change->options & ACCOUNT_WITH_ADMIN) != 0;
    default:
        return true;
    }
}

/* The keys that find an account matter only to an identity that has none yet, so other logins go on
 * while a change of them reaches the nodes. */
static bool enrols_by_other_rules(const struct leader_check *leader,
                                  const struct account_change *change)
{
    const struct auth_oidc *oidc = &auth_accounts_of(leader->rules)->oidc;
    bool may_claim = (change->options & ACCOUNT_WITH_CLAIM) != 0;
    if ((change->email.size == 0 || may_claim == oidc->links_verified_email) &&
        change->previous.size <= oidc->previous_issuer_count * ACCOUNT_HASH_BYTES) {
        return false;
    }
    SCOPED(buf) memory = {};
    struct account account;
    int rc = chat_find_external(leader->dispatch->chat, change->proof.data, &memory, &account);
    return rc != 0;
}

/* Only an extended change creates a token for an account with single sign-on. */
static bool exceeds_token_lifetime(const struct leader_check *leader,
                                   const struct account_change *change)
{
    uint64_t lifetime_ms = auth_accounts_of(leader->rules)->oidc.token_lifetime_ns / NS_PER_MS;
    return change->operation == ACCOUNT_CREATE_TOKEN && change->is_extended &&
           bytes_equal(change->actor, change->user_id) &&
           (change->ttl_ms == 0 || change->ttl_ms > lifetime_ms);
}

/* The follower has verified the password, or the provider's word. */
static enum node_outcome check_account(const struct leader_check *leader,
                                       const struct command *command)
{
    struct account_change change;
    if (!auth_accounts_of(leader->rules)->is_enabled ||
        command_read_account(command, &change) != 0 || exceeds_token_lifetime(leader, &change) ||
        (change.operation == ACCOUNT_ENROL && enrols_by_other_rules(leader, &change)) ||
        chat_refuses_newcomer(leader->dispatch->chat, &change)) {
        return NODE_FORBIDDEN;
    }
    if (change.operation == ACCOUNT_REGISTER || change.operation == ACCOUNT_LOGIN ||
        change.operation == ACCOUNT_ENROL || change.operation == ACCOUNT_CONNECT) {
        return NODE_OK;
    }
    if (leader->principal == NULL) {
        return NODE_FORBIDDEN;
    }
    const bool is_allowed =
        change.operation == ACCOUNT_SET_DISABLED
            ? end_users_may_administer(leader, change.user_id)
            : !needs_admin(&change) || leader_check_has_rights(leader, AUTH_USERS);
    return is_allowed ? NODE_OK : NODE_FORBIDDEN;
}

static enum node_outcome check_adoption(const struct leader_check *leader,
                                        const struct command *command)
{
    struct token_adoption adoption;
    const bool is_allowed = token_adoption_decode(command->value, &adoption) == 0 &&
                            leader_check_is_caller(leader, adoption.actor) &&
                            leader_check_has_rights(leader, AUTH_USERS);
    return is_allowed ? NODE_OK : NODE_FORBIDDEN;
}

/* A recount only counts what is there. */
static bool is_recount(const struct command *command)
{
    struct share_change change;
    return share_change_decode(command->value, &change) == 0 &&
           change.operation != SHARE_DELETE_FILES;
}

static enum node_outcome check_shares(const struct leader_check *leader,
                                      const struct command *command)
{
    return leader_check_has_rights(leader, AUTH_USERS) ? NODE_OK : NODE_FORBIDDEN;
}

const struct command_rule accounts_rules[] = {
    {COMMAND_ACCOUNT, .check = check_account, .is_open = true, .is_of_accounts = true},
    {COMMAND_ACCOUNT_EXTENDED, .check = check_account, .is_open = true, .is_of_accounts = true},
    {COMMAND_GUEST, .check = check_account, .is_of_accounts = true},
    {COMMAND_ADOPT_TOKEN, .check = check_adoption, .is_of_accounts = true},
    {COMMAND_SHARES, .check = check_shares, .needs_no_caller = is_recount},
    {0},
};

const struct refusal_row accounts_refusals[] = {
    {COMMAND_ACCOUNT_CHANGED, DISPATCH_ABORTED, "ACCOUNT_CHANGED",
     "the caller's account changed during the call: nothing was "
     "done, try again"},
    {COMMAND_INVITE_INVALID, DISPATCH_PERMISSION_DENIED, "INVITE_INVALID",
     "the invite is incomplete, unknown, used up, expired or revoked: ask for a "
     "new one"},
    {COMMAND_LOGIN_FAILED, DISPATCH_UNAUTHENTICATED, "LOGIN_FAILED", "wrong user id or password"},
    {COMMAND_USER_EXISTS, DISPATCH_ALREADY_EXISTS, "USER_EXISTS",
     "this user id is taken: choose another"},
    {COMMAND_USER_NOT_FOUND, DISPATCH_NOT_FOUND, "USER_NOT_FOUND", "no such account"},
    {COMMAND_USER_DISABLED, DISPATCH_UNAUTHENTICATED, "USER_DISABLED",
     "this user is disabled: ask an admin"},
    {COMMAND_LAST_ADMIN, DISPATCH_FAILED_PRECONDITION, "LAST_ADMIN",
     "nobody with the permission users would be left: give it to another person first"},
    {COMMAND_EXTERNAL_ACCOUNT, DISPATCH_FAILED_PRECONDITION, "EXTERNAL_ACCOUNT",
     "the OpenID provider manages this account: it sets the "
     "roles, there is no password, and an API token needs "
     "auth.oidc.token_lifetime"},
    {COMMAND_NO_PASSWORD, DISPATCH_FAILED_PRECONDITION, "NO_PASSWORD",
     "a bot has no password: create a token for it"},
    {COMMAND_NOT_BOT, DISPATCH_PERMISSION_DENIED, "FORBIDDEN",
     "an admin can create tokens only for bots; people create their own"},
    {COMMAND_IDENTITY_TAKEN, DISPATCH_ALREADY_EXISTS, "IDENTITY_TAKEN",
     "this person of the OpenID provider has an account already"},
    {COMMAND_TICKET_INVALID, DISPATCH_UNAUTHENTICATED, "LOGIN_FAILED",
     "the attempt to connect has expired, or its session has ended: "
     "log in with your password, and connect again"},
    {COMMAND_IS_BOT, DISPATCH_PERMISSION_DENIED, "FORBIDDEN",
     "a bot cannot use single sign-on: create a token for it"},
    {COMMAND_TOO_MANY_GUEST_CHANNELS, DISPATCH_FAILED_PRECONDITION, "TOO_MANY_GUEST_CHANNELS",
     "a guest has at most 1000 public channels: remove this person from some"},
    {COMMAND_TOKEN_NOT_FOUND, DISPATCH_NOT_FOUND, "TOKEN_NOT_FOUND", "no such token"},
    {COMMAND_TOO_MANY_TOKENS, DISPATCH_RESOURCE_EXHAUSTED, "TOO_MANY_TOKENS",
     "an account has at most 100 API tokens and 1000 open invites: "
     "revoke some"},
    {0},
};
