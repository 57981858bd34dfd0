/* Heartbeats of subscriptions. */
#include "heartbeat.h"

#include "base/clock.h"
#include "base/container.h"
#include "base/decimal.h"

#define HEARTBEAT_KEY "raftogram-heartbeat-ms"

static void send_one(struct call *call)
{
    h2_call_send_heartbeat(call->stream, bytes_of_text(call->is_json ? "{}" : ""));
}

static void on_timer(struct net_timer *timer)
{
    struct heartbeat *heartbeat = CONTAINER_OF(timer, struct heartbeat, timer);
    struct dispatch_node_status node;
    dispatch_get_node_status(heartbeat->call->frontend->dispatch, &node);
    if (node.has_quorum) {
        send_one(heartbeat->call);
    }
    heartbeat_postpone(heartbeat);
}

/* Returns 0 unless `text` is a number within the limits. */
static uint64_t parse_interval_ms(struct bytes text)
{
    uint64_t value;
    return decimal_parse(text, HEARTBEAT_MS_MAX, &value) && value >= HEARTBEAT_MS_MIN ? value : 0;
}

bool heartbeat_init(struct heartbeat *heartbeat, struct call *call, struct dispatch_status *status)
{
    struct bytes text = h2_call_metadata(call->stream, HEARTBEAT_KEY);
    if (text.data == NULL) {
        return true;
    }
    heartbeat->interval_ns = parse_interval_ms(text) * NS_PER_MS;
    if (heartbeat->interval_ns == 0) {
        dispatch_status_set(status, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD",
                            HEARTBEAT_KEY " must be a number from %d to %d", HEARTBEAT_MS_MIN,
                            HEARTBEAT_MS_MAX);
        return false;
    }
    heartbeat->call = call;
    net_timer_init(&heartbeat->timer, net_port_loop(h2_server_net(call->frontend->server), 0),
                   on_timer);
    return true;
}

void heartbeat_start(struct heartbeat *heartbeat)
{
    if (heartbeat->interval_ns != 0) {
        send_one(heartbeat->call);
        heartbeat_postpone(heartbeat);
    }
}

void heartbeat_postpone(struct heartbeat *heartbeat)
{
    if (heartbeat->interval_ns != 0) {
        net_timer_set(&heartbeat->timer,
                      net_now_ns(heartbeat->timer.loop) + heartbeat->interval_ns);
    }
}

void heartbeat_stop(struct heartbeat *heartbeat)
{
    if (heartbeat->interval_ns != 0) {
        net_timer_set(&heartbeat->timer, NET_NEVER);
    }
}
