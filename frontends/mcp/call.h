/* One POST. Its steps run one after the other, and the last one calls a function that ends it. */
#ifndef RAFTOGRAM_MCP_CALL_H
#define RAFTOGRAM_MCP_CALL_H

#include "common/errand.h"
#include "common/feed.h"
#include "common/transcript.h"
#include "mcp.h"
#include "request.h"

#define MCP_SERVER_INFO "{\"name\":\"raftogram\",\"version\":\"" RAFTOGRAM_VERSION "\"}"
#define MCP_ITEMS_MAX 100

struct mcp_call;
typedef void mcp_step(struct mcp_call *call);

struct mcp_call {
    struct mcp_service *service;
    struct http1 *http;
    struct http1_responder responder;
    mcp_responder *respond;
    bool is_abandoned; /* nobody waits for the response */
    size_t charged_bytes;
    struct client_body body;
    struct errand errand;
    struct jsonrpc_message message;
    struct jsonrpc_fault fault;
    struct mcp_request request;
    struct exchange exchange;
    mcp_step *next; /* follows the exchange's present call */
    json_t *arguments;
    json_t *result;
    json_t *items;          /* the result's list */
    size_t limit;           /* of items; one more may be added to look ahead */
    bool has_more;          /* something has been left out beyond the limit */
    bool lacks_memory;      /* something is missing from the arguments or the result */
    uint64_t after;         /* the cursor */
    bool is_backward;       /* it reads the messages before a sequence */
    uint64_t root_sequence; /* of the thread to mark */
    struct transcript transcript;
    /* Of wait.c. */
    bool is_waiting;
    bool is_watch;  /* it has no channel */
    bool is_listed; /* the watch has sent every channel */
    bool has_news;  /* the channel may have messages after the cursor, or the inbox unread ones */
    unsigned page_count; /* of the inbox */
    struct feed feed;
    struct feed_source source;
    struct net_timer timer;
};

/* ---- call.c; the first four end the call ---- */

/* Takes ownership of `body`. */
void mcp_respond(struct mcp_call *call, int http_status, struct buf body);
/* `members` are those of the JSON-RPC result, without braces. Takes ownership of them. */
void mcp_respond_with(struct mcp_call *call, struct buf members);
/* Responds with call->result, or with the exchange's status if that is an error. */
void mcp_end(struct mcp_call *call);
void mcp_refuse(struct mcp_call *call, const char *message);
/* Returns the tool's arguments as a method's request, or NULL without memory. */
ProtobufCMessage *mcp_request_for(struct mcp_call *call, enum dispatch_method_id method);
/* Calls a method with that request. `next` runs if it succeeds. */
void mcp_forward(struct mcp_call *call, enum dispatch_method_id method, mcp_step *next);
/* Arguments. An absent one is "" or `absent`. */
const char *mcp_text(const struct mcp_call *call, const char *name);
uint64_t mcp_number(const struct mcp_call *call, const char *name, uint64_t absent);

/* ---- results.c ---- */

/* These take ownership of the value. If it or its container is NULL, they set lacks_memory. */
void mcp_put(struct mcp_call *call, json_t *object, const char *name, json_t *value);
json_t *mcp_append(struct mcp_call *call, json_t *list, json_t *value);
/* These leave out what is 0, NULL, "" or false. */
void mcp_put_number(struct mcp_call *call, json_t *object, const char *name, uint64_t number);
void mcp_put_text(struct mcp_call *call, json_t *object, const char *name, const char *text);
void mcp_put_flag(struct mcp_call *call, json_t *object, const char *name, bool flag);
/* Adds the items, with their texts cut to fit, and hasMore to the result. */
void mcp_put_list(struct mcp_call *call, const char *name, bool has_more);
/* Both append an item, and return it. `channel_id` and `editor_id` may be NULL. */
json_t *mcp_add_message(struct mcp_call *call, const char *channel_id,
                        const Raftogram__V1__StoredMessage *message, struct bytes text,
                        const char *editor_id);
json_t *mcp_add_channel(struct mcp_call *call, json_t *list, const Raftogram__V1__Channel *channel);
/* Looks up the names of the items' channels and authors, and ends the call. */
void mcp_end_with_names(struct mcp_call *call);

/* ---- messages.c ---- */

/* After lookup_channel(): ends the call and returns true if `sequence` is past the end. */
bool mcp_refuse_ahead(struct mcp_call *call, const char *name, uint64_t sequence);
void mcp_read_messages(struct mcp_call *call);
void mcp_read_thread(struct mcp_call *call);
void mcp_on_hits(struct mcp_call *call);
void mcp_on_inbox(struct mcp_call *call);
void mcp_read_oldest_unread(struct mcp_call *call);

/* ---- wait.c, tools.c ---- */

void mcp_wait(struct mcp_call *call);
/* Ends a wait early, if there is one. It must be called when the connection closes. */
void mcp_stop_waiting(struct mcp_call *call);
/* Runs the request's tool with call->arguments. */
void mcp_run_tool(struct mcp_call *call);

#endif
