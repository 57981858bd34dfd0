/* Finds the method whose row recognizes a command as an admin event. */
#include "dispatch/access/events.h"

#include "chat/admin_events/admin_event.h"
#include "dispatch/handler.h"

static bool recognizes(const struct dispatch_method *method, const struct command *command,
                       struct admin_event *out)
{
    if (method->row->event == NULL) {
        return false;
    }
    *out = (struct admin_event){.method = bytes_of_text(method->name)};
    return method->row->event(command, out);
}

void events_describe(const struct auth_rules *rules, const struct principal *caller,
                     const struct dispatch_method *method, const struct command *command,
                     struct buf *out)
{
    if (command->kind == COMMAND_SEND_MESSAGE || command->kind == COMMAND_SEND_MESSAGES ||
        caller == NULL || !auth_accounts_of(rules)->is_enabled) {
        return;
    }
    struct admin_event event;
    bool is_found = recognizes(method, command, &event);
    for (unsigned id = 0; !is_found && id < DISPATCH_METHOD_COUNT; id++) {
        is_found = recognizes(dispatch_method((enum dispatch_method_id)id), command, &event);
    }
    if (is_found) {
        const bool is_admin = (auth_cluster_rights(rules, caller) & AUTH_USERS) != 0;
        event.actor_id = bytes_of_text(caller->subject);
        event.list = is_admin ? EVENTS_OF_ADMINS : EVENTS_OF_MEMBERS;
        admin_event_encode(&event, out);
    }
}

void events_describe_call(struct dispatch *dispatch, const struct dispatch_call *call,
                          struct bytes encoded, struct buf *out)
{
    struct command command;
    if (call->method->row->event == NULL || command_decode(encoded, &command) != 0) {
        return;
    }
    struct access_view view;
    if (access_open_view(dispatch, &call->caller, AUTH_USERS, &view)) {
        /* The call was admitted, so it has an actor even if the credential has just expired. */
        events_describe(view.rules,
                        view.principal != NULL ? view.principal : call->caller.principal,
                        call->method, &command, out);
    }
    access_close_view(&view);
}
