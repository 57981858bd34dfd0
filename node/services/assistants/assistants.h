/* The service `assistants`. */
#ifndef RAFTOGRAM_SERVICES_ASSISTANTS_H
#define RAFTOGRAM_SERVICES_ASSISTANTS_H

extern const struct service assistants_service;

#endif
