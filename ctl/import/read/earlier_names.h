/* Stored data needs this. Releases up to 0.3.0 read records that were not UTF-8 as Windows-1252.
 * Where names are keys, as in Mattermost, a cluster knows the people, channels and messages of such
 * an import only by that spelling. import/garbled.h asks the cluster whether it does. */
#ifndef RAFTOGRAM_CTL_IMPORT_READ_EARLIER_NAMES_H
#define RAFTOGRAM_CTL_IMPORT_READ_EARLIER_NAMES_H

#include "base/buf.h"

#include <jansson.h>

/* Appends `text` with each byte that is not UTF-8 read as Windows-1252. */
void earlier_names_decode(struct buf *out, struct bytes text);

/* Gives `record` the names of people, teams and channels that `earlier` has. That is the same
 * record after earlier_names_decode(), or NULL. Errors: ERR_NOMEM. */
[[nodiscard]] int earlier_names_restore(json_t *record, json_t *earlier);

#endif
