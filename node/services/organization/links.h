/* SetLinks, and the links in a response. */
#ifndef RAFTOGRAM_SERVICES_ORGANIZATION_LINKS_H
#define RAFTOGRAM_SERVICES_ORGANIZATION_LINKS_H

#include "chat/organization/links.h"
#include "dispatch/handler.h"
#include "raftogram/v1/accounts.pb-c.h"

/* What a response points to. */
struct links_memory {
    char call_url[LINKS_URL_BYTES_MAX + 1];
    Raftogram__V1__LinkPattern patterns[LINKS_PATTERNS_MAX];
    Raftogram__V1__LinkPattern *list[LINKS_PATTERNS_MAX];
};

/* The patterns' texts are views into `links`. */
void links_fill(const struct links *links, struct links_memory *memory,
                Raftogram__V1__OrganizationResponse *response);

extern const struct method_row links_methods[];

#endif
