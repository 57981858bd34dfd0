/* From the claims of a JWT to roles: auth.roles_claim, auth.role_map and auth.default_roles. */
#include "auth/account.h"
#include "auth/auth_internal.h"
#include "base/unconst.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static int compile_names(const struct auth_rules *rules, const char *key,
                         const char names[][AUTH_ROLE_BYTES_MAX + 1], size_t count, uint64_t *out,
                         const struct auth_error *error)
{
    CHECK(count <= AUTH_MAPPED_ROLES_MAX);
    for (size_t i = 0; i < count; i++) {
        uint64_t bit = auth_role_bit(rules, bytes_of_text(names[i]));
        if (bit == 0) {
            (void)snprintf(error->text, error->size, "%s: \"%s\" is not a role of auth.roles", key,
                           names[i]);
            return ERR_INVALID;
        }
        *out |= bit;
    }
    return 0;
}

int auth_compile_role_map(struct auth_rules *rules, const struct auth_settings *settings,
                          const struct auth_error *error)
{
    CHECK(settings->role_map_count <= AUTH_ROLE_MAP_MAX);
    static_assert(AUTH_ROLE_MAP_MAX * sizeof(*rules->role_map) <= ARENA_SMALL_BYTES_MAX);
    rules->role_map =
        arena_new(&rules->memory, settings->role_map_count * sizeof(*rules->role_map));
    rules->role_map_count = settings->role_map_count;
    int rc = compile_names(rules, "auth.default_roles", settings->default_roles,
                           settings->default_role_count, &rules->default_role_bits, error);
    for (size_t i = 0; rc == 0 && i < settings->role_map_count; i++) {
        const struct auth_mapping *mapping = &settings->role_map[i];
        rules->role_map[i].name = arena_text(&rules->memory, bytes_of_text(mapping->value));
        rc = compile_names(rules, "auth.role_map", mapping->roles, mapping->role_count,
                           &rules->role_map[i].role_bits, error);
    }
    return rc;
}

uint64_t auth_newcomer_roles(const struct auth_rules *rules)
{
    return rules->default_role_bits != 0 ? rules->default_role_bits
                                         : auth_role_bit(rules, bytes_of_text("member"));
}

/* Follows one reference token of a JSON pointer (RFC 6901), and moves `*pointer` past it. */
static const json_t *follow(const json_t *value, const char **pointer)
{
    char name[AUTH_SUBJECT_BYTES_MAX + 1];
    size_t size = 0;
    const char *at = *pointer + 1;
    for (; *at != '\0' && *at != '/'; at++) {
        bool is_escape = at[0] == '~' && (at[1] == '0' || at[1] == '1');
        name[size++] = (char)(is_escape && at[1] == '1' ? '/' : *at);
        at += is_escape;
    }
    name[size] = '\0';
    *pointer = at;
    if (json_is_array(value) && size > 0 && strspn(name, "0123456789") == size) {
        return json_array_get(value, strtoul(name, NULL, 10));
    }
    return json_object_get(value, name);
}

const json_t *auth_find_roles_claim(const struct auth_rules *rules, const json_t *claims)
{
    const char *pointer = rules->roles_claim;
    if (*pointer != '/') {
        return json_object_get(claims, pointer);
    }
    while (claims != NULL && *pointer != '\0') {
        claims = follow(claims, &pointer);
    }
    return claims;
}

static uint64_t roles_of(const struct auth_rules *rules, struct bytes value)
{
    for (size_t i = 0; i < rules->role_map_count; i++) {
        if (bytes_equal(value, bytes_of_text(rules->role_map[i].name))) {
            return rules->role_map[i].role_bits;
        }
    }
    return rules->role_map_count == 0 ? auth_role_bit(rules, value) : 0;
}

static void collect(const struct auth_rules *rules, struct bytes value, struct buf *out)
{
    if (roles_of(rules, value) != 0) {
        buf_append(out, value.data, value.size);
        buf_append_byte(out, 0);
    }
}

/* Only scopes are lists in a string (RFC 6749, 3.3). A group named "not admin" is one value. */
static void collect_string(const struct auth_rules *rules, const char *text, struct buf *out)
{
    const char *name = rules->roles_claim + (rules->roles_claim[0] == '/');
    const char *separators = strcmp(name, "scope") == 0 || strcmp(name, "scp") == 0 ? " " : "";
    while (*text != '\0') {
        size_t size = strcspn(text, separators);
        collect(rules, (struct bytes){text, size}, out);
        text += size + (text[size] != '\0');
    }
}

static bool is_granted(const json_t *value)
{
    return json_is_true(value) || json_is_number(value) || json_string_length(value) > 0 ||
           json_array_size(value) > 0 || json_object_size(value) > 0;
}

static void collect_keys(const struct auth_rules *rules, json_t *object, struct buf *out)
{
    for (void *at = json_object_iter(object); at != NULL; at = json_object_iter_next(object, at)) {
        if (is_granted(json_object_iter_value(at))) {
            collect(rules, bytes_of_text(json_object_iter_key(at)), out);
        }
    }
}

bool auth_collect_role_values(const struct auth_rules *rules, const json_t *claim, struct buf *out)
{
    if (json_is_object(claim)) {
        collect_keys(rules, unconst(claim), out);
        return true;
    }
    if (json_is_string(claim)) {
        collect_string(rules, json_string_value(claim), out);
        return true;
    }
    for (size_t i = 0; i < json_array_size(claim); i++) {
        const char *value = json_string_value(json_array_get(claim, i));
        if (value == NULL) {
            return false;
        }
        collect(rules, bytes_of_text(value), out);
    }
    return claim == NULL || json_is_array(claim);
}

uint64_t auth_map_roles(const struct auth_rules *rules, struct bytes values)
{
    uint64_t bits = 0;
    for (size_t at = 0; at < values.size;) {
        struct bytes value = bytes_of_text((const char *)values.data + at);
        bits |= roles_of(rules, value);
        at += value.size + 1;
    }
    return bits;
}
