/* Dispatch's part of the rules for buttons and private answers. Apply has the rest
 * (chat/apps/apply_extras.h). */
#include "services/messages/extras.h"

#include "base/errors.h"
#include "chat/apps/extras.h"
#include "dispatch/access/sender_claims.h"

#include <string.h>

static uint8_t pack_read_claims(const struct work *work, struct bytes channel_id)
{
    struct access_view view;
    (void)access_open_view(work->dispatch, &work->call->caller, AUTH_READ, &view);
    const uint8_t reach =
        view.principal != NULL
            ? (uint8_t)claims_pack(sender_claims_to_read(view.rules, view.principal, channel_id))
            : 0;
    access_close_view(&view);
    return reach;
}

bool extras_prepare(struct work *work, const Raftogram__V1__SendMessageRequest *request,
                    struct buf *memory, struct command *command)
{
    if (request->n_buttons > MESSAGE_BUTTONS_MAX) {
        return work_refuse_field(work, "INVALID_FIELD", "a message has at most 25 buttons");
    }
    if (strlen(request->layout) > MESSAGE_LAYOUT_BYTES_MAX) {
        return work_refuse_field(work, "PAYLOAD_TOO_LARGE", "layout: it has more than 256 KiB");
    }
    if (request->about_thread_sequence != 0 && request->about_channel_id[0] == '\0') {
        return work_refuse_field(work, "INVALID_FIELD",
                                 "about_thread_sequence needs about_channel_id");
    }
    struct message_extras extras = {
        .button_count = request->n_buttons,
        .thread_sequence = request->about_thread_sequence,
        .stream_part = request->is_streaming ? STREAM_PART_START : STREAM_PART_NONE,
        .layout = request->layout[0] != '\0' ? request->layout : NULL,
    };
    for (size_t i = 0; i < request->n_buttons; i++) {
        const Raftogram__V1__Button *button = request->buttons[i];
        if ((unsigned)button->style > BUTTON_DANGER) {
            return work_refuse_field(work, "INVALID_FIELD",
                                     "buttons: style must be PLAIN, PRIMARY or DANGER");
        }
        extras.buttons[i] = (struct message_button){button->action_id, button->label, button->value,
                                                    (uint8_t)button->style};
    }
    const struct principal *caller = work->call->caller.principal;
    if (caller == NULL || !caller->standing.has_account ||
        strcmp(caller->subject, request->author_id) != 0) {
        return work_refuse(work, COMMAND_NOT_FROM_BOT);
    }
    if (request->about_channel_id[0] != '\0') {
        extras.about_channel_id = request->about_channel_id;
        command->about_reach = pack_read_claims(work, bytes_of_text(request->about_channel_id));
    }
    buf_reset(memory);
    message_extras_encode(&extras, memory);
    if (buf_failed(memory)) {
        work_finish_with_error(work, ERR_NOMEM);
        return false;
    }
    command->extras = buf_bytes(memory);
    command->has_rich_extras = message_extras_are_rich(&extras);
    work_name_sender(work, command);
    return true;
}

bool extras_are_allowed(const struct leader_check *leader, const struct command *message)
{
    struct message_extras extras;
    if (!message_extras_decode(message->extras, &extras) ||
        !leader_check_is_caller(leader, message->author_id)) {
        return false;
    }
    if (extras.about_channel_id == NULL || message->about_reach == 0) {
        return true;
    }
    const struct claims stated = claims_unpack(message->about_reach);
    const struct claims granted = sender_claims_to_read(leader->rules, leader->principal,
                                                        bytes_of_text(extras.about_channel_id));
    return (stated.grants & ~granted.grants) == 0 &&
           (stated.is_not_public || !granted.is_not_public);
}
