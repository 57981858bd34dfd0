/* The files of a backup's messages, for `backup export`: as rows, and as files in a directory. */
#ifndef RAFTOGRAM_CTL_BACKUP_FILES_H
#define RAFTOGRAM_CTL_BACKUP_FILES_H

#include "backup/backup.h"
#include "backup/contents.h"
#include "chat/files/bucket.h"
#include "raftogram/v1/cluster.pb-c.h"
#include "raftogram/v1/messaging.pb-c.h"

#include <stdio.h>

struct backup_file_row {
    Raftogram__V1__File message;
    char id[FILE_ID_HEX_BYTES + 1];
    char sha256[2 * FILE_HASH_BYTES + 1];
    char name[FILE_TEXT_BYTES_MAX + 1];
    char content_type[FILE_TEXT_BYTES_MAX + 1];
};

struct backup_file_rows {
    Raftogram__V1__File *messages[MESSAGE_FILES_MAX];
    struct backup_file_row rows[MESSAGE_FILES_MAX];
};

/* Fills `out` from a message's list of files. Returns how many there are. */
size_t backup_files_describe(struct bytes list, struct backup_file_rows *out);

struct backup_bucket {
    Raftogram__V1__BucketFiles message; /* its file_count is 0 if no file is in S3 */
    char name[FILE_BUCKET_BYTES_MAX + 1];
};
/* Errors: ERR_CORRUPT, those of the store. */
[[nodiscard]] int backup_files_read_bucket(struct store *store, struct store_read *read,
                                           struct backup_bucket *out);

/* Prints a line with the key of each file of the list that is in S3. Errors: ERR_NOMEM. */
[[nodiscard]] int backup_files_export_objects(struct store *store, struct store_read *read,
                                              struct bytes list,
                                              const struct backup_bucket *bucket);

/* Returns the record of a message's file, as views. Its state is FILE_DISCARDED if it is gone. */
struct file backup_files_find(struct store *store, struct store_read *read, const uint8_t *id);
/* True if the backup has only the description of that file. */
bool backup_files_is_only_in_bucket(struct backup_file *backup, const struct message_file *file,
                                    const struct file *record);
/* Leaves a failure to write in the error indicator of `out`. Errors: ERR_NOT_FOUND (the file is
 * only in S3), ERR_CORRUPT (also for a wrong hash), ERR_IO, ERR_NOMEM. */
[[nodiscard]] int backup_files_copy(struct backup_file *backup, struct store *store,
                                    struct store_read *read, const struct message_file *file,
                                    FILE *out);

/* Creates the directory unless it exists. Returns its descriptor, or -1 with errno. */
[[nodiscard]] int backup_files_open_directory(const char *path);

/* Writes each file of the list that the backup has, named by its id. A file gets that name when it
 * is complete and its hash is right. Errors: ERR_CORRUPT, ERR_NOMEM, those of the store, and ERR_IO
 * with `*write_errno` set if the directory is at fault. */
[[nodiscard]] int backup_files_write(struct backup_file *backup, struct store *store,
                                     struct store_read *read, struct bytes list, int directory,
                                     int *write_errno);

#endif
