/* The durable state behind the overlay, as a vtable: LMDB (lmdb.h) or memory
 * (tests/lib/store_memory.h). Rows that are stored for long carry checksums.
 *
 * Threads: commits come from one thread only (the store thread). A read transaction is used by
 * one thread at a time; many may be open. Views that a read returns are valid until the next
 * call on the same read transaction.
 *
 * Errors of reads: ERR_NOT_FOUND, ERR_CORRUPT (a wrong checksum, or a required row is missing),
 * ERR_NOMEM, ERR_IO. read_begin() also returns ERR_FULL if too many reads are open. */
#ifndef RAFTOGRAM_STORE_STORE_H
#define RAFTOGRAM_STORE_STORE_H

#include "base/buf.h"
#include "base/cluster.h"
#include "store/client_id.h"
#include "store/message.h"

#include <stdbool.h>
#include <stdint.h>

#define STORE_ID_BYTES_MAX 256             /* of a channel, an author, a message; of a key */
#define STORE_NAME_BYTES_MAX 1024          /* of a channel */
#define STORE_PAYLOAD_BYTES_MAX (3u << 20) /* of a message; of a key's value */
#define STORE_CONFIG_BYTES_MAX 6144

/* Tells a node whether its files may hold deleted data (chat/deletions.h). All zero: they do not.
 */
struct store_deletions {
    uint64_t first_ms;      /* the time of the first entry that destroyed something */
    uint64_t last_index;    /* the last such entry */
    uint64_t account_index; /* the last entry that ended the erasure of an account */
};

/* The state as of one log index. All zero in a new store. */
struct store_meta {
    uint64_t applied_index;
    uint64_t applied_term;
    uint64_t result_hash; /* rolling hash over all applied results: the same on every node */
    /* Rolling hash over everything that entries after content_from have written: the same on all
     * nodes that started at content_from. */
    uint64_t content_hash;
    uint64_t content_from;
    uint8_t cluster_id[CLUSTER_ID_BYTES];
    struct client_id_secret secret; /* set by the first entry */
    uint64_t channel_count;
    uint64_t message_count;
    uint64_t value_count;
    struct store_deletions deletions;
    /* The newest format of an applied command; 0 or too low if an older release has applied it. */
    uint32_t command_format;
    uint32_t config_size; /* membership as the driver encoded it: opaque here */
    uint8_t config[STORE_CONFIG_BYTES_MAX];
};

/* What a channel keeps. 0: no limit. */
struct store_retention {
    uint64_t max_messages;
    uint64_t max_bytes;
    uint64_t max_age_ms;
    uint64_t dedupe_window_ms;
    uint64_t expire_newest; /* 1: max_age_ms removes the newest message too */
};

/* Client ids of messages up to `sequence` came in by `timestamp_ms`. */
struct store_mark {
    uint64_t sequence;
    int64_t timestamp_ms;
};

#define STORE_MARKS_MAX 18

/* What changes during the life of a channel: the same on all nodes at the same index. */
struct store_channel_state {
    uint64_t last_sequence; /* 0: it never had a message */
    int64_t last_timestamp_ms;
    uint64_t trimmed_sequence;  /* readers get no message up to it; 0: they get all */
    int64_t first_timestamp_ms; /* of the oldest message that is left; 0: none is */
    uint64_t total_bytes;       /* payloads, authors and client ids that it ever had */
    uint64_t trimmed_bytes;     /* of those, what is gone */
    /* The newest so many of the trimmed messages are still stored, for a legal hold. */
    uint64_t kept_count;
    uint64_t kept_bytes;    /* their part of trimmed_bytes */
    uint64_t history_hash;  /* sum of the hashes of all messages that it ever had */
    uint64_t created_index; /* log index that created it, the last time; 0: `number` */
    struct store_retention retention;
    /* Client ids of messages up to it are forgotten, once the messages are gone too. */
    uint64_t forgotten_sequence;
    uint32_t mark_count;
    bool is_deleted;                          /* only its sequences are remembered */
    bool is_trashed;                          /* all of it is kept, but no client can reach it */
    struct store_mark marks[STORE_MARKS_MAX]; /* ascending; with a dedupe_window_ms */
};

/* Returns the last sequence whose message the store no longer has to keep. */
static inline uint64_t store_gone_sequence(const struct store_channel_state *state)
{
    return state->trimmed_sequence - state->kept_count;
}

struct store_channel {
    uint64_t number; /* the log index that first created it; orders messages in the store */
    struct bytes id;
    struct bytes name;
    struct store_channel_state state;
};

struct store_message {
    uint64_t channel_number;
    struct message *message;
    struct client_id_digest client_id; /* if the message has a client id */
};

/* How many bytes a channel had, at every STORE_SUM_MESSAGES-th message: a trim of many messages
 * need not read them all. */
#define STORE_SUM_MESSAGES 1024
struct store_sum {
    uint64_t channel_number;
    uint64_t sequence; /* a multiple of STORE_SUM_MESSAGES */
    uint64_t total_bytes;
    int64_t timestamp_ms; /* of that message */
};

/* What a trim has to know of a message. */
struct store_extent {
    uint64_t bytes; /* what it counts in its channel's total_bytes */
    int64_t timestamp_ms;
};

struct store_client_id {
    uint64_t channel_number;
    struct client_id_digest digest;
    uint64_t sequence;
};

/* Where a walk over client ids goes on. Zeroed: at the beginning. */
struct store_id_place {
    bool has_passed_tables;
    bool has_passed_recent;
    uint64_t table; /* ids/tables.h */
    struct store_client_id next;
};
typedef void (*store_id_fn)(void *context, const struct store_client_id *id);

/* Keys that begin with a 0 byte are *records*: the state machine's own. They are no values for
 * clients: value_count leaves them out, and seek_value() too, unless `from` begins with one. */
struct store_value {
    struct bytes key;
    struct bytes value;
    bool is_deleted;
};

static inline bool store_is_record(struct bytes key)
{
    return key.size > 0 && *(const uint8_t *)key.data == 0;
}

/* One generation of changes. Arrays are sorted: channels by id, messages and sums by (channel
 * number, sequence), values by key (bytewise). Messages that were trimmed since are left out, but
 * their client ids are not: see `client_ids`. */
struct store_batch {
    const struct store_channel *channels; /* new or changed, whole rows */
    size_t channel_count;
    const struct store_message *messages; /* new */
    size_t message_count;
    const struct store_message *erased; /* of earlier batches: to be stored without payloads */
    size_t erased_count;
    const struct store_client_id *client_ids; /* of messages trimmed since; in any order */
    size_t client_id_count;
    const struct store_sum *sums; /* new */
    size_t sum_count;
    const struct store_value *values; /* new, changed or deleted */
    size_t value_count;
    const struct store_meta *meta; /* with the counts after the batch */
};

struct store_stats {
    uint64_t bytes_used;
    uint64_t bytes_max;
    uint64_t bytes_free; /* of bytes_used: pages that hold nothing */
    uint64_t commits;
};

struct store;
struct store_read;

struct store_ops {
    void (*close)(struct store *store);
    int (*read_begin)(struct store *store, struct store_read **out);
    void (*read_end)(struct store_read *read);
    int (*read_meta)(struct store_read *read, struct store_meta *out);
    /* Also a deleted one (is_deleted). */
    int (*get_channel)(struct store_read *read, struct bytes id, struct store_channel *out);
    /* The first channel with an id >= `from`, or > `from` when is_exclusive; no deleted one. */
    int (*seek_channel)(struct store_read *read, struct bytes from, bool is_exclusive,
                        struct store_channel *out);
    /* The message with the sequence after `after_sequence` (sequences have no gaps); a new
     * reference. Only for sequences after store_gone_sequence(): of those before, some may be left.
     */
    int (*next_message)(struct store_read *read, uint64_t channel_number, uint64_t after_sequence,
                        struct message **out);
    /* The same message's extent. */
    int (*next_extent)(struct store_read *read, uint64_t channel_number, uint64_t after_sequence,
                       struct store_extent *out);
    int (*get_sum)(struct store_read *read, uint64_t channel_number, uint64_t sequence,
                   struct store_sum *out);
    /* The sequence of the channel's newest message with this client id; the message may be gone. A
     * forgotten id may still be found. */
    int (*get_client_id)(struct store_read *read, uint64_t channel_number,
                         const struct client_id_digest *digest, uint64_t *out_sequence);
    /* How many client ids the store has, forgotten ones included. */
    uint64_t (*count_client_ids)(struct store_read *read);
    /* Calls `each` for up to about `rows_max` client ids from `place` on, in any order. Each step
     * may have a read of its own: of the ids that are there from the beginning of a walk to its end
     * none is missed. `is_done`: the walk is at its end. */
    int (*walk_client_ids)(struct store_read *read, struct store_id_place *place, uint64_t rows_max,
                           store_id_fn each, void *context, bool *is_done);
    int (*get_value)(struct store_read *read, struct bytes key, struct bytes *out);
    int (*seek_value)(struct store_read *read, struct bytes from, bool is_exclusive,
                      struct bytes *out_key, struct bytes *out_value);
    /* All or nothing; durable on return. Errors: ERR_NO_SPACE (disk or map full) and ERR_NOMEM:
     * nothing changed, try again later. ERR_CORRUPT: nothing changed, and a retry fails too.
     * ERR_IO: the process must end. */
    int (*commit)(struct store *store, const struct store_batch *batch);
    /* Removes up to about `rows_max` rows that trimmed messages and forgotten client ids have left,
     * in a durable transaction of its own. `is_done`: no such row is left. commit() removes some
     * too. The thread that commits. Errors: as commit(). */
    int (*sweep)(struct store *store, uint64_t rows_max, bool *is_done);
    void (*get_stats)(struct store *store, struct store_stats *out);
};

struct store {
    const struct store_ops *ops;
};

/* Where a store's file is, and what is known about it. */
struct store_place {
    const char *dir;   /* created if absent */
    const char *home;  /* where the file will be renamed to: marks are left there, and messages name
                          it; created if absent; NULL: `dir` */
    bool is_untrusted; /* a received file: all of it is checked before it is used */
    bool is_read_only; /* an existing file that gets no commits: only its own size is mapped */
};

/* Lets the owner of a store take part in its conversion from an older format. */
struct store_conversion_hooks {
    /* Called many times a second. True ends the conversion with ERR_CLOSED. */
    bool (*is_cancelled)(void *context);
    /* Called when the new store is complete and durable, before it replaces the old one. An error
     * ends the conversion. May be NULL. */
    int (*before_replace)(void *context);
    void *context;
};

/* Takes a copy as a stream, piece by piece. */
struct store_sink {
    /* Returns 0 to go on; an error ends the copy, which returns it. */
    int (*write)(void *context, struct bytes data);
    void *context;
};

/* A kind of store: LMDB (store_lmdb_kind_init()), or the simulator's. Chosen once, by the program.
 * Any thread, except where a function says otherwise. */
struct store_kind {
    /* Prepares the node's own store in `dir`, once, before any open(): fits the size limit to the
     * address space, and converts an older format. An error leaves the old store as it was. NULL:
     * this kind needs neither. Errors: those of open(), ERR_CLOSED, the hooks'. ERR_CORRUPT is for
     * damage that a conversion finds; open() reports all other damage. */
    int (*prepare)(struct store_kind *kind, const char *dir,
                   const struct store_conversion_hooks *hooks, char *error, size_t error_size);
    /* Converts an older format too, unless the place is read-only; cancel_copies() ends that.
     * Errors: ERR_VERSION, ERR_CORRUPT, ERR_IO, ERR_ACCESS, ERR_NO_SPACE, ERR_NOMEM. `error` gets
     * one line that names the file and the reason. */
    int (*open)(struct store_kind *kind, const struct store_place *place, struct store **out,
                char *error, size_t error_size);
    /* Makes a durable copy at `path` of the newest commit, or of a newer one. Commits go on
     * meanwhile. After an error there is no file.
     * Errors: ERR_NO_SPACE, ERR_IO, ERR_CLOSED (cancelled). */
    int (*copy)(struct store_kind *kind, struct store *store, const char *path);
    /* Streams a copy of the newest commit, as it would be in a file. Commits go on meanwhile, but
     * no page that they free is used again until the copy ends: is_compact leaves unused pages out,
     * and takes longer. NULL: this kind cannot. Errors: ERR_IO, ERR_NOMEM, the sink's. */
    int (*stream)(struct store_kind *kind, struct store *store, bool is_compact,
                  const struct store_sink *sink);
    /* Returns the hash of the contents as of the last commit: the same on all nodes that hold the
     * same. The thread that commits. NULL: this kind cannot. */
    uint64_t (*hash_state)(const struct store *store);
    /* Soon ends the copy that is being made, and every later one: before the program ends. */
    void (*cancel_copies)(struct store_kind *kind);
    /* Verifies up to `rows_max` rows from where the last call stopped; `is_done`: a pass over all
     * rows is complete. One thread a store: the one that commits, or the only user.
     * Errors: ERR_CORRUPT, ERR_IO. */
    int (*scrub)(struct store *store, uint64_t rows_max, bool *is_done);
    /* Marks the store as possibly damaged: the next open checks all of it. */
    void (*mark_suspect)(struct store *store);
    /* Marks contents that differ from those of the other nodes: the next open is ERR_CORRUPT.
     * Errors: ERR_IO, ERR_NO_SPACE. */
    int (*mark_outvoted)(struct store *store);
};

#endif
