/* SetLinks, and the links in a response. */
#ifndef RAFTOGRAM_SERVICES_ORGANIZATION_LINKS_H
#define RAFTOGRAM_SERVICES_ORGANIZATION_LINKS_H

#include "chat/organization/links.h"
#include "dispatch/handler.h"
#include "raftogram/v1/accounts.pb-c.h"

/* The patterns' texts are views into `links`. */
void links_fill(const struct links *links, struct arena *arena,
                Raftogram__V1__OrganizationResponse *response);

extern const struct method_row links_methods[];

#endif
