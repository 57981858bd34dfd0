/* The service `channel_names`. */
#ifndef RAFTOGRAM_SERVICES_CHANNEL_NAMES_H
#define RAFTOGRAM_SERVICES_CHANNEL_NAMES_H

extern const struct service channel_names_service;

#endif
