/* Tests of chat/messages/dedupe.h, against a plain array. */
#include "chat/messages/dedupe.h"

#include "base/buf.h"
#include "base/random.h"
#include "base/table_hash.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <string.h>

enum { IDS = 3000, STEPS = 60000 };

/* Neighbours differ in one byte. */
static struct client_id_digest id_of(unsigned number)
{
    struct client_id_digest id = {{0}};
    id.bytes[3] = (uint8_t)number;
    id.bytes[9] = (uint8_t)(number >> 8);
    return id;
}

static void expect(const struct dedupe *dedupe, unsigned number, uint64_t sequence)
{
    struct client_id_digest id = id_of(number);
    uint64_t found = 0;
    assert_int_equal(dedupe_find(dedupe, number % 3, &id, &found), sequence != 0);
    assert_int_equal(found, sequence);
    assert_false(dedupe_find(dedupe, number % 3 + 3, &id, &found));
}

static void test_it_knows_what_was_added_and_not_taken_back(void **state)
{
    static uint64_t sequences[IDS];
    struct dedupe dedupe = {0};
    struct random random;
    random_seed(&random, 1);
    for (uint64_t step = 1; step <= STEPS; step++) {
        unsigned number = (unsigned)random_below(&random, IDS);
        struct client_id_digest id = id_of(number);
        assert_int_equal(dedupe_add(&dedupe, number % 3, &id, step), 0);
        if (random_below(&random, 3) == 0) {
            dedupe_take_back(&dedupe, number % 3, &id);
        } else {
            sequences[number] = step;
        }
        expect(&dedupe, number, sequences[number]);
    }
    for (unsigned number = 0; number < IDS; number++) {
        expect(&dedupe, number, sequences[number]);
    }
    dedupe_finish(&dedupe);
    expect(&dedupe, 1, 0);
}

/* As when a batch fails in its middle: the ids go in any order, and the others stay. */
static void test_what_is_taken_back_hides_no_other(void **state)
{
    struct dedupe dedupe = {0};
    for (unsigned number = 0; number < IDS; number++) {
        struct client_id_digest id = id_of(number);
        assert_int_equal(dedupe_add(&dedupe, number % 3, &id, number + 1), 0);
    }
    for (unsigned number = 0; number < IDS; number += 2) {
        struct client_id_digest id = id_of(number);
        dedupe_take_back(&dedupe, number % 3, &id);
    }
    for (unsigned number = 0; number < IDS; number++) {
        expect(&dedupe, number, number % 2 == 0 ? 0 : number + 1);
    }
    dedupe_finish(&dedupe);
}

/* Returns the most slots in a row that are taken. A slot has 8 bytes, which are 0 if it is free. */
static size_t longest_run(const struct dedupe *dedupe)
{
    size_t longest = 0;
    size_t run = 0;
    for (size_t i = 0; i < dedupe->capacity; i++) {
        run = load_u64((const uint8_t *)dedupe->slots + 8 * i) != 0 ? run + 1 : 0;
        longest = run > longest ? run : longest;
    }
    return longest;
}

static void test_one_id_in_many_channels_is_spread_whatever_the_key(void **state)
{
    enum { KEYS = 300, CHANNELS = 4000, RUN_MAX = 100 };
    const struct client_id_digest id = id_of(1);
    for (uint64_t key = 0; key < KEYS; key++) {
        struct dedupe dedupe = {0};
        table_hash_set_key(key);
        for (uint64_t channel = 1; channel <= CHANNELS; channel++) {
            assert_int_equal(dedupe_add(&dedupe, channel, &id, 1), 0);
        }
        assert_in_range(longest_run(&dedupe), 1, RUN_MAX);
        dedupe_finish(&dedupe);
    }
    table_hash_set_key(0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_it_knows_what_was_added_and_not_taken_back),
        cmocka_unit_test(test_what_is_taken_back_hides_no_other),
        cmocka_unit_test(test_one_id_in_many_channels_is_spread_whatever_the_key),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
