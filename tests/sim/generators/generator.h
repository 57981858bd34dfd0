/* A feature's generator of commands, and the model that checks what they do.
 *
 * The generators of a run share a team: a few people and channels of their own, so that their
 * commands meet. Every committed entry is applied to a reference, a state machine that never
 * crashes. The models follow its results, and are compared with it after each entry, and with every
 * node that has caught up. A new feature adds a file here, and a line to generators.c. */
#ifndef RAFTOGRAM_TESTS_SIM_GENERATOR_H
#define RAFTOGRAM_TESTS_SIM_GENERATOR_H

#include "base/check.h"
#include "base/errors.h"
#include "node_sim.h"

#define TEAM_PEOPLE 6
#define TEAM_STAYERS 3 /* the first people, who are never erased */
#define TEAM_BOTS 2    /* beside the people; they are never disabled */
#define TEAM_CHANNELS 7
#define TEAM_PUBLIC_CHANNELS 3 /* the first ones */
#define TEAM_MOVED_CHANNEL 5   /* begins when one of those is made private */
#define TEAM_COMMANDS_MAX 300  /* that the generators make in one run */
#define TEAM_SEQUENCE_MAX 2000 /* that a channel can reach with them */
#define TEAM_UPLOADS 12        /* the files of shares.c; an id is a number and zeros */
#define TEAM_ATTACHMENTS 16    /* those of attachments.c, which follow them */
#define TEAM_NONE (-1)

struct team_person {
    bool exists;
    uint64_t flags; /* enum account_flag */
};

/* The people and channels as the reference has them. A channel that is not there is all zero. One
 * in the trash is there. */
struct team_state {
    struct team_person people[TEAM_PEOPLE];
    bool has_bot[TEAM_BOTS];
    struct channel_info channels[TEAM_CHANNELS];
};

/* A committed command, of a generator or of a job. */
struct team_entry {
    struct sim *sim;
    raft_index index;
    struct chat *reference;
    struct command command;
    struct command_result result;
    int channel; /* that the command names, or TEAM_NONE */
    int author;  /* the same */
    const struct team_state *before;
    const struct team_state *after;
};

/* The reference or a node, with all of the team's committed commands applied. */
struct team_replica {
    struct sim *sim;
    const char *name;
    struct chat *chat;
    const struct team_state *state;
    const struct sim_node *node; /* NULL: the reference */
};

/* A command that is being made. Clients know what is committed. */
struct team_draft {
    struct sim *sim;
    const struct team_state *state;
    /* Somebody who is enabled, and a channel that is there; each may be TEAM_NONE. */
    int person;
    int channel;
    /* It has that channel, and that person as its author and in its guard. */
    struct command command;
    struct buf value; /* memory for its fields, as `payload` */
    struct buf payload;
};

struct generator {
    unsigned weight;
    uint64_t seed_min;  /* lower seeds run without it, and so keep their course */
    size_t model_bytes; /* the model starts zeroed */
    bool knows_trash;   /* otherwise `follow` does not see what the trash has refused */
    bool knows_policy;  /* the same for what a policy has refused */
    bool knows_bots;    /* the same for the creation of a bot, and for its messages */
    /* Completes the draft. False: no command fits now. */
    bool (*generate)(void *model, struct team_draft *draft);
    /* The rest may be NULL. This one is as `generate`, after the healing, once the jobs are idle.
     */
    bool (*conclude)(const void *model, struct team_draft *draft);
    /* It sees the commands of all generators. */
    void (*follow)(void *model, const struct team_entry *entry);
    void (*compare)(const void *model, const struct team_replica *replica);
    /* After the healing: what the leader's jobs have still to do, or NULL. */
    const char *(*find_open)(const void *model, const struct team_state *state);
};

/* It ends with NULL. */
extern const struct generator *const team_generators[];

/* ---- team.c ---- */

struct bytes team_person_id(int person);
struct bytes team_bot_id(int bot);
/* The id as clients know it. */
struct bytes team_channel_id(int channel);
/* These return TEAM_NONE for any other id. */
int team_find_person(struct bytes id);
int team_find_bot(struct bytes id);
int team_find_channel(struct bytes id);

const void *team_model(const struct sim *sim, const struct generator *generator);
/* Fails the run unless the entry has this outcome. */
void team_expect(const struct team_entry *entry, enum command_outcome outcome);
/* Whether the entry's sender owns the channel after the entry. From format 13 on, no guest does. */
bool team_is_from_owner(const struct team_entry *entry, const struct channel_info *channel);
/* Calls `each` for the channel's messages after `after`. */
void team_walk_messages(struct chat *chat, const struct channel_info *channel, uint64_t after,
                        void (*each)(void *context, const struct message *message), void *context);
/* The same for all that the store has, also the trimmed ones that a hold keeps. */
void team_walk_stored_messages(struct chat *chat, const struct channel_info *channel,
                               void (*each)(void *context, const struct message *message),
                               void *context);
/* Returns one of the newest sequences of the draft's channel; 0 if it never had one. */
uint64_t team_recent_sequence(const struct team_draft *draft);

static inline bool team_has_flag(const struct team_state *state, int person, enum account_flag flag)
{
    return (state->people[person].flags & flag) != 0;
}

/* True if the entry has enabled the person, and so has ended all their tokens. */
static inline bool team_has_returned(const struct team_entry *entry, int person)
{
    return team_has_flag(entry->before, person, ACCOUNT_IS_DISABLED) &&
           !team_has_flag(entry->after, person, ACCOUNT_IS_DISABLED) &&
           chat_command_format(entry->reference) >= COMMAND_EVIDENCE_FORMAT;
}

/* True once the person's erasure has ended. */
static inline bool team_is_gone(const struct team_state *state, int person)
{
    return team_has_flag(state, person, ACCOUNT_IS_ERASED) &&
           !team_has_flag(state, person, ACCOUNT_IS_ERASING);
}

/* Returns the index of the entry that created the channel last; 0 if it is not there. */
static inline raft_index team_life(const struct channel_info *channel)
{
    return channel->created_index != 0 ? channel->created_index : channel->number;
}

/* True if the entry has created or deleted the channel. */
static inline bool team_is_new_life(const struct team_entry *entry, int channel)
{
    return team_life(&entry->before->channels[channel]) !=
           team_life(&entry->after->channels[channel]);
}

/* Returns the public channel that the entry has made TEAM_MOVED_CHANNEL, or TEAM_NONE. */
static inline int team_moved_from(const struct team_entry *entry)
{
    for (int i = 0; i < TEAM_PUBLIC_CHANNELS; i++) {
        const raft_index life = team_life(&entry->before->channels[i]);
        if (life != 0 && life == team_life(&entry->after->channels[TEAM_MOVED_CHANNEL])) {
            return i;
        }
    }
    return TEAM_NONE;
}

static inline bool team_is_found(int rc)
{
    CHECK(rc == 0 || rc == ERR_NOT_FOUND);
    return rc == 0;
}

#endif
