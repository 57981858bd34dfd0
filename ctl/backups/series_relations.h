/* Series are related through restores and changes of the key. */
#ifndef RAFTOGRAM_CTL_SERIES_RELATIONS_H
#define RAFTOGRAM_CTL_SERIES_RELATIONS_H

#include "backups/series_session.h"

enum relation { RELATION_NONE, RELATION_UNKNOWN, RELATION_CERTAIN };

/* Sets the relation of each other series in session->all to the chosen one. Returns true if that
 * has nothing to lose. */
bool series_find_relations(struct series_session *session, enum relation *out);

#endif
