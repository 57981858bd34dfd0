/* The service `apps`: bots' commands, and the interactions that people send to them. */
#ifndef RAFTOGRAM_SERVICES_APPS_H
#define RAFTOGRAM_SERVICES_APPS_H

extern const struct service apps_service;

#endif
