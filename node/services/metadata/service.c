/* The methods of the service `metadata`. */
#include "dispatch/handler.h"
#include "services/metadata/metadata.h"

static bool refuse(struct work *work)
{
    return work_fail(work, DISPATCH_UNIMPLEMENTED, "UNIMPLEMENTED", "this method is not built yet");
}

static const struct method_row methods[] = {
    METHOD(SET_CHANNEL_METADATA, "SetChannelMetadata", AUTH_PRIVATE_ACCESS, 0, refuse,
           work_finish_with_outcome),
    {0},
};

const struct service metadata_service = {.methods = {methods}};
