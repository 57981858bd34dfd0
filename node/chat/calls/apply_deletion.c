/* Removes the records of a call when its message is deleted. */
#include "chat/calls/apply_call.h"

void calls_note_deletion(struct record_access *records, uint64_t life,
                         const struct message *message)
{
    /* Older logs need no look-up, since only a command of this format writes the records. */
    if (records->chat->applier.working.command_format < COMMAND_CALLS_FORMAT ||
        !bytes_has_prefix(message_client_id(message), bytes_of_text(CALL_MESSAGE_PREFIX))) {
        return;
    }
    const struct record_key ended = RECORD_KEY(ended_call_record, life, message->sequence);
    if (records_get(records, ended).size > 0) {
        records_put(records, ended, (struct bytes){0});
    }
    const struct record_key prefix = RECORD_PREFIX(call_attendee_record, life, message->sequence);
    for (struct record_key key = {0}; records_next(records, prefix, &key, NULL);) {
        records_put(records, key, (struct bytes){0});
    }
}
