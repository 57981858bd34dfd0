/* What messages change in the records of assistants' threads. For the files of apply, with the
 * chat's lock held and the channel pinned. */
#ifndef RAFTOGRAM_CHAT_ASSISTANTS_APPLY_THREADS_H
#define RAFTOGRAM_CHAT_ASSISTANTS_APPLY_THREADS_H

#include "chat/assistants/assistant.h"
#include "chat/attention/apply_shared.h"

/* Removes an empty one, and wakes the readers. */
void assistants_put(const struct attended *at, struct record_key key,
                    const struct assistant_thread *thread);
/* The bot's reply ends its status, and anybody else's ends the prompts. */
void assistants_note_reply(const struct attended *at, uint64_t root, struct bytes author_id);
/* A title often quotes the root. */
void assistants_note_deletion(const struct attended *at, uint64_t sequence);

#endif
