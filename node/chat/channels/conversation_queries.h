/* Reads private channels and their members, as of chat_applied() or later. Any thread.
 * Errors: ERR_NOT_FOUND, ERR_CORRUPT, ERR_IO, ERR_NOMEM. */
#ifndef RAFTOGRAM_CHAT_CONVERSATION_QUERIES_H
#define RAFTOGRAM_CHAT_CONVERSATION_QUERIES_H

#include "chat/channels/conversation.h"
#include "chat/chat.h"

/* True once there has been a private channel or a topic. */
bool chat_has_conversations(const struct chat *chat);

/* Finds a private channel by the id that clients know. If `subject` is not NULL and a member,
 * `is_member` is set, and `out` shows the channel as the member sees it: pages that are read with
 * its key have nothing from before the member's floor, or from after this moment. */
[[nodiscard]] int chat_find_private(struct chat *chat, struct bytes id, const uint8_t *subject,
                                    struct channel_info *out);
/* The same, also in the trash. */
[[nodiscard]] int chat_find_kept_private(struct chat *chat, struct bytes id, const uint8_t *subject,
                                         struct channel_info *out);
/* Returns 0 if the subject is a member of the private channel. */
[[nodiscard]] int chat_find_membership(struct chat *chat, const uint8_t subject[ACCOUNT_KEY_BYTES],
                                       struct bytes id);
/* Returns 0 if these people, a sorted list (account.h), have a direct channel. */
[[nodiscard]] int chat_find_direct(struct chat *chat, struct bytes people);
/* Returns 0 if the subject has ever been a member of a private channel. */
[[nodiscard]] int chat_find_past_member(struct chat *chat,
                                        const uint8_t subject[ACCOUNT_KEY_BYTES]);
/* A log index after which no member has been removed, as far as this node has applied. */
uint64_t chat_removal_index(const struct chat *chat);
/* The same for the last private channel that has appeared, which may be a direct one. It is at most
 * chat_applied(). */
uint64_t chat_private_index(struct chat *chat);
/* Fills `out` with the channel's encoded struct conversation, which may be empty. For a member's
 * view, this and chat_walk_members() are ERR_NOT_FOUND if it has been removed meanwhile. */
[[nodiscard]] int chat_find_conversation(struct chat *chat, const struct channel_info *channel,
                                         struct buf *out);

/* Finds a member by its subject key, which may be empty. `out` has views of `memory`. */
[[nodiscard]] int chat_find_member(struct chat *chat, const struct channel_info *channel,
                                   struct bytes key, struct buf *memory,
                                   struct channel_member *out);

/* Appends up to `limit` ids with the prefix, after `after`, ascending, to a list (account.h): those
 * of the subject's private channels, also in the trash, or of all outside it if `subject` is NULL.
 */
[[nodiscard]] int chat_list_private(struct chat *chat, const uint8_t *subject, struct bytes after,
                                    struct bytes prefix, size_t limit, struct buf *out);

/* Calls `each` for every member, in no useful order. A result other than 0 ends the walk. */
typedef int (*chat_member_fn)(void *context, const uint8_t key[ACCOUNT_KEY_BYTES],
                              const struct channel_member *member);
[[nodiscard]] int chat_walk_members(struct chat *chat, const struct channel_info *channel,
                                    chat_member_fn each, void *context);

#endif
