/* The codec with each of its allocations failing in turn. */
#include "json/json.h"

#include "base/errors.h"
#include "lib/failing_malloc.h"
#include "unit/json/random_message.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
/* cmocka wants the two above. */
#include <cmocka.h>

#define FAILURES_MAX 100000

static void test_decoding_survives_each_failed_allocation_and_leaks_nothing(void **state)
{
    if (!CAN_FAIL) {
        skip();
    }
    struct random random;
    random_seed(&random, 11);
    ProtobufCMessage *message = random_message(&random, &kinds_descriptor, 2, 0);
    struct buf text = {0};
    json_encode(message, JSON_NAMES_CAMEL, &text);
    struct buf expected = packed(message);

    int rc = ERR_NOMEM;
    for (long failing = 0; rc != 0; failing++) {
        assert_true(failing < FAILURES_MAX);
        struct json_error error;
        ProtobufCMessage *decoded = NULL;
        long outstanding_before = outstanding;
        countdown = failing;
        rc = json_decode(&kinds_descriptor, buf_bytes(&text), &decoded, &error);
        countdown = -1;
        if (rc == 0) {
            struct buf actual = packed(decoded);
            assert_true(bytes_equal(buf_bytes(&actual), buf_bytes(&expected)));
            buf_finish(&actual);
            protobuf_c_message_free_unpacked(decoded, NULL);
        } else {
            assert_int_equal(rc, ERR_NOMEM);
            assert_null(decoded);
        }
        assert_int_equal(outstanding, outstanding_before);
    }
    buf_finish(&expected);
    buf_finish(&text);
    protobuf_c_message_free_unpacked(message, NULL);
}

static bool leaves_expire_newest_out(const ProtobufCMessage *message)
{
    const ProtobufCFieldDescriptor *field =
        protobuf_c_message_descriptor_get_field_by_name(message->descriptor, "retention");
    if (field == NULL || field->descriptor != &raftogram__v1__retention__descriptor) {
        return false;
    }
    const Raftogram__V1__Retention *retention =
        *(Raftogram__V1__Retention *const *)(const void *)((const char *)message + field->offset);
    return retention != NULL && retention->newest_case == RAFTOGRAM__V1__RETENTION__NEWEST__NOT_SET;
}

/* A stranger chooses where the bound of memory is reached. The message comes twice, so that its
 * parts are merged. */
static void unpack_with_each_failure(const ProtobufCMessage *message)
{
    struct buf once = packed(message);
    struct buf body = packed(message);
    buf_append(&body, once.data, once.size);
    /* protobuf-c cannot merge two messages that both leave a oneof unset, as these may. */
    ProtobufCMessage *merged =
        protobuf_c_message_unpack(message->descriptor, NULL, body.size, body.data);
    assert_true(merged != NULL || message->descriptor == &kinds_descriptor ||
                leaves_expire_newest_out(message) ||
                strstr(message->descriptor->name, "ServerReflection") != NULL);
    int expected = merged != NULL ? 0 : ERR_INVALID;
    protobuf_c_message_free_unpacked(merged, NULL);
    int rc = ERR_NOMEM;
    for (long failing = 0; rc == ERR_NOMEM; failing++) {
        assert_true(failing < FAILURES_MAX);
        ProtobufCMessage *decoded;
        long outstanding_before = outstanding;
        countdown = failing;
        rc = json_unpack_protobuf(message->descriptor, buf_bytes(&body), &decoded);
        countdown = -1;
        protobuf_c_message_free_unpacked(decoded, NULL);
        assert_int_equal(outstanding, outstanding_before);
    }
    assert_int_equal(rc, expected);
    buf_finish(&body);
    buf_finish(&once);
}

static void test_unpacking_survives_each_failed_allocation_and_leaks_nothing(void **state)
{
    if (!CAN_FAIL) {
        skip();
    }
    struct random random;
    random_seed(&random, 13);
    for (size_t i = 0; i < 5 * ALL_DESCRIPTORS; i++) {
        ProtobufCMessage *message =
            random_message(&random, all_descriptors[i % ALL_DESCRIPTORS], 2, 0);
        unpack_with_each_failure(message);
        protobuf_c_message_free_unpacked(message, NULL);
    }
}

static void test_encoding_without_memory_is_a_failed_buffer(void **state)
{
    if (!CAN_FAIL) {
        skip();
    }
    struct random random;
    random_seed(&random, 12);
    ProtobufCMessage *message = random_message(&random, &kinds_descriptor, 2, 0);
    struct buf out;
    long failing = 0;
    do {
        assert_true(failing < FAILURES_MAX);
        buf_init(&out, 0);
        countdown = failing++;
        json_encode(message, JSON_NAMES_CAMEL, &out);
        countdown = -1;
        bool is_failed = buf_failed(&out);
        buf_finish(&out);
        if (!is_failed) {
            break;
        }
    } while (true);
    assert_true(failing > 1);
    protobuf_c_message_free_unpacked(message, NULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_decoding_survives_each_failed_allocation_and_leaks_nothing),
        cmocka_unit_test(test_unpacking_survives_each_failed_allocation_and_leaks_nothing),
        cmocka_unit_test(test_encoding_without_memory_is_a_failed_buffer),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
