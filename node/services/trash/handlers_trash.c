/* TrashChannel and RestoreChannel. */
#include "chat/trash/trash.h"
#include "dispatch/access/sender_claims.h"
#include "dispatch/subscriptions/channel_rows.h"

/* Neither is repeated when its outcome is unknown: it could undo the other. */
static bool prepare(struct work *work, enum trash_operation operation, const char *channel_id)
{
    const struct principal *caller = work->call->caller.principal;
    const char *fault = dispatch_channel_id_fault(channel_id);
    if (fault != NULL) {
        return work_refuse_field(work, "INVALID_FIELD", fault);
    }
    struct command command = {.kind = COMMAND_TRASH};
    const struct trash_change change = {
        .operation = operation,
        .channel_id = bytes_of_text(channel_id),
        .claims = claims_pack(sender_claims_on(work, bytes_of_text(channel_id))),
        .user_id = bytes_of_text(caller != NULL ? caller->subject : ""),
    };
    work_name_sender(work, &command);
    trash_append_command(&change, command, &work->command);
    return work_prepare_encoded(work);
}

static bool trash_prepare(struct work *work)
{
    const Raftogram__V1__TrashChannelRequest *request = (const void *)work->call->request;
    return prepare(work, TRASH_PUT, request->channel_id);
}

static bool restore_prepare(struct work *work)
{
    const Raftogram__V1__RestoreChannelRequest *request = (const void *)work->call->request;
    return prepare(work, TRASH_RESTORE, request->channel_id);
}

static bool describe_event(const struct command *command, enum trash_operation operation,
                           struct admin_event *out)
{
    struct trash_change change;
    return command->kind == COMMAND_TRASH && trash_change_decode(command->value, &change) == 0 &&
           change.operation == operation && admin_event_of_channel(out, change.channel_id);
}

static bool trash_event(const struct command *command, struct admin_event *out)
{
    return describe_event(command, TRASH_PUT, out);
}

static bool restore_event(const struct command *command, struct admin_event *out)
{
    return describe_event(command, TRASH_RESTORE, out);
}

const struct method_row trash_methods[] = {
    METHOD(TRASH_CHANNEL, "TrashChannel", AUTH_MANAGE | AUTH_CREATE,
           METHOD_WRITES | METHOD_AUDITED | METHOD_NO_ALLOWANCE, trash_prepare, work_respond_empty,
           .event = trash_event,
           .forbidden = "only the owner, or a holder of conversations: [manage], may trash a "
                        "private channel; a public one needs manage, but its creator may unless it "
                        "is a default",
           .action = CHANNEL_TRASH, .activity = "Deleting a channel"),
    METHOD(RESTORE_CHANNEL, "RestoreChannel", AUTH_MANAGE | AUTH_CREATE,
           METHOD_WRITES | METHOD_AUDITED, restore_prepare, channel_row_respond,
           .event = restore_event,
           .forbidden = "only the owner, or a holder of conversations: [manage], may restore a "
                        "private channel; a public one needs manage, but its creator may if they "
                        "have trashed it",
           .action = CHANNEL_RESTORE, .activity = "Restoring a channel"),
    {0},
};
