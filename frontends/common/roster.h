/* Who is present in a channel, watched once for all clients of a port that has one loop. A roster
 * keeps the list that those clients know, so a protocol can tell them the differences. It has no
 * caller: each client's own presence says what that client may know. */
#ifndef RAFTOGRAM_COMMON_ROSTER_H
#define RAFTOGRAM_COMMON_ROSTER_H

#include "common/session.h"
#include "services/presence/presence.h"

#define ROSTER_USERS_MAX 1000 /* presence lists no more */

struct roster;

struct roster_kind {
    size_t size; /* of the owner's object, which begins with a struct roster */
    void (*changed)(struct roster *roster);
    void (*signal)(struct roster *roster, const char *user_id, const char *kind);
};

struct roster {
    const char *id;      /* first: the key of the tree */
    struct buf users;    /* as the clients know them: sorted, each with a NUL */
    struct list members; /* the owner's, as is their count */
    size_t member_count;
    const struct roster_kind *kind;
    struct client_host *host;
    void **tree;
    struct dispatch_presence *watcher;
    atomic_uint references; /* one while it is open, and one for each notice on its way */
};

/* Finds the roster in a tree of search.h, or adds a zeroed one. Returns NULL without memory. */
[[nodiscard]] struct roster *roster_open(void **tree, const struct roster_kind *kind,
                                         struct client_host *host, const char *channel_id);
/* After its last member has left. No callback follows. */
void roster_close(struct roster *roster);
/* Replaces `*presence`, which may be NULL, by one that shows a user. False: see `status`. */
[[nodiscard]] bool roster_show(const struct client_session *session, const char *channel_id,
                               const char *user_id, struct dispatch_presence **presence,
                               struct dispatch_status *status);

/* Has `tell` announce the differences to who is present now, and then takes that list. Does nothing
 * while both lists have ROSTER_USERS_MAX. */
void roster_update(struct roster *roster, void (*tell)(struct roster *, const struct buf *now));
/* Notes what the clients were told in another way. `added` may be NULL. */
void roster_replace(struct roster *roster, const char *removed, const char *added);
/* True if the clients know the user, who is no longer present. */
bool roster_has_left(struct roster *roster, const char *user_id);

/* Returns the user of a list after `id`, or the first one after NULL; NULL at the end. */
const char *roster_next(const struct buf *users, const char *id);
bool roster_has(const struct buf *users, const char *user_id);

/* A walk through the users who are in only one of two lists. The offsets begin at 0. */
struct roster_changes {
    const struct buf *before;
    const struct buf *now;
    size_t before_at;
    size_t now_at;
    bool has_come; /* of the last result */
};

/* NULL at the end. */
const char *roster_next_change(struct roster_changes *changes);

#endif
