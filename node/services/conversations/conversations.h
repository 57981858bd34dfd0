/* The service `conversations`: a reader's private and direct channels, newest first. */
#ifndef RAFTOGRAM_SERVICES_CONVERSATIONS_H
#define RAFTOGRAM_SERVICES_CONVERSATIONS_H

struct conversations {
    struct summaries *summaries;
};

extern const struct service conversations_service;

#endif
