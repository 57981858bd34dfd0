/* The state of the service `calls`, and what its files share. Any thread. */
#ifndef RAFTOGRAM_SERVICES_CALLS_STATE_H
#define RAFTOGRAM_SERVICES_CALLS_STATE_H

#include "base/address.h"
#include "base/metric.h"
#include "chat/calls/call_queries.h"
#include "dispatch/handler.h"
#include "raftogram/v1/calls.pb-c.h"
#include "services/calls/calls.h"
#include "services/calls/rooms.h"

#define CALLS_UDP_ERROR_BYTES_MAX 255

struct relay_settings {
    bool is_known;
    bool has_relay;
    bool has_tls; /* on its HTTP port; a port of its own is always plain */
    char advertise_addr[CLUSTER_ADDRESS_BYTES_MAX + 1]; /* "": it is on the HTTP port */
    char udp_error[CALLS_UDP_ERROR_BYTES_MAX + 1];
};

struct calls {
    struct dispatch *dispatch;
    struct metric_source metrics;
    atomic_bool is_tidying;
    uint64_t tidy_ns;     /* when that is due; of the thread that calls calls_tidy_if_due() */
    pthread_mutex_t lock; /* guards the rest; never held while a note is sent, or the store read */
    struct rooms rooms;
    struct call_counts counts;
    struct relay_settings relays[CLUSTER_MEMBERS_MAX];
    uint32_t reachable; /* the members that took this node's settings at: */
    uint64_t probed_ns;
};

static inline struct calls *calls_lock(const struct dispatch *dispatch)
{
    struct calls *calls = dispatch_state_of(dispatch, &calls_service);
    pthread_mutex_lock(&calls->lock);
    return calls;
}

static inline void calls_unlock(struct calls *calls)
{
    pthread_mutex_unlock(&calls->lock);
}

/* ---- rows.c ---- */

/* An id is the channel's life, and then a joined_index, or the sequence of a call's message. */
void calls_pack_id(struct participant_id id, uint8_t out[CALLS_ID_BYTES]);
char *calls_write_id(struct arena *arena, struct participant_id id);
[[nodiscard]] bool calls_parse_id(const char *text, struct participant_id *out);

/* A running call as this node has applied it. */
struct found_call {
    struct buf memory;
    uint64_t life;
    uint64_t applied; /* what is found is at least as new */
    struct running_call call;
    struct call_participants participants; /* none if there is no call */
};
/* `out` is zeroed or has been used, and is to be finished. Errors: those of the store. */
[[nodiscard]] int found_call_read(struct chat *chat, uint64_t life, struct found_call *out);
void found_call_finish(struct found_call *found);

void calls_fill_running(struct arena *arena, const struct found_call *found,
                        Raftogram__V1__Call *out);
/* Responds with a CallResponse. */
void calls_respond(struct work *work, uint64_t life);

/* These are for prepare(). False: the call has been ended. */
[[nodiscard]] bool calls_check_user(struct work *work, const char *channel_id, const char *user_id);
[[nodiscard]] bool calls_check_id(struct work *work, const char *name, const char *text,
                                  struct participant_id *out);
[[nodiscard]] bool calls_check_enabled(struct work *work);

/* ---- notes.c ---- */

/* Notes a request of a participant, and tells the other nodes. `principal` may be NULL. */
void calls_spread_life(struct dispatch *dispatch, struct participant_id id,
                       const struct principal *principal);
/* Keeps a signal, and sends it to the other nodes. Errors: ERR_BUSY (a rate is exceeded),
 * ERR_FULL, ERR_NOMEM. */
[[nodiscard]] int calls_spread_signal(struct dispatch *dispatch, struct participant_id from,
                                      uint64_t to, uint32_t version, struct bytes data);
/* Returns the members to which this node is connected, and itself. It finds that out by sending
 * them its settings, at most once a second. */
uint32_t calls_find_reachable(struct dispatch *dispatch);

/* ---- relays.c ---- */

/* Appends the node ids of the relays for a new call to a list. */
void calls_choose_relays(struct dispatch *dispatch, struct buf *out);
/* Errors: ERR_NOMEM. */
[[nodiscard]] int calls_fill_relays(struct work *work, const struct found_call *found,
                                    const struct call_participant *participant,
                                    Raftogram__V1__JoinCallResponse *response);
void calls_respond_to_test(struct work *work);

/* ---- credentials.c ---- */

struct relay_credential {
    char *username;
    char *password;
};
/* Errors: ERR_NOMEM. */
[[nodiscard]] int calls_issue_credential(struct work *work, uint64_t life,
                                         const struct call_participant *participant,
                                         struct relay_credential *out);
[[nodiscard]] int calls_issue_test_credentials(struct work *work, struct relay_credential out[2]);

/* ---- review.c ---- */

/* Sets the login, token and roles, by which the leader checks the caller later. */
void calls_describe_login(struct work *work, struct call_participant *out, struct buf *roles);
/* Refuses a participant whose present credential, such as a renewed JWT, has lost the access that
 * the one of their join had. The leader cannot notice that. False: the call has been ended. */
[[nodiscard]] bool calls_check_credential(struct work *work, const struct found_call *found,
                                          const struct call_participant *participant);

#endif
