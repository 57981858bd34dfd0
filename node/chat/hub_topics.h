/* Topics let apply wake the reads that wait for a record (dispatch/waits.h). A topic takes the
 * place of a channel's number in the hub. It is a hash, so a read may be woken needlessly. */
#ifndef RAFTOGRAM_CHAT_HUB_TOPICS_H
#define RAFTOGRAM_CHAT_HUB_TOPICS_H

#include "base/checksum.h"
#include "chat/records/record.h"

#define HUB_TOPIC_BIT (UINT64_C(1) << 63) /* no channel's number has it */
#define HUB_DEFERRED_MAX 1024             /* topics of one batch; beyond it all are woken */

struct hub;

/* `key` is that of a record, or a prefix on which the writer and the reader agree. */
static inline uint64_t hub_topic_of(struct record_key key)
{
    return checksum64(key.data, key.size) | HUB_TOPIC_BIT;
}

/* For apply: wakes the topic once the open batch is published, even if the command then fails. */
void hub_defer_wake(struct hub *hub, uint64_t topic);
/* For the end of a batch. */
void hub_wake_deferred(struct hub *hub);

#endif
