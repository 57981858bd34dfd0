/* Entries that are applied and not yet durable in the store, and the newest messages.
 *
 * All channels in memory are in one table, dirty or not. Each holds a contiguous run of messages
 * that ends at its last message. The run contains every message that is not durable. Messages
 * that have become durable remain as the tail for live readers until they are trimmed from the
 * front. So a page is "store up to the run, then the run": a store read that begins after the
 * run was looked at sees every message before it.
 *
 * There are two generations. `active` takes the changes; `frozen` is being written by the store
 * thread. A generation lists what it has to write, and holds its own client ids and values.
 *
 * All functions are called with the chat's lock held, unless they say otherwise. Working fields
 * are as of the last apply, published ones as of the last chat_apply_end(). Readers use the
 * published ones only. */
#ifndef RAFTOGRAM_CHAT_OVERLAY_H
#define RAFTOGRAM_CHAT_OVERLAY_H

#include "base/list.h"
#include "chat/hash_table.h"
#include "chat/messages/dedupe.h"
#include "chat/messages/erased.h"
#include "chat/ordered.h"
#include "store/store.h"

#include <stdatomic.h>

#define OVERLAY_CHANNELS_MAX 4096 /* in the table, without the dirty ones */
#define OVERLAY_TRIM_MAX 512      /* messages or channels dropped under one hold of the lock */

/* A channel's name: immutable, as flushes and lists read it without the lock. */
struct overlay_name {
    atomic_uint references;
    uint32_t size;
    char text[];
};

/* An id in the table. It is freed with its channel, and passes to another only by
 * overlay_move_channel(). */
struct overlay_id {
    UT_hash_handle by_id;
    struct ordered_node order;
    struct overlay_channel *channel; /* working */
    struct overlay_channel *published;
    char text[];
};

struct overlay_channel {
    UT_hash_handle by_number;
    struct overlay_id *id; /* working */
    struct overlay_id *published_id;
    struct list recent_link;
    uint64_t number;
    struct store_channel_state state; /* working */
    struct store_channel_state published;
    struct overlay_name *name; /* working */
    struct overlay_name *published_name;
    bool is_touched;       /* in the open batch */
    bool has_major_change; /* in the open batch: one that may change a badge */
    bool is_published;     /* false: made in the open batch */
    bool is_archive_known; /* apply's cache of the channel's record */
    bool is_archived;
    uint8_t rules;             /* of its policy; known with is_archived */
    uint64_t durable_sequence; /* the store has the messages up to it */
    uint64_t generation;       /* the newest that lists the channel, */
    size_t generation_slot;    /*   and where */
    uint64_t news_round;       /* channel_news.round + 1 when it was last listed there */
    uint64_t major_round;      /* the same, but not as minor */
    uint64_t changes_round;    /* the same for the list of changes */
    uint64_t arrivals_round;   /* and of arrivals */
    uint64_t activity_round;   /* and of the activity */
    uint64_t traffic_round;    /* and of the traffic */
    uint64_t extent_sequence;  /* of `extent`; 0: none is known */
    struct store_extent extent;
    unsigned pins;        /* by generations, readers, apply: it must stay in the table */
    struct message **run; /* a ring; the last one is last_sequence */
    size_t run_start;
    size_t run_count;
    size_t run_capacity; /* 0 or a power of two */
};

/* A channel in a generation, as of the last batch that changed it. */
struct listed_channel {
    struct overlay_channel *channel; /* pinned */
    struct store_channel_state state;
    struct overlay_name *name; /* a reference */
    struct bytes id;           /* of a channel that this generation or a later one pins */
};

/* Immutable once published; shared with readers. */
struct overlay_value {
    atomic_uint references;
    bool is_deleted;
    uint32_t key_size;
    uint32_t value_size;
    uint8_t data[]; /* key, value */
};

struct generation {
    uint64_t number;
    struct store_message *messages; /* in the order of the log; the runs hold the references */
    size_t message_count;
    size_t message_capacity;
    struct listed_channel *channels;
    size_t channel_count;
    size_t channel_capacity;
    struct dedupe dedupe;
    struct ordered values; /* of value_slot */
    size_t value_count;
    struct list changed_values; /* of value_slot, in the open batch */
    struct ordered erased;      /* of erased_message */
    size_t erased_count;
    size_t entry_count; /* log entries, also those that changed nothing */
    size_t data_bytes;  /* of those entries */
    size_t file_bytes;  /* of those, in commands of files */
    size_t bulk_bytes;  /* of those, in commands that are `is_bulk` */
    size_t memory_bytes;
    int urgency_told;    /* enum chat_urgency */
    uint32_t ages;       /* that have passed while it waited for more */
    size_t aged_entries; /* entry_count when the last of them ended */
    bool has_age;
    uint64_t since_ns;      /* has_age: when it was first seen with something to write */
    struct store_meta meta; /* frozen: as of the freeze */
};

struct overlay {
    struct overlay_id *by_id;
    struct overlay_channel *by_number;
    struct ordered channels; /* of overlay_id */
    struct list recent;      /* all channels, the most recently used at the end */
    size_t channel_count;
    size_t tail_bytes; /* of the durable messages in runs */
    struct generation *active;
    struct generation *frozen;  /* may be NULL */
    uint64_t epoch;             /* rises before any durable entry is dropped */
    atomic_size_t memory_bytes; /* of both generations */
    uint64_t removal_count;     /* rises when a channel loses messages, or is deleted */
};

/* References dropped under the lock, to be freed outside. */
struct overlay_garbage {
    struct message *messages[OVERLAY_TRIM_MAX];
    size_t message_count;
    struct overlay_channel *channels[OVERLAY_TRIM_MAX];
    size_t channel_count;
};

/* Errors: ERR_NOMEM. */
int overlay_init(struct overlay *overlay);
void overlay_finish(struct overlay *overlay);
/* Moves everything to `to`, and leaves an empty overlay with `fresh` as its active generation. */
void overlay_move(struct overlay *overlay, struct overlay *to, struct generation *fresh);

/* ---- channels ---- */

static inline struct bytes channel_id(const struct overlay_channel *channel)
{
    return channel->id->order.key;
}

static inline struct bytes channel_published_id(const struct overlay_channel *channel)
{
    return channel->published_id->order.key;
}

static inline struct bytes name_bytes(const struct overlay_name *name)
{
    return (struct bytes){name->text, name->size};
}

/* The sequence of the first message in the run; last_sequence + 1 when it is empty. */
static inline uint64_t channel_run_first(const struct overlay_channel *channel)
{
    return channel->state.last_sequence - channel->run_count + 1;
}

/* A message in the run; not a new reference. */
struct message *channel_run_message(const struct overlay_channel *channel, uint64_t sequence);

/* NULL: not in memory. A found channel becomes the most recently used. */
struct overlay_channel *overlay_find_channel(struct overlay *overlay, struct bytes id);
/* The same for apply, which sees the ids of the open batch. */
struct overlay_channel *overlay_find_working_channel(struct overlay *overlay, struct bytes id);
struct overlay_channel *overlay_find_number(struct overlay *overlay, uint64_t number);
/* Takes a row of the store into the table, and may drop a clean channel. Errors: ERR_NOMEM. */
int overlay_load_channel(struct overlay *overlay, const struct store_channel *row,
                         struct overlay_channel **out);

/* ---- changes, of the active generation; on ERR_NOMEM nothing was changed ---- */

int overlay_create_channel(struct overlay *overlay, const struct store_channel *row,
                           struct overlay_channel **out);
/* Undoes that, while the channel has no message and no other one has changed since. */
void overlay_take_back_channel(struct overlay *overlay, struct overlay_channel *channel);
/* Changes a channel's state, and its name if `name` is not NULL. */
int overlay_change_channel(struct overlay *overlay, struct overlay_channel *channel,
                           const struct store_channel_state *state, const struct bytes *name);
/* Gives a channel that the active generation lists the id of `row`, which must be unused. `*out` is
 * a new channel with the former id and the rest of `row`. */
int overlay_move_channel(struct overlay *overlay, struct overlay_channel *channel,
                         const struct store_channel *row, struct overlay_channel **out);
/* The message must be the channel's next; `state` is the channel's afterwards. `client_id` is that
 * of the message, if it has one. Takes over the reference on success. */
int overlay_append_message(struct overlay *overlay, struct overlay_channel *channel,
                           struct message *message, const struct client_id_digest *client_id,
                           const struct store_channel_state *state);
/* Takes back the last overlay_append_message() of the open batch: messages go in the reverse order
 * in which they came. Of the state it takes back last_sequence only. */
void overlay_take_back_message(struct overlay *overlay, struct overlay_channel *channel);
/* Makes the batch's state, name and id visible to readers and to the next flush. */
void overlay_publish_channel(struct overlay *overlay, struct overlay_channel *channel);
int overlay_set_value(struct overlay *overlay, struct bytes key, struct bytes value,
                      bool is_deleted);
/* The same in two steps, of which only the first can fail: NULL without memory. */
struct overlay_change {
    struct list link;
    struct overlay_value *value;
};
struct overlay_change *overlay_prepare_value(struct bytes key, struct bytes value, bool is_deleted);
void overlay_drop_change(struct overlay_change *change); /* accepts NULL */
void overlay_carry_out(struct overlay *overlay, struct overlay_change *change,
                       struct ordered_hints *hints);
/* Erases or rewrites a message, for readers too, at once. Takes ownership. The active generation
 * must list the channel. */
void overlay_erase(struct overlay *overlay, struct overlay_channel *channel,
                   struct erased_message *erased);
/* The message without its payload if it is erased and the store may not know; else NULL. Not a new
 * reference. */
struct message *overlay_find_erased(const struct overlay *overlay, uint64_t channel_number,
                                    uint64_t sequence);
/* Makes the batch's values visible to readers. */
void overlay_publish_values(struct overlay *overlay);

/* ---- look-ups in both generations ---- */

bool overlay_find_client_id(const struct overlay *overlay, uint64_t channel_number,
                            const struct client_id_digest *client_id, uint64_t *out_sequence);
/* The newest value or its deletion (is_deleted); NULL: ask the store. Not a new reference. */
struct overlay_value *overlay_find_working_value(const struct overlay *overlay, struct bytes key);
struct overlay_value *overlay_find_published_value(const struct overlay *overlay, struct bytes key);
/* The first one after `after`, a value or a deletion, in the open batch too; NULL: there is none.
 */
struct overlay_value *overlay_next_working_value(const struct overlay *overlay, struct bytes after);
/* Walks the published values and deletions in the order of keys; for one hold of the lock. */
struct overlay_value_cursor {
    const struct ordered_node *newer;
    const struct ordered_node *older;
};
/* An empty `after` is before all. */
void overlay_seek_values(const struct overlay *overlay, struct bytes from, bool is_exclusive,
                         struct overlay_value_cursor *out);
/* NULL at the end. Not a new reference. */
struct overlay_value *overlay_next_value(struct overlay_value_cursor *cursor);

static inline struct bytes value_key(const struct overlay_value *value)
{
    return (struct bytes){value->data, value->key_size};
}

static inline struct bytes value_bytes(const struct overlay_value *value)
{
    return (struct bytes){value->data + value->key_size, value->value_size};
}

struct overlay_value *value_ref(struct overlay_value *value);
void value_unref(struct overlay_value *value); /* any thread; accepts NULL */

/* ---- generations ---- */

/* NULL: no memory. Without the lock. */
struct generation *generation_create(void);
/* Releases what it holds alone, not its channels and messages. Without the lock. Accepts NULL. */
void generation_destroy(struct generation *generation);
/* The value that a slot of `values` publishes; for the store thread, on a frozen generation. */
const struct overlay_value *generation_value(const struct ordered_node *node);

/* Makes the active generation the frozen one (there must be none), and `next` the active one. */
void overlay_freeze(struct overlay *overlay, struct generation *next,
                    const struct store_meta *meta);
/* After the commit: takes the frozen generation away. Its channels are still pinned. */
struct generation *overlay_detach_frozen(struct overlay *overlay);
/* Merges the frozen generation, which nobody is writing, into the active one. Between batches.
 * Errors: ERR_NOMEM (both remain valid). */
int overlay_thaw(struct overlay *overlay);
/* What a message counts as part of a tail. */
size_t overlay_message_bytes(const struct message *message);
/* Turns messages of a detached generation's channel, which still pins it, into tail: those up to
 * `last_sequence`, of `message_bytes` bytes. */
void overlay_settle_channel(struct overlay *overlay, struct overlay_channel *channel,
                            uint64_t last_sequence, size_t message_bytes);
/* Drop what exceeds the bounds of the channel, or of the whole overlay, as far as it is durable.
 * True: the garbage is full, and more may be left to drop. */
bool overlay_trim_channel(struct overlay *overlay, struct overlay_channel *channel,
                          struct overlay_garbage *garbage);
bool overlay_trim(struct overlay *overlay, struct overlay_garbage *garbage);
/* Without the lock. Empties it. */
void overlay_garbage_free(struct overlay_garbage *garbage);

#endif
