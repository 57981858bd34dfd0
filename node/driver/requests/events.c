/* The option `event` has format 11. It must not be what ends the rollback of an upgraded cluster,
 * but in a new one it may be the first use of that format. */
#include "driver/requests/events.h"

#include "chat/admin_events/admin_event.h"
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
    struct admin_event event;
    if (node_used_format(node) < COMMAND_RESTRICTIONS_FORMAT &&
        admin_event_decode(request->event, &event) == 0 && event.is_conditional) {
        return node_remove_event(node, request); /* release 0.2.0 would refuse the command */
    }
    if (node_may_use_team_format(node)) {
        return set_event(node, request, request->event);
    }
    /* A command that needs the format anyway loses nothing by its event. */
    return node_remove_event(node, request) &&
           (command_format((struct bytes){request->command, request->command_size}) <
                COMMAND_TEAM_FORMAT ||
            set_event(node, request, request->event));
}

bool node_remove_event(struct node *node, struct node_request *request)
{
    return set_event(node, request, (struct bytes){0});
}
