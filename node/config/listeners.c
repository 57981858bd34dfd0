/* Finds the addresses to listen on by their rows. */
#include "config/listeners.h"

#include "base/check.h"
#include "config/tables.h"

#include <stdio.h>

struct walk {
    const char *config;
    struct config_listeners *out;
};

static void add_listener(void *context, const struct config_leaf *leaf)
{
    const struct walk *walk = context;
    const char *text = walk->config + leaf->base + leaf->key->offset;
    if (leaf->key->is_listener && *text != '\0') {
        CHECK(walk->out->count < CONFIG_LISTENERS_MAX);
        struct config_address *address = &walk->out->items[walk->out->count++];
        snprintf(address->key, sizeof(address->key), "%s", leaf->name);
        address->text = text;
    }
}

void config_find_listeners(const struct config_section *root, const struct config *config,
                           struct config_listeners *out)
{
    out->count = 0;
    config_walk_keys(root, add_listener, &(struct walk){(const char *)config, out});
}
