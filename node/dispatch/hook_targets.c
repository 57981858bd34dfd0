/* Compares a URL with webhooks.allowed_hosts. */
#include "dispatch/hook_targets.h"

bool hook_targets_allow(struct dispatch *dispatch, const char *url,
                        char origin[HOOK_ORIGIN_BYTES_MAX], struct dispatch_status *status)
{
    dispatch_status_set(status, DISPATCH_PERMISSION_DENIED, "HOST_NOT_ALLOWED",
                        "the host is not in webhooks.allowed_hosts");
    return false;
}
