/* RunCommand and PressButton. Apply finds the bot and the button, as of the command's entry. */
#include "base/errors.h"
#include "base/hex.h"
#include "base/random.h"
#include "chat/apps/app.h"
#include "chat/apps/extras.h"
#include "chat/apps/interaction.h"
#include "dispatch/access/sender_claims.h"
#include "services/apps/apps.h"
#include "services/guests/guests.h"

#include <string.h>

static bool check_common(struct work *work, const char *channel_id, const char *client_message_id)
{
    if (work->call->caller.principal == NULL) {
        dispatch_status_set(&work->call->status, DISPATCH_FAILED_PRECONDITION, "AUTH_REQUIRED",
                            "commands and buttons need logins: set auth.mode to required");
        dispatch_finish_work(work, NULL);
        return false;
    }
    const struct command message = {.kind = COMMAND_SEND_MESSAGE,
                                    .channel_id = bytes_of_text(channel_id),
                                    .client_message_id = bytes_of_text(client_message_id)};
    return work_refuse_command(work, &message);
}

static bool prepare(struct work *work, struct interaction interaction)
{
    enum { ROWS = 4 };
    uint8_t random[PRIVATE_ID_RANDOM_BYTES];
    char id[PRIVATE_ID_BYTES + 1] = PRIVATE_ID_PREFIX;
    random_bytes(random, sizeof(random));
    hex_write(random, sizeof(random), id + strlen(PRIVATE_ID_PREFIX));
    interaction.reach = (uint8_t)claims_pack(sender_claims_on(work, interaction.channel_id));
    interaction.user_id = bytes_of_text(work->call->caller.principal->subject);
    interaction.new_id = bytes_of_text(id);
    struct buf value = {0};
    interaction_encode(&interaction, &value);
    struct command command = {.kind = COMMAND_INTERACTION, .value = buf_bytes(&value)};
    work_name_sender(work, &command);
    work->request.may_repeat = interaction.client_message_id.size > 0;
    work->expected_rows = ROWS;
    if (interaction.command.size > 0) {
        contacts_expect_search(work);
    }
    bool is_prepared = false;
    if (buf_failed(&value)) {
        work_finish_with_error(work, ERR_NOMEM);
    } else {
        is_prepared = work_prepare_command(work, &command);
    }
    buf_finish(&value);
    return is_prepared;
}

static bool run_command_prepare(struct work *work)
{
    const Raftogram__V1__RunCommandRequest *request = (const void *)work->call->request;
    const struct interaction interaction = {
        .channel_id = bytes_of_text(request->channel_id),
        .command = bytes_of_text(request->name),
        .text = bytes_of_text(request->text),
        .client_message_id = bytes_of_text(request->client_message_id),
    };
    if (!check_common(work, request->channel_id, request->client_message_id)) {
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
    return prepare(work, interaction);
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
    if (!check_common(work, request->channel_id, request->client_message_id)) {
        return false;
    }
    if (interaction.sequence == 0) {
        return work_refuse_field(work, "INVALID_FIELD", "sequence is required");
    }
    if (!extras_is_action_id(interaction.action_id)) {
        return work_refuse_field(work, "INVALID_FIELD", "action_id must have 1 to 255 characters");
    }
    return prepare(work, interaction);
}

static void respond(struct work *work)
{
    if (work_refuse_result(work)) {
        return;
    }
    const struct command_result *result = &work->request.result;
    char id[COMMAND_ID_BYTES_MAX + 1] = "";
    if (result->channel_id.size > 0) {
        memcpy(id, result->channel_id.data, result->channel_id.size);
    }
    Raftogram__V1__InteractionResponse response = RAFTOGRAM__V1__INTERACTION_RESPONSE__INIT;
    response.channel_id = id;
    response.sequence = result->sequence;
    dispatch_finish_work(work, &response.base);
}

/* The method decides the permission, so it must be the one for this kind of interaction. */
enum node_outcome apps_check_interaction(const struct leader_check *leader,
                                         const struct command *command)
{
    struct interaction interaction;
    if (interaction_decode(command->value, &interaction) != 0 ||
        !leader_check_is_caller(leader, interaction.user_id) ||
        leader->method->id !=
            (interaction.command.size > 0 ? DISPATCH_RUN_COMMAND : DISPATCH_PRESS_BUTTON)) {
        return NODE_FORBIDDEN;
    }
    return leader_check_claims(leader, interaction.channel_id, claims_unpack(interaction.reach));
}

const struct method_row apps_interaction_methods[] = {
    METHOD(RUN_COMMAND, "RunCommand", AUTH_SEND, METHOD_WRITES, run_command_prepare, respond,
           .action = CHANNEL_WRITE),
    METHOD(PRESS_BUTTON, "PressButton", AUTH_READ, METHOD_WRITES, press_button_prepare, respond,
           .action = CHANNEL_READ),
    {0},
};
