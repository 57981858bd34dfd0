/* A note is its kind and a NodeReport. Notes may be lost, and a node may hang with its connections
 * open, so each is repeated and soon expires. */
#include "services/cluster/reports.h"

#include "base/isolation.h"
#include "base/unconst.h"
#include "base/version.h"
#include "services/cluster/cluster_state.h"
#include "services/files/files.h"
#include "services/presence/presence.h"
#include "json/json.h"

#define NOTE_KIND 'R'
#define NOTE_BYTES_MAX (32u << 10)
#define REPEAT_NS (2 * NS_PER_S)
#define EXPIRY_NS (10 * NS_PER_S)

/* ---- this node ---- */

static void describe_acme(const struct dispatch_options *options, struct own_report *out)
{
    if (options->get_acme_status == NULL) {
        return;
    }
    struct dispatch_acme_status *certificate = &out->certificate;
    options->get_acme_status(options->context, certificate);
    raftogram__v1__acme_status__init(&out->acme);
    out->acme.n_names = certificate->name_count;
    out->acme.names = unconst(certificate->names);
    out->acme.expires_unix_ms = certificate->expires_ms;
    out->acme.next_order_unix_ms = certificate->next_order_ms;
    out->acme.failures = certificate->failures;
    out->acme.error = certificate->error;
    out->message.acme = &out->acme;
}

int own_report_init(struct own_report *out, struct dispatch *dispatch,
                    const struct dispatch_node_status *node, bool is_watched)
{
    const int rc = dispatch_list_warnings(dispatch, &out->warnings);
    if (rc != 0) {
        own_report_finish(out);
        return rc;
    }
    Raftogram__V1__NodeReport *message = &out->message;
    raftogram__v1__node_report__init(message);
    message->node_id = unconst(node->node_id);
    message->version = unconst(RAFTOGRAM_VERSION);
    message->has_quorum = node->has_quorum;
    message->is_bucket_unowned = files_is_bucket_unowned(dispatch);
    message->missing_object_count = files_count_missing(dispatch);
    message->n_warnings = out->warnings.count;
    message->warnings = out->warnings.lines;
    describe_acme(&dispatch->options, out);
    if (isolation_is_on()) {
        message->backups = &out->backups.message;
        raftogram__v1__backups_status__init(message->backups);
        message->backups->error = unconst(ISOLATION_REASON);
    } else {
        message->backups = backups_fill_report(dispatch, is_watched, &out->backups);
    }
    return 0;
}

void own_report_finish(struct own_report *report)
{
    buf_finish(&report->warnings.text);
}

/* ---- the others ---- */

static uint32_t connected_peers(const struct dispatch *dispatch)
{
    struct node_status node;
    node_get_status(dispatch->node, &node);
    uint32_t peers = 0;
    RAFT_FOR_EACH (i, node.raft.voters | node.raft.learners) {
        if (i != dispatch->options.self && node.raft.members[i].is_connected) {
            peers |= UINT32_C(1) << i;
        }
    }
    return peers;
}

void cluster_report_if_due(struct dispatch *dispatch, uint64_t now_ns)
{
    struct report_exchange *exchange = &cluster_state_of(dispatch)->reports;
    const uint32_t peers = now_ns >= exchange->due_ns ? connected_peers(dispatch) : 0;
    if (peers == 0) {
        return;
    }
    exchange->due_ns = now_ns + REPEAT_NS;
    struct dispatch_node_status node;
    dispatch_get_node_status(dispatch, &node);
    struct own_report report;
    if (own_report_init(&report, dispatch, &node, false) != 0) {
        return;
    }
    SCOPED(buf) note = {};
    buf_append_byte(&note, NOTE_KIND);
    json_pack_protobuf(&report.message.base, &note);
    RAFT_FOR_EACH (i, buf_failed(&note) ? 0 : peers) {
        (void)dispatch_send_note(dispatch, i, buf_bytes(&note));
    }
    own_report_finish(&report);
}

bool cluster_take_report(struct dispatch *dispatch, int from, struct bytes note)
{
    const uint8_t *bytes = note.data;
    if (note.size == 0 || bytes[0] != NOTE_KIND) {
        return false;
    }
    if (from < 0 || from >= CLUSTER_MEMBERS_MAX || note.size > NOTE_BYTES_MAX) {
        return true;
    }
    struct report_exchange *exchange = &cluster_state_of(dispatch)->reports;
    struct received_report *received = &exchange->received[from];
    const uint64_t now_ns = clock_monotonic_ns(clock_system());
    pthread_mutex_lock(&exchange->lock);
    buf_reset(&received->packed);
    buf_append(&received->packed, bytes + 1, note.size - 1);
    received->expires_ns = buf_failed(&received->packed) ? 0 : now_ns + EXPIRY_NS;
    pthread_mutex_unlock(&exchange->lock);
    return true;
}

void peer_reports_init(struct peer_reports *out, struct dispatch *dispatch)
{
    struct report_exchange *exchange = &cluster_state_of(dispatch)->reports;
    const uint32_t peers = connected_peers(dispatch);
    const uint64_t now_ns = clock_monotonic_ns(clock_system());
    out->count = 0;
    pthread_mutex_lock(&exchange->lock);
    RAFT_FOR_EACH (i, peers) {
        const struct received_report *received = &exchange->received[i];
        if (now_ns >= received->expires_ns) {
            continue;
        }
        Raftogram__V1__NodeReport *report =
            raftogram__v1__node_report__unpack(NULL, received->packed.size, received->packed.data);
        if (report != NULL) {
            out->list[out->count++] = report;
        }
    }
    pthread_mutex_unlock(&exchange->lock);
}

void peer_reports_finish(struct peer_reports *reports)
{
    for (size_t i = 0; i < reports->count; i++) {
        raftogram__v1__node_report__free_unpacked(reports->list[i], NULL);
    }
}

/* ---- lifetime ---- */

void report_exchange_init(struct report_exchange *exchange)
{
    *exchange = (struct report_exchange){0};
    pthread_mutex_init(&exchange->lock, NULL);
}

void report_exchange_finish(struct report_exchange *exchange)
{
    for (size_t i = 0; i < CLUSTER_MEMBERS_MAX; i++) {
        buf_finish(&exchange->received[i].packed);
    }
    pthread_mutex_destroy(&exchange->lock);
}
