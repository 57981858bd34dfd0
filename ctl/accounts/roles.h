/* The roles that a command line names. */
#ifndef RAFTOGRAM_CTL_ROLES_H
#define RAFTOGRAM_CTL_ROLES_H

#include "cli/arguments.h"

#include <stddef.h>

#define ROLES_DEFAULT "member"
#define ROLES_MAX 64
#define ROLES_BYTES_MAX 8192

struct roles {
    char text[ROLES_BYTES_MAX];
    char *names[ROLES_MAX];
    size_t count;
};

/* Splits a list with commas, which may be NULL. Returns 0, or EXIT_USAGE after a line on stderr. */
[[nodiscard]] int roles_split(const char *list, struct roles *out);
/* The list for a new person: -roles, or else ROLES_DEFAULT unless they are a guest. */
const char *roles_of_newcomer(const struct arguments *arguments);

#endif
