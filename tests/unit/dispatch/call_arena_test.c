/* A call's arena counts toward limits.memory, and its failure never yields a partial response. */
#include "dispatch_testing.h"

#include "dispatch/handler.h"

static constexpr uint64_t LIMIT_BYTES = 64 << 20;
static constexpr size_t LARGE_BYTES = 1 << 20;

static struct testing testing;
static struct budget memory;
static size_t wanted_bytes;
static uint64_t used_in_call;

static void allocate(struct work *work)
{
    (void)arena_array(&work->arena, wanted_bytes, 1);
    used_in_call = budget_used(&memory);
}

static void respond(struct work *work)
{
    allocate(work);
    work_respond(work, 0, proto_new(&work->arena, work->call->method->output));
}

static bool prepare_local(struct work *work)
{
    work->is_local = true;
    return true;
}

static bool prepare_command(struct work *work)
{
    allocate(work);
    return work_prepare_encoded(work);
}

/* Calls a method whose functions are replaced by ones that only allocate. */
static struct answered *call(enum dispatch_method_id id, bool (*prepare)(struct work *work),
                             size_t bytes)
{
    static struct answered answered;
    static struct dispatch_method method;
    static struct method_row row;
    method = *dispatch_method(id);
    row = *method.row;
    row.prepare = prepare;
    row.applied = respond;
    method.row = &row;
    wanted_bytes = bytes;
    answered = (struct answered){.call = {.method = &method,
                                          .memory = &memory,
                                          .deadline_ns = UINT64_MAX,
                                          .done = answered_done}};
    assert_int_equal(dispatch_decode(&method, bytes_of_text("{\"channelId\":\"a\"}"),
                                     &answered.call.request, &answered.status),
                     0);
    dispatch_submit(testing.dispatch, &answered.call);
    return &answered;
}

static int setup(void **state)
{
    budget_init(&memory, LIMIT_BYTES);
    testing_open(&testing);
    return 0;
}

static int teardown(void **state)
{
    testing_close(&testing);
    return 0;
}

static void test_the_arena_is_charged_until_the_call_ends(void **state)
{
    free_message(assert_ok(call(DISPATCH_READ_HISTORY, prepare_local, LARGE_BYTES)));
    assert_int_equal(used_in_call, LARGE_BYTES);
    assert_int_equal(budget_used(&memory), 0);
}

static void test_without_memory_only_a_large_read_is_refused(void **state)
{
    budget_take_over(&memory, LIMIT_BYTES);
    assert_refused(call(DISPATCH_READ_HISTORY, prepare_local, LARGE_BYTES),
                   DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED");
    assert_int_equal(used_in_call, LIMIT_BYTES);
    assert_int_equal(memory.refused_total, 1); /* stalled connections are reclaimed by this count */
    free_message(assert_ok(call(DISPATCH_READ_HISTORY, prepare_local, 4000)));
    free_message(assert_ok(call(DISPATCH_CREATE_CHANNEL, prepare_local, LARGE_BYTES)));
    assert_int_equal(budget_used(&memory), LIMIT_BYTES);
}

static void test_a_write_is_called_undone_only_before_it_is_proposed(void **state)
{
    assert_refused(call(DISPATCH_CREATE_CHANNEL, prepare_command, SIZE_MAX),
                   DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED");
    assert_refused(call(DISPATCH_CREATE_CHANNEL, prepare_local, SIZE_MAX), DISPATCH_ABORTED,
                   "COMMIT_UNKNOWN");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_the_arena_is_charged_until_the_call_ends, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_without_memory_only_a_large_read_is_refused, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_a_write_is_called_undone_only_before_it_is_proposed,
                                        setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
