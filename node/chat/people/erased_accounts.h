/* The accounts that have been erased, for what removes their traces outside the state. Any thread.
 */
#ifndef RAFTOGRAM_CHAT_ERASED_ACCOUNTS_H
#define RAFTOGRAM_CHAT_ERASED_ACCOUNTS_H

#include "chat/chat.h"

/* Zeroed memory has none. */
struct erased_accounts {
    uint64_t mark;   /* changes with every erasure, and is the same on all nodes; 0: none */
    struct buf keys; /* their subject keys, sorted */
};

/* No erasure has changed anything after this log index. */
uint64_t chat_erasure_index(const struct chat *chat);

/* Reads all accounts. Owes a finish, also on error. Errors: those of the store, ERR_NOMEM. */
[[nodiscard]] int erased_accounts_read(struct chat *chat, struct erased_accounts *out);
void erased_accounts_finish(struct erased_accounts *erased);
bool erased_accounts_have(const struct erased_accounts *erased, struct bytes subject_key);

#endif
