/* Keeps a channel's past periods (global_hook.h). For the files of apply, with the chat's lock held
 * and the channel pinned. */
#ifndef RAFTOGRAM_CHAT_APPLY_PERIODS_H
#define RAFTOGRAM_CHAT_APPLY_PERIODS_H

#include "chat/apply_record_access.h"
#include "chat/channels/conversation.h"

/* Call it before storing that the first end user has come, or that the last one has left. */
void records_end_period(struct record_access *records, uint64_t life, struct bytes stored_id);
/* Call it before storing a conversation whose owner may have changed. */
void records_end_period_of_owner(struct record_access *records, uint64_t life,
                                 struct bytes stored_id, const struct conversation *next);

#endif
