/* The checker's view of the store. A store's views end with its next call, so values are copied. */
#include "base/array.h"
#include "chat/messages/records.h"
#include "chat/records/checker_internal.h"
#include "store/gaps.h"

#define LOOK_STEPS 1024

enum checker_mode checker_mode(const struct checker *checker)
{
    return checker->mode;
}

bool checker_ok(struct checker *checker, int rc)
{
    checker->rc = checker->rc != 0 || rc == ERR_NOT_FOUND ? checker->rc : rc;
    return checker->rc == 0 && rc == 0;
}

/* Every long loop comes by here. Returns false once the run has failed. */
static bool take_step(struct checker *checker)
{
    const struct checker_options *options = checker->options;
    if (checker->rc == 0 && options->look != NULL && checker->steps++ % LOOK_STEPS == 0) {
        checker->rc = options->look(options->context, checker->type);
    }
    return checker->rc == 0;
}

/* ---- records ---- */

static struct bytes copy(struct checker *checker, struct bytes data)
{
    if (data.size == 0 ||
        !checker_ok(checker, ARRAY_RESERVE(&checker->copies.items, checker->copies.count,
                                           &checker->copies.capacity))) {
        return (struct bytes){0};
    }
    void *memory = malloc(data.size);
    if (memory == NULL) {
        (void)checker_ok(checker, ERR_NOMEM);
        return (struct bytes){0};
    }
    checker->copies.items[checker->copies.count++] = memory;
    return (struct bytes){memcpy(memory, data.data, data.size), data.size};
}

size_t checker_mark(const struct checker *checker)
{
    return checker->copies.count;
}

void checker_release(struct checker *checker, size_t mark)
{
    while (checker->copies.count > mark) {
        free(checker->copies.items[--checker->copies.count]);
    }
}

struct bytes checker_peek(struct checker *checker, struct bytes key)
{
    struct bytes value = {0};
    return checker_ok(checker, checker->store->ops->get_value(checker->read, key, &value))
               ? value
               : (struct bytes){0};
}

static struct bytes peek_valid(struct checker *checker, const struct record_key *key)
{
    struct key_parts parts;
    const struct bytes value = checker_peek(checker, record_key_bytes(key));
    const struct record_type *type =
        value.size > 0 ? checker->type_of(record_key_bytes(key), &parts) : NULL;
    return type != NULL && record_value_is_valid(type, value) ? value : (struct bytes){0};
}

struct bytes checker_get(struct checker *checker, struct record_key key)
{
    return copy(checker, peek_valid(checker, &key));
}

bool checker_has(struct checker *checker, struct record_key key)
{
    return peek_valid(checker, &key).size > 0;
}

bool checker_find(struct checker *checker, const struct record_type *type, void *out,
                  struct record_key key)
{
    const struct bytes value = copy(checker, checker_peek(checker, record_key_bytes(&key)));
    return record_value_decode(type, value, out) == 0 && value.size > 0;
}

static bool seek(struct checker *checker, struct bytes from, bool is_exclusive, struct bytes *key,
                 struct bytes *value)
{
    return take_step(checker) &&
           checker_ok(checker, checker->store->ops->seek_value(checker->read, from, is_exclusive,
                                                               key, value)) &&
           store_is_record(*key);
}

bool checker_seek(struct checker *checker, struct bytes from, bool is_exclusive, struct bytes *key,
                  struct bytes *value)
{
    if (!seek(checker, from, is_exclusive, key, value)) {
        return false;
    }
    *key = copy(checker, *key);
    *value = copy(checker, *value);
    return checker->rc == 0;
}

/* Types that share their first tag differ in a later one. `key` is no record of `type`: this moves
 * it past the keys after it that differ in the same tag, and returns whether it is excluded too. */
static bool skip_other_types(const struct record_type *type, uint8_t key[static STORE_ID_BYTES_MAX],
                             size_t *size)
{
    size_t at = 1;
    for (const struct key_part *part = type->key;
         (part->encoding == KEY_IS_TAG || key_part_is_number(part)) && at + part->size <= *size;
         at += part->size, part++) {
        const int order =
            part->encoding == KEY_IS_TAG ? memcmp(key + at, part->name, part->size) : 0;
        if (order < 0) {
            memcpy(key + at, part->name, part->size);
            *size = at + part->size;
            return false;
        }
        if (order > 0) {
            memset(key + at, UINT8_MAX, STORE_ID_BYTES_MAX - at);
            *size = STORE_ID_BYTES_MAX;
            break;
        }
    }
    return true;
}

bool checker_next(struct checker *checker, struct record_walk *walk)
{
    struct record *record = &walk->record;
    const struct bytes prefix = record_key_bytes(&walk->prefix);
    uint8_t passed[STORE_ID_BYTES_MAX];
    const bool has_begun = record->key.size > 0;
    bool is_exclusive = has_begun;
    struct bytes from = has_begun ? record_key_bytes(&record->key) : prefix;
    struct bytes key = {0};
    struct bytes value = {0};
    walk->memory_mark = has_begun ? walk->memory_mark : checker->copies.count;
    checker_release(checker, walk->memory_mark);
    while (seek(checker, from, is_exclusive, &key, &value) && bytes_has_prefix(key, prefix) &&
           checker_ok(checker, key.size <= sizeof(passed) ? 0 : ERR_CORRUPT)) {
        if (record_key_copy(key, &record->key) == 0 &&
            record_key_parse(record->type, record_key_bytes(&record->key), &record->parts) &&
            record_value_is_valid(record->type, value)) {
            record->value = copy(checker, value);
            return checker->rc == 0;
        }
        from = (struct bytes){memcpy(passed, key.data, key.size), key.size};
        is_exclusive = skip_other_types(record->type, passed, &from.size);
    }
    return false;
}

bool checker_has_any(struct checker *checker, const struct record_type *type)
{
    struct record_walk walk = {.record.type = type, .prefix = record_key_make(type, NULL, 0)};
    return checker_next(checker, &walk);
}

unsigned checker_command_format(struct checker *checker)
{
    struct store_meta meta = {0};
    (void)checker_ok(checker, checker->store->ops->read_meta(checker->read, &meta));
    return meta.command_format;
}

uint64_t checker_applied_index(struct checker *checker)
{
    struct store_meta meta = {0};
    (void)checker_ok(checker, checker->store->ops->read_meta(checker->read, &meta));
    return meta.applied_index;
}

/* ---- gaps ---- */

const struct checker_options *checker_options_of(const struct checker *checker)
{
    return checker->options;
}

bool checker_has_gap(const struct checker *checker, const struct record_type *type)
{
    const struct store_gaps *gaps = checker->options->gaps;
    const struct record_key prefix = record_key_make(type, NULL, 0);
    return gaps != NULL &&
           store_gaps_have_record(gaps, record_key_bytes(&prefix), !record_has_single_key(type));
}

bool checker_is_in_gap(const struct checker *checker, struct record_key key)
{
    const struct store_gaps *gaps = checker->options->gaps;
    return gaps != NULL && store_gaps_have_record(gaps, record_key_bytes(&key), false);
}

bool checker_may_have_lost(struct checker *checker, struct record_key key)
{
    return checker_is_in_gap(checker, key) && !checker_has(checker, key);
}

void checker_each_subject(struct checker *checker, checked_subject_fn each)
{
    checker->walk_subjects(checker, each);
}

/* ---- channels ---- */

static int compare_lives(const void *left, const void *right)
{
    const uint64_t a = ((const struct checked_channel *)left)->life;
    const uint64_t b = ((const struct checked_channel *)right)->life;
    return (a > b) - (a < b);
}

/* The ids stay at the bottom of the stack of copies. */
void checker_load_channels(struct checker *checker)
{
    struct store_channel row = {0};
    struct bytes id = {0};
    while (checker_ok(checker, checker->store->ops->seek_channel(checker->read, id, true, &row)) &&
           checker_ok(checker, ARRAY_RESERVE(&checker->channels.items, checker->channels.count,
                                             &checker->channels.capacity))) {
        id = copy(checker, row.id);
        checker->channels.items[checker->channels.count++] = (struct checked_channel){
            .life = channel_life(row.number, row.state.created_index),
            .number = row.number,
            .trimmed_sequence = row.state.trimmed_sequence,
            .last_sequence = row.state.last_sequence,
            .id = id,
            .is_trashed = row.state.is_trashed,
        };
    }
    if (checker->channels.count > 0) {
        qsort(checker->channels.items, checker->channels.count, sizeof(struct checked_channel),
              compare_lives);
    }
}

const struct checked_channel *checker_channel_at(struct checker *checker, size_t index)
{
    return checker->rc == 0 && index < checker->channels.count ? &checker->channels.items[index]
                                                               : NULL;
}

const struct checked_channel *checker_channel(struct checker *checker, uint64_t life)
{
    const struct checked_channel wanted = {.life = life};
    return checker->channels.count == 0
               ? NULL
               : bsearch(&wanted, checker->channels.items, checker->channels.count, sizeof(wanted),
                         compare_lives);
}

const struct checked_channel *checker_channel_by_id(struct checker *checker, struct bytes id)
{
    struct store_channel row = {0};
    if (id.size == 0 || id.size > STORE_ID_BYTES_MAX ||
        !checker_ok(checker, checker->store->ops->get_channel(checker->read, id, &row))) {
        return NULL;
    }
    return checker_channel(checker, channel_life(row.number, row.state.created_index));
}

struct message *checker_message(struct checker *checker, const struct checked_channel *channel,
                                uint64_t sequence)
{
    struct message *message = NULL;
    if (take_step(checker) && sequence > channel->trimmed_sequence &&
        sequence <= channel->last_sequence) {
        (void)checker_ok(checker, checker->store->ops->next_message(checker->read, channel->number,
                                                                    sequence - 1, &message));
    }
    return message;
}

/* ---- people ---- */

static int compare_digests(const void *left, const void *right)
{
    return memcmp(left, right, ACCOUNT_KEY_BYTES);
}

void checker_sort_people(struct checker *checker)
{
    if (checker->people.count > 0) {
        qsort(checker->people.items, checker->people.count, sizeof(struct known_person),
              compare_digests);
    }
}

const struct known_person *checker_person(struct checker *checker, enum record_meaning meaning,
                                          struct bytes person)
{
    uint8_t subject[ACCOUNT_KEY_BYTES];
    if (meaning == MEANS_USER_ID && person.size > 0) {
        account_subject_key(person, subject);
        person = (struct bytes){subject, sizeof(subject)};
    }
    return checker->people.count == 0 || person.size < ACCOUNT_KEY_BYTES
               ? NULL
               : bsearch(person.data, checker->people.items, checker->people.count,
                         sizeof(struct known_person), compare_digests);
}

bool checker_is_erased(struct checker *checker, enum record_meaning meaning, struct bytes person)
{
    const struct known_person *known = checker_person(checker, meaning, person);
    return known != NULL && known->is_erased;
}

bool checker_has_account(struct checker *checker, enum record_meaning meaning, struct bytes person)
{
    return checker_person(checker, meaning, person) != NULL;
}

void checker_finish_reads(struct checker *checker)
{
    checker_release(checker, 0);
    free((void *)checker->copies.items);
    free(checker->channels.items);
    free(checker->people.items);
}
