/* Stored data needs this. Of an export that was not UTF-8, 85894dbe has read each accented letter
 * as U+FFFD, and later releases up to 0.3.0 as Windows-1252. Where names are keys, as in
 * Mattermost, the cluster knows those people, channels and messages only by that spelling. */
#ifndef RAFTOGRAM_CTL_IMPORT_GARBLED_H
#define RAFTOGRAM_CTL_IMPORT_GARBLED_H

#include "import/importer.h"

/* Decides whether the export must be read again with source_options.garbles_keys. */
[[nodiscard]] int garbled_is_needed(struct importer *importer,
                                    const struct source_contents *contents, bool *out);

/* Whether keys of this export have lost bytes that were not UTF-8. */
bool garbled_has_lost_bytes(const struct source_contents *contents);
/* Decides whether the cluster has one of those keys as `earlier` spells it, which is the same
 * export with source_options.keeps_earlier_names. */
[[nodiscard]] int garbled_has_earlier_names(struct importer *importer,
                                            const struct source_contents *contents,
                                            const struct source_contents *earlier, bool *out);

#endif
