/* Tests of base/arena.h. */
#include "base/arena.h"

#include <setjmp.h>

#include <cmocka.h>

static bool may_stay_small(struct arena *arena, size_t size_bytes)
{
    return size_bytes <= ARENA_SMALL_BYTES_MAX;
}

static void test_objects_are_zeroed_aligned_and_apart(void **state)
{
    enum { COUNT = 600 };
    SCOPED(arena) arena = {};
    uint8_t *objects[COUNT];
    size_t total = 0;
    for (size_t i = 0; i < COUNT; i++) {
        const size_t size = i * 61;
        assert_string_equal(arena_text(&arena, bytes_of_text("odd")), "odd");
        objects[i] = arena_array(&arena, size, 1);
        assert_non_null(objects[i]);
        assert_int_equal((uintptr_t)objects[i] % alignof(max_align_t), 0);
        for (size_t at = 0; at < size; at++) {
            assert_int_equal(objects[i][at], 0);
        }
        memset(objects[i], 1 + (int)(i % 255), size);
        total += size;
    }
    for (size_t i = 1; i < COUNT; i++) {
        assert_int_equal(objects[i][0], 1 + i % 255);
        assert_int_equal(objects[i][i * 61 - 1], 1 + i % 255);
    }
    assert_false(arena.has_failed);
    assert_in_range(arena.size_bytes, total, total + total / 8);
}

static void test_texts_are_terminated_copies(void **state)
{
    SCOPED(arena) arena = {};
    char source[] = "general";
    const char *text = arena_text(&arena, (struct bytes){source, 4});
    source[0] = 'X';
    assert_string_equal(text, "gene");
    assert_string_equal(arena_text(&arena, (struct bytes){}), "");
    assert_string_equal(arena_printf(&arena, "%s-%d", "case", 2031), "case-2031");
    assert_int_equal(strlen(arena_printf(&arena, "%100000d", 1)), 100000);
}

static void test_after_a_refusal_only_small_allocations_succeed(void **state)
{
    static const char large[ARENA_SMALL_BYTES_MAX + 1] = "large";
    SCOPED(arena) arena = {.may_grow = may_stay_small};
    assert_string_equal(arena_text(&arena, bytes_of_text("before")), "before");
    assert_false(arena.has_failed);
    assert_string_equal(arena_text(&arena, (struct bytes){large, sizeof(large)}), "");
    assert_true(arena.has_failed);
    assert_null(arena_array(&arena, sizeof(large), 1));
    for (int i = 0; i < 10000; i++) {
        assert_string_equal(arena_text(&arena, bytes_of_text("after")), "after");
    }
    assert_true(arena.has_failed);
    arena_finish(&arena);
    assert_false(arena.has_failed);
    assert_int_equal(arena.size_bytes, 0);
}

static void test_many_small_allocations_fail_the_arena_too(void **state)
{
    SCOPED(arena) arena = {.may_grow = may_stay_small};
    for (size_t i = 0; i <= ARENA_SMALL_BYTES_MAX / sizeof(uint64_t); i++) {
        *ARENA_NEW(&arena, uint64_t) = i;
    }
    assert_true(arena.has_failed);
}

static void test_an_array_whose_size_overflows_fails(void **state)
{
    SCOPED(arena) arena = {};
    assert_null(arena_array(&arena, SIZE_MAX / 2 + 2, 2));
    assert_true(arena.has_failed);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_objects_are_zeroed_aligned_and_apart),
        cmocka_unit_test(test_texts_are_terminated_copies),
        cmocka_unit_test(test_after_a_refusal_only_small_allocations_succeed),
        cmocka_unit_test(test_many_small_allocations_fail_the_arena_too),
        cmocka_unit_test(test_an_array_whose_size_overflows_fails),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
