/* The IRC port. */
#include "base/errors.h"
#include "dispatch/frontend.h"

#include <stdio.h>

static int start(const struct frontend_options *options, void **out, char *error, size_t error_size)
{
    if (options->irc_bind_addr[0] == '\0') {
        *out = NULL;
        return 0;
    }
    snprintf(error, error_size, "IRC is not served yet; remove irc.bind_addr");
    return ERR_INVALID;
}

const struct frontend frontend_irc = {.start = start};
