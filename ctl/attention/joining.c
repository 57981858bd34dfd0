/* channel join, leave, archive and default. */
#include "attention/joining.h"

#include "accounts/accounts.h"
#include "channels/channel.h"
#include "channels/conversations.h"
#include "cli/complain.h"

#include <string.h>

#define SERVICE "/raftogram.v1.Messenger/"

/* Makes a call that responds with the channel. People read `before`, its id and `after`. */
static int change(struct cluster *cluster, const struct arguments *arguments, enum call_kind kind,
                  const char *path, const ProtobufCMessage *request, const char *before,
                  const char *after)
{
    Raftogram__V1__ChannelResponse *response;
    int code = channel_call(cluster, kind, path, arguments->operands[1], request,
                            &raftogram__v1__channel_response__descriptor, &response);
    if (code != 0) {
        return code;
    }
    if (!arguments->is_json) {
        accounts_say(stdout, "%s%s%s", before, arguments->operands[1], after);
    } else if (response->channel != NULL) {
        channel_show(arguments, response->channel);
    }
    raftogram__v1__channel_response__free_unpacked(response, NULL);
    return EXIT_DONE;
}

int joining_join(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__JoinChannelRequest request = RAFTOGRAM__V1__JOIN_CHANNEL_REQUEST__INIT;
    request.channel_id = arguments->operands[1];
    return change(cluster, arguments, CALL_REPEATABLE, SERVICE "JoinChannel", &request.base,
                  "you joined ", "");
}

int joining_leave(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__ListChannelsResponse *page;
    int code = channel_find(cluster, arguments->operands[1], &page);
    if (code != 0) {
        return code;
    }
    bool is_public = page != NULL && !page->channels[0]->is_private;
    const bool has_owner = page != NULL && !is_public && !page->channels[0]->is_direct;
    const bool is_last = has_owner && page->channels[0]->member_count == 1;
    raftogram__v1__list_channels_response__free_unpacked(page, NULL);
    if (!is_public) {
        code = conversation_remove_member(cluster, arguments);
        if (code == 0 && is_last) {
            accounts_say(stderr, "You were its last member, so it is in the trash. \"raftogramctl "
                                 "channel restore\" brings it back.");
        } else if (code == 0 && has_owner) {
            accounts_say(stderr, "Any hooks of yours in it pause until its owner adopts them.");
        }
        return code;
    }
    Raftogram__V1__LeaveChannelRequest request = RAFTOGRAM__V1__LEAVE_CHANNEL_REQUEST__INIT;
    request.channel_id = arguments->operands[1];
    return change(cluster, arguments, CALL_REPEATABLE, SERVICE "LeaveChannel", &request.base,
                  "you left ", "");
}

int joining_set_archived(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__ArchiveChannelRequest request = RAFTOGRAM__V1__ARCHIVE_CHANNEL_REQUEST__INIT;
    request.channel_id = arguments->operands[1];
    request.is_archived = strcmp(arguments->operands[0], "archive") == 0;
    return change(cluster, arguments, CALL_ONCE, SERVICE "ArchiveChannel", &request.base, "",
                  request.is_archived ? " is archived" : " is not archived");
}

int joining_set_default(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__SetChannelDefaultRequest request =
        RAFTOGRAM__V1__SET_CHANNEL_DEFAULT_REQUEST__INIT;
    request.channel_id = arguments->operands[1];
    request.is_default = strcmp(arguments->operands[0], "default") == 0;
    return change(cluster, arguments, CALL_ONCE, SERVICE "SetChannelDefault", &request.base,
                  request.is_default ? "new accounts join " : "new accounts do not join ", "");
}
