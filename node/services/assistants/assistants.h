/* The service `assistants`: new chats, and the status, title and prompts of a thread. */
#ifndef RAFTOGRAM_SERVICES_ASSISTANTS_H
#define RAFTOGRAM_SERVICES_ASSISTANTS_H

#include "chat/assistants/assistant.h"

/* The prefix, 16 hex digits and a colon precede the id of the context's channel. */
#define ASSISTANT_CONTEXT_OFFSET (sizeof(ASSISTANT_NEW_CHAT_PREFIX) + 16)

struct channel_info;
struct chat;
struct dispatch;
struct message;

extern const struct service assistants_service;

/* Appends the id of the assistant with which `user_id` has this direct channel. `prompts` gets the
 * list of its features, and may be NULL. Errors: ERR_NOT_FOUND (there is none), those of the store.
 */
[[nodiscard]] int assistants_find(struct chat *chat, const struct channel_info *channel,
                                  struct bytes user_id, struct buf *id, struct buf *prompts);

/* Finds the channel that a new chat names as its context. Anybody can send a message with such an
 * id, so its author's access is checked here. Errors: ERR_NOT_FOUND (also: they may not read it, or
 * it is direct), those of the store. */
[[nodiscard]] int assistants_find_context(struct dispatch *dispatch, const struct message *root,
                                          struct channel_info *out);

#endif
