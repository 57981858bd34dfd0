/* A WebSocket connection, as a protocol of node/net. Everything runs on its loop.
 *
 * The memory of each connection is bounded:
 * - one message that is being received;
 * - WS_CALLS_MAX calls;
 * - unsent responses; reading stops while they have WS_BACKLOG_PAUSE bytes;
 * - a cursor for each subscription, and one page for all of them (common/feed.h).
 * limits.memory bounds all connections together.
 *
 * Reading order: ws.c (life, receiving, closing), ws_send.c, ws_login.c (who is there), ws_call.c
 * (requests and answers), ws_subscription.c, ws_notice.c; engine.c and ws_frames.c
 * turn bytes into messages. */
#ifndef RAFTOGRAM_WS_INTERNAL_H
#define RAFTOGRAM_WS_INTERNAL_H

#include "base/clock.h"
#include "common/feed.h"
#include "common/jsonrpc.h"
#include "dispatch/order.h"
#include "engine.h"
#include "ws.h"
#include "json/json.h"

/* Calls in flight at which reading stops, so that TCP slows the client down. */
#define WS_CALLS_PAUSE 256
/* The same limit for reads, whose responses may be large, and for reads after one that was. */
#define WS_READS_PAUSE 32
#define WS_LARGE_READS_PAUSE 4
/* For reads with wait_ms. Dispatch parks fewer, so those that it has parked never cause a pause. */
#define WS_WAITS_PAUSE 40
/* A batch may exceed WS_CALLS_MAX up to here. Further calls are RESOURCE_EXHAUSTED. */
#define WS_CALLS_MAX 512
#define WS_LARGE_BYTES (64u << 10)
#define WS_BACKLOG_PAUSE (1u << 20)
#define WS_BACKLOG_MAX (64u << 20) /* above it the connection is closed with 1013 */
/* Answers of one batch; above it, large ones are refused. */
#define WS_BATCH_BYTES_MAX (16u << 20)
#define WS_CLOSE_WAIT_NS (10 * NS_PER_S) /* wait for the close frame of the client */
#define WS_IDLE_PING_NS (20 * NS_PER_S)  /* silence of the client before it is pinged */
#define WS_PONG_WAIT_NS (20 * NS_PER_S)
#define WS_STRANGER_BYTES_MAX (32u << 10)  /* of an unfinished message before the login */
#define WS_FAILED_LOGINS_MAX 32            /* of one connection; then it is closed */
#define WS_LOGIN_WAIT_NS (5 * NS_PER_S)    /* for Authenticate, of a client without a credential */
#define WS_READ_BYTES (16u << 10)          /* bytes read at once */
#define WS_MESSAGE_WAIT_NS (10 * NS_PER_S) /* for the rest of a message */
#define WS_PROGRESS_BYTES (16u << 10)      /* of a message: they earn it that time again */
#define WS_LATE_BYTES_MIN 1024             /* a smaller one is late only while memory is short */
#define WS_TIMER_MIN_NS (10 * NS_PER_MS)
#define WS_TAG_BYTES 24
#define WS_COMPRESS_BYTES_MIN 512
#define WS_COMPRESS_PAGE_BYTES_MIN (4u << 10) /* a smaller page stays shared by its readers */
#define WS_COMPRESS_BYTES_MAX (512u << 10)    /* more would hold the loop up */

struct ws {
    struct client_session session; /* referenced by calls, batches and subscriptions */
    struct ws_service *service;
    struct net_connection *net; /* NULL once the connection is gone */
    struct ws_engine engine;
    size_t frame_left;      /* bytes of the frame that is arriving */
    struct ws_pause *pause; /* while a token is checked or a large message is parsed; else NULL */
    unsigned failed_logins;
    bool is_expiring_told;        /* the client knows that its credential ends soon */
    uint64_t login_until_ns;      /* the client must have logged in by then */
    struct buf message;           /* received part of the current message */
    size_t message_bytes;         /* taken from the budget for it */
    uint64_t message_since_ns;    /* arrival of its first byte */
    uint64_t message_progress_ns; /* the same, or of its latest WS_PROGRESS_BYTES */
    size_t calls;
    struct call_order order;
    size_t reads;        /* those of the calls that have no effects */
    size_t waits;        /* reads with wait_ms count here instead; a close does not wait for them */
    size_t recent_bytes; /* the largest recent response to a read; it fades with each one */

    struct feed feed;
    size_t subscription_count;
    uint64_t subscription_last_id;
    size_t page_bytes;    /* of the page that is being sent */
    bool is_page_waiting; /* for its turn to be compressed */

    bool is_paused;        /* not reading */
    unsigned told_changes; /* as ws_service.changes */
    bool is_leader_due;    /* a leader notification must be sent */
    bool is_heartbeat_due;
    bool is_ping_due;
    bool is_ping_sent; /* sent and not answered yet */
    uint64_t ping_sent_ns;
    uint64_t last_sent_ns;
    uint64_t last_received_ns;

    int close_code; /* not 0: the connection closes when its calls and subscriptions are over */
    bool is_close_sent;
    bool is_close_received;
    const char *close_reason;
    uint64_t close_since_ns;
};

static inline uint64_t ws_now_ns(const struct ws *ws)
{
    return net_now_ns(ws->session.loop);
}

/* ---- ws.c ---- */

/* Closes the connection with a close frame. Only the first code counts. `is_now`: without waiting
 * for calls and subscriptions. */
void ws_close(struct ws *ws, int code, const char *reason, bool is_now);
/* Stops or resumes reading according to the limits, and sends a close frame that is due. */
void ws_regulate(struct ws *ws);
/* Sets the deadline to what is due next. */
void ws_set_timer(struct ws *ws);

/* ---- ws_compress.c ---- */

/* Appends the text in zlib's format. False: it is to be sent as it is, and `out` is of no use. */
bool ws_compress(struct bytes text, struct buf *out);

/* ---- ws_send.c ---- */

/* Begins a text to send, with room for the header of the frame. */
void ws_begin_text(struct buf *out);
/* Returns the text without that room. */
struct bytes ws_text_of(const struct buf *text);
/* Queues a text of ws_begin_text(). Takes ownership. Without memory the connection ends. */
void ws_send(struct ws *ws, struct buf *text);
/* The same for a text that goes on with `shared`, a part of the feed's page, and a closing brace.
 */
void ws_send_page(struct ws *ws, struct buf *text, struct bytes shared);
/* As ws_send(), and compressed if that is worth it. Call it in the client's turn. */
void ws_send_compressed(struct ws *ws, struct buf *text);
/* As ws_send_page(), but a large page is compressed first, in the client's turn. */
void ws_send_page_compressed(struct ws *ws, struct buf *text, struct bytes shared);
/* Queues the pongs that are due. They precede the responses to all later frames. */
void ws_write_pongs(struct ws *ws);
/* Queues a close frame, unless there was one; nothing is sent after it. */
void ws_write_close(struct ws *ws, int code, const char *reason);
/* Unsent bytes, without the page. */
size_t ws_backlog(const struct ws *ws);
/* Plans a leader notification if the client is logged in and has missed a change. */
void ws_check_leader(struct ws *ws);
/* Callbacks of net_protocol. */
void ws_on_writable(void *state);
void ws_on_notice(void *state);

/* ---- ws_call.c ---- */

/* The answers to the requests of one frame. */
struct ws_batch {
    struct ws *ws;
    struct buf text;
    size_t count;              /* number of answers */
    struct budget_claim claim; /* of the text */
    atomic_bool is_full;       /* a response did not fit; read by the threads that encode */
    size_t waiting;            /* unfinished requests, plus one while the frame is being read */
    struct list held;          /* subscriptions that continue after the batch was sent */
};

/* Handles a complete message. */
void ws_serve_message(struct ws *ws, struct bytes text);

/* The destination of the answer to one request. */
struct ws_reply {
    struct ws *ws;
    struct ws_batch *batch;
    char *id;               /* owned */
    bool is_compressed;     /* the response, or the pages of a subscription */
    struct ws_check *check; /* not NULL: the read has no id, and only fills in `tag` */
    char *tag;
};
/* What has arrived and waits for the result of an Authenticate, or for a large message. */
struct ws_pause {
    struct ws_reply reply;          /* of the Authenticate */
    struct principal *earlier;      /* counts again if the token is refused */
    struct jsonrpc_message message; /* that it is in */
    size_t next;                    /* of the message's requests */
    size_t bytes;                   /* taken from the budget */
    struct buf later;               /* whole messages of the same read, each after its size */
};
/* Takes ws->message with its charge, parses it away from the loop, and then serves it. */
void ws_serve_large_message(struct ws *ws);
/* Serves all that, after `reply` was sent. */
void ws_end_pause(struct ws *ws);

/* Send the answer and free the id of the reply. Exactly one of them must be called. */
void ws_reply_result(struct ws_reply *reply, struct bytes result);
void ws_reply_error(struct ws_reply *reply, int code, const char *message,
                    const struct dispatch_status *status);
/* Sends a status as an error, with its number as the code. */
void ws_reply_status(struct ws_reply *reply, const struct dispatch_status *status);
/* Sends the batch if no request of it is unfinished. */
void ws_batch_release(struct ws_batch *batch);

/* Appends the members of an error: {"status":…,"reason":…,…}. */
void ws_append_error_data(struct buf *out, const struct dispatch_status *status);

/* ---- ws_check.c ---- */

/* One CheckReads. */
struct ws_check {
    struct ws_reply reply;
    struct budget_claim claim;
    size_t waiting; /* unfinished reads, plus one while they are being started */
    const struct dispatch_method *method;
    size_t count;
    char held_digest[WS_TAG_BYTES];
    char tags[][WS_TAG_BYTES]; /* zeroes: the read has failed */
};

/* False: no memory. */
bool ws_make_tag(struct bytes result, char tag[WS_TAG_BYTES]);
/* The caller frees it. NULL: the params are invalid. */
struct ws_check *ws_check_create(const json_t *params);
/* Returns the params of one read, which the caller releases. NULL: no memory. */
json_t *ws_check_make_params(const json_t *params, size_t index);
void ws_check_append_result(struct buf *out, const struct ws_check *check);

/* ---- ws_subscription.c ---- */

struct ws_subscription {
    struct feed_source source;
    struct list held_link; /* in ws_batch.held */
    struct ws *ws;
    uint64_t id;
    uint64_t sent_sequence; /* at least this one was sent or skipped */
    struct ws_reply reply;
    bool is_watcher; /* of WatchChannels; `channel_id` is empty */
    bool is_opening; /* `reply` is not sent yet */
    char channel_id[];
};

extern const struct feed_events ws_feed_events;

/* Opens a subscription. Takes ownership of the request message and the reply. */
void ws_subscribe(struct ws_reply *reply, ProtobufCMessage *request, bool is_text, bool is_sparse);
void ws_unsubscribe(struct ws_reply *reply, const json_t *params);
/* Notes that the answer is queued: notifications may follow. */
void ws_subscription_start(struct ws_subscription *subscription);
/* Closes all subscriptions of a connection that is gone. */
void ws_close_subscriptions(struct ws *ws);

/* ---- ws_login.c ---- */

/* True if the client has logged in, or need not. */
static inline bool ws_is_known(const struct ws *ws)
{
    return ws->session.caller.principal != NULL ||
           !dispatch_wants_login(ws->session.host->dispatch);
}
/* `password` is that of the handshake, or NULL. */
void ws_login_begin(struct ws *ws, const struct dispatch_credential *password);
void ws_logged_in(struct client_session *session, const struct dispatch_status *status);
/* Returns when ws_login_on_timer() has something to do; monotonic. */
uint64_t ws_login_due_ns(const struct ws *ws, uint64_t now_ns);
void ws_login_on_timer(struct ws *ws, uint64_t now_ns);
/* Checks the credential again. False: it has ended, and the connection is closing. */
bool ws_login_refresh(struct ws *ws);
/* The same if its account may have changed. */
void ws_login_notice(struct ws *ws);
/* Serves the call Authenticate. Takes ownership of the reply. */
void ws_authenticate(struct ws_reply *reply, const json_t *params);
/* True if the client had to log in first: the call is answered, and the connection closes. */
bool ws_refuse_unknown(struct ws_reply *reply);

/* ---- ws_notice.c ---- */

void ws_append_hello(const struct client_host *host, struct buf *out);
void ws_append_leader(const struct client_host *host, struct buf *out);
void ws_append_heartbeat(struct buf *out);

#endif
