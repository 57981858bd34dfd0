/* Files, as the log and the store hold them. A file is a record and its chunks, so everything that
 * protects the store protects files too. A file in S3 has an object instead of chunks; see
 * bucket.h. */
#ifndef RAFTOGRAM_CHAT_FILE_H
#define RAFTOGRAM_CHAT_FILE_H

#include "chat/accounts/account.h"
#include "store/message_files.h"

#ifndef FILE_CHUNK_BYTES /* the simulator has smaller bounds */
/* With LMDB's header and the checksum, a chunk fills 16 pages. */
#define FILE_CHUNK_BYTES (65536u - 64)
#define FILE_UNATTACHED_MAX 20     /* of one uploader */
#define FILE_UNATTACHED_MS 3600000 /* until a file that is not attached is removed */
#define FILE_SILENT_MS 7000        /* until an upload without a command is given up */
#define FILE_OPEN_MS 86400000      /* the same for one that can be continued */
#define FILE_SWEPT_MAX 64          /* files of one FILE_SWEEP, */
#define FILE_SWEPT_CHUNKS_MAX 256  /*   and the chunks that it removes */
#endif
#define FILE_ID_HEX_BYTES (2 * FILE_ID_BYTES)
#define FILE_CHANGE_BYTES_MAX 2048
#define FILE_TAG_BYTES 8          /* random: tells the objects of one file apart */
#define FILE_BUCKET_BYTES_MAX 320 /* of "BUCKET/PREFIX" */
#define FILE_OBJECT_BYTES (FILE_ID_BYTES + FILE_TAG_BYTES)

/* The numbers are stored. */
enum file_state {
    FILE_DISCARDED = 1, /* it counts no more; chunks are left */
    FILE_UPLOADING = 2,
    FILE_UNATTACHED = 3,
    FILE_ATTACHED = 4,
    /* By the scheduled message whose id is its `sequence`. It has no channel, and no expiry. */
    FILE_HELD = 5,
    /* By a legal hold, since its message is deleted or trimmed. It still counts toward the quota.
     */
    FILE_PRESERVED = 6,
};
#define FILE_STATES 4 /* those in which a file can become obsolete */

struct file {
    uint64_t state;
    struct bytes owner;      /* a subject key; all zero without logins */
    struct bytes uploader;   /* whose unattached files it counts among */
    struct bytes channel_id; /* as it is stored (conversation.h) */
    uint64_t life;           /* of the channel (records.h) */
    uint64_t sequence;       /* of its message; while it is unbound, its upload's attempt */
    uint64_t size_bytes;     /* what it takes of the quota */
    uint64_t stored_bytes;   /* of the chunks that have arrived */
    uint64_t chunk_count;    /* one more than the highest number */
    uint64_t changed_ms;
    struct bytes name;
    struct bytes content_type;
    struct bytes sha256; /* once it is complete; while it is open, file_hash_save() of its bytes */
    /* Without a tag, these three are zero. */
    struct bytes tag; /* of its object, which may not exist yet */
    /* The object is complete, and the file is read from it. Chunks are left over from a move, or
     * belong to one; they are the file's first ones. */
    uint64_t is_in_bucket;
    uint64_t put_ms;     /* when the object became complete */
    uint64_t resumption; /* the highest of its commands */
    /* These three only while it is open. */
    uint64_t length_bytes;   /* that it will have */
    uint64_t ordinal;        /* among its uploader's open uploads */
    uint64_t is_spooled;     /* its bytes are on one node, on their way to the bucket */
    uint64_t is_of_end_user; /* an end user has uploaded it */
    uint64_t duration_ms;    /* of a recording, as its uploader gave it */
};
RECORD_TYPE(file_record, struct file, const uint8_t id[FILE_ID_BYTES]);
/* FILE_CHUNK_BYTES, or fewer in the last one. */
RECORD_TYPE(file_chunk_record, struct bytes, const uint8_t id[FILE_ID_BYTES], uint64_t number);
/* Where the leader finds files to remove; see file_key_in_index(). */
RECORD_TYPE(file_index_record, struct bytes, uint64_t state, uint64_t life, uint64_t sequence,
            const uint8_t id[FILE_ID_BYTES]);
/* How many unattached files the uploader has. */
RECORD_TYPE(upload_count_record, struct bytes, struct bytes uploader);
/* The uploader's open uploads, the oldest first. */
RECORD_TYPE(open_upload_record, struct bytes, struct bytes uploader, uint64_t ordinal,
            const uint8_t id[FILE_ID_BYTES]);
/* True for an incomplete upload that a later request can continue. */
static inline bool file_is_open(const struct file *file)
{
    return file->state == FILE_UPLOADING && file->length_bytes > 0;
}
/* True if it counts toward its uploader's share. */
static inline bool file_is_in_share(const struct file *file)
{
    return file->state > FILE_DISCARDED && file->state != FILE_PRESERVED;
}
/* True for an upload without a channel. The message that attaches it gives it one. */
static inline bool file_is_unbound(const struct file *file)
{
    return file->state != FILE_DISCARDED && file->channel_id.size == 0;
}
/* For a complete file. */
struct message_file file_describe(const uint8_t id[FILE_ID_BYTES], const struct file *file);

/* What is left of a file's channel. All zero: it is deleted. */
struct file_home {
    uint64_t life;
    uint64_t first_sequence;
};
/* True if the file is to be removed. Then it stays so, unless an upload continues. */
bool file_is_obsolete(const struct file *file, struct file_home home, uint64_t now_ms);

/* Of all files that are not discarded. */
struct file_usage {
    uint64_t count;
    uint64_t bytes;
    uint64_t end_user_bytes; /* of those; at most half of the quota */
};
static inline uint64_t file_end_user_bytes(const struct file *file)
{
    return file->is_of_end_user != 0 ? file->size_bytes : 0;
}
/* Never removed. */
RECORD_TYPE(file_usage_record, struct file_usage, void);

/* ---- commands ---- */

/* The numbers are stored. Each may be applied twice, and chunks in any order.
 *
 * A beginning with the command's option `resumption` makes an open upload of the size `number`.
 * Each request that continues it has a higher resumption, and its first command ends the others.
 * The `number` of a FILE_WRITE is then an offset, which must be the end of what is stored. Its
 * payload stays within one chunk, its `sha256` replaces the file's, and the last byte completes the
 * file. For a spooled upload it has no payload, and `number` says how much the node holds. */
enum file_operation {
    FILE_BEGIN = 1, /* number: the size, if it is known; uploader, name, content_type */
    FILE_WRITE = 2, /* number: of the chunk in the payload; without one, the upload is only alive */
    FILE_FINISH = 3, /* number: the size; sha256 */
    FILE_ABORT = 4,
    FILE_SWEEP = 5, /* removes those of several files that are obsolete, or some of their chunks */
    /* The rest need the command's is_of_bucket. These three take the place of the first three: */
    FILE_BEGIN_OBJECT = 6,  /* as FILE_BEGIN, and bucket */
    FILE_NAME_OBJECT = 7,   /* before the PUT. number: the size; tag, bucket */
    FILE_FINISH_OBJECT = 8, /* as FILE_FINISH, and tag; the payload has the checksums */
    /* A complete file moves to the bucket, or into the store. */
    FILE_COPY_OUT = 9,         /* before the PUT. tag, bucket */
    FILE_MOVE_OUT = 10,        /* tag; the payload has the checksums. Each removes some chunks. */
    FILE_COPY_IN = 11,         /* number: of the chunk in the payload, which is the next one; tag */
    FILE_MOVE_IN = 12,         /* tag. Also gives up a move in the other direction. */
    FILE_OBJECTS_DELETED = 13, /* ids: FILE_OBJECT_BYTES each; bucket */
    /* For these two, ids: the token in the ownership marker, if any; tag: the next token, if any;
     * number: the milliseconds until the one after; bucket. */
    FILE_OWN_BUCKET = 14,
    FILE_CHECK_MARKER = 15,
};

static inline bool file_operation_begins(uint64_t operation)
{
    return operation == FILE_BEGIN || operation == FILE_BEGIN_OBJECT;
}

static inline bool file_operation_is_of_bucket(uint64_t operation)
{
    return operation >= FILE_BEGIN_OBJECT;
}

/* The value of a COMMAND_FILE. It starts with the quota (u64), which the leader overwrites. */
struct file_change {
    uint64_t quota_bytes;
    uint64_t operation;
    struct bytes ids; /* one, except in a FILE_SWEEP */
    uint64_t number;
    struct bytes uploader;
    struct bytes name;
    struct bytes content_type;
    struct bytes sha256;
    /* Only operations of the bucket have these. */
    struct bytes tag;
    struct bytes bucket; /* "BUCKET/PREFIX" in the sender's configuration */
};
void file_change_encode(const struct file_change *change, struct buf *out);
/* Also checks the fields. Errors: ERR_CORRUPT. */
[[nodiscard]] int file_change_decode(struct bytes data, struct file_change *out);
const char *file_change_name(const struct file_change *change);

/* 1 to FILE_TEXT_BYTES_MAX bytes of UTF-8 without control characters. */
bool file_is_name(struct bytes name);
/* 1 to FILE_TEXT_BYTES_MAX bytes of printable ASCII. */
bool file_is_content_type(struct bytes type);

/* The SHA-256 of a file's contents, piece by piece. */
struct file_hash;
/* The caller calls free(). */
struct file_hash *file_hash_create(void);
void file_hash_add(struct file_hash *hash, struct bytes data);
void file_hash_end(struct file_hash *hash, uint8_t out[FILE_HASH_BYTES]);
#define FILE_HASH_BLOCK_BYTES 64
/* Writes the state after the last whole block (FIPS 180-4, 6.2.2). */
void file_hash_save(const struct file_hash *hash, uint8_t out[FILE_HASH_BYTES]);
/* Continues a new hash from a saved state, which covers so many blocks. */
void file_hash_restore(struct file_hash *hash, const uint8_t saved[FILE_HASH_BYTES],
                       uint64_t block_count);

/* ---- keys ---- */

/* The life and the sequence in it are 0 unless the file is attached. */
struct record_key file_key_in_index(const uint8_t id[FILE_ID_BYTES], const struct file *file);
/* What the keys of all chunks begin with. */
struct record_key file_key_of_chunks(void);

#endif
