/* What a socket writes, up to its close frame. */
#include "slack/socket/socket_internal.h"

void socket_close(struct socket *socket, int code, const char *reason)
{
    if (socket->stream != NULL) {
        slack_stream_close(socket->stream);
        socket->stream = NULL;
    }
    if (!socket->is_closing && socket->net != NULL) {
        ws_engine_write_close(&socket->engine, code, reason);
        net_set_deadline(socket->net, net_now_ns(socket->session.loop) + SOCKET_CLOSE_WAIT_NS);
        net_resume(socket->net);
    }
    socket->is_closing = true;
}

void socket_send(struct socket *socket, json_t *message)
{
    SCOPED(buf) text = {};
    (void)buf_extend(&text, WS_HEADROOM_BYTES);
    json_append_value(&text, message);
    json_decref(message);
    if (buf_failed(&text)) {
        socket_close(socket, WS_CLOSE_OVERLOADED, "out of memory");
    } else if (!socket->is_closing) {
        ws_engine_write(&socket->engine, WS_TEXT, text.data + WS_HEADROOM_BYTES,
                        text.size - WS_HEADROOM_BYTES);
    }
}

void socket_disconnect(struct socket *socket, const char *why, int code, const char *reason)
{
    struct dispatch_node_status node;
    dispatch_get_node_status(socket->session.host->dispatch, &node);
    socket_send(socket, json_pack("{s:s, s:s, s:{s:s}}", "type", "disconnect", "reason", why,
                                  "debug_info", "host", node.node_id));
    socket_close(socket, code, reason);
}
