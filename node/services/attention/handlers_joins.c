/* Joining and leaving, a reader's settings, default channels and archiving. */
#include "dispatch/subscriptions/channel_rows.h"
#include "services/attention/attend.h"

static bool join_prepare(struct work *work)
{
    const Raftogram__V1__JoinChannelRequest *request = (const void *)work->call->request;
    work->request.may_repeat = true;
    return attend_prepare(work, request->channel_id, request->reader_id,
                          (struct command){.operation = ATTENTION_JOIN});
}

static bool leave_prepare(struct work *work)
{
    const Raftogram__V1__LeaveChannelRequest *request = (const void *)work->call->request;
    work->request.may_repeat = true;
    return attend_prepare(work, request->channel_id, request->reader_id,
                          (struct command){.operation = ATTENTION_LEAVE});
}

static bool settings_prepare(struct work *work)
{
    const Raftogram__V1__SetChannelSettingsRequest *request = (const void *)work->call->request;
    if ((unsigned)request->notify > ATTENTION_NONE) {
        return work_refuse_field(work, "INVALID_FIELD", "notify must be MENTIONS, ALL or NONE");
    }
    work->request.may_repeat = true;
    const unsigned setting = (unsigned)request->notify | (request->is_hidden ? ATTENTION_HIDES : 0);
    return attend_prepare(
        work, request->channel_id, request->reader_id,
        (struct command){.operation = ATTENTION_SET_SETTINGS, .setting = (uint8_t)setting});
}

static bool default_prepare(struct work *work)
{
    const Raftogram__V1__SetChannelDefaultRequest *request = (const void *)work->call->request;
    return attend_prepare(
        work, request->channel_id, "",
        (struct command){.operation = ATTENTION_SET_DEFAULT, .setting = request->is_default != 0});
}

static bool archive_prepare(struct work *work)
{
    const Raftogram__V1__ArchiveChannelRequest *request = (const void *)work->call->request;
    return attend_prepare(
        work, request->channel_id, "",
        (struct command){.operation = ATTENTION_ARCHIVE, .setting = request->is_archived != 0});
}

static bool archive_event(const struct command *command, struct admin_event *out)
{
    return command->kind == COMMAND_ATTEND && command->operation == ATTENTION_ARCHIVE &&
           admin_event_of_channel(out, command->channel_id);
}

static bool leave_event(const struct command *command, struct admin_event *out)
{
    return command->kind == COMMAND_ATTEND && command->operation == ATTENTION_LEAVE &&
           admin_event_defer(out);
}

const struct method_row join_methods[] = {
    METHOD(JOIN_CHANNEL, "JoinChannel", AUTH_READ, METHOD_WRITES, join_prepare, channel_row_respond,
           .action = CHANNEL_JOIN),
    METHOD(LEAVE_CHANNEL, "LeaveChannel", AUTH_READ, METHOD_WRITES | METHOD_NO_ALLOWANCE,
           leave_prepare, channel_row_respond, .action = CHANNEL_LEAVE, .event = leave_event),
    METHOD(SET_CHANNEL_SETTINGS, "SetChannelSettings", AUTH_READ,
           METHOD_WRITES | METHOD_NO_ALLOWANCE | METHOD_FOR_END_USERS, settings_prepare,
           work_respond_empty, .action = CHANNEL_READ),
    METHOD(SET_CHANNEL_DEFAULT, "SetChannelDefault", AUTH_MANAGE, METHOD_WRITES | METHOD_AUDITED,
           default_prepare, channel_row_respond, .action = CHANNEL_SET_DEFAULT,
           .activity = "Changing a channel"),
    METHOD(ARCHIVE_CHANNEL, "ArchiveChannel", AUTH_MANAGE | AUTH_CREATE,
           METHOD_WRITES | METHOD_AUDITED | METHOD_NO_ALLOWANCE, archive_prepare,
           channel_row_respond, .event = archive_event,
           .forbidden = "only a public channel's creator, a private one's owner, or a holder of "
                        "manage may archive it; a default channel needs manage, and so does "
                        "undoing what a holder of manage has archived",
           .action = CHANNEL_ARCHIVE, .activity = "Changing a channel"),
    {0},
};
