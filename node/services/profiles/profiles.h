/* The service `profiles`: a person's title, pronouns and phone number. */
#ifndef RAFTOGRAM_SERVICES_PROFILES_H
#define RAFTOGRAM_SERVICES_PROFILES_H

#include "chat/profiles/profile.h"
#include "dispatch/handler.h"
#include "raftogram/v1/accounts.pb-c.h"

extern const struct service profiles_service;

/* Adds those of the three fields that the request has to `change`. False: the call has been ended.
 */
[[nodiscard]] bool profiles_take(struct work *work, const Raftogram__V1__SetProfileRequest *request,
                                 struct profile_change *change);
/* Adds what the caller may see of the user's profile. It is the only way to read one. Errors: those
 * of the store. */
[[nodiscard]] int profiles_show(struct work *work, Raftogram__V1__User *user);

#endif
