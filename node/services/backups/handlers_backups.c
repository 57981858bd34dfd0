/* Cluster.TakeBackup: asks the thread `backups` for a run, and waits for it on a thread of its own.
 */
#include "base/isolation.h"
#include "base/thread.h"
#include "services/backups/board.h"

#define CALLERS_MAX 16
#define PATIENCE_NS (15 * NS_PER_S) /* with a silent destination; more than the S3 client's */
#define LOOK_NS (200 * NS_PER_MS)

/* The run has a barrier of its own. This one confirms the caller, and fails without a quorum. */
static bool take_prepare(struct work *work)
{
    const Raftogram__V1__TakeBackupRequest *request = (const void *)work->call->request;
    work->further_right = request->take_ownership ? AUTH_OPERATE : 0;
    work->request.kind = NODE_REQUEST_READ;
    return true;
}

static void await_run(struct board *board, bool takes_ownership, struct dispatch_status *status,
                      struct backups_taken *out)
{
    pthread_mutex_lock(&board->lock);
    const uint64_t number = ++board->requested;
    if (takes_ownership) {
        board->ownership_requested = number;
    }
    pthread_cond_broadcast(&board->changed);
    while (board->served < number && !atomic_load(&board->is_stopping) &&
           board_silence_ns(board) < PATIENCE_NS) {
        (void)thread_wait_until(&board->changed, &board->lock, board_now_ns() + LOOK_NS);
    }
    if (board->served >= number) {
        *status = board->status;
        *out = board->taken;
    } else if (atomic_load(&board->is_stopping)) {
        dispatch_status_set(status, DISPATCH_UNAVAILABLE, "DRAINING",
                            "the node is stopping: ask another node");
    } else {
        dispatch_status_set(status, DISPATCH_UNAVAILABLE, "BACKUP_FAILED",
                            "%.200s does not respond", board->destination);
    }
    pthread_mutex_unlock(&board->lock);
}

/* Then hands the call back to its frontend, which calls take_applied() again. */
static void wait_apart(void *context)
{
    struct work *work = context;
    struct board *board = board_of(work->dispatch);
    const Raftogram__V1__TakeBackupRequest *request = (const void *)work->call->request;
    await_run(board, request->take_ownership, &work->call->status, work->progress);
    atomic_fetch_sub(&board->callers, 1);
    work->request.done(&work->request);
}

static void begin(struct work *work)
{
    struct board *board = board_of(work->dispatch);
    if (board->options.config == NULL) {
        work_fail(work, DISPATCH_FAILED_PRECONDITION, "BACKUPS_DISABLED", "%s",
                  isolation_is_on()
                      ? "backups are off, because " ISOLATION_REASON
                      : "this node has no destination: set backups.dir or backups.s3");
        return;
    }
    work->is_local = true;
    work->progress = ARENA_NEW(&work->arena, struct backups_taken);
    if (atomic_fetch_add(&board->callers, 1) >= CALLERS_MAX ||
        dispatch_run_apart(work->dispatch, wait_apart, work) != 0) {
        atomic_fetch_sub(&board->callers, 1);
        work_fail(work, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED",
                  "too many calls are waiting for a backup: try again later");
    }
}

static void take_applied(struct work *work)
{
    if (work->request.outcome != NODE_OK) {
        work_finish_with_outcome(work);
    } else if (!work->is_local) {
        begin(work);
    } else if (work->call->status.code != DISPATCH_OK) {
        dispatch_finish_work(work, NULL);
    } else {
        struct backups_taken *taken = work->progress;
        Raftogram__V1__TakeBackupResponse response = RAFTOGRAM__V1__TAKE_BACKUP_RESPONSE__INIT;
        response.backup_id = taken->backup.id;
        response.unix_ms = taken->backup.unix_ms;
        response.is_unchanged = taken->is_unchanged;
        response.stored_bytes = taken->sent_bytes;
        dispatch_finish_work(work, &response.base);
    }
}

const struct method_row backups_methods[] = {
    METHOD(TAKE_BACKUP, "TakeBackup", AUTH_BACKUP, METHOD_AUDITED | METHOD_CHANGES_CLUSTER,
           take_prepare, take_applied, .activity = "Taking a backup"),
    {0},
};
