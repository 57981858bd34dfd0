/* The unary methods of dispatch: one request, one answer or status. */
#include "base/prefetch.h"
#include "grpc_internal.h"

struct unary_call {
    struct call call; /* first member */
    struct dispatch_call dispatch;
    struct net_task complete;
};

/* Server's thread. */
static void complete(struct net_task *post)
{
    struct unary_call *unary = CONTAINER_OF(post, struct unary_call, complete);
    prefetch_object(unary, sizeof(*unary));
    h2_call_prefetch(unary->call.stream);
    dispatch_complete(&unary->dispatch);
}

/* Node's thread. */
static void ready(struct dispatch_call *dispatch)
{
    struct unary_call *unary = CONTAINER_OF(dispatch, struct unary_call, dispatch);
    h2_server_run(unary->call.frontend->server, &unary->complete);
}

/* Any thread, also after the end of the call. */
static void done(struct dispatch_call *dispatch)
{
    struct unary_call *unary = CONTAINER_OF(dispatch, struct unary_call, dispatch);
    if (dispatch->status.code == DISPATCH_OK) {
        call_answer(&unary->call, dispatch->response);
    } else {
        call_fail(&unary->call, &dispatch->status);
    }
    call_unref(&unary->call);
}

/* A request with sequences from before a restore would apply to other messages. */
static bool check_cluster(const struct call *call, struct dispatch_status *status)
{
    struct bytes wanted = h2_call_metadata(call->stream, "raftogram-cluster-id");
    if (wanted.size == 0) {
        return true;
    }
    char id[CLUSTER_ID_HEX_BYTES + 1];
    dispatch_get_cluster_id(call->frontend->dispatch, id);
    if (bytes_equal(wanted, bytes_of_text(id))) {
        return true;
    }
    if (id[0] == '\0') {
        dispatch_status_set(status, DISPATCH_UNAVAILABLE, "NO_QUORUM",
                            "this node has not joined a cluster yet");
    } else {
        dispatch_status_set(status, DISPATCH_FAILED_PRECONDITION, "CLUSTER_CHANGED",
                            "the call is for another cluster; this one is %s", id);
    }
    return false;
}

static void run(struct call *call, ProtobufCMessage *request)
{
    struct unary_call *unary = (struct unary_call *)call;
    struct dispatch_status status;
    if (!check_cluster(call, &status)) {
        protobuf_c_message_free_unpacked(request, NULL);
        call_fail(call, &status);
        return;
    }
    struct bytes forward = h2_call_metadata(call->stream, "raftogram-forward");
    unary->dispatch.method = call->method;
    unary->dispatch.request = request;
    unary->dispatch.caller = call->caller;
    unary->dispatch.deadline_ns = h2_call_deadline_ns(call->stream);
    unary->dispatch.may_forward = bytes_equal(forward, bytes_of_text("1"));
    dispatch_call_set_trace(&unary->dispatch, h2_call_metadata(call->stream, "traceparent"));
    unary->dispatch.memory = net_memory(h2_server_net(call->frontend->server));
    unary->dispatch.is_json = call->is_json;
    unary->dispatch.is_abandoned = &call->is_over;
    unary->dispatch.done = done;
    unary->dispatch.ready = ready;
    unary->complete.run = complete;
    call_ref(call);
    dispatch_submit(call->frontend->dispatch, &unary->dispatch);
}

static struct pool calls = POOL(struct unary_call);

const struct call_kind unary_kind = {
    .size = sizeof(struct unary_call), .pool = &calls, .run = run, .is_unary = true};
