/* Statuses, waits and commands that concern the bucket. */
#include "services/files/bucket.h"

#include "base/errors.h"
#include "base/log.h"
#include "chat/files/file_queries.h"
#include "dispatch/awaited.h"
#include "services/files/location.h"

#include <stdio.h>
#include <time.h>

#define DAMAGE_LOG_NS (10 * NS_PER_S) /* between two lines */
#define STOP_POLL_NS (100 * NS_PER_MS)

void bucket_init(struct bucket *bucket, struct dispatch *dispatch)
{
    const struct dispatch_options *options = &dispatch->options;
    bucket->dispatch = dispatch;
    bucket->s3 = options->s3;
    bucket->started_ns = clock_monotonic_ns(clock_system());
    bucket->started_unix_ms = clock_wall_ms(clock_system());
    if (options->s3 != NULL) {
        (void)snprintf(bucket->name, sizeof(bucket->name), "%s/%s", options->s3_bucket,
                       options->s3_prefix);
        atomic_store(&bucket->has_moved, location_has_changed(dispatch));
    }
}

bool bucket_is_configured(const struct bucket *bucket, struct dispatch_status *status)
{
    if (bucket->s3 == NULL) {
        dispatch_status_set(status, DISPATCH_UNAVAILABLE, "FILE_STORE_UNAVAILABLE",
                            "this node has no files.s3 in its configuration: use another node");
    }
    return bucket->s3 != NULL;
}

static bool is_owned(const struct bucket *bucket, const struct file_bucket *record)
{
    struct node_status node;
    node_get_status(bucket->dispatch->node, &node);
    return bytes_equal(record->owner, (struct bytes){node.cluster_id, sizeof(node.cluster_id)});
}

bool bucket_is_unowned(const struct bucket *bucket)
{
    SCOPED(buf) memory = {};
    struct file_bucket record;
    return chat_get_file_bucket(bucket->dispatch->chat, &memory, &record) == 0 &&
           record.object_count > 0 && !is_owned(bucket, &record);
}

bool bucket_check_owned(const struct bucket *bucket, struct dispatch_status *status)
{
    SCOPED(buf) memory = {};
    struct file_bucket record;
    const int rc = chat_get_file_bucket(bucket->dispatch->chat, &memory, &record);
    const bool is_owner = rc == 0 && is_owned(bucket, &record);
    if (rc != 0) {
        dispatch_status_of_error(rc, status);
    } else if (record.owner.size == 0 && record.name.size > 0) {
        dispatch_status_set(status, DISPATCH_FAILED_PRECONDITION, "BUCKET_NOT_OWNED",
                            "removed files stay in S3, because a data_dir was moved, or another "
                            "cluster or another copy of this cluster has taken the bucket's "
                            "prefix: run raftogramctl file own on the one to keep");
    } else if (!is_owner) {
        dispatch_status_set(status, DISPATCH_FAILED_PRECONDITION, "BUCKET_NOT_OWNED",
                            "removed files stay in S3, because this cluster was restored: run "
                            "raftogramctl file own once the original cluster is gone");
    }
    return is_owner;
}

void bucket_fail(struct bucket *bucket, struct dispatch_status *status)
{
    atomic_fetch_add(&bucket->failures, 1);
    dispatch_status_set(status, DISPATCH_UNAVAILABLE, "FILE_STORE_UNAVAILABLE",
                        "the file store is unavailable: try again later; the node's log has the "
                        "cause");
}

bool bucket_is_of_cluster(const struct bucket *bucket)
{
    SCOPED(buf) memory = {};
    struct file_bucket record;
    return chat_get_file_bucket(bucket->dispatch->chat, &memory, &record) != 0 ||
           bytes_equal(record.name, bytes_of_text(bucket->name));
}

void bucket_fail_read(struct bucket *bucket, const struct file_object *object, int error,
                      struct dispatch_status *status)
{
    if (!s3_is_damage(error)) {
        bucket_fail(bucket, status);
        return;
    }
    if (!bucket_is_of_cluster(bucket)) {
        dispatch_status_of_refusal(COMMAND_OTHER_BUCKET, status);
        return;
    }
    const char *cause = error == ERR_NOT_FOUND ? "is missing" : "does not match its checksum";
    uint64_t now_ns = clock_monotonic_ns(clock_system());
    uint64_t logged_ns = atomic_load(&bucket->damage_logged_ns);
    atomic_fetch_add(&bucket->damaged_reads, 1);
    if (logged_ns == 0 || now_ns >= logged_ns + DAMAGE_LOG_NS) {
        char key[FILE_OBJECT_KEY_BYTES + 1];
        file_object_write_key(object, key);
        atomic_store(&bucket->damage_logged_ns, now_ns);
        log_error("files", "a file cannot be read: restore its object",
                  LOG_STR("event", "object_damaged"), LOG_STR("bucket", bucket->name),
                  LOG_STR("key", key), LOG_STR("cause", cause));
    }
    const bool may_be_deleted =
        error == ERR_NOT_FOUND &&
        (atomic_load(&bucket->missing_count) > 0 || bucket_is_unowned(bucket));
    dispatch_status_set(
        status, DISPATCH_DATA_LOSS, "CORRUPT", "the stored file %s%s", cause,
        may_be_deleted ? " from S3, as happens if it was deleted after the backup or copy that a "
                         "cluster runs on: ask an operator to run raftogramctl file verify"
                       : "");
}

/* ---- waiting ---- */

static void wake(void *context)
{
    (void)sem_post(context);
}

void bucket_waiter_init(struct bucket_waiter *waiter, struct bucket *bucket)
{
    waiter->bucket = bucket;
    waiter->events = (struct s3_events){.changed = wake, .context = &waiter->changed};
    (void)sem_init(&waiter->changed, 0, 0);
}

void bucket_waiter_finish(struct bucket_waiter *waiter)
{
    (void)sem_destroy(&waiter->changed);
}

/* Waits for a while if the call is running. */
static int poll_and_wait(struct bucket_waiter *waiter, struct s3_call *call)
{
    int rc = s3_poll(call);
    if (rc != S3_RUNNING) {
        return rc;
    }
    uint64_t until_ns = clock_monotonic_ns(clock_system()) + STOP_POLL_NS;
    const struct timespec until = {(time_t)(until_ns / NS_PER_S), (long)(until_ns % NS_PER_S)};
    (void)sem_clockwait(&waiter->changed, CLOCK_MONOTONIC, &until);
    return atomic_load(&waiter->bucket->dispatch->is_ending) ? ERR_CLOSED : S3_RUNNING;
}

int bucket_await(struct bucket_waiter *waiter, struct s3_call *call)
{
    int rc = S3_RUNNING;
    while (rc == S3_RUNNING) {
        rc = poll_and_wait(waiter, call);
    }
    return rc;
}

int bucket_read(struct bucket_waiter *waiter, struct s3_call *call, uint8_t *out, size_t size)
{
    for (size_t done = s3_read(call, out, size); done < size;
         done += s3_read(call, out + done, size - done)) {
        int rc = poll_and_wait(waiter, call);
        if (rc != S3_RUNNING) {
            return rc == 0 ? ERR_CORRUPT : rc;
        }
    }
    return 0;
}

int bucket_read_chunk(struct bucket_waiter *waiter, struct s3_call *get, uint64_t size_bytes,
                      struct bytes sums, uint64_t number, struct buf *out)
{
    const size_t size = file_chunk_size(size_bytes, number);
    buf_reset(out);
    uint8_t *data = buf_extend(out, size);
    const int rc = data != NULL ? bucket_read(waiter, get, data, size) : ERR_NOMEM;
    return rc == 0 && !file_sums_match(sums, number, buf_bytes(out)) ? ERR_CORRUPT : rc;
}

bool bucket_propose(struct bucket *bucket, const struct dispatch_call *call,
                    struct file_change change, struct bytes payload, struct dispatch_status *status)
{
    SCOPED(buf) value = {}, command = {};
    change.bucket = bytes_of_text(bucket->name);
    file_change_encode(&change, &value);
    command_encode(&(struct command){.kind = COMMAND_FILE,
                                     .value = buf_bytes(&value),
                                     .payload = payload,
                                     .is_of_bucket = true},
                   &command);
    command.failed |= buf_failed(&value);
    return awaited_propose(bucket->dispatch, call, &command, status);
}
