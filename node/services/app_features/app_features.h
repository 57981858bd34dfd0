/* The service `app_features`: what apps declare, and the shortcuts and tabs that people then use.
 */
#ifndef RAFTOGRAM_SERVICES_APP_FEATURES_H
#define RAFTOGRAM_SERVICES_APP_FEATURES_H

extern const struct service app_features_service;

#endif
