/* The one way from a channel id to a channel: dispatch's loader of the facts for channel_check().
 *
 * access.c checks a method's permission on a public id before anything is read. For an id that has
 * the form of a private one it decides nothing, since only the log knows the members. That decision
 * is made here after the read barrier, or by apply for a command (sender_claims.h). For a caller
 * who is no member, the roles then decide after all, as they do for an id that never existed. */
#ifndef RAFTOGRAM_DISPATCH_CHANNEL_ACCESS_H
#define RAFTOGRAM_DISPATCH_CHANNEL_ACCESS_H

#include "chat/channels/conversation_queries.h"
#include "chat/channels/permissions.h"
#include "dispatch/access/access.h"

struct chat_reader;
struct work;

/* ---- by roles alone, without a look-up. A view's own permission does not matter. ---- */

/* Returns a set of enum channel_grant. */
uint32_t channel_access_grants(const struct auth_rules *rules, const struct principal *principal,
                               struct bytes id);
struct caller_facts channel_access_describe(const struct access_view *view, struct bytes id);
/* True if the action is allowed in every private channel, as far as its state permits. */
bool channel_access_allows_all_private(struct dispatch *dispatch,
                                       const struct dispatch_caller *caller,
                                       enum channel_action action);
/* True if it would be allowed in an ordinary public channel with this id, to its creator. */
bool channel_access_allows_creator(const struct work *work, struct bytes id,
                                   enum channel_action action);
/* As grants_manage_private(). */
bool channel_access_manages_private(const struct work *work);
/* True for conversations: [manage] or [access], either of which lifts the daily allowances. */
bool channel_access_is_above_allowances(const struct work *work);

/* ---- reads; they may wait for the store ---- */

/* Finds a channel as the caller sees it, if the action is allowed there. A public one is
 * judged by its id first, if that is enough.
 * Errors: ERR_NOT_FOUND (also: the caller may not know of it), ERR_ACCESS, those of the store. */
[[nodiscard]] int channel_access_find(struct dispatch *dispatch,
                                      const struct dispatch_caller *caller, struct bytes stored_id,
                                      enum channel_action action, struct channel_info *out);
/* The same by the id that clients know. */
[[nodiscard]] int channel_access_find_named(struct dispatch *dispatch,
                                            const struct dispatch_caller *caller, struct bytes id,
                                            enum channel_action action, struct channel_info *out);
/* Finds a private channel for a member, whatever their roles.
 * Errors: ERR_NOT_FOUND, those of the store. */
[[nodiscard]] int channel_access_find_own(struct chat *chat, struct bytes id,
                                          const uint8_t subject[ACCOUNT_KEY_BYTES],
                                          struct channel_info *out);
/* Loads a channel about which a decision has been made, also from the trash. Errors: the same. */
[[nodiscard]] int channel_access_load(struct chat *chat, const struct access_view *view,
                                      struct bytes stored_id, struct channel_info *out);
/* Completes the facts of a loaded channel. */
struct caller_facts channel_access_describe_in(const struct access_view *view,
                                               const struct channel_info *channel,
                                               const struct conversation *conversation,
                                               struct channel_facts *facts);

/* Finds the channel of a call, for its method's action. `request` has the channel_id, and may name
 * a person; NULL: nobody is named. `*is_privileged` is set if `manage` or `access` was used. False:
 * `status` says why not. */
[[nodiscard]] bool
channel_access_find_for_call(struct dispatch *dispatch, const struct dispatch_caller *caller,
                             const struct dispatch_method *method, const char *channel_id,
                             const ProtobufCMessage *request, struct channel_info *out,
                             bool *is_privileged, struct dispatch_status *status);
/* In work.c: the same for a unary call. False: the call has been ended. */
[[nodiscard]] bool work_find_channel(struct work *work, const char *channel_id,
                                     struct channel_info *out);

/* ---- lists ---- */

/* Whose channels are listed, and who asks. */
struct channel_lister {
    struct access_view view;
    bool is_limited;   /* false: auth.mode is off, and all public channels are seen */
    bool is_for_other; /* the reader is not the caller */
    bool sees_all;     /* every private channel */
    bool sees_own;     /* the reader's private channels */
    bool is_privileged;
    bool is_personal; /* channel_lister_list() leaves the public channels out */
    uint8_t reader[ACCOUNT_KEY_BYTES];
    /* Set by the owner, or NULL: channel_lister_list() has only this reader's own channels
     * (joined.h). */
    const struct chat_reader *joined_reader;
    bool lists_inactive; /* also the archived and hidden ones among them */
    /* Only their `id` is filled in, and access is not checked: the owner calls joined_find(). */
    bool lists_candidates;
    bool skips_public; /* as `is_personal`, and also among the joined ones */
    /* Set by the owner, or NULL: it takes the place of chat_list_private(), except for joined ones.
     */
    int (*list_private)(void *context, struct bytes after, struct bytes prefix, size_t limit,
                        struct buf *out);
    void *list_context;
};

/* With a `reader_id`, the channels that this reader may read, as far as the caller may know. With
 * NULL, those that the caller may know of. Close it in every case. */
void channel_lister_open(struct dispatch *dispatch, const struct dispatch_caller *caller,
                         const char *reader_id, struct channel_lister *out);
/* Accepts a zeroed one. */
void channel_lister_close(struct channel_lister *lister);
/* True if the roles allow a public channel with this id. No look-up. */
bool channel_lister_sees_public(const struct channel_lister *lister, struct bytes id);
/* Finds one channel of the list. Errors: ERR_NOT_FOUND, those of the store. */
[[nodiscard]] int channel_lister_find(struct chat *chat, const struct channel_lister *lister,
                                      struct bytes stored_id, struct channel_info *out);

/* In listing.c: as chat_list_channels(), with private channels in the order of their plain ids. */
[[nodiscard]] int channel_lister_list(struct chat *chat, const struct channel_lister *lister,
                                      struct bytes after, struct bytes prefix, size_t limit,
                                      struct channel_info *out, size_t *out_count, bool *has_more);

#endif
