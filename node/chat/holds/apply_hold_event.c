/* Describes what a change of a hold has added and removed. The words are stored. */
#include "chat/holds/apply_hold_event.h"

#include "base/errors.h"
#include "base/percent.h"
#include "chat/admin_events/admin_event.h"

#include <string.h>

struct description {
    struct record_access *records;
    struct admin_event event;
    struct buf detail;
    const char *list_name; /* of the list that `detail` ends with */
};

static void store_event(struct description *description)
{
    records_fail(description->records, buf_failed(&description->detail) ? ERR_NOMEM : 0);
    description->event.detail = buf_bytes(&description->detail);
    records_add_admin_event(description->records, &description->event);
    description->event.position++;
    description->list_name = NULL;
    buf_reset(&description->detail);
}

static void add_id(struct description *description, const char *list_name, struct bytes id)
{
    struct buf *detail = &description->detail;
    if (detail->size + strlen(list_name) + 2 + PERCENT_ESCAPE_BYTES * id.size >
        ADMIN_EVENT_DETAIL_BYTES_MAX) {
        store_event(description);
    }
    if (list_name == description->list_name) {
        buf_append_byte(detail, ',');
    } else {
        buf_printf(detail, "%s%s=", detail->size > 0 ? " " : "", list_name);
    }
    description->list_name = list_name;
    percent_append(detail, id);
}

static void add_people(struct description *description, const char *list_name, struct bytes ids,
                       struct bytes except)
{
    for (struct bytes id; account_list_next(&ids, &id);) {
        if (!account_list_has(except, id)) {
            add_id(description, list_name, id);
        }
    }
}

static void add_channels(struct description *description, const char *list_name,
                         struct bytes channels, struct bytes except)
{
    uint64_t life;
    for (struct bytes id; account_list_next_numbered(&channels, &life, &id);) {
        if (!hold_list_has_life(except, life)) {
            add_id(description, list_name, id);
        }
    }
}

void holds_note_event(struct record_access *records, const struct hold *before,
                      const struct hold *after)
{
    struct description description = {.records = records};
    const struct bytes event = records->chat->applier.command->event;
    if (event.size == 0 || admin_event_decode(event, &description.event) != 0) {
        return;
    }
    add_people(&description, "addedUsers", after->user_ids, before->user_ids);
    add_channels(&description, "addedChannels", after->channels, before->channels);
    add_people(&description, "removedUsers", before->user_ids, after->user_ids);
    add_channels(&description, "removedChannels", before->channels, after->channels);
    store_event(&description);
    buf_finish(&description.detail);
}
