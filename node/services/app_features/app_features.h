/* The service `app_features`. */
#ifndef RAFTOGRAM_SERVICES_APP_FEATURES_H
#define RAFTOGRAM_SERVICES_APP_FEATURES_H

extern const struct service app_features_service;

#endif
