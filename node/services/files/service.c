/* The methods, the metrics and the life of the service `files`. */
#include "chat/files/file_queries.h"
#include "dispatch/command_rows.h"
#include "driver/snapshots/backup_source.h"
#include "services/files/files_state.h"

extern const struct command_rule files_rules[];
extern const struct refusal_row files_refusals[];
extern const struct method_row backup_files_methods[];
extern const struct method_row file_usage_methods[];
extern const struct method_row file_methods[];
extern const struct method_row file_move_methods[];
extern const struct method_row file_verify_methods[];

#define END_GRACE_MS 3000 /* as long as the frontends wait for their connections */

struct bucket_metrics {
    uint64_t file_count;
    uint64_t bytes;
    uint64_t waiting_count;
    uint64_t missing_count;
    uint64_t deletions;
    uint64_t failures;
    uint64_t damaged_reads;
    uint64_t spool_bytes;
    bool is_unowned;
};

#define ROW(type, field, name, help) \
    METRIC_ROW_AS(METRIC_##type, bucket_metrics, field, name, NULL, help)

static const struct metric metric_rows[] = {
    ROW(GAUGE, file_count, "files_s3", "Files that are in S3."),
    ROW(GAUGE, bytes, "files_s3_bytes", "Their size."),
    ROW(GAUGE, waiting_count, "files_s3_removed", "Objects of removed files that await deletion."),
    ROW(GAUGE, missing_count, "files_s3_missing",
        "Files whose object was missing at this node's last check."),
    ROW(FLAG, is_unowned, "files_s3_unowned",
        "1 while a restored, moved or copied cluster deletes no objects."),
    ROW(COUNTER, deletions, "files_s3_deletions_total", "Objects that this node has deleted."),
    ROW(COUNTER, failures, "files_s3_failures_total",
        "Transfers and deletions that failed because S3 was unavailable."),
    ROW(COUNTER, damaged_reads, "files_s3_damaged_total",
        "Reads of an object that was missing or did not match its checksums."),
    ROW(GAUGE, spool_bytes, "files_spool_bytes", "Bytes in data_dir on their way to S3."),
};

static void read_metrics(void *context, void *figures)
{
    struct files_state *files = context;
    struct bucket *bucket = &files->bucket;
    SCOPED(buf) memory = {};
    struct file_bucket record = {0};
    (void)chat_get_file_bucket(bucket->dispatch->chat, &memory, &record);
    *(struct bucket_metrics *)figures = (struct bucket_metrics){
        .file_count = record.file_count,
        .bytes = record.bytes,
        .waiting_count = record.waiting_count,
        /* A cluster that has left S3 may still list objects, and cannot run OwnFiles. */
        .is_unowned = bucket->s3 != NULL && bucket_is_unowned(bucket),
        .missing_count = atomic_load(&bucket->missing_count),
        .deletions = atomic_load(&bucket->deletions),
        .failures = atomic_load(&bucket->failures),
        .damaged_reads = atomic_load(&bucket->damaged_reads),
        .spool_bytes = atomic_load(&files->spools.bytes),
    };
}

static int start(struct dispatch *dispatch, void *state)
{
    struct files_state *files = state;
    const struct backup_place *place = dispatch->options.backups;
    bucket_init(&files->bucket, dispatch);
    spools_init(&files->spools, place != NULL ? place->dir->path : "");
    uploads_start(&files->uploads, &files->bucket, &files->spools);
    int rc = upload_objects_start(&files->uploads);
    rc = rc == 0 ? deleter_start(&files->deleter, &files->bucket) : rc;
    if (rc != 0) {
        uploads_stop(&files->uploads);
        spools_finish(&files->spools);
        return rc;
    }
    files->metrics = (struct metric_source){
        .rows = metric_rows,
        .row_count = sizeof(metric_rows) / sizeof(metric_rows[0]),
        .size = sizeof(struct bucket_metrics),
        .read = read_metrics,
        .context = files,
    };
    dispatch_add_metrics(dispatch, &files->metrics);
    return 0;
}

/* The frontends wait for the calls of their downloads, which wait for the store. */
static void end_streams(void *state)
{
    struct s3 *s3 = ((struct files_state *)state)->bucket.s3;
    if (s3 != NULL) {
        s3_end_calls(s3, END_GRACE_MS);
    }
}

static void stop(void *state)
{
    struct files_state *files = state;
    dispatch_remove_metrics(files->bucket.dispatch, &files->metrics);
    uploads_stop(&files->uploads);
    deleter_stop(&files->deleter);
}

static void finish(void *state)
{
    spools_finish(&((struct files_state *)state)->spools);
}

bool files_delete_objects(struct dispatch *dispatch, struct dispatch_call *call,
                          uint64_t *deleted_count)
{
    return deleter_delete_all(&files_state_of(dispatch)->bucket, call, deleted_count);
}

void files_hasten_deletions(struct dispatch *dispatch)
{
    atomic_store(&files_state_of(dispatch)->deleter.is_hastened, true);
}

bool files_is_bucket_unowned(const struct dispatch *dispatch)
{
    return atomic_load(&files_state_of(dispatch)->deleter.is_unowned);
}

uint64_t files_count_missing(const struct dispatch *dispatch)
{
    return atomic_load(&files_state_of(dispatch)->bucket.missing_count);
}

const struct service files_service = {
    .methods = {file_usage_methods, file_methods, file_move_methods, file_verify_methods,
                backup_files_methods},
    .rules = files_rules,
    .refusals = files_refusals,
    .state_size = sizeof(struct files_state),
    .start = start,
    .end_streams = end_streams,
    .stop = stop,
    .finish = finish,
};
