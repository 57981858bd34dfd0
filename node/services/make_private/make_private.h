/* MakeChannelPrivate. */
#ifndef RAFTOGRAM_SERVICES_MAKE_PRIVATE_H
#define RAFTOGRAM_SERVICES_MAKE_PRIVATE_H

extern const struct service make_private_service;

#endif
