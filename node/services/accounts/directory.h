/* Finds accounts by the words of their ids and names. The index is in each node's memory, not in
 * the log: it is built by the first query, and each query brings it up to date. So it covers
 * accounts of any release, and follows this program's version of Unicode. A replicated index would
 * need the folded words in every command that sets a name. */
#ifndef RAFTOGRAM_SERVICES_DIRECTORY_H
#define RAFTOGRAM_SERVICES_DIRECTORY_H

#include "chat/accounts/account_queries.h"

#include <pthread.h>

/* Sorted by their texts. */
struct directory_entries {
    struct directory_entry *items;
    size_t count;
    size_t capacity;
};

struct directory {
    struct chat *chat;
    pthread_mutex_t lock; /* guards the rest */
    bool is_built;
    uint64_t as_of; /* a log index; it may miss later changes */
    struct directory_entries ids;
    struct directory_entries words;
};

void directory_init(struct directory *directory, struct chat *chat);
void directory_finish(struct directory *directory);

/* Appends up to `limit` ids after `after` to a list (chat/accounts/account.h), ascending: those for
 * which each word of the query begins a word of the id or the name, and which have all `flags`.
 * With flags the query may be empty. ACCOUNT_IS_QUIET may be out of date. May read the store. Any
 * thread. Errors: ERR_NOMEM, those of the store. */
[[nodiscard]] int directory_find(struct directory *directory, struct bytes query_text,
                                 uint64_t flags, const char *after, size_t limit, struct buf *out);
/* True if the query would find the account. Without memory it is false, and `memory` has failed. */
bool directory_matches(struct bytes query_text, const struct account *account, struct buf *memory);

#endif
