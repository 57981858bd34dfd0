/* Subscribe. One page is in flight at a time. The next is requested after it was sent, so that a
 * slow client delays only its own cursor.
 *
 * Pages are requested on the server's thread alone, which also closes the subscription at the end
 * of the call. So it is never used after its end. Dispatch's callbacks, on a reader's thread, send
 * and finish. */
#include "base/errors.h"
#include "grpc_internal.h"
#include "heartbeat.h"
#include "notices.h"

#include <inttypes.h>
#include <stdio.h>

/* Smaller pages are cheaper to copy than to share. */
#define SHARED_PAGE_BYTES_MIN 4096

struct subscribe_call {
    struct call call; /* first */
    struct dispatch_subscription *subscription;
    uint32_t owner;
    struct net_task opened;
    struct heartbeat heartbeat;
    struct notices *notices; /* NULL: without presence */
    struct h2_metadata headers[2];
    char cluster_id[CLUSTER_ID_HEX_BYTES + 1];
    char last_sequence[sizeof("18446744073709551615")];
};

/* ---- dispatch's side: a reader's thread ---- */

static void ask_first(struct net_task *post)
{
    struct subscribe_call *subscribe = CONTAINER_OF(post, struct subscribe_call, opened);
    if (!subscribe->call.is_over) {
        heartbeat_start(&subscribe->heartbeat);
        notices_start(subscribe->notices);
    }
    h2_call_ask_turn(subscribe->call.stream);
    call_unref(&subscribe->call);
}

/* A client needs both to resume, also if it has not received a message yet. */
static void send_headers(struct subscribe_call *subscribe, uint64_t last_sequence,
                         const char *cluster_id)
{
    snprintf(subscribe->cluster_id, sizeof(subscribe->cluster_id), "%s", cluster_id);
    snprintf(subscribe->last_sequence, sizeof(subscribe->last_sequence), "%" PRIu64, last_sequence);
    subscribe->headers[0] =
        (struct h2_metadata){"raftogram-cluster-id", bytes_of_text(subscribe->cluster_id)};
    subscribe->headers[1] =
        (struct h2_metadata){"raftogram-last-sequence", bytes_of_text(subscribe->last_sequence)};
    bool is_of_channel = subscribe->call.method->id == DISPATCH_SUBSCRIBE;
    h2_call_send_headers_with(subscribe->call.stream, subscribe->headers, is_of_channel ? 2 : 1);
}

static void on_opened(void *context, const struct dispatch_status *status, uint64_t last_sequence,
                      const char *cluster_id)
{
    struct subscribe_call *subscribe = context;
    struct call *call = &subscribe->call;
    if (status->code != DISPATCH_OK) {
        call_fail(call, status);
        return;
    }
    send_headers(subscribe, last_sequence, cluster_id);
    call_ref(call);
    subscribe->opened.run = ask_first;
    h2_server_post(call->frontend->server, &subscribe->opened);
}

static void unref_page(void *page)
{
    dispatch_page_unref(page);
}

static int send_page(struct call *call, struct message_page *page, struct bytes encoded)
{
    if (encoded.size < SHARED_PAGE_BYTES_MIN) {
        return h2_call_send(call->stream, encoded);
    }
    return h2_call_send_shared(call->stream, encoded, unref_page, dispatch_page_ref(page));
}

static enum dispatch_page_format page_format(const struct call *call)
{
    return call->is_json ? DISPATCH_PAGE_JSON : DISPATCH_PAGE_PROTOBUF;
}

static void on_page(void *context, struct message_page *page)
{
    struct subscribe_call *subscribe = context;
    struct call *call = &subscribe->call;
    struct bytes encoded = dispatch_page_encoded(page, page_format(call));
    /* If the call is over, its end closes the subscription. */
    (void)send_page(call, page, encoded);
}

/* A stream cannot wait for memory, and with whole pages a few dozen stalled ones would fill what is
 * left. Beyond their level a whole page ends the stream, which keeps the rest for new calls. */
static bool may_read(void *context, bool *wants_small_page)
{
    const struct subscribe_call *subscribe = context;
    if (!notices_claim_stream(subscribe->notices)) {
        h2_call_end_turn(subscribe->call.stream);
        return false;
    }
    const struct budget *memory = net_memory(h2_server_net(subscribe->call.frontend->server));
    *wants_small_page =
        budget_is_short(memory) && budget_has_room(memory, subscribe->owner, BUDGET_PREFERRED);
    return true;
}

/* No page is ready: ends the turn. */
static void on_idle(void *context)
{
    struct subscribe_call *subscribe = context;
    h2_call_end_turn(subscribe->call.stream);
    notices_release_stream(subscribe->notices);
}

static void on_closed(void *context)
{
    struct subscribe_call *subscribe = context;
    notices_destroy(subscribe->notices);
    call_unref(&subscribe->call);
}

/* ---- the client's side: the server's thread ---- */

static void run(struct call *call, ProtobufCMessage *request)
{
    struct subscribe_call *subscribe = (struct subscribe_call *)call;
    struct dispatch_status status;
    if (!heartbeat_init(&subscribe->heartbeat, call, &status)) {
        protobuf_c_message_free_unpacked(request, NULL);
        call_fail(call, &status);
        return;
    }
    const struct dispatch_subscription_events events = {
        .opened = on_opened,
        .page = on_page,
        .idle = on_idle,
        .may_read = may_read,
        .ended = call_on_ended,
        .closed = on_closed,
        .context = subscribe,
        .format = page_format(call),
    };
    subscribe->owner = dispatch_owner_of(&call->caller);
    subscribe->notices = notices_create(call, request, &subscribe->subscription);
    call_ref(call);
    int rc =
        dispatch_subscribe(call->frontend->dispatch, &call->caller, request,
                           h2_call_deadline_ns(call->stream), &events, &subscribe->subscription);
    if (rc != 0) {
        notices_stop(subscribe->notices);
        notices_destroy(subscribe->notices);
        subscribe->notices = NULL;
        call_fail_for_memory(call);
        call_unref(call);
    }
}

static void sent(struct call *call)
{
    struct subscribe_call *subscribe = (struct subscribe_call *)call;
    heartbeat_postpone(&subscribe->heartbeat);
    if (!notices_sent(subscribe->notices)) {
        h2_call_ask_turn(call->stream);
    }
}

static void turn(struct call *call)
{
    struct subscribe_call *subscribe = (struct subscribe_call *)call;
    if (!dispatch_subscription_next(subscribe->subscription)) {
        h2_call_end_turn(call->stream);
    }
}

static void closed(struct call *call)
{
    struct subscribe_call *subscribe = (struct subscribe_call *)call;
    heartbeat_stop(&subscribe->heartbeat);
    notices_stop(subscribe->notices);
    if (subscribe->subscription != NULL) {
        dispatch_subscription_close(subscribe->subscription);
    }
}

const struct call_kind subscribe_kind = {
    .size = sizeof(struct subscribe_call),
    .run = run,
    .sent = sent,
    .turn = turn,
    .closed = closed,
};
