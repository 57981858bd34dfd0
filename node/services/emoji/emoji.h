/* The service `emoji`. */
#ifndef RAFTOGRAM_SERVICES_EMOJI_H
#define RAFTOGRAM_SERVICES_EMOJI_H

extern const struct service emoji_service;

#endif
