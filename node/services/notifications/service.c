/* The methods, the leader's check and the life of the service `notifications`. */
#include "chat/notifications/notifications.h"
#include "dispatch/command_rows.h"
#include "services/notifications/missed_sender.h"
#include "services/notifications/notifications.h"

extern const struct method_row notifications_methods[];

static enum node_outcome check(const struct leader_check *leader, const struct command *command)
{
    struct notifications_change change;
    const bool is_allowed = notifications_change_decode(command->value, &change) == 0 &&
                            (change.operation == NOTIFICATIONS_STOP_MAIL ||
                             (change.operation == NOTIFICATIONS_SET && leader->principal != NULL &&
                              leader_check_is_caller(leader, change.user_id)));
    return is_allowed ? NODE_OK : NODE_FORBIDDEN;
}

static enum node_outcome check_language(const struct leader_check *leader,
                                        const struct command *command)
{
    struct language_change change;
    const bool is_allowed = language_change_decode(command->value, &change) == 0 &&
                            leader->principal != NULL &&
                            leader_check_is_caller(leader, change.set.user_id);
    return is_allowed ? NODE_OK : NODE_FORBIDDEN;
}

static const struct command_rule rules[] = {
    {COMMAND_NOTIFICATIONS, .check = check, .is_open = true, .is_of_accounts = true},
    {COMMAND_LANGUAGE, .check = check_language, .is_of_accounts = true},
    {0},
};

const struct service notifications_service = {
    .methods = {notifications_methods},
    .rules = rules,
    .state_size = sizeof(struct missed_sender),
    .start = missed_sender_start,
    .stop = missed_sender_stop,
    .finish = missed_sender_finish,
};
