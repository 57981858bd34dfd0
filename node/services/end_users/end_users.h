/* The service `end_users`: the accounts of an application's own users, who log in with its JWTs.
 * SetEndUser and GetEndUser are with the other methods of accounts. */
#ifndef RAFTOGRAM_SERVICES_END_USERS_H
#define RAFTOGRAM_SERVICES_END_USERS_H

#include "chat/end_users/end_user.h"
#include "dispatch/command_rows.h"
#include "raftogram/v1/accounts.pb-c.h"

#define END_USERS_SET_RIGHT AUTH_PRIVATE_ACCESS
/* Either permission lists, disables and erases end users, and sees their subjects. */
#define END_USERS_RIGHTS (AUTH_USERS | AUTH_PRIVATE_ACCESS)

extern const struct service end_users_service;

/* Returns the permissions of which one is needed to disable or erase the subject. */
uint32_t end_users_rights_over(struct chat *chat, struct bytes subject);

/* The leader's check of that. */
bool end_users_may_administer(const struct leader_check *leader, struct bytes subject);

/* Gives a User the metadata, and the subject unless that is empty. */
void end_users_show(struct work *work, Raftogram__V1__User *user, const struct end_user *end_user);
/* For a read(): gives the end users among `users` the subject and the metadata that the caller may
 * see. Errors: those of the store. */
[[nodiscard]] int end_users_add_details(struct work *work, Raftogram__V1__User *const *users,
                                        size_t count);

#endif
