/* Whatever a program sends to a Slack method: it is refused with a name, or gives arguments in
 * which every scalar is a text. The input is three lines (Authorization, Content-Type and the
 * query), and then the body. */
#include "base/check.h"
#include "slack/request.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct bytes take_line(struct bytes *text)
{
    const char *data = text->data;
    const char *end = text->size > 0 ? memchr(data, '\n', text->size) : NULL;
    if (end == NULL) {
        return (struct bytes){0};
    }
    const struct bytes line = {data, (size_t)(end - data)};
    *text = (struct bytes){end + 1, text->size - line.size - 1};
    return line;
}

static void check_arguments(json_t *arguments)
{
    const char *name;
    json_t *value;
    CHECK(json_object_size(arguments) <= (size_t)2 * SLACK_ARGUMENTS_MAX);
    CHECK(json_object_get(arguments, "token") == NULL);
    json_object_foreach(arguments, name, value)
    {
        if (json_is_string(value)) {
            const struct bytes text = {json_string_value(value), json_string_length(value)};
            CHECK(bytes_is_utf8(text));
            CHECK(strlen(text.data) == text.size);
        } else {
            CHECK(json_is_array(value) || json_is_object(value));
        }
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct slack_request request = {.body = {data, size}};
    request.authorization = take_line(&request.body);
    request.content_type = take_line(&request.body);
    request.query = take_line(&request.body);

    struct buf token = {0};
    slack_request_token(&request, &token);
    CHECK(token.size <= SLACK_TOKEN_BYTES_MAX);
    buf_finish(&token);
    CHECK(slack_request_weight(&request) >= request.body.size);

    struct slack_problem problem;
    json_t *arguments = slack_request_parse(&request, &problem);
    CHECK((arguments == NULL) == (problem.error != NULL));
    if (arguments != NULL) {
        check_arguments(arguments);
    }
    json_decref(arguments);
    return 0;
}
