/* The methods and the life of the service `hooks`. */
#include "dispatch/command_rows.h"
#include "dispatch/handler.h"
#include "services/hooks/hook_sender.h"
#include "services/hooks/hook_state.h"
#include "services/hooks/hooks.h"

extern const struct command_rule hooks_rules[];
extern const struct refusal_row hooks_refusals[];
extern const struct method_row hook_post_methods[];
extern const struct method_row hook_methods[];

static int start(struct dispatch *dispatch, void *state)
{
    struct hook_state *hooks = state;
    hooks->rates = clients_create(&dispatch->options.per_hook);
    hooks->sender = hook_sender_create(dispatch);
    return 0;
}

static void stop(void *state)
{
    hook_sender_destroy(((struct hook_state *)state)->sender);
}

static void finish(void *state)
{
    clients_destroy(((struct hook_state *)state)->rates);
}

const struct service hooks_service = {
    .methods = {hook_post_methods, hook_methods},
    .rules = hooks_rules,
    .refusals = hooks_refusals,
    .state_size = sizeof(struct hook_state),
    .start = start,
    .stop = stop,
    .finish = finish,
};
