/* The checker's passes. A check reads one state of the store. A repair commits after each callback,
 * so that the next one sees its changes. */
#include "base/array.h"
#include "chat/attention/attention.h"
#include "chat/records/checker_internal.h"
#include "chat/records/record_types.h"

#include <stdio.h>

static_assert(sizeof(struct reader_key) >= ACCOUNT_KEY_BYTES, "a known_person has its start");

#define UNKNOWN_LOSS "left out; check accounts, disabled users, tokens and channel members"

static const struct bytes none = {0};

/* ---- accounts, by which findings name people ---- */

static void add_person(struct checker *checker, const struct known_person *person)
{
    if (checker_ok(checker, ARRAY_RESERVE(&checker->people.items, checker->people.count,
                                          &checker->people.capacity))) {
        checker->people.items[checker->people.count++] = *person;
    }
}

static void load_people(struct checker *checker)
{
    CHECKER_EACH (checker, record, account_record) {
        const struct bytes id = record->parts.person;
        const struct reader_key reader = reader_key_of(id);
        struct account account;
        CHECKER_DECODE(account_record, record, &account);
        struct known_person person = {.is_erased = (account.flags & ACCOUNT_IS_ERASED) != 0};
        memcpy(person.id, id.data, id.size);
        account_subject_key(id, person.digest);
        add_person(checker, &person);
        memcpy(person.digest, reader.bytes, sizeof(person.digest));
        add_person(checker, &person);
    }
    checker_sort_people(checker);
}

/* ---- lost records ---- */

int checker_note_damage(struct buf *damaged, struct bytes key, bool is_corrected)
{
    buf_append_u32(damaged, (uint32_t)key.size);
    buf_append_byte(damaged, is_corrected);
    buf_append(damaged, key.data, key.size);
    return buf_failed(damaged) ? ERR_NOMEM : 0;
}

/* With `is_vacant` false, a record has the key. In a gap it is a substitute; otherwise it is
 * intact, so the damage is in the key. */
static void take_loss(struct checker *checker, struct bytes key, bool is_vacant)
{
    struct record lost = {0};
    if (record_key_copy(key, &lost.key) == 0) {
        lost.type = record_type_of(record_key_bytes(&lost.key), &lost.parts);
    }
    if (lost.type == NULL || (!is_vacant && !checker_is_in_gap(checker, lost.key))) {
        checker_report(checker, FINDING_LOSS, key, none, UNKNOWN_LOSS);
        return;
    }
    if (is_vacant || lost.type != &account_record) { /* close_gap() has named an account */
        checker_report(checker, FINDING_LOSS, key, none,
                       lost.type->derive != NULL ? CHECKER_REBUILT : lost.type->if_lost);
    }
    if (!is_vacant) {
        return;
    }
    checker->type = lost.type;
    checker_require(checker, lost.key, none);
    if (lost.type->replace_lost != NULL) {
        lost.type->replace_lost(checker, &lost);
    }
}

static void take_damage(struct checker *checker, struct bytes damaged)
{
    const size_t mark = checker_mark(checker);
    for (size_t at = 0; at < damaged.size;) {
        const uint8_t *item = (const uint8_t *)damaged.data + at;
        const struct bytes key = {item + sizeof(uint32_t) + 1, load_u32(item)};
        if (item[sizeof(uint32_t)] != 0) {
            checker_report(checker, FINDING_LOSS, key, none,
                           "one byte is corrected; nothing is lost");
        } else {
            take_loss(checker, key, !store_is_record(key) || checker_peek(checker, key).size == 0);
        }
        checker_release(checker, mark);
        at += sizeof(uint32_t) + 1 + key.size;
    }
}

/* ---- gaps ---- */

static void close_gap(struct checker *checker)
{
    const struct record_type *type = checker->type;
    const struct record lost = {.type = type, .key = record_key_make(type, NULL, 0)};
    if (!checker_has_gap(checker, type)) {
        return;
    }
    if (type->close_gap != NULL) {
        type->close_gap(checker);
    } else if (type->replace_lost != NULL && record_has_single_key(type)) {
        type->replace_lost(checker, &lost);
    }
}

void checker_report_gaps(const struct checker_options *options)
{
    const struct checker checker = {.options = options};
    const struct record_type *type;
    for (size_t i = 0; (type = record_type_at(i)) != NULL; i++) {
        const char *effect = type->if_gap != NULL ? type->if_gap : type->if_lost;
        if (effect != NULL && effect[0] != '\0' && checker_has_gap(&checker, type)) {
            char line[CHECKER_LOSS_BYTES];
            (void)snprintf(line, sizeof(line), "%s, if any was in the damaged part: %s", type->name,
                           effect);
            const struct finding finding = {
                .kind = FINDING_LOSS, .type = type, .text = bytes_of_text(line)};
            options->report(options->context, &finding);
        }
    }
}

/* ---- each record by itself ---- */

/* Returns NULL if the record may stay. */
static const char *find_staleness(struct checker *checker, const struct record *record)
{
    const struct record_type *type = record->type;
    const struct record_owners owners = checker_find_owners(checker, record);
    if (type->on_channel_deletion.fate == FATE_REMOVED && owners.has_channel &&
        owners.channel == NULL) {
        return "has outlived its channel";
    }
    if (type->on_erasure.fate == FATE_REMOVED &&
        checker_is_erased(checker, owners.person_meaning, owners.person)) {
        return "has outlived the erasure of its account";
    }
    return type->is_stale != NULL && type->is_stale(checker, record) ? "has outlived its owner"
                                                                     : NULL;
}

static void check_record(struct checker *checker, struct bytes key, struct bytes value)
{
    struct record record = {.value = value};
    if (record_key_copy(key, &record.key) == 0) {
        record.type = record_type_of(record_key_bytes(&record.key), &record.parts);
    }
    const bool is_malformed = record.type != NULL && !record_value_is_valid(record.type, value);
    if (checker->mode != CHECKER_CHECKS) {
        if (is_malformed) {
            take_loss(checker, key, true);
        }
    } else if (record.type == NULL) {
        checker_report(checker, FINDING_UNKNOWN, key, none, "has no type");
    } else if (is_malformed) {
        checker_report(checker, FINDING_MALFORMED, key, none, "is malformed");
    } else if (checker->options->are_jobs_idle) {
        const char *staleness = find_staleness(checker, &record);
        if (staleness != NULL) {
            checker_report(checker, FINDING_STALE, key, value, staleness);
        }
    }
}

static void check_each_record(struct checker *checker)
{
    const size_t mark = checker_mark(checker);
    uint8_t passed[STORE_ID_BYTES_MAX] = {0};
    struct bytes from = {passed, 1};
    struct bytes key = {0};
    struct bytes value = {0};
    for (bool has_begun = false; checker_seek(checker, from, has_begun, &key, &value) &&
                                 checker_ok(checker, key.size <= sizeof(passed) ? 0 : ERR_CORRUPT);
         has_begun = true) {
        check_record(checker, key, value);
        memcpy(passed, key.data, key.size);
        from.size = key.size;
        checker_release(checker, mark);
    }
}

/* ---- each type ---- */

static void reconcile(struct checker *checker)
{
    if (checker->type->reconcile != NULL) {
        checker->type->reconcile(checker);
    }
}

static void remove_orphans(struct checker *checker)
{
    const struct record_type *type = checker->type;
    struct record_walk walk = {.record.type = type, .prefix = record_key_make(type, NULL, 0)};
    while (type->is_orphan != NULL && checker_next(checker, &walk)) {
        if (type->is_orphan(checker, &walk.record)) {
            checker_require(checker, walk.record.key, none);
        }
    }
}

static void derive(struct checker *checker)
{
    if (checker->type->derive != NULL) {
        checker_derive(checker);
    }
}

static void for_each_type(struct checker *checker, void (*pass)(struct checker *checker))
{
    const size_t mark = checker_mark(checker);
    for (size_t i = 0; checker->rc == 0 && (checker->type = record_type_at(i)) != NULL; i++) {
        pass(checker);
        checker_release(checker, mark);
        checker_settle(checker);
    }
}

static int run(struct store *store, enum checker_mode mode, struct bytes damaged,
               const struct checker_options *options)
{
    struct checker checker = {.store = store,
                              .options = options,
                              .mode = mode,
                              .type_of = record_type_of,
                              .walk_subjects = checker_walk_subjects};
    int rc = store->ops->read_begin(store, &checker.read);
    if (rc != 0) {
        return rc;
    }
    checker_load_channels(&checker);
    if (options->gaps != NULL && mode == CHECKER_REPAIRS) {
        for_each_type(&checker, close_gap);
    }
    load_people(&checker);
    take_damage(&checker, damaged);
    check_each_record(&checker);
    checker_settle(&checker);
    for_each_type(&checker, reconcile);
    for_each_type(&checker, remove_orphans);
    for_each_type(&checker, derive);
    store->ops->read_end(checker.read);
    checker_finish_reads(&checker);
    return checker.rc;
}

int checker_check(struct store *store, const struct checker_options *options)
{
    return run(store, CHECKER_CHECKS, none, options);
}

int checker_repair(struct store *store, struct bytes damaged, const struct checker_options *options)
{
    return run(store, CHECKER_REPAIRS, damaged, options);
}

int checker_repair_after_log(struct store *store, const struct checker_options *options)
{
    return run(store, CHECKER_REPAIRS_AFTER_LOG, none, options);
}
