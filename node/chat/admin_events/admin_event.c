/* The encoding of an admin event in a command. */
#include "chat/admin_events/admin_event.h"

#include "base/errors.h"
#include "chat/record_codec.h"

static const struct record_field fields[] = {
    RECORD_BYTES(admin_event, actor_id, ACCOUNT_SUBJECT_BYTES_MAX),
    RECORD_BYTES(admin_event, method, ADMIN_EVENT_METHOD_BYTES_MAX),
    RECORD_BYTES(admin_event, target, COMMAND_ID_BYTES_MAX),
    RECORD_NUMBER(admin_event, is_of_channel),
    RECORD_NUMBER(admin_event, list),
    RECORD_NUMBER(admin_event, may_repeat),
    RECORD_NUMBER(admin_event, is_indirect),
    RECORD_NUMBER(admin_event, is_conditional), /* absent if 0, as in format 11 */
};

static_assert(ACCOUNT_SUBJECT_BYTES_MAX + ADMIN_EVENT_METHOD_BYTES_MAX + COMMAND_ID_BYTES_MAX +
                      10 * RECORD_COUNT(fields) <=
                  COMMAND_EVENT_BYTES_MAX,
              "the largest event fits");

void admin_event_encode(const struct admin_event *event, struct buf *out)
{
    record_encode(fields, RECORD_COUNT(fields) - (event->is_conditional ? 0 : 1), event, out);
}

int admin_event_decode(struct bytes data, struct admin_event *out)
{
    struct admin_event event = {0};
    const bool is_whole = record_decode(fields, RECORD_COUNT(fields) - 1, data, &event) == 0 ||
                          (record_decode(fields, RECORD_COUNT(fields), data, &event) == 0 &&
                           event.is_conditional == 1);
    if (!is_whole || event.method.size == 0 || event.is_of_channel > 1 ||
        event.list > EVENTS_OF_ADMINS || event.may_repeat > 1 || event.is_indirect > 1 ||
        !bytes_is_utf8(event.actor_id) || !bytes_is_utf8(event.method) ||
        !bytes_is_utf8(event.target)) {
        return ERR_CORRUPT;
    }
    *out = event;
    return 0;
}
