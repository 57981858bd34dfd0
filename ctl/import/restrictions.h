/* The step between the channels and the history: takes from accounts what their source has taken.
 * Each restriction is followed once, so an admin can undo it here. Nothing is ever granted. */
#ifndef RAFTOGRAM_CTL_IMPORT_RESTRICTIONS_H
#define RAFTOGRAM_CTL_IMPORT_RESTRICTIONS_H

#include "import/importer.h"

/* Disables those who have left, makes guests of those who have become one, and removes guests from
 * the public channels that no longer list them. Reports each, and also what it leaves alone. */
[[nodiscard]] int import_restrictions(struct importer *importer);

#endif
