/* Fills an empty data_dir from a backup. */
#ifndef RAFTOGRAM_DAEMON_RESTORE_H
#define RAFTOGRAM_DAEMON_RESTORE_H

#include "backup/backup.h"
#include "chat/files/bucket.h"
#include "config/config.h"

#include <stdbool.h>
#include <stddef.h>

struct restore_result {
    struct backup_info backup;
    bool has_voided;            /* the backup had credentials, and they were removed */
    bool stays_with_root;       /* root could not give the data to the owner of the data_dir */
    uint64_t bucket_file_count; /* files in S3 that the store describes */
    uint64_t object_count;      /* of those, how many have their contents in the backup, */
    uint64_t stored_count;      /* and how many of these files.s3 has lacked */
    char bucket[FILE_BUCKET_BYTES_MAX + 1];
};

/* Creates the data_dir if it is absent. After an error, or a crash at any point, it is empty.
 * Objects that files.s3 lacks are stored there first, if the backup has them, except in
 * isolation.
 * A backup knows nothing of later revocations, so its credentials are left out by default.
 * Errors: ERR_EXISTS (it is not empty), those of the backup, ERR_NO_SPACE, ERR_IO, ERR_NOMEM,
 * those of s3_poll(). `error` gets one line. */
int daemon_restore(const struct config *config, const char *backup, bool keeps_credentials,
                   struct restore_result *out, char *error, size_t error_size);

#endif
