/* An upload inside dispatch. Its owner fills chunks (upload.c). The `uploads` thread hashes them
 * and makes a unary call of each command (uploads.c): FILE_BEGIN, the chunks, and FILE_FINISH when
 * all are acknowledged. It repeats a command whose outcome is unknown.
 *
 * With files.s3, the `spool` thread takes the chunks instead (upload_objects.c), and the commands
 * are FILE_BEGIN_OBJECT, FILE_NAME_OBJECT before the PUT, and FILE_FINISH_OBJECT after it.
 *
 * Each request for an upload that can be continued is an upload of its own here
 * (upload_resume.c). */
#ifndef RAFTOGRAM_SERVICES_UPLOAD_H
#define RAFTOGRAM_SERVICES_UPLOAD_H

#include "dispatch/handler.h"
#include "dispatch/subscriptions/file_rows.h"
#include "services/files/bucket.h"
#include "services/files/files.h"
#include "services/files/spool.h"
#include "services/files/upload_pace.h"

#define UPLOADS_MAX 1024      /* of one node; as many again may have been evicted, and wind up */
#define UPLOAD_QUEUE_CHUNKS 3 /* of one upload, before they enter the window */
#define UPLOAD_ALIVE_NS (2 * NS_PER_S)    /* well within FILE_SILENT_MS */
#define UPLOAD_PATIENCE_NS (6 * NS_PER_S) /* with one command */
#define UPLOAD_RETRY_NS (5 * NS_PER_MS)
#define UPLOAD_CLOSE_NS (1 * NS_PER_S) /* for dispatch_close_uploads() */
#define UPLOAD_KEYS_MAX 4096
/* A request waits so long for a running one of the same upload to store what it has received. */
#define UPLOAD_SETTLE_NS (250 * NS_PER_MS)
/* In place of an operation: a read of the upload's record, after a barrier. */
#define UPLOAD_LOOK_UP 0
/* An upload proposes no sweep. This step frees the spool of a parked one whose record has gone. */
#define UPLOAD_SWEEP_SPOOL FILE_SWEEP

/* The attempts with one key. */
struct keyed_upload {
    uint64_t key;
    uint8_t newest_id[FILE_ID_BYTES]; /* the others give way to it */
    uint8_t begun_id[FILE_ID_BYTES];  /* the last whose FILE_BEGIN was proposed */
};

/* One command. */
struct upload_step {
    struct list link; /* in upload.chunks, uploads.completed or uploads.retries */
    struct dispatch_upload *upload;
    struct dispatch_call call;
    struct command command;
    struct buf change;
    uint64_t operation; /* enum file_operation, or UPLOAD_LOOK_UP */
    bool is_replacing;  /* a FILE_ABORT of the earlier upload whose id is in `data` */
    uint64_t number;
    uint64_t begin_ns; /* 0: not submitted yet */
    uint64_t retry_ns;
    size_t size;
    uint8_t data[];
};

/* All uploads of a node. */
struct uploads {
    struct dispatch *dispatch;
    struct bucket *bucket;
    struct spools *spools;
    pthread_mutex_t lock; /* guards the rest, and the uploads */
    pthread_cond_t changed;
    pthread_t thread; /* started on first use */
    bool has_thread;
    pthread_cond_t spool_changed; /* wakes the `spool` thread */
    pthread_t spool_thread;
    bool has_spool_thread;
    pthread_cond_t step_ended; /* wakes dispatch_close_uploads() */
    bool is_closing;           /* no spool is kept for a later request */
    bool is_stopping;
    struct list all; /* served in turn */
    size_t count;
    struct list completed; /* steps that wait for dispatch_complete() */
    struct list retries;   /* the earliest first */
    struct upload_pace pace;
    uint64_t chunk_due_ns; /* when a waiting chunk may start; UINT64_MAX: not by time alone */
    struct keyed_upload keyed[UPLOAD_KEYS_MAX]; /* by key; a collision forgets the older one */
};

enum upload_phase {
    UPLOAD_IN_LOG, /* its chunks are; the other phases are those of an object */
    UPLOAD_SPOOLING,
    UPLOAD_SPOOLED,
    UPLOAD_NAMING,
    UPLOAD_NAMED,
    UPLOAD_PUTTING,
    UPLOAD_PUT,
};

/* What UPLOAD_LOOK_UP has found. */
struct found_upload {
    uint64_t offset;
    uint64_t resumption;
    uint64_t changed_ms;
    bool is_spooled;
};

struct dispatch_upload {
    struct list link;
    struct uploads *uploads;
    /* Constant. */
    struct kept_caller caller;
    struct client *client;   /* whose call it is; may be NULL */
    struct client *uploader; /* whose upload it is; may be NULL */
    uint32_t owner;          /* dispatch_owner_of() */
    const void *pool;
    struct dispatch_upload_events events;
    char channel_id[COMMAND_ID_BYTES_MAX + 1];
    bool is_import;
    uint64_t key;     /* a hash of the uploader and the head's key; 0: none */
    uint64_t attempt; /* see struct command */
    uint8_t id[FILE_ID_BYTES];
    uint8_t tag[FILE_TAG_BYTES];
    enum dispatch_upload_action action;
    uint64_t created_ns;
    uint64_t start_offset; /* these three: of an APPEND, as in its head */
    uint64_t body_bytes;
    uint64_t stated_length;
    /* Constant once it is open. UPLOAD_LOOK_UP also sets channel_id, the row and the hash. */
    uint64_t announced_bytes; /* 0: unknown */
    uint64_t resumption;      /* see file.h; 0: it cannot be continued */
    struct found_upload found;
    /* The owner's. */
    struct upload_step *filling;
    /* The thread's, until the upload is stored. Name and type are constant. */
    struct file_hash *hashing;
    uint8_t sha256[FILE_HASH_BYTES];
    struct file_row row;
    /* The `spool` thread's, like the hash while it is UPLOAD_SPOOLING. */
    struct spool spool;
    struct buf sums;
    struct s3_call *put;
    /* Under the lock. */
    enum upload_phase phase;
    bool holds_spool; /* the `spool` thread has not let go of it */
    bool keeps_spool; /* for the next request, also after this one is over */
    bool is_spooling; /* the `spool` thread works on it, without the lock */
    bool has_put_news;
    enum dispatch_upload_state state;
    struct dispatch_status status;
    uint64_t size_bytes; /* taken so far */
    struct list chunks;  /* full, and not submitted */
    size_t chunk_count;
    uint64_t kept_bytes;     /* with a resumption: in the log or the spool */
    uint64_t reported_bytes; /* those of the spool that the log knows of */
    size_t retry_count;      /* of its steps, in uploads.retries */
    size_t running;          /* steps that are submitted, or wait to be again */
    uint64_t alive_ns;       /* when the last step was submitted */
    bool may_be_in_log;
    bool has_replaced;
    bool has_looked_up;
    bool has_taken_over; /* in the log; it may still wait for the spool */
    bool is_ended;
    bool is_delivered;
    bool has_passed_charge; /* of its pool, to the upload that evicted it */
    bool is_closed;
};

/* Sets upload->key, once it has its caller. */
void upload_set_key(struct dispatch_upload *upload, struct bytes key);
/* True if the caller could send to some channel, which an unbound upload needs. */
bool upload_may_be_unbound(struct dispatch *dispatch, struct principal *caller);
/* Frees an upload that has no steps. */
void upload_destroy(struct dispatch_upload *upload);
/* Takes ownership. False: `status` says why not. */
[[nodiscard]] bool uploads_add(struct uploads *uploads, struct dispatch_upload *upload,
                               bool is_pool_full, struct dispatch_status *status);
/* Under the lock. The first failure counts. */
void upload_fail(struct dispatch_upload *upload, const struct dispatch_status *status);
/* From here to uploads_end_turn(): under the lock. */
static inline bool upload_is_over(const struct dispatch_upload *upload)
{
    const bool goes_on = upload->resumption != 0 && upload->state == DISPATCH_UPLOAD_OPEN;
    return (upload->is_closed && !goes_on) || upload->state == DISPATCH_UPLOAD_FAILED;
}
/* True if it only keeps its spool for a later request. */
static inline bool upload_is_parked(const struct dispatch_upload *upload)
{
    return upload->keeps_spool && upload_is_over(upload);
}
/* True if its owner has written the last byte of the file. */
static inline bool upload_is_whole(const struct dispatch_upload *upload)
{
    return upload->is_ended &&
           (upload->resumption == 0 || upload->size_bytes == upload->announced_bytes);
}
/* Nothing can continue it any more, so it removes its record. Not after the PUT: the file may be
 * complete, and its client may know that. */
static inline void upload_give_up_spool(struct dispatch_upload *upload)
{
    if (upload->keeps_spool) {
        upload->keeps_spool = false;
        upload->may_be_in_log = upload->phase != UPLOAD_PUT;
        upload->is_delivered = false;
    }
}
/* Wakes both threads. */
void uploads_wake(struct uploads *uploads);
[[nodiscard]] struct upload_step *upload_take_chunk(struct dispatch_upload *upload);
/* Owners take turns, however many uploads each has: all of this one's go to the end, itself last.
 */
void uploads_end_turn(struct uploads *uploads, struct dispatch_upload *served);

enum upload_resource {
    UPLOAD_NODE_SLOTS,
    UPLOAD_POOL_SLOTS,
    UPLOAD_SPOOL_FILES, /* these three: only on the `spool` thread */
    UPLOAD_SPOOL_BYTES,
    UPLOAD_SPOOL_SHARE, /* of the asking owner */
};
/* Under the lock. Returns an upload of the owner who holds the most of `resource`. NULL: with
 * `wanted` more, the owner of `asking` would hold as much, and no upload is parked. */
struct dispatch_upload *upload_choose_victim(const struct dispatch_upload *asking,
                                             enum upload_resource resource, uint64_t wanted);
/* The same, and fails that upload. */
struct dispatch_upload *upload_evict_for(const struct dispatch_upload *asking,
                                         enum upload_resource resource, uint64_t wanted);

/* Starts the `spool` thread, with files.s3. uploads_stop() ends it. Errors: ERR_NOMEM. */
[[nodiscard]] int upload_objects_start(struct uploads *uploads);

/* The service's start and stop. All uploads must be closed; it waits for their last commands. */
void uploads_start(struct uploads *uploads, struct bucket *bucket, struct spools *spools);
void uploads_stop(struct uploads *uploads);

#endif
