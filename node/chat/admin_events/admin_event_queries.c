/* Merges the lists of admin events. */
#include "base/errors.h"
#include "chat/admin_events/admin_event.h"
#include "chat/records/record_queries.h"

/* The next event of one list. */
struct head {
    struct record_key key;
    struct buf memory;
    uint64_t sequence; /* 0: the list has ended */
    struct admin_event event;
};

static int advance(struct chat *chat, uint64_t list, struct head *head)
{
    const struct record_key prefix = RECORD_PREFIX(admin_event_record, list);
    struct key_parts parts;
    head->sequence = 0;
    int rc = chat_next_record(chat, &prefix, &head->key, &head->memory);
    if (rc != 0) {
        return rc == ERR_NOT_FOUND ? 0 : rc;
    }
    if (!record_key_parse(&admin_event_record, record_key_bytes(&head->key), &parts)) {
        return ERR_CORRUPT;
    }
    head->sequence = parts.sequence;
    return RECORD_DECODE(admin_event_record, buf_bytes(&head->memory), &head->event);
}

/* Returns EVENT_LISTS if all have ended. */
static size_t pick_newest(const struct head heads[EVENT_LISTS])
{
    size_t newest = EVENT_LISTS;
    for (size_t i = 0; i < EVENT_LISTS; i++) {
        if (heads[i].sequence != 0 &&
            (newest == EVENT_LISTS || heads[i].event.order > heads[newest].event.order)) {
            newest = i;
        }
    }
    return newest;
}

int chat_walk_admin_events(struct chat *chat, struct admin_event_cursor *cursor, size_t limit,
                           chat_admin_event_fn each, void *context, bool *has_more)
{
    struct head heads[EVENT_LISTS] = {0};
    int rc = 0;
    for (uint64_t list = 0; list < EVENT_LISTS && rc == 0; list++) {
        if (cursor->before[list] != 0) {
            heads[list].key = RECORD_KEY(admin_event_record, list, cursor->before[list]);
        }
        rc = advance(chat, list, &heads[list]);
        /* Later pages leave out what is added from now on. */
        cursor->before[list] = heads[list].sequence + 1;
    }
    for (size_t count = 0; rc == 0 && count < limit && pick_newest(heads) < EVENT_LISTS; count++) {
        const size_t list = pick_newest(heads);
        rc = each(context, &heads[list].event);
        if (rc == 0) {
            cursor->before[list] = heads[list].sequence;
            rc = advance(chat, list, &heads[list]);
        }
    }
    *has_more = pick_newest(heads) < EVENT_LISTS;
    for (size_t list = 0; list < EVENT_LISTS; list++) {
        buf_finish(&heads[list].memory);
    }
    return rc;
}
