/* One POST. Its steps run one after the other, and the last one calls a function that ends it. */
#ifndef RAFTOGRAM_MCP_CALL_H
#define RAFTOGRAM_MCP_CALL_H

#include "common/feed.h"
#include "common/jsonrpc_input.h"
#include "common/transcript.h"
#include "mcp.h"
#include "tools.h"
#include "json/json.h"

#define MCP_ITEMS_MAX 100
#define MCP_WAIT_MS_DEFAULT 30000
#define MCP_WAIT_MS_MAX 50000           /* the SDKs and most proxies give up after 60 s */
#define MCP_TEXTS_BYTES_MAX (64u << 10) /* of all texts of a result together, as JSON */
#define MCP_PAGES_MAX 1000              /* of one method, for one call */
#define MCP_ANONYMOUS_ID "agent"        /* the caller, in a cluster without logins */

struct mcp_call {
    struct mcp_service *service;
    struct http1 *http;
    struct http1_responder responder;
    mcp_responder *respond;
    bool is_abandoned; /* nobody waits for the response */
    size_t charged_bytes;
    struct budget_claim claim; /* of those bytes, as of the last step */
    struct jsonrpc_input input;
    struct buf response;

    const struct mcp_tool *tool;
    json_t *arguments;
    bool ignores_zero; /* in this call an afterSequence of 0 counts as absent, and -1 stands for it
                        */
    struct exchange exchange;
    mcp_step *next; /* follows the exchange's present call */
    bool may_fail;  /* `next` also follows a failure of that call, without a response or a status */
    unsigned page_count;
    json_t *result;
    json_t *user_ids;       /* its keys are the people whom the result refers to */
    json_t *items;          /* the result's list */
    size_t limit;           /* of items; one more may be added to look ahead */
    bool has_more;          /* something has been left out beyond the limit */
    bool lacks_memory;      /* something is missing from the arguments or the result */
    uint64_t after;         /* the cursor */
    bool is_direct;         /* the channel of channelId is */
    uint64_t last_sequence; /* of that channel */

    /* messages.c */
    bool is_backward; /* it reads the messages before a sequence */
    bool omits_imported;
    struct transcript transcript;
    mcp_step *then; /* follows the transcript's end, or the details */

    /* details.c */
    struct mcp_details *details; /* one allocation */
    bool is_fresh; /* the messages have only just arrived, so nobody has responded to them */

    /* writes.c */
    bool has_callers_id; /* the caller has chosen the clientMessageId */

    /* files.c and images.c */
    struct buf image;            /* a content block, as JSON */
    struct mcp_preview *preview; /* while one is being made */

    /* wait.c */
    bool is_waiting;
    bool is_watch;  /* the wait has no channel */
    bool is_listed; /* the watch has sent every channel */
    bool has_news;  /* the channel may have messages after the cursor, or the inbox unread ones */
    struct feed feed;
    struct feed_source source;
    struct net_timer timer;
};

/* request.c. Returns the HTTP status of a complete call->response. With 0, its result still lacks
 * the outcome of call->tool, or the list of tools if that is NULL. */
[[nodiscard]] int mcp_read_request(struct mcp_call *call, struct bytes headers);

/* arguments.c. The check removes empty arguments. If it fails, the exchange's status says why. */
json_t *mcp_describe_tool(struct mcp_call *call, const struct mcp_tool *tool);
[[nodiscard]] bool mcp_check_arguments(struct mcp_call *call);
const char *mcp_caller_id(const struct mcp_call *call);
/* Reads an argument that is a day, or a day and a time, in UTC. If it is absent, `unix_ms` stays.
 * False: it is malformed, and the exchange's status says so. */
[[nodiscard]] bool mcp_read_time(struct mcp_call *call, const char *name, int64_t *unix_ms);
/* Calls a method with the arguments as its request. `next` runs if it succeeds. */
void mcp_forward(struct mcp_call *call, enum dispatch_method_id method, mcp_step *next);

/* The tools' first steps. */
mcp_step mcp_list_channels, mcp_list_unread, mcp_list_inbox;              /* lists.c */
mcp_step mcp_list_threads, mcp_list_pins;                                 /* lists.c */
mcp_step mcp_find_people, mcp_list_members;                               /* people.c */
mcp_step mcp_search_messages;                                             /* search.c */
mcp_step mcp_read_messages, mcp_read_thread;                              /* messages.c */
mcp_step mcp_read_versions;                                               /* versions.c */
mcp_step mcp_read_file;                                                   /* files.c */
mcp_step mcp_send_message, mcp_react, mcp_remove_reaction, mcp_mark_read; /* writes.c */
mcp_step mcp_wait;                                                        /* wait.c */

/* details.c. Adds quotes, reactions, thread summaries and pins to the result's messages. */
void mcp_add_details(struct mcp_call *call, mcp_step *then);

/* images.c */
#define MCP_IMAGE_BYTES_MAX (3584u << 10) /* in base64, just under the 5 MB that models take */
/* Takes the memory for showing an image. False: there is none. */
[[nodiscard]] bool mcp_charge_image(struct mcp_call *call, size_t size_bytes);
void mcp_show_image(struct mcp_call *call, const char *content_type, struct bytes data);
/* Replaces call->image by a preview of the file, if one can be made, and ends the call. */
void mcp_end_with_preview(struct mcp_call *call);
/* For a closed connection. */
void mcp_stop_preview(struct mcp_call *call);

/* wait.c. A closed connection must stop its wait. */
void mcp_stop_waiting(struct mcp_call *call);
/* The reads that follow a wait: of a channel (messages.c), and of the inbox (unread.c). */
mcp_step mcp_read_new_messages, mcp_read_oldest_unread;

/* results.c */
uint64_t mcp_number(const json_t *object, const char *name, uint64_t absent);
bool mcp_has(const json_t *object, const char *name);
/* Counts a page. False: it is one too many, and the exchange's status has `message`. */
[[nodiscard]] bool mcp_count_page(struct mcp_call *call, const char *message);
/* Takes from the node's memory budget until the call ends. */
void mcp_charge(struct mcp_call *call, size_t size_bytes);
/* The rest sets lacks_memory if anything is NULL, so that only mcp_end() has to check. mcp_put()
 * and mcp_append() take ownership of `value`; the latter returns it, or NULL. */
void mcp_put(struct mcp_call *call, json_t *object, const char *name, json_t *value);
void mcp_put_number(struct mcp_call *call, json_t *object, const char *name, uint64_t number);
json_t *mcp_append(struct mcp_call *call, json_t *list, json_t *value);
/* For a list's `nextPageToken` and `hasMore`. */
void mcp_show_page_token(struct mcp_call *call, const char *token);
/* These leave out a member that would be empty, 0 or false. */
void mcp_show_string(struct mcp_call *call, json_t *object, const char *name, const char *string);
void mcp_show_number(struct mcp_call *call, json_t *object, const char *name, uint64_t number);
void mcp_show_flag(struct mcp_call *call, json_t *object, const char *name, bool is_set);
/* Has the result's `names` include this person. */
void mcp_note_user(struct mcp_call *call, const char *user_id);
void mcp_show_user(struct mcp_call *call, json_t *object, const char *name, const char *user_id);
void mcp_show_time(struct mcp_call *call, json_t *object, const char *name, int64_t unix_ms);
void mcp_show_members(struct mcp_call *call, json_t *item, const Raftogram__V1__Channel *channel);
/* Returns the size of a character, which begins with this byte, in a JSON string. */
size_t mcp_json_size(uint8_t first, size_t size);
/* Sets `text` to as much as fits into `share` bytes of JSON. */
void mcp_put_text(struct mcp_call *call, json_t *item, struct bytes text, size_t share);
/* Sets what says who has written a message, and what is attached to it. */
void mcp_show_origin(struct mcp_call *call, json_t *item,
                     const Raftogram__V1__StoredMessage *message);
void mcp_show_user_profile(struct mcp_call *call, json_t *item, const Raftogram__V1__User *user);
/* These append an item to `list`, or else to the result's list. `channel_id` may be NULL. */
json_t *mcp_add_channel(struct mcp_call *call, json_t *list, const Raftogram__V1__Channel *channel);
json_t *mcp_add_message(struct mcp_call *call, const char *channel_id,
                        const Raftogram__V1__StoredMessage *message);
/* For a message that comes with its current text, and with its editor unless that is "". */
json_t *mcp_add_current(struct mcp_call *call, const char *channel_id,
                        const Raftogram__V1__StoredMessage *message, const char *text,
                        const char *editor_id);
void mcp_add_inbox_item(struct mcp_call *call, const Raftogram__V1__InboxItem *entry);
/* Cuts the texts of a complete list of messages to their final share of the size limit. */
void mcp_share_texts(struct mcp_call *call);

/* Each of these ends the call, and frees it. */
void mcp_end(struct mcp_call *call);             /* with its result, or the exchange's error */
void mcp_end_with_names(struct mcp_call *call);  /* the same, with all that names.c adds */
void mcp_end_with_people(struct mcp_call *call); /* the same, with only the names of people */
void mcp_refuse(struct mcp_call *call, const char *message); /* with an error about an argument */
void mcp_respond(struct mcp_call *call, int http_status);    /* with call->response */

#endif
