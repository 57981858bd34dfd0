/* Principals: who a client is, counted by reference. */
#include "auth/auth_internal.h"

#include "auth/guest.h"
#include "base/references.h"
#include "base/sha256.h"

#include <stdlib.h>
#include <string.h>

int principal_create(enum principal_kind kind, struct bytes subject, const struct auth_rules *rules,
                     uint64_t role_bits, int64_t expires_ms, struct principal **out)
{
    return principal_create_with(kind, subject, rules, role_bits, expires_ms,
                                 &(struct auth_profile){0}, (struct bytes){0}, out);
}

static const char *copy_text(char **at, const char *text)
{
    const char *copy = *at;
    *at = stpcpy(*at, text) + 1;
    return copy;
}

int principal_create_with(enum principal_kind kind, struct bytes subject,
                          const struct auth_rules *rules, uint64_t role_bits, int64_t expires_ms,
                          const struct auth_profile *profile, struct bytes role_values,
                          struct principal **out)
{
    size_t count = (size_t)__builtin_popcountll(role_bits);
    size_t size =
        sizeof(struct principal) + count * sizeof(char *) + subject.size + 1 + role_values.size;
    if (profile->issuer != NULL) {
        size += strlen(profile->issuer) + strlen(profile->sub) + strlen(profile->usernames) +
                strlen(profile->name) + strlen(profile->email) + strlen(profile->oid) + 6;
    }
    size += profile->end_user_name != NULL ? strlen(profile->end_user_name) + 1 : 0;
    for (size_t i = 0; i < rules->role_count; i++) {
        size += (role_bits >> i & 1) != 0 ? strlen(rules->roles[i].name) + 1 : 0;
    }
    struct principal *principal = calloc(1, size);
    if (principal == NULL) {
        return ERR_NOMEM;
    }
    const char **roles = (const char **)(principal + 1);
    char *text = (char *)(roles + count);
    principal->subject = text;
    memcpy(text, subject.data, subject.size);
    text += subject.size + 1;
    for (size_t i = 0; i < rules->role_count; i++) {
        if ((role_bits >> i & 1) != 0) {
            roles[principal->role_count++] = copy_text(&text, rules->roles[i].name);
        }
    }
    if (profile->issuer != NULL) {
        principal->profile.issuer = copy_text(&text, profile->issuer);
        principal->profile.sub = copy_text(&text, profile->sub);
        principal->profile.usernames = copy_text(&text, profile->usernames);
        principal->profile.email = copy_text(&text, profile->email);
        principal->profile.name = copy_text(&text, profile->name);
        principal->profile.oid = copy_text(&text, profile->oid);
        principal->profile.authenticated_ms = profile->authenticated_ms;
    }
    if (profile->end_user_name != NULL) {
        principal->profile.end_user_name = copy_text(&text, profile->end_user_name);
    }
    if (role_values.data != NULL) {
        memcpy(text, role_values.data, role_values.size);
        principal->role_values = (struct bytes){text, role_values.size};
    }
    CHECK(principal->role_count == count);
    atomic_init(&principal->references, 1);
    principal->kind = kind;
    principal->roles = roles;
    principal->expires_ms = expires_ms;
    principal->generation = rules->generation;
    principal->role_bits = role_bits;
    uint8_t digest[AUTH_DIGEST_BYTES];
    sha256(subject, digest);
    memcpy(principal->standing.key, digest, sizeof(principal->standing.key));
    *out = principal;
    return 0;
}

struct principal *principal_keep(struct principal *principal)
{
    atomic_fetch_add_explicit(&principal->references, 1, memory_order_relaxed);
    return principal;
}

void principal_drop(struct principal *principal)
{
    while (principal != NULL && references_drop(&principal->references)) {
        struct principal *credential =
            principal->guest != NULL ? principal->guest->credential : NULL;
        free(principal->guest);
        free(principal);
        principal = credential;
    }
}

bool principal_is_expired(const struct principal *principal, int64_t now_ms)
{
    return now_ms >= principal->expires_ms;
}

bool auth_is_reserved(const struct auth_rules *rules, struct bytes subject)
{
    return rules->accounts.is_enabled && bytes_has_prefix(subject, bytes_of_text(AUTH_HOOK_PREFIX));
}

bool auth_is_subject(struct bytes subject)
{
    if (subject.size == 0 || subject.size > AUTH_SUBJECT_BYTES_MAX || !bytes_is_utf8(subject)) {
        return false;
    }
    const char *data = subject.data;
    for (size_t i = 0; i < subject.size;) {
        size_t size = bytes_utf8_character((struct bytes){data + i, subject.size - i});
        if (text_is_control(text_code_point((struct bytes){data + i, size}))) {
            return false;
        }
        i += size;
    }
    return true;
}
