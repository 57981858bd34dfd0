/* The calls of ListChannelMembers. */
#include "channels/member_pages.h"

#include "cli/field.h"

#define PAGE_MEMBERS_MAX 1000

bool member_pages_next(struct cluster *cluster, struct member_pages *pages)
{
    const Raftogram__V1__ListChannelMembersResponse *last = pages->page;
    ProtobufCMessage *next = NULL;
    if (last == NULL || (last->has_more && last->n_members > 0)) {
        Raftogram__V1__ListChannelMembersRequest request =
            RAFTOGRAM__V1__LIST_CHANNEL_MEMBERS_REQUEST__INIT;
        request.channel_id = field_of_text(pages->channel_id);
        request.after_user_id =
            field_of_text(last == NULL ? NULL : last->members[last->n_members - 1]->user_id);
        request.limit = PAGE_MEMBERS_MAX;
        struct answer refusal;
        const struct cluster_call call = {
            .kind = CALL_READ,
            .path = "/raftogram.v1.Messenger/ListChannelMembers",
            .what = pages->channel_id[0] == '\0' ? NULL : "channel",
            .name = pages->channel_id,
            .may_be_forbidden = pages->may_be_refused,
            .refusal = pages->may_be_refused ? &refusal : NULL,
            .request = &request.base,
            .response = &raftogram__v1__list_channel_members_response__descriptor,
        };
        pages->code = cluster_call(cluster, &call, &next);
    }
    member_pages_finish(pages);
    pages->page = (Raftogram__V1__ListChannelMembersResponse *)next;
    return next != NULL;
}

void member_pages_finish(struct member_pages *pages)
{
    raftogram__v1__list_channel_members_response__free_unpacked(pages->page, NULL);
    pages->page = NULL;
}
