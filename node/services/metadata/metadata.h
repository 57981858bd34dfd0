/* The service `metadata`: an application's own data on channels. */
#ifndef RAFTOGRAM_SERVICES_METADATA_H
#define RAFTOGRAM_SERVICES_METADATA_H

extern const struct service metadata_service;

#endif
