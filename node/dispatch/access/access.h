/* Who calls and what it may do, for the files of dispatch. The rules are auth's; the right of each
 * method stands in its row (handler.h).
 *
 * Order for every call: access_identify(), the method's check of its fields, access_allow(). With
 * auth.mode off all of them allow everything at no cost. */
#ifndef RAFTOGRAM_DISPATCH_ACCESS_H
#define RAFTOGRAM_DISPATCH_ACCESS_H

#include "auth/auth.h"
#include "dispatch/dispatch.h"

/* A copy of a caller, for what outlives one call. */
struct kept_caller {
    struct dispatch_caller caller;
    char address[CLIENT_ADDRESS_BYTES_MAX];
};
void access_keep_caller(struct kept_caller *kept, const struct dispatch_caller *caller);
void access_drop_caller(struct kept_caller *kept);
/* Replaces the principal. */
void access_renew_caller(struct kept_caller *kept, struct principal *principal);

/* Checks that there is a caller whose credential is valid now. False: `status` is UNAUTHENTICATED.
 */
bool access_identify(struct dispatch *dispatch, const struct dispatch_caller *caller,
                     const struct dispatch_method *method, struct dispatch_status *status);
/* Whether the caller's credential is valid now, and not restricted. Nothing is recorded. */
bool access_has_login(struct dispatch *dispatch, const struct dispatch_caller *caller);
/* As access_identify(), and writes the caller's name into each empty author_id, reader_id and
 * user_id of the request, also into those of its `messages`. */
bool access_begin(struct dispatch *dispatch, const struct dispatch_caller *caller,
                  const struct dispatch_method *method, ProtobufCMessage *request,
                  struct dispatch_status *status);
/* Decides about a request whose fields are checked: the method's right on its channel_id or key, or
 * on that of each of its `messages`, and whether the caller may use the author_id, reader_id or
 * user_id that it names. `key` is used where the request has no such field (Propose). A listing
 * method has no target: its handler shows only what access_sees() allows.
 * False: `status` says why, with the message at fault. */
bool access_allow(struct dispatch *dispatch, const struct dispatch_caller *caller,
                  const struct dispatch_method *method, const ProtobufCMessage *request,
                  struct bytes key, struct dispatch_status *status);

/* access_begin() for a unary call, whose principal it replaces by the current one. An open method
 * has none. `rules` may be NULL. If the principal is unrestricted, it gets the rules that have
 * verified it, for auth_release(). */
bool access_begin_call(struct dispatch *dispatch, struct dispatch_call *call,
                       struct auth_rules **rules);
/* access_allow() for a unary call. `further_right` is one on the cluster, or 0. With `is_public`,
 * nothing is deferred. Unless `is_final`, a denial is not recorded. `rules` are those from
 * access_begin_call(), or NULL to verify the caller again. */
bool access_allow_call(struct dispatch *dispatch, struct auth_rules *rules,
                       struct dispatch_call *call, struct bytes key, uint32_t further_right,
                       bool is_public, bool is_final);
/* True if the caller's roles are in the log, so that this node may not know all of them yet. */
bool access_may_lag(const struct dispatch_caller *caller);

/* True if access_allow() leaves this channel to channel_access.h, because its id may be a private
 * one. */
bool access_is_deferred(const struct dispatch_method *method, struct bytes channel_id);
/* Decides by the roles all the same. `message` may name a person, or be NULL. */
bool access_allow_public(struct dispatch *dispatch, const struct dispatch_caller *caller,
                         const struct dispatch_method *method, const ProtobufCMessage *message,
                         struct bytes channel_id, struct dispatch_status *status);

/* Appends an encoded phalanx.Caller, for the leader's own decision; nothing with auth.mode off. */
void access_describe(struct dispatch *dispatch, const struct dispatch_caller *caller,
                     const struct dispatch_method *method, struct buf *out);

/* What a caller has a right on, as of when it was opened: for lists. Close it in every case. */
struct access_view {
    struct auth_rules *rules;
    struct principal *principal; /* NULL: nothing is seen */
    enum auth_right right;
    struct chat *chat;
};
/* False with auth.mode off: everything is seen, and the view is of no use. */
bool access_open_view(struct dispatch *dispatch, const struct dispatch_caller *caller,
                      enum auth_right right, struct access_view *out);
void access_close_view(struct access_view *view);
bool access_sees(const struct access_view *view, struct bytes target);

/* True if a role gives the caller this right (moderate, for example): nobody has it with auth.mode
 * off. */
bool access_is_granted(struct dispatch *dispatch, const struct dispatch_caller *caller,
                       enum auth_right right, struct bytes target);
/* True if callers are known, so that a client_message_id counts per author. */
bool access_is_on(const struct dispatch *dispatch);

#endif
