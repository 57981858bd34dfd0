/* Setting and releasing holds, and the steps of the leader's job. */
#include "chat/holds/apply_holds.h"

#include "base/errors.h"
#include "chat/attention/apply_attention.h"
#include "chat/files/apply_files.h"
#include "chat/holds/apply_coverage.h"
#include "chat/holds/apply_hold_event.h"
#include "chat/make_private/apply_former_ids.h"
#include "chat/people/apply_erasure.h"

#include <string.h>

/* A task of the leader is a record with the log index that has asked for it last. */
static void request_task(struct record_access *records, struct record_key key)
{
    uint8_t index[sizeof(uint64_t)];
    store_u64(index, records->index);
    records_put(records, key, (struct bytes){index, sizeof(index)});
}

static void request_sweep(struct record_access *records)
{
    request_task(records, RECORD_KEY(hold_sweep_record));
}

/* Takes an id as clients know it, or once knew it. Returns 0 if there is no such channel. */
static uint64_t find_life(struct record_access *records, struct bytes id)
{
    struct overlay_channel *channel = NULL;
    struct private_id memory;
    int rc = records->rc == 0 ? apply_find_recorded_channel(records->chat, id, &channel) : 0;
    if (rc == ERR_NOT_FOUND && conversation_may_be_private(id)) {
        rc = apply_find_kept_channel(records->chat, conversation_mark_id(id, &memory), &channel);
    }
    records_fail(records, rc == ERR_NOT_FOUND ? 0 : rc);
    return rc == 0 && channel != NULL ? apply_life_of(channel) : 0;
}

/* ---- the indexes ---- */

static void index_person(struct record_access *records, struct bytes user_id, uint64_t since,
                         bool is_added)
{
    const struct reader_key reader = reader_key_of(user_id);
    const struct record_key key = RECORD_KEY(hold_person_record, &reader);
    const struct bytes before = records_get(records, key);
    uint8_t item[sizeof(since)];
    struct buf list = {0};
    store_u64_be(item, since);
    for (size_t at = 0; at + sizeof(item) <= before.size; at += sizeof(item)) {
        const uint8_t *other = (const uint8_t *)before.data + at;
        buf_append(&list, other, memcmp(other, item, sizeof(item)) != 0 ? sizeof(item) : 0);
    }
    buf_append(&list, item, is_added ? sizeof(item) : 0); /* this entry's index is the highest */
    if (list.size == 0) {
        records_put(records, RECORD_KEY(hold_backfill_record, user_id), (struct bytes){0});
    }
    records_put_buf(records, key, &list);
}

/* Returns 0 if the hold does not name the person. */
static uint64_t since_of(const struct hold *hold, struct bytes user_id)
{
    struct bytes list = hold->user_ids;
    struct bytes id;
    for (size_t at = 0; at < hold->since.size && account_list_next(&list, &id);
         at += sizeof(uint64_t)) {
        if (bytes_equal(id, user_id)) {
            return load_u64((const uint8_t *)hold->since.data + at);
        }
    }
    return 0;
}

static void count_channels(struct record_access *records, struct bytes channels, int change)
{
    uint64_t life;
    for (struct bytes id; account_list_next_numbered(&channels, &life, &id);) {
        const struct record_key key = RECORD_KEY(hold_channel_record, life);
        const struct bytes before = records_get(records, key);
        const int count = (before.size == 1 ? *(const uint8_t *)before.data : 0) + change;
        const uint8_t value = (uint8_t)count;
        records_put(records, key, (struct bytes){&value, count > 0});
    }
}

/* Either may be empty. */
static void replace_hold(struct record_access *records, struct bytes hold_id,
                         const struct hold *before, const struct hold *after)
{
    bool has_new_people = false;
    struct bytes list = before->user_ids;
    for (struct bytes id; account_list_next(&list, &id);) {
        if (since_of(after, id) == 0) {
            index_person(records, id, since_of(before, id), false);
        }
    }
    list = after->user_ids;
    for (struct bytes id; account_list_next(&list, &id);) {
        if (since_of(before, id) == 0) {
            index_person(records, id, records->index, true);
            has_new_people = true;
        }
    }
    if (holds_keep_evidence(records->chat)) {
        if (has_new_people) {
            request_task(records, RECORD_KEY(hold_search_record, hold_id));
        } else if (after->user_ids.size == 0) {
            records_put(records, RECORD_KEY(hold_search_record, hold_id), (struct bytes){0});
        }
        holds_note_event(records, before, after);
    }
    count_channels(records, before->channels, -1);
    count_channels(records, after->channels, 1);
    records_note_restriction(records);
    request_sweep(records); /* even a new hold may complete the last backfill */
}

/* ---- the backfill ---- */

/* Moves `key` over the person's joins, and then memberships. Returns false after the last. */
static bool next_life(struct record_access *records, struct bytes user_id,
                      const struct reader_key *reader, struct record_key *key, uint64_t *life)
{
    uint8_t subject[ACCOUNT_KEY_BYTES];
    struct key_parts parts;
    account_subject_key(user_id, subject);
    if (!record_key_parse(&membership_record, record_key_bytes(key), &parts)) {
        if (records_next(records, RECORD_PREFIX(joined_channel_record, reader), key, NULL)) {
            const bool is_sound =
                record_key_parse(&joined_channel_record, record_key_bytes(key), &parts);
            *life = is_sound ? parts.life : 0;
            return true;
        }
        key->size = 0;
    }
    if (!records_next(records, RECORD_PREFIX(membership_record, subject), key, NULL)) {
        return false;
    }
    const bool is_sound = record_key_parse(&membership_record, record_key_bytes(key), &parts);
    *life = is_sound ? find_life(records, parts.text) : 0;
    return true;
}

/* Each join or membership takes one of the budget, and so does the end. Returns true at the end. */
static bool backfill(struct record_access *records, struct bytes user_id, struct bytes after,
                     size_t *budget)
{
    const struct reader_key reader = reader_key_of(user_id);
    struct record_key key = {0};
    records_fail(records, after.size > 0 ? record_key_copy(after, &key) : 0);
    bool is_complete = false;
    for (uint64_t life; *budget > 0 && !is_complete; --*budget) {
        is_complete = !next_life(records, user_id, &reader, &key, &life);
        if (!is_complete && life != 0) {
            holds_put_trace(records, life, &reader);
        }
    }
    const struct hold_backfill position = {record_key_bytes(&key)};
    RECORDS_PUT(records, is_complete ? NULL : &position, hold_backfill_record, user_id);
    return is_complete;
}

/* The read marks of early releases count as joins, but are in no index until they are migrated. */
static bool are_joins_indexed(struct record_access *records)
{
    struct join_migration migration;
    struct record_key key = {0};
    RECORDS_GET(records, &migration, join_migration_record);
    return migration.is_done != 0 ||
           !records_next(records, RECORD_PREFIX(read_mark_record), &key, NULL);
}

static void begin_backfills(struct record_access *records, struct bytes user_ids)
{
    size_t budget = are_joins_indexed(records) ? HOLD_BACKFILL_TRACES : 0;
    for (struct bytes id; account_list_next(&user_ids, &id);) {
        (void)backfill(records, id, (struct bytes){0}, &budget);
    }
}

static void continue_backfills(struct record_access *records)
{
    if (!are_joins_indexed(records)) {
        records_fail(records, attention_migrate_joins(records->chat));
        return;
    }
    size_t budget = (HOLD_BACKFILL_TRACES + 7) / 8;
    struct record_key key = {0};
    struct key_parts parts;
    struct hold_backfill position;
    while (budget > 0 && records_next(records, RECORD_PREFIX(hold_backfill_record), &key, NULL) &&
           record_key_parse(&hold_backfill_record, record_key_bytes(&key), &parts)) {
        RECORDS_GET(records, &position, hold_backfill_record, parts.person);
        if (backfill(records, parts.person, position.key, &budget)) {
            request_sweep(records);
        }
    }
}

/* ---- the admins' operations ---- */

struct lists {
    struct buf user_ids;
    struct buf since;
    struct buf channels;
};

static enum command_outcome list_people(struct record_access *records, struct bytes user_ids,
                                        const struct hold *before, struct lists *lists,
                                        uint64_t *position)
{
    *position = 0;
    for (struct bytes id; account_list_next(&user_ids, &id); ++*position) {
        struct account account;
        if (!records_get_account(records, id, &account) ||
            (account.flags & ACCOUNT_IS_ERASED) != 0) {
            return COMMAND_USER_NOT_FOUND;
        }
        if (!account_list_has(buf_bytes(&lists->user_ids), id)) {
            const uint64_t since = since_of(before, id);
            account_list_add(&lists->user_ids, id);
            buf_append_u64(&lists->since, since != 0 ? since : records->index);
        }
    }
    return COMMAND_OK;
}

static enum command_outcome list_channels(struct record_access *records, struct bytes ids,
                                          struct lists *lists, uint64_t *position)
{
    *position = 0;
    for (struct bytes id; account_list_next(&ids, &id); ++*position) {
        const uint64_t life = find_life(records, id);
        if (life == 0) {
            return COMMAND_CHANNEL_NOT_FOUND;
        }
        if (!hold_list_has_life(buf_bytes(&lists->channels), life)) {
            buf_append_u64(&lists->channels, life);
            account_list_add(&lists->channels, id);
        }
    }
    return COMMAND_OK;
}

static size_t count_holds(struct record_access *records)
{
    struct record_key key = {0};
    size_t count = 0;
    while (records_next(records, RECORD_PREFIX(hold_record), &key, NULL)) {
        count++;
    }
    return count;
}

static enum command_outcome set(struct record_access *records, const struct hold_change *change,
                                uint64_t *position)
{
    struct hold before = {0};
    if (!RECORDS_FIND(records, &before, hold_record, change->hold_id) &&
        count_holds(records) >= HOLDS_MAX) {
        return COMMAND_TOO_MANY_HOLDS;
    }
    struct lists lists = {0};
    enum command_outcome outcome =
        list_people(records, change->user_ids, &before, &lists, position);
    if (outcome == COMMAND_OK) {
        outcome = list_channels(records, change->items, &lists, position);
    }
    if (buf_failed(&lists.user_ids) || buf_failed(&lists.since) || buf_failed(&lists.channels)) {
        records_fail(records, ERR_NOMEM);
    } else if (outcome == COMMAND_OK) {
        const struct hold after = {change->name, buf_bytes(&lists.user_ids),
                                   buf_bytes(&lists.since), buf_bytes(&lists.channels)};
        replace_hold(records, change->hold_id, &before, &after);
        RECORDS_PUT(records, &after, hold_record, change->hold_id);
        if (!holds_keep_evidence(records->chat)) {
            begin_backfills(records, after.user_ids);
        }
    }
    buf_finish(&lists.user_ids);
    buf_finish(&lists.since);
    buf_finish(&lists.channels);
    return outcome;
}

static enum command_outcome release(struct record_access *records, struct bytes hold_id)
{
    struct hold before;
    if (!RECORDS_FIND(records, &before, hold_record, hold_id)) {
        return COMMAND_HOLD_NOT_FOUND;
    }
    replace_hold(records, hold_id, &before, &(struct hold){0});
    records_put(records, RECORD_KEY(hold_record, hold_id), (struct bytes){0});
    return COMMAND_OK;
}

/* ---- the sweep ---- */

static void sweep_record(struct record_access *records, struct bytes key)
{
    const struct record_reader reader = record_reader_of_apply(records->chat);
    struct record_key copy;
    struct key_parts parts;
    bool is_needed = true;
    records_fail(records, coverage_needs(&reader, key, &is_needed));
    if (records->rc != 0 || is_needed || record_key_copy(key, &copy) != 0) {
        return;
    }
    if (record_key_parse(&deferred_file_record, key, &parts) &&
        records_get(records, copy).size > 0) {
        records_discard_file(records, parts.id.data);
    } else if (record_key_parse(&deferred_erasure_record, key, &parts)) {
        const struct bytes value = records_get(records, copy);
        if (value.size > 0) {
            records_repeat_erasure(records, parts.person, bytes_equal(value, bytes_of_text("2")));
        }
    }
    records_put(records, copy, (struct bytes){0});
}

static void end_sweep(struct record_access *records, uint64_t round)
{
    const struct bytes value = records_get(records, RECORD_KEY(hold_sweep_record));
    if (value.size == sizeof(round) && load_u64(value.data) == round) {
        records_put(records, RECORD_KEY(hold_sweep_record), (struct bytes){0});
    }
}

int apply_hold(struct chat *chat, const struct command *command, struct command_result *out)
{
    struct record_access records = {
        .chat = chat, .index = apply_index(chat), .now_ms = (uint64_t)command->timestamp_ms};
    struct hold_change change;
    if (hold_change_decode(command->value, &change) != 0) {
        out->outcome = COMMAND_REFUSED;
        return 0;
    }
    switch ((enum hold_operation)change.operation) {
    case HOLD_SET:
        out->outcome = set(&records, &change, &out->sequence);
        break;
    case HOLD_RELEASE:
        out->outcome = release(&records, change.hold_id);
        break;
    case HOLD_BACKFILL:
        continue_backfills(&records);
        break;
    case HOLD_SWEEP:
        for (struct bytes key; command_trim_next(&change.items, &key);) {
            sweep_record(&records, key);
        }
        break;
    case HOLD_END_SWEEP:
        end_sweep(&records, change.round);
        break;
    }
    if (change.operation <= HOLD_BACKFILL) {
        hold_cache_clear(&chat->applier.holds);
    }
    return records_finish(&records);
}

/* ---- the search ---- */

int holds_search_all(struct chat *chat)
{
    struct record_access records = {.chat = chat, .index = apply_index(chat)};
    struct record_key key = {0};
    struct key_parts parts;
    struct hold hold;
    for (struct bytes value; records_next(&records, RECORD_PREFIX(hold_record), &key, &value);) {
        if (record_key_parse(&hold_record, record_key_bytes(&key), &parts) &&
            RECORD_DECODE(hold_record, value, &hold) == 0 && hold.user_ids.size > 0) {
            request_task(&records, RECORD_KEY(hold_search_record, parts.text));
        }
    }
    hold_cache_clear(&chat->applier.holds);
    return records_finish(&records);
}

/* A hold that has gained people since the search read it needs another one. */
static void end_search(struct record_access *records, struct bytes hold_id, uint64_t as_of)
{
    const struct record_key key = RECORD_KEY(hold_search_record, hold_id);
    const struct bytes requested = records_get(records, key);
    if (requested.size == sizeof(as_of) && load_u64(requested.data) <= as_of) {
        records_put(records, key, (struct bytes){0});
        request_sweep(records);
        hold_cache_clear(&records->chat->applier.holds);
    }
}

int apply_coverage(struct chat *chat, const struct command *command, struct command_result *out)
{
    struct record_access records = {.chat = chat, .index = apply_index(chat)};
    struct coverage_change change;
    if (coverage_change_decode(command->value, &change) != 0) {
        out->outcome = COMMAND_REFUSED;
        return 0;
    }
    for (size_t at = 0; at < change.traces.size; at += COVERAGE_TRACE_BYTES) {
        const uint8_t *trace = (const uint8_t *)change.traces.data + at;
        struct reader_key reader;
        memcpy(&reader, trace + sizeof(uint64_t), sizeof(reader));
        holds_put_trace(&records, load_u64(trace), &reader);
    }
    for (struct bytes id; account_list_next(&change.hold_ids, &id);) {
        end_search(&records, id, change.as_of);
    }
    return records_finish(&records);
}
