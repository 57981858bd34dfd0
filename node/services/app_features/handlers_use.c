/* RunShortcut and OpenHome. Apply checks them against the app's features. */
#include "chat/apps/extras.h"
#include "raftogram/v1/apps.pb-c.h"
#include "services/apps/apps.h"

static bool check_bot_id(struct work *work, struct bytes bot_id)
{
    return account_is_id(bot_id) ||
           work_refuse_field(work, "INVALID_FIELD", "bot_id must be the id of a bot");
}

static bool shortcut_prepare(struct work *work)
{
    const Raftogram__V1__RunShortcutRequest *request = (const void *)work->call->request;
    const bool is_for_message = request->channel_id[0] != '\0';
    const struct interaction interaction = {
        .type = is_for_message ? INTERACTION_MESSAGE_SHORTCUT : INTERACTION_SHORTCUT,
        .bot_id = bytes_of_text(request->bot_id),
        .action_id = bytes_of_text(request->callback_id),
        .channel_id = bytes_of_text(request->channel_id),
        .sequence = request->sequence,
        .client_message_id = bytes_of_text(request->client_message_id),
    };
    if (!interactions_check_request(work, is_for_message ? request->channel_id : NULL,
                                    request->client_message_id) ||
        !check_bot_id(work, interaction.bot_id)) {
        return false;
    }
    if (is_for_message != (request->sequence != 0)) {
        return work_refuse_field(work, "INVALID_FIELD",
                                 "a message shortcut needs both channel_id and sequence");
    }
    if (!extras_is_action_id(interaction.action_id)) {
        return work_refuse_field(work, "INVALID_FIELD",
                                 "callback_id must have 1 to 255 characters");
    }
    return interactions_prepare(work, interaction);
}

static bool home_prepare(struct work *work)
{
    const Raftogram__V1__OpenHomeRequest *request = (const void *)work->call->request;
    const struct interaction interaction = {
        .type = request->is_messages ? INTERACTION_MESSAGES_OPENED : INTERACTION_HOME_OPENED,
        .bot_id = bytes_of_text(request->bot_id),
        .client_message_id = bytes_of_text(request->client_message_id),
    };
    return interactions_check_request(work, NULL, request->client_message_id) &&
           check_bot_id(work, interaction.bot_id) && interactions_prepare(work, interaction);
}

const struct method_row app_features_use_methods[] = {
    METHOD(RUN_SHORTCUT, "RunShortcut", AUTH_READ,
           METHOD_WRITES | METHOD_CHANNEL_OPTIONAL | METHOD_ASKS_APP, shortcut_prepare,
           interactions_respond, .action = CHANNEL_READ, .activity = "Using an app"),
    METHOD(OPEN_HOME, "OpenHome", ANY_CALLER, METHOD_WRITES, home_prepare, interactions_respond),
    {0},
};
