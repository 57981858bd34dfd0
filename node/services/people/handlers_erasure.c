/* EraseUser. The call empties the account, and the leader removes the rest (chat/people/). */
#include "base/errors.h"
#include "chat/accounts/account_queries.h"
#include "chat/holds/hold.h"
#include "chat/people/erasure_walk.h"
#include "chat/records/record_queries.h"
#include "dispatch/handler.h"
#include "raftogram/v1/accounts.pb-c.h"
#include "services/accounts/accounts.h"
#include "services/end_users/end_users.h"
#include "services/people/people.h"

#include <time.h>

#define RESPONSE_WAIT_NS (2 * NS_PER_S)
#define WAITING_CALLS_MAX 8 /* each has a thread; further ones respond at once */
#define POLL_NS (10 * NS_PER_MS)

static atomic_uint waiting_calls;

bool people_await_erasure(const struct work *work, const char *user_id, uint64_t wait_ns)
{
    uint64_t now_ns = clock_monotonic_ns(clock_system());
    uint64_t deadline_ns = work->call->deadline_ns;
    uint64_t half_ns = deadline_ns > now_ns ? (deadline_ns - now_ns) / 2 : 0;
    uint64_t until_ns = now_ns + (half_ns < wait_ns ? half_ns : wait_ns);
    while (chat_find_erasure(work->dispatch->chat, bytes_of_text(user_id)) != ERR_NOT_FOUND) {
        if (clock_monotonic_ns(clock_system()) >= until_ns ||
            atomic_load(&work->dispatch->is_ending)) {
            return false;
        }
        (void)nanosleep(&(struct timespec){.tv_nsec = POLL_NS}, NULL);
    }
    return true;
}

/* An account from before it listed its identities is found only by reading those of all. */
static int find_identities(struct chat *chat, struct bytes user_id, struct buf *out)
{
    SCOPED(buf) memory = {};
    struct account account;
    int rc = chat_find_account(chat, user_id, &memory, &account);
    if (rc == 0 && (account.flags & ACCOUNT_IS_EXTERNAL) != 0) {
        rc = chat_list_identities(chat, user_id, out);
    }
    buf_cut(out,
            out->size < ACCOUNT_IDENTITIES_BYTES_MAX ? out->size : ACCOUNT_IDENTITIES_BYTES_MAX);
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

static void submit(struct work *work)
{
    const Raftogram__V1__EraseUserRequest *request = (const void *)work->call->request;
    struct erasure_change change = {.operation = ERASURE_BEGIN,
                                    .user_id = bytes_of_text(request->user_id),
                                    .has_messages = request->erase_messages != 0};
    SCOPED(buf) identities = {};
    int rc = find_identities(work->dispatch->chat, change.user_id, &identities);
    change.items = buf_bytes(&identities);
    erasure_append_command(&change, &work->command);
    if (rc != 0) {
        work_finish_with_error(work, rc);
    } else if (work_prepare_encoded(work)) {
        work_submit(work);
    }
}

static void erase_start(struct work *work)
{
    work_catch_up(work, submit);
}

static bool erase_prepare(struct work *work)
{
    const Raftogram__V1__EraseUserRequest *request = (const void *)work->call->request;
    work->start = erase_start;
    work->further_right =
        end_users_rights_over(work->dispatch->chat, bytes_of_text(request->user_id));
    work->request.may_repeat = true;
    return accounts_check_enabled(work) &&
           (account_is_id(bytes_of_text(request->user_id)) ||
            work_refuse_field(work, "INVALID_FIELD", "user_id must be the id of an account"));
}

static void respond(struct work *work, bool is_erasing)
{
    Raftogram__V1__EraseUserResponse response = RAFTOGRAM__V1__ERASE_USER_RESPONSE__INIT;
    const Raftogram__V1__EraseUserRequest *request = (const void *)work->call->request;
    const struct record_key key =
        RECORD_KEY(deferred_erasure_record, bytes_of_text(request->user_id));
    response.is_erasing = is_erasing;
    response.is_waiting_for_hold = chat_get_record(work->dispatch->chat, key, NULL) == 0;
    dispatch_finish_work(work, &response.base);
}

static void wait_and_respond(void *context)
{
    struct work *work = context;
    const Raftogram__V1__EraseUserRequest *request = (const void *)work->call->request;
    bool is_done = people_await_erasure(work, request->user_id, RESPONSE_WAIT_NS);
    atomic_fetch_sub(&waiting_calls, 1);
    respond(work, !is_done);
}

/* A follower that has not applied the beginning would take the erasure for finished. */
static void begin_waiting(struct catch_up *catch_up, const struct dispatch_status *status)
{
    struct work *work = CONTAINER_OF(catch_up, struct work, catch_up);
    if (atomic_fetch_add(&waiting_calls, 1) >= WAITING_CALLS_MAX || status->code != DISPATCH_OK ||
        dispatch_run_apart(work->dispatch, wait_and_respond, work) != 0) {
        atomic_fetch_sub(&waiting_calls, 1);
        respond(work, true);
    }
}

static void erase_applied(struct work *work)
{
    if (work_refuse_result(work)) {
        return;
    }
    work->catch_up.done = begin_waiting;
    if (!catch_up_await(work->dispatch, &work->catch_up)) {
        respond(work, true);
    }
}

static bool erase_event(const struct command *command, struct admin_event *out)
{
    struct erasure_change change;
    if (command->kind != COMMAND_ERASURE || erasure_change_decode(command->value, &change) != 0) {
        return false;
    }
    out->target = change.user_id;
    out->may_repeat = 1;
    return true;
}

const struct method_row erasure_methods[] = {
    METHOD(ERASE_USER, "EraseUser", END_USERS_RIGHTS,
           METHOD_WRITES | METHOD_AUDITED | METHOD_IRREVERSIBLE, erase_prepare, erase_applied,
           .event = erase_event, .activity = "Erasing an account"),
    {0},
};
