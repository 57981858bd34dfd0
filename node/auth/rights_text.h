/* Compares permissions between nodes, and across reloads. Any thread. */
#ifndef RAFTOGRAM_AUTH_RIGHTS_TEXT_H
#define RAFTOGRAM_AUTH_RIGHTS_TEXT_H

#include "auth/auth.h"

/* Appends bytes that are equal only if the same subject may do the same in every channel. */
void auth_append_rights(const struct auth_rules *rules, const struct principal *principal,
                        struct buf *out);

#endif
