/* The state machine: channels, messages, dedupe and the key-value map, as an in-memory overlay
 * on a store. Apply is deterministic: its results depend on the log alone.
 *
 * An entry is applied once it is in the overlay. The store thread periodically freezes the
 * overlay (a generation), writes it in one durable transaction and drops it. Invariants:
 * durable_applied <= applied, and the overlay covers exactly (durable_applied, applied].
 *
 * Threads: apply functions on one thread (the node's), chat_flush() on one thread (the store's),
 * reads on any thread. */
#ifndef RAFTOGRAM_CHAT_CHAT_H
#define RAFTOGRAM_CHAT_CHAT_H

#include "base/cluster.h"
#include "chat/command.h"
#include "chat/hub.h"
#include "chat/page.h"
#include "store/store.h"

#include <stdbool.h>
#include <stdint.h>

#define CHAT_GENERATION_BYTES (512u << 10) /* when the active overlay is due for a flush: */
#define CHAT_GENERATION_ENTRIES 8192       /*   bytes, entries, */
#define CHAT_GENERATION_AGE_NS (UINT64_C(1000000000)) /* or age */
/* A commit rewrites a page or two for each channel. So a generation that still grows waits one more
 * CHAT_GENERATION_AGE_NS for every so many channels in it, unless it reaches a _MAX below. */
#define CHAT_GENERATION_CHANNELS 256
#define CHAT_GENERATION_AGES_MAX 30
/* Under load a larger generation costs less for each message, but the log's syncs wait for all of
 * it. Two that are due by size begin between _MIN and _MAX apart, unless there is so much to write.
 * Records lengthen that rest (flush.c). */
#define CHAT_GENERATION_REST_NS_MIN (UINT64_C(25000000))
#define CHAT_GENERATION_REST_NS_MAX (UINT64_C(75000000))
#define CHAT_GENERATION_BYTES_MAX (8u << 20)
#define CHAT_GENERATION_ENTRIES_MAX 65536
/* Beside other commands, chunks of files are flushed in small commits: log commits would wait
 * behind a large one. */
#define CHAT_GENERATION_FILE_BYTES (128u << 10)
#define CHAT_OVERLAY_BYTES_MAX (64u << 20)  /* both generations, */
#define CHAT_OVERLAY_SLACK_BYTES (8u << 20) /*   and what was proposed by then */
#define CHAT_TAIL_MESSAGES 256         /* newest messages of a channel kept for live readers, */
#define CHAT_TAIL_BYTES_MAX (8u << 20) /*   and their bytes over all channels */

/* Interval, in entries, at which the contents' hash restarts (store_meta.content_hash). Nodes
 * that started to hash at different entries agree again after the next restart. */
#ifndef CHAT_HASH_ENTRIES
#define CHAT_HASH_ENTRIES 1024u
#endif

struct chat;

/* Starts from the store's contents. The caller keeps the store, which must outlive the chat.
 * Errors: ERR_CORRUPT, ERR_IO, ERR_NOMEM. */
int chat_create(struct store *store, struct chat **out);
/* Requires that no other call is running. Entries that are not flushed are dropped; the log has
 * them. Accepts NULL. */
void chat_destroy(struct chat *chat);

/* ---- apply: node thread ---- */

/* Begins a batch. Readers see nothing of it before chat_apply_end(), and then all of it. */
void chat_apply_begin(struct chat *chat);
/* Applies one entry. `index` must be applied + 1 (CHECKed). Empty data is a no-op: `*out` is
 * zeroed, with COMMAND_OK. A command that breaks a limit is no error; its outcome is
 * COMMAND_REFUSED. Errors: ERR_CORRUPT, ERR_IO (the store cannot be read), ERR_NOMEM,
 * ERR_VERSION (a command of a newer format: newer nodes apply it, so refusing it would make the
 * states diverge). After an error the entry is not applied and the node must stop applying.
 * Earlier entries of the batch remain applied, and chat_apply_end() must still be called. */
int chat_apply(struct chat *chat, uint64_t index, uint64_t term, struct bytes data,
               struct command_result *out);
/* Applies a config change: the membership as of `index` (opaque) and the cluster's id. Errors:
 * ERR_CORRUPT (over STORE_CONFIG_BYTES_MAX: not applied). */
int chat_apply_config(struct chat *chat, uint64_t index, uint64_t term, struct bytes config,
                      const uint8_t cluster_id[CLUSTER_ID_BYTES]);
/* Publishes the batch, and wakes the subscriptions of the channels that it changed. */
void chat_apply_end(struct chat *chat);
/* Ends the generation at the last entry, so that the store will be exactly there once:
 * chat_take_cut(). Between batches. False: an earlier generation is still being written. */
bool chat_cut(struct chat *chat);
/* Merges a generation that the store has refused into the active one, so that one commit covers
 * both and leaves out what was trimmed or deleted since. Between batches. False: a flush is
 * running, or memory is short; try again later. */
bool chat_thaw(struct chat *chat);
/* True if the overlay is at its bound: propose nothing until a flush has reduced it. */
bool chat_is_full(const struct chat *chat);
/* What the overlay can take until then. */
size_t chat_overlay_free_bytes(const struct chat *chat);
/* True if the reserve for entries that were already proposed is used up as well: apply nothing. */
bool chat_is_overfull(const struct chat *chat);

/* ---- the store ---- */

/* Replaces the store, which must be at or beyond chat_applied() and of the same kind. Between
 * batches, on the node's thread. Waits for a running flush, drops the overlay, and makes all
 * subscriptions read again. The chat takes ownership of `store` and closes it in chat_destroy().
 * The previous store, whoever opened it, is closed when its last reader ends. Errors:
 * ERR_CORRUPT, ERR_IO, ERR_NOMEM: nothing has changed. */
int chat_replace_store(struct chat *chat, struct store *store);
/* True if the store that was passed to chat_create() has been closed. */
bool chat_has_replaced_store(const struct chat *chat);
/* Keeps the newest store open until chat_release_store(), for copies and scrubs. Any thread. */
struct chat_backing;
struct chat_backing *chat_hold_store(struct chat *chat);
struct store *chat_backing_store(const struct chat_backing *backing);
void chat_release_store(struct chat *chat, struct chat_backing *backing);
/* Told of every commit of a store, on the thread that flushes. */
struct chat_follower {
    void (*committed)(struct chat_follower *follower, const struct store_batch *batch);
};
/* Holds the newest store as chat_hold_store() does. From now on `follower` is told of each of its
 * commits, until chat_unfollow_store(). One at a time. Any thread. */
struct chat_backing *chat_follow_store(struct chat *chat, struct chat_follower *follower);
void chat_unfollow_store(struct chat *chat);
/* Says that a file is about to take the store's place, or that this is over. No chat_swap_store()
 * runs in between. Node's thread. */
void chat_announce_replacement(struct chat *chat, bool is_replacing);
/* Replaces the store by one with the same contents, such as a compacted copy, while all goes on.
 * First calls `finish` while nothing is committed: it must bring `store` to chat_durable_applied(),
 * durably, and put its file in place. Takes ownership of `store` on success. Any thread but the
 * flush's. Errors: that of `finish`; ERR_CLOSED (`from` is not the newest store any more);
 * ERR_NOMEM: nothing has changed. */
int chat_swap_store(struct chat *chat, struct chat_backing *from, struct store *store,
                    int (*finish)(void *context), void *context);
/* True if a read, an apply or a flush has found damage. Any thread. */
bool chat_is_damaged(const struct chat *chat);
/* Reports damage that was found elsewhere. */
void chat_set_damaged(struct chat *chat);

/* ---- positions: any thread ---- */

uint64_t chat_applied(const struct chat *chat);
uint64_t chat_durable_applied(const struct chat *chat);
/* The newest command format that was applied. 0: none, or the store does not record it. */
unsigned chat_command_format(const struct chat *chat);
/* Copies all fields as of the last chat_apply_end(). */
void chat_get_meta(const struct chat *chat, struct store_meta *out);
/* Copies the store's durable state as of the last change of chat_durable_applied(). */
void chat_get_durable_meta(const struct chat *chat, struct store_meta *out);

/* ---- flush: store thread ---- */

enum chat_flush_reason { CHAT_FLUSH_IF_DUE, CHAT_FLUSH_NOW };
/* Writes one generation if one is due. `now_ns` is monotonic. Waits for the end of an open
 * batch. After ERR_NO_SPACE and ERR_NOMEM the generation is kept: CHAT_FLUSH_NOW retries it at
 * once, CHAT_FLUSH_IF_DUE after CHAT_GENERATION_AGE_NS (until then it returns the same error
 * without a retry). A kept generation is written before newer entries. To make everything
 * durable, repeat the call until chat_durable_applied() reaches the earlier chat_applied().
 * Errors: those of the store's commit. */
int chat_flush(struct chat *chat, enum chat_flush_reason reason, uint64_t now_ns);
/* After a flush: true if the store is now where chat_cut() ended a generation; once for each. */
bool chat_take_cut(struct chat *chat, uint64_t *index);
/* Removes up to about `rows_max` rows of the store that trimmed messages have left (store.h).
 * Errors: those of the store's commit. */
int chat_sweep(struct chat *chat, uint64_t rows_max, bool *is_done);
/* Reads up to about `rows_max` client ids of the store, so that in time a message with a new one
 * needs no look-up in the store. After the start, and when there are many more ids than before.
 * `is_done`: nothing is left to read for now. Errors: ERR_CORRUPT, ERR_IO, ERR_NOMEM: call it again
 * later. */
int chat_learn_ids(struct chat *chat, uint64_t rows_max, bool *is_done);
/* Returns when CHAT_FLUSH_IF_DUE will have work if nothing more is applied; UINT64_MAX: never.
 * Any thread. A generation's age starts with the first call of this or of chat_flush() that
 * finds entries in it, so call this after applying. */
uint64_t chat_flush_deadline_ns(struct chat *chat, uint64_t now_ns);
/* Called on the node thread when the active overlay becomes due by size; may be NULL. */
void chat_set_flush_wanted(struct chat *chat, void (*fn)(void *context), void *context);

/* ---- queries: any thread; each is consistent in itself and as of chat_applied() or later ---- */

/* Between these two calls, queries of this thread that would have to ask the store are ERR_BUSY:
 * for threads that must not wait for the disk. */
void chat_begin_memory_reads(void);
void chat_end_memory_reads(void);

struct channel_info {
    uint64_t number;
    uint64_t created_index; /* tells a channel from its predecessor of the same id */
    uint64_t last_sequence;
    uint64_t first_sequence;    /* of the oldest message; last_sequence + 1 when there is none */
    int64_t first_timestamp_ms; /* of the oldest message; 0 when there is none */
    int64_t last_timestamp_ms;  /* no message is later */
    uint64_t kept_count;        /* trimmed messages before first_sequence that a hold keeps */
    uint64_t stored_bytes;      /* payloads, authors and client ids */
    uint64_t total_bytes;       /* the same of all messages that it ever had */
    struct store_retention retention;
    bool is_trashed; /* only the look-ups of kept channels find such a one */
    /* Set by chat_find_private() for a member. */
    bool is_member;
    bool is_direct;
    uint8_t member[ACCOUNT_KEY_BYTES];
    uint64_t floor;                    /* the first sequence that the member may see; 0: all */
    char id[COMMAND_ID_BYTES_MAX + 1]; /* as it is stored (conversation.h) */
    char name[COMMAND_NAME_BYTES_MAX + 1];
};

static inline bool channel_is_private(const struct channel_info *info)
{
    return info->id[0] == PRIVATE_MARK[0];
}

/* The id as clients know it. */
static inline const char *channel_plain_id(const struct channel_info *info)
{
    return info->id + channel_is_private(info);
}

/* A channel whose messages are read. */
struct channel_key {
    uint64_t number;
    uint64_t created_index;
    struct bytes id;
    /* For a member: as page_restrict(). What is before the floor counts as trimmed. */
    uint64_t floor;
    uint64_t end;
    bool reads_kept;  /* it also gets the trimmed messages that a hold keeps */
    bool reads_trash; /* otherwise a channel in the trash is as good as deleted */
};
/* `info` must outlive the key. */
static inline struct channel_key channel_key_of(const struct channel_info *info)
{
    return (struct channel_key){.number = info->number,
                                .created_index = info->created_index,
                                .id = bytes_of_text(info->id),
                                .floor = info->floor,
                                .end = info->is_member ? info->last_sequence + 1 : 0};
}

/* The same without a member's limits, for what all readers share. */
static inline struct channel_key channel_whole_key_of(const struct channel_info *info)
{
    return (struct channel_key){.number = info->number,
                                .created_index = info->created_index,
                                .id = bytes_of_text(info->id)};
}

/* The same for the server's own work, which goes on in the trash. */
static inline struct channel_key channel_kept_key_of(const struct channel_info *info)
{
    struct channel_key key = channel_whole_key_of(info);
    key.reads_trash = true;
    return key;
}

/* Not one in the trash. Errors: ERR_NOT_FOUND, ERR_CORRUPT, ERR_IO, ERR_NOMEM. */
int chat_find_channel(struct chat *chat, struct bytes id, struct channel_info *out);
/* A *kept* channel is any that is not deleted, also one in the trash. */
int chat_find_kept_channel(struct chat *chat, struct bytes id, struct channel_info *out);
/* Finds the earliest time that the channel's next message can get, also for a deleted channel.
 * Errors: as chat_find_channel(). */
int chat_find_channel_time(struct chat *chat, struct bytes id, int64_t *out);
/* Reads messages with sequence > after_sequence: at most `limit` (1 to PAGE_MESSAGES_MAX) and
 * PAGE_BYTES_MAX, but at least one if there is one. `*out` is a new reference to a page that all
 * readers at the same position with the same limit share. Errors: ERR_NOT_FOUND (the channel was
 * deleted since), ERR_TRIMMED (the next message was), ERR_CORRUPT (also: a message is missing),
 * ERR_IO, ERR_NOMEM. */
int chat_read_page(struct chat *chat, const struct channel_key *channel, uint64_t after_sequence,
                   size_t limit, struct message_page **out);
/* The same from the channel's oldest message on, whatever was trimmed. */
int chat_read_oldest_page(struct chat *chat, const struct channel_key *channel, size_t limit,
                          struct message_page **out);
/* Lists up to `limit` channels with id > after and the prefix, ascending. `out` has space for
 * `limit`. `has_more`: the list was cut by the limit. Private channels are listed only for a prefix
 * that starts with PRIVATE_MARK. */
int chat_list_channels(struct chat *chat, struct bytes after, struct bytes prefix, size_t limit,
                       struct channel_info *out, size_t *out_count, bool *has_more);
/* The same with those in the trash. */
int chat_list_kept_channels(struct chat *chat, struct bytes after, struct bytes prefix,
                            size_t limit, struct channel_info *out, size_t *out_count,
                            bool *has_more);
/* Appends the value to `out`. Errors: ERR_NOT_FOUND … */
int chat_get_value(struct chat *chat, struct bytes key, struct buf *out);
/* Walks the keys with the prefix in key order, starting after `after` (empty: at the first), over
 * at most `limit` values. `each` returns 0 to go on; else the walk ends and returns that. It is
 * called without any lock of ours held; the views are valid during the call. */
typedef int (*chat_value_fn)(void *context, struct bytes key, struct bytes value);
int chat_walk_values(struct chat *chat, struct bytes after, struct bytes prefix, size_t limit,
                     chat_value_fn each, void *context);

struct chat_stats {
    uint64_t overlay_bytes;
    uint64_t generations_flushed;
    uint64_t dedupe_hits;
    uint64_t messages_applied; /* since start */
    uint64_t tail_hits;        /* pages served from memory alone */
    uint64_t tail_misses;
};
void chat_get_stats(const struct chat *chat, struct chat_stats *out);
struct hub *chat_hub(struct chat *chat);

#endif
