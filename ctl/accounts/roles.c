/* Splits a list of roles. */
#include "accounts/roles.h"

#include "base/text_file.h"
#include "cli/complain.h"
#include "cli/field.h"

#include <stdio.h>
#include <string.h>

int roles_split(const char *list, struct roles *out)
{
    out->count = 0;
    if ((size_t)snprintf(out->text, sizeof(out->text), "%s", field_of_text(list)) >=
        sizeof(out->text)) {
        complain("the list of roles is longer than %d bytes", ROLES_BYTES_MAX - 1);
        return EXIT_USAGE;
    }
    for (char *rest = out->text; rest != NULL;) {
        struct bytes name = text_trim(bytes_of_text(strsep(&rest, ",")));
        if (name.size == 0) {
            continue;
        }
        if (out->count == ROLES_MAX) {
            complain("more than %d roles", ROLES_MAX);
            return EXIT_USAGE;
        }
        out->names[out->count] = unconst(name.data);
        out->names[out->count++][name.size] = '\0';
    }
    return 0;
}

const char *roles_of_newcomer(const struct arguments *arguments)
{
    const bool is_guest = (arguments->options & OPTION(GUEST)) != 0;
    return arguments->roles != NULL || is_guest ? arguments->roles : ROLES_DEFAULT;
}
