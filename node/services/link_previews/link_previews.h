/* The service `link_previews`: cards for the outside links in messages. */
#ifndef RAFTOGRAM_SERVICES_LINK_PREVIEWS_H
#define RAFTOGRAM_SERVICES_LINK_PREVIEWS_H

#include "services/link_previews/given_cards.h"

struct dispatch;
struct outbound_targets;

extern const struct service link_previews_service;

/* Sets link_previews.allowed_hosts, and takes the reference. Any thread. */
void link_previews_set_hosts(struct dispatch *dispatch, struct outbound_targets *hosts);

#endif
