/* Estimates the disk space that an import takes, and asks each node whether it has that. */
#ifndef RAFTOGRAM_CTL_IMPORT_SPACE_H
#define RAFTOGRAM_CTL_IMPORT_SPACE_H

#include "import/importer.h"

/* Returns whether the nodes have space for the whole source, as if none of it were imported yet.
 * Warns of those that do not tell. */
bool space_fits_everything(struct importer *importer);

/* After a dry run: writes into its report what is needed, and what each node has. */
[[nodiscard]] int space_fill_report(struct importer *importer);

#endif
