/* RenewSession. */
#include "chat/renewal/renewal.h"
#include "dispatch/command_rows.h"
#include "raftogram/v1/accounts.pb-c.h"
#include "services/accounts/accounts.h"
#include "services/renewal/renewal.h"

static bool renew_prepare(struct work *work)
{
    struct bytes token;
    if (!accounts_begin_session(work, &token)) {
        return false;
    }
    const struct principal *caller = work->call->caller.principal;
    struct auth_rules *rules = auth_acquire(work->dispatch->options.auth);
    const struct auth_account_rules *accounts = auth_accounts_of(rules);
    const Raftogram__V1__RenewSessionRequest *request = (const void *)work->call->request;
    const uint64_t ttl_ms = request->ttl_ms > 0 && request->ttl_ms < accounts->session_lifetime_ms
                                ? request->ttl_ms
                                : accounts->session_lifetime_ms;
    const struct renewal_change change = {
        .user_id = bytes_of_text(caller->subject),
        .session = {caller->token, ACCOUNT_KEY_BYTES},
        .token = token,
        .ttl_ms = ttl_ms,
        .max_ms = accounts->session_max_ms,
        .overlap_ms = ttl_ms, /* until overlap_note_use() cuts it */
    };
    auth_release(rules);
    if (change.max_ms == 0 || caller->standing.token_kind != ACCOUNT_SESSION) {
        return work_refuse(work, COMMAND_NOT_RENEWABLE);
    }
    work->request.lifetime_ms = change.ttl_ms;
    renewal_append_command(&change, &work->command);
    return work_prepare_encoded(work);
}

static enum node_outcome check(const struct leader_check *leader, const struct command *command)
{
    struct renewal_change change;
    const bool is_own = auth_accounts_of(leader->rules)->is_enabled &&
                        renewal_change_decode(command->value, &change) == 0 &&
                        leader_check_is_caller(leader, change.user_id);
    return is_own ? NODE_OK : NODE_FORBIDDEN;
}

static const struct method_row methods[] = {
    METHOD(RENEW_SESSION, "RenewSession", ANY_CALLER, METHOD_WRITES | METHOD_AUDITED, renew_prepare,
           accounts_respond_session),
    {0},
};

static const struct command_rule rules[] = {
    {COMMAND_RENEWAL, .check = check, .is_of_accounts = true},
    {0},
};

static const struct refusal_row refusals[] = {
    {COMMAND_NOT_RENEWABLE, DISPATCH_FAILED_PRECONDITION, "NOT_RENEWABLE",
     "only a session that began with a password can be renewed, and only until "
     "auth.accounts.session_max after that login: log in again"},
    {0},
};

const struct service renewal_service = {.methods = {methods}, .rules = rules, .refusals = refusals};
