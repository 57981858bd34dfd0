/* Reads end users. Any thread. What is found is a view into `memory`.
 * Errors: ERR_NOT_FOUND, those of the store. */
#ifndef RAFTOGRAM_CHAT_END_USER_QUERIES_H
#define RAFTOGRAM_CHAT_END_USER_QUERIES_H

#include "chat/chat.h"
#include "chat/end_users/end_user.h"

/* Finds the account by the key of its JWTs' subject. */
[[nodiscard]] int chat_find_end_user(struct chat *chat, const uint8_t subject[ACCOUNT_KEY_BYTES],
                                     struct buf *memory, struct account *out);
bool chat_has_end_users(struct chat *chat);

/* Appends up to `limit` ids after `after` to a list (account.h), ascending. Those of erased end
 * users are left out. */
[[nodiscard]] int chat_list_end_users(struct chat *chat, struct bytes after, size_t limit,
                                      struct buf *out);

/* Returns 0 if both are members of one private channel. It takes a step from `*budget` for each
 * look-up, and at most two for each channel of the one who has fewer. Errors: also ERR_FULL (the
 * budget is used up). */
[[nodiscard]] int chat_find_shared_channel(struct chat *chat, struct bytes first_id,
                                           struct bytes second_id, size_t *budget);

#endif
