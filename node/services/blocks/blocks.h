/* The service `blocks`. */
#ifndef RAFTOGRAM_SERVICES_BLOCKS_H
#define RAFTOGRAM_SERVICES_BLOCKS_H

extern const struct service blocks_service;

#endif
