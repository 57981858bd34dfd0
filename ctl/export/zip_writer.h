/* Streams a zip with libarchive, which keeps only the directory in memory. Failures go to the
 * source. */
#ifndef RAFTOGRAM_CTL_EXPORT_ZIP_WRITER_H
#define RAFTOGRAM_CTL_EXPORT_ZIP_WRITER_H

#include "export/source.h"
#include "export/target.h"

#include <pthread.h>

struct zip_writer {
    struct export_source *source;
    const struct export_target *target;
    struct archive *archive;
    struct archive_entry *entry;
    struct buf path; /* of the current entry */
    struct buf text; /* callers append that entry's contents here */
    bool has_header;
    struct buf filled;  /* the next batch */
    struct buf written; /* the batch that `thread` writes */
    pthread_t thread;
    bool is_writing;
};

void zip_writer_open(struct zip_writer *zip, struct export_source *source,
                     const struct export_target *target);
/* Writes the directory, unless something has failed. */
void zip_writer_close(struct zip_writer *zip);

/* Writes `text` if it has grown large. */
void zip_writer_drain(struct zip_writer *zip);
/* Completes the entry, and empties `path` and `text`. */
void zip_writer_end_entry(struct zip_writer *zip);
/* Writes a file of the backup as the whole entry. */
void zip_writer_add_file(struct zip_writer *zip, const struct message_file *file);

#endif
