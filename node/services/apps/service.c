/* The tables of the service `apps`. */
#include "dispatch/command_rows.h"
#include "dispatch/handler.h"
#include "services/apps/apps.h"

extern const struct method_row apps_acknowledgement_methods[];
extern const struct method_row apps_command_methods[];
extern const struct method_row apps_interaction_methods[];

static const struct command_rule rules[] = {
    {COMMAND_APPS, .check = apps_check_change},
    {COMMAND_INTERACTION, .check = apps_check_interaction},
    {COMMAND_APP_EVENT, .check = apps_check_interaction},
    {0},
};

static const struct refusal_row refusals[] = {
    {COMMAND_NOT_A_BOT, DISPATCH_FAILED_PRECONDITION, "NOT_A_BOT", "only a bot can have commands"},
    {COMMAND_NOT_AN_APP, DISPATCH_PERMISSION_DENIED, "FORBIDDEN",
     "a bot may set its commands once an admin has called SetCommands for it"},
    {COMMAND_TOO_MANY_APPS, DISPATCH_RESOURCE_EXHAUSTED, "TOO_MANY_APPS",
     "there can be at most 100 apps: erase a bot that is no longer used"},
    {COMMAND_COMMAND_TAKEN, DISPATCH_ALREADY_EXISTS, "COMMAND_TAKEN",
     "another bot has a command of this name"},
    {COMMAND_COMMAND_NOT_FOUND, DISPATCH_NOT_FOUND, "COMMAND_NOT_FOUND",
     "no bot has a command of this name"},
    {COMMAND_BUTTON_NOT_FOUND, DISPATCH_NOT_FOUND, "BUTTON_NOT_FOUND",
     "the message has no button with this action_id, or an edit has removed it"},
    {COMMAND_ELEMENT_NOT_FOUND, DISPATCH_NOT_FOUND, "BUTTON_NOT_FOUND",
     "no element has this block_id and action_id, or an update has removed it"},
    {COMMAND_BOT_UNAVAILABLE, DISPATCH_FAILED_PRECONDITION, "BOT_UNAVAILABLE",
     "the bot is disabled, or is the caller itself"},
    {COMMAND_BOT_NOT_IN_CHANNEL, DISPATCH_PERMISSION_DENIED, "FORBIDDEN",
     "a guest may run a command only in a channel that its bot has joined"},
    {COMMAND_NOT_EDITABLE, DISPATCH_FAILED_PRECONDITION, "NOT_EDITABLE",
     "a command or a press cannot be edited"},
    {COMMAND_NOT_FROM_BOT, DISPATCH_PERMISSION_DENIED, "FORBIDDEN",
     "only a bot's own message, sent with its own token, can have buttons or about_channel_id"},
    {COMMAND_NOT_WITH_ONE_PERSON, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD",
     "about_channel_id needs a direct channel of the bot and one person"},
    {COMMAND_NO_INTERACTION, DISPATCH_PERMISSION_DENIED, "FORBIDDEN",
     "about_channel_id must be a channel that the bot may read, or where this person has used its "
     "command or button within 30 minutes"},
    {0},
};

const struct service apps_service = {
    .methods = {apps_command_methods, apps_interaction_methods, apps_acknowledgement_methods},
    .rules = rules,
    .refusals = refusals,
};
