/* Reads webhooks, as of chat_applied() or later. Any thread.
 *
 * What is found is a view into `memory`, which is reset, and which the caller finishes in every
 * case. Errors: ERR_NOT_FOUND, ERR_CORRUPT, ERR_IO, ERR_NOMEM. */
#ifndef RAFTOGRAM_CHAT_HOOK_QUERIES_H
#define RAFTOGRAM_CHAT_HOOK_QUERIES_H

#include "chat/chat.h"
#include "chat/hooks/global_hook.h"

/* True once there has been a hook. */
bool chat_has_hooks(const struct chat *chat);
/* A log index after which no hook was created, adopted or removed, and no channel with hooks has
 * changed its owner. Queries show that change once chat_applied() has reached it. */
uint64_t chat_hooks_index(const struct chat *chat);

[[nodiscard]] int chat_find_hook(struct chat *chat, const uint8_t id[HOOK_ID_BYTES],
                                 struct buf *memory, struct hook *out);
/* Finds the id of an incoming hook by the SHA-256 of its secret. */
[[nodiscard]] int chat_find_hook_id(struct chat *chat, const uint8_t hash[HOOK_SECRET_BYTES],
                                    uint8_t out[HOOK_ID_BYTES]);
[[nodiscard]] int chat_find_hook_position(struct chat *chat, const uint8_t id[HOOK_ID_BYTES],
                                          struct buf *memory, struct hook_position *out);
/* Append ids, ascending: those of a channel's hooks, and of all outgoing ones. Never
 * ERR_NOT_FOUND. */
[[nodiscard]] int chat_list_hooks(struct chat *chat, const struct channel_info *channel,
                                  struct buf *out);
[[nodiscard]] int chat_list_outgoing_hooks(struct chat *chat, struct buf *out);
/* The same for the global hooks. */
[[nodiscard]] int chat_list_global_hooks(struct chat *chat, struct buf *out);
/* Finds the period of a message. The current one ends at the last sequence of `channel`. */
[[nodiscard]] int chat_find_period(struct chat *chat, const struct channel_info *channel,
                                   uint64_t sequence, struct period *out);

#endif
