/* The calls and small parsers that several queries use. */
#include "queries.h"

#include "base/errors.h"
#include "base/unconst.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#define PRIVATE_ID_PREFIX "pv"
#define CHANNELS_PAGE_LIMIT 1000

void irc_look_up(struct irc_request *request, irc_done *done)
{
    /* An id sorts before all others that begin with it. */
    Raftogram__V1__ListChannelsRequest list = RAFTOGRAM__V1__LIST_CHANNELS_REQUEST__INIT;
    list.prefix = request->channel_id;
    list.limit = 1;
    irc_call(request, DISPATCH_LIST_CHANNELS, &list.base, done);
}

const Raftogram__V1__Channel *irc_found_channel(const struct irc_request *request,
                                                const void *response)
{
    const Raftogram__V1__ListChannelsResponse *list = response;
    bool is_found = list != NULL && list->n_channels > 0 &&
                    strcmp(list->channels[0]->channel_id, request->channel_id) == 0;
    return is_found ? list->channels[0] : NULL;
}

static void list_private(struct irc_request *request, const char *after_channel_id, irc_done *done)
{
    Raftogram__V1__ListChannelsRequest list = RAFTOGRAM__V1__LIST_CHANNELS_REQUEST__INIT;
    list.prefix = unconst(PRIVATE_ID_PREFIX);
    list.after_channel_id = unconst(after_channel_id);
    list.limit = CHANNELS_PAGE_LIMIT;
    irc_call(request, DISPATCH_LIST_CHANNELS, &list.base, done);
}

static void on_private_channels(struct irc_request *request, const struct dispatch_status *status,
                                const void *response)
{
    const Raftogram__V1__ListChannelsResponse *page = response;
    if (page == NULL) {
        irc_reply_status(request, status, 0);
        return;
    }
    for (size_t i = 0; i < page->n_channels; i++) {
        char nick[IRC_NAME_SIZE];
        const char *peer = irc_peer_of(page->channels[i], request->client->user_id);
        if (peer != NULL &&
            irc_name_equal(irc_name_of_user(bytes_of_text(peer), nick), request->target)) {
            (void)snprintf(request->channel_id, sizeof(request->channel_id), "%s",
                           page->channels[i]->channel_id);
            irc_name_of_user(bytes_of_text(peer), request->target);
            request->then(request);
            return;
        }
    }
    if (page->has_more) {
        list_private(request, page->channels[page->n_channels - 1]->channel_id,
                     on_private_channels);
    } else {
        request->then(request);
    }
}

void irc_find_target(struct irc_request *request, const char *name, irc_step *then)
{
    if (irc_resolve(request, name) == ERR_NOT_FOUND && name[0] != '#') {
        request->then = then;
        list_private(request, "", on_private_channels);
    } else {
        then(request);
    }
}

void irc_read_history(struct irc_request *request, Raftogram__V1__ReadHistoryRequest *read,
                      irc_done *done)
{
    read->channel_id = request->channel_id;
    irc_call(request, DISPATCH_READ_HISTORY, &read->base, done);
}

void irc_get_presence(struct irc_request *request, const char *channel_id, irc_done *done)
{
    Raftogram__V1__GetPresenceRequest get = RAFTOGRAM__V1__GET_PRESENCE_REQUEST__INIT;
    get.channel_id = unconst(channel_id);
    irc_call(request, DISPATCH_GET_PRESENCE, &get.base, done);
}

bool irc_is_history(const Raftogram__V1__StoredMessage *message)
{
    return message->kind == RAFTOGRAM__V1__MESSAGE_KIND__MESSAGE && !message->is_deleted;
}

bool irc_parse_timestamp(const char *param, int64_t *unix_ms)
{
    static const char prefix[] = "timestamp=";
    return strncmp(param, prefix, strlen(prefix)) == 0 &&
           irc_time_parse(param + strlen(prefix), unix_ms);
}

/* Only the latest "*" is ever tried again, so the time is at most quadratic. */
bool irc_mask_matches(struct bytes mask, const char *name)
{
    const unsigned char *pattern = mask.data;
    const char *retry_name = NULL;
    size_t retry_at = 0;
    size_t at = 0;
    while (at < mask.size || *name != '\0') {
        if (at < mask.size && pattern[at] == '*') {
            retry_at = ++at;
            retry_name = name;
        } else if (at < mask.size && *name != '\0' &&
                   (pattern[at] == '?' || tolower(pattern[at]) == tolower((unsigned char)*name))) {
            at++;
            name++;
        } else if (retry_name != NULL && *retry_name != '\0') {
            at = retry_at;
            name = ++retry_name;
        } else {
            return false;
        }
    }
    return true;
}

const struct dispatch_status *irc_keep(struct irc_request *request, struct irc_kept *kept,
                                       const struct dispatch_status *status, const void *response)
{
    static const struct dispatch_status overloaded = {
        .code = DISPATCH_RESOURCE_EXHAUSTED,
        .reason = "OVERLOADED",
        .message = "this node is short of memory: try again later",
    };
    const ProtobufCMessage *message = response;
    irc_kept_finish(kept);
    if (message == NULL) {
        return status;
    }
    size_t size = protobuf_c_message_get_packed_size(message);
    struct budget *memory = request->client->service->host.memory;
    if (!budget_take(memory, 2 * size)) {
        return &overloaded;
    }
    *kept = (struct irc_kept){.memory = memory, .bytes = 2 * size};
    kept->response = irc_copy_message(message);
    return kept->response != NULL ? NULL : &overloaded;
}

void irc_kept_finish(struct irc_kept *kept)
{
    protobuf_c_message_free_unpacked(kept->response, NULL);
    if (kept->memory != NULL) {
        budget_give(kept->memory, kept->bytes);
    }
    *kept = (struct irc_kept){0};
}
