/* Reads the members of a channel, a page at a time. */
#ifndef RAFTOGRAM_CTL_MEMBER_PAGES_H
#define RAFTOGRAM_CTL_MEMBER_PAGES_H

#include "client/pager.h"
#include "raftogram/v1/messaging.pb-c.h"

struct member_pages {
    const char *channel_id;
    bool may_be_refused; /* then a channel that is absent or forbidden has no page, and no error */
    Raftogram__V1__ListChannelMembersResponse *page;
    int code; /* the exit code of a failed call */

    Raftogram__V1__ListChannelMembersRequest request;
    struct answer refusal;
    struct pager pager;
};

/* Replaces the page with the next one. Returns false, and leaves no page, after the last. */
bool member_pages_next(struct cluster *cluster, struct member_pages *pages);
/* Frees the page, for a caller that stops before the last. */
void member_pages_finish(struct member_pages *pages);

#endif
