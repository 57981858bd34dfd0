/* Signs of life and signals in a node's memory, by a clock that the test moves. */
#include "base/errors.h"
#include "services/calls/rooms.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static const struct participant_id ann = {1, 10};
static const struct participant_id bob = {1, 11};
static const char large[ROOMS_SIGNAL_BYTES_MAX];

static void test_silence_counts_from_the_last_sign_of_life_or_the_election(void **)
{
    SCOPED(rooms) rooms = {};
    rooms_init(&rooms);
    const struct room_place *place = rooms_place(&rooms, ann, 5 * NS_PER_S);
    assert_ptr_equal(rooms_place(&rooms, ann, 20 * NS_PER_S), place);
    assert_false(rooms_is_silent(place, 0, 35 * NS_PER_S - 1));
    assert_true(rooms_is_silent(place, 0, 35 * NS_PER_S));
    assert_false(rooms_is_silent(place, 34 * NS_PER_S, 64 * NS_PER_S - 1));
    assert_true(rooms_is_silent(place, 34 * NS_PER_S, 64 * NS_PER_S));
}

static void test_a_sender_over_its_rate_does_not_hold_up_another(void **)
{
    SCOPED(rooms) rooms = {};
    rooms_init(&rooms);
    size_t count = 0;
    while (count < 100 && rooms_charge(&rooms, ann, sizeof(large), 0)) {
        count++;
    }
    assert_int_equal(count, 31); /* 1 MiB, in signals of 33 KiB */
    assert_true(rooms_charge(&rooms, bob, sizeof(large), 0));
    assert_true(rooms_charge(&rooms, ann, sizeof(large), NS_PER_S));
}

static void test_memory_is_limited_for_a_call_and_for_all(void **)
{
    SCOPED(rooms) rooms = {};
    rooms_init(&rooms);
    const struct bytes data = {large, sizeof(large)};
    for (uint64_t life = 1; life <= ROOMS_BYTES_MAX / ROOM_SIGNALS_MAX / sizeof(large); life++) {
        for (uint64_t to = 1; to <= ROOM_SIGNALS_MAX + 1; to++) {
            assert_int_equal(
                rooms_put_signal(&rooms, (struct participant_id){life, 1}, to, 1, data),
                to <= ROOM_SIGNALS_MAX ? 0 : ERR_FULL);
        }
    }
    assert_int_equal(rooms_put_signal(&rooms, (struct participant_id){99, 1}, 2, 1, data),
                     ERR_FULL);
    assert_int_equal(rooms_put_signal(&rooms, (struct participant_id){1, 1}, 2, 2, data), 0);
}

static void test_a_signal_stays_until_the_node_knows_that_one_of_its_pair_has_left(void **)
{
    SCOPED(rooms) rooms = {};
    rooms_init(&rooms);
    struct call_participants only_ann = {1, {{.joined_index = ann.index}}};
    assert_int_equal(rooms_put_signal(&rooms, bob, ann.index, 1, bytes_of_text("early")), 0);
    rooms_prune(&rooms, ann.life, &only_ann, bob.index - 1);
    assert_non_null(rooms_find_signal(&rooms, bob, ann.index));
    rooms_prune(&rooms, ann.life, &only_ann, bob.index);
    assert_int_equal(rooms.count, 0);
    assert_int_equal(rooms.signal_bytes, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_silence_counts_from_the_last_sign_of_life_or_the_election),
        cmocka_unit_test(test_a_sender_over_its_rate_does_not_hold_up_another),
        cmocka_unit_test(test_memory_is_limited_for_a_call_and_for_all),
        cmocka_unit_test(test_a_signal_stays_until_the_node_knows_that_one_of_its_pair_has_left),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
