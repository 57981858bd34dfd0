/* The service `views`: apps' modals and Homes. */
#ifndef RAFTOGRAM_SERVICES_VIEWS_H
#define RAFTOGRAM_SERVICES_VIEWS_H

extern const struct service views_service;

#endif
