/* The files of `send -file`: opens them all, and then uploads them. */
#ifndef RAFTOGRAM_CTL_ATTACHMENTS_H
#define RAFTOGRAM_CTL_ATTACHMENTS_H

#include "cli/arguments.h"
#include "raftogram/v1/messaging.pb-c.h"

struct attachments {
    Raftogram__V1__File *files[ARGUMENTS_FILES_MAX];
    char *ids[ARGUMENTS_FILES_MAX]; /* views into `files` */
    size_t count;
};

/* Checks -file and -name, without reading a file or calling the cluster. Returns 0, or an exit code
 * after a line on stderr. */
[[nodiscard]] int attachments_check(const struct arguments *arguments);
/* Uploads the checked files, if any, to the channel in the first operand. Returns as above. Finish
 * `out` in every case. */
[[nodiscard]] int attachments_upload(struct cluster *cluster, const struct arguments *arguments,
                                     struct attachments *out);
void attachments_finish(struct attachments *attachments);

#endif
