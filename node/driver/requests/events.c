/* Sets and removes the option `event` of a command. */
#include "driver/requests/events.h"

#include "driver/node_internal.h"

static bool set_event(struct node *node, struct node_request *request, struct bytes event)
{
    const struct bytes before = {request->command, request->command_size};
    struct command command;
    if (command_decode(before, &command) != 0 || bytes_equal(command.event, event)) {
        return true;
    }
    command.event = event;
    node_replace_command(node, request, &command);
    return request->command_size != before.size;
}

bool node_add_event(struct node *node, struct node_request *request)
{
    return set_event(node, request, request->event);
}

bool node_remove_event(struct node *node, struct node_request *request)
{
    return set_event(node, request, (struct bytes){0});
}
