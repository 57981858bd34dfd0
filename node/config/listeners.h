/* The addresses on which a configuration makes the node listen. */
#ifndef RAFTOGRAM_CONFIG_LISTENERS_H
#define RAFTOGRAM_CONFIG_LISTENERS_H

#include <stddef.h>

#define CONFIG_LISTENERS_MAX 16

struct config;

struct config_address {
    char key[64];
    const char *text; /* a view into the configuration */
};

struct config_listeners {
    struct config_address items[CONFIG_LISTENERS_MAX];
    size_t count;
};

/* Leaves out the keys that are not set. */
void config_list_listeners(const struct config *config, struct config_listeners *out);

#endif
