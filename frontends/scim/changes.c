/* Applies operations, in their order, to a draft of the write (RFC 7644, 3.5). A POST or PUT is one
 * `replace` without a path, on a draft that clears everything. */
#include "scim/changes.h"

#include "base/ascii.h"
#include "base/errors.h"
#include "scim/query.h"
#include "json/json.h"

#include <stdio.h>

#define EACH_MEMBER(at, object)                               \
    for (void *(at) = json_object_iter(object); (at) != NULL; \
         (at) = json_object_iter_next(object, at))

enum operation { ADD, REPLACE, REMOVE };

struct draft {
    struct scim_change *change;
    struct scim_error *error;
    json_t *fields; /* what to set, by the API's names */
    json_t *added;  /* members, as keys */
    json_t *removed;
    bool replaces_members; /* with `added` */
    bool passes_errors;    /* a part that is refused is left out, and the rest is read */
    /* Of the present operation. */
    enum operation operation;
    bool has_access; /* it has named `active` or `members` */
};

static bool refuse(struct draft *draft, const char *type, const char *name, const char *reason)
{
    return scim_fail(draft->error, 400, type, "%.100s: %s", name, reason);
}

/* Takes ownership of `value`. */
static bool put(struct draft *draft, json_t *object, const char *key, json_t *value)
{
    return json_object_set_new(object, key, value) == 0 || scim_fail_for_memory(draft->error);
}

/* Finds a member of an object in any case. `*out` is NULL if there is none. */
static bool find(struct draft *draft, json_t *object, const char *name, json_t **out)
{
    *out = NULL;
    EACH_MEMBER(at, object)
    {
        if (strcasecmp(json_object_iter_key(at), name) != 0) {
            continue;
        }
        if (*out != NULL) {
            return refuse(draft, "invalidSyntax", name, "it is given twice");
        }
        *out = json_object_iter_value(at);
    }
    return true;
}

static bool is_word(const json_t *value, const char *word)
{
    const char *text = scim_text(value);
    return text != NULL && strcasecmp(text, word) == 0;
}

static bool is_absent(const json_t *value)
{
    return value == NULL || json_is_null(value);
}

/* A single value may stand for a list of one. */
static size_t count_items(const json_t *value)
{
    return json_is_array(value) ? json_array_size(value) : !is_absent(value);
}

static json_t *item_at(json_t *value, size_t position)
{
    return json_is_array(value) ? json_array_get(value, position) : value;
}

/* ---- texts ---- */

static bool set_text(struct draft *draft, const struct scim_attribute *row, json_t *value)
{
    const bool clears = draft->operation == REMOVE || is_absent(value);
    if (row->kind == SCIM_PRIMARY) {
        return true;
    }
    if (!clears && scim_text(value) == NULL) {
        return scim_fail(draft->error, 400, "invalidValue", "%s%s%s: it must be a string",
                         row->name, row->sub[0] != '\0' ? "." : "", row->sub);
    }
    if (clears && row->is_required) {
        return refuse(draft, draft->change->is_patch ? "mutability" : "invalidValue", row->name,
                      "it is required");
    }
    return put(draft, draft->fields, row->field,
               clears ? json_string("") : scim_clean_text(row, value));
}

/* Sets the sub-attributes that `value` has. Without a value, it clears all. */
static bool set_complex(struct draft *draft, const struct scim_attribute *first, json_t *value)
{
    const bool clears = draft->operation == REMOVE || is_absent(value);
    if (!clears && !json_is_object(value)) {
        return refuse(draft, "invalidValue", first->name, "it must be an object");
    }
    for (const struct scim_attribute *row = first; strcmp(row->name, first->name) == 0; row++) {
        json_t *part;
        if (!find(draft, value, row->sub, &part) ||
            ((clears || part != NULL) && !set_text(draft, row, part))) {
            return false;
        }
    }
    return true;
}

/* ---- the address ---- */

/* Returns the address or its type after the operations so far. */
static const char *present(struct draft *draft, const char *field, const char *stored)
{
    const char *text = scim_text(json_object_get(draft->fields, field));
    draft->change->uses_email |= text == NULL;
    return text != NULL ? text : stored != NULL ? stored : "";
}

/* True if the address of this type is the one that is kept. Without a type, that is "work". */
static bool is_kept_type(struct draft *draft, const json_t *type)
{
    const char *kept = present(draft, "emailType", draft->change->email_type);
    const bool has_address = present(draft, "email", draft->change->email)[0] != '\0';
    return is_word(type, kept) || ((kept[0] == '\0' || !has_address) && is_word(type, "work"));
}

/* Keeps the primary one of a list, or else the one for work, or else the first. An `add` replaces
 * an address only with a primary one, or with one of its type. */
static bool set_addresses(struct draft *draft, const struct scim_attribute *first, json_t *list)
{
    const bool keeps_present =
        draft->operation == ADD && present(draft, "email", draft->change->email)[0] != '\0';
    json_t *best = NULL;
    int best_rank = 0;
    for (size_t i = 0; draft->operation != REMOVE && i < count_items(list); i++) {
        json_t *item = item_at(list, i);
        json_t *primary, *type;
        bool is_primary;
        if (!json_is_object(item)) {
            return refuse(draft, "invalidValue", "emails", "each must be an object with a value");
        }
        if (!find(draft, item, "primary", &primary) || !find(draft, item, "type", &type)) {
            return false;
        }
        const int rank = scim_read_flag(primary, &is_primary) && is_primary ? 3
                         : keeps_present ? is_kept_type(draft, type)
                                         : 1 + is_word(type, "work");
        best = rank > best_rank ? item : best;
        best_rank = rank > best_rank ? rank : best_rank;
    }
    if (best == NULL && draft->operation == ADD) {
        return true;
    }
    return set_complex(draft, first, NULL) && set_complex(draft, first, best);
}

/* A path that selects another address than ours is about something that we do not keep. */
static bool set_selected_address(struct draft *draft, const struct scim_path *path,
                                 const struct scim_attribute *row, json_t *value)
{
    json_auto_t *selector =
        scim_parse_filter(&scim_users, path->name, path->selector, draft->error);
    if (selector == NULL) {
        return false;
    }
    json_t *type = json_object_get(selector, "emailType");
    const json_t *email = json_object_get(selector, "email");
    const bool is_ours =
        (type == NULL || is_kept_type(draft, type)) &&
        (email == NULL || is_word(email, present(draft, "email", draft->change->email)));
    if (!is_ours) {
        return true;
    }
    const bool sets_type = type != NULL && draft->operation != REMOVE;
    return (!sets_type || put(draft, draft->fields, "emailType", json_incref(type))) &&
           (path->sub.size > 0 ? set_text(draft, row, value)
                               : set_complex(draft, row, item_at(value, 0)));
}

/* ---- active and members ---- */

static bool set_active(struct draft *draft, json_t *value)
{
    bool is_active;
    if (draft->operation == REMOVE) {
        return refuse(draft, "mutability", "active", "replace it with true or false instead");
    }
    return scim_read_flag(value, &is_active)
               ? put(draft, draft->fields, "isActive", json_boolean(is_active))
               : refuse(draft, "invalidValue", "active", "it must be true or false");
}

static bool skip_member(struct draft *draft, const char *id)
{
    struct scim_change *change = draft->change;
    if (change->skipped_count++ == 0) {
        (void)snprintf(change->skipped_id, sizeof(change->skipped_id), "%s", id);
    }
    return true;
}

/* The last operation on a member counts. */
static bool set_member(struct draft *draft, const char *id)
{
    if (!scim_is_id(bytes_of_text(id))) {
        return skip_member(draft, id);
    }
    const bool is_member = draft->operation != REMOVE;
    (void)json_object_del(is_member ? draft->removed : draft->added, id);
    return (!is_member && draft->replaces_members) ||
           put(draft, is_member ? draft->added : draft->removed, id, json_true());
}

static bool set_listed_member(struct draft *draft, json_t *item)
{
    json_t *id, *type, *operation;
    if (!find(draft, item, "value", &id) || !find(draft, item, "type", &type) ||
        !find(draft, item, "operation", &operation)) {
        return false;
    }
    if (scim_text(id) == NULL) {
        return refuse(draft, "invalidValue", "members",
                      "each must be an object whose value is the id of a user");
    }
    if (!is_absent(operation)) {
        return refuse(draft, "invalidValue", "members",
                      "a member's operation is SCIM 1.1: use the op remove");
    }
    return is_word(type, "Group") ? skip_member(draft, scim_text(id))
                                  : set_member(draft, scim_text(id));
}

static bool set_listed_members(struct draft *draft, json_t *list)
{
    for (size_t i = 0; i < count_items(list); i++) {
        if (!set_listed_member(draft, item_at(list, i)) && !draft->passes_errors) {
            return false;
        }
    }
    return true;
}

/* A list of which nothing can be read must not pass for an empty one. */
static bool is_unreadable(struct draft *draft, json_t *list)
{
    for (size_t i = 0; i < count_items(list); i++) {
        json_t *id;
        if (find(draft, item_at(list, i), "value", &id) && scim_text(id) != NULL) {
            return false;
        }
    }
    return count_items(list) > 0;
}

static bool remove_selected_member(struct draft *draft, const struct scim_path *path)
{
    json_auto_t *selector =
        scim_parse_filter(&scim_groups, path->name, path->selector, draft->error);
    if (selector == NULL) {
        return false;
    }
    const json_t *ids = json_object_get(selector, "memberIds");
    return json_array_size(ids) == 1
               ? set_member(draft, scim_text(json_array_get(ids, 0)))
               : refuse(draft, "invalidFilter", "members", "select one by value");
}

static bool clear_members(struct draft *draft)
{
    json_decref(draft->added);
    json_decref(draft->removed);
    draft->added = json_object();
    draft->removed = json_object();
    draft->replaces_members = true;
    return (draft->added != NULL && draft->removed != NULL) || scim_fail_for_memory(draft->error);
}

/* Entra ID removes members by a list in `value`, where the standard would remove all. */
static bool set_members(struct draft *draft, const struct scim_path *path, json_t *value)
{
    const bool has_selector = path->selector.data != NULL;
    if (path->sub.size > 0 || (has_selector && draft->operation != REMOVE)) {
        return refuse(draft, "invalidPath", "members",
                      "the path must be members, or members[value eq \"ID\"] in a remove");
    }
    if (has_selector) {
        return remove_selected_member(draft, path) && set_listed_members(draft, value);
    }
    if (json_is_null(value) && draft->operation != REPLACE) {
        return refuse(draft, "invalidValue", "members", "the value must be a list, not null");
    }
    const bool clears =
        (draft->operation == REPLACE || value == NULL) && !is_unreadable(draft, value);
    return (!clears || clear_members(draft)) && set_listed_members(draft, value);
}

/* ---- attributes ---- */

static bool is_access(struct bytes name)
{
    return ascii_equal(name, "active") || ascii_equal(name, "members");
}

/* The provider must not believe that it has changed somebody's access through such an attribute. */
static bool ignore(struct draft *draft, const char *text, const struct scim_path *path,
                   json_t *value)
{
    bool names_access = is_access(path->name) || is_access(path->sub);
    EACH_MEMBER(at, value)
    {
        names_access |= is_access(bytes_of_text(json_object_iter_key(at)));
    }
    if (names_access) {
        return refuse(draft, "invalidPath", text,
                      "active is only a User's own attribute, and members only a Group's");
    }
    if (!path->is_foreign && ascii_equal(path->name, "Operations")) {
        return refuse(draft, "invalidSyntax", "Operations", "only the body of a PATCH has them");
    }
    if (path->is_foreign && ascii_has_prefix(bytes_of_text(text), draft->change->type->urn)) {
        return refuse(draft, "invalidPath", text, "write the schema, a colon and the attribute");
    }
    const bool changes_groups = !path->is_foreign && ascii_equal(path->name, "groups") &&
                                (draft->operation == REMOVE || count_items(value) > 0);
    return !changes_groups || !draft->change->is_patch ||
           refuse(draft, "mutability", "groups", "change the members of the Group instead");
}

static bool set_attribute(struct draft *draft, const char *text, const struct scim_path *path,
                          json_t *value)
{
    const struct scim_attribute *row =
        path->is_foreign ? NULL : scim_find_attribute(draft->change->type, path->name, path->sub);
    if (row == NULL || row->kind == SCIM_ID || row->kind == SCIM_META) {
        return ignore(draft, text, path, value);
    }
    if (is_access(path->name) && draft->has_access) {
        return refuse(draft, "invalidSyntax", row->name, "it is given twice");
    }
    draft->has_access |= is_access(path->name);
    if (row->kind == SCIM_MEMBERS) {
        return set_members(draft, path, value);
    }
    if (path->selector.data != NULL) {
        return row->is_list ? set_selected_address(draft, path, row, value)
                            : refuse(draft, "invalidPath", row->name, "it is not a list");
    }
    if (row->kind == SCIM_ACTIVE) {
        return set_active(draft, value);
    }
    if (row->sub[0] == '\0' || path->sub.size > 0) {
        return set_text(draft, row, value);
    }
    return row->is_list ? set_addresses(draft, row, value) : set_complex(draft, row, value);
}

static bool parse_path(struct draft *draft, const char *text, struct scim_path *out)
{
    return scim_parse_path(draft->change->type, bytes_of_text(text), out) ||
           refuse(draft, "invalidPath", text, "this is not the path of an attribute");
}

static bool is_whole(const struct scim_path *path)
{
    return path->name.size == 0 && !path->is_foreign;
}

/* Each key is a path. The attributes may also be one level down, under the schema's URN. */
/* NOLINTNEXTLINE(misc-no-recursion): `is_nested` ends it. */
static bool set_resource(struct draft *draft, json_t *resource, bool is_nested)
{
    if (!json_is_object(resource)) {
        return refuse(draft, "invalidValue", "value", "without a path, it must be an object");
    }
    EACH_MEMBER(at, resource)
    {
        const char *key = json_object_iter_key(at);
        json_t *value = json_object_iter_value(at);
        struct scim_path path;
        const bool is_set =
            parse_path(draft, key, &path) &&
            (!is_whole(&path) ? set_attribute(draft, key, &path, value)
             : is_nested ? refuse(draft, "invalidPath", key, "a schema cannot be inside itself")
                         : set_resource(draft, value, true));
        if (!is_set && !draft->passes_errors) {
            return false;
        }
    }
    return true;
}

/* ---- bodies ---- */

static bool apply_operation(struct draft *draft, json_t *object)
{
    json_t *op, *target, *value;
    if (!find(draft, object, "op", &op) || !find(draft, object, "path", &target) ||
        !find(draft, object, "value", &value)) {
        return false;
    }
    draft->has_access = false;
    draft->operation = is_word(op, "add") ? ADD : is_word(op, "remove") ? REMOVE : REPLACE;
    if (draft->operation == REPLACE && !is_word(op, "replace")) {
        return refuse(draft, "invalidSyntax", "op", "it must be add, replace or remove");
    }
    if (json_object_size(object) > 1u + (target != NULL) + (value != NULL) &&
        (target == NULL || value == NULL)) {
        return refuse(draft, "invalidSyntax", "Operations", "each has only op, path and value");
    }
    const char *text = is_absent(target) ? "" : scim_text(target);
    struct scim_path path = {0};
    if (text == NULL) {
        return refuse(draft, "invalidPath", "path", "it must be a string");
    }
    if (text[0] != '\0' && !parse_path(draft, text, &path)) {
        return false;
    }
    if (is_whole(&path)) {
        return draft->operation != REMOVE ? set_resource(draft, value, false)
                                          : refuse(draft, "noTarget", "path", "a remove needs one");
    }
    if (value == NULL && draft->operation != REMOVE) {
        return refuse(draft, "invalidValue", text, "the operation has no value");
    }
    if (!path.is_foreign && (ascii_equal(path.name, "id") || ascii_equal(path.name, "meta"))) {
        return refuse(draft, "mutability", text, "it is read-only");
    }
    return set_attribute(draft, text, &path, value);
}

static bool apply_patch(struct draft *draft, json_t *body)
{
    json_t *operations;
    if (!find(draft, body, "Operations", &operations)) {
        return false;
    }
    EACH_MEMBER(at, body)
    {
        if (is_access(bytes_of_text(json_object_iter_key(at))) && !draft->passes_errors) {
            return refuse(draft, "invalidSyntax", json_object_iter_key(at),
                          "a patch changes it only in Operations");
        }
    }
    const size_t count = json_array_size(operations);
    if (count == 0 || count > SCIM_OPERATIONS_MAX) {
        return refuse(draft, "invalidSyntax", "Operations", "it must be a list of 1 to 10000");
    }
    for (size_t i = 0; i < count; i++) {
        if (!apply_operation(draft, json_array_get(operations, i)) && !draft->passes_errors) {
            return false;
        }
    }
    return true;
}

/* What a PUT leaves out is cleared. But `active` stays, or a rename could bring a leaver back, and
 * so does a person's externalId, by which they return. */
static bool apply_resource(struct draft *draft, json_t *body)
{
    for (const struct scim_attribute *row = draft->change->type->attributes; row->name != NULL;
         row++) {
        if ((row->kind == SCIM_TEXT && !put(draft, draft->fields, row->field, json_string(""))) ||
            (row->kind == SCIM_MEMBERS && !draft->passes_errors && !clear_members(draft))) {
            return false;
        }
    }
    draft->operation = REPLACE;
    const bool is_set = set_resource(draft, body, false);
    if (draft->change->type == &scim_users &&
        is_word(json_object_get(draft->fields, "externalId"), "")) {
        (void)json_object_del(draft->fields, "externalId");
    }
    return is_set;
}

static json_t *make_request(struct draft *draft)
{
    const struct scim_type *type = draft->change->type;
    if (draft->replaces_members) {
        if (!put(draft, draft->fields, "memberIds", scim_keys_of(draft->added))) {
            return NULL;
        }
        (void)json_object_clear(draft->added);
    }
    json_t *request =
        json_pack("{sO so so so}", type->field, draft->fields, "fields",
                  scim_keys_of(draft->fields), "addedMemberIds", scim_keys_of(draft->added),
                  "removedMemberIds", scim_keys_of(draft->removed));
    if (request == NULL ||
        !put(draft, draft->fields, type->id_field, json_string(draft->change->id))) {
        json_decref(request);
        (void)scim_fail_for_memory(draft->error);
        return NULL;
    }
    return request;
}

/* Returns false if nothing is left. */
static bool keep_revocation(struct draft *draft)
{
    const bool disables = json_is_false(json_object_get(draft->fields, "isActive"));
    (void)json_object_clear(draft->fields);
    if (!draft->replaces_members) {
        (void)json_object_clear(draft->added);
    }
    return disables ? put(draft, draft->fields, "isActive", json_false())
                    : draft->replaces_members || json_object_size(draft->removed) > 0;
}

static json_t *read_body(struct scim_change *change, json_t *body, bool is_revocation,
                         struct scim_error *error)
{
    struct draft draft = {.change = change,
                          .error = error,
                          .fields = json_object(),
                          .added = json_object(),
                          .removed = json_object(),
                          .passes_errors = is_revocation};
    change->skipped_count = 0;
    const bool is_read =
        (change->is_patch ? apply_patch(&draft, body) : apply_resource(&draft, body)) &&
        (!is_revocation || keep_revocation(&draft));
    json_t *request = is_read ? make_request(&draft) : NULL;
    json_decref(draft.fields);
    json_decref(draft.added);
    json_decref(draft.removed);
    return request;
}

json_t *scim_request_change(struct scim_change *change, json_t *body, struct scim_error *error)
{
    return read_body(change, body, false, error);
}

json_t *scim_request_revocation(struct scim_change *change, json_t *body)
{
    struct scim_error ignored;
    return read_body(change, body, true, &ignored);
}

static const json_t *stayers_of(const json_t *revocation)
{
    return json_object_get(json_object_get(revocation, scim_groups.field), "memberIds");
}

bool scim_replaces_members(const json_t *revocation)
{
    return stayers_of(revocation) != NULL;
}

json_t *scim_request_removal(const json_t *revocation, char *const *member_ids, size_t count,
                             const char *group_id)
{
    const json_t *stayers = stayers_of(revocation);
    json_auto_t *leavers = json_object();
    for (size_t i = 0; i < count; i++) {
        if (json_object_set_new(leavers, member_ids[i], json_true()) != 0) {
            return NULL;
        }
    }
    for (size_t i = 0; i < json_array_size(stayers); i++) {
        (void)json_object_del(leavers, json_string_value(json_array_get(stayers, i)));
    }
    return json_pack("{s{ss} so}", scim_groups.field, scim_groups.id_field, group_id,
                     "removedMemberIds", scim_keys_of(leavers));
}

/* json_parse() limits the tree, but lets the last of two equal keys win. */
static void check_unique_keys(struct bytes text, struct scim_error *error)
{
    json_error_t cause;
    text = ascii_skip(text, ascii_has_prefix(text, "\xef\xbb\xbf") ? 3 : 0);
    json_auto_t *tree =
        json_loadb(text.data, text.size,
                   JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL | JSON_DECODE_INT_AS_REAL, &cause);
    if (tree == NULL) {
        (void)scim_fail(error, 400, "invalidSyntax", "the body: %s", cause.text);
    }
}

json_t *scim_parse_body(struct bytes text, struct scim_error *error)
{
    struct json_error cause;
    json_auto_t *body = NULL;
    const int rc = json_parse(text, &body, &cause);
    if (rc == ERR_NOMEM) {
        (void)scim_fail_for_memory(error);
    } else if (rc != 0 || !json_is_object(body)) {
        (void)scim_fail(error, 400, "invalidSyntax", "the body: %s",
                        rc != 0 ? cause.text : "it must be a JSON object");
    } else {
        check_unique_keys(text, error);
        return json_incref(body);
    }
    return NULL;
}
