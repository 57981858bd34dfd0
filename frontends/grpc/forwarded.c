/* Reads x-forwarded-for and x-forwarded-proto from the metadata of a call. */
#include "forwarded.h"

#include "dispatch/login/login.h"
#include "grpc_internal.h"

struct forwarded forwarded_of_call(const struct call *call)
{
    const struct h2_call *stream = call->stream;
    struct forwarded forwarded;
    struct bytes value;
    if (!forwarded_begin(&forwarded, dispatch_trusted_proxies(call->frontend->dispatch),
                         h2_call_address(stream), h2_call_is_local(stream),
                         h2_call_is_encrypted(stream))) {
        return forwarded;
    }
    for (size_t at = 0; (value = h2_call_next_metadata(stream, "x-forwarded-for", &at)).data;) {
        forwarded_add_for(&forwarded, value);
    }
    for (size_t at = 0; (value = h2_call_next_metadata(stream, "x-forwarded-proto", &at)).data;) {
        forwarded_add_proto(&forwarded, value);
    }
    return forwarded;
}
