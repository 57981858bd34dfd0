/* SetEmail and ConfirmEmail. A code is a secret, a dot and the user id, under which its hash is
 * stored. */
#include "base/cluster_time.h"
#include "base/errors.h"
#include "base/text_file.h"
#include "chat/accounts/account_email.h"
#include "chat/accounts/account_queries.h"
#include "chat/mail/mail.h"
#include "chat/records/record_queries.h"
#include "services/accounts/account_calls.h"
#include "services/mail/mail.h"

#include <stdio.h>

#define CODE_PREFIX "rge_"

/* work->kept. */
struct address_work {
    struct work *work;
    char code[AUTH_SECRET_BYTES_MAX + 1 + ACCOUNT_ID_BYTES_MAX];
    struct mail *notice; /* for the former address */
};

static void finish_work(void *kept)
{
    struct address_work *task = kept;
    mail_destroy(task->notice);
    explicit_bzero(task, sizeof(*task));
}

static struct address_work *begin(struct work *work)
{
    struct address_work *task = ARENA_NEW(&work->arena, struct address_work);
    task->work = work;
    work_keep(work, task, finish_work);
    return task;
}

/* ---- SetEmail ---- */

static struct bytes email_of(const struct work *work)
{
    const Raftogram__V1__SetEmailRequest *request = (const void *)work->call->request;
    return text_trim(bytes_of_text(request->email));
}

static void set_email_submit(struct work *work, struct bytes verified)
{
    const Raftogram__V1__SetEmailRequest *request = (const void *)work->call->request;
    const char *user_id = work->call->caller.principal->subject;
    char proof[ACCOUNT_PASSWORD_BYTES_MAX];
    struct auth_secret secret;
    memcpy(proof, verified.data, verified.size);
    struct address_work *task = begin(work);
    if (auth_create_secret(CODE_PREFIX, &secret) != 0) {
        work_finish_with_error(work, ERR_NOMEM);
        return;
    }
    (void)snprintf(task->code, sizeof(task->code), "%s.%s", secret.text, user_id);
    auth_digest(bytes_of_text(task->code), secret.digest);
    mail_encode_command(&(struct mail_change){.operation = MAIL_SET_EMAIL,
                                              .user_id = bytes_of_text(user_id),
                                              .hash = {secret.digest, sizeof(secret.digest)},
                                              .email = email_of(work),
                                              .proof = {proof, verified.size}},
                        &work->command);
    work->request.lifetime_ms = MAIL_CONFIRMATION_TTL_MS;
    if (work_prepare_encoded(work)) {
        accounts_submit_with_code(work, bytes_of_text(user_id), request->second_factor);
    }
}

static bool is_caller_external(const struct work *work)
{
    SCOPED(buf) memory = {};
    struct account account;
    const int rc =
        chat_find_account(work->dispatch->chat,
                          bytes_of_text(work->call->caller.principal->subject), &memory, &account);
    return rc == 0 && (account.flags & ACCOUNT_IS_EXTERNAL) != 0;
}

/* Apply checks that the session is recent. */
static void set_email_start_external(struct work *work)
{
    set_email_submit(work, (struct bytes){work->call->caller.principal->token, AUTH_DIGEST_BYTES});
}

static bool set_email_prepare(struct work *work)
{
    const Raftogram__V1__SetEmailRequest *request = (const void *)work->call->request;
    if (!accounts_check_enabled(work) || !mail_check_enabled(work) ||
        !mail_check_address(work, email_of(work))) {
        return false;
    }
    if (work->call->caller.principal->standing.token_kind != ACCOUNT_SESSION) {
        return work_fail(work, DISPATCH_PERMISSION_DENIED, "FORBIDDEN",
                         "only a session can change the address: log in first");
    }
    if (is_caller_external(work)) {
        work->start = set_email_start_external;
        work->request.may_forward = true;
        return true;
    }
    return accounts_verify_own(work, request->password, set_email_submit);
}

static void set_email_respond(struct work *work)
{
    Raftogram__V1__SetEmailResponse response = RAFTOGRAM__V1__SET_EMAIL_RESPONSE__INIT;
    dispatch_finish_work(work, &response.base);
}

static void set_email_send(struct reader_job *job, struct reader *reader)
{
    struct work *work = CONTAINER_OF(job, struct work, job);
    const struct address_work *task = work->kept;
    mail_send_confirmation(work, email_of(work), task->code, set_email_respond);
}

static void set_email_applied(struct work *work)
{
    if (work->request.result.outcome == COMMAND_LOGIN_FAILED && is_caller_external(work)) {
        work_fail(work, DISPATCH_PERMISSION_DENIED, "FORBIDDEN",
                  "changing the address needs a single sign-on of the last 10 minutes: "
                  "log in again");
    } else if (!accounts_refuse_result(work)) {
        work_post(work, set_email_send);
    }
}

/* ---- ConfirmEmail ---- */

/* Decides as apply will, so that a wrong code writes no log entry. ERR_TIMEOUT: it may have
 * expired. */
static int foresee(struct address_work *task, const struct mail_change *change,
                   enum command_outcome *outcome)
{
    struct dispatch *dispatch = task->work->dispatch;
    SCOPED(buf) account_memory = {}, pending_memory = {}, session_memory = {}, holders = {};
    struct account account;
    struct mail_pending pending;
    *outcome = COMMAND_MAIL_CODE_INVALID;
    int rc = chat_find_account(dispatch->chat, change->user_id, &account_memory, &account);
    if (rc == 0) {
        rc = CHAT_FIND(dispatch->chat, &pending_memory, &pending, mail_pending_record, account.id);
    }
    if (rc == 0 && pending.session.size > 0) {
        struct account_token session;
        rc = chat_find_token(dispatch->chat, pending.session.data, &session_memory, &session);
    }
    const bool is_right = rc == 0 && mail_is_confirmable(&pending, &account, change->hash, 0);
    if (is_right && (int64_t)pending.expires_ms <= cluster_time_latest_ms()) {
        rc = cluster_time_is_in_doubt((int64_t)pending.expires_ms) ? ERR_TIMEOUT : 0;
    } else if (is_right) {
        rc = chat_read_record(dispatch->chat, account_key_of_email(pending.email), &holders);
        *outcome = account_is_email_taken(buf_bytes(&holders), &account, pending.email)
                       ? COMMAND_EMAIL_TAKEN
                       : COMMAND_OK;
        task->notice = mail_create_notice(dispatch, &account, pending.email);
        task->work->request.deadline_ns = UINT64_MAX; /* see mail_send_notice() */
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

static void confirm_check(struct work *work)
{
    struct address_work *task = work->kept;
    const Raftogram__V1__ConfirmEmailRequest *request = (const void *)work->call->request;
    const struct bytes code = text_trim(bytes_of_text(request->code));
    const char *end = (const char *)code.data + code.size;
    const char *dot = memchr(code.data, '.', code.size);
    const char *id = dot != NULL ? dot + 1 : end;
    uint8_t hash[ACCOUNT_HASH_BYTES];
    auth_digest(code, hash);
    const struct mail_change change = {.operation = MAIL_CONFIRM_EMAIL,
                                       .user_id = {id, (size_t)(end - id)},
                                       .hash = {hash, sizeof(hash)}};
    enum command_outcome outcome;
    const int rc = foresee(task, &change, &outcome);
    if (rc == ERR_TIMEOUT) {
        dispatch_status_of_login(work->dispatch, AUTH_TIME_IN_DOUBT, NULL, &work->call->status);
        dispatch_finish_work(work, NULL);
    } else if (rc != 0) {
        work_finish_with_error(work, rc);
    } else if (outcome != COMMAND_OK) {
        (void)work_refuse(work, outcome);
    } else {
        mail_encode_command(&change, &work->command);
        if (work_prepare_encoded(work)) {
            work_submit(work);
        }
    }
}

static void confirm_start(struct work *work)
{
    begin(work);
    work_catch_up(work, confirm_check);
}

static bool confirm_prepare(struct work *work)
{
    work->start = confirm_start;
    work->request.may_forward = true;
    return accounts_check_enabled(work) && mail_check_enabled(work);
}

static void confirm_applied(struct work *work)
{
    struct address_work *task = work->kept;
    if (work_refuse_result(work)) {
        return;
    }
    if (work->request.result.items.size == 0) { /* the address is reserved */
        (void)work_refuse(work, COMMAND_EMAIL_TAKEN);
        return;
    }
    struct mail *notice = task->notice;
    task->notice = NULL;
    mail_send_notice(work, notice, accounts_respond_result);
}

const struct method_row email_methods[] = {
    METHOD(SET_EMAIL, "SetEmail", ANY_CALLER, METHOD_WRITES | METHOD_AUDITED | METHOD_NO_ALLOWANCE,
           set_email_prepare, set_email_applied, .activity = "Changing your email address"),
    METHOD(CONFIRM_EMAIL, "ConfirmEmail", ANY_CALLER,
           METHOD_WRITES | METHOD_OPEN | METHOD_AUDITED | METHOD_NO_ALLOWANCE, confirm_prepare,
           confirm_applied, .activity = "Changing your email address"),
    {0},
};
