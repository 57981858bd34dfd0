/* Collects what the rows' callbacks expect and require, and compares it with the store. */
#include "base/array.h"
#include "base/check.h"
#include "base/checksum.h"
#include "chat/make_private/move.h"
#include "chat/records/checker_internal.h"

/* ---- lists of records ---- */

static struct bytes key_of(const struct pending_record *record)
{
    return (struct bytes){record->data, record->key_size};
}

static struct bytes value_of(const struct pending_record *record)
{
    return (struct bytes){record->data + record->key_size, record->value_size};
}

static size_t memory_of(const struct pending_record *record)
{
    return sizeof(*record) + record->key_size + record->value_size;
}

static void add(struct checker *checker, struct pending_records *list, struct bytes key,
                struct bytes value)
{
    if (!checker_ok(checker, ARRAY_RESERVE(&list->items, list->count, &list->capacity))) {
        return;
    }
    const struct pending_record record = {malloc(key.size + value.size), key.size, value.size,
                                          list->count};
    if (record.data == NULL) {
        (void)checker_ok(checker, ERR_NOMEM);
        return;
    }
    memcpy(record.data, key.data, key.size);
    if (value.size > 0) {
        memcpy(record.data + key.size, value.data, value.size);
    }
    list->items[list->count++] = record;
    list->bytes += memory_of(&record);
}

static void cut(struct pending_records *list, size_t count)
{
    while (list->count > count) {
        struct pending_record *last = &list->items[--list->count];
        list->bytes -= memory_of(last);
        free(last->data);
    }
}

static void clear(struct pending_records *list)
{
    cut(list, 0);
    free(list->items);
    *list = (struct pending_records){0};
}

static int compare_keys(const void *left, const void *right)
{
    return bytes_compare(key_of(left), key_of(right));
}

static int compare_values(const void *left, const void *right)
{
    const int order = compare_keys(left, right);
    return order != 0 ? order : bytes_compare(value_of(left), value_of(right));
}

static int compare_calls(const void *left, const void *right)
{
    const size_t a = ((const struct pending_record *)left)->order;
    const size_t b = ((const struct pending_record *)right)->order;
    const int order = compare_keys(left, right);
    return order != 0 ? order : (a > b) - (a < b);
}

static void sort(struct pending_records *list, int (*compare)(const void *, const void *))
{
    if (list->count > 0) {
        qsort(list->items, list->count, sizeof(*list->items), compare);
    }
}

/* Returns the index of the next key in a sorted list. */
static size_t skip_key(const struct pending_records *list, size_t at)
{
    size_t end = at + 1;
    while (end < list->count && compare_keys(&list->items[at], &list->items[end]) == 0) {
        end++;
    }
    return end;
}

static void pass_struct(struct checker *checker, const struct record_type *type, const void *value,
                        const struct record_key *key,
                        void (*take)(struct checker *, struct record_key, struct bytes))
{
    SCOPED(buf) encoded = {};
    record_value_encode(type, value, &encoded);
    if (checker_ok(checker, buf_failed(&encoded) ? ERR_NOMEM : 0)) {
        take(checker, *key, buf_bytes(&encoded));
    }
}

/* ---- required records ---- */

/* After the first difference every call is kept, since it may take back an earlier one. */
void checker_require(struct checker *checker, struct record_key key, struct bytes value)
{
    if (checker->required.count > 0 ||
        !bytes_equal(checker_peek(checker, record_key_bytes(&key)), value)) {
        add(checker, &checker->required, record_key_bytes(&key), value);
    }
}

void checker_require_struct(struct checker *checker, const struct record_type *type,
                            const void *value, struct record_key key)
{
    pass_struct(checker, type, value, &key, checker_require);
}

void record_replace_mark(struct checker *checker, const struct record *lost)
{
    checker_require(checker, lost->key, CHECKER_MARK);
}

static void report_change(struct checker *checker, const struct store_value *change)
{
    const size_t mark = checker_mark(checker);
    struct bytes key = {0};
    struct bytes stored = {0};
    if (!checker_seek(checker, change->key, false, &key, &stored) ||
        !bytes_equal(key, change->key)) {
        checker_report(checker, FINDING_MISSING, change->key, change->value, "is missing");
    } else if (change->is_deleted) {
        checker_report(checker, FINDING_EXTRA, key, stored, "should not exist");
    } else {
        checker_report(checker, FINDING_WRONG, key, stored, "disagrees with other records");
    }
    checker_release(checker, mark);
}

/* Returns how many of the required records differ from the stored ones. */
static size_t list_changes(struct checker *checker, struct store_value *out)
{
    struct pending_records *list = &checker->required;
    size_t count = 0;
    sort(list, compare_calls);
    for (size_t end = 0; end < list->count;) {
        end = skip_key(list, end);
        const struct pending_record *last = &list->items[end - 1];
        if (!bytes_equal(checker_peek(checker, key_of(last)), value_of(last))) {
            out[count++] =
                (struct store_value){key_of(last), value_of(last), last->value_size == 0};
        }
    }
    return count;
}

void checker_settle(struct checker *checker)
{
    const struct store_ops *ops = checker->store->ops;
    struct store_value *changes = calloc(checker->required.count + 1, sizeof(*changes));
    struct store_meta meta;
    size_t count = 0;
    if (changes == NULL) {
        (void)checker_ok(checker, ERR_NOMEM);
    } else {
        count = list_changes(checker, changes);
    }
    if (checker->mode == CHECKER_CHECKS) {
        for (size_t i = 0; i < count; i++) {
            report_change(checker, &changes[i]);
        }
    } else if (count > 0 && checker_ok(checker, ops->read_meta(checker->read, &meta))) {
        const struct store_batch batch = {.values = changes, .value_count = count, .meta = &meta};
        struct store_read *earlier = checker->read;
        /* The earlier read ends last, so that the checker has one also after an error. */
        if (checker_ok(checker, ops->commit(checker->store, &batch)) &&
            checker_ok(checker, ops->read_begin(checker->store, &checker->read))) {
            ops->read_end(earlier);
        }
    }
    free(changes);
    clear(&checker->required);
}

/* ---- derived records ---- */

static bool is_in_range(const struct checker *checker, struct bytes key)
{
    return bytes_compare(key, record_key_bytes(&checker->from)) >= 0 &&
           (checker->until.size == 0 || bytes_compare(key, record_key_bytes(&checker->until)) < 0);
}

/* Leaves the upper half of the keys to a later round. */
static void narrow_range(struct checker *checker)
{
    struct pending_records *list = &checker->expected;
    sort(list, compare_keys);
    size_t kept = skip_key(list, 0);
    while (kept < list->count / 2 && skip_key(list, kept) < list->count) {
        kept = skip_key(list, kept);
    }
    if (kept < list->count) {
        CHECK(record_key_copy(key_of(&list->items[kept]), &checker->until) == 0);
        cut(list, kept);
    }
}

static bool is_merged_by_number(const struct record_type *type)
{
    return type->merge != NULL && type->value.meaning == MEANS_NUMBERS;
}

/* Digests are added, so the order of the records does not matter. A list that is merged from single
 * numbers has the sum of theirs. */
static uint64_t digest_of(const struct record_type *type, struct bytes key, struct bytes value)
{
    const uint64_t seed = checksum64(key.data, key.size);
    const size_t step = is_merged_by_number(type) ? sizeof(uint64_t) : value.size;
    uint64_t sum = 0;
    for (size_t at = 0; at + step <= value.size && step > 0; at += step) {
        sum += checksum64_seed(seed, (const uint8_t *)value.data + at, step);
    }
    return sum;
}

static bool is_ascending(struct bytes numbers)
{
    const uint8_t *data = numbers.data;
    for (size_t at = sizeof(uint64_t); at < numbers.size; at += sizeof(uint64_t)) {
        if (load_u64(data + at - sizeof(uint64_t)) >= load_u64(data + at)) {
            return false;
        }
    }
    return true;
}

/* True if the type's records are exactly those expected. False proves nothing: the sources may give
 * a record twice, or values that are added. */
static bool has_expected_digest(struct checker *checker)
{
    const struct record_type *type = checker->type;
    uint64_t sum = 0;
    bool is_sorted = true;
    CHECKER_EACH (checker, record, *type) {
        sum += digest_of(type, record_key_bytes(&record->key), record->value);
        is_sorted &= !is_merged_by_number(type) || is_ascending(record->value);
    }
    return is_sorted && sum == checker->expected_digest;
}

void checker_expect(struct checker *checker, struct record_key key, struct bytes value)
{
    checker->expected_digest += digest_of(checker->type, record_key_bytes(&key), value);
    if (value.size == 0 || !is_in_range(checker, record_key_bytes(&key))) {
        return;
    }
    add(checker, &checker->expected, record_key_bytes(&key), value);
    if (checker->expected.bytes > checker->expected_bytes_max) {
        narrow_range(checker);
        /* One key can have more than the limit. That must not cost a sort for each value. */
        if (checker->expected_bytes_max < checker->expected.bytes) {
            checker->expected_bytes_max = 2 * checker->expected.bytes;
        }
    }
}

void checker_expect_struct(struct checker *checker, const struct record_type *type,
                           const void *value, struct record_key key)
{
    pass_struct(checker, type, value, &key, checker_expect);
}

void checker_expect_number(struct checker *checker, struct record_key key, uint64_t number)
{
    uint8_t data[sizeof(number)];
    CHECK(checker->type->value.unit <= sizeof(data));
    store_u64(data, number);
    checker_expect(checker, key, (struct bytes){data, checker->type->value.unit});
}

void record_merge_list(const struct record_type *type, struct buf *total, struct bytes value)
{
    (void)type;
    buf_append(total, value.data, value.size);
}

static void add_numbers(struct buf *total, struct bytes value)
{
    unsigned carry = 0;
    CHECK(total->size == value.size);
    for (size_t i = 0; i < value.size; i++) {
        carry += (unsigned)total->data[i] + ((const uint8_t *)value.data)[i];
        total->data[i] = (uint8_t)carry;
        carry >>= 8;
    }
}

void record_merge_sum(const struct record_type *type, struct buf *total, struct bytes value)
{
    if (type->value.fields == NULL) {
        add_numbers(total, value);
        return;
    }
    uint64_t sum[RECORD_STRUCT_BYTES_MAX / sizeof(uint64_t)];
    uint64_t more[RECORD_STRUCT_BYTES_MAX / sizeof(uint64_t)];
    struct buf encoded = {0};
    CHECK(record_value_decode(type, buf_bytes(total), sum) == 0);
    CHECK(record_value_decode(type, value, more) == 0);
    for (size_t i = 0; i < type->value.field_count; i++) {
        const struct record_field *field = &type->value.fields[i];
        if (field->size_max == 0) {
            sum[field->offset / sizeof(*sum)] += more[field->offset / sizeof(*sum)];
        }
    }
    record_value_encode(type, sum, &encoded);
    buf_finish(total);
    *total = encoded;
}

static bool is_former_id(struct checker *checker, struct bytes id, struct bytes stored_id)
{
    struct store_channel row;
    return id.size > 0 && id.size <= STORE_ID_BYTES_MAX && conversation_is_marked(stored_id) &&
           checker_ok(checker, checker->store->ops->get_channel(checker->read, id, &row)) &&
           move_is_tombstone(&row.state, row.name) &&
           bytes_equal(row.name, conversation_plain_id(stored_id));
}

/* An index may have either id of a channel that was made private. */
static bool has_other_id(struct checker *checker, struct record_key key, struct bytes id)
{
    const size_t mark = checker_mark(checker);
    const struct bytes other = checker_get(checker, key);
    const bool is_other = is_former_id(checker, other, id) || is_former_id(checker, id, other);
    checker_release(checker, mark);
    return is_other;
}

static void require_if_different(struct checker *checker, struct bytes key, struct bytes value)
{
    struct record_key copy;
    if (!bytes_equal(checker_peek(checker, key), value) &&
        (checker->type->value.meaning != MEANS_CHANNEL_ID || record_key_copy(key, &copy) != 0 ||
         !has_other_id(checker, copy, value))) {
        add(checker, &checker->required, key, value);
    }
}

static void require_expected(struct checker *checker)
{
    const struct record_type *type = checker->type;
    const struct pending_records *list = &checker->expected;
    SCOPED(buf) total = {};
    for (size_t first = 0, end = 0; first < list->count; first = end) {
        end = skip_key(list, first);
        buf_reset(&total);
        record_merge_list(type, &total, value_of(&list->items[first]));
        for (size_t i = first + 1; type->merge != NULL && i < end && !buf_failed(&total); i++) {
            type->merge(type, &total, value_of(&list->items[i]));
        }
        (void)checker_ok(checker, buf_failed(&total) ? ERR_NOMEM : 0);
        require_if_different(checker, key_of(&list->items[first]), buf_bytes(&total));
    }
}

static void remove_unexpected(struct checker *checker)
{
    const struct pending_records *list = &checker->expected;
    struct record_walk walk = {.record.type = checker->type,
                               .prefix = record_key_make(checker->type, NULL, 0)};
    size_t at = 0;
    while (checker_next(checker, &walk)) {
        const struct bytes key = record_key_bytes(&walk.record.key);
        while (at < list->count && bytes_compare(key_of(&list->items[at]), key) < 0) {
            at++;
        }
        if (is_in_range(checker, key) &&
            (at == list->count || !bytes_equal(key_of(&list->items[at]), key))) {
            add(checker, &checker->required, key, (struct bytes){0});
        }
    }
}

void checker_derive(struct checker *checker)
{
    const size_t limit = checker->options->derived_bytes_max;
    const size_t mark = checker_mark(checker);
    checker->until.size = 0;
    do {
        checker->from = checker->until;
        checker->until.size = 0;
        checker->expected_bytes_max = limit != 0 ? limit : CHECKER_DERIVED_BYTES_MAX;
        checker->expected_digest = 0;
        checker->type->derive(checker);
        checker_release(checker, mark);
        /* Each further round would read all sources again, which takes quadratic time. */
        if (checker->from.size == 0 && checker->until.size > 0 && has_expected_digest(checker)) {
            clear(&checker->expected);
            return;
        }
        sort(&checker->expected, compare_values);
        require_expected(checker);
        remove_unexpected(checker);
        clear(&checker->expected);
    } while (checker->until.size > 0 && checker->rc == 0);
}
