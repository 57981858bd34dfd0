/* Read receipts: the read marks of a private channel with CONVERSATION_SHARES_READS. */
#ifndef RAFTOGRAM_CHAT_RECEIPTS_H
#define RAFTOGRAM_CHAT_RECEIPTS_H

#include "chat/chat.h"

struct record_access;

/* The hub's topic that is woken when a mark of the channel has moved. */
uint64_t receipts_topic(uint64_t life);
/* For apply, after it has moved a mark in any channel. */
void receipts_note_mark(struct record_access *records, struct bytes stored_id, uint64_t life);

/* Reads somebody's mark, which is 0 if they have none. Any thread. Errors: those of the store. */
[[nodiscard]] int chat_read_mark(struct chat *chat, const struct channel_info *channel,
                                 struct bytes user_id, uint64_t *out);

#endif
