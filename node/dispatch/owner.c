/* Names who is charged for a call. */
#include "auth/auth.h"
#include "base/table_hash.h"
#include "dispatch/dispatch.h"
#include "dispatch/login/attempts.h"

#include <string.h>

uint32_t dispatch_owner_of(const struct dispatch_caller *caller)
{
    if (caller->principal != NULL) {
        return table_hash(caller->principal->subject, strlen(caller->principal->subject));
    }
    const struct attempt_network network = attempt_network_of(caller->address);
    return table_hash(&network, sizeof(network));
}
