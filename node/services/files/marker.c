/* Compares the markers with what the cluster has logged, and takes or gives up the bucket. */
#include "services/files/marker.h"

#include "base/isolation.h"
#include "base/random.h"
#include "chat/files/file_queries.h"
#include "services/files/location.h"
#include "services/files/marker_objects.h"

#include <inttypes.h>
#include <string.h>

uint64_t marker_interval_ms(const struct bucket *bucket)
{
    const uint64_t ms =
        bucket->dispatch->options.s3_keep_deleted_ns / NS_PER_MS / MARKER_INTERVALS_PER_KEEP;
    if (ms < MARKER_INTERVAL_MS_MIN) {
        return MARKER_INTERVAL_MS_MIN;
    }
    return ms < MARKER_INTERVAL_MS_MAX ? ms : MARKER_INTERVAL_MS_MAX;
}

/* ---- an exchange with the bucket and the log; false: its status says what has failed ---- */

struct exchange {
    struct bucket *bucket;
    const struct dispatch_call *call;
    struct dispatch_status *status;
    struct bucket_waiter waiter;
    struct node_status node;
    struct file_bucket record; /* at the beginning, with views into `memory` */
    struct buf memory;
    bool has_owner;
    uint8_t owner[CLUSTER_ID_BYTES];
    bool has_token;
    uint8_t token[FILE_TAG_BYTES];
};

static bool run(bool (*steps)(struct exchange *exchange), struct bucket *bucket,
                const struct dispatch_call *call, struct dispatch_status *status)
{
    /* Half an exchange could cost this cluster the bucket. */
    if (isolation_is_on()) {
        dispatch_status_set(status, DISPATCH_FAILED_PRECONDITION, "BUCKET_NOT_OWNED",
                            "nothing is changed in S3, because " ISOLATION_REASON);
        return false;
    }
    struct exchange exchange = {.bucket = bucket, .call = call, .status = status};
    node_get_status(bucket->dispatch->node, &exchange.node);
    const int rc = chat_get_file_bucket(bucket->dispatch->chat, &exchange.memory, &exchange.record);
    if (rc != 0) {
        dispatch_status_of_error(rc, status);
    }
    bucket_waiter_init(&exchange.waiter, bucket);
    const bool is_done = rc == 0 && steps(&exchange);
    bucket_waiter_finish(&exchange.waiter);
    buf_finish(&exchange.memory);
    return is_done;
}

static bool succeeds(struct exchange *exchange, int s3_rc)
{
    if (s3_rc != 0) {
        bucket_fail(exchange->bucket, exchange->status);
    }
    return s3_rc == 0;
}

static bool is_other(const struct exchange *exchange, const void *cluster_id)
{
    return memcmp(cluster_id, exchange->node.cluster_id, CLUSTER_ID_BYTES) != 0;
}

static bool read_owner(struct exchange *exchange)
{
    return succeeds(exchange,
                    marker_get_owner(&exchange->waiter, exchange->owner, &exchange->has_owner));
}

static bool write_owner(struct exchange *exchange)
{
    return succeeds(exchange, marker_put_owner(&exchange->waiter, exchange->node.cluster_id));
}

static bool read_token(struct exchange *exchange)
{
    return succeeds(exchange, marker_get_token(&exchange->waiter, exchange->node.cluster_id,
                                               exchange->token, &exchange->has_token));
}

static bool list_others(struct exchange *exchange, struct marker_list *out)
{
    return succeeds(exchange,
                    marker_list_others(&exchange->waiter, exchange->node.cluster_id, out));
}

/* Logs the token that was read, and `next` unless it is NULL. */
static bool propose(struct exchange *exchange, enum file_operation operation, const uint8_t *next)
{
    const struct file_change change = {
        .operation = operation,
        .number = marker_interval_ms(exchange->bucket),
        .ids = {exchange->token, exchange->has_token ? FILE_TAG_BYTES : 0},
        .tag = {next, next != NULL ? FILE_TAG_BYTES : 0}};
    return bucket_propose(exchange->bucket, exchange->call, change, (struct bytes){0},
                          exchange->status);
}

static bool is_owned(struct exchange *exchange)
{
    return bucket_check_owned(exchange->bucket, exchange->status);
}

/* The new token is logged before its PUT, so a crash between the two leaves a known one in the
 * marker. */
static bool replace_token(struct exchange *exchange, enum file_operation operation)
{
    uint8_t next[FILE_TAG_BYTES];
    random_bytes(next, sizeof(next));
    return propose(exchange, operation, next) &&
           (operation == FILE_OWN_BUCKET || is_owned(exchange)) &&
           succeeds(exchange, marker_put_token(&exchange->waiter, exchange->node.cluster_id, next));
}

/* ---- a moved data_dir ---- */

/* OwnFiles logs this token, and a moved node presents it. A copy begins a new term, so apply finds
 * it only if OwnFiles has run since, on whichever node. */
static void make_term_token(const struct exchange *exchange, uint8_t out[FILE_TAG_BYTES])
{
    store_u64(out, exchange->node.raft.term);
}

static void accept_location(struct bucket *bucket)
{
    if (atomic_exchange(&bucket->has_moved, false)) {
        location_save(bucket->dispatch);
    }
}

static bool report_move(struct exchange *exchange)
{
    if (!atomic_load(&exchange->bucket->has_moved)) {
        return true;
    }
    make_term_token(exchange, exchange->token);
    exchange->has_token = true;
    /* Without a record there is nothing to protect, unless it is still to be applied. */
    const bool has_no_bucket = exchange->record.name.size == 0 &&
                               exchange->node.applied_index >= exchange->node.raft.last_index;
    /* A report that waited for OwnFiles could undo it. Only a restored cluster's has to wait,
     * because it would clear the original's id. */
    const bool has_given_up = exchange->record.name.size > 0 && exchange->record.owner.size == 0;
    if (!has_no_bucket &&
        !((has_given_up || is_owned(exchange)) && propose(exchange, FILE_CHECK_MARKER, NULL))) {
        return false;
    }
    accept_location(exchange->bucket);
    return true;
}

bool marker_report_move(struct bucket *bucket)
{
    struct dispatch_status status = {0};
    return run(report_move, bucket, NULL, &status);
}

/* ---- checks ---- */

/* Reads the token. If the prefix is another cluster's, a random one takes its place, which makes
 * apply clear the owner. Listings cost more, so they precede only deletions and the first claim. */
static bool read_markers(struct exchange *exchange, bool is_deleting)
{
    struct marker_list others = {0};
    if (!report_move(exchange) || !is_owned(exchange) || !read_owner(exchange)) {
        return false;
    }
    const bool is_taken = exchange->has_owner && is_other(exchange, exchange->owner);
    if (!is_taken && (is_deleting || !exchange->has_owner) && !list_others(exchange, &others)) {
        return false;
    }
    if (!is_taken && !others.has_rival) {
        return read_token(exchange);
    }
    random_bytes(exchange->token, sizeof(exchange->token));
    exchange->has_token = true;
    return true;
}

static bool check_token(struct exchange *exchange)
{
    return propose(exchange, FILE_CHECK_MARKER, NULL) && is_owned(exchange);
}

/* A token that was logged after this node's start shows that the cluster has passed the check. */
static uint64_t wait_ms_of(const struct bucket *bucket, const struct file_bucket *record)
{
    const uint64_t running_ms =
        (clock_monotonic_ns(clock_system()) - bucket->started_ns) / NS_PER_MS;
    const uint64_t needed_ms = MARKER_WAIT_INTERVALS * record->mark_interval_ms;
    return (int64_t)record->marked_ms > bucket->started_unix_ms || running_ms >= needed_ms
               ? 0
               : needed_ms - running_ms;
}

static bool advance(struct exchange *exchange)
{
    const uint64_t wait_ms = wait_ms_of(exchange->bucket, &exchange->record);
    if (!read_markers(exchange, false)) {
        return false;
    }
    if (wait_ms == 0) {
        return replace_token(exchange, FILE_CHECK_MARKER) &&
               (exchange->has_owner || write_owner(exchange));
    }
    if (check_token(exchange)) {
        dispatch_status_set(exchange->status, DISPATCH_FAILED_PRECONDITION, "BUCKET_NOT_OWNED",
                            "removed files stay in S3 for now, because this node has just started "
                            "and may be a copy of another cluster: compact again in %" PRIu64 " s",
                            wait_ms / 1000 + 1);
    }
    return false;
}

bool marker_advance(struct bucket *bucket, const struct dispatch_call *call,
                    struct dispatch_status *status)
{
    return run(advance, bucket, call, status);
}

static bool confirm(struct exchange *exchange)
{
    return read_markers(exchange, true) && check_token(exchange);
}

bool marker_confirm(struct bucket *bucket, const struct dispatch_call *call,
                    struct dispatch_status *status)
{
    return run(confirm, bucket, call, status);
}

/* ---- OwnFiles ---- */

/* Every release stops deleting when it finds a token that it has not logged. */
static bool revoke_token(struct exchange *exchange, const uint8_t *cluster_id)
{
    uint8_t token[FILE_TAG_BYTES];
    random_bytes(token, sizeof(token));
    return !is_other(exchange, cluster_id) ||
           succeeds(exchange, marker_put_token(&exchange->waiter, cluster_id, token));
}

/* The prefix's last owner and the cluster of the backup are known without a listing. */
static bool revoke_others(struct exchange *exchange)
{
    const struct bytes original = exchange->record.owner;
    struct marker_list others;
    bool is_good = read_owner(exchange) && list_others(exchange, &others);
    for (size_t i = 0; is_good && i < others.count; i++) {
        is_good = revoke_token(exchange, others.cluster_ids[i]);
    }
    return is_good && (!exchange->has_owner || revoke_token(exchange, exchange->owner)) &&
           (original.size != CLUSTER_ID_BYTES || revoke_token(exchange, original.data));
}

/* The others lose the prefix first, so a failure leaves it without an owner, never with two. */
static bool take(struct exchange *exchange)
{
    uint8_t term_token[FILE_TAG_BYTES];
    make_term_token(exchange, term_token);
    if (!revoke_others(exchange) || !write_owner(exchange) || !read_token(exchange) ||
        !propose(exchange, FILE_OWN_BUCKET, term_token)) {
        return false;
    }
    accept_location(exchange->bucket);
    return replace_token(exchange, FILE_OWN_BUCKET);
}

bool marker_take(struct bucket *bucket, const struct dispatch_call *call,
                 struct dispatch_status *status)
{
    return run(take, bucket, call, status);
}
