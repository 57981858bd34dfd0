/* Uploads one open file, and checks its SHA-256. */
#ifndef RAFTOGRAM_CTL_UPLOAD_H
#define RAFTOGRAM_CTL_UPLOAD_H

#include "base/progress.h"
#include "cli/arguments.h"
#include "raftogram/v1/messaging.pb-c.h"

#define UPLOAD_NAME_BYTES_MAX 255

struct upload {
    const char *channel_id;
    const char *path; /* for errors */
    const char *name;
    const char *claimed_type; /* by another system; may be NULL */
    int fd;                   /* is read from its start, also more than once */
    uint64_t size;
    uint32_t duration_ms; /* 0: it is no recording */
    bool is_import;
    struct progress *progress; /* may be NULL */
    struct answer *refusal;    /* as in struct cluster_call */
};

/* Returns 0 and the file, which the caller frees, or an exit code after a line on stderr. */
[[nodiscard]] int upload_run(struct cluster *cluster, const struct arguments *arguments,
                             const struct upload *upload, Raftogram__V1__File **out);

#endif
