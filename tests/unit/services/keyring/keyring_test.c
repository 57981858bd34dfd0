/* Keyrings converge within their limit, refuse damage, and accept only their own seals. */
#include "base/errors.h"
#include "lib/scratch.h"
#include "services/keyring/keys.h"

static bool add(struct keyring *ring, unsigned number)
{
    struct keyring one = {.count = 1, .keys = {{.secret = {(uint8_t)number}}}};
    uint8_t memory[KEYRING_BYTES_MAX];
    bool has_changed = false;
    store_u64(one.keys[0].created_ms, (uint64_t)(number / 2) * 100);
    assert_int_equal(keyring_merge(ring, keyring_encode(&one, memory), &has_changed), 0);
    return has_changed;
}

static void test_the_oldest_keys_stay_in_any_order_of_merges(void **state)
{
    enum { COUNT = 41 }; /* a prime, so that each step visits all */
    for (unsigned step = 1; step < COUNT; step++) {
        struct keyring ring = {0};
        for (unsigned i = 1; i <= COUNT; i++) {
            (void)add(&ring, i * step % COUNT);
        }
        for (unsigned i = 0; i < COUNT; i++) {
            assert_false(add(&ring, i));
        }
        assert_int_equal(ring.count, KEYRING_KEYS_MAX);
        for (unsigned i = 0; i < KEYRING_KEYS_MAX; i++) {
            assert_int_equal(ring.keys[i].secret[0], i);
        }
    }
}

static void test_a_damaged_keyring_adds_no_key(void **state)
{
    struct keyring ring = {0};
    uint8_t memory[KEYRING_BYTES_MAX];
    bool has_changed;
    const struct bytes encoded = keyring_encode(&(struct keyring){.count = 2}, memory);
    for (size_t i = 0; i < encoded.size; i++) {
        assert_int_equal(keyring_merge(&ring, (struct bytes){memory, i}, &has_changed),
                         ERR_CORRUPT);
        memory[i] ^= 1;
        assert_int_equal(keyring_merge(&ring, encoded, &has_changed), ERR_CORRUPT);
        memory[i] ^= 1;
    }
    assert_int_equal(ring.count, 0);
}

static void test_a_seal_has_one_purpose_and_outlasts_the_arrival_of_an_older_key(void **state)
{
    struct keyring ring = {0};
    uint8_t memory[KEYRING_SEAL_BYTES];
    const struct bytes seal = {memory, sizeof(memory)};
    const struct bytes text = bytes_of_text("text");
    assert_true(add(&ring, 9));
    assert_int_equal(keyring_seal(&ring.keys[0], "one", text, memory), 0);
    assert_true(add(&ring, 1));
    assert_int_equal(keyring_check(&ring, "one", text, seal), 0);
    assert_int_equal(keyring_check(&ring, "two", text, seal), ERR_NOT_FOUND);
    assert_int_equal(keyring_check(&ring, "one", text, (struct bytes){memory, 1}), ERR_NOT_FOUND);
    ring.count = 1;
    assert_int_equal(keyring_check(&ring, "one", text, seal), ERR_NOT_FOUND);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_oldest_keys_stay_in_any_order_of_merges),
        cmocka_unit_test(test_a_damaged_keyring_adds_no_key),
        cmocka_unit_test(test_a_seal_has_one_purpose_and_outlasts_the_arrival_of_an_older_key),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
