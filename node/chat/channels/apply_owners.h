/* Who may own a private channel, and who is next. For the files of apply, with the chat's lock
 * held. Errors stay in records->rc. */
#ifndef RAFTOGRAM_CHAT_APPLY_OWNERS_H
#define RAFTOGRAM_CHAT_APPLY_OWNERS_H

#include "chat/attention/apply_shared.h"

/* Returns the key of the member of longest standing who may own the channel, and is enabled if
 * `must_be_enabled`. Empty: there is none. */
struct bytes owners_find_next(struct record_access *records, uint64_t life, struct bytes oldest,
                              bool must_be_enabled);
/* The same, with a disabled member only if there is no enabled one. */
struct bytes owners_find_successor(struct record_access *records, uint64_t life,
                                   struct bytes oldest);
/* Passes the channel on if this person owns it and is a guest. It need not be pinned, and may be in
 * the trash. */
void owners_replace_guest(const struct attended *at, struct bytes user_id);

#endif
