/* One POST. Its steps run one after the other, and the last one calls a function that ends it. */
#ifndef RAFTOGRAM_MCP_CALL_H
#define RAFTOGRAM_MCP_CALL_H

#include "common/feed.h"
#include "common/jsonrpc_input.h"
#include "common/transcript.h"
#include "mcp.h"
#include "json/json.h"

#define MCP_ITEMS_MAX 100
#define MCP_WAIT_MS_MAX 50000 /* the SDKs and most proxies give up after 60 s */

struct mcp_call;
typedef void mcp_step(struct mcp_call *call);

struct mcp_tool {
    const char *name;
    enum dispatch_method_id method; /* the main one; its permission decides who is offered it */
    enum { MCP_READS, MCP_SETS, MCP_ADDS } effect;
    mcp_step *start; /* NULL: it is one call of the method, which `then` follows */
    mcp_step *then;
    const char *list; /* the name of the result's list, if it has one */
    const char *arguments;
    const char *description;
};

struct mcp_call {
    struct mcp_service *service;
    struct http1 *http;
    struct http1_responder responder;
    mcp_responder *respond;
    bool is_abandoned; /* nobody waits for the response */
    size_t charged_bytes;
    struct jsonrpc_input input;
    struct buf response;
    const struct mcp_tool *tool;
    json_t *arguments;
    struct exchange exchange;
    mcp_step *next; /* follows the exchange's present call */
    json_t *result;
    json_t *items;          /* the result's list */
    size_t limit;           /* of items; one more may be added to look ahead */
    bool has_more;          /* something has been left out beyond the limit */
    bool lacks_memory;      /* something is missing from the arguments or the result */
    uint64_t after;         /* the cursor */
    bool is_backward;       /* it reads the messages before a sequence */
    bool is_direct;         /* the channel to mark is */
    uint64_t root_sequence; /* of the thread to mark */
    struct transcript transcript;
    bool is_waiting;
    bool is_watch;  /* the wait has no channel */
    bool is_listed; /* the watch has sent every channel */
    bool has_news;  /* the channel may have messages after the cursor, or the inbox unread ones */
    unsigned page_count; /* of the inbox */
    struct feed feed;
    struct feed_source source;
    struct net_timer timer;
};

/* tools.c. The last tool has no name. */
extern const struct mcp_tool mcp_tools[];

/* request.c. Returns the HTTP status of a complete call->response. With 0, its result still lacks
 * the outcome of call->tool, or the list of tools if that is NULL. */
int mcp_read_request(struct mcp_call *call, struct bytes headers);

/* arguments.c. The check removes empty arguments. If it fails, the exchange's status says why. */
void mcp_append_tool(const struct mcp_tool *tool, struct buf *out);
bool mcp_check_arguments(struct mcp_call *call);

/* wait.c. A wait must be stopped when the connection closes. */
void mcp_wait(struct mcp_call *call);
void mcp_stop_waiting(struct mcp_call *call);

/* messages.c. mcp_refuse_ahead() follows lookup_channel(). It ends the call and returns true if the
 * argument is past the channel's end. */
mcp_step mcp_read_messages, mcp_read_thread, mcp_on_hits, mcp_on_inbox, mcp_read_oldest_unread;
bool mcp_refuse_ahead(struct mcp_call *call, const char *name);

/* results.c. The first two return the new item. mcp_end_with_names() looks up the names of the
 * items' channels and authors, and ends the call. */
json_t *mcp_add_message(struct mcp_call *call, const char *channel_id,
                        const Raftogram__V1__StoredMessage *message, struct bytes text,
                        const char *editor_id);
json_t *mcp_add_channel(struct mcp_call *call, json_t *list, const Raftogram__V1__Channel *channel);
void mcp_end_with_names(struct mcp_call *call);

/* call.c. These end the call: with call->response; with call->result or the exchange's error; with
 * an error about an argument. */
void mcp_respond(struct mcp_call *call, int http_status);
void mcp_end(struct mcp_call *call);
void mcp_refuse(struct mcp_call *call, const char *message);
/* Returns the arguments as a method's request, or NULL without memory. */
ProtobufCMessage *mcp_request_for(struct mcp_call *call, enum dispatch_method_id method);
/* Calls a method with that request. `next` runs if it succeeds. */
void mcp_forward(struct mcp_call *call, enum dispatch_method_id method, mcp_step *next);
void mcp_charge(struct mcp_call *call, size_t bytes);
uint64_t mcp_number(const json_t *object, const char *name, uint64_t absent);
/* These take ownership of the value. If it or its container is NULL, they set lacks_memory.
 * mcp_put_unless_empty() leaves out false, 0, "" and []. */
void mcp_put(struct mcp_call *call, json_t *object, const char *name, json_t *value);
void mcp_put_unless_empty(struct mcp_call *call, json_t *object, const char *name, json_t *value);
json_t *mcp_append(struct mcp_call *call, json_t *list, json_t *value);

#endif
