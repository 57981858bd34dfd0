/* Keeps the records of a pair in line with its ledger. */
#include "chat/hub_topics.h"
#include "chat/views/apply_views.h"

#include <string.h>

#define NO_BYTES ((struct bytes){0})

static struct record_key ledger_key(const struct pair_views *views)
{
    return RECORD_KEY(view_ledger_record, views->pair.bot, views->pair.person);
}

static void read_ledger(struct pair_views *views, struct ledger *out)
{
    records_fail(views->records,
                 ledger_decode(records_get(views->records, ledger_key(views)), out));
}

void pair_views_load(struct record_access *records, struct view_pair pair, struct pair_views *out)
{
    out->records = records;
    out->pair = pair;
    read_ledger(out, &out->ledger);
    (void)ledger_expire(&out->ledger, records->now_ms);
}

void pair_views_store(struct pair_views *views)
{
    struct ledger before;
    read_ledger(views, &before);
    for (size_t i = 0; i < before.count; i++) {
        const struct ledger_entry *old = &before.entries[i];
        if (old->kind == LEDGER_MODAL &&
            ledger_find(&views->ledger, LEDGER_MODAL, old->id) == NULL) {
            pair_views_put(views, old->id, NULL);
        } else if (old->kind == LEDGER_USE && old->size_bytes > 0) {
            const struct ledger_entry *use = ledger_find(&views->ledger, LEDGER_USE, old->id);
            if (use == NULL || use->size_bytes == 0) {
                records_put(
                    views->records,
                    RECORD_KEY(view_use_record, views->pair.bot, views->pair.person, old->id),
                    NO_BYTES);
            }
        }
    }
    if (before.count > 0 || views->ledger.count > 0) {
        struct buf value = {0};
        ledger_encode(&views->ledger, &value);
        records_put_buf(views->records, ledger_key(views), &value);
    }
    hub_defer_wake(views->records->chat->hub, hub_topic_of(ledger_key(views)));
}

bool pair_views_find(struct pair_views *views, uint64_t id, struct view *out)
{
    return (id == VIEW_HOME_ID || ledger_find(&views->ledger, LEDGER_MODAL, id) != NULL) &&
           records_find_value(views->records, &modal_record, out, view_key_of(&views->pair, id));
}

static struct record_key name_key(const struct pair_views *views, const struct view *view)
{
    return RECORD_KEY(view_name_record, views->pair.bot, view_digest_of(view->external_id),
                      views->pair.person);
}

void pair_views_put(struct pair_views *views, uint64_t id, const struct view *view)
{
    struct record_access *records = views->records;
    const struct record_key key = view_key_of(&views->pair, id);
    uint8_t number[sizeof(id)];
    store_u64(number, id);
    const struct bytes value = {number, sizeof(number)};
    struct view before;
    records_get_value(records, &modal_record, &before, key);
    /* Another modal may have taken the external id over. */
    if (before.external_id.size > 0 &&
        bytes_equal(records_get(records, name_key(views, &before)), value)) {
        records_put(records, name_key(views, &before), NO_BYTES);
    }
    if (view != NULL && view->external_id.size > 0) {
        records_put(records, name_key(views, view), value);
    }
    records_put_value(records, &modal_record, view, key);
}

void pair_views_close(struct pair_views *views, uint64_t id, bool clears)
{
    struct ledger_entry *modal = ledger_find(&views->ledger, LEDGER_MODAL, id);
    if (modal != NULL && clears) {
        ledger_clear_stack(&views->ledger, modal->stack, views->records->index);
    } else if (modal != NULL) {
        ledger_set_version(&views->ledger, modal->stack, views->records->index);
        ledger_remove(&views->ledger, modal);
    }
}

void views_sweep(struct record_access *records, struct bytes pairs)
{
    for (size_t at = 0; at < pairs.size; at += sizeof(struct view_pair)) {
        struct view_pair pair;
        struct pair_views views;
        struct view home;
        memcpy(&pair, (const uint8_t *)pairs.data + at, sizeof(pair));
        pair_views_load(records, pair, &views);
        if (pair_views_find(&views, VIEW_HOME_ID, &home) &&
            records_is_erased(records, home.bot_id)) {
            pair_views_put(&views, VIEW_HOME_ID, NULL);
        }
        if (views.ledger.count > 0 &&
            records_is_erased(records, bytes_of_text(views.ledger.bot_id))) {
            views.ledger.count = 0;
        }
        pair_views_store(&views);
    }
}
