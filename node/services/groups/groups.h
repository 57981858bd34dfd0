/* The service `groups`: sets of accounts that can be mentioned together. */
#ifndef RAFTOGRAM_SERVICES_GROUPS_H
#define RAFTOGRAM_SERVICES_GROUPS_H

extern const struct service groups_service;

#endif
