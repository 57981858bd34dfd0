#include "slack/request.h"

#include "base/ascii.h"
#include "base/errors.h"
#include "base/percent.h"
#include "http1/http_form.h"
#include "http1/http_head.h"
#include "json/json_repair.h"

#include <ctype.h>

#define SIGN_WEIGHT 16 /* an empty object and its comma take about 250 bytes */
#define NO_PROBLEM ((struct slack_problem){0})
#define NO_MEMORY ((struct slack_problem){"ratelimited", "this node is short of memory"})
#define TOO_MANY ((struct slack_problem){"invalid_arguments", "there are over 100 arguments"})

/* ---- texts ---- */

static struct bytes drop(struct bytes text, size_t size)
{
    return size < text.size ? (struct bytes){(const char *)text.data + size, text.size - size}
                            : (struct bytes){0};
}

static struct bytes trim(struct bytes text)
{
    while (text.size > 0 && isspace(*(const uint8_t *)text.data)) {
        text = drop(text, 1);
    }
    while (text.size > 0 && isspace(((const uint8_t *)text.data)[text.size - 1])) {
        text.size--;
    }
    return text;
}

/* Takes what comes before `sign`, and the sign. Without one, it takes all. */
static struct bytes take_until(struct bytes *text, struct bytes sign)
{
    const char *found = text->size > 0 && sign.data != NULL
                            ? memmem(text->data, text->size, sign.data, sign.size)
                            : NULL;
    const struct bytes taken = {
        text->data, found != NULL ? (size_t)(found - (const char *)text->data) : text->size};
    *text = drop(*text, taken.size + sign.size);
    return taken;
}

static struct bytes take(struct bytes *text, const char *sign)
{
    return take_until(text, bytes_of_text(sign));
}

static bool is_type(struct bytes content_type, const char *type)
{
    const struct bytes name = trim(take(&content_type, ";"));
    return name.size == strlen(type) && ascii_has_prefix(name, type);
}

/* `name` ends with "=". */
static struct bytes find_parameter(struct bytes header, const char *name)
{
    while (header.size > 0) {
        struct bytes value = trim(take(&header, ";"));
        if (ascii_has_prefix(value, name)) {
            value = drop(value, strlen(name));
            if (ascii_has_prefix(value, "\"")) {
                value = drop(value, 1);
                value = take(&value, "\"");
            }
            return value;
        }
    }
    return (struct bytes){0};
}

/* ---- forms ---- */

struct form {
    struct bytes rest;
    bool is_multipart;
    bool is_latin1;
    bool is_malformed;
    struct http_form parts; /* only for its delimiter */
};

static struct bytes delimiter_of(const struct form *form)
{
    return (struct bytes){form->parts.delimiter, form->parts.delimiter_size};
}

static void open_form(struct form *form, struct bytes content_type, struct bytes text)
{
    form->rest = text;
    form->is_latin1 = ascii_has_prefix(find_parameter(content_type, "charset="), "iso-8859-1");
    form->is_multipart = text.size > 0 && http_form_is_type(content_type);
    form->is_malformed = false;
    if (form->is_multipart) {
        http_form_init(&form->parts, content_type);
        form->is_malformed = form->parts.error != NULL;
    }
    if (form->is_multipart && !form->is_malformed) {
        (void)take_until(&form->rest, drop(delimiter_of(form), strlen("\r\n")));
    }
}

/* RFC 7578. A last delimiter is followed by two hyphens. */
static bool next_part(struct form *form, struct bytes *name, struct bytes *value)
{
    if (ascii_has_prefix(form->rest, "--")) {
        return false;
    }
    *value = take_until(&form->rest, delimiter_of(form));
    *name = (struct bytes){0};
    for (struct bytes headers = take(value, "\r\n\r\n"); headers.size > 0;) {
        const struct bytes line = take(&headers, "\r\n");
        if (ascii_has_prefix(line, "content-disposition:")) {
            *name = find_parameter(line, "name=");
        }
    }
    form->is_malformed = name->size == 0 || form->rest.size == 0;
    return !form->is_malformed;
}

/* Neither the name nor the value is decoded. */
static bool next_field(struct form *form, struct bytes *name, struct bytes *value)
{
    if (form->is_malformed) {
        return false;
    }
    if (form->is_multipart) {
        return next_part(form, name, value);
    }
    if (form->rest.size == 0) {
        return false;
    }
    *value = take(&form->rest, "&");
    *name = take(value, "=");
    return true;
}

/* `curl -d 'text=100%'` encodes nothing, so a value that cannot be decoded stays as it is. */
static void decode(const struct form *form, struct bytes text, struct buf *out)
{
    buf_reset(out);
    if (form->is_multipart || !http_decode_value(text, out)) {
        buf_reset(out);
        buf_append(out, text.data, text.size);
    }
    if (!form->is_latin1 || buf_failed(out)) {
        return;
    }
    struct buf utf8 = {0};
    for (size_t i = 0; i < out->size; i++) {
        const uint8_t byte = out->data[i];
        if (byte >= 0x80) {
            buf_append_byte(&utf8, (uint8_t)(0xc0 | byte >> 6));
        }
        buf_append_byte(&utf8, byte >= 0x80 ? byte & 0xbf : byte);
    }
    buf_finish(out);
    *out = utf8;
}

static bool is_text(struct bytes text)
{
    return text.size == 0 || (bytes_is_utf8(text) && memchr(text.data, 0, text.size) == NULL);
}

static struct slack_problem read_form(struct bytes content_type, struct bytes text, json_t *out)
{
    struct slack_problem problem = NO_PROBLEM;
    struct form form;
    SCOPED(buf) name = {}, value = {};
    struct bytes raw_name;
    struct bytes raw_value;
    open_form(&form, content_type, text);
    for (size_t count = 1; problem.error == NULL && next_field(&form, &raw_name, &raw_value);
         count++) {
        decode(&form, raw_name, &name);
        decode(&form, raw_value, &value);
        if (count > SLACK_ARGUMENTS_MAX) {
            problem = TOO_MANY;
        } else if (!is_text(buf_bytes(&name)) || !is_text(buf_bytes(&value))) {
            problem = (struct slack_problem){"invalid_form_data",
                                             "an argument is not UTF-8, or has a NUL"};
        } else if (json_object_set_new_nocheck(out, buf_text(&name),
                                               json_string_nocheck(buf_text(&value))) != 0 ||
                   buf_failed(&name) || buf_failed(&value)) {
            problem = NO_MEMORY;
        }
    }
    return form.is_malformed
               ? (struct slack_problem){"invalid_form_data", "the multipart form is malformed"}
               : problem;
}

/* ---- JSON ---- */

static struct slack_problem read_json(struct bytes text, json_t *out)
{
    json_auto_t *root = NULL;
    const int rc = json_parse_repaired(text, &root);
    if (rc != 0) {
        return rc == ERR_NOMEM
                   ? NO_MEMORY
                   : (struct slack_problem){"invalid_json", "the body is not JSON in UTF-8"};
    }
    if (!json_is_object(root) && !json_is_null(root)) {
        return (struct slack_problem){"json_not_object", "the body must be a JSON object"};
    }
    if (json_object_size(root) > SLACK_ARGUMENTS_MAX) {
        return TOO_MANY;
    }
    return json_is_null(root) || json_object_update(out, root) == 0 ? NO_PROBLEM : NO_MEMORY;
}

static bool holds_json(const char *name)
{
    return strcmp(name, "attachments") == 0 || strcmp(name, "blocks") == 0 ||
           strcmp(name, "view") == 0 || strcmp(name, "chunks") == 0 ||
           strcmp(name, "loading_messages") == 0 || strcmp(name, "prompts") == 0 ||
           strcmp(name, "files") == 0 || strcmp(name, "metadata") == 0;
}

/* Returns a new reference; NULL without memory. */
static json_t *normal_value(const char *name, json_t *value)
{
    if (json_is_number(value) || json_is_boolean(value) || json_is_written_number(value)) {
        SCOPED(buf) text = {};
        json_append_scalar(&text, value);
        return buf_failed(&text) ? NULL : json_string_nocheck(buf_text(&text));
    }
    if (json_is_string(value) && holds_json(name)) {
        const struct bytes text = {json_string_value(value), json_string_length(value)};
        json_t *parsed = NULL;
        if (text.size == 0) {
            return json_null();
        }
        const int rc = json_parse_repaired(text, &parsed);
        if (rc == ERR_NOMEM || json_is_array(parsed) || json_is_object(parsed) ||
            json_is_null(parsed)) {
            return parsed;
        }
        json_decref(parsed);
    }
    return json_incref(value);
}

struct slack_problem slack_request_normalize(json_t *arguments)
{
    const char *name;
    json_t *value;
    void *next;
    json_object_foreach_safe(arguments, next, name, value)
    {
        json_auto_t *normal = normal_value(name, value);
        if (json_is_string(normal) &&
            strlen(json_string_value(normal)) != json_string_length(normal)) {
            return (struct slack_problem){"invalid_arguments", "an argument has a NUL"};
        }
        if (json_is_null(normal)) {
            (void)json_object_del(arguments, name);
        } else if (normal != value && json_object_set_nocheck(arguments, name, normal) != 0) {
            return NO_MEMORY;
        }
    }
    return NO_PROBLEM;
}

/* ---- requests ---- */

static bool is_form(struct bytes content_type)
{
    return is_type(content_type, "application/x-www-form-urlencoded") ||
           is_type(content_type, "text/plain") || http_form_is_type(content_type);
}

static struct slack_problem read_body(const struct slack_request *request, json_t *out)
{
    const struct bytes charset = find_parameter(request->content_type, "charset=");
    const struct bytes content = trim(request->body);
    if (content.size == 0) {
        return NO_PROBLEM;
    }
    if (request->content_type.size == 0) {
        return (struct slack_problem){"missing_post_type", "the body has no Content-Type"};
    }
    if (charset.size > 0 && !ascii_has_prefix(charset, "utf-8") &&
        !ascii_has_prefix(charset, "utf8") && !ascii_has_prefix(charset, "iso-8859-1")) {
        return (struct slack_problem){"invalid_charset", "the charset must be utf-8"};
    }
    if (is_type(request->content_type, "application/json")) {
        return read_json(content, out);
    }
    if (!is_form(request->content_type)) {
        return (struct slack_problem){"invalid_post_type", "the body must be a form or JSON"};
    }
    if (ascii_has_prefix(content, "{")) {
        return (struct slack_problem){"invalid_form_data",
                                      "a JSON body needs Content-Type: application/json"};
    }
    return read_form(request->content_type, request->body, out);
}

json_t *slack_request_parse(const struct slack_request *request, struct slack_problem *problem)
{
    json_auto_t *arguments = json_object();
    *problem =
        arguments != NULL ? read_form((struct bytes){0}, request->query, arguments) : NO_MEMORY;
    if (problem->error == NULL) {
        *problem = read_body(request, arguments);
    }
    if (problem->error == NULL) {
        (void)json_object_del(arguments, "token");
        *problem = slack_request_normalize(arguments);
    }
    return problem->error == NULL ? json_incref(arguments) : NULL;
}

/* Counts the signs that begin a value, also percent-encoded: ",", ":", "[" and "{". */
static size_t weigh(struct bytes text)
{
    const char *data = text.data;
    size_t signs = 0;
    for (size_t i = 0; i < text.size; i++) {
        const int sign = data[i] == '%' ? percent_escape_at(text, i) : data[i];
        signs += sign == ',' || sign == ':' || sign == '[' || sign == '{';
    }
    return text.size + SIGN_WEIGHT * signs;
}

size_t slack_request_weight(const struct slack_request *request)
{
    return weigh(request->query) + weigh(request->body);
}

static void append_token(struct bytes token, struct buf *out)
{
    token = trim(token);
    if (ascii_has_prefix(token, "xoxb-") || ascii_has_prefix(token, "xapp-") ||
        ascii_has_prefix(token, "xoxp-")) {
        token = token.size > strlen("xoxb-") ? drop(token, strlen("xoxb-")) : token;
    }
    buf_append(out, token.data,
               token.size < SLACK_TOKEN_BYTES_MAX ? token.size : SLACK_TOKEN_BYTES_MAX);
}

void slack_request_token(const struct slack_request *request, struct buf *out)
{
    if (ascii_has_prefix(request->authorization, "Bearer ")) {
        append_token(drop(request->authorization, strlen("Bearer ")), out);
        return;
    }
    if (!is_form(request->content_type)) {
        return;
    }
    struct form form;
    struct bytes name;
    struct bytes value;
    open_form(&form, request->content_type, request->body);
    for (size_t i = 0; i < SLACK_ARGUMENTS_MAX && next_field(&form, &name, &value); i++) {
        if (bytes_equal(name, bytes_of_text("token"))) {
            SCOPED(buf) token = {};
            decode(&form, value, &token);
            append_token(buf_bytes(&token), out);
            return;
        }
    }
}
