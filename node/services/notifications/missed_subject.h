/* Says in one sentence who wants what. */
#ifndef RAFTOGRAM_SERVICES_NOTIFICATIONS_MISSED_SUBJECT_H
#define RAFTOGRAM_SERVICES_NOTIFICATIONS_MISSED_SUBJECT_H

#include "services/notices/notices.h"
#include "services/notifications/missed_digest.h"

/* The digest is not empty. Without `includes_text` it is only counted. `out` has the error. */
void missed_subject_append(const struct notice_writer *writer, const struct missed_digest *digest,
                           bool includes_text, struct buf *out);

#endif
