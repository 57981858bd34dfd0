/* What a reload does with each key, derived from the rows. */
#include "config/tables.h"

#include <string.h>

/* ---- keys that need a restart ---- */

/* In these, `a` and `b` are the structures at which the key's offsets start. */
static bool is_same(const struct config_key *key, const char *a, const char *b);

static bool is_same_section(const struct config_section *section, const char *a, const char *b)
{
    for (size_t i = 0; i < section->key_count; i++) {
        if (!is_same(&section->keys[i], a, b)) {
            return false;
        }
    }
    return true;
}

static bool has_same_items(const struct config_key *key, const char *a, const char *b)
{
    size_t count;
    memcpy(&count, a + key->count_offset, sizeof(count));
    bool same = memcmp(&count, b + key->count_offset, sizeof(count)) == 0;
    for (size_t i = 0; same && i < count; i++) {
        const size_t at = key->offset + i * key->item_size;
        same = (key->kind != CONFIG_MAP || strcmp(a + at, b + at) == 0) &&
               (key->section != NULL ? is_same_section(key->section, a + at, b + at)
                                     : is_same(key->item, a + at, b + at));
    }
    return same;
}

static bool is_same(const struct config_key *key, const char *a, const char *b)
{
    const size_t at = key->offset;
    switch (key->kind) {
    case CONFIG_SECTION:
        return is_same_section(key->section, a + at, b + at);
    case CONFIG_LIST:
    case CONFIG_MAP:
        return has_same_items(key, a, b);
    case CONFIG_STRING:
    case CONFIG_ADDRESS:
        return strcmp(a + at, b + at) == 0;
    case CONFIG_DURATION:
    case CONFIG_SIZE:
    case CONFIG_COUNT:
        return memcmp(a + at, b + at, sizeof(uint64_t)) == 0;
    case CONFIG_BOOL:
        return memcmp(a + at, b + at, sizeof(bool)) == 0;
    case CONFIG_CHOICE:
    case CONFIG_SET:
        return memcmp(a + at, b + at, sizeof(uint32_t)) == 0;
    }
    return false;
}

struct comparison {
    const char *running;
    const char *read;
    struct buf *names;
    const char *separator;
};

static void compare_key(void *context, const struct config_leaf *leaf)
{
    struct comparison *comparison = context;
    if (leaf->key->reload != CONFIG_RELOAD &&
        !is_same(leaf->key, comparison->running + leaf->base, comparison->read + leaf->base)) {
        buf_printf(comparison->names, "%s%s", comparison->separator, leaf->name);
        comparison->separator = ", ";
    }
}

void config_list_restart_keys(const struct config *running, const struct config *read,
                              struct buf *out)
{
    config_walk_keys(&config_root_section, compare_key,
                     &(struct comparison){(const char *)running, (const char *)read, out, ""});
}

/* ---- watched files ---- */

struct watch {
    const struct config *running;
    const struct config *latest;
    void (*visit)(void *context, const char *path);
    void *context;
};

static void visit_if_watched(void *context, const struct config_leaf *leaf)
{
    const struct watch *watch = context;
    const struct config_key *key = leaf->key;
    if (!key->is_path || key->reload == CONFIG_RESTART) {
        return;
    }
    const struct config *config = key->reload == CONFIG_RELOAD ? watch->latest : watch->running;
    const char *path = (const char *)config + leaf->base + key->offset;
    if (*path != '\0') {
        watch->visit(watch->context, path);
    }
}

void config_walk_watched_files(const struct config *running, const struct config *latest,
                               void (*visit)(void *context, const char *path), void *context)
{
    config_walk_keys(&config_root_section, visit_if_watched,
                     &(struct watch){running, latest, visit, context});
}
