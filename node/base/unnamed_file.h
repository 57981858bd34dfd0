/* Temporary files that no crash leaves behind. */
#ifndef RAFTOGRAM_BASE_UNNAMED_FILE_H
#define RAFTOGRAM_BASE_UNNAMED_FILE_H

/* Returns a descriptor, or -1 and sets errno. Where the file system lacks O_TMPFILE, as NFS does,
 * the file has a name for a moment, while it is empty. */
[[nodiscard]] int unnamed_file_create(const char *directory);

#endif
