/* Sets of public keys. jwks.c parses them. */
#include "auth/key_set.h"

#include "base/errors.h"
#include "base/memory.h"
#include "base/references.h"
#include "base/sha256.h"

#include <stdlib.h>
#include <string.h>

struct key_set *key_set_create(void)
{
    struct key_set *set = NEW(struct key_set);
    atomic_init(&set->references, 1);
    return set;
}

static void append_optional(struct buf *out, const char *text)
{
    buf_append_byte(out, text != NULL);
    buf_append_text(out, text != NULL ? text : "");
    buf_append_byte(out, 0);
}

int key_set_add(struct key_set *set, const char *kid, const char *algorithm, struct token_key *key)
{
    struct key_entry entry = {.kid = kid != NULL ? strdup(kid) : NULL, .key = key};
    struct bytes pem = token_key_public_pem(key);
    SCOPED(buf) text = {};
    append_optional(&text, kid);
    append_optional(&text, algorithm);
    buf_append(&text, pem.data, pem.size);
    sha256(buf_bytes(&text), entry.digest);
    int rc = buf_failed(&text) || (kid != NULL && entry.kid == NULL) ? ERR_NOMEM : 0;
    if (rc == 0 && !key_set_has(set, (struct bytes){entry.digest, sizeof(entry.digest)})) {
        if (set->count < AUTH_KEYS_MAX) {
            set->entries[set->count++] = entry;
            return 0;
        }
        rc = ERR_FULL;
    }
    free(entry.kid);
    token_key_destroy(key);
    return rc;
}

struct key_set *key_set_keep(struct key_set *set)
{
    if (set != NULL) {
        atomic_fetch_add_explicit(&set->references, 1, memory_order_relaxed);
    }
    return set;
}

void key_set_drop(struct key_set *set)
{
    if (set == NULL || !references_drop(&set->references)) {
        return;
    }
    for (size_t i = 0; i < set->count; i++) {
        free(set->entries[i].kid);
        token_key_destroy(set->entries[i].key);
    }
    free(set);
}

static size_t count_of(const struct key_set *set)
{
    return set != NULL ? set->count : 0;
}

bool key_set_has(const struct key_set *set, struct bytes prefix)
{
    for (size_t i = 0; i < count_of(set); i++) {
        if (memcmp(set->entries[i].digest, prefix.data, prefix.size) == 0) {
            return true;
        }
    }
    return false;
}

bool key_set_equal(const struct key_set *a, const struct key_set *b)
{
    for (size_t i = 0; i < count_of(a); i++) {
        if (!key_set_has(b, (struct bytes){a->entries[i].digest, AUTH_DIGEST_BYTES})) {
            return false;
        }
    }
    return count_of(a) == count_of(b);
}
