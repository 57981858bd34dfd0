/* How the rows of the LMDB store are encoded: compact, checksummed, decoded within bounds.
 *
 * database  key                                body
 * meta      a name                             see lmdb_meta.c
 * channels  channel id                         number, last sequence, last timestamp, name's size,
 *                                              name, numbered fields
 * deleted   channel id                         the same, of a deleted channel
 * messages  position: 1, 2, 3 in the order     channel number, sequence, timestamp, author size,
 *           in which they were committed       client id size, data
 * values    key                                value
 * records   key                                value: keys that begin with a 0 byte
 * runs      channel number                     items (duplicates): first sequence, position
 * recent    channel number, item               (empty)
 *           0, and more                        tables of client ids: see ids/tables.h
 * ids       channel number                     items (duplicates): client id's digest, sequence
 * sums      channel number, sequence           total bytes, timestamp
 * garbage   channel number                     numbered fields: what lmdb_sweep.c has to remove
 *
 * Messages stand in the order of their commits, and within a commit by channel: so pages are
 * written once and full, however many channels there are. A run is a row for each stretch of
 * neighbours of one channel, and says where it begins. Positions differ between nodes; all else of
 * channels, deleted, values and records is the same on all nodes at the same log index.
 * `recent` holds client ids that have not moved to `ids` yet (lmdb_commit.c).
 *
 * A value is its checksum (4 bytes) and its body; the checksum covers database, key and body.
 * Integers in keys and bodies are ordered (fields.h). An item is big-endian, and in `runs` and
 * `ids` it has a checksum.
 *
 * A message that is more than a plain one adds ROW_MESSAGE_HAS_FIELDS to its author's size; then
 * the size of its numbered fields and the fields stand before the data. New fields get new numbers.
 * A row with a number that a program does not know is ERR_VERSION: it is never read without what it
 * says.
 */
#ifndef RAFTOGRAM_STORE_ROW_H
#define RAFTOGRAM_STORE_ROW_H

#include "store/fields.h"
#include "store/store.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The numbers are in the checksums, and in the order of the totals in the meta row. */
enum row_database {
    ROW_META,
    ROW_CHANNELS,
    ROW_MESSAGES,
    ROW_VALUES,
    ROW_RECENT,
    ROW_RUNS,
    ROW_IDS,
    ROW_DELETED,
    ROW_RECORDS,
    ROW_SUMS,
    ROW_GARBAGE,
    ROW_DATABASES,
};

#define ROW_KEY_BYTES_MAX 511 /* LMDB's */
#define ROW_CHECKSUM_BYTES 4
#define ROW_POSITION_MAX ((UINT64_C(1) << 48) - 1)
#define ROW_RUN_BYTES 14                                         /* first sequence, position */
#define ROW_ID_BYTES (CLIENT_ID_DIGEST_BYTES + 6)                /* digest, sequence */
#define ROW_SEALED_BYTES_MAX (ROW_ID_BYTES + ROW_CHECKSUM_BYTES) /* an item in `runs` or `ids` */
#define ROW_SMALL_KEY_BYTES_MAX (FIELDS_INTEGER_BYTES_MAX + ROW_ID_BYTES)
#define ROW_MESSAGE_HAS_FIELDS 1024u
#define ROW_CHANNEL_FIELDS_MAX 56
#define ROW_CHANNEL_BODY_BYTES_MAX                         \
    (4 * FIELDS_INTEGER_BYTES_MAX + STORE_NAME_BYTES_MAX + \
     ROW_CHANNEL_FIELDS_MAX * FIELDS_FIELD_BYTES_MAX)

/* A position or a channel number, alone or with more behind it. */
struct row_key {
    size_t size;
    uint8_t data[ROW_SMALL_KEY_BYTES_MAX];
};

static inline struct bytes row_key_bytes(const struct row_key *key)
{
    return (struct bytes){.data = key->data, .size = key->size};
}

/* 64 bits over database, key and body: its low half is the row's checksum, and the sum of all is
 * what the meta row and the scrub compare. */
uint64_t row_hash(enum row_database database, struct bytes key, struct bytes body);
/* Checks the checksum at the front of `value`; `body` is a view of the rest. Errors: ERR_CORRUPT.
 */
int row_open(enum row_database database, struct bytes key, struct bytes value, struct bytes *body,
             uint64_t *hash);
/* Writes the checksum in front of a body that is in place already. Returns the row's hash. */
uint64_t row_seal(enum row_database database, struct bytes key, uint8_t *value, size_t size);

/* ---- channels ---- */

/* `body` has ROW_CHANNEL_BODY_BYTES_MAX. Returns the size. */
size_t row_channel_encode(const struct store_channel *channel, uint8_t *body);
/* `id` and the name are views. Errors: ERR_CORRUPT, ERR_VERSION. */
int row_channel_decode(struct bytes id, struct bytes body, struct store_channel *out);
/* A row of format 1: number, last sequence, last timestamp, name. Errors: ERR_CORRUPT. */
int row_channel_decode_old(struct bytes id, struct bytes body, struct store_channel *out);

/* ---- messages ---- */

/* The key of a position or a channel number. */
struct row_key row_number_key(uint64_t number);
size_t row_message_body_size(uint64_t channel_number, const struct message *message);
void row_message_encode(uint64_t channel_number, const struct message *message, uint8_t *body);

/* The fields of a message's row, as views into it. */
struct row_message {
    uint64_t channel_number;
    uint64_t sequence;
    int64_t timestamp_ms;
    struct bytes author_id;
    struct bytes client_id;
    struct bytes payload;
    struct bytes files;
    struct bytes sender_id;
    struct bytes mentions;
    struct bytes extras;
    uint64_t target_sequence;
    uint64_t thread_sequence;
    uint32_t erased_bytes;
    uint8_t attention; /* message_attention() */
    uint8_t kind;
    bool is_deleted;
    bool is_rewritten;
    bool is_id_of_author;
    bool is_from_hook;
};
/* Errors: ERR_CORRUPT, ERR_VERSION. */
int row_message_decode(struct bytes body, struct row_message *out);
/* Makes a message of it, with one reference. NULL: out of memory. */
struct message *row_message_create(const struct row_message *row);
/* As message_stored_bytes(). */
uint64_t row_message_stored_bytes(const struct row_message *row);

/* ---- items: of runs and of client ids ---- */

struct row_run {
    uint64_t channel_number;
    uint64_t sequence; /* of its first message */
    uint64_t position; /* of that message */
};

/* Size of the database's items, without the checksum; 0 if it has none. */
size_t row_item_size(enum row_database database);
/* Keys of a channel number and an item. The checksum of a sealed item covers the same bytes, so
 * that a client id keeps its checksum when it moves from `recent` to `ids`. */
struct row_key row_run_key(const struct row_run *run);
struct row_key row_id_key(const struct store_client_id *id);
/* Errors: ERR_CORRUPT. */
int row_run_decode(struct bytes key, struct row_run *out);
int row_id_decode(struct bytes key, struct store_client_id *out);
/* The second half of such a key, with a checksum. `out` has ROW_SEALED_BYTES_MAX. Returns the row's
 * hash. */
uint64_t row_item_seal(enum row_database database, const struct row_key *key, uint8_t *out);
/* The whole key from a channel number's key and a sealed item, both checked. Errors: ERR_CORRUPT.
 */
int row_item_open(enum row_database database, struct bytes channel, struct bytes sealed,
                  struct row_key *out, uint64_t *hash);

/* ---- sums and garbage ---- */

#define ROW_SUM_BODY_BYTES_MAX (2 * FIELDS_INTEGER_BYTES_MAX)

struct row_key row_sum_key(uint64_t channel_number, uint64_t sequence);
size_t row_sum_encode(const struct store_sum *sum, uint8_t *body);
/* Errors: ERR_CORRUPT. */
int row_sum_decode(struct bytes key, struct bytes body, struct store_sum *out);

/* What trimming has left of a channel. */
struct row_garbage {
    uint64_t messages_to;   /* messages up to this sequence can go; 0: none */
    uint64_t ids_to;        /* client ids of messages up to this sequence can go */
    uint64_t ids_swept;     /* those of messages up to this one are gone */
    uint64_t last_sequence; /* of the channel, when the row was written */
};
#define ROW_GARBAGE_BODY_BYTES_MAX (4 * FIELDS_FIELD_BYTES_MAX)
size_t row_garbage_encode(const struct row_garbage *garbage, uint8_t *body);
/* Errors: ERR_CORRUPT. */
int row_garbage_decode(struct bytes body, struct row_garbage *out);

#endif
