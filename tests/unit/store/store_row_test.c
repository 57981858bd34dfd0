/* Tests of store/row.h. */
#include "store/row.h"

#include "base/errors.h"
#include "base/random.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <string.h>

static uint64_t random_of_any_size(struct random *random)
{
    return random_next(random) >> random_below(random, 64);
}

static int compare(const uint8_t *a, size_t a_size, const uint8_t *b, size_t b_size)
{
    int order = memcmp(a, b, a_size < b_size ? a_size : b_size);
    return order != 0 ? order : (a_size > b_size) - (a_size < b_size);
}

static void test_ordered_integers_sort_like_their_numbers(void **state)
{
    struct random random;
    random_seed(&random, 1);
    for (int i = 0; i < 100000; i++) {
        uint64_t a = random_of_any_size(&random);
        uint64_t b = random_below(&random, 3) == 0 ? a + 1 : random_of_any_size(&random);
        uint8_t left[FIELDS_INTEGER_BYTES_MAX], right[FIELDS_INTEGER_BYTES_MAX];
        size_t left_size = fields_put_integer(left, a);
        size_t right_size = fields_put_integer(right, b);
        int order = compare(left, left_size, right, right_size);
        assert_int_equal((order > 0) - (order < 0), (a > b) - (a < b));
        uint64_t back = ~a;
        assert_int_equal(fields_get_integer(left, left_size, &back), left_size);
        assert_true(back == a);
        assert_int_equal(fields_get_integer(left, left_size - 1, &back), 0);
    }
}

static void test_each_number_has_one_encoding(void **state)
{
    static const uint64_t edges[] = {0, 127, 128, 16383, 16384, UINT64_MAX >> 8, UINT64_MAX};
    static const size_t sizes[] = {1, 1, 2, 2, 3, 8, 9};
    for (size_t i = 0; i < sizeof(edges) / sizeof(edges[0]); i++) {
        uint8_t data[FIELDS_INTEGER_BYTES_MAX];
        assert_int_equal(fields_put_integer(data, edges[i]), sizes[i]);
    }
    static const uint8_t too_long[] = {0x80, 0x7f};
    static const uint8_t far_too_long[] = {0xff, 0, 0, 0, 0, 0, 0, 0, 1};
    uint64_t value;
    assert_int_equal(fields_get_integer(too_long, sizeof(too_long), &value), 0);
    assert_int_equal(fields_get_integer(far_too_long, sizeof(far_too_long), &value), 0);
}

static void test_any_bytes_decode_within_bounds(void **state)
{
    struct random random;
    random_seed(&random, 2);
    for (int i = 0; i < 200000; i++) {
        uint8_t data[40];
        struct bytes bytes = {data, (size_t)random_below(&random, sizeof(data))};
        for (size_t at = 0; at < bytes.size; at++) {
            data[at] = (uint8_t)random_of_any_size(&random);
        }
        struct store_channel channel;
        struct row_message message;
        struct row_run run;
        struct store_client_id id;
        struct row_garbage garbage;
        struct store_sum sum;
        struct bytes body;
        uint64_t hash;
        if (row_message_decode(bytes, &message) == 0) {
            const uint8_t *end = (const uint8_t *)message.payload.data + message.payload.size;
            assert_ptr_equal(end, data + bytes.size);
        }
        if (row_channel_decode(bytes, bytes, &channel) == 0) {
            assert_true(channel.name.size < bytes.size);
        }
        (void)row_run_decode(bytes, &run);
        (void)row_id_decode(bytes, &id);
        (void)row_garbage_decode(bytes, &garbage);
        (void)row_sum_decode(bytes, bytes, &sum);
        (void)row_open(ROW_VALUES, bytes, bytes, &body, &hash);
    }
}

static void test_checksum_covers_database_key_and_body(void **state)
{
    uint8_t value[ROW_CHECKSUM_BYTES + 4] = {[ROW_CHECKSUM_BYTES] = 'b', 'o', 'd', 'y'};
    struct bytes key = bytes_of_text("key");
    struct bytes row = {value, sizeof(value)};
    struct bytes body;
    uint64_t hash, sealed = row_seal(ROW_VALUES, key, value, sizeof(value));
    assert_int_equal(row_open(ROW_VALUES, key, row, &body, &hash), 0);
    assert_true(hash == sealed);
    assert_true(bytes_equal(body, bytes_of_text("body")));
    assert_int_equal(row_open(ROW_CHANNELS, key, row, &body, &hash), ERR_CORRUPT);
    assert_int_equal(row_open(ROW_VALUES, bytes_of_text("kez"), row, &body, &hash), ERR_CORRUPT);
    for (size_t bit = 0; bit < 8 * sizeof(value); bit++) {
        value[bit / 8] ^= (uint8_t)(1u << bit % 8);
        assert_int_equal(row_open(ROW_VALUES, key, row, &body, &hash), ERR_CORRUPT);
        value[bit / 8] ^= (uint8_t)(1u << bit % 8);
    }
    row.size = ROW_CHECKSUM_BYTES - 1;
    assert_int_equal(row_open(ROW_VALUES, key, row, &body, &hash), ERR_CORRUPT);
}

static void test_item_keeps_its_hash_when_it_is_sealed(void **state)
{
    struct store_client_id id = {.channel_number = 300, .sequence = ROW_POSITION_MAX};
    client_id_digest(&client_id_no_secret, bytes_of_text("an id"), (struct bytes){0}, &id.digest);
    struct row_key key = row_id_key(&id);
    struct row_key channel = row_number_key(id.channel_number);
    uint8_t sealed[ROW_SEALED_BYTES_MAX];
    uint64_t hash = row_item_seal(ROW_IDS, &key, sealed);
    struct row_key opened;
    struct store_client_id decoded;
    uint64_t opened_hash;
    struct bytes number = row_key_bytes(&channel);
    struct bytes view = {sealed, sizeof(sealed)};
    assert_int_equal(row_item_open(ROW_IDS, number, view, &opened, &opened_hash), 0);
    assert_true(opened_hash == hash);
    assert_int_equal(row_id_decode(row_key_bytes(&opened), &decoded), 0);
    assert_memory_equal(&decoded, &id, sizeof(id));
    assert_int_equal(row_item_open(ROW_RUNS, number, view, &opened, &opened_hash), ERR_CORRUPT);
    sealed[3] ^= 1;
    assert_int_equal(row_item_open(ROW_IDS, number, view, &opened, &opened_hash), ERR_CORRUPT);
}

static void test_a_channel_keeps_its_whole_state(void **state)
{
    struct store_channel channel = {
        .number = 7,
        .id = bytes_of_text("id"),
        .name = bytes_of_text("a name"),
        .state = {.last_sequence = 900,
                  .last_timestamp_ms = -5,
                  .trimmed_sequence = 800,
                  .first_timestamp_ms = -6,
                  .total_bytes = 1000,
                  .trimmed_bytes = 999,
                  .history_hash = UINT64_MAX,
                  .created_index = 12,
                  .retention = {1, 2, 3, 4, 1},
                  .forgotten_sequence = 17,
                  .mark_count = STORE_MARKS_MAX,
                  .is_deleted = true},
    };
    for (uint32_t i = 0; i < STORE_MARKS_MAX; i++) {
        channel.state.marks[i] = (struct store_mark){i + 1, (int64_t)i + 1000};
    }
    uint8_t body[ROW_CHANNEL_BODY_BYTES_MAX];
    struct bytes encoded = {body, row_channel_encode(&channel, body)};
    struct store_channel back;
    assert_int_equal(row_channel_decode(channel.id, encoded, &back), 0);
    /* Without the padding behind is_deleted. */
    const size_t before = offsetof(struct store_channel_state, is_deleted);
    const size_t behind = offsetof(struct store_channel_state, marks);
    assert_memory_equal(&back.state, &channel.state, before);
    assert_true(back.state.is_deleted);
    assert_memory_equal((char *)&back.state + behind, (char *)&channel.state + behind,
                        sizeof(back.state) - behind);
    assert_true(bytes_equal(back.name, channel.name));
    assert_true(back.number == channel.number);
}

static void test_a_plain_message_costs_no_byte_for_what_it_is_not(void **state)
{
    struct message *message = message_create(1000, 1700000000000, bytes_of_text("alice"),
                                             bytes_of_text("id"), bytes_of_text("hello"));
    /* Channel, sequence, timestamp, two sizes; author, id, payload. */
    size_t plain = row_message_body_size(3, message);
    assert_int_equal(plain, 1 + 2 + 6 + 1 + 1 + 5 + 2 + 5);
    message->kind = 2;
    message->target_sequence = 17;
    message->is_deleted = true;
    message->erased_bytes = 99;
    message->is_id_of_author = true;
    uint8_t body[100];
    struct bytes encoded = {body, row_message_body_size(3, message)};
    row_message_encode(3, message, body);
    struct row_message row;
    assert_int_equal(row_message_decode(encoded, &row), 0);
    struct message *back = row_message_create(&row);
    assert_true(message_hash(back) == message_hash(message));
    assert_true(message_stored_bytes(back) == 5 + 2 + 5 + 99);
    message_unref(back);

    /* A rewritten message counts only what it had at first, even if that was nothing. */
    message->is_deleted = false;
    message->is_rewritten = true;
    for (message->erased_bytes = 0; message->erased_bytes <= 99; message->erased_bytes += 99) {
        encoded.size = row_message_body_size(3, message);
        row_message_encode(3, message, body);
        assert_int_equal(row_message_decode(encoded, &row), 0);
        back = row_message_create(&row);
        assert_true(back->is_rewritten);
        assert_true(message_hash(back) == message_hash(message));
        assert_int_equal(message_stored_bytes(back), 5 + 2 + message->erased_bytes);
        assert_int_equal(row_message_stored_bytes(&row), message_stored_bytes(back));
        message_unref(back);
    }
    message_unref(message);
}

static void test_a_field_that_is_not_known_is_refused(void **state)
{
    struct store_channel channel = {.number = 7, .id = bytes_of_text("id")};
    uint8_t body[ROW_CHANNEL_BODY_BYTES_MAX];
    size_t size = row_channel_encode(&channel, body);
    struct store_channel back;
    size_t longer = size + fields_put(body + size, 999, 1);
    assert_int_equal(row_channel_decode(channel.id, (struct bytes){body, longer}, &back),
                     ERR_VERSION);
}

static void test_ids_of_authors_do_not_meet(void **state)
{
    static const char *const pairs[][2] = {{"", "ab"}, {"a", "b"}, {"ab", ""}, {"b", "a"}};
    struct client_id_digest digests[4];
    for (size_t i = 0; i < 4; i++) {
        client_id_digest(&client_id_no_secret, bytes_of_text(pairs[i][1]),
                         bytes_of_text(pairs[i][0]), &digests[i]);
        for (size_t other = 0; other < i; other++) {
            assert_memory_not_equal(&digests[i], &digests[other], sizeof(digests[i]));
        }
    }
}

/* Stores hold these bytes for ever. The expected ones are from Python's hashlib. */
static void test_digests_depend_on_the_secret_and_never_change(void **state)
{
    struct client_id_secret secret;
    struct client_id_digest digest;
    client_id_digest(&client_id_no_secret, bytes_of_text("id"), bytes_of_text("ann"), &digest);
    assert_memory_equal(&digest, "\xc7\x43\x91\xd0\xb9\x9a\xd5\xf3\x40\xac\x3f\x6b\x22\xdc\x78\x8e",
                        sizeof(digest));
    client_id_derive_secret(bytes_of_text("members"), &secret);
    client_id_digest(&secret, bytes_of_text("id"), bytes_of_text("ann"), &digest);
    assert_memory_equal(&digest, "\xaf\xaa\x28\xd3\x23\x84\xab\xaa\xcc\xe4\xbe\x89\xb1\xc7\x99\xa7",
                        sizeof(digest));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_digests_depend_on_the_secret_and_never_change),
        cmocka_unit_test(test_ordered_integers_sort_like_their_numbers),
        cmocka_unit_test(test_each_number_has_one_encoding),
        cmocka_unit_test(test_any_bytes_decode_within_bounds),
        cmocka_unit_test(test_checksum_covers_database_key_and_body),
        cmocka_unit_test(test_item_keeps_its_hash_when_it_is_sealed),
        cmocka_unit_test(test_a_channel_keeps_its_whole_state),
        cmocka_unit_test(test_a_plain_message_costs_no_byte_for_what_it_is_not),
        cmocka_unit_test(test_a_field_that_is_not_known_is_refused),
        cmocka_unit_test(test_ids_of_authors_do_not_meet),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
