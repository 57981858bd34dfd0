/* The calls to dispatch that several commands make. */
#include "base/unconst.h"
#include "client.h"

#include <string.h>

#define MEMBERS_AT_ONCE 1000

void irc_list_channels(struct irc_request *request, const char *prefix, const char *after_id,
                       uint32_t limit, irc_step *then, irc_step *failed)
{
    Raftogram__V1__ListChannelsRequest list = RAFTOGRAM__V1__LIST_CHANNELS_REQUEST__INIT;
    list.prefix = unconst(prefix);
    list.after_channel_id = unconst(after_id);
    list.limit = limit;
    irc_call(request, DISPATCH_LIST_CHANNELS, &list.base, then, failed);
}

/* An id sorts before all others that begin with it. */
void irc_look_up(struct irc_request *request, irc_step *then, irc_step *failed)
{
    irc_list_channels(request, request->channel_id, "", 1, then, failed);
}

const Raftogram__V1__Channel *irc_found_channel(const struct irc_request *request)
{
    const Raftogram__V1__ListChannelsResponse *list = request->response;
    bool is_found =
        list->n_channels > 0 && strcmp(list->channels[0]->channel_id, request->channel_id) == 0;
    return is_found ? list->channels[0] : NULL;
}

/* ListUnread begins after an id. None is between `after` and the channel's: 0xff is not UTF-8. */
void irc_look_up_mark(struct irc_request *request, const char *id, irc_step *then, irc_step *failed)
{
    char after[IRC_ID_SIZE] = {0};
    size_t size = strlen(id);
    memcpy(after, id, size + 1);
    if (size > 0) {
        after[size - 1]--;
        after[size] = size < IRC_ID_BYTES_MAX ? '\xff' : '\0';
    }
    Raftogram__V1__ListUnreadRequest query = RAFTOGRAM__V1__LIST_UNREAD_REQUEST__INIT;
    query.reader_id = request->client->user_id;
    query.after_channel_id = after;
    query.limit = 1;
    irc_call(request, DISPATCH_LIST_UNREAD, &query.base, then, failed);
}

const Raftogram__V1__UnreadRow *irc_found_mark(const struct irc_request *request, const char *id)
{
    const Raftogram__V1__ListUnreadResponse *list = request->response;
    bool is_found = list->n_rows > 0 && strcmp(list->rows[0]->channel_id, id) == 0;
    return is_found ? list->rows[0] : NULL;
}

static void list_members(struct irc_request *request, const char *id, const char *after_user_id,
                         irc_step *then)
{
    Raftogram__V1__ListChannelMembersRequest list =
        RAFTOGRAM__V1__LIST_CHANNEL_MEMBERS_REQUEST__INIT;
    list.channel_id = unconst(id);
    list.after_user_id = unconst(after_user_id);
    list.limit = MEMBERS_AT_ONCE;
    irc_call(request, DISPATCH_LIST_CHANNEL_MEMBERS, &list.base, then, then);
}

void irc_look_up_owner(struct irc_request *request, const char *id, irc_step *then)
{
    list_members(request, id, "", then);
}

const char *irc_found_owner(struct irc_request *request, const char *id, irc_step *then)
{
    const Raftogram__V1__ListChannelMembersResponse *page = request->response;
    for (size_t i = 0; page != NULL && i < page->n_members; i++) {
        if (page->members[i]->is_owner) {
            return page->members[i]->user_id;
        }
    }
    if (page == NULL || !page->has_more || page->n_members == 0) {
        return "";
    }
    list_members(request, id, page->members[page->n_members - 1]->user_id, then);
    return NULL;
}

void irc_read_before(struct irc_request *request, uint64_t sequence, uint32_t limit, irc_step *then,
                     irc_step *failed)
{
    Raftogram__V1__ReadHistoryRequest read = RAFTOGRAM__V1__READ_HISTORY_REQUEST__INIT;
    read.channel_id = request->channel_id;
    read.before_sequence = sequence;
    read.limit = limit;
    irc_call(request, DISPATCH_READ_HISTORY, &read.base, then, failed);
}

void irc_read_at(struct irc_request *request, int64_t unix_ms, irc_step *then, irc_step *failed)
{
    Raftogram__V1__ReadHistoryRequest read = RAFTOGRAM__V1__READ_HISTORY_REQUEST__INIT;
    read.channel_id = request->channel_id;
    read.from_time_unix_ms = unix_ms > 0 ? unix_ms : 0;
    read.limit = 1;
    irc_call(request, DISPATCH_READ_HISTORY, &read.base, then, failed);
}

void irc_get_presence(struct irc_request *request, irc_step *then)
{
    Raftogram__V1__GetPresenceRequest get = RAFTOGRAM__V1__GET_PRESENCE_REQUEST__INIT;
    get.channel_id = request->channel_id;
    irc_call(request, DISPATCH_GET_PRESENCE, &get.base, then, then);
}
