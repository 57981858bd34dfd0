/* Queries about scheduled messages, beside those of records/record_queries.h. Any thread. */
#ifndef RAFTOGRAM_CHAT_SCHEDULED_QUERIES_H
#define RAFTOGRAM_CHAT_SCHEDULED_QUERIES_H

#include "chat/records/record_queries.h"
#include "chat/scheduled/scheduled.h"

/* True once there are accounts, and the format is in use. */
bool chat_may_have_scheduled(struct chat *chat);

#endif
