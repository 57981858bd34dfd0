/* The commands of irc_queries, and what they share. */
#ifndef RAFTOGRAM_IRC_QUERIES_H
#define RAFTOGRAM_IRC_QUERIES_H

#include "client.h"

#define IRC_HISTORY_MAX 100 /* messages or targets in one CHATHISTORY */
#define IRC_AWAY_BYTES_MAX 300

/* ---- query_parts.c ---- */

/* Looks for the channel request->channel_id: `done` passes its response to irc_found_channel(). */
void irc_look_up(struct irc_request *request, irc_done *done);
/* Returns NULL if the call has failed, or if the client cannot see such a channel. */
const Raftogram__V1__Channel *irc_found_channel(const struct irc_request *request,
                                                const void *response);
/* As irc_resolve(), but also finds a direct channel that is too new for the client's watch. `then`
 * may run inside this function, and sees an empty request->channel_id if there is none. */
void irc_find_target(struct irc_request *request, const char *name, irc_step *then);
/* Calls ReadHistory for request->channel_id, with the cursor and the limit of `read`. */
void irc_read_history(struct irc_request *request, Raftogram__V1__ReadHistoryRequest *read,
                      irc_done *done);
void irc_get_presence(struct irc_request *request, const char *channel_id, irc_done *done);

/* True for what CHATHISTORY returns and counts. */
bool irc_is_history(const Raftogram__V1__StoredMessage *message);
/* Parses "timestamp=" and a time. */
bool irc_parse_timestamp(const char *param, int64_t *unix_ms);
/* Matches a name against a mask with "*" and "?", without regard to ASCII case. */
bool irc_mask_matches(struct bytes mask, const char *name);

/* A response that is needed in later steps. It counts against limits.memory. */
struct irc_kept {
    void *response; /* NULL: none */
    struct budget *memory;
    size_t bytes;
};

/* Replaces what is kept by a copy of the response. Returns NULL, or else why it is not kept:
 * `status` itself if the call has failed, or OVERLOADED. */
const struct dispatch_status *irc_keep(struct irc_request *request, struct irc_kept *kept,
                                       const struct dispatch_status *status, const void *response);
void irc_kept_finish(struct irc_kept *kept);

/* ---- listing.c ---- */

/* The state of a command that visits the channels which the client can see, in the order of their
 * ids. It must be the first member of request->state, and `page` must be finished. */
struct irc_walk {
    struct irc_kept page;
    size_t next;
    char prefix[IRC_ID_SIZE];
    /* Returns true if it has started a call. The last step of that calls irc_walk_on(). */
    bool (*visit)(struct irc_request *request, const Raftogram__V1__Channel *channel);
    /* `failure` is NULL after the last channel. */
    void (*end)(struct irc_request *request, const struct dispatch_status *failure);
};

/* Allocates request->state. Returns NULL without memory. */
void *irc_walk_state(struct irc_request *request, size_t size);
/* Starts or continues the walk. request->channel_id is the channel that is being visited. */
void irc_walk_on(struct irc_request *request);

irc_step irc_run_list, irc_run_names;
irc_step irc_run_who, irc_run_whois, irc_run_ison, irc_run_userhost; /* people.c */
irc_step irc_run_topic, irc_run_mode, irc_run_invite, irc_run_kick;  /* manage.c */
irc_step irc_run_chathistory;                                        /* history.c */
irc_step irc_run_markread, irc_run_redact;                           /* message_commands.c */

/* ---- targets.c ---- */

/* CHATHISTORY TARGETS, from the first time towards the second. */
void irc_list_targets(struct irc_request *request, int64_t from_ms, int64_t to_ms, size_t limit);

#endif
