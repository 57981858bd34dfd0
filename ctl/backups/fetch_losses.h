/* backup fetch -skip-damaged: what it needs of the configuration, and its report. */
#ifndef RAFTOGRAM_CTL_FETCH_LOSSES_H
#define RAFTOGRAM_CTL_FETCH_LOSSES_H

#include "backups/fetch.h"
#include "backups/series_session.h"
#include "base/sha256.h"

/* Zeroed memory is empty. */
struct fetch_losses {
    struct buf lines; /* fit for a terminal */
    struct buf json;  /* the items of an array */
    struct backups_skipping skipping;
    uint8_t setup_code_hash[SHA256_DIGEST_LENGTH];
};

/* Empties `losses`, and returns the options with which a fetch fills it. */
const struct backups_skipping *fetch_losses_begin(struct fetch_losses *losses,
                                                  const struct series_session *session);
/* Prints them on stderr, once the file is written. Returns the exit code. */
[[nodiscard]] int fetch_losses_print(struct fetch_losses *losses);
void fetch_losses_finish(struct fetch_losses *losses);

/* Appends a further member to a JSON object, unless the text is empty. */
void fetch_append_member(struct buf *json, const char *name, struct bytes text);

#endif
