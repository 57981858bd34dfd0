/* Cluster.Compact: a read barrier, so that the node knows of every acknowledged deletion, and then
 * the erasure (driver/space/erasure.h). */
#include "base/errors.h"
#include "chat/files/file_queries.h"
#include "chat/people/erasure_walk.h"
#include "dispatch/handler.h"
#include "services/cluster/cluster_state.h"
#include "services/cluster/copy_erasure.h"
#include "services/cluster/file_erasure.h"
#include "services/files/files.h"
#include "services/people/people.h"

#include <inttypes.h>

#define PEOPLE_WAIT_NS (30 * NS_PER_S)

static void set_status(struct dispatch_status *status, int rc, const char *reason)
{
    switch (rc) {
    case 0:
        break;
    case ERR_NO_SPACE:
        dispatch_status_set(status, DISPATCH_RESOURCE_EXHAUSTED, "DISK_FULL",
                            "no space to compact: %s", reason);
        break;
    case ERR_CLOSED:
        dispatch_status_set(status, DISPATCH_UNAVAILABLE, "DRAINING",
                            "the node is stopping, or has got another store: the old one is kept");
        break;
    case ERR_BUSY:
    case ERR_TIMEOUT:
        dispatch_status_set(status, DISPATCH_UNAVAILABLE, "NO_QUORUM",
                            "deleted data is not erased yet, try again: %s", reason);
        break;
    case ERR_FULL:
        dispatch_status_set(status, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED",
                            "too many compactions are waiting: try again later");
        break;
    case ERR_CORRUPT:
        dispatch_status_set(status, DISPATCH_DATA_LOSS, "CORRUPT", "the copy is damaged: %s",
                            reason);
        break;
    default:
        dispatch_status_set(status, DISPATCH_INTERNAL, NULL, "the store is not compacted: %s",
                            reason);
        break;
    }
}

/* Hands the call back to its frontend, which calls compact_applied(). */
static void conclude(struct work *work)
{
    work->request.done(&work->request);
}

/* What the call keeps between its steps. */
struct compaction {
    uint64_t applied_index; /* before it began */
    uint64_t deleted_objects;
};

static void erase_others(void *context)
{
    struct work *work = context;
    if (copy_erasure_run(work->dispatch) != 0) {
        dispatch_status_set(&work->call->status, DISPATCH_INTERNAL, NULL,
                            "the search index cannot be removed, and may hold deleted text");
    }
    conclude(work);
}

static void erased(void *context, int rc, const char *reason)
{
    struct work *work = context;
    if (rc == 0 && copy_erasure_is_needed(work->dispatch)) {
        rc = dispatch_run_apart(work->dispatch, erase_others, work);
        if (rc == 0) {
            return;
        }
        reason = error_text(rc);
    }
    set_status(&work->call->status, rc, reason);
    conclude(work);
}

static void erase(struct work *work)
{
    const struct dispatch_options *options = &work->dispatch->options;
    int rc = options->compact(options->context, true, erased, work);
    if (rc != 0) {
        erased(work, rc, error_text(rc));
    }
}

/* If an account is still being erased, the node compacts anyway, because that may be waiting for
 * the space. The call then fails, as it does if objects in S3 cannot be deleted. */
static void erase_after_deletions(void *context)
{
    struct work *work = context;
    bool are_people_erased = people_await_erasure(work, "", PEOPLE_WAIT_NS);
    struct compaction *compaction = work->progress;
    bool is_swept = file_erasure_run(work->dispatch, work->call, &work->call->status);
    compaction->applied_index = chat_applied(work->dispatch->chat);
    if (is_swept) {
        (void)files_delete_objects(work->dispatch, work->call, &compaction->deleted_objects);
    }
    atomic_fetch_sub(&cluster_state_of(work->dispatch)->file_erasures, 1);
    if (is_swept && !are_people_erased) {
        dispatch_status_set(&work->call->status, DISPATCH_FAILED_PRECONDITION, "ERASURE_PENDING",
                            "an account is still being erased: compact again when raftogramctl "
                            "user list shows none as erasing");
    }
    if (is_swept) {
        erase(work);
    } else {
        conclude(work);
    }
}

static void begin_erasure(struct work *work)
{
    struct dispatch *dispatch = work->dispatch;
    struct compaction *compaction = work->progress = ARENA_NEW(&work->arena, struct compaction);
    compaction->applied_index = chat_applied(dispatch->chat);
    if (!chat_has_files(dispatch->chat) &&
        chat_find_erasure(dispatch->chat, (struct bytes){0}) == ERR_NOT_FOUND) {
        erase(work);
        return;
    }
    int rc = atomic_fetch_add(&cluster_state_of(dispatch)->file_erasures, 1) < FILE_ERASURES_MAX
                 ? dispatch_run_apart(dispatch, erase_after_deletions, work)
                 : ERR_FULL;
    if (rc != 0) {
        atomic_fetch_sub(&cluster_state_of(dispatch)->file_erasures, 1);
        erased(work, rc, error_text(rc));
    }
}

static uint64_t count_deleted_objects(const struct work *work)
{
    return work->progress != NULL ? ((const struct compaction *)work->progress)->deleted_objects
                                  : 0;
}

/* The objects are gone although the call fails, and a repetition would not count them. */
static void fail(struct work *work)
{
    const struct dispatch_status cause = work->call->status;
    if (count_deleted_objects(work) > 0) {
        dispatch_status_set(&work->call->status, cause.code, cause.reason,
                            "%.190s; files deleted from S3, also for earlier backups: %" PRIu64,
                            cause.message, count_deleted_objects(work));
    }
    dispatch_finish_work(work, NULL);
}

static void respond(struct work *work)
{
    size_t damaged_count;
    buf_reset(&work->command);
    const int rc = copy_erasure_find_damaged(work->dispatch, &work->command, &damaged_count);
    if (rc != 0) {
        dispatch_status_of_error(rc, &work->call->status);
        fail(work);
        return;
    }
    Raftogram__V1__CompactResponse response = RAFTOGRAM__V1__COMPACT_RESPONSE__INIT;
    PROTO_ADD_TEXTS(&work->arena, &response, damaged_folders, buf_bytes(&work->command));
    response.deleted_object_count = count_deleted_objects(work);
    if (response.deleted_object_count > 0) {
        response.objects_case = RAFTOGRAM__V1__COMPACT_RESPONSE__OBJECTS_DELETED_OBJECT_COUNT;
    }
    dispatch_finish_work(work, &response.base);
}

static bool is_cut_off(enum node_outcome outcome)
{
    return outcome == NODE_NO_QUORUM || outcome == NODE_DISK_FULL || outcome == NODE_STANDS_STILL;
}

static void shrunk(void *context, int rc, const char *reason)
{
    (void)rc; /* logged; the caller gets the barrier's error */
    (void)reason;
    conclude(context);
}

/* Called twice: after the read barrier, and after the erasure. A node that fails the barrier cannot
 * promise erasure, but may need the space to catch up: it compacts its store, and then fails. */
static void compact_applied(struct work *work)
{
    const struct dispatch_options *options = &work->dispatch->options;
    if (is_cut_off(work->request.outcome) && !work->is_local) {
        work->is_local = true;
        if (options->compact(options->context, false, shrunk, work) != 0) {
            work_finish_with_outcome(work);
        }
    } else if (work->request.outcome != NODE_OK) {
        work_finish_with_outcome(work);
    } else if (!work->is_local) {
        work->is_local = true;
        begin_erasure(work);
    } else if (work->call->status.code != DISPATCH_OK) {
        fail(work);
    } else {
        const struct compaction *compaction = work->progress;
        atomic_store(&cluster_state_of(work->dispatch)->disk_erasure.compacted_index,
                     compaction->applied_index);
        respond(work);
    }
}

const struct method_row compact_methods[] = {
    METHOD(COMPACT, "Compact", AUTH_OPERATE, METHOD_WRITES | METHOD_AUDITED | METHOD_NO_ALLOWANCE,
           work_prepare_read, compact_applied),
    {0},
};
