/* Uploads and downloads, as frontends use them to serve the streams UploadFile and DownloadFile.
 *
 * A download is a series of unary calls of DISPATCH_DOWNLOAD_FILE (dispatch_submit()), so a stalled
 * one holds little memory in dispatch. Each response has `file`, and up to
 * DISPATCH_DOWNLOAD_BYTES_MAX of `data` from the request's offset, or none at or past the end.
 * Every call checks the caller's permission again. All calls but the first set `is_continued`. */
#ifndef RAFTOGRAM_SERVICES_FILES_H
#define RAFTOGRAM_SERVICES_FILES_H

#include "dispatch/dispatch.h"

struct channel_info;
struct work;

extern const struct service files_service;

#define DISPATCH_DOWNLOAD_BYTES_MAX (256u << 10)
/* The most that dispatch buffers for one upload. The frontend charges it to the memory budget. */
#define DISPATCH_UPLOAD_BYTES_MAX (256u << 10)

/* What the calls of one download share. Zeroed at first. */
struct dispatch_download {
    uint64_t left_bytes;          /* the most that is still wanted, from the request's offset */
    uint32_t author;              /* set by each call: a keyed hash of whose file it is */
    struct object_reader *reader; /* private to the service */
};
/* Frees what it holds. No call may be running. */
void dispatch_download_finish(struct dispatch_download *download);

/* For a read: finds the message to which a file is attached, if the caller may download the file.
 * Errors: ERR_NOT_FOUND (also if it is not attached), store errors. */
[[nodiscard]] int files_find_message(struct work *work, const char *file_id,
                                     struct channel_info *channel, uint64_t *sequence);

/* For Compact: deletes the objects of all removed files from S3. On a thread that may wait. False:
 * the call's status says why not. `deleted_count` is set then too. */
[[nodiscard]] bool files_delete_objects(struct dispatch *dispatch, struct dispatch_call *call,
                                        uint64_t *deleted_count);
/* If this node leads, it deletes the objects of erased accounts now. Never waits. */
void files_hasten_deletions(struct dispatch *dispatch);
/* True if the cluster has objects in S3, but may not delete any until an admin calls OwnFiles
 * (marker.h). Never waits. */
bool files_is_bucket_unowned(const struct dispatch *dispatch);
/* Files whose object was missing at this node's last check. Never waits. */
uint64_t files_count_missing(const struct dispatch *dispatch);

/* One upload. It continues across a change of the leader. Its owner calls all functions, one at a
 * time, and ends it if its client stalls. */
struct dispatch_upload;
struct Raftogram__V1__File;

/* What a request does. WHOLE uploads a file in one request. The others are for resumable uploads,
 * which outlive dispatch_upload_close() and can be continued on any node. Of those, only APPEND
 * carries bytes. */
enum dispatch_upload_action {
    DISPATCH_UPLOAD_WHOLE,
    DISPATCH_UPLOAD_CREATE,  /* `size` is known, also if it is 0 */
    DISPATCH_UPLOAD_INSPECT, /* these three name an `id`, and nothing else of the file */
    DISPATCH_UPLOAD_APPEND,  /* ends earlier APPENDs; `size` counts only its own bytes */
    DISPATCH_UPLOAD_DELETE,
};

struct dispatch_upload_head {
    enum dispatch_upload_action action;
    const uint8_t *id;
    uint64_t offset; /* APPEND */
    uint64_t length; /* APPEND: of the file, if the request repeats it; else UINT64_MAX */
    struct bytes channel_id;
    struct bytes name;
    struct bytes content_type; /* may be empty */
    uint64_t size;             /* 0: unknown, or empty */
    const void *connection;    /* as in struct dispatch_call */
    uint32_t duration_ms;      /* 0: it is no recording */
    bool is_import;
    /* Not empty: it replaces the caller's last upload to this node with the same key. */
    struct bytes key;
    /* Not NULL: the file gets this id, of 16 random bytes, and has no channel until a message
     * attaches it. While it exists, another upload with the id is UPLOAD_LOST. */
    const uint8_t *unbound_id;
    /* Identifies the memory budget that the upload is charged to, such as a port's. If that is
     * full, the upload can open only by evicting another upload of the same pool, and takes over
     * its charge. */
    const void *pool;
    bool is_pool_full;
};

struct dispatch_upload_events {
    /* The state has changed, dispatch_upload_write() can take more, or an ended upload is still
     * being stored. Runs on any thread with a lock held, so it must only signal. Does not run after
     * dispatch_upload_close() has returned. */
    void (*changed)(void *context);
    void *context;
};

/* Checks the name, type and size of a file as dispatch_upload_open() will. */
[[nodiscard]] bool dispatch_upload_check(const struct dispatch *dispatch,
                                         const struct dispatch_upload_head *head,
                                         struct dispatch_status *status);
/* Copies `caller` and `head`. `*out` is valid until dispatch_upload_close().
 * Errors: ERR_CLOSED (refused: `status` says why). */
[[nodiscard]] int dispatch_upload_open(struct dispatch *dispatch,
                                       const struct dispatch_caller *caller,
                                       const struct dispatch_upload_head *head,
                                       const struct dispatch_upload_events *events,
                                       struct dispatch_upload **out,
                                       struct dispatch_status *status);

enum dispatch_upload_state {
    DISPATCH_UPLOAD_OPENING, /* the cluster has not accepted it yet */
    DISPATCH_UPLOAD_OPEN,
    DISPATCH_UPLOAD_STORED, /* `*file` is set, and valid until dispatch_upload_close() */
    DISPATCH_UPLOAD_FAILED, /* `status` is set */
};
enum dispatch_upload_state dispatch_upload_poll(struct dispatch_upload *upload,
                                                const struct Raftogram__V1__File **file,
                                                struct dispatch_status *status);
/* The progress of a resumable upload. */
struct dispatch_upload_position {
    uint64_t offset;
    uint64_t length;
    uint64_t expires_ms;
    const char *channel_id; /* valid until dispatch_upload_close() */
};
/* Call it after DISPATCH_UPLOAD_STORED, which for a resumable upload means only that this request
 * is done. The file has its id, name and type. */
struct dispatch_upload_position dispatch_upload_position(const struct dispatch_upload *upload);
/* Copies the next bytes of the file, also while it is opening, except for an APPEND. Returns how
 * many it has taken; if not all, `changed` follows. */
size_t dispatch_upload_write(struct dispatch_upload *upload, struct bytes data);
/* True if the upload takes space in the node's spool, and little of that is left. */
bool dispatch_upload_is_pressed(struct dispatch_upload *upload);
/* Says that all bytes have been written. */
void dispatch_upload_end(struct dispatch_upload *upload);
/* Closes the upload, and removes what was stored of the file unless dispatch_upload_poll() has
 * returned it. An APPEND still stores the complete chunks that it has taken. False: another upload
 * has taken over its charge to the memory budget. */
bool dispatch_upload_close(struct dispatch_upload *upload);
/* Removes the open uploads whose bytes are in this node's spool, which frees their quota. It waits
 * for that for up to a second: call it before node_drain(). */
void dispatch_close_uploads(struct dispatch *dispatch);

#endif
