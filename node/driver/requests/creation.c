/* Completes a CREATE_CHANNEL or CREATE_PRIVATE before the leader proposes it. */
#include "driver/node_internal.h"

#include <string.h>

static bool add_default_retention(struct node *node, struct command *command)
{
    static const struct store_retention none = {0};
    const struct store_retention *retention = &node->options.default_retention;
    if (command->has_retention || memcmp(retention, &none, sizeof(none)) == 0) {
        return false;
    }
    command->has_retention = true;
    command->retention = *retention;
    return true;
}

static bool add_time_reset(struct node *node, struct command *command, int64_t log_time_ms)
{
    int64_t last_ms;
    int64_t offset_ms = (int64_t)(node->options.max_clock_offset_ns / NS_PER_MS);
    if (command->resets_time ||
        chat_find_channel_time(node->chat, command->channel_id, &last_ms) != 0 ||
        last_ms <= log_time_ms + offset_ms) {
        return false;
    }
    command->resets_time = true;
    return true;
}

void node_complete_creation(struct node *node, struct node_request *request, int64_t log_time_ms)
{
    struct command command;
    if (command_decode((struct bytes){request->command, request->command_size}, &command) != 0) {
        return;
    }
    bool has_default = add_default_retention(node, &command);
    bool has_reset = add_time_reset(node, &command, log_time_ms);
    if (has_default || has_reset) {
        node_replace_command(node, request, &command);
    }
}
