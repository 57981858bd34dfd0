/* Passes over the list of removed objects. */
#include "services/files/deleter.h"

#include "base/errors.h"
#include "base/isolation.h"
#include "base/log.h"
#include "base/thread.h"
#include "chat/files/file_queries.h"
#include "chat/people/erased_accounts.h"
#include "driver/jobs/job_runner.h"
#include "services/files/marker.h"
#include "services/files/survey.h"

#include <string.h>

#define PAGE_OBJECTS 256
#define MARKER_TRIES 10 /* in one interval */

struct pass {
    struct bucket *bucket;
    const struct dispatch_call *call; /* NULL: the leader's own */
    uint64_t now_ms;                  /* log time; UINT64_MAX: all are due */
    uint64_t mark_ns; /* when the marker is to be advanced; 0: before the next deletion */
    bool has_waiting; /* some objects were never deleted */
    struct erased_accounts erased; /* whose objects are not kept */
    uint64_t listed;
    struct record_key after;
    size_t seen; /* of one page */
    size_t count;
    struct file_object due[FILE_DELETED_MAX];
    bool is_first[FILE_DELETED_MAX]; /* it was never deleted before */
    uint64_t deleted_count;          /* for the first time */
    struct dispatch_status status;
};

static uint64_t keep_ms_of(const struct bucket *bucket)
{
    return bucket->dispatch->options.s3_keep_deleted_ns / NS_PER_MS;
}

/* ---- a pass ---- */

static int note_object(void *context, struct bytes key, struct bytes value)
{
    struct pass *pass = context;
    struct removed_object removed;
    struct file_object object;
    if (key.size != RECORD_PREFIX(removed_object_record).size + FILE_OBJECT_BYTES ||
        RECORD_DECODE(removed_object_record, value, &removed) != 0) {
        return ERR_CORRUPT;
    }
    memcpy(object.bytes, (const uint8_t *)key.data + key.size - FILE_OBJECT_BYTES,
           FILE_OBJECT_BYTES);
    pass->after = RECORD_KEY(removed_object_record, object.bytes);
    pass->seen++;
    pass->listed++;
    const bool is_kept = !erased_accounts_have(&pass->erased, removed.owner);
    if (removed_object_due_ms(&removed, is_kept ? keep_ms_of(pass->bucket) : 0) <= pass->now_ms) {
        pass->is_first[pass->count] = removed.deleted_ms == 0;
        pass->due[pass->count++] = object;
    }
    return pass->count == FILE_DELETED_MAX ? ERR_FULL : 0;
}

/* Leaves only the deleted ones in `due`. */
static void delete_objects(struct pass *pass)
{
    struct bucket_waiter waiter;
    struct s3_call *calls[FILE_DELETED_MAX] = {0};
    size_t deleted = 0;
    bucket_waiter_init(&waiter, pass->bucket);
    for (size_t i = 0; i < pass->count; i++) {
        char key[FILE_OBJECT_KEY_BYTES + 1];
        file_object_write_key(&pass->due[i], key);
        s3_delete(pass->bucket->s3, key, &waiter.events, &calls[i]);
    }
    for (size_t i = 0; i < pass->count; i++) {
        if (bucket_await(&waiter, calls[i]) == 0) {
            pass->due[deleted++] = pass->due[i];
            pass->deleted_count += pass->is_first[i];
        } else {
            bucket_fail(pass->bucket, &pass->status);
        }
        s3_close(calls[i]);
    }
    bucket_waiter_finish(&waiter);
    atomic_fetch_add(&pass->bucket->deletions, deleted);
    pass->count = deleted;
}

static bool holds_marker(struct pass *pass)
{
    const uint64_t now_ns = clock_monotonic_ns(clock_system());
    if (now_ns < pass->mark_ns) {
        return true;
    }
    const bool is_held = marker_advance(pass->bucket, pass->call, &pass->status);
    pass->mark_ns = is_held ? now_ns + marker_interval_ms(pass->bucket) * NS_PER_MS : 0;
    return is_held;
}

/* False: the pass ends. It goes on after some failures, which may be those of single objects. */
static bool delete_due(struct pass *pass)
{
    if (!holds_marker(pass) || !marker_confirm(pass->bucket, pass->call, &pass->status)) {
        return false;
    }
    delete_objects(pass);
    const struct file_change change = {.operation = FILE_OBJECTS_DELETED,
                                       .ids = {pass->due, pass->count * FILE_OBJECT_BYTES}};
    pass->count = 0;
    return change.ids.size > 0 &&
           bucket_propose(pass->bucket, pass->call, change, (struct bytes){0}, &pass->status);
}

/* False: the status says why this node must not delete. */
static bool may_delete(struct pass *pass)
{
    SCOPED(buf) memory = {};
    struct file_bucket record = {0};
    int rc = chat_get_file_bucket(pass->bucket->dispatch->chat, &memory, &record);
    pass->has_waiting = rc != 0 || record.waiting_count > 0;
    if (rc != 0) {
        dispatch_status_of_error(rc, &pass->status);
    } else if (bucket_check_owned(pass->bucket, &pass->status) &&
               bucket_is_configured(pass->bucket, &pass->status) &&
               !bytes_equal(record.name, bytes_of_text(pass->bucket->name))) {
        dispatch_status_of_refusal(COMMAND_OTHER_BUCKET, &pass->status);
    }
    return pass->status.code == DISPATCH_OK;
}

static void run_pass(struct pass *pass)
{
    const struct record_key prefix = RECORD_PREFIX(removed_object_record);
    do {
        const struct record_key after = pass->after;
        pass->seen = 0;
        int rc = chat_walk_values(pass->bucket->dispatch->chat, record_key_bytes(&after),
                                  record_key_bytes(&prefix), PAGE_OBJECTS, note_object, pass);
        if (rc != 0 && rc != ERR_FULL) {
            dispatch_status_of_error(rc, &pass->status);
            return;
        }
        if ((rc == ERR_FULL || (pass->seen == 0 && pass->count > 0)) && !delete_due(pass)) {
            return;
        }
    } while (pass->seen > 0);
}

bool deleter_delete_all(struct bucket *bucket, struct dispatch_call *call, uint64_t *deleted_count)
{
    struct pass pass = {.bucket = bucket, .call = call, .now_ms = UINT64_MAX};
    if (may_delete(&pass)) {
        run_pass(&pass);
    }
    *deleted_count = pass.deleted_count;
    if (pass.deleted_count > 0) {
        log_warn(
            "files",
            "Compact has deleted objects from S3, which backups saved without them cannot restore",
            LOG_STR("event", "objects_erased"), LOG_U64("count", pass.deleted_count));
    }
    /* Objects that are listed only for a late PUT are left to the leader. */
    if (pass.status.code == DISPATCH_OK || !pass.has_waiting) {
        return true;
    }
    call->status = pass.status;
    if (pass.status.reason != NULL && strcmp(pass.status.reason, "FILE_STORE_UNAVAILABLE") == 0) {
        dispatch_status_set(&call->status, pass.status.code, pass.status.reason,
                            "the node is compacted, but has not deleted removed files from S3: %s",
                            pass.status.message);
    }
    return false;
}

/* ---- the thread ---- */

struct schedule {
    uint64_t next_ms;  /* log time */
    uint64_t retry_ms; /* the last pause after a failure */
    uint64_t mark_ns;  /* as in a pass */
    uint64_t rest_ns;  /* until which the marker is left alone after a failure */
    bool has_warned;
};

static void note_failure(struct job_health *health, const struct dispatch_status *status)
{
    job_note_failure(health, (struct job_failure){status->message, status->code},
                     clock_monotonic_ns(clock_system()));
}

/* The marker advances also while nothing is due, so that a copy of the disks is soon outdated. */
static bool keep_marker(struct pass *pass, struct schedule *schedule, struct job_health *health)
{
    const uint64_t now_ns = clock_monotonic_ns(clock_system());
    if (now_ns < schedule->rest_ns) {
        return false;
    }
    const bool is_held = holds_marker(pass);
    schedule->mark_ns = pass->mark_ns;
    if (!is_held) {
        note_failure(health, &pass->status);
        schedule->rest_ns = now_ns + marker_interval_ms(pass->bucket) * NS_PER_MS / MARKER_TRIES;
    }
    return is_held;
}

static void lead(struct deleter *deleter, const struct node_status *node, struct schedule *schedule)
{
    struct bucket *bucket = deleter->bucket;
    if (node->raft.role != RAFT_LEADER || node->log_time_ms == 0) {
        *schedule = (struct schedule){0};
        return;
    }
    const uint64_t now_ms = (uint64_t)node->log_time_ms;
    struct pass pass = {.bucket = bucket, .now_ms = now_ms, .mark_ns = schedule->mark_ns};
    if (!may_delete(&pass)) {
        if (!schedule->has_warned && (pass.has_waiting || bucket_is_unowned(bucket))) {
            *schedule = (struct schedule){.has_warned = true};
            log_warn("files", "the objects of removed files are not deleted",
                     LOG_STR("event", "objects_kept"), LOG_STR("cause", pass.status.message));
        }
        return;
    }
    schedule->has_warned = false;
    if (atomic_exchange(&deleter->is_hastened, false)) {
        schedule->next_ms = 0;
    }
    if (!keep_marker(&pass, schedule, deleter->health) || now_ms < schedule->next_ms) {
        return;
    }
    const int rc =
        pass.has_waiting ? erased_accounts_read(bucket->dispatch->chat, &pass.erased) : 0;
    if (rc == 0) {
        run_pass(&pass);
    } else {
        dispatch_status_of_error(rc, &pass.status);
    }
    erased_accounts_finish(&pass.erased);
    schedule->mark_ns = pass.mark_ns;
    if (pass.status.code == DISPATCH_OK) {
        const uint64_t part_ms = keep_ms_of(bucket) / DELETER_PASSES_PER_KEEP;
        const uint64_t reading_ms = pass.listed / DELETER_OBJECTS_PER_MS;
        job_note_success(deleter->health, node->log_time_ms);
        schedule->retry_ms = 0;
        schedule->next_ms = now_ms + (part_ms > reading_ms ? part_ms : reading_ms);
    } else {
        note_failure(deleter->health, &pass.status);
        uint64_t retry_ms = 2 * schedule->retry_ms + DELETER_POLL_MS;
        schedule->retry_ms = retry_ms < DELETER_RETRY_MS_MAX ? retry_ms : DELETER_RETRY_MS_MAX;
        schedule->next_ms = now_ms + schedule->retry_ms;
    }
}

struct duties {
    struct schedule schedule;
    struct survey survey;
    uint64_t report_ns; /* before which a move is not reported again */
};

static void step(struct deleter *deleter, struct duties *duties)
{
    struct bucket *bucket = deleter->bucket;
    const uint64_t now_ns = clock_monotonic_ns(clock_system());
    struct node_status node;
    node_get_status(bucket->dispatch->node, &node);
    if (node.is_ready && atomic_load(&bucket->has_moved) && now_ns >= duties->report_ns &&
        !marker_report_move(bucket)) {
        duties->report_ns = now_ns + MARKER_INTERVAL_MS_MIN * NS_PER_MS;
    }
    const bool is_unowned = bucket_is_unowned(bucket);
    atomic_store(&deleter->is_unowned, is_unowned);
    if (!isolation_is_on()) {
        lead(deleter, &node, &duties->schedule);
    }
    if (node.is_ready) {
        survey_step(&duties->survey, is_unowned);
    }
}

static void *run(void *context)
{
    struct deleter *deleter = context;
    struct duties duties = {0};
    survey_init(&duties.survey, deleter->bucket);
    pthread_mutex_lock(&deleter->lock);
    while (!deleter->is_stopping) {
        bool has_node = deleter->has_node;
        pthread_mutex_unlock(&deleter->lock);
        if (has_node) {
            step(deleter, &duties);
        }
        pthread_mutex_lock(&deleter->lock);
        if (!deleter->is_stopping) {
            (void)thread_wait_until(&deleter->changed, &deleter->lock,
                                    clock_monotonic_ns(clock_system()) +
                                        DELETER_POLL_MS * NS_PER_MS);
        }
    }
    pthread_mutex_unlock(&deleter->lock);
    return NULL;
}

static void node_changed(struct dispatch_watcher *watcher)
{
    struct deleter *deleter = CONTAINER_OF(watcher, struct deleter, watcher);
    pthread_mutex_lock(&deleter->lock);
    deleter->has_node = true;
    pthread_mutex_unlock(&deleter->lock);
}

int deleter_start(struct deleter *deleter, struct bucket *bucket)
{
    if (bucket->s3 == NULL) {
        return 0;
    }
    deleter->bucket = bucket;
    deleter->health = job_runner_add_health(bucket->dispatch->options.jobs, "delete_objects");
    deleter->watcher.changed = node_changed;
    pthread_mutex_init(&deleter->lock, NULL);
    pthread_cond_init(&deleter->changed, NULL);
    int rc = thread_start_masked(&deleter->thread, "deleter", run, deleter);
    deleter->has_thread = rc == 0;
    if (rc == 0) {
        dispatch_watch(bucket->dispatch, &deleter->watcher);
    }
    return rc;
}

void deleter_stop(struct deleter *deleter)
{
    if (!deleter->has_thread) {
        return;
    }
    dispatch_unwatch(deleter->bucket->dispatch, &deleter->watcher);
    pthread_mutex_lock(&deleter->lock);
    deleter->is_stopping = true;
    pthread_cond_signal(&deleter->changed);
    pthread_mutex_unlock(&deleter->lock);
    pthread_join(deleter->thread, NULL);
    pthread_cond_destroy(&deleter->changed);
    pthread_mutex_destroy(&deleter->lock);
}
