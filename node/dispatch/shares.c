/* The limits of callers, the recount, and the queue of calls that wait for it. The frontends'
 * limits on calls and uploads bound that queue. */
#include "dispatch/shares.h"

#include "auth/guest.h"
#include "base/memory.h"
#include "chat/accounts/account_command.h"
#include "chat/accounts/share_queries.h"
#include "dispatch/awaited.h"
#include "dispatch/dispatch_internal.h"

#include <stdlib.h>

struct shares {
    struct dispatch *dispatch;
    atomic_bool is_counted; /* caches chat_has_holdings() */
    pthread_mutex_t lock;   /* guards the rest */
    struct list waiters;
    bool has_thread;
};

struct waiter {
    struct list link;
    struct work *work;
    void (*next)(struct work *work);
};

struct shares *shares_create(struct dispatch *dispatch)
{
    struct shares *shares = NEW(struct shares);
    shares->dispatch = dispatch;
    pthread_mutex_init(&shares->lock, NULL);
    list_init(&shares->waiters);
    return shares;
}

void shares_destroy(struct shares *shares)
{
    if (shares != NULL) {
        pthread_mutex_destroy(&shares->lock);
        free(shares);
    }
}

/* ---- the recount ---- */

static bool is_counted(struct shares *shares)
{
    if (!atomic_load(&shares->is_counted) && chat_has_holdings(shares->dispatch->chat)) {
        atomic_store(&shares->is_counted, true);
    }
    return atomic_load(&shares->is_counted);
}

bool shares_propose(struct dispatch *dispatch, const struct dispatch_call *call,
                    const struct share_change *change, struct dispatch_status *status)
{
    SCOPED(buf) command = {};
    share_change_append_command(change, &command);
    return awaited_propose(dispatch, call, &command, status);
}

static bool count_all(struct dispatch *dispatch, enum share_operation operation,
                      struct dispatch_status *status)
{
    struct id_page page = {0};
    for (;;) {
        int rc = chat_turn_counted_page(dispatch->chat, operation, &page);
        if (rc != 0) {
            dispatch_status_of_error(rc, status);
            return false;
        }
        if (page.count == 0) {
            return true;
        }
        const struct share_change change = {.operation = operation,
                                            .ids = {page.ids, page.count * SHARE_ID_BYTES}};
        if (!shares_propose(dispatch, NULL, &change, status)) {
            return false;
        }
    }
}

/* Once the first command is applied here, this node sees every item that apply has not counted. */
static bool take_recount(struct shares *shares, struct dispatch_status *status)
{
    static const struct share_change begin = {.operation = SHARE_BEGIN_RECOUNT};
    static const struct share_change end = {.operation = SHARE_END_RECOUNT};
    struct dispatch *dispatch = shares->dispatch;
    if (!shares_propose(dispatch, NULL, &begin, status)) {
        return false;
    }
    return is_counted(shares) || (count_all(dispatch, SHARE_COUNT_FILES, status) &&
                                  count_all(dispatch, SHARE_COUNT_HOOKS, status) &&
                                  shares_propose(dispatch, NULL, &end, status));
}

/* ---- the thread ---- */

static void resume(struct waiter *waiter, const struct dispatch_status *recount)
{
    if (recount->code == DISPATCH_OK) {
        waiter->next(waiter->work);
    } else {
        waiter->work->call->status = *recount;
        dispatch_finish_work(waiter->work, NULL);
    }
    free(waiter);
}

/* False: there are none, and the thread ends. */
static bool take_waiters(struct shares *shares, struct list *out)
{
    list_init(out);
    pthread_mutex_lock(&shares->lock);
    for (struct list *link; (link = list_pop_front(&shares->waiters)) != NULL;) {
        list_push_back(out, link);
    }
    shares->has_thread = !list_is_empty(out);
    pthread_mutex_unlock(&shares->lock);
    return !list_is_empty(out);
}

static void serve(void *context)
{
    struct shares *shares = context;
    struct list waiters;
    while (take_waiters(shares, &waiters)) {
        struct dispatch_status recount = {.code = DISPATCH_OK};
        if (!is_counted(shares)) {
            (void)take_recount(shares, &recount);
        }
        for (struct list *link; (link = list_pop_front(&waiters)) != NULL;) {
            resume(LIST_ENTRY(link, struct waiter, link), &recount);
        }
    }
}

void shares_run(struct work *work, void (*next)(struct work *work))
{
    struct shares *shares = work->dispatch->core->shares;
    struct waiter *waiter = NEW(struct waiter);
    *waiter = (struct waiter){.work = work, .next = next};
    pthread_mutex_lock(&shares->lock);
    int rc = shares->has_thread ? 0 : dispatch_run_apart(shares->dispatch, serve, shares);
    if (rc == 0) {
        shares->has_thread = true;
        list_push_back(&shares->waiters, &waiter->link);
    }
    pthread_mutex_unlock(&shares->lock);
    if (rc != 0) {
        free(waiter);
        work_finish_with_error(work, rc);
    }
}

/* ---- callers ---- */

/* An end user has the lower of two limits. */
static uint64_t file_limit(const struct dispatch_options *options, const struct principal *caller)
{
    const uint64_t common = options->file_share_bytes;
    const uint64_t own = principal_is_end_user(caller) ? options->end_users.file_bytes : 0;
    return own != 0 && (common == 0 || own < common) ? own : common;
}

static uint64_t configured_limit(struct work *work, enum share_kind kind)
{
    const struct dispatch_options *options = &work->dispatch->options;
    const struct dispatch_caller *caller = &work->call->caller;
    uint64_t limit = kind == SHARE_FILES            ? file_limit(options, caller->principal)
                     : kind == SHARE_OUTGOING_HOOKS ? options->outgoing_hook_share
                                                    : options->incoming_hook_share;
    /* Without logins a file has its uploader's address, but a hook has no creator. */
    bool has_holder = kind == SHARE_FILES || caller->principal != NULL;
    return limit != 0 && has_holder &&
                   !access_is_granted(work->dispatch, caller, AUTH_USERS, (struct bytes){0})
               ? limit
               : 0;
}

uint64_t shares_limit(struct work *work, enum share_kind kind)
{
    uint64_t limit = configured_limit(work, kind);
    return limit != 0 && is_counted(work->dispatch->core->shares) ? limit : 0;
}

void shares_prepare(struct work *work, enum share_kind kind, void (*next)(struct work *work))
{
    if (configured_limit(work, kind) == 0 || is_counted(work->dispatch->core->shares)) {
        next(work);
    } else {
        shares_run(work, next);
    }
}
