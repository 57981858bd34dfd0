/* Finds the authors who cause a mail. A webhook counts as its creator, since a member
 * can create many. It may wait for the disk. */
#ifndef RAFTOGRAM_SERVICES_NOTIFICATIONS_MISSED_CAUSE_H
#define RAFTOGRAM_SERVICES_NOTIFICATIONS_MISSED_CAUSE_H

#include "chat/attention/attention.h"
#include "chat/chat.h"

#define MISSED_CAUSE_AUTHORS_MAX 32

/* Starts zeroed. */
struct missed_cause {
    /* The first stays zero if there are only hooks of unknown creators. */
    struct reader_key authors[MISSED_CAUSE_AUTHORS_MAX];
    size_t author_count;
    size_t hooks_read;
};

void missed_cause_add(struct missed_cause *cause, struct chat *chat,
                      const struct channel_info *channel, const struct message *message);

#endif
