/* channel join, leave, archive and default. */
#include "attention/joining.h"

#include "accounts/accounts.h"
#include "channels/channel.h"
#include "channels/conversations.h"
#include "cli/complain.h"

#include <string.h>

/* Makes a call that responds with the channel. People read `before`, its id and `after`. */
static int change(struct cluster *cluster, const struct arguments *arguments, enum call_kind kind,
                  const char *method, const ProtobufCMessage *request, const char *before,
                  const char *after)
{
    SCOPED_PROTO Raftogram__V1__ChannelResponse *response = NULL;
    int code = channel_call(cluster, kind, method, arguments->operands[1], request, &response);
    if (code != 0) {
        return code;
    }
    if (!arguments->is_json) {
        accounts_say(stdout, "%s%s%s", before, arguments->operands[1], after);
    } else if (response->channel != NULL) {
        channel_show(arguments, response->channel);
    }
    return EXIT_DONE;
}

int joining_join(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__JoinChannelRequest request = RAFTOGRAM__V1__JOIN_CHANNEL_REQUEST__INIT;
    request.channel_id = arguments->operands[1];
    return change(cluster, arguments, CALL_REPEATABLE, "JoinChannel", &request.base, "you joined ",
                  "");
}

int joining_leave(struct cluster *cluster, const struct arguments *arguments)
{
    SCOPED_PROTO Raftogram__V1__ListChannelsResponse *page = NULL;
    int code = channel_find(cluster, arguments->operands[1], &page);
    if (code != 0) {
        return code;
    }
    bool is_public = page != NULL && !page->channels[0]->is_private;
    const bool has_owner = page != NULL && !is_public && !page->channels[0]->is_direct;
    const bool is_last = has_owner && page->channels[0]->member_count == 1;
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
    return change(cluster, arguments, CALL_REPEATABLE, "LeaveChannel", &request.base, "you left ",
                  "");
}

int joining_set_archived(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__ArchiveChannelRequest request = RAFTOGRAM__V1__ARCHIVE_CHANNEL_REQUEST__INIT;
    request.channel_id = arguments->operands[1];
    request.is_archived = strcmp(arguments->operands[0], "archive") == 0;
    return change(cluster, arguments, CALL_ONCE, "ArchiveChannel", &request.base, "",
                  request.is_archived ? " is archived" : " is not archived");
}

int joining_set_default(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__SetChannelDefaultRequest request =
        RAFTOGRAM__V1__SET_CHANNEL_DEFAULT_REQUEST__INIT;
    request.channel_id = arguments->operands[1];
    request.is_default = strcmp(arguments->operands[0], "default") == 0;
    return change(cluster, arguments, CALL_ONCE, "SetChannelDefault", &request.base,
                  request.is_default ? "new accounts join " : "new accounts do not join ", "");
}
