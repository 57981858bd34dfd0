/* The service `views`. */
#ifndef RAFTOGRAM_SERVICES_VIEWS_H
#define RAFTOGRAM_SERVICES_VIEWS_H

extern const struct service views_service;

#endif
