/* The WebSocket protocol for a connection of node/net. libwebsockets responds to the handshake,
 * parses and unmasks the client's frames, and frames the output, but does no I/O: node/net owns the
 * socket, with or without TLS.
 *
 * To that end, the build renames the library's recv(), send(), shutdown(), close() and sysconf() to
 * functions of engine.c. Its recv() passes the input through ws_frames.h, and its send() queues on
 * the connection. The library's poll loop and timers never run.
 *
 * The library's public API would adopt a socket instead. A TLS connection would then need a socket
 * pair too, and ws_frames.h could not check a frame before the library parses it. The price is
 * static linking, and a dependence on which calls the library makes, which
 * tests/structure/check_exports.py pins. */
#ifndef RAFTOGRAM_WS_ENGINE_H
#define RAFTOGRAM_WS_ENGINE_H

#include "http1/http_head.h"
#include "net/net.h"
#include "ws_frames.h"

#define WS_HEADROOM_BYTES 16 /* reserved before the payload of ws_engine_write() */

enum ws_close_code {
    WS_CLOSE_NORMAL = 1000,
    WS_CLOSE_GOING_AWAY = 1001,
    WS_CLOSE_PROTOCOL_ERROR = 1002,
    WS_CLOSE_BINARY = 1003,
    WS_CLOSE_INVALID_TEXT = 1007,
    WS_CLOSE_POLICY = 1008,
    WS_CLOSE_TOO_BIG = 1009,
    WS_CLOSE_OVERLOADED = 1013,
    WS_CLOSE_LOGGED_OUT = 4401,
};

struct lws_vhost;
struct ws_engine;

struct ws_engine_events {
    /* A part of a message. `left` bytes of its frame are still to come. */
    void (*fragment)(struct ws_engine *engine, struct bytes fragment, size_t left, bool is_last,
                     bool is_binary);
    void (*close_frame)(struct ws_engine *engine, struct bytes payload);
    /* A frame violates RFC 6455. */
    void (*fault)(struct ws_engine *engine);
};

struct ws_engine {
    const struct ws_engine_events *events;
    struct net_connection *net;
    struct lws *wsi; /* NULL: the library has let go of it */
    int fd;
    struct ws_frames frames;
};

enum ws_frame_kind { WS_TEXT, WS_BINARY, WS_PING };

/* Creates the library state that the engines of one event loop share. It can serve file descriptors
 * below `descriptors_max`. NULL: no memory. */
struct lws_vhost *ws_engines_create(long descriptors_max);
/* After all its engines are finished. Accepts NULL. */
void ws_engines_destroy(struct lws_vhost *engines);

/* Writes the 101 response. `engine` is zeroed. Errors: ERR_NOMEM (nothing is written). */
[[nodiscard]] int ws_engine_open(struct ws_engine *engine, struct lws_vhost *engines,
                                 struct net_connection *net, const struct http_head *head,
                                 const struct ws_engine_events *events);
void ws_engine_finish(struct ws_engine *engine);
/* Consumes input, at most up to the end of a frame. Returns how many bytes. */
size_t ws_engine_read(struct ws_engine *engine, struct bytes input);
/* Queues a frame. The WS_HEADROOM_BYTES before `payload` must be writable, for the frame's
 * header. */
void ws_engine_write(struct ws_engine *engine, enum ws_frame_kind kind, uint8_t *payload,
                     size_t size);

/* ---- control.c ---- */

void ws_engine_write_ping(struct ws_engine *engine);
/* Queues the pongs that are due. */
void ws_engine_write_pongs(struct ws_engine *engine);
void ws_engine_write_close(struct ws_engine *engine, int code, const char *reason);
/* Returns the close code with which to respond to the client's close frame. */
[[nodiscard]] int ws_engine_answer_close(const struct ws_engine *engine, struct bytes payload);

#endif
