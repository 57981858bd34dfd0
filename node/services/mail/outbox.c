/* Holds this node's resets and notices until they end, and takes over those of lost nodes. */
#include "services/mail/outbox.h"

#include "base/errors.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/random.h"
#include "base/table_hash.h"
#include "base/thread.h"
#include "chat/accounts/account_queries.h"
#include "chat/mail/mail.h"
#include "chat/records/record_queries.h"
#include "mail/plain.h"
#include "services/languages/languages.h"
#include "services/mail/letters.h"
#include "services/mail/proposals.h"
#include "services/mail/reports.h"

#include <stdio.h>
#include <stdlib.h>

#define POLL_NS NS_PER_S
#define SCAN_MAX 128 /* records in one poll */

/* The context of a mail. */
struct held {
    struct list link; /* in state->held */
    struct mail_state *state;
    struct mail *mail;
    struct mail_proposal proposal; /* that precedes the sending */
    /* The call that waits for the proposal, if any, and a copy of its result's items. */
    struct work *work;
    void (*respond)(struct work *work);
    struct buf items;
    char user_id[MAIL_USER_ID_BYTES_MAX + 1];
    uint8_t hash[ACCOUNT_HASH_BYTES];
    uint8_t former_hash[ACCOUNT_HASH_BYTES]; /* of the record that it takes over */
    bool is_reset;
    bool is_stored;
    /* Under the state's lock. A follower may apply these late, so absence alone says nothing. */
    bool has_seen_record;
    bool has_seen_link;
};

static struct mail_change change_of(const struct held *held, enum mail_operation operation)
{
    return (struct mail_change){.operation = operation,
                                .user_id = bytes_of_text(held->user_id),
                                .hash = {held->hash, sizeof(held->hash)}};
}

/* ---- a mail of this node ---- */

/* With the lock held. False: its record or its link has ended. Only the numbers of `owed` are
 * valid, and zero without a record. After an error of the store, the mail is sent. */
static bool observe(struct held *held, struct mail_owed *owed)
{
    struct chat *chat = held->state->dispatch->chat;
    uint8_t subject[ACCOUNT_KEY_BYTES];
    account_subject_key(bytes_of_text(held->user_id), subject);
    *owed = (struct mail_owed){0};
    int rc = CHAT_FIND(chat, NULL, owed, mail_owed_record, subject, held->hash);
    held->has_seen_record |= rc == 0;
    if (rc == ERR_NOT_FOUND && held->has_seen_record) {
        return false;
    }
    if (!held->is_reset) {
        return true;
    }
    SCOPED(buf) memory = {};
    struct account_token link;
    rc = chat_find_token(chat, held->hash, &memory, &link);
    held->has_seen_link |= rc == 0 || held->has_seen_record;
    return rc != ERR_NOT_FOUND || !held->has_seen_link;
}

static bool is_current(const struct mail *mail)
{
    struct held *held = mail->context;
    struct mail_owed owed;
    pthread_mutex_lock(&held->state->lock);
    const bool is_owed = observe(held, &owed);
    pthread_mutex_unlock(&held->state->lock);
    if (!is_owed || !held->is_reset) {
        return is_owed;
    }
    SCOPED(buf) memory = {};
    struct account account;
    const int rc = chat_find_account(held->state->dispatch->chat, bytes_of_text(mail->user_id),
                                     &memory, &account);
    return rc == 0 ? mail_may_reset(&account) && account.password_index == mail->version
                   : rc != ERR_NOT_FOUND;
}

static void release(struct held *held)
{
    pthread_mutex_lock(&held->state->lock);
    list_remove(&held->link);
    pthread_mutex_unlock(&held->state->lock);
    mail_proposal_finish(&held->proposal);
    buf_finish(&held->items);
    free(held);
}

static void postpone(struct held *held)
{
    log_info("mail", "a mail is left for the leader to send", LOG_STR("event", "mail_postponed"),
             LOG_STR("user", held->user_id));
    release(held);
}

static void on_done(const struct mail *mail)
{
    struct held *held = mail->context;
    struct mail_state *state = held->state;
    const bool has_failed = mail->outcome != MAIL_ACCEPTED && !mail->is_withdrawn;
    const bool is_interrupted =
        has_failed && mail->outcome != MAIL_REJECTED && atomic_load(&state->is_stopping);
    if (is_interrupted && held->is_stored) {
        postpone(held);
        return;
    }
    if (has_failed) {
        mail_report_given_up(state, mail->purpose, mail->user_id,
                             is_interrupted                   ? "the node is shutting down"
                             : mail->outcome == MAIL_REJECTED ? "it was refused permanently"
                                                              : "its attempts or its time ran out");
    }
    const struct mail_change change = change_of(held, MAIL_SETTLE_OWED);
    mail_note(state, &change);
    release(held);
}

/* Takes the mail. `former_hash` may be NULL. */
static struct held *hold(struct mail_state *state, struct mail *mail, const uint8_t *hash,
                         const uint8_t *former_hash)
{
    struct held *held = NEW(struct held);
    held->state = state;
    held->mail = mail;
    held->is_reset = strcmp(mail->purpose, "reset") == 0;
    memcpy(held->user_id, mail->user_id, sizeof(held->user_id));
    memcpy(held->hash, hash, sizeof(held->hash));
    memcpy(held->former_hash, former_hash != NULL ? former_hash : hash, sizeof(held->former_hash));
    mail->context = held;
    mail->is_current = is_current;
    mail->done = on_done;
    pthread_mutex_lock(&state->lock);
    list_push_back(&state->held, &held->link);
    pthread_mutex_unlock(&state->lock);
    return held;
}

static void submit(struct held *held)
{
    const char *purpose = held->mail->purpose;
    const int rc = mail_send(held->state->dispatch, held->mail);
    if (rc != 0 && held->is_stored) {
        postpone(held);
    } else if (rc != 0) {
        mail_report_drop(held->state, purpose, held->user_id,
                         rc == ERR_CLOSED ? "the node is shutting down"
                                          : "too many mails were waiting for the relay");
        release(held);
    }
}

/* A new notice is sent even without a record. */
static void on_stored(struct node_request *request)
{
    struct held *held = CONTAINER_OF(request, struct held, proposal.request);
    const bool is_new = memcmp(held->hash, held->former_hash, sizeof(held->hash)) == 0;
    held->is_stored = request->outcome == NODE_OK && request->result.outcome == COMMAND_OK;
    if (held->work != NULL) {
        held->respond(held->work);
    }
    if (held->is_stored || is_new) {
        submit(held);
    } else {
        mail_destroy(held->mail);
        release(held);
    }
}

void mail_outbox_send_reset(struct mail_state *state, struct mail *mail, const uint8_t *hash)
{
    struct held *held = hold(state, mail, hash, NULL);
    held->is_stored = true;
    submit(held);
}

void mail_send_notice(struct work *work, struct mail *mail, void (*respond)(struct work *work))
{
    struct dispatch *dispatch = work->dispatch;
    if (mail == NULL) {
        respond(work);
        return;
    }
    uint8_t hash[ACCOUNT_HASH_BYTES];
    random_bytes(hash, sizeof(hash));
    memcpy(mail->id, hash, sizeof(mail->id));
    struct held *held = hold(mail_state_of(dispatch), mail, hash, NULL);
    struct mail_change change = change_of(held, MAIL_OWE_NOTICE);
    change.email = bytes_of_text(mail->to);
    change.error = mail_plain_text(mail);
    struct bytes *items = &work->request.result.items;
    buf_append(&held->items, items->data, items->size);
    if (!buf_failed(&held->items) &&
        change.email.size + change.error.size <= MAIL_NOTICE_BYTES_MAX) {
        *items = buf_bytes(&held->items);
        held->work = work;
        held->respond = respond;
        mail_encode_command(&change, &held->proposal.command);
        mail_propose(dispatch, &held->proposal, NODE_OWNER_JOBS, on_stored);
    } else {
        submit(held);
        respond(work);
    }
}

/* `now_ms` is 0 while nothing can be proposed. */
static void renew_leases(struct mail_state *state, uint64_t now_ms)
{
    pthread_mutex_lock(&state->lock);
    LIST_FOR_EACH (link, &state->held) {
        struct held *held = LIST_ENTRY(link, struct held, link);
        struct mail_owed owed;
        if (observe(held, &owed) && owed.lease_ms != 0 &&
            owed.lease_ms < now_ms + MAIL_LEASE_MIN_MS / 2) {
            const struct mail_change change = change_of(held, MAIL_RENEW_OWED);
            mail_note(state, &change);
        }
    }
    pthread_mutex_unlock(&state->lock);
}

/* ---- the mails of lost nodes ---- */

static bool is_held(struct mail_state *state, struct bytes hash)
{
    bool is_found = false;
    pthread_mutex_lock(&state->lock);
    LIST_FOR_EACH (link, &state->held) {
        const struct held *held = LIST_ENTRY(link, struct held, link);
        is_found |= memcmp(held->hash, hash.data, hash.size) == 0 ||
                    memcmp(held->former_hash, hash.data, hash.size) == 0;
    }
    pthread_mutex_unlock(&state->lock);
    return is_found;
}

/* A reset gets a new Message-ID, since its link is new. Errors: ERR_NOT_FOUND (the link has ended),
 * those of the store. */
static int rewrite(struct dispatch *dispatch, const struct mail_owed *owed, const char *code,
                   struct mail **out)
{
    if (owed->text.size > 0) {
        *out = mail_create(MAIL_BACKGROUND, "notice", owed->email, owed->user_id);
        memcpy((*out)->id, owed->first_hash.data, MAIL_ID_BYTES);
        (*out)->language = languages_choose(dispatch, owed->user_id);
        mail_set_plain_text(*out, owed->text);
        return 0;
    }
    SCOPED(buf) link_memory = {}, account_memory = {};
    struct account_token link;
    struct account account;
    int rc = chat_find_token(dispatch->chat, owed->hash.data, &link_memory, &link);
    if (rc == 0) {
        rc = chat_find_account(dispatch->chat, owed->user_id, &account_memory, &account);
    }
    if (rc != 0 || !mail_is_link_open(owed, &link, &account)) {
        return rc != 0 ? rc : ERR_NOT_FOUND;
    }
    *out = letter_reset(dispatch, &account, code);
    return 0;
}

static void settle(struct mail_state *state, const struct mail_owed *owed)
{
    mail_note(state, &(struct mail_change){.operation = MAIL_SETTLE_OWED,
                                           .user_id = owed->user_id,
                                           .hash = owed->hash});
}

static void take_over(struct mail_state *state, const struct mail_owed *owed, uint64_t now_ms)
{
    const bool is_notice = owed->text.size > 0;
    const uint64_t end_ms =
        owed->created_ms + (is_notice ? MAIL_NOTICE_SENDING_MS : MAIL_RESET_SENDING_MS);
    /* This comes first, because an expired link may be gone, and would look revoked. */
    if (now_ms >= end_ms) {
        char user_id[MAIL_USER_ID_BYTES_MAX + 1];
        (void)snprintf(user_id, sizeof(user_id), "%.*s", (int)owed->user_id.size,
                       (const char *)owed->user_id.data);
        mail_report_given_up(state, is_notice ? "notice" : "reset", user_id,
                             "its time ran out before a node could resume it");
        settle(state, owed);
        return;
    }
    struct auth_secret code;
    struct mail *mail = NULL;
    if (auth_create_secret(AUTH_INVITE_PREFIX, &code) != 0) {
        return;
    }
    const int rc = rewrite(state->dispatch, owed, code.text, &mail);
    if (rc == ERR_NOT_FOUND) {
        settle(state, owed);
    }
    if (rc != 0) {
        return;
    }
    mail->deadline_ns = clock_monotonic_ns(clock_system()) + (end_ms - now_ms) * NS_PER_MS;
    mail->owner = (uint32_t)table_hash(owed->user_id.data, owed->user_id.size);
    /* Half of the queue stays free for new requests. */
    if (!mailer_has_room(state->mailer, mail, MAILER_QUEUE_MAX / 2, 0)) {
        mail_destroy(mail);
        return;
    }
    struct held *held = hold(state, mail, code.digest, owed->hash.data);
    struct mail_change change = change_of(held, MAIL_TAKE_OWED);
    change.proof = owed->hash;
    mail_encode_command(&change, &held->proposal.command);
    mail_propose(state->dispatch, &held->proposal, NODE_OWNER_JOBS, on_stored);
}

static void scan(struct mail_state *state, struct record_key *cursor, uint64_t now_ms)
{
    const struct record_key prefix = RECORD_PREFIX(mail_owed_record);
    SCOPED(buf) value = {};
    for (size_t i = 0; i < SCAN_MAX; i++) {
        struct mail_owed owed;
        if (chat_next_record(state->dispatch->chat, &prefix, cursor, &value) != 0) {
            cursor->size = 0;
            break;
        }
        if (RECORD_DECODE(mail_owed_record, buf_bytes(&value), &owed) == 0 &&
            owed.lease_ms <= now_ms && !is_held(state, owed.hash)) {
            take_over(state, &owed, now_ms);
        }
    }
}

/* ---- the thread ---- */

static void *run_thread(void *context)
{
    struct mail_state *state = context;
    struct record_key cursor = {0};
    pthread_mutex_lock(&state->lock);
    while (!atomic_load(&state->is_stopping)) {
        if (!state->options.is_on) {
            pthread_cond_wait(&state->outbox_changed, &state->lock);
            continue;
        }
        if (thread_wait_until(&state->outbox_changed, &state->lock,
                              clock_monotonic_ns(clock_system()) + POLL_NS)) {
            continue;
        }
        pthread_mutex_unlock(&state->lock);
        struct node_status node;
        node_get_status(state->dispatch->node, &node);
        const uint64_t now_ms = node.is_ready ? (uint64_t)node.log_time_ms : 0;
        renew_leases(state, now_ms);
        if (node.raft.role == RAFT_LEADER) {
            scan(state, &cursor, now_ms);
        }
        pthread_mutex_lock(&state->lock);
    }
    pthread_mutex_unlock(&state->lock);
    return NULL;
}

int dispatch_start_mail(struct dispatch *dispatch)
{
    struct mail_state *state = mail_state_of(dispatch);
    const int rc = thread_start_masked(&state->outbox_thread, "outbox", run_thread, state);
    state->has_outbox_thread = rc == 0;
    return rc;
}

void mail_outbox_stop(struct mail_state *state)
{
    pthread_mutex_lock(&state->lock);
    const bool is_first = !atomic_exchange(&state->is_stopping, true);
    pthread_cond_signal(&state->outbox_changed);
    pthread_mutex_unlock(&state->lock);
    if (is_first && state->has_outbox_thread) {
        pthread_join(state->outbox_thread, NULL);
    }
}
