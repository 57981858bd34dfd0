/* Visits every key below a section. */
#include "base/check.h"
#include "config/tables.h"

#include <stdio.h>

#define NAME_BYTES_MAX 127

static void walk_section(const struct config_section *section, const char *prefix, size_t base,
                         void (*visit)(void *context, const struct config_leaf *leaf),
                         void *context)
{
    for (size_t i = 0; i < section->key_count; i++) {
        const struct config_key *key = &section->keys[i];
        char name[NAME_BYTES_MAX + 1];
        int size =
            snprintf(name, sizeof(name), "%s%s%s", prefix, *prefix != '\0' ? "." : "", key->name);
        CHECK(size <= NAME_BYTES_MAX);
        if (key->kind == CONFIG_SECTION) {
            walk_section(key->section, name, base + key->offset, visit, context);
        } else {
            visit(context, &(struct config_leaf){name, key, base});
        }
    }
}

void config_walk_keys(const struct config_section *root,
                      void (*visit)(void *context, const struct config_leaf *leaf), void *context)
{
    walk_section(root, "", 0, visit, context);
}
