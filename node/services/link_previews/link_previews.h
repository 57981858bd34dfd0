/* The service `link_previews`: cards for the outside links in messages. */
#ifndef RAFTOGRAM_SERVICES_LINK_PREVIEWS_H
#define RAFTOGRAM_SERVICES_LINK_PREVIEWS_H

extern const struct service link_previews_service;

#endif
