/* The service `scheduled`. */
#ifndef RAFTOGRAM_SERVICES_SCHEDULED_H
#define RAFTOGRAM_SERVICES_SCHEDULED_H

extern const struct service scheduled_service;

#endif
