/* Finds out whether one author alone causes a mail. A webhook counts as its creator, since a member
 * can create many. It may wait for the disk. */
#ifndef RAFTOGRAM_SERVICES_NOTIFICATIONS_MISSED_CAUSE_H
#define RAFTOGRAM_SERVICES_NOTIFICATIONS_MISSED_CAUSE_H

#include "chat/attention/attention.h"
#include "chat/chat.h"

/* Starts zeroed. */
struct missed_cause {
    struct reader_key author; /* the first; zero if there are only hooks of unknown creators */
    unsigned author_count;    /* stops at 2 */
    size_t hooks_read;
};

void missed_cause_add(struct missed_cause *cause, struct chat *chat,
                      const struct channel_info *channel, const struct message *message);

#endif
