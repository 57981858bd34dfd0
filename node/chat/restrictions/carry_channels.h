/* Carries the restrictions of channels and groups (restrictions.h). Of one that has been deleted
 * since, the later backup knows nothing. It stays as it was, since a restore may be meant to bring
 * it back. */
#ifndef RAFTOGRAM_CHAT_CARRY_CHANNELS_H
#define RAFTOGRAM_CHAT_CARRY_CHANNELS_H

#include "chat/restrictions/carry.h"

/* Public channels that have been made private since. */
void carry_moves(struct carry *carry);
/* Removals from groups and from private channels, and those of guests from public ones. */
void carry_removals(struct carry *carry);

#endif
