/* Takes a message's file from the export, or from -files-origin, to the cluster. */
#ifndef RAFTOGRAM_CTL_IMPORT_CARRIER_H
#define RAFTOGRAM_CTL_IMPORT_CARRIER_H

#include "files/upload.h"
#include "import/importer.h"

#define CARRIER_FILE_ID_BYTES 33

struct carrier;

/* Checks -files-origin, and reads -files-token-file. Needs no export. */
[[nodiscard]] int carrier_create(struct importer *importer, struct carrier **out);
/* Accepts NULL. */
void carrier_destroy(struct carrier *carrier);

/* Writes the name that the file has in the cluster. Returns `out`. */
char *carrier_name(const struct source_file *file, char out[UPLOAD_NAME_BYTES_MAX + 1]);

struct carried {
    char file_id[CARRIER_FILE_ID_BYTES]; /* empty in a dry run */
    char reason[REPORT_REASON_BYTES];    /* why it cannot be had; empty if it was uploaded */
};

/* A file that cannot be had is no error. A dry run neither downloads nor uploads it. */
[[nodiscard]] int carrier_carry(struct carrier *carrier, const char *channel_id,
                                const struct source_file *file, struct carried *out);

struct fetched {
    struct buf body;                   /* finish it in every case */
    char problem[REPORT_REASON_BYTES]; /* empty: it has arrived */
    bool is_too_large;
    bool may_lack_api; /* of the list: the host may serve nothing but files */
};

/* Downloads into memory, from a host that a file's redirect may reach. The token goes only to
 * -files-origin, and follows no redirect. Requires a token. */
[[nodiscard]] int carrier_fetch(struct carrier *carrier, const char *url, size_t bytes_max,
                                struct fetched *out);
/* The same for emoji.list: from Slack if an origin is Slack's, and otherwise from the first one. */
[[nodiscard]] int carrier_fetch_emoji_list(struct carrier *carrier, size_t bytes_max,
                                           struct fetched *out);

#endif
