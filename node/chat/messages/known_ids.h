/* Which client message ids the store may have: a Bloom filter of their digests, in memory. A new
 * message needs no look-up in the store when its id is surely new. Nothing that is stored or
 * answered depends on the filter: where it cannot say "surely new", the store is asked.
 *
 * The ids of a generation are added before the overlay drops them. Those that were stored before
 * come from a walk over the store, step by step; until its end no id is surely new. When there are
 * more ids than the filter is made for, a larger one is filled in the same way, and then takes its
 * place. From KNOWN_IDS_BYTES_MAX on it just says "surely new" less often.
 *
 * Filled on the store's thread; asked on the node's, with the chat's lock held. Zeroed memory is a
 * valid one that knows nothing. */
#ifndef RAFTOGRAM_CHAT_KNOWN_IDS_H
#define RAFTOGRAM_CHAT_KNOWN_IDS_H

#include "store/store.h"

#include <stdbool.h>
#include <stdint.h>

#ifndef KNOWN_IDS_BYTES_MIN
#define KNOWN_IDS_BYTES_MIN (256u << 10)
#define KNOWN_IDS_BYTES_MAX (256u << 20)
#endif

struct id_filter;

struct known_ids {
    struct id_filter *filter;    /* has every id of the store; NULL: none does yet */
    struct id_filter *next;      /* is being filled; NULL: none is */
    struct store_id_place place; /* of the walk that fills it */
};

/* With the chat's lock held. False: ask the store. */
bool known_ids_is_new(const struct known_ids *ids, uint64_t channel_number,
                      const struct client_id_digest *id);
/* Fetches the memory that known_ids_is_new() will read. */
void known_ids_prefetch(const struct known_ids *ids, uint64_t channel_number,
                        const struct client_id_digest *id);
/* The same for known_ids_add(). */
void known_ids_expect(const struct known_ids *ids, uint64_t channel_number,
                      const struct client_id_digest *id);
void known_ids_add(struct known_ids *ids, uint64_t channel_number,
                   const struct client_id_digest *id);
/* Walks over up to about `rows_max` ids if a filter has to be filled. Returns true when the next
 * one is complete: known_ids_switch() puts it in place. `*rc` is an error of the store, or
 * ERR_NOMEM: the walk goes on with the next call. */
bool known_ids_learn(struct known_ids *ids, const struct store_ops *ops, struct store_read *read,
                     uint64_t rows_max, int *rc);
/* True if known_ids_learn() has work to do. */
bool known_ids_is_learning(const struct known_ids *ids);
/* With the chat's lock held. Returns the previous filter, for known_ids_free(). */
struct id_filter *known_ids_switch(struct known_ids *ids);
void known_ids_free(struct id_filter *filter); /* accepts NULL */
/* The store has the same ids, but in other places: a walk begins anew. */
void known_ids_begin_again(struct known_ids *ids);
/* The store has other ids. With the chat's lock held. */
void known_ids_finish(struct known_ids *ids);

#endif
