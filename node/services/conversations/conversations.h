/* The service `conversations`: a reader's private and direct channels, newest first. */
#ifndef RAFTOGRAM_SERVICES_CONVERSATIONS_H
#define RAFTOGRAM_SERVICES_CONVERSATIONS_H

extern const struct service conversations_service;

#endif
