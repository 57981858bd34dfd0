/* export.json: what an export has selected, what it contains, and what it has left out. */
#ifndef RAFTOGRAM_CTL_EXPORT_MANIFEST_H
#define RAFTOGRAM_CTL_EXPORT_MANIFEST_H

#include "export/source.h"

#define EXPORT_MANIFEST_NAME "export.json"

struct export_count {
    const char *label;  /* for people */
    const char *member; /* in JSON */
    uint64_t count;
};
#define EXPORT_COUNTS 11
void export_list_counts(const struct export_source *source, struct export_count out[EXPORT_COUNTS]);

/* For an export that is complete otherwise. */
void export_append_manifest(struct export_source *source, const char *format, struct buf *out);

#endif
