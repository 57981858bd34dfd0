/* One flag for the whole process. */
#include "base/isolation.h"

#include <stdlib.h>

static bool is_on;

void isolation_begin(void)
{
    is_on = true;
    /* libsystemd reads it at each call. It may be that of the real node's unit. */
    (void)unsetenv("NOTIFY_SOCKET");
}

bool isolation_is_on(void)
{
    return is_on;
}
