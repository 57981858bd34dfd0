/* Typed access to the arguments of a call. */
#include "slack/call.h"

#include "base/base64.h"
#include "slack/request.h"

#include <stdlib.h>
#include <strings.h>

#define CURSOR_BYTES_MAX 2048

bool slack_set_arguments(struct slack_call *call, json_t *arguments)
{
    json_decref(call->arguments);
    call->arguments = arguments;
    const struct slack_problem problem = slack_request_normalize(arguments);
    if (problem.error != NULL) {
        slack_fail(call, problem.error, problem.message);
    }
    return problem.error == NULL;
}

json_t *slack_json(const struct slack_call *call, const char *name)
{
    return json_object_get(call->arguments, name);
}

bool slack_has(const struct slack_call *call, const char *name)
{
    return slack_json(call, name) != NULL;
}

const char *slack_text(const struct slack_call *call, const char *name)
{
    const char *text = json_string_value(slack_json(call, name));
    return text != NULL ? text : "";
}

bool slack_flag(const struct slack_call *call, const char *name, bool absent)
{
    const char *text = slack_text(call, name);
    return text[0] == '\0' ? absent : strcmp(text, "1") == 0 || strcasecmp(text, "true") == 0;
}

uint64_t slack_number(const struct slack_call *call, const char *name, uint64_t absent,
                      uint64_t max)
{
    const char *text = slack_text(call, name);
    const uint64_t number = text[strspn(text, "0123456789")] == '\0' ? strtoull(text, NULL, 10) : 0;
    if (number == 0) {
        return absent;
    }
    return number < max ? number : max;
}

json_t *slack_list(struct slack_call *call, const char *name)
{
    static const char separators[] = ", []\""; /* a form may hold a list as JSON */
    json_t *list = slack_hold(call, json_array());
    size_t index;
    json_t *item;
    json_array_foreach(slack_json(call, name), index, item)
    {
        (void)slack_append(call, list, json_is_string(item) ? json_incref(item) : json_string(""));
    }
    const char *text = slack_text(call, name);
    while (*(text += strspn(text, separators)) != '\0' && json_array_size(list) < JSON_VALUES_MAX &&
           !call->lacks_memory) {
        const size_t size = strcspn(text, separators);
        (void)slack_append(call, list, json_stringn_nocheck(text, size));
        text += size;
    }
    return list;
}

const char *slack_cursor(struct slack_call *call)
{
    SCOPED(buf) position = {.max_bytes = CURSOR_BYTES_MAX};
    const bool is_valid =
        base64_parse(bytes_of_text(slack_text(call, "cursor")), BASE64_URL, &position) == 0 &&
        bytes_is_utf8(buf_bytes(&position)) && strlen(buf_text(&position)) == position.size;
    return is_valid ? slack_copy(call, buf_bytes(&position)) : NULL;
}

const char *slack_caller_id(const struct slack_call *call)
{
    const struct principal *principal = call->session->caller.principal;
    return principal != NULL ? dispatch_identify(principal).subject : "";
}
