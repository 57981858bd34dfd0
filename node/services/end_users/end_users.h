/* The service `end_users`: the users of an application, who log in with its JWTs. */
#ifndef RAFTOGRAM_SERVICES_END_USERS_H
#define RAFTOGRAM_SERVICES_END_USERS_H

extern const struct service end_users_service;

#endif
