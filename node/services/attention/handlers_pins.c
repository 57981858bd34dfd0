/* SetPinned and ListPins. */
#include "base/errors.h"
#include "base/unconst.h"
#include "chat/attention/attention_queries.h"
#include "chat/messages/records.h"
#include "services/attention/attend.h"

#define TEXT_BYTES_MAX (8u << 10) /* so that all pins fit into one response */

static bool set_prepare(struct work *work)
{
    const Raftogram__V1__SetPinnedRequest *request = (const void *)work->call->request;
    const struct principal *caller = work->call->caller.principal;
    if (request->sequence == 0) {
        return work_refuse_field(work, "INVALID_FIELD", "sequence is required");
    }
    return attend_prepare(work, request->channel_id, caller != NULL ? caller->subject : "",
                          (struct command){.operation = ATTENTION_PIN,
                                           .target_sequence = request->sequence,
                                           .setting = request->is_pinned != 0});
}

static bool list_prepare(struct work *work)
{
    const Raftogram__V1__ListPinsRequest *request = (const void *)work->call->request;
    return attend_prepare_read(work, request->channel_id, "");
}

static int add_row(struct work *work, const struct channel_info *channel, const struct pin *pin,
                   Raftogram__V1__ListPinsResponse *out)
{
    struct current_message current;
    int rc = pin->sequence < channel->first_sequence
                 ? ERR_NOT_FOUND
                 : current_message_load(work, channel, pin->sequence, TEXT_BYTES_MAX, &current);
    if (rc != 0) {
        return rc == ERR_NOT_FOUND ? 0 : rc;
    }
    Raftogram__V1__Pin *row = PROTO_ADD(&work->arena, out, pins);
    row->message = current.message;
    row->text = current.text;
    row->pinned_by = unconst(pin->pinned_by.data);
    if (current.editor_id != NULL) {
        row->editor_case = RAFTOGRAM__V1__PIN__EDITOR_EDITOR_ID;
        row->editor_id = current.editor_id;
    }
    return 0;
}

static void list_read(struct work *work)
{
    const Raftogram__V1__ListPinsRequest *request = (const void *)work->call->request;
    struct chat *chat = work->dispatch->chat;
    struct channel_info channel;
    if (!work_find_channel(work, request->channel_id, &channel)) {
        return;
    }
    Raftogram__V1__ListPinsResponse response = RAFTOGRAM__V1__LIST_PINS_RESPONSE__INIT;
    SCOPED(buf) record = {};
    int rc =
        chat_read_record(chat, RECORD_KEY(pin_list_record, channel_info_life(&channel)), &record);
    struct bytes rest = buf_bytes(&record);
    for (struct pin pin;
         rc == 0 && response.n_pins < ATTENTION_PINS_MAX && pin_list_next(&rest, &pin);) {
        rc = add_row(work, &channel, &pin, &response);
    }
    work_respond(work, rc, &response.base);
}

const struct method_row pin_methods[] = {
    METHOD(SET_PINNED, "SetPinned", AUTH_SEND, METHOD_WRITES, set_prepare, work_respond_empty,
           .action = CHANNEL_CURATE),
    METHOD(LIST_PINS, "ListPins", AUTH_READ, METHOD_COMPRESSIBLE | METHOD_FOR_END_USERS,
           list_prepare, work_finish_with_outcome, list_read, .action = CHANNEL_READ),
    {0},
};
