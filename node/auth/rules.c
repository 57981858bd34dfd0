/* Roles: compiled from the settings, and what they allow. */
#include "auth/auth_internal.h"
#include "auth/guest.h"
#include "auth/rights_text.h"

#include <stdio.h>
#include <string.h>

/* ---- compiling ---- */

static_assert(AUTH_ROLES_MAX * sizeof(struct auth_compiled_role) <= ARENA_SMALL_BYTES_MAX);
static_assert(AUTH_PATTERNS_MAX * sizeof(struct auth_rule) <= ARENA_SMALL_BYTES_MAX);
static_assert(AUTH_CERTIFICATES_MAX * sizeof(struct auth_holder) <= ARENA_SMALL_BYTES_MAX);

static int compile_rule(struct arena *arena, struct auth_rule *out,
                        const struct auth_pattern *pattern, const char *role, const char *what,
                        const struct auth_error *error)
{
    const char *star = strchr(pattern->text, '*');
    if (pattern->text[0] == '\0' || (star != NULL && star[1] != '\0')) {
        snprintf(error->text, error->size,
                 "auth.roles.%s.%s: the pattern \"%s\" must be a name, or its beginning with * at "
                 "the end",
                 role, what, pattern->text);
        return ERR_INVALID;
    }
    out->is_open = star != NULL;
    out->size = strlen(pattern->text) - out->is_open;
    out->rights = pattern->rights;
    out->prefix = arena_text(arena, (struct bytes){pattern->text, out->size});
    return 0;
}

static int compile_rules(struct arena *arena, struct auth_rule **out, size_t *out_count,
                         const struct auth_pattern *patterns, size_t count, const char *role,
                         const char *what, const struct auth_error *error)
{
    CHECK(count <= AUTH_PATTERNS_MAX);
    *out = arena_new(arena, count * sizeof(**out));
    *out_count = count;
    for (size_t i = 0; i < count; i++) {
        int rc = compile_rule(arena, &(*out)[i], &patterns[i], role, what, error);
        if (rc != 0) {
            return rc;
        }
    }
    return 0;
}

static int compile_role(struct arena *arena, struct auth_compiled_role *out,
                        const struct auth_role *role, const struct auth_error *error)
{
    memcpy(out->name, role->name, sizeof(out->name));
    out->cluster = (role->cluster | role->conversations) & AUTH_CLUSTER_RIGHTS;
    int rc = compile_rules(arena, &out->channels, &out->channel_count, role->channels,
                           role->channel_count, role->name, "channels", error);
    if (rc == 0) {
        rc = compile_rules(arena, &out->kv, &out->kv_count, role->kv, role->kv_count, role->name,
                           "kv", error);
    }
    return rc;
}

static int compile_certificate(struct auth_rules *rules, struct auth_holder *out,
                               const struct auth_certificate *certificate,
                               const struct auth_error *error)
{
    for (size_t i = 0; i < certificate->role_count; i++) {
        int role = auth_find_role(rules, bytes_of_text(certificate->roles[i]));
        if (role < 0) {
            snprintf(error->text, error->size,
                     "auth.certificate_roles.%s: \"%s\" is not a role of auth.roles",
                     certificate->name, certificate->roles[i]);
            return ERR_INVALID;
        }
        out->role_bits |= UINT64_C(1) << role;
    }
    out->name = arena_text(&rules->memory, bytes_of_text(certificate->name));
    return 0;
}

int auth_compile_roles(struct auth_rules *rules, const struct auth_settings *settings,
                       const struct auth_error *error)
{
    CHECK(settings->role_count <= AUTH_ROLES_MAX);
    CHECK(settings->certificate_count <= AUTH_CERTIFICATES_MAX);
    rules->roles = arena_new(&rules->memory, settings->role_count * sizeof(*rules->roles));
    rules->certificates =
        arena_new(&rules->memory, settings->certificate_count * sizeof(*rules->certificates));
    rules->role_count = settings->role_count;
    rules->certificate_count = settings->certificate_count;
    for (size_t i = 0; i < settings->role_count; i++) {
        int rc = compile_role(&rules->memory, &rules->roles[i], &settings->roles[i], error);
        if (rc != 0) {
            return rc;
        }
    }
    for (size_t i = 0; i < settings->certificate_count; i++) {
        int rc =
            compile_certificate(rules, &rules->certificates[i], &settings->certificates[i], error);
        if (rc != 0) {
            return rc;
        }
    }
    return 0;
}

int auth_find_role(const struct auth_rules *rules, struct bytes name)
{
    for (size_t i = 0; i < rules->role_count; i++) {
        if (bytes_equal(name, bytes_of_text(rules->roles[i].name))) {
            return (int)i;
        }
    }
    return -1;
}

/* ---- deciding ---- */

static bool rule_matches(const struct auth_rule *rule, struct bytes target)
{
    return (rule->is_open ? target.size >= rule->size : target.size == rule->size) &&
           (rule->size == 0 || memcmp(target.data, rule->prefix, rule->size) == 0);
}

/* A whole name is longer than any beginning of it. */
static bool is_longer(const struct auth_rule *a, const struct auth_rule *b)
{
    return a->size > b->size || (a->size == b->size && !a->is_open);
}

static uint32_t rights_by(const struct auth_rule *rules, size_t count, struct bytes target)
{
    const struct auth_rule *best = NULL;
    for (size_t i = 0; i < count; i++) {
        if (rule_matches(&rules[i], target) && (best == NULL || is_longer(&rules[i], best))) {
            best = &rules[i];
        }
    }
    return best == NULL ? 0 : best->rights;
}

/* The principal's roles as a set of these rules. */
static uint64_t bits_of(const struct auth_rules *rules, const struct principal *principal)
{
    if (principal->generation == rules->generation) {
        return principal->role_bits;
    }
    uint64_t bits = 0;
    for (size_t i = 0; i < principal->role_count; i++) {
        int role = auth_find_role(rules, bytes_of_text(principal->roles[i]));
        bits |= role < 0 ? 0 : UINT64_C(1) << role;
    }
    return bits;
}

uint32_t auth_rights_on(const struct auth_rules *rules, const struct principal *principal,
                        bool is_key, struct bytes target)
{
    uint32_t all = is_key ? AUTH_KV_RIGHTS : AUTH_CHANNEL_RIGHTS;
    if (!rules->is_required) {
        return all;
    }
    CHECK(principal != NULL);
    if (principal->guest != NULL) {
        return !is_key && auth_guest_has(principal->guest, target) ? AUTH_GUEST_CHANNEL_RIGHTS : 0;
    }
    uint64_t bits = bits_of(rules, principal);
    uint32_t rights = 0;
    for (size_t i = 0; i < rules->role_count; i++) {
        if ((bits >> i & 1) == 0) {
            continue;
        }
        const struct auth_compiled_role *role = &rules->roles[i];
        rights |= is_key ? rights_by(role->kv, role->kv_count, target)
                         : rights_by(role->channels, role->channel_count, target);
    }
    return rights & all;
}

uint32_t auth_cluster_rights(const struct auth_rules *rules, const struct principal *principal)
{
    if (!rules->is_required) {
        return AUTH_CLUSTER_RIGHTS;
    }
    CHECK(principal != NULL);
    if (principal->guest != NULL) {
        return auth_guest_cluster_rights(principal->guest);
    }
    uint64_t bits = bits_of(rules, principal);
    uint32_t rights = 0;
    for (size_t i = 0; i < rules->role_count; i++) {
        rights |= (bits >> i & 1) != 0 ? rules->roles[i].cluster : 0;
    }
    return rights;
}

void auth_append_rights(const struct auth_rules *rules, const struct principal *principal,
                        struct buf *out)
{
    const struct principal_guest *guest = principal->guest;
    const uint8_t flags[] = {rules->is_required, rules->accounts.is_enabled,
                             principal->standing.has_account, guest != NULL,
                             principal_is_end_user(principal)};
    buf_append(out, flags, sizeof(flags));
    buf_append_u32(out, auth_cluster_rights(rules, principal));
    for (size_t i = 0; guest != NULL && i < guest->channel_count; i++) {
        buf_append(out, guest->channels[i].data, guest->channels[i].size + 1);
    }
    const uint64_t bits = guest == NULL ? bits_of(rules, principal) : 0;
    for (size_t i = 0; i < rules->role_count; i++) {
        if ((bits >> i & 1) == 0) {
            continue;
        }
        /* A rule overrides only those of its own role, so the roles must be told apart. */
        buf_append_u64(out, rules->roles[i].channel_count);
        for (size_t k = 0; k < rules->roles[i].channel_count; k++) {
            const struct auth_rule *rule = &rules->roles[i].channels[k];
            buf_append_u32(out, rule->rights);
            buf_append_byte(out, rule->is_open);
            buf_append_u64(out, rule->size);
            buf_append(out, rule->prefix, rule->size);
        }
    }
}

enum auth_decision auth_authorize(const struct auth_rules *rules, const struct principal *principal,
                                  enum auth_right right, struct bytes target)
{
    uint32_t rights;
    if ((right & AUTH_CLUSTER_RIGHTS) != 0) {
        rights = auth_cluster_rights(rules, principal);
    } else {
        rights = auth_rights_on(rules, principal, (right & AUTH_KV_RIGHTS) != 0, target);
    }
    if ((rights & right) != 0) {
        return AUTH_ALLOWED;
    }
    bool may_hide = (right & AUTH_CHANNEL_RIGHTS) != 0 && right != AUTH_CREATE;
    return may_hide && rights == 0 ? AUTH_HIDDEN : AUTH_FORBIDDEN;
}

/* ---- showing ---- */

bool auth_get_grants(const struct auth_rules *rules, size_t role, struct auth_grants *out)
{
    if (role >= rules->role_count) {
        return false;
    }
    const struct auth_compiled_role *compiled = &rules->roles[role];
    *out = (struct auth_grants){
        .channels = compiled->channels,
        .channel_count = compiled->channel_count,
        .kv = compiled->kv,
        .kv_count = compiled->kv_count,
        .cluster = compiled->cluster,
    };
    return true;
}

struct auth_grant auth_grant_at(const struct auth_grants *grants, bool is_key, size_t index)
{
    const struct auth_rule *list = is_key ? grants->kv : grants->channels;
    const struct auth_rule *rule = &list[index];
    return (struct auth_grant){{rule->prefix, rule->size}, rule->is_open, rule->rights};
}

bool auth_has_role(const struct auth_rules *rules, const struct principal *principal, size_t role)
{
    return (bits_of(rules, principal) >> role & 1) != 0;
}
