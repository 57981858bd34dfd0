/* The event loop's thread prints the responses, so that a slow reader of stdout slows the stream
 * and nothing is queued. The main thread waits for the end of the stream, a signal, or the loss of
 * stdout's reader. */
#include "client/follow.h"

#include "base/clock.h"
#include "cli/complain.h"
#include "cli/stop.h"

#include <inttypes.h>
#include <stdatomic.h>
#include <stdio.h>
#include <unistd.h>

#define ESTABLISH_MS_MAX 2000 /* a node that takes longer is skipped */
#define HEARTBEAT_MS "20000"  /* below the usual idle timeouts of proxies */
#define CANCEL_MS_MAX 500
#define BACKOFF_MS_MIN 20
#define BACKOFF_MS_MAX 500

struct follower {
    struct cluster *cluster;
    const struct arguments *arguments;
    const struct followed *stream;
    size_t index;   /* of the address in use */
    bool has_stood; /* a stream was established before */
    struct rpc_client_call *call;
    atomic_bool is_established;
    atomic_bool is_closed;
    /* Used by the loop's thread while the stream is open, else by the main thread. */
    bool has_failed; /* to print */
    struct answer end;
};

/* ---- waiting ---- */

static uint64_t now_ns(void)
{
    return clock_monotonic_ns(clock_system());
}

/* Waits until `flag`, a stop, or `timeout_ms`. Returns the flag. */
static bool await(const atomic_bool *flag, const atomic_bool *other, uint64_t timeout_ms,
                  bool is_stop_heeded)
{
    uint64_t deadline_ns = now_ns() + timeout_ms * NS_PER_MS;
    for (;;) {
        uint64_t now = now_ns();
        if (atomic_load(flag) || (other != NULL && atomic_load(other)) || now >= deadline_ns ||
            (is_stop_heeded && stop_is_wanted())) {
            return atomic_load(flag);
        }
        stop_wait((int)((deadline_ns - now) / NS_PER_MS) + 1);
    }
}

/* ---- the stream, on the loop's thread ---- */

static void on_headers(void *context)
{
    struct follower *follower = context;
    atomic_store(&follower->is_established, true);
    stop_wake();
}

static void on_message(void *context, struct bytes message)
{
    struct follower *follower = context;
    const struct followed *stream = follower->stream;
    if (follower->has_failed) {
        return;
    }
    SCOPED_PROTO ProtobufCMessage *response =
        protobuf_c_message_unpack(stream->response, NULL, message.size, message.data);
    follower->has_failed = response != NULL && !stream->print(stream->context, response);
    if (response == NULL || follower->has_failed) {
        rpc_client_cancel(follower->call);
    }
    (void)fflush(stdout);
    if (ferror(stdout) != 0) {
        stop_wake();
    }
}

static void on_closed(void *context, const struct rpc_result *result)
{
    struct follower *follower = context;
    answer_of_result(result, &follower->end);
    atomic_store(&follower->is_closed, true);
    stop_wake();
}

static bool open_stream(struct follower *follower)
{
    SCOPED(buf) packed = {};
    follower->stream->pack_request(follower->stream->context, &packed);
    struct rpc_channel *channel =
        cluster_channel(follower->cluster, follower->index, &follower->end);
    /* A proxy may hold the response headers back until the first message, and close a silent
     * stream. The first heartbeat is sent at once. */
    const struct rpc_metadata heartbeat = {"raftogram-heartbeat-ms", bytes_of_text(HEARTBEAT_MS)};
    const struct rpc_client_options options = {.path = follower->stream->path,
                                               .deadline_ns = UINT64_MAX,
                                               .metadata = &heartbeat,
                                               .metadata_count = 1};
    const struct rpc_client_events events = {on_headers, on_message, NULL, on_closed, follower};
    bool is_open = !buf_failed(&packed) && channel != NULL &&
                   rpc_stream_open(channel, &options, &events, &follower->call) == 0;
    if (is_open) {
        /* It fails when the stream has ended already. on_closed() reports that. */
        (void)rpc_stream_send(follower->call, buf_bytes(&packed), false);
        rpc_stream_close_send(follower->call);
    }
    return is_open;
}

/* ---- the main thread ---- */

/* Cancels the stream and waits for its end. If the loop's thread is blocked in a write to stdout,
 * the process exits at once: everything printed before has been written. */
static void close_stream(struct follower *follower)
{
    rpc_client_cancel(follower->call);
    if (!await(&follower->is_closed, NULL, CANCEL_MS_MAX, false)) {
        _exit(EXIT_DONE);
    }
}

/* Follows one node until its stream ends or a stop. Returns whether a stream was established. */
static bool follow_node(struct follower *follower, uint64_t establish_ms)
{
    const char *address = cluster_address(follower->cluster, follower->index);
    follower->end =
        (struct answer){.code = GRPC_STATUS_RESOURCE_EXHAUSTED, .message = "out of memory"};
    atomic_store(&follower->is_established, false);
    atomic_store(&follower->is_closed, false);
    if (!open_stream(follower)) {
        return false;
    }
    if (await(&follower->is_established, &follower->is_closed, establish_ms, true)) {
        if (follower->has_stood) {
            complain("goes on at %s", address);
        }
        follower->has_stood = true;
    }
    while (atomic_load(&follower->is_established) && !atomic_load(&follower->is_closed) &&
           !stop_is_wanted()) {
        stop_wait(-1);
    }
    if (!atomic_load(&follower->is_closed)) {
        close_stream(follower);
        (void)snprintf(follower->end.message, sizeof(follower->end.message), "no answer");
    }
    rpc_client_release(follower->call);
    follower->call = NULL;
    return atomic_load(&follower->is_established);
}

/* Returns whether the cluster refused: another node would do the same. */
static bool is_final(const struct answer *end)
{
    return end->code != GRPC_STATUS_OK && end->code != GRPC_STATUS_RESOURCE_EXHAUSTED &&
           answer_classify(end) == ANSWER_REFUSED;
}

static void report_loss(const struct follower *follower, const char *address)
{
    const uint64_t *cursor = follower->stream->cursor;
    if (cursor != NULL) {
        complain("lost %s after %" PRIu64 ": %s", address, *cursor, follower->end.message);
    } else {
        complain("lost %s: %s", address, follower->end.message);
    }
}

static int follow_cluster(struct follower *follower)
{
    const struct arguments *arguments = follower->arguments;
    char subject[CLUSTER_SUBJECT_BYTES_MAX];
    const char *channel_id = follower->stream->channel_id;
    cluster_describe(channel_id == NULL ? NULL : "channel", channel_id, subject);
    uint64_t timeout_ns = arguments->timeout_ms * NS_PER_MS;
    uint64_t give_up_ns = now_ns() + timeout_ns;
    uint64_t backoff_ms = BACKOFF_MS_MIN;
    while (!stop_is_wanted()) {
        uint64_t now = now_ns();
        uint64_t left_ms = give_up_ns > now ? (give_up_ns - now) / NS_PER_MS : 0;
        bool stood = follow_node(follower, left_ms < ESTABLISH_MS_MAX ? left_ms : ESTABLISH_MS_MAX);
        const char *address = cluster_address(follower->cluster, follower->index);
        if (follower->has_failed) {
            return EXIT_REFUSED;
        }
        if (stop_is_wanted()) {
            break;
        }
        bool is_renewed = cluster_renew_credentials(follower->cluster) &&
                          follower->end.code == GRPC_STATUS_UNAUTHENTICATED;
        if (is_final(&follower->end) && !is_renewed) {
            cluster_note_error(follower->cluster, &follower->end);
            complain("%s%s (%s)", subject, follower->end.message,
                     follower->end.reason[0] != '\0' ? follower->end.reason
                                                     : answer_code_name(follower->end.code));
            return EXIT_REFUSED;
        }
        if (stood) {
            report_loss(follower, address);
            backoff_ms = BACKOFF_MS_MIN;
            /* Without -timeout, it waits indefinitely for the cluster to return. */
            give_up_ns = arguments->has_timeout ? now_ns() + timeout_ns : UINT64_MAX;
        }
        if (now_ns() >= give_up_ns) {
            complain("%s%sthe cluster is unavailable; %s: %s", subject,
                     cluster_lacks_quorum(follower->cluster) ? NO_QUORUM_TEXT : "", address,
                     follower->end.message);
            return EXIT_UNAVAILABLE;
        }
        atomic_bool never = false;
        await(&never, NULL, backoff_ms, true);
        backoff_ms = backoff_ms * 2 < BACKOFF_MS_MAX ? backoff_ms * 2 : BACKOFF_MS_MAX;
        if (!is_renewed) {
            follower->index = (follower->index + 1) % cluster_address_count(follower->cluster);
        }
    }
    return EXIT_DONE;
}

/* ---- the beginning ---- */

int follow_learn_cluster(struct cluster *cluster, const char *channel_id,
                         char cluster_id[CLUSTER_ID_BYTES_MAX + 1])
{
    SCOPED_PROTO Raftogram__V1__StatusResponse *status = NULL;
    int code = CLUSTER_CALL(cluster, CALL_READ, "Status", NULL, &status,
                            .what = channel_id == NULL ? NULL : "channel", .name = channel_id,
                            .may_be_forbidden = true);
    if (code != 0 || status == NULL) {
        return code;
    }
    cluster_learn_members(cluster, status);
    (void)snprintf(cluster_id, CLUSTER_ID_BYTES_MAX + 1, "%s", status->cluster_id);
    return 0;
}

int follow_stream(struct cluster *cluster, const struct arguments *arguments,
                  const struct followed *stream)
{
    struct follower follower = {
        .cluster = cluster,
        .arguments = arguments,
        .stream = stream,
        .index = cluster_current(cluster),
    };
    int code = stop_catch();
    return code != 0 ? code : follow_cluster(&follower);
}
