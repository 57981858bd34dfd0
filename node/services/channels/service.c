/* The methods and the life of the service `channels`. */
#include "dispatch/command_rows.h"
#include "dispatch/handler.h"
#include "services/channels/channels.h"
#include "services/channels/private_index.h"

extern const struct command_rule channels_rules[];
extern const struct refusal_row channels_refusals[];
extern const struct method_row channel_methods[];
extern const struct method_row private_methods[];

static int start_channels(struct dispatch *dispatch, void *state)
{
    private_index_init(state);
    return 0;
}

static void finish_channels(void *state)
{
    private_index_finish(state);
}

const struct service channels_service = {
    .methods = {channel_methods, private_methods},
    .rules = channels_rules,
    .refusals = channels_refusals,
    .state_size = sizeof(struct private_index),
    .start = start_channels,
    .finish = finish_channels,
};
