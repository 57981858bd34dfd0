/* Carries legal holds (restrictions.h). Each gets the people and channels that either backup names,
 * so one that was released since is back. It loses only those who have been erased. */
#ifndef RAFTOGRAM_CHAT_CARRY_HOLDS_H
#define RAFTOGRAM_CHAT_CARRY_HOLDS_H

#include "chat/restrictions/carry.h"

void carry_holds(struct carry *carry);

#endif
