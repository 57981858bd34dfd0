/* The one way from a channel id to a channel, for every method.
 *
 * Roles decide about a public channel, before anything is read (access.h). Membership decides about
 * a private one, and only the log knows that. So for an id that has the form of a private one,
 * access.c decides nothing, and the decision is made here after the read barrier, or by apply for a
 * command (chat/channels/apply_reach.h). For a caller who is no member, the roles then decide after
 * all, as they do for an id that never existed. */
#ifndef RAFTOGRAM_DISPATCH_REACH_H
#define RAFTOGRAM_DISPATCH_REACH_H

#include "chat/channels/conversation_queries.h"
#include "dispatch/access/access.h"

struct chat_reader;
struct work;

/* ---- commands ---- */

/* Sets `reach` and the guard's subject of a command, or of a message of a batch. */
void reach_prepare(struct work *work, struct command *command);

/* For METHOD_FOR_CREATOR: true if the channel may be a public one on which the caller lacks
 * `manage`. Apply then decides, by the command's is_creator_only. */
bool reach_needs_creator(struct work *work, const char *channel_id);

/* True if the command can only be for a private channel, and its sender has never been a member of
 * one. Without this check, a caller with no permission at all could fill the log. It may read the
 * store, and is certain only on a node that has caught up. */
bool reach_is_stranger(struct dispatch *dispatch, struct principal *sender,
                       const struct command *command);

/* ---- reads; they may wait for the store ---- */

/* Finds a channel as the caller sees it. `request` has the channel_id, and may name a person; NULL:
 * nobody is named. `*is_privileged` is set if `manage` or `access` was used.
 * False: `status` says why not. */
bool reach_channel(struct dispatch *dispatch, const struct dispatch_caller *caller,
                   const struct dispatch_method *method, const char *channel_id,
                   const ProtobufCMessage *request, struct channel_info *out, bool *is_privileged,
                   struct dispatch_status *status);
/* In work.c: the same for a unary call. False: the call has been ended. */
bool reach_work(struct work *work, const char *channel_id, struct channel_info *out);

/* ---- lists ---- */

/* Whose channels are listed, and who asks. */
struct reach_lister {
    struct access_view view;
    bool is_limited;   /* false: auth.mode is off, and all public channels are seen */
    bool is_for_other; /* the reader is not the caller */
    bool sees_all;     /* every private channel */
    bool sees_own;     /* the reader's private channels */
    bool is_privileged;
    bool is_personal; /* reach_list() leaves the public channels out */
    uint8_t reader[ACCOUNT_KEY_BYTES];
    /* Set by the owner, or NULL: reach_list() has only this reader's own channels (joined.h). */
    const struct chat_reader *joined_reader;
    bool lists_inactive; /* also the archived and hidden ones among them */
    /* Only their `id` is filled in, and access is not checked: the owner calls joined_find(). */
    bool lists_candidates;
};

/* With a `reader_id`, the channels that this reader may read, as far as the caller may know. With
 * NULL, those that the caller may know of. Close it in every case. */
void reach_open_lister(struct dispatch *dispatch, const struct dispatch_caller *caller,
                       const char *reader_id, struct reach_lister *out);
/* Accepts a zeroed one. */
void reach_close_lister(struct reach_lister *lister);
/* True if the roles allow a public channel with this id. No look-up. */
bool reach_sees_public(const struct reach_lister *lister, struct bytes id);
/* Finds one channel of the list. Errors: ERR_NOT_FOUND, those of the store. */
int reach_find_listed(struct chat *chat, const struct reach_lister *lister, struct bytes stored_id,
                      struct channel_info *out);

/* In listing.c: as chat_list_channels(), with private channels in the order of their plain ids. */
int reach_list(struct chat *chat, const struct reach_lister *lister, struct bytes after,
               struct bytes prefix, size_t limit, struct channel_info *out, size_t *out_count,
               bool *has_more);

#endif
