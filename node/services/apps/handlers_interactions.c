/* RunCommand and PressButton. Apply finds the bot and the button, as of the command's entry. */
#include "base/hex.h"
#include "base/random.h"
#include "chat/apps/app.h"
#include "chat/apps/extras.h"
#include "chat/apps/interaction.h"
#include "dispatch/access/sender_claims.h"
#include "services/apps/apps.h"
#include "services/apps/interactions.h"
#include "services/guests/guests.h"

#include <string.h>

bool interactions_check_request(struct work *work, const char *channel_id,
                                const char *client_message_id)
{
    if (work->call->caller.principal == NULL) {
        return work_fail(work, DISPATCH_FAILED_PRECONDITION, "AUTH_REQUIRED",
                         "commands and buttons need logins: set auth.mode to required");
    }
    const struct command message = {.kind = COMMAND_SEND_MESSAGE,
                                    .channel_id =
                                        bytes_of_text(channel_id != NULL ? channel_id : "-"),
                                    .client_message_id = bytes_of_text(client_message_id)};
    return work_refuse_command(work, &message);
}

void interactions_complete(struct work *work, struct interaction *interaction,
                           char id[PRIVATE_ID_BYTES + 1])
{
    uint8_t random[PRIVATE_ID_RANDOM_BYTES];
    random_bytes(random, sizeof(random));
    memcpy(id, PRIVATE_ID_PREFIX, sizeof(PRIVATE_ID_PREFIX));
    hex_write(random, sizeof(random), id + strlen(PRIVATE_ID_PREFIX));
    if (interaction->channel_id.size > 0) {
        interaction->reach = (uint8_t)claims_pack(sender_claims_on(work, interaction->channel_id));
    }
    interaction->user_id = bytes_of_text(work->call->caller.principal->subject);
    interaction->new_id = (struct bytes){id, PRIVATE_ID_BYTES};
}

bool interactions_prepare(struct work *work, struct interaction interaction)
{
    enum { ROWS = 4 };
    char id[PRIVATE_ID_BYTES + 1];
    interactions_complete(work, &interaction, id);
    const bool is_plain = interaction.type == INTERACTION_PLAIN && interaction.thread_sequence == 0;
    SCOPED(buf) value = {};
    (is_plain ? interaction_encode : app_event_encode)(&interaction, &value);
    struct command command = {.kind = is_plain ? COMMAND_INTERACTION : COMMAND_APP_EVENT,
                              .value = buf_bytes(&value)};
    work_name_sender(work, &command);
    work->request.may_repeat = interaction.client_message_id.size > 0;
    work->expected_rows = ROWS;
    if (interaction.command.size > 0 || interaction.bot_id.size > 0) {
        contacts_expect_search(work);
    }
    work->command.failed |= buf_failed(&value);
    return work_prepare_command(work, &command);
}

static bool run_command_prepare(struct work *work)
{
    const Raftogram__V1__RunCommandRequest *request = (const void *)work->call->request;
    const struct interaction interaction = {
        .channel_id = bytes_of_text(request->channel_id),
        .command = bytes_of_text(request->name),
        .text = bytes_of_text(request->text),
        .thread_sequence = request->thread_sequence,
        .client_message_id = bytes_of_text(request->client_message_id),
    };
    if (!interactions_check_request(work, request->channel_id, request->client_message_id)) {
        return false;
    }
    if (!app_is_command_name(interaction.command)) {
        return work_refuse_field(
            work, "INVALID_FIELD",
            "name must be 1 to 32 lower-case letters, digits, \"_\" and \"-\", "
            "without the slash");
    }
    if (interaction.text.size > INTERACTION_TEXT_BYTES_MAX ||
        interaction.text.size > work->dispatch->options.max_payload_bytes) {
        return work_refuse_field(
            work, "PAYLOAD_TOO_LARGE",
            "text must be at most 16 KiB, and within limits.max_payload_bytes");
    }
    return interactions_prepare(work, interaction);
}

static bool press_button_prepare(struct work *work)
{
    const Raftogram__V1__PressButtonRequest *request = (const void *)work->call->request;
    const struct interaction interaction = {
        .channel_id = bytes_of_text(request->channel_id),
        .sequence = request->sequence,
        .action_id = bytes_of_text(request->action_id),
        .client_message_id = bytes_of_text(request->client_message_id),
    };
    if (!interactions_check_request(work, request->channel_id, request->client_message_id)) {
        return false;
    }
    if (interaction.sequence == 0) {
        return work_refuse_field(work, "INVALID_FIELD", "sequence is required");
    }
    if (!extras_is_action_id(interaction.action_id)) {
        return work_refuse_field(work, "INVALID_FIELD", "action_id must have 1 to 255 characters");
    }
    return interactions_prepare(work, interaction);
}

void interactions_respond(struct work *work)
{
    if (work_refuse_result(work)) {
        return;
    }
    const struct command_result *result = &work->request.result;
    Raftogram__V1__InteractionResponse response = RAFTOGRAM__V1__INTERACTION_RESPONSE__INIT;
    response.channel_id = arena_text(&work->arena, result->channel_id);
    response.sequence = result->sequence;
    dispatch_finish_work(work, &response.base);
}

static enum dispatch_method_id method_of(const struct interaction *interaction)
{
    switch (interaction->type) {
    case INTERACTION_PLAIN:
        return interaction->command.size > 0 ? DISPATCH_RUN_COMMAND : DISPATCH_PRESS_BUTTON;
    case INTERACTION_ELEMENT:
        return DISPATCH_USE_ELEMENT;
    case INTERACTION_SHORTCUT:
    case INTERACTION_MESSAGE_SHORTCUT:
        return DISPATCH_RUN_SHORTCUT;
    case INTERACTION_ASSISTANT_THREAD:
        return DISPATCH_START_ASSISTANT_THREAD;
    default:
        return DISPATCH_OPEN_HOME;
    }
}

/* The method decides the permission, so it must be the one for this kind of interaction. */
enum node_outcome apps_check_interaction(const struct leader_check *leader,
                                         const struct command *command)
{
    struct interaction interaction;
    if (interaction_of_command(command, &interaction) != 0 ||
        !leader_check_is_caller(leader, interaction.user_id) ||
        leader->method->id != method_of(&interaction)) {
        return NODE_FORBIDDEN;
    }
    return interaction.channel_id.size == 0 ? NODE_OK
                                            : leader_check_claims(leader, interaction.channel_id,
                                                                  claims_unpack(interaction.reach));
}

const struct method_row apps_interaction_methods[] = {
    METHOD(RUN_COMMAND, "RunCommand", AUTH_SEND, METHOD_WRITES | METHOD_ASKS_APP,
           run_command_prepare, interactions_respond, .action = CHANNEL_WRITE,
           .activity = "Running a command"),
    METHOD(PRESS_BUTTON, "PressButton", AUTH_READ,
           METHOD_WRITES | METHOD_ASKS_APP | METHOD_FOR_END_USERS, press_button_prepare,
           interactions_respond, .action = CHANNEL_READ, .activity = "Pressing a button"),
    {0},
};
