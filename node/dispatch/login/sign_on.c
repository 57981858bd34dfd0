/* The provider's keys and label, for logins and frontends. The code flow is in sign_on_flow.c. */
#include "dispatch/login/sign_on.h"

#include "dispatch/dispatch_internal.h"
#include "provider/provider.h"

static void on_keys(void *context)
{
    struct sign_on_waiter *waiter = context;
    waiter->done(waiter);
}

bool sign_on_await_keys(struct dispatch *dispatch, struct sign_on_waiter *waiter)
{
    struct provider *provider = dispatch->options.provider;
    return provider != NULL && provider_await_keys(provider, AUTH_KEYS_JWT, on_keys, waiter);
}

const char *sign_on_label(struct dispatch *dispatch, char buffer[SIGN_ON_LABEL_BYTES_MAX])
{
    struct provider *provider = dispatch->options.provider;
    bool is_on = provider != NULL && provider_get_label(provider, buffer, SIGN_ON_LABEL_BYTES_MAX);
    return is_on ? buffer : NULL;
}
