/* What a node remembers about calls outside the log: signs of life, and signals. No I/O, no clock
 * and no lock. A participant is known by the life of the channel and their joined_index. */
#ifndef RAFTOGRAM_SERVICES_CALLS_ROOMS_H
#define RAFTOGRAM_SERVICES_CALLS_ROOMS_H

#include "base/clock.h"
#include "base/list.h"
#include "chat/calls/call.h"

/* These three leave space for what has ended, and is not pruned yet. */
#define ROOMS_MAX ((size_t)2 * CALLS_RUNNING_MAX)
#define ROOM_PLACES_MAX ((size_t)4 * CALL_PARTICIPANTS_MAX)
#define ROOM_SIGNALS_MAX ((size_t)2 * CALL_PARTICIPANTS_MAX * CALL_PARTICIPANTS_MAX)
#define ROOMS_SIGNAL_BYTES_MAX (32u << 10)
#define ROOMS_BYTES_MAX (64u << 20) /* of all signals */
/* The rates at which a node accepts signals. A signal counts as ROOMS_SIGNAL_COST_BYTES more than
 * its size, and a sender may be ahead by ROOMS_BURST_NS. */
#define ROOMS_PARTICIPANT_BYTES_PER_S (256u << 10)
#define ROOMS_NODE_BYTES_PER_S (8u << 20)
#define ROOMS_SIGNAL_COST_BYTES 1024u
#define ROOMS_BURST_NS (4 * NS_PER_S)
#define ROOMS_SILENCE_NS (30 * NS_PER_S)

struct participant_id {
    uint64_t life;
    uint64_t index;
};

struct room_signal {
    struct list link;
    uint64_t from;
    uint64_t to;
    uint32_t version;
    size_t size;
    uint8_t data[];
};

struct room_place {
    uint64_t index; /* 0: free */
    uint64_t seen_ns;
    /* Of the account's token in their latest request. A session may be renewed during a call. */
    uint8_t token[ACCOUNT_KEY_BYTES];
    bool has_token;
    uint64_t told_ns; /* when this node last told the others that it has seen them */
    uint64_t paid_ns; /* until when their signals have used up their rate */
};

struct rooms {
    struct list all;
    size_t count;
    size_t signal_bytes;
    uint64_t paid_ns;
};

void rooms_init(struct rooms *rooms);
void rooms_finish(struct rooms *rooms);

/* Finds or adds a participant, who counts as seen when added. NULL: there is no space. */
struct room_place *rooms_place(struct rooms *rooms, struct participant_id id, uint64_t now_ns);
/* True if nobody has seen them for ROOMS_SILENCE_NS, counted from `since_ns` at the earliest. */
bool rooms_is_silent(const struct room_place *place, uint64_t since_ns, uint64_t now_ns);

/* Charges a signal to its sender and to this node. False: either has exceeded its rate. */
[[nodiscard]] bool rooms_charge(struct rooms *rooms, struct participant_id from, size_t size,
                                uint64_t now_ns);
/* Keeps a copy, unless the pair has this version or a later one. Errors: ERR_FULL, ERR_NOMEM. */
[[nodiscard]] int rooms_put_signal(struct rooms *rooms, struct participant_id from, uint64_t to,
                                   uint32_t version, struct bytes data);
/* NULL: there is none. It is valid until the next change. */
const struct room_signal *rooms_find_signal(struct rooms *rooms, struct participant_id from,
                                            uint64_t to);

/* Writes the life of each room, and returns their number. */
size_t rooms_list(const struct rooms *rooms, uint64_t out[ROOMS_MAX]);
/* Forgets whoever has joined up to the log index `applied`, and is not among the participants. */
void rooms_prune(struct rooms *rooms, uint64_t life, struct call_participants *participants,
                 uint64_t applied);

#endif
