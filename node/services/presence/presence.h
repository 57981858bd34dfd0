/* The service `presence`: who is in a channel, signals, and read receipts. */
#ifndef RAFTOGRAM_SERVICES_PRESENCE_H
#define RAFTOGRAM_SERVICES_PRESENCE_H

#include "dispatch/dispatch.h"

extern const struct service presence_service;

/* A subscription to who is in a channel, and to signals. The caller has had an answer to
 * GetPresence, which checks the channel. */
struct dispatch_presence;
struct presence_notice; /* shared between subscribers; counted references */

struct dispatch_presence_events {
    /* Delivers a notice. Any thread, also inside dispatch_presence_open(); must only signal, and
     * keeps the notice by dispatch_notice_ref(). NULL: the user is only shown to others. */
    void (*notice)(void *context, struct presence_notice *notice);
    /* Read marks have moved: dispatch_presence_take_reads() has them. Any thread; must only
     * signal. NULL: the subscriber wants none. */
    void (*reads)(void *context);
    void *context;
    const void *connection; /* as dispatch_call.connection: its own signals are not delivered */
};

/* Decides whether the caller may subscribe as `user_id`. `*name` is the user to open with: the
 * caller's own if `user_id` is empty and callers are known. Freed by the caller of this function.
 * False: `status` says why. */
[[nodiscard]] bool dispatch_presence_allow(struct dispatch *dispatch,
                                           const struct dispatch_caller *caller,
                                           const char *channel_id, const char *user_id, char **name,
                                           struct dispatch_status *status);
/* An empty `user_id` is the caller. A subscriber is not seen without a name, nor in a private
 * channel of which that user is no member. `*out` is valid until dispatch_presence_close(). Errors:
 * ERR_NOMEM, ERR_FULL, those of the store. */
[[nodiscard]] int dispatch_presence_open(struct dispatch *dispatch,
                                         const struct dispatch_caller *caller,
                                         const char *channel_id, const char *user_id,
                                         const struct dispatch_presence_events *events,
                                         struct dispatch_presence **out);
/* No event runs after it. Accepts NULL. */
void dispatch_presence_close(struct dispatch_presence *presence);
/* Appends the users in the channel now, as GetPresence lists them, each with a NUL after it. A
 * notice follows whenever that list becomes outdated. */
void dispatch_presence_list(struct dispatch_presence *presence, struct buf *out);
/* Takes the read marks that have moved since the last call, as a new notice. `*out` is NULL if
 * there are none. Errors: ERR_NOMEM. */
[[nodiscard]] int dispatch_presence_take_reads(struct dispatch_presence *presence,
                                               struct presence_notice **out);
/* For one without `notice`: false once its caller has left the private channel. */
bool dispatch_presence_may_know(struct dispatch_presence *presence);

/* Shows the account of a long-lived connection as online, and ends what `*shown` (may be NULL) has
 * shown before. `principal` may be NULL, and must be before the connection is freed. */
struct presence_user;
void dispatch_show_online(struct dispatch *dispatch, const struct principal *principal,
                          struct presence_user **shown);
/* The same for a sign of life under a name that no account can have. An empty one shows nothing. */
void dispatch_show_name(struct dispatch *dispatch, struct bytes name, struct presence_user **shown);
/* True if the account or name is online on any node. Any thread. */
bool dispatch_is_online(struct dispatch *dispatch, struct bytes user_id);

/* Returns "presence", "signal" or "reads". */
const char *dispatch_notice_method(const struct presence_notice *notice);
/* Returns the members of the notification as JSON, without braces and `subscription`. */
struct bytes dispatch_notice_members(const struct presence_notice *notice);
/* The same without `channelId`. */
struct bytes dispatch_notice_body(const struct presence_notice *notice);
/* Appends the notice as a SubscribeChunk. The buffer has the error. */
void dispatch_notice_append_chunk(struct presence_notice *notice, bool is_json, struct buf *out);
/* False: it is no signal. The texts are valid as long as the notice. */
bool dispatch_notice_signal(const struct presence_notice *notice, const char **user_id,
                            const char **kind);
struct presence_notice *dispatch_notice_ref(struct presence_notice *notice);
void dispatch_notice_unref(struct presence_notice *notice);

/* ---- between nodes ---- */

/* Sets how notes about presence reach the other nodes; NULL: not at all, from the return on. */
void dispatch_set_notes(struct dispatch *dispatch,
                        int (*send)(void *context, int to, struct bytes note), void *context);
/* Takes a note of another node. Any thread; does not block. */
void dispatch_take_note(struct dispatch *dispatch, int from, struct bytes note);
/* Sends a note to another node, which may be lost. Errors: ERR_CLOSED, ERR_FULL. */
[[nodiscard]] int dispatch_send_note(struct dispatch *dispatch, int to, struct bytes note);

#endif
