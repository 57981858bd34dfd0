/* Chooses the conversations of an export. */
#ifndef RAFTOGRAM_CTL_EXPORT_SELECTION_H
#define RAFTOGRAM_CTL_EXPORT_SELECTION_H

#include "export/source.h"

/* True if the selection's hold is still looking for its conversations, so that a later backup will
 * have them all. */
bool export_is_hold_searching(struct export_source *source);

/* Fills source->conversations. Fails for an unknown person, channel or hold, and for a private
 * channel that is named without `has_private`. */
void export_select(struct export_source *source);

#endif
