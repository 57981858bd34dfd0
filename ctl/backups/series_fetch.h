/* raftogramctl backup fetch. */
#ifndef RAFTOGRAM_CTL_SERIES_FETCH_H
#define RAFTOGRAM_CTL_SERIES_FETCH_H

#include "backups/series_session.h"

/* Returns an exit code. */
[[nodiscard]] int series_fetch(struct cluster *cluster, const struct arguments *arguments);
/* The same in an open session. Sets `is_damaged` if that is why it has failed. */
[[nodiscard]] int series_fetch_from(struct series_session *session, bool *is_damaged);

#endif
