/* The file `formats` of a data_dir: what the other members have announced. A node works without
 * it, and learns its contents again as members connect. */
#ifndef RAFTOGRAM_DRIVER_FORMAT_FILE_H
#define RAFTOGRAM_DRIVER_FORMAT_FILE_H

#include "base/cluster.h"
#include "storage/data_dir.h"

struct member_format {
    uint64_t name;        /* a hash of the node id */
    uint64_t incarnation; /* that announced it */
    uint64_t admitted;    /* the member's incarnation in the membership at that time */
    uint64_t format;      /* 0: the slot is free */
};

struct format_file {
    struct member_format members[CLUSTER_MEMBERS_MAX];
};

/* Errors: ERR_NOT_FOUND, ERR_CORRUPT, those of fs. */
[[nodiscard]] int format_file_read(struct data_dir *dir, struct format_file *out);
/* Errors: those of fs. The old contents are then removed if possible, as they may promise too much.
 */
[[nodiscard]] int format_file_write(struct data_dir *dir, const struct format_file *file);

#endif
