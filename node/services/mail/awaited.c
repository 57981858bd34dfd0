/* Waits for a mail, and then settles or revokes its invite. */
#include "services/mail/awaited.h"

#include "base/errors.h"
#include "base/hex.h"
#include "base/log.h"
#include "chat/mail/mail.h"
#include "services/mail/letters.h"
#include "services/mail/proposals.h"

#include <stdlib.h>

/* The caller should learn the cause, not just that its deadline has passed. */
#define RESPONSE_MARGIN_NS (500 * NS_PER_MS)

struct awaited_mail {
    struct work *work;
    const uint8_t *invite_hash;
    void (*respond)(struct work *work);
    struct mail_proposal proposal;
};

static void end_with_failure(struct awaited_mail *awaited)
{
    dispatch_finish_work(awaited->work, NULL);
    mail_proposal_finish(&awaited->proposal);
    free(awaited);
}

static void on_revoked(struct node_request *request)
{
    struct awaited_mail *awaited = CONTAINER_OF(request, struct awaited_mail, proposal.request);
    if (request->outcome != NODE_OK) {
        char id[2 * ACCOUNT_KEY_BYTES + 1];
        hex_write(awaited->invite_hash, ACCOUNT_KEY_BYTES, id);
        log_warn("mail", "the invite of a failed mail could not be revoked",
                 LOG_STR("event", "mail_invite_left"), LOG_STR("token_id", id));
    }
    end_with_failure(awaited);
}

static void propose(struct awaited_mail *awaited, enum mail_operation operation,
                    void (*done)(struct node_request *request))
{
    struct work *work = awaited->work;
    mail_encode_command(&(struct mail_change){.operation = operation,
                                              .hash = {awaited->invite_hash, ACCOUNT_HASH_BYTES}},
                        &awaited->proposal.command);
    mail_propose(work->dispatch, &awaited->proposal, dispatch_owner_of(&work->call->caller), done);
}

/* The call has its status. A relay that refuses a mail has seen the code, and one that stalls may
 * still deliver it. */
static void fail(struct awaited_mail *awaited)
{
    if (awaited->invite_hash == NULL) {
        end_with_failure(awaited);
        return;
    }
    propose(awaited, MAIL_REVOKE_INVITE, on_revoked);
}

static void end_with_success(struct awaited_mail *awaited)
{
    awaited->respond(awaited->work);
    mail_proposal_finish(&awaited->proposal);
    free(awaited);
}

static void on_settled(struct node_request *request)
{
    struct awaited_mail *awaited = CONTAINER_OF(request, struct awaited_mail, proposal.request);
    if (request->outcome == NODE_OK) {
        end_with_success(awaited);
        return;
    }
    dispatch_status_set(&awaited->work->call->status, DISPATCH_UNAVAILABLE, "MAIL_FAILED",
                        "the mail was sent, but earlier invites may still work: send it again");
    end_with_failure(awaited);
}

/* The address's earlier invites end only now, so a failed mail leaves the person a working link. */
static void succeed(struct awaited_mail *awaited)
{
    struct store_meta meta;
    chat_get_meta(awaited->work->dispatch->chat, &meta);
    if (awaited->invite_hash != NULL && meta.command_format >= COMMAND_RESTRICTIONS_FORMAT) {
        propose(awaited, MAIL_SETTLE_INVITE, on_settled);
    } else {
        end_with_success(awaited);
    }
}

static void on_done(const struct mail *mail)
{
    struct awaited_mail *awaited = mail->context;
    if (mail->outcome == MAIL_ACCEPTED) {
        succeed(awaited);
        return;
    }
    dispatch_status_set(&awaited->work->call->status, DISPATCH_UNAVAILABLE, "MAIL_FAILED", "%s",
                        mail->error);
    fail(awaited);
}

static uint64_t deadline_of(const struct dispatch_call *call)
{
    const uint64_t now_ns = clock_monotonic_ns(clock_system());
    const uint64_t limit_ns = now_ns + DISPATCH_DEADLINE_MAX_MS * NS_PER_MS;
    const uint64_t deadline_ns = call->deadline_ns < limit_ns ? call->deadline_ns : limit_ns;
    return deadline_ns - (deadline_ns > now_ns + 2 * RESPONSE_MARGIN_NS ? RESPONSE_MARGIN_NS : 0);
}

void mail_await(struct work *work, struct mail *mail, const uint8_t *invite_hash,
                void (*respond)(struct work *work))
{
    struct awaited_mail *awaited = calloc(1, sizeof(*awaited));
    if (awaited == NULL) {
        mail_destroy(mail);
        work_finish_with_error(work, ERR_NOMEM);
        return;
    }
    *awaited = (struct awaited_mail){.work = work, .invite_hash = invite_hash, .respond = respond};
    if (mail != NULL) {
        mail->owner = dispatch_owner_of(&work->call->caller);
        mail->deadline_ns = deadline_of(work->call);
        mail->done = on_done;
        mail->context = awaited;
    }
    const int rc = mail != NULL ? mail_send(work->dispatch, mail) : ERR_NOMEM;
    if (rc == ERR_CLOSED) {
        dispatch_status_set(&work->call->status, DISPATCH_UNAVAILABLE, "MAIL_FAILED",
                            "the node is shutting down");
    } else if (rc != 0) {
        dispatch_status_set(&work->call->status, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED",
                            "too many mails are waiting for the relay: try again later");
    }
    if (rc != 0) {
        fail(awaited);
    }
}

void mail_send_invite(struct work *work, const struct mail_invite *invite,
                      void (*respond)(struct work *work))
{
    mail_await(work, letter_invite(work->dispatch, work->call->caller.principal->subject, invite),
               invite->hash, respond);
}

void mail_send_confirmation(struct work *work, struct bytes email, const char *code,
                            void (*respond)(struct work *work))
{
    const char *user_id = work->call->caller.principal->subject;
    mail_await(work, letter_confirm(work->dispatch, user_id, email, code), NULL, respond);
}
