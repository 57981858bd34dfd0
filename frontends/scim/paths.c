/* Parses paths and filters. */
#include "scim/paths.h"

#include "base/ascii.h"
#include "base/text.h"
#include "json/json.h"

const char *scim_text(const json_t *value)
{
    const char *text = json_string_value(value);
    return text != NULL && strlen(text) == json_string_length(value) ? text : NULL;
}

bool scim_read_flag(const json_t *value, bool *out)
{
    const char *text = scim_text(value);
    *out = json_is_true(value) || (text != NULL && strcasecmp(text, "true") == 0);
    return *out || json_is_false(value) || (text != NULL && strcasecmp(text, "false") == 0);
}

/* ---- tokens ---- */

static bool take_byte(struct bytes *rest, char byte)
{
    const bool is_next = rest->size > 0 && *(const char *)rest->data == byte;
    *rest = ascii_skip(*rest, is_next);
    return is_next;
}

static struct bytes take_bytes(struct bytes *rest, size_t size)
{
    const struct bytes taken = {rest->data, size};
    *rest = ascii_skip(*rest, size);
    return taken;
}

/* Takes everything before the first of `ends` that is outside of a string. */
static struct bytes take_until(struct bytes *rest, const char *ends)
{
    const char *text = rest->data;
    bool is_quoted = false;
    size_t at = 0;
    for (; at < rest->size && (is_quoted || strchr(ends, text[at]) == NULL); at++) {
        is_quoted ^= text[at] == '"';
        at += is_quoted && text[at] == '\\' && at + 1 < rest->size;
    }
    return take_bytes(rest, at);
}

static struct bytes take_word(struct bytes *rest)
{
    *rest = ascii_trim(*rest);
    return take_until(rest, " ()");
}

/* ---- paths ---- */

static bool is_name(struct bytes name)
{
    const uint8_t *text = name.data;
    for (size_t i = 0; i < name.size; i++) {
        if (!isalnum(text[i]) && text[i] != '_' && text[i] != '-' && text[i] != '$') {
            return false;
        }
    }
    return name.size > 0;
}

static bool take_path(const struct scim_type *type, struct bytes *rest, struct scim_path *out)
{
    struct bytes word = take_until(rest, " [()");
    *out = (struct scim_path){0};
    if (word.size == 0 || ascii_equal(word, type->urn)) {
        return word.size > 0;
    }
    const char *colon = memrchr(word.data, ':', word.size);
    if (colon != NULL) {
        const struct bytes urn = take_bytes(&word, (size_t)(colon - (const char *)word.data));
        out->is_foreign = !ascii_equal(urn, type->urn);
        word = ascii_skip(word, 1);
    }
    out->name = take_until(&word, ".");
    if (word.size == 0 && take_byte(rest, '[')) {
        out->selector = take_until(rest, "]");
        if (!take_byte(rest, ']')) {
            return false;
        }
        word = take_until(rest, " ()");
    }
    const bool has_sub = word.size > 0;
    if (has_sub && !take_byte(&word, '.')) {
        return false;
    }
    out->sub = word;
    return out->is_foreign || (is_name(out->name) && (!has_sub || is_name(out->sub)));
}

bool scim_parse_path(const struct scim_type *type, struct bytes text, struct scim_path *out)
{
    text = ascii_trim(text);
    return text.size <= SCIM_FILTER_BYTES_MAX && take_path(type, &text, out) && text.size == 0;
}

json_t *scim_clean_text(const struct scim_attribute *row, json_t *value)
{
    if (!row->is_prose) {
        return json_incref(value);
    }
    struct bytes rest = bytes_of_text(json_string_value(value));
    SCOPED(buf) text = {};
    for (size_t size; (size = bytes_utf8_character(rest)) > 0; rest = ascii_skip(rest, size)) {
        const bool is_control = text_is_control(text_code_point((struct bytes){rest.data, size}));
        buf_append(&text, is_control ? " " : rest.data, is_control ? 1 : size);
    }
    const struct bytes trimmed = ascii_trim(bytes_of_text(buf_text(&text)));
    return buf_failed(&text) ? NULL : json_stringn(trimmed.data, trimmed.size);
}

bool scim_is_id(struct bytes id)
{
    return id.size > 0 && id.size <= SCIM_ID_BYTES_MAX && islower(*(const uint8_t *)id.data) &&
           strspn(id.data, "abcdefghijklmnopqrstuvwxyz0123456789_-") == id.size;
}

/* ---- filters ---- */

struct filter {
    const struct scim_type *type;
    struct scim_error *error;
    json_t *fields;
    size_t term_count;
    bool is_selector;
    bool matches_nothing; /* it compares an attribute that is not kept */
};

static bool refuse(struct filter *filter, struct bytes name, const char *reason)
{
    return scim_fail(filter->error, 400, "invalidFilter", "%.*s: %s",
                     (int)(name.size < 64 ? name.size : 64), (const char *)name.data, reason);
}

static bool refuse_syntax(struct filter *filter)
{
    return refuse(filter, bytes_of_text("filter"),
                  "write ATTRIBUTE eq \"VALUE\", and join such comparisons with and");
}

/* A value without quotes is taken for a string, as in an example of Entra ID's manual. */
static json_t *take_value(struct bytes *rest)
{
    const struct bytes word = take_word(rest);
    json_t *value = NULL;
    if (word.size == 0 || ascii_equal(word, "null")) {
        return NULL;
    }
    if (memchr(word.data, '"', word.size) == NULL) {
        return json_stringn(word.data, word.size);
    }
    return json_parse(word, &value, NULL) == 0 ? value : NULL;
}

static bool require(struct filter *filter, const struct scim_attribute *row, json_t *value)
{
    const struct bytes name = bytes_of_text(row->name);
    bool flag = false;
    if (row->kind == SCIM_PRIMARY) {
        return (scim_read_flag(value, &flag) && flag) ||
               refuse(filter, name, "only the primary address is kept");
    }
    if (row->kind == SCIM_ACTIVE && !scim_read_flag(value, &flag)) {
        return refuse(filter, name, "compare it with true or false");
    }
    json_t *earlier = json_object_get(filter->fields, row->field);
    if (earlier != NULL && row->kind != SCIM_MEMBERS) {
        return refuse(filter, name, "a filter may compare it only once");
    }
    if (earlier != NULL) {
        return json_array_append(earlier, value) == 0 || scim_fail_for_memory(filter->error);
    }
    json_t *kept = row->kind == SCIM_MEMBERS  ? json_pack("[O]", value)
                   : row->kind == SCIM_ACTIVE ? json_boolean(flag)
                                              : scim_clean_text(row, value);
    return json_object_set_new(filter->fields, row->field, kept) == 0 ||
           scim_fail_for_memory(filter->error);
}

static bool take_comparison(struct filter *filter, const struct scim_path *path, struct bytes *rest)
{
    const struct scim_attribute *row = scim_find_attribute(filter->type, path->name, path->sub);
    if (++filter->term_count > SCIM_FILTER_TERMS_MAX) {
        return refuse(filter, bytes_of_text("filter"), "it may have at most 16 comparisons");
    }
    const bool is_kept = !path->is_foreign && row != NULL;
    if (is_kept ? row->kind == SCIM_META : filter->is_selector || ascii_equal(path->name, "meta")) {
        return refuse(filter, path->name, "a filter cannot compare this attribute");
    }
    if (!ascii_equal(take_word(rest), "eq")) {
        return refuse(filter, path->name, "the only operator is eq");
    }
    json_auto_t *value = take_value(rest);
    filter->matches_nothing |= !is_kept;
    return scim_text(value) != NULL
               ? !is_kept || require(filter, row, value)
               : refuse(filter, path->name, "compare it with a string in quotes");
}

static bool read_terms(struct filter *filter, struct bytes parent, struct bytes rest);

/* NOLINTNEXTLINE(misc-no-recursion): a selector cannot have another one. */
static bool take_term(struct filter *filter, struct bytes parent, struct bytes *rest)
{
    struct scim_path path;
    if (!take_path(filter->type, rest, &path) || path.name.size == 0) {
        return refuse_syntax(filter);
    }
    const bool has_selector = path.selector.data != NULL;
    if (parent.size > 0) {
        if (has_selector || path.sub.size > 0) {
            return refuse_syntax(filter);
        }
        path.sub = path.name;
        path.name = parent;
    }
    if (has_selector && !path.is_foreign) {
        return read_terms(filter, path.name, path.selector) &&
               (path.sub.size == 0 || take_comparison(filter, &path, rest));
    }
    return take_comparison(filter, &path, rest);
}

static size_t take_all(struct bytes *rest, char byte)
{
    size_t count = 0;
    for (*rest = ascii_trim(*rest); take_byte(rest, byte); *rest = ascii_trim(*rest)) {
        count++;
    }
    return count;
}

/* Where there is only `and`, parentheses change nothing. */
/* NOLINTNEXTLINE(misc-no-recursion): see take_term(). */
static bool read_terms(struct filter *filter, struct bytes parent, struct bytes rest)
{
    size_t opened = 0;
    size_t closed = 0;
    do {
        opened += take_all(&rest, '(');
        if (!take_term(filter, parent, &rest)) {
            return false;
        }
        closed += take_all(&rest, ')');
        if (rest.size == 0 && closed == opened) {
            return true;
        }
    } while (closed <= opened && ascii_equal(take_word(&rest), "and"));
    return refuse_syntax(filter);
}

json_t *scim_parse_filter(const struct scim_type *type, struct bytes parent, struct bytes text,
                          struct scim_error *error)
{
    json_auto_t *fields = json_object();
    struct filter filter = {
        .type = type, .error = error, .fields = fields, .is_selector = parent.size > 0};
    bool is_read = text.size <= SCIM_FILTER_BYTES_MAX
                       ? read_terms(&filter, parent, text)
                       : refuse(&filter, bytes_of_text("filter"), "it may have at most 4096 bytes");
    if (is_read && filter.matches_nothing) { /* no resource has an empty id */
        is_read = json_object_set_new(fields, type->id_field, json_string("")) == 0 ||
                  scim_fail_for_memory(error);
    }
    return is_read ? json_incref(fields) : NULL;
}
