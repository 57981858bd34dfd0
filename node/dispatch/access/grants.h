/* What roles grant. */
#ifndef RAFTOGRAM_DISPATCH_GRANTS_H
#define RAFTOGRAM_DISPATCH_GRANTS_H

#include "auth/account.h"

/* True if one of the roles has `users`, `backup`, `operate` or `access`. */
bool grants_are_powerful(const struct auth_rules *rules, uint64_t role_bits);

#endif
