/* Reads JSON as scripts write it, also inside a form. */
#include "body.h"

#include "base/errors.h"
#include "base/text_file.h"
#include "http1/http_head.h"
#include "json/json_repair.h"

#include <ctype.h>
#include <string.h>

#define NOT_JSON "the form field payload is not JSON: send an object such as {\"text\": \"hello\"}"

/* ---- JSON ---- */

/* Leaves `*out` NULL for what is not an object or an array: "42" is a text. */
static int parse(struct bytes text, json_t **out)
{
    text = text_trim(text);
    if (text.size == 0 || (*(const char *)text.data != '{' && *(const char *)text.data != '[')) {
        return 0;
    }
    return json_parse_repaired(text, out) == ERR_NOMEM ? ERR_NOMEM : 0;
}

/* ---- forms ---- */

/* Returns what follows `sign`; nothing if it is absent. */
static struct bytes after(struct bytes text, const char *sign)
{
    const char *found = text.size > 0 ? memmem(text.data, text.size, sign, strlen(sign)) : NULL;
    if (found == NULL) {
        return (struct bytes){0};
    }
    found += strlen(sign);
    return (struct bytes){found, text.size - (size_t)(found - (const char *)text.data)};
}

/* The first line has the boundary. Discord's name for the field counts unless files come with it,
 * which would be lost. */
static int parse_multipart(struct bytes body, json_t **root, const char **refusal)
{
    struct bytes part = after(body, "; name=\"payload\"");
    if (part.data == NULL && after(body, "; filename=").data == NULL) {
        part = after(body, "; name=\"payload_json\"");
    }
    part = after(part, "\r\n\r\n");
    if (part.data == NULL) {
        return 0;
    }
    const size_t line_size = body.size - after(body, "\r\n").size - strlen("\r\n");
    const char *end = memmem(part.data, part.size, body.data, line_size);
    part.size = end != NULL ? (size_t)(end - (const char *)part.data) : part.size;
    int rc = parse(part, root);
    *refusal = *root == NULL ? NOT_JSON : NULL;
    return rc;
}

static bool is_of_form(uint8_t byte)
{
    return isalnum(byte) || strchr("=&%+-_.~*", byte) != NULL;
}

/* curl declares every text as a form, and a text may have "&payload=" in a URL. Values are not
 * always encoded, but a form begins with a name. */
static bool begins_with_name(struct bytes body)
{
    const uint8_t *data = body.data;
    size_t size = 0;
    while (size < body.size && data[size] != '=' &&
           (is_of_form(data[size]) || data[size] == '[' || data[size] == ']')) {
        size++;
    }
    return size < body.size && data[size] == '=';
}

static bool is_form_before(struct bytes body, struct bytes value)
{
    bool has_sign = false;
    for (const uint8_t *at = body.data; at < (const uint8_t *)value.data; at++) {
        if (!is_of_form(*at)) {
            return false;
        }
        has_sign = *at == '=';
    }
    return has_sign;
}

static int parse_form(struct bytes body, json_t **root, const char **refusal)
{
    struct bytes value;
    if (!begins_with_name(body) || (!http_find_argument(body, "payload", &value) &&
                                    !http_find_argument(body, "payload_json", &value))) {
        return 0;
    }
    SCOPED(buf) decoded = {};
    bool is_utf8 = true;
    int rc = 0;
    if (http_decode_value(value, &decoded)) {
        rc = buf_failed(&decoded) ? ERR_NOMEM : parse(buf_bytes(&decoded), root);
        is_utf8 = bytes_is_utf8(buf_bytes(&decoded));
    }
    /* curl -d 'payload={…}' leaves percent signs and ampersands as they are. */
    if (rc == 0 && *root == NULL && bytes_has_prefix(body, bytes_of_text("payload={"))) {
        rc = parse(after(body, "="), root);
    }
    if (*root == NULL && is_form_before(body, value)) {
        *refusal = is_utf8 ? NOT_JSON
                           : "the form field payload is not UTF-8: convert it before encoding it";
    }
    return rc;
}

int hook_body_parse(struct bytes body, json_t **root, const char **refusal)
{
    int rc = parse(body, root);
    if (rc != 0 || *root != NULL) {
        return rc;
    }
    return bytes_has_prefix(body, bytes_of_text("--")) ? parse_multipart(body, root, refusal)
                                                       : parse_form(body, root, refusal);
}
