/* Decides which channel takes the history of a source. Apply and a dry run share it, each with its
 * own view of the state. */
#ifndef RAFTOGRAM_CHAT_IMPORT_PLAN_H
#define RAFTOGRAM_CHAT_IMPORT_PLAN_H

#include "chat/command.h"
#include "chat/import/import.h"

/* What the decision needs to know of a channel. */
struct import_target {
    uint64_t life;
    uint64_t last_sequence;
    uint64_t message_count; /* that it holds */
    uint64_t stored_bytes;
    int64_t last_timestamp_ms;
    struct store_retention retention;
    bool is_trashed;
    bool is_made_private; /* set although the channel is not found */
    uint64_t first_life;  /* the same; see move_first_life() */
};

/* After an error, which they keep in `*rc`, both functions find nothing. */
struct import_view {
    /* Returns a record, which stays valid as long as the view; empty if there is none. */
    struct bytes (*get)(struct import_view *view, struct record_key key);
    /* False: there is no such channel, or it is deleted. It finds one in the trash. */
    bool (*find)(struct import_view *view, struct bytes stored_id, struct import_target *out);
    int *rc;
};

struct import_plan {
    enum import_kind kind;
    bool is_deleted;      /* or as good as; then the rest is empty */
    bool is_trashed;      /* with is_deleted */
    bool is_made_private; /* the same */
    bool exists;          /* otherwise it is to be created */
    bool is_bound;        /* to this source already */
    struct bytes stored_id;
    struct private_id memory;
    struct import_target target;
    struct import_state state;
    uint64_t abandoned_life; /* of an earlier choice, which has got no messages; 0: none */
};

/* `command` is the COMMAND_IMPORT_CHANNEL of `change`. */
enum command_outcome import_make_plan(struct import_view *view, const struct command *command,
                                      const struct import_channel *change, struct import_plan *out);

static inline struct import_channel_result import_result_of(const struct import_plan *plan)
{
    const enum import_skip skip = plan->is_trashed        ? IMPORT_SKIPS_TRASHED
                                  : plan->is_made_private ? IMPORT_SKIPS_MADE_PRIVATE
                                  : plan->is_deleted      ? IMPORT_SKIPS_DELETED
                                                          : IMPORT_SKIPS_NOTHING;
    return (struct import_channel_result){(uint8_t)plan->kind, (uint8_t)skip};
}

/* True if a history that begins at `oldest_ms` cannot follow what the channel holds. */
bool import_is_too_old(const struct import_target *target, enum import_kind kind,
                       uint64_t oldest_ms);
/* Returns the earliest time that an imported message can get. Before its first import, a channel
 * that holds nothing begins again. */
int64_t import_earliest_time(const struct store_channel_state *channel,
                             const struct import_state *state);
/* A dedupe window forgets the ids of purged messages, and a repeated run must not bring those back.
 * So whatever is not newer than the result counts as one of them. INT64_MIN: nothing does. */
int64_t import_forgotten_until(const struct store_channel_state *channel,
                               const struct import_state *state, int64_t now_ms);
enum import_kind import_kind_of(const struct conversation *conversation);

#endif
