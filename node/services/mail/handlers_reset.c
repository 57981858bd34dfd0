/* RequestPasswordReset. It responds once the link is stored, and no earlier for a login that gets
 * none. Only a request that will be mailed writes a log entry.
 *
 * This follows OWASP's Forgot Password Cheat Sheet, except that using a link logs the person in.
 * The response shows that the account exists only if the commit outlasts the hold (reset_queue.h),
 * or if the leader is lost or the node shuts down during it. */
#include "base/cluster_time.h"
#include "base/errors.h"
#include "base/memory.h"
#include "base/text_file.h"
#include "chat/accounts/account_queries.h"
#include "chat/mail/mail.h"
#include "chat/records/record_queries.h"
#include "dispatch/login/account_fields.h"
#include "raftogram/v1/accounts.pb-c.h"
#include "services/mail/letters.h"
#include "services/mail/outbox.h"
#include "services/mail/proposals.h"
#include "services/mail/reports.h"

#include <ctype.h>
#include <stdlib.h>
#include <sys/param.h>

/* A commit should end within the hold. The read barrier shows how slow the network is. */
#define HOLD_MIN_NS (100 * NS_PER_MS)
#define HOLD_MAX_NS (2 * NS_PER_S)
#define HOLD_PER_BARRIER 4

/* The call ends when the queue, the reader and any proposal have released it. */
struct pending_call {
    struct reset_hold hold;
    struct work *work;
    uint64_t begin_ns;
    atomic_uint holders;
};

/* A link on its way through the log. */
struct reset {
    struct mail_proposal proposal;
    struct list link; /* in state->resets */
    struct mail_state *state;
    struct pending_call *call;
    struct mail *mail;
    uint8_t hash[ACCOUNT_HASH_BYTES];
    /* Those of the mail, which may be sent before the reset leaves the list. */
    uint32_t owner;
    char user_id[MAIL_USER_ID_BYTES_MAX + 1];
};

enum admission { RESET_ADMITTED, RESET_HAD_ENOUGH, RESET_NO_CAPACITY };

static void release_call(struct reset_hold *hold)
{
    struct pending_call *call = CONTAINER_OF(hold, struct pending_call, hold);
    Raftogram__V1__RequestPasswordResetResponse response =
        RAFTOGRAM__V1__REQUEST_PASSWORD_RESET_RESPONSE__INIT;
    if (atomic_fetch_sub(&call->holders, 1) == 1) {
        const bool is_ok = call->work->call->status.code == DISPATCH_OK;
        dispatch_finish_work(call->work, is_ok ? &response.base : NULL);
    }
}

/* The caller is told only of a leader that was lost since the barrier. A lasting refusal, such as
 * a full disk, would show that the account exists. */
static bool has_lost_leader(enum node_outcome outcome)
{
    return outcome == NODE_NOT_LEADER || outcome == NODE_NO_QUORUM ||
           outcome == NODE_COMMIT_UNKNOWN || outcome == NODE_DEADLINE || outcome == NODE_DRAINING;
}

/* Few links of an account are in flight, or a flood of requests would all be proposed. Each needs
 * room in the queue, or a stranger could use up an account's resets with mails that are dropped. */
static enum admission admit(struct reset *reset)
{
    struct mail_state *state = reset->state;
    size_t count = 0;
    size_t own_count = 0;
    size_t granted_count = 0;
    pthread_mutex_lock(&state->lock);
    LIST_FOR_EACH (link, &state->resets) {
        const struct reset *other = LIST_ENTRY(link, struct reset, link);
        count++;
        own_count += other->owner == reset->owner;
        granted_count += strcmp(other->user_id, reset->user_id) == 0;
    }
    const bool has_capacity = mailer_has_room(state->mailer, reset->mail, count, own_count);
    const enum admission admission = granted_count >= MAIL_PER_HOUR_MAX ? RESET_HAD_ENOUGH
                                     : has_capacity                     ? RESET_ADMITTED
                                                                        : RESET_NO_CAPACITY;
    if (admission == RESET_ADMITTED) {
        list_push_back(&state->resets, &reset->link);
    }
    pthread_mutex_unlock(&state->lock);
    return admission;
}

static void on_applied(struct node_request *request)
{
    struct reset *reset = CONTAINER_OF(request, struct reset, proposal.request);
    struct mail_state *state = reset->state;
    const enum command_outcome outcome = request->result.outcome;
    if (request->outcome == NODE_OK && outcome == COMMAND_OK) {
        mail_outbox_send_reset(state, reset->mail, reset->hash);
    } else {
        if (request->outcome != NODE_OK || outcome == COMMAND_TOO_MANY_TOKENS) {
            mail_report_drop(state, "reset", reset->mail->user_id,
                             "the cluster could not store the link");
        }
        mail_destroy(reset->mail);
    }
    pthread_mutex_lock(&state->lock);
    list_remove(&reset->link);
    pthread_mutex_unlock(&state->lock);
    if (has_lost_leader(request->outcome)) {
        dispatch_status_of_outcome(state->dispatch, request, &reset->call->work->call->status);
    }
    release_call(&reset->call->hold);
    mail_proposal_finish(&reset->proposal);
    free(reset);
}

static void grant(struct mail_state *state, const struct account *account,
                  struct pending_call *call)
{
    const uint32_t owner = call->hold.owner;
    struct auth_secret code;
    if (auth_create_secret(AUTH_INVITE_PREFIX, &code) != 0) {
        mail_report_drop(state, "reset", "", "out of memory");
        return;
    }
    struct reset *reset = NEW(*reset);
    reset->mail = letter_reset(state->dispatch, account, code.text);
    reset->mail->deadline_ns =
        clock_monotonic_ns(clock_system()) + MAIL_RESET_SENDING_MS * NS_PER_MS;
    memcpy(reset->hash, code.digest, sizeof(reset->hash));
    reset->state = state;
    reset->owner = reset->mail->owner = owner;
    memcpy(reset->user_id, reset->mail->user_id, sizeof(reset->user_id));
    const enum admission admission = admit(reset);
    if (admission == RESET_ADMITTED) {
        mail_encode_command(&(struct mail_change){.operation = MAIL_REQUEST_RESET,
                                                  .user_id = account->id,
                                                  .hash = {code.digest, sizeof(code.digest)},
                                                  .email = account->email},
                            &reset->proposal.command);
        reset->call = call;
        atomic_fetch_add(&call->holders, 1);
        mail_propose(state->dispatch, &reset->proposal, owner, on_applied);
        return;
    }
    if (admission == RESET_NO_CAPACITY) {
        mail_report_drop(state, "reset", reset->mail->user_id, "too many resets were requested");
    }
    mail_destroy(reset->mail);
    free(reset);
}

/* Apply would refuse each link and count none, so requests could fill the log. */
static bool check_invites(struct mail_state *state, struct bytes user_id, uint64_t now_ms)
{
    SCOPED(buf) list = {};
    size_t count = 0;
    (void)chat_list_tokens(state->dispatch->chat, user_id, &list);
    const struct account_owned *items = (const void *)list.data;
    for (size_t i = 0; i < list.size / sizeof(*items); i++) {
        count += items[i].kind == ACCOUNT_INVITE && load_u64(items[i].expires_ms) > now_ms;
    }
    if (count >= ACCOUNT_INVITES_MAX) {
        char id[ACCOUNT_ID_BYTES_MAX + 1] = "";
        memcpy(id, user_id.data, user_id.size);
        mail_report_drop(state, "reset", id, "the account has too many open invites");
    }
    return count < ACCOUNT_INVITES_MAX;
}

static void consider(struct mail_state *state, struct bytes login, struct pending_call *call)
{
    struct chat *chat = state->dispatch->chat;
    SCOPED(buf) account_memory = {}, times_memory = {};
    struct account account;
    struct mail_times times;
    if (chat_find_login(chat, login, &account_memory, &account) == 0 && mail_may_reset(&account) &&
        CHAT_READ(chat, &times_memory, &times, mail_times_record, account.id) == 0) {
        const uint64_t now_ms = (uint64_t)cluster_time_ms();
        const size_t count = mail_recent_times(times.resets, now_ms).size / sizeof(uint64_t);
        if (count < MAIL_PER_HOUR_MAX && check_invites(state, account.id, now_ms)) {
            grant(state, &account, call);
        }
    }
}

static struct bytes login_of(const struct work *work)
{
    const Raftogram__V1__RequestPasswordResetRequest *request = (const void *)work->call->request;
    return text_trim(bytes_of_text(request->login));
}

static bool request_prepare(struct work *work)
{
    if (!accounts_check_enabled(work) || !mail_check_enabled(work)) {
        return false;
    }
    struct pending_call *call = NEW(struct pending_call);
    call->work = work;
    call->begin_ns = clock_monotonic_ns(clock_system());
    work_keep(work, call, free);
    work->request.kind = NODE_REQUEST_READ;
    /* Not with the command, whose refusal would show that the account exists. */
    work->request.lifetime_ms = MAIL_RESET_TTL_MS;
    return (login_of(work).size > 0 && login_of(work).size <= ACCOUNT_EMAIL_BYTES_MAX) ||
           work_refuse_field(work, "INVALID_FIELD",
                             "login must be a user id or an address, of at most 254 bytes");
}

static void request_read(struct work *work)
{
    struct mail_state *state = mail_state_of(work->dispatch);
    struct pending_call *call = work->kept;
    const struct bytes typed = login_of(work);
    char login[ACCOUNT_EMAIL_BYTES_MAX];
    for (size_t i = 0; i < typed.size; i++) {
        login[i] = (char)tolower(((const unsigned char *)typed.data)[i]);
    }
    const uint64_t now_ns = clock_monotonic_ns(clock_system());
    const uint64_t hold_ns = HOLD_MIN_NS + HOLD_PER_BARRIER * (now_ns - call->begin_ns);
    call->hold = (struct reset_hold){.due_ns = now_ns + MIN(hold_ns, HOLD_MAX_NS),
                                     .owner = dispatch_owner_of(&work->call->caller),
                                     .release = release_call};
    atomic_store(&call->holders, 2);
    const int rc = reset_queue_push(&state->requested, &call->hold);
    if (rc != 0) {
        work->request.outcome = rc == ERR_CLOSED ? NODE_DRAINING : NODE_OVERLOADED;
        work_finish_with_outcome(work);
        return;
    }
    consider(state, (struct bytes){login, typed.size}, call);
    release_call(&call->hold);
}

const struct method_row mail_reset_methods[] = {
    METHOD(REQUEST_PASSWORD_RESET, "RequestPasswordReset", ANY_CALLER,
           METHOD_WRITES | METHOD_OPEN | METHOD_AUDITED | METHOD_NO_ALLOWANCE, request_prepare,
           work_finish_with_outcome, request_read, .activity = "Changing your password"),
    {0},
};
