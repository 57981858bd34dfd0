/* GetProvisioningStatus. Each node keeps its latest errors in memory, and sends them to the others:
 * after requests, and again every few seconds, because notes may be lost.
 *
 * A note is its kind, the time of the last success, and a response that has only errors. Protobuf
 * joins the lists of concatenated messages. */
#include "services/provisioning/status.h"

#include "base/cluster_time.h"
#include "base/errors.h"
#include "base/unconst.h"
#include "dispatch/login/account_fields.h"
#include "raftogram/v1/accounts.pb-c.h"
#include "services/presence/presence.h"
#include "json/json.h"

#include <stdlib.h>

#define NOTE_KIND 'P'
#define HEADER_BYTES 9
#define NOTE_BYTES_MAX (32u << 10)
#define PAUSE_NS (500 * NS_PER_MS)
#define REPEAT_NS (10 * NS_PER_S)
#define PLACES (PROVISIONING_ERRORS_MAX + PROVISIONING_REFUSALS_MAX)

static struct provisioning_status *status_of(const struct dispatch *dispatch)
{
    return dispatch_state_of(dispatch, &provisioning_service);
}

/* ---- this node's requests ---- */

/* `out` is zeroed. A text may quote a request, and may have been cut inside a character. */
static void copy_printable(char *out, size_t size, const char *text)
{
    for (size_t i = 0; i + 1 < size && text[i] != '\0'; i++) {
        out[i] = (char)(text[i] >= ' ' && text[i] <= '~' ? text[i] : '?');
    }
}

static void keep(struct provisioning_error *errors, size_t capacity,
                 const struct provisioning_outcome *outcome, int64_t now_ms)
{
    struct provisioning_error error = {
        .unix_ms = now_ms, .count = 1, .http_status = (uint32_t)outcome->http_status};
    copy_printable(error.request, sizeof(error.request), outcome->request);
    copy_printable(error.detail, sizeof(error.detail), outcome->detail);
    if (error.http_status == errors->http_status && strcmp(error.request, errors->request) == 0 &&
        strcmp(error.detail, errors->detail) == 0) {
        error.count = errors->count + (errors->count < UINT32_MAX);
    } else {
        memmove(errors + 1, errors, (capacity - 1) * sizeof(*errors));
    }
    *errors = error;
}

void provisioning_report(struct dispatch *dispatch, const struct provisioning_outcome *outcome)
{
    if (!dispatch->options.has_scim) {
        return;
    }
    struct provisioning_status *status = status_of(dispatch);
    const int64_t now_ms = cluster_time_ms();
    pthread_mutex_lock(&status->lock);
    status->counts.requests_total++;
    const bool has_failed = outcome->detail != NULL && outcome->http_status >= 400;
    status->counts.errors_total += has_failed;
    status->success_ms = has_failed ? status->success_ms : now_ms;
    if (outcome->detail != NULL && outcome->is_authorized) {
        keep(status->errors, PROVISIONING_ERRORS_MAX, outcome, now_ms);
    } else if (outcome->detail != NULL) {
        keep(status->errors + PROVISIONING_ERRORS_MAX, PROVISIONING_REFUSALS_MAX, outcome, now_ms);
    }
    pthread_mutex_unlock(&status->lock);
}

/* Under the lock. */
static void pack_errors(struct provisioning_status *status, struct buf *out)
{
    const struct dispatch *dispatch = status->dispatch;
    const char *node_id = dispatch_member_record(dispatch, dispatch->options.self)->node_id;
    for (size_t i = 0; i < PLACES; i++) {
        struct provisioning_error *kept = &status->errors[i];
        Raftogram__V1__ProvisioningError error = RAFTOGRAM__V1__PROVISIONING_ERROR__INIT;
        error.unix_ms = kept->unix_ms;
        error.count = kept->count;
        error.node_id = unconst(node_id);
        error.request = kept->request;
        error.status = kept->http_status;
        error.detail = kept->detail;
        Raftogram__V1__ProvisioningError *list[] = {&error};
        Raftogram__V1__GetProvisioningStatusResponse part =
            RAFTOGRAM__V1__GET_PROVISIONING_STATUS_RESPONSE__INIT;
        part.errors = list;
        part.n_errors = 1;
        if (kept->count > 0) {
            json_pack_protobuf(&part.base, out);
        }
    }
}

/* ---- notes ---- */

bool provisioning_take_note(struct dispatch *dispatch, int from, struct bytes note)
{
    const uint8_t *bytes = note.data;
    if (note.size < HEADER_BYTES || bytes[0] != NOTE_KIND) {
        return false;
    }
    if (from < 0 || from >= CLUSTER_MEMBERS_MAX || note.size > NOTE_BYTES_MAX) {
        return true;
    }
    struct provisioning_status *status = status_of(dispatch);
    struct provisioning_peer *peer = &status->peers[from];
    const int64_t success_ms = (int64_t)load_u64(bytes + 1);
    pthread_mutex_lock(&status->lock);
    status->success_ms = success_ms > status->success_ms ? success_ms : status->success_ms;
    buf_reset(&peer->errors);
    buf_append(&peer->errors, bytes + HEADER_BYTES, note.size - HEADER_BYTES);
    peer->has_reported = !buf_failed(&peer->errors);
    pthread_mutex_unlock(&status->lock);
    return true;
}

/* The note is sent without the lock, which the thread of the peers takes too. */
static void send_if_due(struct provisioning_status *status, int to, bool is_connected,
                        uint64_t now_ns)
{
    struct provisioning_peer *peer = &status->peers[to];
    SCOPED(buf) note = {};
    pthread_mutex_lock(&status->lock);
    const bool has_changed = peer->sent_requests_total != status->counts.requests_total;
    if (!is_connected) {
        peer->has_reported = false;
        peer->sent_ns = 0;
    } else if (peer->sent_ns == 0 ||
               now_ns >= peer->sent_ns + (has_changed ? PAUSE_NS : REPEAT_NS)) {
        peer->sent_ns = now_ns;
        peer->sent_requests_total = status->counts.requests_total;
        buf_append_byte(&note, NOTE_KIND);
        buf_append_u64(&note, (uint64_t)status->success_ms);
        pack_errors(status, &note);
    }
    pthread_mutex_unlock(&status->lock);
    if (note.size > 0 && !buf_failed(&note)) {
        (void)dispatch_send_note(status->dispatch, to, buf_bytes(&note));
    }
}

void provisioning_exchange(struct dispatch *dispatch, uint64_t now_ns)
{
    if (!dispatch->options.has_scim) {
        return;
    }
    struct node_status node;
    node_get_status(dispatch->node, &node);
    RAFT_FOR_EACH (i, node.raft.voters | node.raft.learners) {
        if (i != dispatch->options.self) {
            send_if_due(status_of(dispatch), i, node.raft.members[i].is_connected, now_ns);
        }
    }
}

/* ---- the method ---- */

static int compare_errors(const void *a, const void *b)
{
    const int64_t left = (*(Raftogram__V1__ProvisioningError *const *)a)->unix_ms;
    const int64_t right = (*(Raftogram__V1__ProvisioningError *const *)b)->unix_ms;
    return (left < right) - (left > right);
}

static void pack_response(struct dispatch *dispatch, struct buf *out)
{
    struct provisioning_status *status = status_of(dispatch);
    char *missing[CLUSTER_MEMBERS_MAX];
    Raftogram__V1__GetProvisioningStatusResponse rest =
        RAFTOGRAM__V1__GET_PROVISIONING_STATUS_RESPONSE__INIT;
    rest.is_enabled = dispatch->options.has_scim;
    rest.missing_node_ids = missing;
    struct node_status node;
    node_get_status(dispatch->node, &node);
    pthread_mutex_lock(&status->lock);
    rest.last_success_unix_ms = status->success_ms;
    pack_errors(status, out);
    RAFT_FOR_EACH (i, node.raft.voters | node.raft.learners) {
        const struct provisioning_peer *peer = &status->peers[i];
        buf_append(out, peer->errors.data, peer->errors.size);
        if (rest.is_enabled && i != dispatch->options.self && node.who[i] != NULL &&
            !peer->has_reported) {
            missing[rest.n_missing_node_ids++] = unconst(node.who[i]->node_id);
        }
    }
    pthread_mutex_unlock(&status->lock);
    json_pack_protobuf(&rest.base, out);
}

static void respond(struct work *work)
{
    SCOPED(buf) packed = {};
    SCOPED_PROTO ProtobufCMessage *message = NULL;
    pack_response(work->dispatch, &packed);
    const int rc = buf_failed(&packed) ? ERR_NOMEM
                                       : json_unpack_protobuf(work->call->method->output,
                                                              buf_bytes(&packed), &message);
    if (rc != 0) {
        work_finish_with_error(work, rc);
        return;
    }
    Raftogram__V1__GetProvisioningStatusResponse *response = (void *)message;
    if (response->n_errors > 0) {
        qsort((void *)response->errors, response->n_errors, sizeof(void *), compare_errors);
    }
    dispatch_finish_work(work, message);
}

const struct method_row provisioning_status_methods[] = {
    METHOD(GET_PROVISIONING_STATUS, "GetProvisioningStatus", AUTH_USERS, 0, accounts_prepare_read,
           work_finish_with_outcome, respond),
    {0},
};

/* ---- lifetime ---- */

static const struct metric metric_rows[] = {
    METRIC_ROW_AS(METRIC_COUNTER, provisioning_counts, requests_total, "scim_requests_total", NULL,
                  "Requests of SCIM."),
    METRIC_ROW_AS(METRIC_COUNTER, provisioning_counts, errors_total, "scim_errors_total", NULL,
                  "Requests of SCIM that ended with an error."),
};

static void read_counts(void *state, void *out)
{
    struct provisioning_status *status = state;
    pthread_mutex_lock(&status->lock);
    *(struct provisioning_counts *)out = status->counts;
    pthread_mutex_unlock(&status->lock);
}

int provisioning_status_start(struct dispatch *dispatch, void *state)
{
    struct provisioning_status *status = state;
    status->dispatch = dispatch;
    pthread_mutex_init(&status->lock, NULL);
    status->metrics = (struct metric_source){
        .rows = metric_rows,
        .row_count = sizeof(metric_rows) / sizeof(metric_rows[0]),
        .size = sizeof(struct provisioning_counts),
        .read = read_counts,
        .context = status,
    };
    dispatch_add_metrics(dispatch, &status->metrics);
    return 0;
}

void provisioning_status_finish(void *state)
{
    struct provisioning_status *status = state;
    dispatch_remove_metrics(status->dispatch, &status->metrics);
    for (size_t i = 0; i < CLUSTER_MEMBERS_MAX; i++) {
        buf_finish(&status->peers[i].errors);
    }
    pthread_mutex_destroy(&status->lock);
}
