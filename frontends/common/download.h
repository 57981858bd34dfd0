/* A download, for any protocol on node/net: reads a file piece by piece, and charges each piece to
 * the memory budget. Pieces are large while memory is plentiful, so many stalled downloads hold
 * little each. Everything runs on the loop, except `encode`. */
#ifndef RAFTOGRAM_COMMON_DOWNLOAD_H
#define RAFTOGRAM_COMMON_DOWNLOAD_H

#include "net/net.h"
#include "raftogram/v1/messaging.pb-c.h"
#include "services/files/files.h"

struct download;

/* Zeroed memory is an empty piece. */
struct download_piece {
    struct buf bytes;
    struct budget_claim claim;
};

/* Only `encode` may run inside a function of this header. */
struct download_events {
    /* Appends what is to be sent of a response. Only the first has `file`. Any thread. */
    void (*encode)(struct download *download, const Raftogram__V1__DownloadFileResponse *response,
                   struct buf *out);
    /* The result of download_read(). The owner frees the piece with download_drop(). */
    void (*read)(struct download *download, struct download_piece piece);
    /* In place of `read`. Only `closed` follows. */
    void (*failed)(struct download *download, const struct dispatch_status *status);
    /* The last, after download_close(). The object may be freed. */
    void (*closed)(struct download *download);
};

/* Embedded in its owner, which zeroes it and sets the first three members. */
struct download {
    const struct download_events *events;
    struct net_port *port;
    struct net_loop *loop;
    struct dispatch *dispatch;
    struct dispatch_call call;
    struct dispatch_download shared;
    struct net_task task;
    char address[CLIENT_ADDRESS_BYTES_MAX];
    uint32_t owner;
    char *file_id;
    uint64_t offset;     /* of the next piece */
    uint64_t left_bytes; /* from there on; at most, until the first piece was read */
    bool is_reading;
    bool is_closed;
    /* Dispatch's while is_reading. */
    struct download_piece piece;
    uint64_t data_bytes; /* of the file, in that piece */
    uint64_t file_bytes;
};

/* Selects the whole file. The caller's principal must stay valid until download_close().
 * Errors: ERR_NOMEM (no event follows). */
[[nodiscard]] int download_open(struct download *download, struct dispatch *dispatch,
                                const struct dispatch_caller *caller, const char *file_id);
/* Selects a part of the file; a `length` of 0 selects the rest. Not while a piece is being read. */
void download_seek(struct download *download, uint64_t offset, uint64_t length);
/* Reads the next piece. One at a time. Only the first can fail for lack of memory, so a later one
 * must wait until the one before was dropped, unless download_may_read_ahead().
 * Drops `spent`, which may be NULL, or uses its memory again. */
void download_read(struct download *download, struct download_piece *spent);
bool download_may_read_ahead(const struct download *download);
/* True if all that was selected has been read. */
bool download_is_done(const struct download *download);
void download_drop(struct download *download, struct download_piece *piece);
/* To be called once. */
void download_close(struct download *download);

#endif
