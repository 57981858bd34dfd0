/* Removes the imported members whom a later export no longer lists in a private channel. */
#ifndef RAFTOGRAM_CTL_IMPORT_LEAVERS_H
#define RAFTOGRAM_CTL_IMPORT_LEAVERS_H

#include "import/importer.h"

/* A private channel from an earlier run. */
struct roll {
    const struct source_conversation *conversation;
    const char *label;
    char *source_key;
    char *channel_id;
    char **members; /* those of the export */
    size_t member_count;
    size_t refused_count; /* of those, by ImportChannel */
};

/* Sets `is_outdated` if the channel has imported messages from after the export, which then must
 * neither add nor remove members. It reports that, if they differ. */
[[nodiscard]] int leavers_check_age(struct importer *importer, const struct roll *roll,
                                    bool *is_outdated);

/* Call it after the export's members were added. Sets `is_held` if a leaver has to stay, and so the
 * channel must not get the export's messages. It reports that. */
[[nodiscard]] int leavers_remove(struct importer *importer, const struct roll *roll, bool *is_held);

#endif
