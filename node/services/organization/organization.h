/* The service `organization`: its name, logo and links. */
#ifndef RAFTOGRAM_SERVICES_ORGANIZATION_H
#define RAFTOGRAM_SERVICES_ORGANIZATION_H

/* A logo_url is this and the version of the logo. */
#define ORGANIZATION_LOGO_PATH "/v1/logo/"

extern const struct service organization_service;

#endif
