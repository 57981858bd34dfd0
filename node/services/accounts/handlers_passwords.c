/* Register, Login, ConfirmLogin, ChangePassword and ConnectIdentity. Each catches up with the
 * leader, hashes on the password thread, and only then proposes its command: a refusal writes no
 * log entry. */
#include "base/cluster_time.h"
#include "base/errors.h"
#include "base/log.h"
#include "base/table_hash.h"
#include "base/text_file.h"
#include "base/unconst.h"
#include "dispatch/handler.h"
#include "dispatch/login/account_status.h"
#include "dispatch/login/recent.h"
#include "services/accounts/account_calls.h"
#include "services/mail/mail.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#define SETUP_ROLE "admin"
#define TICKET_PREFIX "rgc_"
#define TICKET_TTL_MS (UINT64_C(10) * 60 * 1000)

static bool end(struct work *work)
{
    dispatch_finish_work(work, NULL);
    return false;
}

/* ---- fields ---- */

static bool check_private(struct work *work)
{
    if (work->call->caller.is_private) {
        return true;
    }
    dispatch_status_of_login(work->dispatch, AUTH_TOKEN_INVALID, DISPATCH_NOT_PRIVATE,
                             &work->call->status);
    return end(work);
}

static bool check_length(struct work *work, const char *field, const char *password)
{
    return strlen(password) <= AUTH_PASSWORD_BYTES_MAX ||
           work_fail(work, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD",
                     "%s must be at most %d bytes", field, AUTH_PASSWORD_BYTES_MAX);
}

static bool check_new(struct work *work, const char *field, const char *password)
{
    const char *weakness = NULL;
    if (!check_length(work, field, password)) {
        return false;
    }
    if (accounts_find_weakness(bytes_of_text(password), &weakness) != 0) {
        work_finish_with_error(work, ERR_NOMEM);
        return false;
    }
    return weakness == NULL || work_refuse_field(work, "WEAK_PASSWORD", weakness);
}

static bool check_attempts(struct account_work *task)
{
    struct work *work = task->work;
    const struct attempt attempt = attempt_of(work->call->caller.address, task->change.user_id);
    return attempts_allow(work->dispatch->attempts, &attempt, clock_monotonic_ns(clock_system()),
                          &work->call->status) ||
           end(work);
}

/* A new session is proposed again after a change of leader, by whichever node has the password. */
static bool take_session(struct account_work *task)
{
    task->change.ttl_ms = auth_accounts_of(task->rules)->session_lifetime_ms;
    task->change.device = task->work->call->caller.device;
    task->work->request.may_forward = true;
    task->work->request.may_repeat = true;
    return accounts_take_secret(task, AUTH_TOKEN_PREFIX);
}

/* ---- steps ---- */

static void queue_password(struct account_work *task)
{
    struct work *work = task->work;
    task->job.address = work->call->caller.address;
    task->job.user = table_hash(task->change.user_id.data, task->change.user_id.size);
    if (!passwords_submit(work->dispatch->passwords, &task->job, &work->call->status)) {
        end(work);
    }
}

static void run_check(struct work *work)
{
    struct account_work *task = accounts_work_of(work);
    task->check(task);
}

static void start(struct work *work)
{
    work_catch_up(work, run_check);
}

/* A caller that has given up in the queue costs no hash, and gets no session. */
static bool check_deadline(struct work *work)
{
    if (clock_monotonic_ns(clock_system()) < work->call->deadline_ns) {
        return true;
    }
    work->request.outcome = NODE_DEADLINE;
    work_finish_with_outcome(work);
    return false;
}

static bool verify_password(struct account_work *task, const char *password)
{
    struct work *work = task->work;
    if (!check_deadline(work) || !check_attempts(task)) {
        return false;
    }
    int rc = accounts_check_password(work->dispatch, task->change.user_id, bytes_of_text(password),
                                     task->verified);
    if (rc != 0 && rc != ERR_ACCESS) {
        work_finish_with_error(work, rc);
        return false;
    }
    const struct attempt attempt = attempt_of(work->call->caller.address, task->change.user_id);
    attempts_note(work->dispatch->attempts, &attempt, rc == 0, clock_monotonic_ns(clock_system()));
    task->change.proof = bytes_of_text(task->verified);
    if (rc != 0 && !work->call->method->is_open) {
        return work_fail(work, DISPATCH_UNAUTHENTICATED, "LOGIN_FAILED", "wrong password");
    }
    return rc == 0 || work_refuse(work, COMMAND_LOGIN_FAILED);
}

static bool hash_password(struct account_work *task, const char *password)
{
    if (accounts_hash_password(bytes_of_text(password), task->password) != 0) {
        work_finish_with_error(task->work, ERR_NOMEM);
        return false;
    }
    task->change.password = bytes_of_text(task->password);
    return true;
}

static void respond_session(struct work *work, Raftogram__V1__User *user)
{
    Raftogram__V1__LoginResponse response = RAFTOGRAM__V1__LOGIN_RESPONSE__INIT;
    response.token = accounts_work_of(work)->secret.text;
    response.expires_unix_ms = (int64_t)work->request.result.sequence;
    response.user = user;
    struct dispatch_node_status node;
    dispatch_get_node_status(work->dispatch, &node);
    for (size_t i = 0; i < node.member_count; i++) {
        PROTO_ADD_VALUE(&work->arena, &response, grpc_addrs, unconst(node.members[i].grpc_addr));
    }
    dispatch_finish_work(work, &response.base);
}

void accounts_respond_session(struct work *work)
{
    accounts_respond_with(work, respond_session);
}

bool accounts_begin_session(struct work *work, struct bytes *token)
{
    struct account_work *task = accounts_begin(work, ACCOUNT_LOGIN);
    if (task == NULL || !check_private(work) || !take_session(task)) {
        return false;
    }
    *token = task->change.token;
    return true;
}

/* ---- Register ---- */

/* Apply ends an invite when its creator's roles change, but cannot see what a role permits. */
static int check_creator(struct account_work *task, const struct account_token *invite)
{
    SCOPED(buf) memory = {};
    struct account creator;
    uint64_t roles = 0;
    int rc = chat_find_account(task->work->dispatch->chat, invite->owner, &memory, &creator);
    if (rc == 0) {
        roles = account_status_role_bits(task->rules, creator.roles);
    } else if (invite->is_owner_configured != 0) {
        (void)auth_find_name(task->rules, invite->owner, &roles);
    } else {
        roles = UINT64_MAX; /* they were in a JWT */
    }
    if (rc != 0 && rc != ERR_NOT_FOUND) {
        return rc;
    }
    return (roles & auth_roles_with(task->rules, AUTH_USERS)) != 0 ? 0 : ERR_NOT_FOUND;
}

static void prepare_notice(struct account_work *task, const struct account_token *invite)
{
    struct dispatch *dispatch = task->work->dispatch;
    SCOPED(buf) memory = {};
    struct account account;
    if (chat_find_account(dispatch->chat, invite->user_id, &memory, &account) == 0) {
        task->notice = mail_create_reset_notice(dispatch, &account, invite->email);
        task->work->request.deadline_ns = UINT64_MAX; /* see mail_send_notice() */
    }
}

/* Errors: ERR_NOT_FOUND (the code is not valid), ERR_TIMEOUT (it has expired by a clock that may be
 * wrong), those of the store. */
static int check_code(struct account_work *task, bool *is_reset)
{
    struct chat *chat = task->work->dispatch->chat;
    const struct auth_account_rules *accounts = auth_accounts_of(task->rules);
    if (accounts->has_setup_code &&
        memcmp(accounts->setup_code, task->proof, sizeof(task->proof)) == 0) {
        task->change.options = ACCOUNT_WITH_SETUP_CODE;
        account_list_add(&task->roles, bytes_of_text(SETUP_ROLE));
        int rc = chat_find_setup_code(chat, task->proof);
        if (rc == 0 || rc == ERR_NOT_FOUND) {
            return rc == 0 ? ERR_NOT_FOUND : 0;
        }
        return rc;
    }
    SCOPED(buf) memory = {};
    struct account_token invite;
    int rc = chat_find_token(chat, task->proof, &memory, &invite);
    if (rc != 0) {
        return rc;
    }
    if (invite.kind != ACCOUNT_INVITE || !bytes_equal(invite.hash, task->change.proof)) {
        return ERR_NOT_FOUND;
    }
    if ((int64_t)invite.expires_ms <= cluster_time_latest_ms()) {
        return cluster_time_is_in_doubt((int64_t)invite.expires_ms) ? ERR_TIMEOUT : ERR_NOT_FOUND;
    }
    task->work->request.valid_until_ms = (int64_t)invite.expires_ms;
    *is_reset = invite.user_id.size > 0;
    if (*is_reset) {
        memcpy(task->reset_id, invite.user_id.data, invite.user_id.size);
    }
    rc = invite.mailing == ACCOUNT_REQUESTED ? 0 : check_creator(task, &invite);
    prepare_notice(task, &invite);
    return rc;
}

/* Whoever has been imported is likely to try their old name. False: the call has been ended. */
static bool check_unclaimed(struct account_work *task)
{
    struct dispatch_status *status = &task->work->call->status;
    SCOPED(buf) memory = {};
    struct account account;
    int rc = chat_find_account(task->work->dispatch->chat, task->change.user_id, &memory, &account);
    if (rc != 0 || (account.flags & ACCOUNT_IS_UNCLAIMED) == 0) {
        return true;
    }
    dispatch_status_set(status, DISPATCH_ALREADY_EXISTS, "USER_EXISTS",
                        "an account with this user id is waiting for its owner: if it is yours, "
                        "ask an admin for your own link; otherwise choose another id");
    status->is_unclaimed = true;
    dispatch_finish_work(task->work, NULL);
    return false;
}

/* The code comes first: without one, nobody learns which ids exist or makes the node hash. */
static void register_check(struct account_work *task)
{
    struct work *work = task->work;
    const Raftogram__V1__RegisterRequest *request = (const void *)work->call->request;
    bool is_reset = false;
    int rc = check_code(task, &is_reset);
    if (rc == ERR_NOT_FOUND) {
        work_refuse(work, COMMAND_INVITE_INVALID);
    } else if (rc == ERR_TIMEOUT) {
        dispatch_status_of_login(work->dispatch, AUTH_TIME_IN_DOUBT, NULL, &work->call->status);
        dispatch_finish_work(work, NULL);
    } else if (rc != 0) {
        work_finish_with_error(work, rc);
    } else if (((is_reset && request->user_id[0] == '\0') ||
                accounts_take_id(task, request->user_id)) &&
               check_new(work, "password", request->password) &&
               accounts_take_display_name(task, request->display_name) &&
               (is_reset || (accounts_check_free(task) && check_unclaimed(task)))) {
        queue_password(task);
    }
}

static void register_hash(struct password_job *job)
{
    struct account_work *task = CONTAINER_OF(job, struct account_work, job);
    const Raftogram__V1__RegisterRequest *request = (const void *)task->work->call->request;
    if (task->change.user_id.size == 0) { /* a salvage that has lost the link needs the account */
        task->change.user_id = bytes_of_text(task->reset_id);
    }
    if (check_deadline(task->work) && hash_password(task, request->password) &&
        accounts_encode(task)) {
        accounts_submit_with_code(task->work, bytes_of_text(task->reset_id),
                                  request->second_factor);
    }
}

static bool register_prepare(struct work *work)
{
    const Raftogram__V1__RegisterRequest *request = (const void *)work->call->request;
    struct account_work *task = accounts_begin(work, ACCOUNT_REGISTER);
    if (task == NULL || !check_private(work)) {
        return false;
    }
    auth_digest(text_trim(bytes_of_text(request->code)), task->proof);
    task->change.proof = (struct bytes){task->proof, sizeof(task->proof)};
    task->check = register_check;
    work->start = start;
    task->job.run = register_hash;
    return take_session(task);
}

static void register_applied(struct work *work)
{
    const Raftogram__V1__RegisterRequest *request = (const void *)work->call->request;
    if (work->request.outcome == NODE_OK && work->request.result.created) {
        log_warn("accounts", "a new account did not get all the channels of its invite",
                 LOG_STR("event", "invite_channels_skipped"), LOG_STR("user", request->user_id));
    }
    struct account_work *task = accounts_work_of(work);
    if (!accounts_refuse_result(work)) {
        struct mail *notice = task->notice;
        task->notice = NULL;
        mail_send_notice(work, notice, accounts_respond_session);
    }
}

/* ---- Login ---- */

static void login_verify(struct password_job *job)
{
    struct account_work *task = CONTAINER_OF(job, struct account_work, job);
    const Raftogram__V1__LoginRequest *request = (const void *)task->work->call->request;
    if (verify_password(task, request->password) && accounts_encode(task)) {
        accounts_submit_with_code(task->work, task->change.user_id, request->second_factor);
    }
}

/* Failures count for the account. Those of any other address count for its lower-case form, so
 * that they add up alike. */
static void login_find_address(struct account_work *task)
{
    SCOPED(buf) memory = {};
    struct account account;
    const int rc =
        chat_find_login(task->work->dispatch->chat, task->change.user_id, &memory, &account);
    const struct bytes name = rc == 0 ? account.id : task->change.user_id;
    for (size_t i = 0; i < name.size; i++) {
        task->login[i] = (char)tolower(((const unsigned char *)name.data)[i]);
    }
    task->change.user_id = (struct bytes){task->login, name.size};
    if (rc != 0 && rc != ERR_NOT_FOUND) {
        work_finish_with_error(task->work, rc);
    } else if (check_attempts(task)) {
        queue_password(task);
    }
}

static bool login_prepare(struct work *work)
{
    const Raftogram__V1__LoginRequest *request = (const void *)work->call->request;
    struct account_work *task = accounts_begin(work, ACCOUNT_LOGIN);
    if (task == NULL || !check_private(work) ||
        !check_length(work, "password", request->password)) {
        return false;
    }
    task->change.user_id = bytes_of_text(request->user_id);
    task->check = queue_password;
    work->start = start;
    task->job.run = login_verify;
    if (accounts_is_email(text_trim(task->change.user_id))) {
        task->change.user_id = text_trim(task->change.user_id);
        task->check = login_find_address;
        return take_session(task);
    }
    return check_attempts(task) && take_session(task);
}

/* ---- ChangePassword ---- */

static void change_password_hash(struct password_job *job)
{
    struct account_work *task = CONTAINER_OF(job, struct account_work, job);
    const Raftogram__V1__ChangePasswordRequest *request = (const void *)task->work->call->request;
    if (verify_password(task, request->old_password) &&
        hash_password(task, request->new_password) && accounts_encode(task)) {
        accounts_submit_with_code(task->work, task->change.user_id, request->second_factor);
    }
}

/* The caller's token may have ended meanwhile, and must then not be able to try passwords. */
static void check_own_password(struct account_work *task)
{
    struct work *work = task->work;
    if (!work_confirm_caller(work)) {
        return;
    }
    SCOPED(buf) memory = {};
    struct account account = {0};
    int rc = chat_find_account(work->dispatch->chat, task->change.user_id, &memory, &account);
    const bool is_refused = rc == 0 && work->call->method->id != DISPATCH_CONNECT_IDENTITY &&
                            account_status_needs_sign_on(task->rules, &account);
    if (rc != 0) {
        work_finish_with_error(work, rc);
    } else if (is_refused) { /* an API token gets this far */
        dispatch_status_of_login(work->dispatch, AUTH_PASSWORDS_DISABLED, NULL,
                                 &work->call->status);
        end(work);
    } else if ((account.flags & ACCOUNT_IS_EXTERNAL) != 0) {
        work_refuse(work, COMMAND_EXTERNAL_ACCOUNT);
    } else if ((account.flags & ACCOUNT_IS_BOT) != 0) {
        work_refuse(work, COMMAND_NO_PASSWORD);
    } else {
        queue_password(task);
    }
}

static bool change_password_prepare(struct work *work)
{
    const Raftogram__V1__ChangePasswordRequest *request = (const void *)work->call->request;
    struct account_work *task = accounts_begin(work, ACCOUNT_SET_PASSWORD);
    if (task == NULL || !check_private(work) ||
        !check_length(work, "old_password", request->old_password) ||
        !check_new(work, "new_password", request->new_password)) {
        return false;
    }
    const struct principal *caller = task->caller;
    if (!accounts_take_caller(task)) {
        return false;
    }
    if (caller->standing.token_kind != 0) {
        task->change.token = (struct bytes){caller->token, sizeof(caller->token)};
    }
    task->check = check_own_password;
    work->start = start;
    task->job.run = change_password_hash;
    return check_attempts(task);
}

/* ---- ConnectIdentity ---- */

static void connect_identity_verify(struct password_job *job)
{
    struct account_work *task = CONTAINER_OF(job, struct account_work, job);
    const Raftogram__V1__ConnectIdentityRequest *request = (const void *)task->work->call->request;
    if (verify_password(task, request->password) && accounts_encode(task)) {
        accounts_submit_with_code(task->work, task->change.user_id, request->second_factor);
    }
}

/* The ticket names its account, whose record has its hash (dispatch/login/enrol.c). */
static bool take_ticket(struct account_work *task)
{
    if (auth_create_secret(TICKET_PREFIX, &task->secret) != 0) {
        work_finish_with_error(task->work, ERR_NOMEM);
        return false;
    }
    (void)snprintf(task->ticket, sizeof(task->ticket), "%s.%s", task->secret.text,
                   task->caller->subject);
    auth_digest(bytes_of_text(task->ticket), task->proof);
    task->change.ticket = (struct bytes){task->proof, sizeof(task->proof)};
    task->change.session = (struct bytes){task->caller->token, ACCOUNT_KEY_BYTES};
    task->change.ttl_ms = TICKET_TTL_MS;
    return true;
}

static bool connect_identity_prepare(struct work *work)
{
    const Raftogram__V1__ConnectIdentityRequest *request = (const void *)work->call->request;
    struct account_work *task = accounts_begin(work, ACCOUNT_CREATE_TICKET);
    if (task == NULL || !check_private(work) ||
        !check_length(work, "password", request->password) || !accounts_check_sign_on(task) ||
        !accounts_take_caller(task)) {
        return false;
    }
    if (task->caller->standing.token_kind != ACCOUNT_SESSION) {
        return accounts_forbid(work, "only a session can connect single sign-on: log in with the "
                                     "password first");
    }
    task->check = check_own_password;
    work->start = start;
    task->job.run = connect_identity_verify;
    return check_attempts(task) && take_ticket(task);
}

static void connect_identity_applied(struct work *work)
{
    Raftogram__V1__ConnectIdentityResponse response =
        RAFTOGRAM__V1__CONNECT_IDENTITY_RESPONSE__INIT;
    if (!accounts_refuse_result(work)) {
        response.ticket = accounts_work_of(work)->ticket;
        dispatch_finish_work(work, &response.base);
    }
}

/* ---- for other services ---- */

static void own_password_verify(struct password_job *job)
{
    struct account_work *task = CONTAINER_OF(job, struct account_work, job);
    if (verify_password(task, task->own_password)) {
        task->then(task->work, task->change.proof);
    }
}

bool accounts_verify_own(struct work *work, const char *password,
                         void (*then)(struct work *work, struct bytes verified))
{
    struct account_work *task = accounts_begin(work, ACCOUNT_LOGIN);
    if (task == NULL || !check_private(work) || !check_length(work, "password", password) ||
        !accounts_take_caller(task)) {
        return false;
    }
    task->own_password = password;
    task->then = then;
    task->check = check_own_password;
    work->start = start;
    task->job.run = own_password_verify;
    return check_attempts(task);
}

/* ---- ConfirmLogin ---- */

static void confirm_login_submit(struct work *work, struct bytes verified)
{
    const Raftogram__V1__ConfirmLoginRequest *request = (const void *)work->call->request;
    struct account_work *task = accounts_work_of(work);
    (void)verified; /* it is the change's proof */
    task->change.ttl_ms = ACCOUNT_RECENT_LOGIN_MS;
    const int rc = recent_make_confirmation(work->dispatch, task->caller, task->secret.digest);
    if (rc == ERR_NOT_FOUND) {
        work_refuse(work, COMMAND_ACCOUNT_CHANGED);
    } else if (rc != 0) {
        work_finish_with_error(work, rc);
    } else if (accounts_encode(task)) {
        accounts_submit_with_code(work, task->change.user_id, request->second_factor);
    }
}

static bool confirm_login_prepare(struct work *work)
{
    const Raftogram__V1__ConfirmLoginRequest *request = (const void *)work->call->request;
    if (!accounts_verify_own(work, request->password, confirm_login_submit)) {
        return false;
    }
    struct account_work *task = accounts_work_of(work);
    if (task->caller->standing.token_kind != ACCOUNT_SESSION) {
        return accounts_forbid(work, "only a session has a login to confirm");
    }
    return accounts_take_secret(task, AUTH_TOKEN_PREFIX);
}

const struct method_row password_methods[] = {
    METHOD(REGISTER, "Register", ANY_CALLER,
           METHOD_WRITES | METHOD_OPEN | METHOD_AUDITED | METHOD_NO_ALLOWANCE, register_prepare,
           register_applied, .activity = "Logging in"),
    METHOD(LOGIN, "Login", ANY_CALLER,
           METHOD_WRITES | METHOD_OPEN | METHOD_AUDITED | METHOD_NO_ALLOWANCE, login_prepare,
           accounts_respond_session, .activity = "Logging in"),
    METHOD(CONFIRM_LOGIN, "ConfirmLogin", ANY_CALLER,
           METHOD_WRITES | METHOD_AUDITED | METHOD_NO_ALLOWANCE, confirm_login_prepare,
           accounts_respond_empty, .forwarded_as = "Login", .activity = "Logging in"),
    METHOD(CHANGE_PASSWORD, "ChangePassword", ANY_CALLER,
           METHOD_WRITES | METHOD_AUDITED | METHOD_NO_ALLOWANCE, change_password_prepare,
           accounts_respond_empty, .activity = "Changing your password"),
    METHOD(CONNECT_IDENTITY, "ConnectIdentity", ANY_CALLER,
           METHOD_BEFORE_SIGN_ON | METHOD_WRITES | METHOD_AUDITED, connect_identity_prepare,
           connect_identity_applied, .activity = "Changing an account"),
    {0},
};
