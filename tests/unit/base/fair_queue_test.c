/* Whose turn it is. An owner is a letter, and each item costs what the test says. */
#include "base/fair_queue.h"

#include "lib/await.h"

#include <string.h>

#define ITEMS_MAX 4096

static struct fair_queue queue;
static struct item {
    struct list link;
    uint32_t owner;
} items[ITEMS_MAX];
static size_t item_count;

static void push(uint32_t owner)
{
    items[item_count].owner = owner;
    fair_queue_push(&queue, owner, &items[item_count++].link);
}

static void push_all(const char *owners)
{
    for (; *owners != '\0'; owners++) {
        push((uint32_t)*owners);
    }
}

/* An item of a capital letter costs three turns, and any other one turn. */
static void expect_order(const char *owners)
{
    char order[32] = "";
    for (size_t i = 0; i < strlen(owners); i++) {
        struct list *link = fair_queue_pop(&queue);
        assert_non_null(link);
        order[i] = (char)LIST_ENTRY(link, struct item, link)->owner;
        fair_queue_charge(&queue, FAIR_TURN_NS * (order[i] < 'a' ? 3 : 1));
    }
    assert_string_equal(order, owners);
}

static int set_up(void **state)
{
    item_count = 0;
    fair_queue_init(&queue);
    return 0;
}

static int tear_down(void **state)
{
    fair_queue_finish(&queue);
    return 0;
}

static void test_a_latecomer_runs_before_a_flood_is_drained(void **state)
{
    push_all("aaaaaaaa");
    expect_order("aa");
    push_all("bbc");
    expect_order("bcabaaaaa");
    assert_true(fair_queue_is_empty(&queue));
    assert_null(fair_queue_pop(&queue));
}

static void test_slow_items_get_fewer_turns(void **state)
{
    push_all("AAAbbbbbbb");
    expect_order("AbbbAbbbAb");
}

static void test_a_debt_outlasts_an_empty_lane(void **state)
{
    push_all("Abbbb");
    expect_order("Ab");
    push_all("A");
    expect_order("bbAb");
}

static void test_an_item_can_be_taken_out(void **state)
{
    push_all("ab");
    list_remove(&items[0].link);
    assert_false(fair_queue_is_empty(&queue));
    expect_order("b");
    assert_true(fair_queue_is_empty(&queue));
}

static void test_owners_of_one_bucket_have_their_own_turns_and_keep_their_order(void **state)
{
    enum { OWNERS = 2000 };
    for (uint32_t i = 0; i < 2 * OWNERS; i++) {
        push(i / 2 * (FAIR_BUCKETS / 4));
    }
    for (size_t round = 0; round < 2; round++) {
        for (size_t i = 0; i < OWNERS; i++) {
            assert_ptr_equal(fair_queue_pop(&queue), &items[2 * i + round].link);
            fair_queue_charge(&queue, FAIR_TURN_NS);
        }
    }
    assert_null(fair_queue_pop(&queue));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(test_a_latecomer_runs_before_a_flood_is_drained),
        TEST(test_slow_items_get_fewer_turns),
        TEST(test_a_debt_outlasts_an_empty_lane),
        TEST(test_an_item_can_be_taken_out),
        TEST(test_owners_of_one_bucket_have_their_own_turns_and_keep_their_order),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
