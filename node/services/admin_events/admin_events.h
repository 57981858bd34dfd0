/* The service `admin_events`: it lists them. Other methods' rows say what is one. */
#ifndef RAFTOGRAM_SERVICES_ADMIN_EVENTS_H
#define RAFTOGRAM_SERVICES_ADMIN_EVENTS_H

extern const struct service admin_events_service;

#endif
