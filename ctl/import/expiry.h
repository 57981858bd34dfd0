/* Says what the organization's retention policy will delete of an import. Such messages are
 * imported all the same, since a hold may keep them, and a pending policy may be taken back. */
#ifndef RAFTOGRAM_CTL_IMPORT_EXPIRY_H
#define RAFTOGRAM_CTL_IMPORT_EXPIRY_H

#include "import/importer.h"

/* Reads the policy, and warns if the export has older messages. Before the first write. */
[[nodiscard]] int expiry_warn(struct importer *importer);
/* Counts a message that this run adds, if the policy will delete it. */
void expiry_count(struct importer *importer, const struct source_conversation *conversation,
                  uint64_t unix_ms);

#endif
