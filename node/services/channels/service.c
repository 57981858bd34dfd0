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

int channels_list_of_team(struct dispatch *dispatch, uint64_t index, struct bytes after,
                          size_t limit, struct buf *out)
{
    struct private_index *ids = dispatch_state_of(dispatch, &channels_service);
    const int rc = private_index_update(ids, dispatch->chat, index);
    return rc != 0 ? rc
                   : private_index_list(ids, PRIVATE_WITHOUT_END_USERS, after, (struct bytes){0},
                                        limit, out);
}

const struct service channels_service = {
    .methods = {channel_methods, private_methods},
    .rules = channels_rules,
    .refusals = channels_refusals,
    .state_size = sizeof(struct private_index),
    .start = start_channels,
    .finish = finish_channels,
};
