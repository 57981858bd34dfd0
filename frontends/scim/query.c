/* Reads filter, startIndex, count, attributes and excludedAttributes (RFC 7644, 3.4.2). */
#include "scim/query.h"

#include "base/ascii.h"
#include "base/decimal.h"
#include "http1/http_head.h"

/* Takes the text before the next `separator`. False at the end. */
static bool take_item(struct bytes *rest, char separator, struct bytes *out)
{
    if (rest->size == 0) {
        return false;
    }
    const char *end = memchr(rest->data, separator, rest->size);
    *out = (struct bytes){rest->data,
                          end != NULL ? (size_t)(end - (const char *)rest->data) : rest->size};
    *rest = ascii_skip(*rest, out->size + 1);
    return true;
}

/* Names that we do not keep select nothing. */
static uint32_t find_named(const struct scim_type *type, struct bytes list, bool is_excluding)
{
    uint32_t named = 0;
    struct scim_path path;
    for (struct bytes item; take_item(&list, ',', &item);) {
        if (!scim_parse_path(type, item, &path) || path.is_foreign) {
            continue;
        }
        for (const struct scim_attribute *row = type->attributes; row->name != NULL; row++) {
            const bool is_whole = row->kind == SCIM_META || row->kind == SCIM_MEMBERS;
            const bool has_sub = path.sub.size == 0 || ascii_equal(path.sub, row->sub) ||
                                 (is_whole && !is_excluding);
            named |= ascii_equal(path.name, row->name) && has_sub ? scim_bit(type, row) : 0;
        }
    }
    return named;
}

/* A negative number counts as 0. */
static bool read_number(struct bytes text, uint64_t *out)
{
    const bool is_negative = ascii_has_prefix(text, "-");
    const bool is_number = decimal_parse(ascii_skip(text, is_negative), UINT32_MAX, out);
    *out = is_negative ? 0 : *out;
    return is_number;
}

static bool read_argument(const struct scim_type *type, struct bytes name, struct bytes value,
                          struct scim_query *out, struct scim_error *error)
{
    uint64_t number = 0;
    if (ascii_equal(name, "filter")) {
        if (out->filter != NULL) {
            return scim_fail(error, 400, "invalidFilter", "filter: it is given twice");
        }
        /* An empty one is an error too: a provider would take the first of everybody for a match.
         */
        out->filter = scim_parse_filter(type, (struct bytes){0}, value, error);
        return out->filter != NULL;
    }
    if (ascii_equal(name, "startIndex")) {
        if (!read_number(value, &number)) {
            return scim_fail(error, 400, "invalidValue", "startIndex: it must be a 32-bit integer");
        }
        out->offset = (uint32_t)(number > 0 ? number - 1 : 0);
    } else if (ascii_equal(name, "count")) {
        if (!read_number(value, &number)) {
            return scim_fail(error, 400, "invalidValue", "count: it must be a 32-bit integer");
        }
        out->count = number < SCIM_PAGE_MAX ? (uint32_t)number : SCIM_PAGE_MAX;
    } else if (ascii_equal(name, "attributes") && value.size > 0) {
        out->shown = (out->has_attributes ? out->shown : 0) | find_named(type, value, false);
        out->has_attributes = true;
    } else if (ascii_equal(name, "excludedAttributes")) {
        out->shown &= ~find_named(type, value, true);
    }
    return true;
}

bool scim_parse_query(const struct scim_type *type, struct bytes text, struct scim_query *out,
                      struct scim_error *error)
{
    *out = (struct scim_query){.count = SCIM_PAGE_DEFAULT, .shown = UINT32_MAX};
    SCOPED(buf) value = {};
    for (struct bytes argument, name; take_item(&text, '&', &argument);) {
        buf_reset(&value);
        if (!take_item(&argument, '=', &name)) {
            continue;
        }
        if (!http_decode_value(argument, &value)) {
            return scim_fail(error, 400, "invalidValue", "the query has an invalid percent sign");
        }
        if (buf_failed(&value)) {
            return scim_fail_for_memory(error);
        }
        if (!read_argument(type, name, buf_bytes(&value), out, error)) {
            return false;
        }
    }
    return true;
}

json_t *scim_keys_of(json_t *object)
{
    json_t *keys = json_array();
    for (void *at = json_object_iter(object); at != NULL; at = json_object_iter_next(object, at)) {
        if (json_array_append_new(keys, json_string(json_object_iter_key(at))) != 0) {
            json_decref(keys);
            return NULL;
        }
    }
    return keys;
}

/* An address that the provider has not set has no type, and Entra ID looks for it under "work". */
static void widen_to_untyped(json_t *filter)
{
    const char *type = scim_text(json_object_get(filter, "emailType"));
    if (type != NULL && strcasecmp(type, "work") == 0 && json_object_get(filter, "email") != NULL) {
        (void)json_object_del(filter, "emailType");
    }
}

json_t *scim_request_list(const struct scim_type *type, const char *id,
                          const struct scim_query *query)
{
    const bool has_id = id[0] != '\0';
    const struct scim_attribute *members =
        scim_find_attribute(type, bytes_of_text("members"), (struct bytes){0});
    json_t *filter = has_id                  ? json_pack("{ss}", type->id_field, id)
                     : query->filter != NULL ? json_incref(query->filter)
                                             : json_object();
    widen_to_untyped(filter);
    json_t *fields = scim_keys_of(filter);
    return json_pack("{so so sI sI sb}", "filter", filter, "fields", fields, "offset",
                     (json_int_t)(has_id ? 0 : query->offset), "limit",
                     (json_int_t)(has_id ? 1 : query->count), "withMembers",
                     members != NULL && (query->shown & scim_bit(type, members)) != 0);
}
