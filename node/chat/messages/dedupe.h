/* The client message ids of one generation: (channel, id) -> sequence, of the newest message.
 * Zeroed memory is a valid empty set. No lock of its own. */
#ifndef RAFTOGRAM_CHAT_DEDUPE_H
#define RAFTOGRAM_CHAT_DEDUPE_H

#include "store/client_id.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* What an id counts against the overlay's bound. It takes 56 bytes in a set that is about to
 * double, and 112 just after that. */
#define DEDUPE_ENTRY_BYTES 96

struct dedupe_entry;
struct dedupe_slot;

/* Each new message looks for its id and does not find it. That touches only the slots, which are
 * small enough to stay in the processor's cache. */
struct dedupe {
    struct dedupe_slot *slots;
    size_t capacity;     /* a power of two, or 0 */
    uint64_t multiplier; /* odd */
    struct dedupe_entry *entries;
    size_t count;
    size_t entry_capacity;
};

/* An id that is in the set was forgotten, and has a new sequence now. `sequence` is not 0. Errors:
 * ERR_NOMEM. */
int dedupe_add(struct dedupe *dedupe, uint64_t channel_number, const struct client_id_digest *id,
               uint64_t sequence);
bool dedupe_find(const struct dedupe *dedupe, uint64_t channel_number,
                 const struct client_id_digest *id, uint64_t *out_sequence);
/* Fetches the memory where the id is or would be. */
void dedupe_prefetch(const struct dedupe *dedupe, uint64_t channel_number,
                     const struct client_id_digest *id);
/* Takes back the last dedupe_add() of this id. */
void dedupe_take_back(struct dedupe *dedupe, uint64_t channel_number,
                      const struct client_id_digest *id);
/* Adds the ids of `older` that the set lacks. Errors: ERR_NOMEM (some may have been added). */
int dedupe_add_older(struct dedupe *dedupe, const struct dedupe *older);
void dedupe_finish(struct dedupe *dedupe);

#endif
