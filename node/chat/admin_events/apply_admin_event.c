/* Appends an event to its list. A list's first record is its newest, so it needs no counter. */
#include "base/errors.h"
#include "chat/admin_events/apply_events.h"
#include "chat/admin_events/event_shares.h"
#include "chat/apply_record_access.h"

/* Returns its sequence; 0 if the list is empty. */
static uint64_t find_newest(struct record_access *records, uint64_t list, struct bytes *value)
{
    struct record_key key = {0};
    struct key_parts parts;
    if (!records_next(records, RECORD_PREFIX(admin_event_record, list), &key, value)) {
        return 0;
    }
    if (!record_key_parse(&admin_event_record, record_key_bytes(&key), &parts)) {
        records_fail(records, ERR_CORRUPT);
        return 0;
    }
    return parts.sequence;
}

static bool is_same(const struct admin_event *event, struct bytes stored)
{
    struct admin_event other;
    return RECORD_DECODE(admin_event_record, stored, &other) == 0 &&
           bytes_equal(event->actor_id, other.actor_id) &&
           bytes_equal(event->method, other.method) && bytes_equal(event->target, other.target);
}

static uint64_t choose_list(const struct record_access *records, const struct admin_event *event)
{
    if (!events_have_details(records)) {
        return event->list;
    }
    const bool is_by_admin = event->list == EVENTS_OF_ADMINS && event->actor_id.size > 0;
    /* The caller chooses an export's detail, so those never merge, and their list must evict. */
    if (!is_by_admin && bytes_equal(event->method, bytes_of_text("Export"))) {
        return EVENTS_OF_MEMBERS;
    }
    if (event->is_of_channel) {
        return is_by_admin ? EVENTS_OF_ADMINS_IN_CHANNELS : EVENTS_OF_MEMBERS;
    }
    /* An import brings thousands of new accounts and of guests' channels. */
    const bool comes_in_bulk = event->is_permanent || event->channel_id.size > 0;
    return is_by_admin && !comes_in_bulk ? EVENTS_OF_ADMINS : EVENTS_OF_PEOPLE;
}

void records_add_admin_event(struct record_access *records, const struct admin_event *event)
{
    struct bytes newest = {0};
    const uint64_t list = choose_list(records, event);
    const uint64_t sequence = find_newest(records, list, &newest) + 1 + event->position;
    if (event->may_repeat && is_same(event, newest)) {
        return;
    }
    struct admin_event stored = *event;
    stored.unix_ms = records->now_ms;
    stored.order = sequence;
    for (uint64_t other = 0; other < EVENT_LISTS; other++) {
        stored.order += other != list ? find_newest(records, other, NULL) : 0;
    }
    stored.actor_id = event->is_indirect ? (struct bytes){0} : event->actor_id;
    uint8_t holder[ACCOUNT_KEY_BYTES];
    if (list == EVENTS_OF_MEMBERS) {
        account_subject_key(event->actor_id, holder);
        stored.holder = (struct bytes){holder, sizeof(holder)};
        records_share_admin_event(records, holder, sequence);
    } else if (list == EVENTS_OF_PEOPLE && !event->is_permanent) {
        stored.holder = (struct bytes){holder, sizeof(holder)};
        records_share_personal_event(records, event, sequence, holder);
    } else if (list != EVENTS_OF_PEOPLE && sequence > ADMIN_EVENTS_MAX) {
        records_put(records, RECORD_KEY(admin_event_record, list, sequence - ADMIN_EVENTS_MAX),
                    (struct bytes){0});
    }
    RECORDS_PUT(records, &stored, admin_event_record, list, sequence);
}
