/* Who is in which channel, on all nodes, and signals such as "is typing". Nothing of it is in the
 * log or on a disk.
 *
 * Each node knows the users of its own subscriptions and tells the other nodes by notes: note.h.
 * The users of a node that is silent for PRESENCE_LOST_NS are gone. Signals are delivered at most
 * once.
 *
 * It has no thread and no lock: the owner calls one function at a time, presence_turn() at the time
 * that it asked for last, or at once after any other function. Time is monotonic, in ns. */
#ifndef RAFTOGRAM_PRESENCE_PRESENCE_H
#define RAFTOGRAM_PRESENCE_PRESENCE_H

#include "base/buf.h"
#include "base/clock.h"
#include "base/list.h"

#include <stdatomic.h>
#include <stdbool.h>

#define PRESENCE_LOST_NS (6 * NS_PER_S)
#define PRESENCE_ID_BYTES_MAX 256 /* channel, user, kind of a signal */
#define PRESENCE_DATA_BYTES_MAX 1024
#define PRESENCE_NAMES_MAX 1000 /* users in one notice or answer */
#define PRESENCE_SAMPLE_MAX 200 /* users in the welcome to a channel that has more than that */
#define PRESENCE_USERS_MAX (1u << 18) /* entries of users in channels, over all nodes */
#define PRESENCE_NOTE_BYTES_MAX (64u << 10)
/* Signals that wait for the other nodes; more are refused. */
#define PRESENCE_SIGNALS_BYTES_MAX (32u << 10)
/* Once half of them wait, so are those of a sender who has this much among them. */
#define PRESENCE_SENDER_BYTES 1024

/* What subscribers are told, shared between them: counted references. */
struct presence_notice {
    atomic_uint references;
    const char *method; /* "presence", "signal" or "reads" */
    /* The members of the notification but `subscription`, as JSON without braces. */
    struct buf members;
    size_t body_offset;             /* in `members`: where the one after `channelId` begins */
    _Atomic(struct buf *) protobuf; /* the owner may cache an encoding here; freed with it */
    struct buf signal; /* its user and its kind, each with a NUL; empty in other notices */
};

/* Returns a notice without members. */
struct presence_notice *presence_notice_create(const char *method);
struct presence_notice *presence_notice_ref(struct presence_notice *notice);
void presence_notice_unref(struct presence_notice *notice);

/* A subscription to a channel's presence and signals. The caller's memory, between
 * presence_join() and presence_leave(). */
struct presence_watcher {
    /* In. Runs inside the functions below; must not call them. It keeps the notice by a reference.
     */
    void (*notify)(struct presence_watcher *watcher, struct presence_notice *notice);
    const void *connection; /* identifies the client's connection; NULL: none */
    /* It calls presence_get(), so it may have seen a change that is undone before the next notice.
     * It then gets a notice that names nobody. */
    bool reads_list;
    /* Private. */
    struct list link;
    struct presence_channel *channel;
    struct presence_user *user; /* NULL: it watches without being seen */
    bool is_new;
    bool is_surplus; /* its user already had PRESENCE_USER_WATCHERS in the channel */
    bool is_partial; /* its welcome left out users whom the other watchers know */
};

struct presence_signal {
    struct bytes channel_id;
    struct bytes user_id;
    struct bytes kind;
    struct bytes data;
    uint32_t sender; /* for presence_send(): a hash of the caller; 0: it has no share */
};

struct presence_options {
    int self;
    int member_count; /* at most CLUSTER_MEMBERS_MAX */
    /* Sends a note, a copy of which arrives in order or not at all. Errors: any. */
    int (*send)(void *context, int to, struct bytes note);
    void *context;
    uint64_t seed; /* must differ between processes */
};

struct presence;
struct presence_user;

struct presence *presence_create(const struct presence_options *options);
/* All watchers must have left. Accepts NULL. */
void presence_destroy(struct presence *presence);

/* Adds a watcher. An empty `user_id` is no user. The first notice names all who are there, and
 * later ones who came and went. While there are more than PRESENCE_NAMES_MAX, notices name only
 * some, and count all; once there are fewer again, the watcher is told the rest. Errors: ERR_NOMEM,
 * ERR_FULL. */
int presence_join(struct presence *presence, struct bytes channel_id, struct bytes user_id,
                  struct presence_watcher *watcher);
void presence_leave(struct presence *presence, struct presence_watcher *watcher);
/* A view; valid until the watcher leaves. */
struct bytes presence_channel_id(const struct presence_watcher *watcher);

/* Shows a user as online on all nodes, until presence_end_online(). To the other nodes these users
 * are in a channel with an empty id, which no client can name. Returns NULL without memory, and
 * beyond PRESENCE_USERS_MAX. */
struct presence_user *presence_begin_online(struct presence *presence, struct bytes user_id);
void presence_end_online(struct presence *presence, struct presence_user *user);
bool presence_is_online(struct presence *presence, struct bytes user_id);

/* Delivers to all watchers of the channel on all nodes, except those of the same user and those of
 * `connection`. In a channel with many watchers some signals are dropped. Errors: ERR_NOMEM,
 * ERR_FULL (too many signals wait, or too many of this sender). */
int presence_send(struct presence *presence, const struct presence_signal *signal,
                  const void *connection, uint64_t now_ns);

/* The users of a channel on all nodes, sorted. */
struct presence_list {
    uint32_t count; /* of distinct users */
    size_t name_count;
    const char *names[PRESENCE_NAMES_MAX]; /* valid until the next call of any function */
};
void presence_get(const struct presence *presence, struct bytes channel_id,
                  struct presence_list *out);

/* Takes a note that another node has sent. A malformed one is ignored. */
void presence_take_note(struct presence *presence, int from, struct bytes note, uint64_t now_ns);
/* Sends notes and notices that are due. Returns when it must be called next. */
uint64_t presence_turn(struct presence *presence, uint64_t now_ns);

struct presence_stats {
    uint64_t users; /* entries of users in channels, over all nodes */
    uint64_t watchers;
    uint64_t signals; /* delivered to watchers here, since the start */
};
void presence_get_stats(const struct presence *presence, struct presence_stats *out);

#endif
