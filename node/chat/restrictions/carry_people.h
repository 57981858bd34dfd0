/* Carries the restrictions of people (restrictions.h). */
#ifndef RAFTOGRAM_CHAT_CARRY_PEOPLE_H
#define RAFTOGRAM_CHAT_CARRY_PEOPLE_H

#include "chat/restrictions/carry.h"

/* Logins, roles, guests and disablings, also of subjects without an account. */
void carry_people(struct carry *carry);
/* Follows carry_people(). Each erasure is carried out to its end. */
void carry_erasures(struct carry *carry);

#endif
