/* Tests of base/proto_builder.h, here because they need messages and their JSON. */
#include "base/proto_builder.h"

#include "raftogram/v1/accounts.pb-c.h"
#include "raftogram/v1/messaging.pb-c.h"
#include "json/json.h"

#include <setjmp.h>
#include <stdlib.h>

#include <cmocka.h>

static void assert_json(const ProtobufCMessage *message, const char *expected)
{
    SCOPED(buf) text = {};
    json_encode(message, JSON_NAMES_CAMEL, &text);
    assert_string_equal(buf_text(&text), expected);
}

static void test_a_message_has_copies_of_what_was_added(void **state)
{
    SCOPED(arena) arena = {};
    char ids[] = "ann\0bob";
    Raftogram__V1__GetHoldResponse response = RAFTOGRAM__V1__GET_HOLD_RESPONSE__INIT;
    Raftogram__V1__Hold *hold = PROTO_SET(&arena, &response, hold);
    hold->hold_id = arena_text(&arena, bytes_of_text("case"));
    PROTO_ADD_TEXTS(&arena, hold, user_ids, ((struct bytes){ids, sizeof(ids)}));
    PROTO_ADD_TEXT(&arena, hold, user_ids, ((struct bytes){ids, 2}));
    PROTO_ADD_TEXTS(&arena, hold, channel_ids, (struct bytes){});
    memset(ids, 'X', sizeof(ids));
    assert_json(&response.hold->base, "{\"holdId\":\"case\",\"name\":\"\","
                                      "\"userIds\":[\"ann\",\"bob\",\"an\"],\"channelIds\":[]}");
}

static void test_repeated_fields_grow_side_by_side(void **state)
{
    enum { COUNT = 5000 };
    SCOPED(arena) arena = {};
    Raftogram__V1__ListHoldsResponse page = RAFTOGRAM__V1__LIST_HOLDS_RESPONSE__INIT;
    Raftogram__V1__ReadRelatedRequest request = RAFTOGRAM__V1__READ_RELATED_REQUEST__INIT;
    for (int i = 0; i < COUNT; i++) {
        PROTO_ADD(&arena, &page, holds)->name = arena_printf(&arena, "%d", i);
        PROTO_ADD_VALUE(&arena, &request, target_sequences, (uint64_t)i << 32);
    }
    assert_false(arena.has_failed);
    assert_int_equal(page.n_holds, COUNT);
    assert_int_equal(request.n_target_sequences, COUNT);
    for (int i = 0; i < COUNT; i++) {
        assert_int_equal(strtol(page.holds[i]->name, NULL, 10), i);
        assert_int_equal(request.target_sequences[i], (uint64_t)i << 32);
    }
}

static bool may_not_grow(struct arena *arena, size_t size_bytes)
{
    return false;
}

static void test_a_failed_arena_still_counts_a_whole_page(void **state)
{
    SCOPED(arena) arena = {.may_grow = may_not_grow};
    Raftogram__V1__ListHoldsResponse page = RAFTOGRAM__V1__LIST_HOLDS_RESPONSE__INIT;
    for (int i = 0; i < 3000; i++) {
        PROTO_ADD(&arena, &page, holds)->name = arena_text(&arena, bytes_of_text("x"));
    }
    assert_true(arena.has_failed);
    assert_int_equal(page.n_holds, 2048);
    assert_true(protobuf_c_message_check(&page.base));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_message_has_copies_of_what_was_added),
        cmocka_unit_test(test_repeated_fields_grow_side_by_side),
        cmocka_unit_test(test_a_failed_arena_still_counts_a_whole_page),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
