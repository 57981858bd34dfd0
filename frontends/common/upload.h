/* An upload, for any protocol on node/net: its memory charge, its deadlines, and the way of
 * dispatch's news to the loop. Everything runs on that loop. */
#ifndef RAFTOGRAM_COMMON_UPLOAD_H
#define RAFTOGRAM_COMMON_UPLOAD_H

#include "net/net.h"
#include "services/files/files.h"

struct upload;

/* None runs inside a function of this header. */
struct upload_events {
    /* The cluster has accepted the upload, or upload_write() takes more. */
    void (*writable)(struct upload *upload);
    /* `file` is stored, or is NULL and `status` says why. The owner calls upload_close(). */
    void (*ended)(struct upload *upload, const struct Raftogram__V1__File *file,
                  const struct dispatch_status *status);
    /* The last, after upload_close(). The object may be freed. */
    void (*closed)(struct upload *upload);
};

/* Embedded in its owner, which zeroes it and sets the first three members. */
struct upload {
    const struct upload_events *events;
    struct net_port *port;
    struct net_loop *loop;
    struct dispatch_upload *dispatch; /* NULL: not open */
    struct net_task news;
    struct net_timer deadline;
    uint64_t progress_ns; /* when the deadline was last renewed */
    size_t recent_bytes;  /* written since then */
    bool is_accepted;     /* by the cluster */
    bool is_full;         /* dispatch has not taken all of the last write */
    bool is_whole;        /* upload_end() was called */
};

/* Copies `caller` and `head`. Errors: ERR_CLOSED (refused: `status` says why; no event follows). */
[[nodiscard]] int upload_open(struct upload *upload, struct dispatch *dispatch,
                              const struct dispatch_caller *caller,
                              const struct dispatch_upload_head *head,
                              struct dispatch_status *status);
/* Returns how many bytes it has taken. If not all, `writable` or `ended` follows. */
size_t upload_write(struct upload *upload, struct bytes data);
/* Says that all bytes have been written. */
void upload_end(struct upload *upload);
/* Gives up the file, unless `ended` has returned it. Does nothing if the upload is not open. */
void upload_close(struct upload *upload);

#endif
