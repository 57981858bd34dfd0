/* The steps of a pass. */
#include "chat/holds/search.h"

#include "base/errors.h"
#include "chat/records/record_queries.h"

#include <string.h>

/* Errors: ERR_FULL (its people do not fit, so it waits for the next pass). */
static int take_hold(struct chat *chat, struct hold_search *search, struct bytes hold_id)
{
    struct buf memory = {0};
    struct hold hold;
    int rc = search->hold_ids_size + hold_id.size < sizeof(search->hold_ids)
                 ? CHAT_READ(chat, &memory, &hold, hold_record, hold_id)
                 : ERR_FULL;
    for (struct bytes id; rc == 0 && account_list_next(&hold.user_ids, &id);) {
        rc = participants_add(&search->people, id) ? 0 : ERR_FULL;
    }
    if (rc == 0) {
        memcpy(search->hold_ids + search->hold_ids_size, hold_id.data, hold_id.size);
        search->hold_ids_size += hold_id.size;
        search->hold_ids[search->hold_ids_size++] = '\0';
    }
    buf_finish(&memory);
    return rc;
}

static int begin_pass(struct chat *chat, struct hold_search *search)
{
    const struct record_key prefix = RECORD_PREFIX(hold_search_record);
    struct record_key key = {0};
    struct key_parts parts;
    search->as_of = chat_applied(chat);
    search->hold_ids_size = search->people.entry_count = 0;
    search->channel.id[0] = '\0';
    search->scan.is_done = true;
    int rc;
    do {
        rc = chat_next_record(chat, &prefix, &key, NULL);
        if (rc == 0) {
            rc = record_key_parse(&hold_search_record, record_key_bytes(&key), &parts)
                     ? take_hold(chat, search, parts.text)
                     : ERR_CORRUPT;
        }
    } while (rc == 0);
    search->is_in_pass = (rc == ERR_NOT_FOUND || rc == ERR_FULL) && search->hold_ids_size > 0;
    return search->is_in_pass ? 0 : rc;
}

int hold_search_step(struct chat *chat, struct hold_search *search, struct buf *command)
{
    int rc = search->is_in_pass ? 0 : begin_pass(chat, search);
    if (rc != 0) {
        return rc;
    }
    struct buf traces = {0};
    struct coverage_change change = {.as_of = search->as_of};
    for (size_t budget = WALK_STEP_BUDGET; rc == 0 && budget > 0;) {
        if (search->scan.is_done) {
            rc = walk_next_channel(chat, &search->channel, &budget);
            search->scan = (struct participation_scan){0};
        } else {
            rc = participation_scan(chat, &search->people, &search->channel, &search->scan, &budget,
                                    &traces);
        }
    }
    if (rc == ERR_NOT_FOUND) {
        change.hold_ids = (struct bytes){search->hold_ids, search->hold_ids_size};
        search->is_in_pass = false;
        rc = 0;
    }
    change.traces = buf_bytes(&traces);
    if (rc == 0 && change.traces.size + change.hold_ids.size > 0) {
        coverage_append_command(&change, command);
    }
    buf_finish(&traces);
    return rc;
}
