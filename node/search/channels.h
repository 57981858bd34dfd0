/* The indexed channels: how far each one goes in the chat, and how far in the index.
 *
 * Sequences continue when a channel is deleted and created again, so an id has one entry and one
 * cursor for ever. Entries are freed only by channels_finish(). */
#ifndef RAFTOGRAM_SEARCH_CHANNELS_H
#define RAFTOGRAM_SEARCH_CHANNELS_H

#include "base/list.h"
#include "chat/chat.h"
#include "chat/hash_table.h"

#include <pthread.h>

#define CHANNELS_MAX (1u << 28)

/* A channel in the chat, as of the last refresh. */
struct channel_extent {
    uint64_t number;
    uint64_t created_index;
    uint64_t trimmed_sequence; /* UINT64_MAX: the channel does not exist */
    uint64_t last_sequence;
};

struct indexed_channel {
    UT_hash_handle hh;
    uint64_t ordinal;
    const struct indexed_channel *next_public; /* an earlier one; never changes */
    uint64_t walk;                             /* the last one that saw it; under refresh_lock */
    /* Under the lock. */
    struct channel_extent extent;
    uint64_t indexed_sequence; /* committed */
    uint64_t awaited_sequence; /* a search waits for it: it is indexed ahead of other channels */
    uint64_t lag;              /* messages that are left to index */
    struct list link;          /* in `behind`, or in no list */
    /* The indexer's: its next message is not older. */
    int64_t next_ms;
    uint64_t ahead_bytes; /* the indexer's: indexed on the way to awaited_sequence */
    char id[];            /* as it is stored */
};

struct channels {
    struct chat *chat;
    struct buf patterns;
    pthread_mutex_t refresh_lock; /* taken before the lock */
    bool needs_walk;              /* under refresh_lock */
    uint64_t walk;                /* the same */

    pthread_mutex_t lock; /* also that of struct search */
    struct indexed_channel *by_id;
    struct indexed_channel **by_ordinal; /* may have NULLs */
    size_t count;
    size_t capacity;
    const struct indexed_channel *last_public;
    struct list behind;       /* those with a lag */
    uint64_t trimmed_count;   /* indexed messages that were trimmed, ever */
    atomic_uint_fast64_t lag; /* of all channels; may be read without the lock */
};

/* Errors: ERR_NOMEM. Finish it in every case. */
[[nodiscard]] int channels_init(struct channels *channels, struct chat *chat,
                                struct bytes patterns);
void channels_finish(struct channels *channels);
/* A writer_cursor_fn, before the first refresh. Errors: ERR_NOMEM, ERR_CORRUPT. */
[[nodiscard]] int channels_load(void *channels, uint64_t ordinal, struct bytes id,
                                uint64_t sequence);
/* Brings the extents up to what the chat has applied. Its cost depends on the channels that have
 * changed. Without the lock. Errors: ERR_NOMEM, those of the store. */
[[nodiscard]] int channels_refresh(struct channels *channels);

/* A *replay* has the messages that were indexed when it was created, with cursors of its own, so
 * that batch_index() indexes them again. Without the lock. Errors: ERR_NOMEM. */
[[nodiscard]] int channels_create_replay(struct channels *channels, struct channels **out);
/* Takes over what has been trimmed or deleted since. */
void channels_update_replay(struct channels *channels, struct channels *replay);
/* Accepts NULL. */
void channels_destroy_replay(struct channels *replay);

/* ---- under the lock ---- */

/* Returns NULL if the channel is not indexed. */
struct indexed_channel *channels_find(const struct channels *channels, struct bytes id);
struct indexed_channel *channels_at(const struct channels *channels, uint64_t ordinal);
void channels_set_indexed(struct channels *channels, struct indexed_channel *channel,
                          uint64_t sequence);
/* Sets all cursors back to the start. */
void channels_rewind(struct channels *channels);

/* Returns the sequence up to which nothing is left to index. */
static inline uint64_t channel_covered(const struct indexed_channel *channel)
{
    return channel->indexed_sequence > channel->extent.trimmed_sequence
               ? channel->indexed_sequence
               : channel->extent.trimmed_sequence;
}

static inline struct channel_key channel_key_in(const struct indexed_channel *channel)
{
    return (struct channel_key){.number = channel->extent.number,
                                .created_index = channel->extent.created_index,
                                .id = bytes_of_text(channel->id),
                                .reads_trash = true};
}

#endif
