/* Waits for a mail, and then settles or revokes its invite. An invite is committed before it is
 * mailed, because the other order could deliver a link that never works. */
#include "services/mail/awaited.h"

#include "base/errors.h"
#include "base/hex.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/thread.h"
#include "chat/mail/mail.h"
#include "services/mail/letters.h"
#include "services/mail/proposals.h"
#include "services/mail/reports.h"
#include "services/mail/state.h"

#include <stdlib.h>

/* The caller should learn the cause, not just that its deadline has passed. */
#define RESPONSE_MARGIN_NS (500 * NS_PER_MS)

/* Clients know an unknown result by these words: see docs/reference/errors.md. */
#define UNKNOWN_LEAD "the mail may still arrive"

enum link_kind { LINK_NONE, LINK_INVITE, LINK_CONFIRMATION };

struct awaited_mail {
    struct mail_state *state;
    struct list link;  /* in state->awaited */
    struct work *work; /* whoever takes it, under the state's lock, ends the call */
    uint64_t respond_ns;
    void (*respond)(struct work *work);
    uint32_t owner;
    enum link_kind kind;
    uint8_t hash[ACCOUNT_HASH_BYTES]; /* of the link's code */
    char user_id[MAIL_USER_ID_BYTES_MAX + 1];
    struct dispatch_status status;
    struct mail_proposal proposal;
};

static void set_unknown(struct dispatch_status *status, enum link_kind kind, const char *cause)
{
    dispatch_status_set(status, DISPATCH_UNAVAILABLE, "MAIL_FAILED", UNKNOWN_LEAD "%s: %s",
                        kind != LINK_NONE ? ", and its link works" : "", cause);
}

/* ---- the result ---- */

static void end(struct awaited_mail *awaited)
{
    struct mail_state *state = awaited->state;
    pthread_mutex_lock(&state->lock);
    struct work *work = awaited->work;
    list_remove(&awaited->link);
    pthread_cond_signal(&state->awaited_changed);
    pthread_mutex_unlock(&state->lock);
    if (work != NULL && awaited->status.code == DISPATCH_OK) {
        awaited->respond(work);
    } else if (work != NULL) {
        work->call->status = awaited->status;
        dispatch_finish_work(work, NULL);
    }
    mail_proposal_finish(&awaited->proposal);
    free(awaited);
}

static void on_applied(struct node_request *request)
{
    struct awaited_mail *awaited = CONTAINER_OF(request, struct awaited_mail, proposal.request);
    if (request->outcome != NODE_OK && awaited->status.code == DISPATCH_OK) {
        set_unknown(&awaited->status, awaited->kind,
                    "it was sent, but earlier invites may work too: send it again");
    } else if (request->outcome != NODE_OK && awaited->kind == LINK_INVITE) {
        char id[2 * ACCOUNT_KEY_BYTES + 1];
        hex_write(awaited->hash, ACCOUNT_KEY_BYTES, id);
        log_warn("mail", "the invite of a failed mail could not be revoked",
                 LOG_STR("event", "mail_invite_left"), LOG_STR("token_id", id));
    }
    end(awaited);
}

static void end_after(struct awaited_mail *awaited, enum mail_operation operation)
{
    struct dispatch *dispatch = awaited->state->dispatch;
    mail_encode_command(&(struct mail_change){.operation = operation,
                                              .user_id = bytes_of_text(awaited->user_id),
                                              .hash = {awaited->hash, ACCOUNT_HASH_BYTES}},
                        &awaited->proposal.command);
    mail_propose(dispatch, &awaited->proposal, awaited->owner, on_applied);
}

/* A relay that refuses a mail may have seen the code. A confirmation that is refused for good
 * still counts, or a member could probe addresses without limit. */
static void fail(struct awaited_mail *awaited, bool is_temporary)
{
    if (awaited->kind == LINK_INVITE) {
        end_after(awaited, MAIL_REVOKE_INVITE);
    } else if (awaited->kind == LINK_CONFIRMATION && is_temporary) {
        end_after(awaited, MAIL_CANCEL_EMAIL);
    } else {
        end(awaited);
    }
}

static void on_done(const struct mail *mail)
{
    struct awaited_mail *awaited = mail->context;
    if (mail->outcome == MAIL_ACCEPTED && awaited->kind == LINK_INVITE) {
        /* Earlier invites end only now, so a failed mail leaves the person a working link. */
        end_after(awaited, MAIL_SETTLE_INVITE);
    } else if (mail->outcome == MAIL_ACCEPTED) {
        end(awaited);
    } else if (mail->may_have_arrived && mail->retry_after_s == 0) {
        set_unknown(&awaited->status, awaited->kind, mail_summarize(mail->error).text);
        end(awaited);
    } else {
        dispatch_status_set(&awaited->status, DISPATCH_UNAVAILABLE, "MAIL_FAILED", "%s",
                            mail_summarize(mail->error).text);
        awaited->status.retry_after_s = mail->outcome == MAIL_CANCELED ? 1 : mail->retry_after_s;
        fail(awaited, awaited->status.retry_after_s > 0);
    }
}

/* ---- deadlines ---- */

/* With the lock held. NULL: no call waits. */
static struct awaited_mail *find_most_urgent(struct mail_state *state)
{
    struct awaited_mail *first = NULL;
    for (struct list *link = state->awaited.next; link != &state->awaited; link = link->next) {
        struct awaited_mail *each = LIST_ENTRY(link, struct awaited_mail, link);
        if (each->work != NULL && (first == NULL || each->respond_ns < first->respond_ns)) {
            first = each;
        }
    }
    return first;
}

/* One thread, while any call waits: those of the mailer are blocked by the relay. */
static void watch_deadlines(void *context)
{
    struct mail_state *state = context;
    pthread_mutex_lock(&state->lock);
    for (struct awaited_mail *first; (first = find_most_urgent(state)) != NULL;) {
        if (clock_monotonic_ns(clock_system()) < first->respond_ns) {
            (void)thread_wait_until(&state->awaited_changed, &state->lock, first->respond_ns);
            continue;
        }
        struct work *work = first->work;
        first->work = NULL;
        set_unknown(&work->call->status, first->kind,
                    "the relay did not respond in time, and the node is still sending it");
        pthread_mutex_unlock(&state->lock);
        dispatch_finish_work(work, NULL);
        pthread_mutex_lock(&state->lock);
    }
    state->is_watching = false;
    pthread_mutex_unlock(&state->lock);
}

/* Lists the mail even on error. Errors: ERR_NOMEM. */
static int watch(struct awaited_mail *awaited)
{
    struct mail_state *state = awaited->state;
    pthread_mutex_lock(&state->lock);
    list_push_back(&state->awaited, &awaited->link);
    pthread_cond_signal(&state->awaited_changed);
    const int rc =
        state->is_watching ? 0 : dispatch_run_apart(state->dispatch, watch_deadlines, state);
    state->is_watching = rc == 0;
    pthread_mutex_unlock(&state->lock);
    return rc;
}

static uint64_t deadline_of(const struct dispatch_call *call)
{
    const uint64_t now_ns = clock_monotonic_ns(clock_system());
    const uint64_t limit_ns = now_ns + DISPATCH_DEADLINE_MAX_MS * NS_PER_MS;
    const uint64_t deadline_ns = call->deadline_ns < limit_ns ? call->deadline_ns : limit_ns;
    return deadline_ns - (deadline_ns > now_ns + 2 * RESPONSE_MARGIN_NS ? RESPONSE_MARGIN_NS : 0);
}

/* ---- sending ---- */

static void start(struct work *work, struct mail *mail, enum link_kind kind, const uint8_t *hash,
                  void (*respond)(struct work *work))
{
    struct awaited_mail *awaited = NEW(struct awaited_mail);
    *awaited = (struct awaited_mail){.state = mail_state_of(work->dispatch),
                                     .work = work,
                                     .respond_ns = deadline_of(work->call),
                                     .respond = respond,
                                     .owner = dispatch_owner_of(&work->call->caller),
                                     .kind = kind};
    if (hash != NULL) {
        memcpy(awaited->hash, hash, sizeof(awaited->hash));
    }
    mail->owner = awaited->owner;
    mail->deadline_ns = clock_monotonic_ns(clock_system()) + MAIL_AWAITED_MAX_MS * NS_PER_MS;
    mail->done = on_done;
    mail->context = awaited;
    if (kind == LINK_CONFIRMATION) {
        memcpy(awaited->user_id, mail->user_id, sizeof(awaited->user_id));
    }
    int rc = watch(awaited); /* the call may end at any time from here on */
    if (rc == 0) {
        rc = mail_send(awaited->state->dispatch, mail);
    } else {
        mail_destroy(mail);
    }
    if (rc == ERR_CLOSED) {
        dispatch_status_set(&awaited->status, DISPATCH_UNAVAILABLE, "MAIL_FAILED",
                            "the node is shutting down");
        awaited->status.retry_after_s = 1;
    } else if (rc != 0) {
        dispatch_status_set(&awaited->status, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED",
                            "too many mails are waiting for the relay: try again later");
    }
    if (rc != 0) {
        fail(awaited, true);
    }
}

void mail_await(struct work *work, struct mail *mail, void (*respond)(struct work *work))
{
    start(work, mail, LINK_NONE, NULL, respond);
}

void mail_send_invite(struct work *work, const struct mail_invite *invite,
                      void (*respond)(struct work *work))
{
    start(work, letter_invite(work->dispatch, work->call->caller.principal->subject, invite),
          LINK_INVITE, invite->hash, respond);
}

void mail_send_confirmation(struct work *work, struct bytes email, const char *code,
                            void (*respond)(struct work *work))
{
    const char *user_id = work->call->caller.principal->subject;
    uint8_t hash[ACCOUNT_HASH_BYTES];
    auth_digest(bytes_of_text(code), hash);
    start(work, letter_confirm(work->dispatch, user_id, email, code), LINK_CONFIRMATION, hash,
          respond);
}

bool mail_is_awaited(struct dispatch *dispatch, const uint8_t id[ACCOUNT_KEY_BYTES])
{
    struct mail_state *state = mail_state_of(dispatch);
    bool is_found = false;
    pthread_mutex_lock(&state->lock);
    for (struct list *link = state->awaited.next; link != &state->awaited; link = link->next) {
        is_found |=
            memcmp(LIST_ENTRY(link, struct awaited_mail, link)->hash, id, ACCOUNT_KEY_BYTES) == 0;
    }
    pthread_mutex_unlock(&state->lock);
    return is_found;
}
