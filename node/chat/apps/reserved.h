/* The commands of web/compose/commands.js. Apply does not know them, so the list may change. */
#ifndef RAFTOGRAM_CHAT_APPS_RESERVED_H
#define RAFTOGRAM_CHAT_APPS_RESERVED_H

#include <string.h>

static inline bool app_is_reserved_command(const char *name)
{
    static const char *const reserved_names[] = {
        "dm", "invite", "leave", "me", "msg", "mute", "search", "shrug", "status", "topic",
    };
    for (size_t i = 0; i < sizeof(reserved_names) / sizeof(reserved_names[0]); i++) {
        if (strcmp(name, reserved_names[i]) == 0) {
            return true;
        }
    }
    return false;
}

#endif
