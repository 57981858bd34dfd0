/* What the clients of private channels (node_sim_private.c) share with the model that checks them
 * (node_sim_private_model.c).
 *
 * Person n has the id "pn". Operations are numbered from 1, and a command carries its number in the
 * option `sequence`. A channel has the number of the operation that creates it. */
#ifndef RAFTOGRAM_TESTS_SIM_NODE_SIM_PRIVATE_H
#define RAFTOGRAM_TESTS_SIM_NODE_SIM_PRIVATE_H

#include "node_sim.h"

#define SIM_PEOPLE 5
#define SIM_PRIVATE_OPERATIONS 160

/* A channel as of one entry. */
struct sim_room {
    raft_index index;
    unsigned number;
    unsigned flags;   /* enum conversation_flag */
    unsigned members; /* a bit for each; none: it is deleted, or in the trash */
    unsigned trashed; /* the bit of the member with whom it is in the trash */
    int64_t time_ms;  /* of its last message, or of the trashing */
    unsigned owner;   /* SIM_PEOPLE: nobody */
    uint64_t last_sequence;
    uint64_t floors[SIM_PEOPLE];
    unsigned joined[SIM_PEOPLE]; /* rises with the time of joining */
};

struct sim_private_message {
    unsigned room;
    uint64_t sequence;
    uint64_t target;
    uint8_t kind;
    unsigned author;
    unsigned content; /* the operation, or who joined or left */
};

struct sim_private_effect {
    uint32_t outcomes; /* a bit for each that an entry has had */
    uint64_t result;   /* a message's sequence, or the number of the channel that was opened */
};

struct sim_private {
    /* The model. Each operation takes effect once at most. */
    struct sim_room
        states[2 * SIM_PRIVATE_OPERATIONS]; /* of all channels, in the order of the log */
    size_t state_count;
    struct sim_private_message messages[SIM_PRIVATE_OPERATIONS * SIM_PEOPLE];
    size_t message_count;
    struct sim_private_effect effects[SIM_PRIVATE_OPERATIONS + 1];
    unsigned join_count;

    /* The clients. */
    unsigned operation_count;
    unsigned open_count;
};

struct sim_name {
    char text[PRIVATE_ID_BYTES + 1];
};

struct sim_name sim_room_id(unsigned room);
unsigned sim_room_in(struct bytes id);
struct bytes sim_person_id(unsigned person);

static inline bool sim_room_has(const struct sim_room *room, unsigned person)
{
    return (room->members & 1u << person) != 0;
}

/* Returns the channel as of the index. It has no members if it does not exist then. */
struct sim_room sim_room_at(const struct sim_private *model, unsigned number, raft_index index);

/* Finds the channel at the node, as the person, and compares that with the model. Returns the
 * model's channel, without members if the person is none. */
struct sim_room sim_private_find(struct sim_node *node, unsigned number, unsigned person,
                                 struct channel_info *out);
/* `room` is the channel as it was when the reader's membership was checked. */
void sim_private_check_page(struct sim_node *node, const struct sim_room *room, unsigned person,
                            const struct message_page *page);

#endif
