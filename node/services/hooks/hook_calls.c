/* The way of a change of a hook into the log. */
#include "services/hooks/hook_calls.h"

#include "base/errors.h"
#include "base/hex.h"
#include "dispatch/access/sender_claims.h"

static void start_again(struct work *work)
{
    if (work_identify_caller(work)) {
        const struct node_request *before = &work->request;
        work->request = (struct node_request){.deadline_ns = before->deadline_ns,
                                              .may_forward = before->may_forward,
                                              .may_repeat = before->may_repeat,
                                              .done = before->done};
        buf_reset(&work->command);
        buf_reset(&work->caller);
        work->start(work);
    }
}

bool hook_call_look_again(struct work *work, int error)
{
    if ((error != ERR_NOT_FOUND && error != ERR_ACCESS) || work->tries > 0) {
        return false;
    }
    work->tries++;
    /* Without a leader the call fails with that error: a sender retries it, but not a 404. */
    work_catch_up(work, start_again);
    return true;
}

void hook_call_submit(struct work *work, const struct hook_change *change,
                      const struct channel_info *channel, struct command *command)
{
    SCOPED(buf) value = {};
    hook_change_encode(change, &value);
    command->kind = COMMAND_HOOK;
    command->value = buf_bytes(&value);
    command->channel_id = bytes_of_text(channel_plain_id(channel));
    command->minds_leavers = change->operation == HOOK_ADOPT;
    sender_claims_write_found(work, channel, command);
    command_encode(command, &work->command);
    work->command.failed |= buf_failed(&value);
    if (work_prepare_encoded(work)) {
        work_submit(work);
    }
}

void hook_call_submit_global(struct work *work, const uint8_t id[HOOK_ID_BYTES],
                             struct global_hook_change change)
{
    char text[2 * HOOK_ID_BYTES + 1];
    hex_write(id, HOOK_ID_BYTES, text);
    change.hook_id = bytes_of_text(text);
    global_hook_append_command(&change, (struct command){}, &work->command);
    work->is_privileged = true;
    if (work_prepare_encoded(work)) {
        work_submit(work);
    }
}
