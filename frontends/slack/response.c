/* The result of a call, and its form as a response. */
#include "slack/call.h"

#include "base/base64.h"

#include <stdio.h>

#define WARNINGS_MAX 32

json_t *slack_put(struct slack_call *call, json_t *object, const char *name, json_t *value)
{
    if (json_object_set_new_nocheck(object, name, value) != 0) {
        call->lacks_memory = true;
        return NULL;
    }
    return value;
}

json_t *slack_append(struct slack_call *call, json_t *list, json_t *value)
{
    if (json_array_append_new(list, value) != 0) {
        call->lacks_memory = true;
        return NULL;
    }
    return value;
}

void slack_put_text(struct slack_call *call, json_t *object, const char *name, const char *text)
{
    (void)slack_put(call, object, name, json_string_nocheck(text));
}

static json_t *member(struct slack_call *call, json_t *object, const char *name,
                      json_t *(*create)(void))
{
    json_t *value = json_object_get(object, name);
    return value != NULL ? value : slack_put(call, object, name, create());
}

static json_t *metadata_of(struct slack_call *call)
{
    return member(call, call->result, "response_metadata", json_object);
}

void slack_warn(struct slack_call *call, const char *warning)
{
    json_t *warnings = member(call, metadata_of(call), "warnings", json_array);
    SCOPED(buf) joined = {};
    bool is_new = json_array_size(warnings) < WARNINGS_MAX;
    for (size_t i = 0; i < json_array_size(warnings); i++) {
        const char *other = json_string_value(json_array_get(warnings, i));
        is_new &= strcmp(other, warning) != 0;
        buf_printf(&joined, "%s,", other);
    }
    if (is_new) {
        buf_append_text(&joined, warning);
        (void)slack_append(call, warnings, json_string_nocheck(warning));
        slack_put_text(call, call->result, "warning", buf_text(&joined));
    }
}

void slack_put_cursor(struct slack_call *call, const char *position)
{
    SCOPED(buf) cursor = {};
    base64_append(&cursor, bytes_of_text(position), BASE64_URL);
    slack_put_text(call, metadata_of(call), "next_cursor", buf_text(&cursor));
    call->lacks_memory |= buf_failed(&cursor);
}

/* ---- as HTTP ---- */

/* The stock clients log a message that begins with "[ERROR]". */
struct slack_response slack_refusal(int http_status, const char *error, const char *message)
{
    struct slack_response response = {.http_status = http_status, .is_error = true};
    response.retry_after_s = http_status == 429 || http_status == 503;
    buf_append_text(&response.body, "{\"ok\":false,\"error\":");
    json_append_string(&response.body, bytes_of_text(error));
    if (message != NULL && message[0] != '\0') {
        char line[512];
        (void)snprintf(line, sizeof(line), "[ERROR] %s", message);
        buf_append_text(&response.body, ",\"response_metadata\":{\"messages\":[");
        json_append_string(&response.body, bytes_of_text(line));
        buf_append_text(&response.body, "]}");
    }
    buf_append_byte(&response.body, '}');
    return response;
}

struct slack_response slack_response_of(struct slack_call *call)
{
    const struct dispatch_status *status = &call->exchange.status;
    struct slack_response response = {.http_status = 200};
    if (call->error == NULL) {
        /* `ok` comes first, in place of the result's opening brace. */
        buf_append_text(&response.body, "{\"ok\":true");
        const size_t brace = response.body.size;
        if (json_object_size(call->result) == 0) {
            buf_append_byte(&response.body, '}');
            return response;
        }
        json_append_value(&response.body, call->result);
        if (!buf_failed(&response.body)) {
            response.body.data[brace] = ',';
        }
        return response;
    }
    const bool is_limited = strcmp(call->error, "ratelimited") == 0;
    response = slack_refusal(is_limited ? 429 : 200, call->error, status->message);
    if (is_limited && status->retry_after_s > 0) {
        response.retry_after_s = status->retry_after_s;
    }
    return response;
}
