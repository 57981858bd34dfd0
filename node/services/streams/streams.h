/* The service `streams`. */
#ifndef RAFTOGRAM_SERVICES_STREAMS_H
#define RAFTOGRAM_SERVICES_STREAMS_H

extern const struct service streams_service;

#endif
