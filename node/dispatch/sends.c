/* Every send passes here, so it compares descriptors and looks up no field by its name. */
#include "dispatch/sends.h"

#include <string.h>

Raftogram__V1__SendMessageRequest *sends_get(ProtobufCMessage *request, size_t position)
{
    const ProtobufCMessageDescriptor *type = request->descriptor;
    if (type == &raftogram__v1__send_messages_request__descriptor) {
        const Raftogram__V1__SendMessagesRequest *batch = (void *)request;
        return position < batch->n_messages ? batch->messages[position] : NULL;
    }
    if (type == &raftogram__v1__publish_request__descriptor) {
        const Raftogram__V1__PublishRequest *frame = (void *)request;
        return position < frame->n_messages ? frame->messages[position] : NULL;
    }
    if (type == &raftogram__v1__schedule_message_request__descriptor) {
        const Raftogram__V1__ScheduleMessageRequest *schedule = (void *)request;
        return position == 0 ? schedule->message : NULL;
    }
    return type == &raftogram__v1__send_message_request__descriptor && position == 0
               ? (void *)request
               : NULL;
}

size_t sends_layout_bytes(ProtobufCMessage *request)
{
    size_t size_bytes = 0;
    const Raftogram__V1__SendMessageRequest *message;
    for (size_t i = 0; (message = sends_get(request, i)) != NULL; i++) {
        size_bytes += message->layout[0] != '\0' ? strlen(message->layout) : 0;
    }
    return size_bytes;
}
