/* The commands and records that import another chat system's channels and messages. An import may
 * be repeated, so the cluster must recognize what it already has. The importer names each thing by
 * a *source key*, and a *source* is the SHA-256 of that key.
 *
 * An imported message or reaction needs no record, because its client id identifies it
 * (store/message.h). A message's id is the byte 0xff and a hash of its key. That is not UTF-8, so
 * no sender can choose it. A reaction's id is derived from its message's id, its author and its
 * emoji, and outlives a DELETE. */
#ifndef RAFTOGRAM_CHAT_IMPORT_H
#define RAFTOGRAM_CHAT_IMPORT_H

#include "chat/channels/conversation.h"
#include "store/store.h"

#define IMPORT_KEY_BYTES_MAX 1024
#define IMPORT_MEMBERS_MAX 250 /* these three are of one command */
#define IMPORT_MESSAGES_MAX 250
#define IMPORT_REACTIONS_MAX 500
#define IMPORT_BATCH_BYTES_MAX (1u << 20) /* of a request */
#define IMPORT_PAYLOAD_BYTES_MAX (512u << 10)
#define IMPORT_CHANGE_BYTES_MAX 16384

void import_hash_source(struct bytes source_key, uint8_t out[ACCOUNT_HASH_BYTES]);

/* The client id of an imported message or reaction. */
struct import_id {
    uint8_t bytes[16];
};
struct import_id import_id_of_message(struct bytes source_key);
struct import_id import_id_of_reaction(struct bytes message_id, struct bytes author_id,
                                       struct bytes emoji);
static inline struct bytes import_id_bytes(const struct import_id *id)
{
    return (struct bytes){id->bytes, sizeof(id->bytes)};
}

/* UTF-8 without NUL, of at most `size_max` bytes. */
bool import_is_text(struct bytes text, size_t size_max);
bool import_is_reaction(struct bytes author_id, struct bytes emoji);

/* ---- records (import_records.c) ---- */

struct import_binding {
    struct bytes stored_id;
    uint64_t life;
};
RECORD_TYPE(import_binding_record, struct import_binding, struct bytes source);

/* The numbers are stored. */
enum import_state_flag {
    IMPORT_HAS_CREATED = 1 << 0,
    IMPORT_HAS_SET_TOPIC = 1 << 1,
    IMPORT_HAS_ARCHIVED = 1 << 2,
    IMPORT_EXPECTS_HISTORY = 1 << 3,
};

/* A channel that takes imported messages. */
struct import_state {
    struct bytes source; /* the latest one; empty: the channel takes none */
    uint64_t flags;
    uint64_t base_sequence; /* the channel's last one when the source came */
    uint64_t entry_count;   /* messages and reactions that were imported since */
};
RECORD_TYPE(import_state_record, struct import_state, uint64_t life);
/* How far the import of a private channel has come. Its messages do not show this, because one that
 * is imported late gets another time. */
struct import_progress {
    uint64_t newest_ms; /* the source's time of the newest imported message */
};
RECORD_TYPE(import_progress_record, struct import_progress, uint64_t life);
/* An import has listed this member of a private channel. The value says who added them last. */
#define IMPORT_ADDED_UNKNOWN "1" /* before COMMAND_SAFE_FORMAT */
#define IMPORT_ADDED_BY_IMPORT "i"
#define IMPORT_ADDED_HERE "h"
RECORD_TYPE(imported_member_record, struct bytes, uint64_t life,
            const uint8_t subject[ACCOUNT_KEY_BYTES]);
/* An import has pinned the message. */
RECORD_TYPE(imported_pin_record, struct bytes, uint64_t life, uint64_t sequence);

/* Returns the stored form of a channel's id. No import makes a public channel whose id could be
 * that of a private one. */
struct bytes import_stored_id(struct bytes channel_id, struct private_id *memory);

/* ---- the value of a COMMAND_IMPORT_CHANNEL ---- */

/* The numbers are stored, and are those of proto/. */
enum import_kind { IMPORT_PUBLIC, IMPORT_PRIVATE, IMPORT_DIRECT };
/* In place of a kind, from COMMAND_SAFE_FORMAT on: removes `members` from the source's private
 * channel. */
#define IMPORT_REMOVAL 3

struct import_channel {
    struct bytes source;
    uint64_t kind;
    struct bytes topic;
    struct bytes members; /* a list of ids, each once; sorted for a direct channel */
    uint64_t is_archived;
    uint64_t oldest_ms; /* 0: no history follows */
    uint64_t message_count;
    uint64_t message_bytes;
};
void import_channel_encode(const struct import_channel *change, struct buf *out);
/* Also checks the fields. Errors: ERR_CORRUPT. */
[[nodiscard]] int import_channel_decode(struct bytes data, struct import_channel *out);

/* Why an import skips a channel. The numbers are part of the result's hash, so they never
 * change. */
enum import_skip {
    IMPORT_SKIPS_NOTHING,
    IMPORT_SKIPS_DELETED,
    IMPORT_SKIPS_TRASHED,
    IMPORT_SKIPS_MADE_PRIVATE
};

/* The `items` of the command's result. The result's sequence counts the refused members. */
struct import_channel_result {
    uint8_t kind;
    uint8_t skip; /* enum import_skip */
};

/* ---- the payload of a COMMAND_IMPORT_MESSAGES ---- */

/* The numbers are those of proto/. */
enum import_outcome {
    IMPORT_STORED = 1,
    IMPORT_EXISTS = 2,
    IMPORT_INVALID = 3,
    IMPORT_TOO_LARGE = 4,
    IMPORT_AUTHOR_ERASED = 5,
    IMPORT_FILE_NOT_FOUND = 6,
};

enum import_message_flag { IMPORT_IN_CHANNEL = 1 << 0, IMPORT_PINNED = 1 << 1 };

struct import_message {
    uint64_t refusal; /* IMPORT_INVALID or IMPORT_TOO_LARGE: it has only its file_ids */
    struct bytes id;  /* a struct import_id */
    struct bytes parent_id;
    struct bytes author_id;
    uint64_t time_ms;
    uint64_t flags;
    struct bytes payload;
    struct bytes mentions;      /* one entry (attention/mention_list.h) */
    struct bytes file_ids;      /* FILE_ID_BYTES each */
    struct bytes reactions;     /* a list: each author, then the emoji */
    struct bytes metadata;      /* metadata/metadata.h; not encoded if it and the next are empty */
    struct bytes link_previews; /* link_previews/cards.h; not encoded if it is empty */
};
bool import_message_is_valid(const struct import_message *message);
void import_message_add(struct buf *batch, const struct import_message *message);
/* Takes the next one from the front. Returns false at the end, and if it is malformed. */
bool import_message_next(struct bytes *batch, struct import_message *out);
/* `may_have_metadata` is the option has_metadata of its command. */
bool import_batch_is_valid(struct bytes batch, bool may_have_metadata);
/* Estimates how many rows of the store the batch adds. */
size_t import_batch_rows(struct bytes batch);

/* The `items` of the command's result: one for each message. */
struct import_result {
    uint8_t outcome;
    uint8_t is_orphan;
    uint8_t is_late;
    uint8_t is_pin_refused;
    uint8_t refused_reaction_count[2]; /* little-endian */
};

#endif
