/* The attached files of an export: from the backup, or from S3 through a node.
 *
 * A message must say whether its file is there. So the objects of a conversation are first fetched
 * into a temporary file, and verified. Failures go to the source. */
#ifndef RAFTOGRAM_CTL_EXPORT_FILES_H
#define RAFTOGRAM_CTL_EXPORT_FILES_H

#include "cli/arguments.h"
#include "export/source.h"

/* Sets source->objects, with the temporary file in `directory`. Close it also after a failure. */
void export_files_open(struct export_source *source, struct cluster *cluster,
                       const struct arguments *arguments, const char *directory);
void export_files_close(struct export_source *source);

/* For each conversation: forget those of the last one, name the lists of its messages, and fetch.
 * Without source->objects, these do nothing. */
void export_files_forget(struct export_source *source);
void export_files_want(struct export_source *source, struct bytes list);
void export_files_fetch(struct export_source *source);

enum export_file_state {
    EXPORT_FILE_PRESENT,
    EXPORT_FILE_DELETED,   /* its message has outlived it */
    EXPORT_FILE_IN_BUCKET, /* it could not be fetched */
    EXPORT_FILE_LOST,      /* its object is missing or damaged */
};
enum export_file_state export_files_find(struct export_source *source,
                                         const struct message_file *file);
/* The same, once for each file. Notes one that is left out. */
enum export_file_state export_files_take(struct export_source *source,
                                         const struct message_file *file);
/* Copies and counts a present file, once. A failure to write is left in the error indicator of
 * `out`. */
void export_files_copy(struct export_source *source, const struct message_file *file, FILE *out);

#endif
