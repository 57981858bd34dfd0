/* The calls of ListChannelMembers. */
#include "channels/member_pages.h"

#include "cli/field.h"

bool member_pages_next(struct cluster *cluster, struct member_pages *pages)
{
    if (!pages->pager.has_started) {
        raftogram__v1__list_channel_members_request__init(&pages->request);
        pages->request.channel_id = field_of_text(pages->channel_id);
        pages->pager.cluster = cluster;
        pages->pager.call = (struct cluster_call){
            .method = "ListChannelMembers",
            .what = pages->channel_id[0] == '\0' ? NULL : "channel",
            .name = pages->channel_id,
            .may_be_forbidden = pages->may_be_refused,
            .refusal = pages->may_be_refused ? &pages->refusal : NULL,
            .request = &pages->request.base,
        };
    }
    if (!pager_next(&pages->pager)) {
        member_pages_finish(pages);
    }
    pages->page = pages->pager.page;
    pages->code = pages->pager.code;
    return pages->page != NULL;
}

void member_pages_finish(struct member_pages *pages)
{
    pages->pager.has_more = false;
    pager_finish(&pages->pager);
    pages->page = NULL;
}
