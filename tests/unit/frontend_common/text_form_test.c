/* The text form of every method's response, against its plain form. The responses are made from
 * their descriptors, so a new method or field is covered at once. */
#include "common/session.h"

#include "base/base64.h"
#include "raftogram/v1/messaging.pb-c.h"
#include "unit/json/random_message.h"
#include "json/json.h"

#include <setjmp.h>
#include <stdarg.h>
/* cmocka wants the two above. */
#include <cmocka.h>

#define ROUNDS 200

static size_t text_count;

static void assert_same_members(json_t *plain, const json_t *text_form)
{
    assert_int_equal(json_object_size(plain), json_object_size(text_form));
    assert_int_equal(json_array_size(plain), json_array_size(text_form));
    assert_true(json_is_object(plain) || json_is_array(plain) || json_equal(plain, text_form));
    for (size_t i = 0; i < json_array_size(plain); i++) {
        assert_same_members(json_array_get(plain, i), json_array_get(text_form, i));
    }
    for (void *at = json_object_iter(plain); at != NULL; at = json_object_iter_next(plain, at)) {
        const char *name = json_object_iter_key(at);
        if (json_object_get(text_form, name) != NULL) {
            assert_same_members(json_object_iter_value(at), json_object_get(text_form, name));
            continue;
        }
        assert_string_equal(name, "payload");
        const json_t *text = json_object_get(text_form, "text");
        assert_non_null(text);
        struct buf encoded = {0};
        base64_append(&encoded, (struct bytes){json_string_value(text), json_string_length(text)},
                      BASE64_PADDED);
        assert_string_equal(buf_text(&encoded), json_string_value(json_object_iter_value(at)));
        buf_finish(&encoded);
        text_count++;
    }
}

static json_t *encode(const struct dispatch_method *method, const ProtobufCMessage *response,
                      bool is_text)
{
    struct buf out = {0};
    if (method->id == DISPATCH_SUBSCRIBE) {
        const Raftogram__V1__SubscribeChunk *chunk = (const void *)response;
        dispatch_messages_json(chunk->messages, chunk->n_messages, is_text, &out);
    } else {
        const struct client_call call = {.dispatch = {.method = method, .response = response},
                                         .is_text = is_text};
        client_call_append_json(&call, &out);
    }
    json_t *value = json_loads(buf_text(&out), JSON_ALLOW_NUL | JSON_DECODE_INT_AS_REAL, NULL);
    assert_non_null(value);
    buf_finish(&out);
    return value;
}

static void test_every_text_form_has_all_members_of_its_plain_form(void **state)
{
    struct random random;
    random_seed(&random, 1);
    for (int id = 0; id < DISPATCH_METHOD_COUNT; id++) {
        const struct dispatch_method *method = dispatch_method((enum dispatch_method_id)id);
        text_count = 0;
        for (int round = 0; method->has_text_encoding && round < ROUNDS; round++) {
            ProtobufCMessage *response = random_message(&random, method->output, 4, 0);
            json_t *plain = encode(method, response, false);
            json_t *text_form = encode(method, response, true);
            assert_same_members(plain, text_form);
            json_decref(plain);
            json_decref(text_form);
            protobuf_c_message_free_unpacked(response, NULL);
        }
        assert_int_equal(text_count > 0, method->has_text_encoding);
    }
}

/* The encoder does not know a copy of the descriptor, and so takes its general path. */
static void test_the_fast_path_for_messages_writes_the_same_bytes(void **state)
{
    const ProtobufCMessageDescriptor copy = raftogram__v1__stored_message__descriptor;
    struct random random;
    random_seed(&random, 1);
    for (int round = 0; round < ROUNDS; round++) {
        ProtobufCMessage *message =
            random_message(&random, &raftogram__v1__stored_message__descriptor, 4, 0);
        struct buf fast = {0};
        struct buf general = {0};
        json_encode(message, JSON_NAMES_CAMEL, &fast);
        message->descriptor = &copy;
        json_encode(message, JSON_NAMES_CAMEL, &general);
        assert_string_equal(buf_text(&fast), buf_text(&general));
        buf_finish(&fast);
        buf_finish(&general);
        protobuf_c_message_free_unpacked(message, NULL);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_every_text_form_has_all_members_of_its_plain_form),
        cmocka_unit_test(test_the_fast_path_for_messages_writes_the_same_bytes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
