/* The service `trash`: channels that are absent until they are restored, or deleted in time. */
#ifndef RAFTOGRAM_SERVICES_TRASH_H
#define RAFTOGRAM_SERVICES_TRASH_H

extern const struct service trash_service;

#endif
