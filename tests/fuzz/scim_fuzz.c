/* Whatever a provider sends to /scim/v2/: it makes a request of the API, or an error in SCIM's
 * form. Each input is tried as a query, a filter, a resource and a patch, of both types. */
#include "base/check.h"
#include "scim/changes.h"
#include "scim/query.h"
#include "json/json.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_error(const struct scim_error *error)
{
    struct buf text = {0};
    json_t *value;
    CHECK(error->http_status == 400);
    CHECK(error->type != NULL);
    scim_append_error(&text, error);
    CHECK(json_parse(buf_bytes(&text), &value, NULL) == 0);
    json_decref(value);
    buf_finish(&text);
}

/* Takes ownership of `request`. */
static void check_request(enum dispatch_method_id method, json_t *request,
                          const struct scim_error *error)
{
    if (request == NULL) {
        check_error(error);
        return;
    }
    ProtobufCMessage *message;
    CHECK(error->http_status == 0);
    CHECK(json_decode_value(dispatch_method(method)->input, request, &message, NULL) == 0);
    protobuf_c_message_free_unpacked(message, NULL);
    json_decref(request);
}

static void check_lists(const struct scim_type *type, struct bytes input)
{
    struct scim_error error = {0};
    struct scim_query query;
    const bool is_query = scim_parse_query(type, input, &query, &error);
    check_request(type->list, is_query ? scim_request_list(type, "", &query) : NULL, &error);
    json_decref(query.filter);

    error = (struct scim_error){0};
    query.filter = scim_parse_filter(type, (struct bytes){0}, input, &error);
    check_request(type->list, query.filter != NULL ? scim_request_list(type, "", &query) : NULL,
                  &error);
    json_decref(query.filter);
}

static void check_change(struct scim_change change, json_t *body)
{
    struct scim_error error = {0};
    check_request(change.type->write, scim_request_change(&change, body, &error), &error);
    json_t *revocation = scim_request_revocation(&change, body);
    if (revocation != NULL) {
        CHECK(json_array_size(json_object_get(revocation, "addedMemberIds")) == 0);
        CHECK(!json_is_true(json_object_get(json_object_get(revocation, "user"), "isActive")));
        check_request(change.type->write, revocation, &(struct scim_error){0});
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct scim_type *const types[] = {&scim_users, &scim_groups};
    const struct bytes input = {data, size};
    struct scim_error error = {0};
    json_t *body = scim_parse_body(input, &error);
    if (body == NULL) {
        check_error(&error);
    }
    for (size_t i = 0; i < sizeof(types) / sizeof(types[0]); i++) {
        check_lists(types[i], input);
        if (body != NULL) {
            check_change((struct scim_change){.type = types[i], .id = ""}, body);
            check_change((struct scim_change){.type = types[i],
                                              .id = "ann",
                                              .is_patch = true,
                                              .email = "ann@example.com",
                                              .email_type = "work"},
                         body);
        }
    }
    json_decref(body);
    return 0;
}
