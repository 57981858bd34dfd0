/* The records that track files in S3, so that no object is leaked or deleted while it is in use.
 *
 * An object is named by its file's id and a random tag. That name is in the file's record before
 * the object is written, and later moves to the list of removed objects. So the state refers to
 * every object at all times.
 *
 * Each attempt to write an object has a new tag, and apply refuses a name that is in the list. So
 * even a deposed leader may safely delete a listed object. Apply also refuses a command for a
 * bucket of another name, but cannot tell two S3 stores with the same bucket name apart. */
#ifndef RAFTOGRAM_CHAT_BUCKET_H
#define RAFTOGRAM_CHAT_BUCKET_H

#include "chat/files/file.h"

#define FILE_SUM_BYTES 8
#define FILE_OBJECT_KEY_BYTES (2 * FILE_OBJECT_BYTES + 1)
#define FILE_DELETED_MAX 32 /* objects of one FILE_OBJECTS_DELETED */
/* A delayed PUT can still create its object, even after a retry has succeeded. It is assumed not to
 * arrive later than this. */
#define FILE_LATE_PUT_MS (UINT64_C(24) * 3600 * 1000)
#define FILE_DELETE_AGAIN_MS_MIN 1000
/* Removed objects stay in the bucket for a while. A person cannot store new ones while
 * FILE_KEPT_MAX of theirs are kept, or FILE_KEPT_SHARES times their share in bytes. One share would
 * be too low, because others can remove a person's files too. */
#define FILE_KEPT_MAX 100000
#define FILE_KEPT_SHARES 4
/* A delayed PUT of the ownership marker (services/files/marker.h) brings back an earlier token, so
 * this many recent tokens are accepted. */
#define FILE_TOKENS_MAX 64

struct file_bucket {
    struct bytes name;      /* "BUCKET/PREFIX" */
    struct bytes owner;     /* the id of the cluster that may delete objects; may be empty */
    uint64_t object_count;  /* that a file or the list names */
    uint64_t waiting_count; /* in the list, and never deleted */
    uint64_t file_count;    /* that are read from the bucket */
    uint64_t bytes;
    struct bytes tokens;       /* of the ownership marker, FILE_TAG_BYTES each; the newest first */
    uint64_t marked_ms;        /* when the newest was logged */
    uint64_t mark_interval_ms; /* after which the next one is due */
};
RECORD_TYPE(bucket_record, struct file_bucket, void);
/* Adds a file to the counts, or takes it out if `sign` is -1. */
void file_bucket_count(struct file_bucket *bucket, const struct file *file, int sign);

/* An object that no file needs any more, and that the leader is to delete. Times are log time. */
struct removed_object {
    uint64_t removed_ms;
    uint64_t deleted_ms;  /* the last time; 0: never */
    uint64_t is_complete; /* no PUT of it can arrive any more */
    struct bytes owner;   /* whose kept_objects count it; empty once it was deleted */
    uint64_t size_bytes;
};
RECORD_TYPE(removed_object_record, struct removed_object, const uint8_t object[FILE_OBJECT_BYTES]);
/* Returns when to delete the object. If a delayed PUT may still create it, it is deleted again
 * whenever its age has doubled. */
uint64_t removed_object_due_ms(const struct removed_object *object, uint64_t keep_ms);

/* Counts one owner's removed objects that have not been deleted yet. The record is removed with the
 * last of them. */
struct kept_objects {
    uint64_t count;
    uint64_t bytes;
    uint64_t removed_ms; /* of the newest */
};
RECORD_TYPE(kept_objects_record, struct kept_objects, struct bytes owner);
/* Adds an object, or takes it out if `sign` is -1. */
void kept_objects_count(struct kept_objects *kept, const struct removed_object *object, int sign);
/* `share_bytes` is 0 if the owner has none. */
bool kept_objects_are_full(const struct kept_objects *kept, const uint8_t owner[ACCOUNT_KEY_BYTES],
                           uint64_t share_bytes, uint64_t quota_bytes);

struct file_object {
    uint8_t bytes[FILE_OBJECT_BYTES];
};
struct file_object file_object_of(const uint8_t id[FILE_ID_BYTES], struct bytes tag);
/* Its key in the bucket, after the prefix: "ID-TAG" in hex. */
void file_object_write_key(const struct file_object *object, char out[FILE_OBJECT_KEY_BYTES + 1]);

/* Checksums of a file's chunks. The file's SHA-256 can be checked only at the end of a whole
 * download, but with these no wrong byte is sent, even of a range. They detect accidents, not
 * forgeries. */
uint64_t file_count_chunks(uint64_t size_bytes);
size_t file_chunk_size(uint64_t size_bytes, uint64_t number);
void file_sums_add(struct buf *sums, struct bytes chunk);
bool file_sums_match(struct bytes sums, uint64_t number, struct bytes chunk);

/* FILE_SUM_BYTES for each chunk of a file that is in the bucket. */
RECORD_TYPE(file_sums_record, struct bytes, const uint8_t id[FILE_ID_BYTES]);

#endif
