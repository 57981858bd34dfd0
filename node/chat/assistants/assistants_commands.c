/* COMMAND_ASSISTANT: a person begins an empty thread, or a bot describes one. */
#include "base/errors.h"
#include "chat/app_features/features.h"
#include "chat/assistants/apply_threads.h"
#include "chat/command_type.h"
#include "chat/messages/apply_send.h"

#include <inttypes.h>

static struct bytes find_partner(const struct attended *at, struct bytes member)
{
    const struct conversation conversation = records_get_conversation(at->records, at->life);
    return assistant_partner_of(&conversation, member);
}

static void start(const struct attended *at, const struct command *command,
                  const struct assistant_change *change, struct command_result *out)
{
    static const uint8_t no_mentions[] = {1};
    const struct bytes bot_id = find_partner(at, change->user_id);
    struct app_features features;
    if (!account_is_id(bot_id) ||
        !RECORDS_FIND(at->records, &features, app_features_record, bot_id) ||
        features.is_assistant == 0) {
        out->outcome = COMMAND_NOT_AN_ASSISTANT;
        return;
    }
    const struct command root = {.kind = COMMAND_SEND_MESSAGE,
                                 .timestamp_ms = command->timestamp_ms,
                                 .author_id = change->user_id,
                                 .client_message_id = change->client_message_id,
                                 .is_id_of_author = true,
                                 .payload = bytes_of_text("New chat"),
                                 .mentions = {no_mentions, sizeof(no_mentions)},
                                 .guard = command->guard};
    records_fail(at->records, apply_send_to(at->records->chat, at->channel, &root, out));
}

/* Leaves `out` empty if what it is about is gone. Apps set a status before they answer, so a
 * refusal would silence them in a thread that has lost its root. */
static enum command_outcome find_key(const struct attended *at, uint64_t floor,
                                     const struct assistant_change *change, struct record_key *out)
{
    if (change->root == 0) {
        uint8_t subject[ACCOUNT_KEY_BYTES];
        const struct bytes person = find_partner(at, change->user_id);
        account_subject_key(person, subject);
        if (!records_is_erased(at->records, person)) {
            *out = RECORD_KEY(assistant_channel_record, at->life, subject);
        }
        return person.size > 0 ? COMMAND_OK : COMMAND_TARGET_NOT_FOUND;
    }
    const uint64_t root = threads_find(at, change->root, floor, false);
    if (root == 0) {
        return COMMAND_TARGET_NOT_FOUND;
    }
    struct message *message = NULL;
    const int rc = apply_find_message(at->records->chat, at->channel, root, &message);
    records_fail(at->records, rc == ERR_NOT_FOUND ? 0 : rc);
    if (rc == 0 && !message->is_deleted) {
        *out = RECORD_KEY(assistant_thread_record, at->life, root);
    }
    message_unref(message);
    return COMMAND_OK;
}

static enum command_outcome set(const struct attended *at, struct channel_access *access,
                                const struct assistant_change *change)
{
    struct record_access *records = at->records;
    struct account bot;
    if (!records_get_account(records, change->user_id, &bot) || (bot.flags & ACCOUNT_IS_BOT) == 0) {
        return COMMAND_NOT_AN_ASSISTANT;
    }
    struct record_key key = {0};
    enum command_outcome outcome = records_check_access(records, access, CHANNEL_REPLY);
    records_fail(records, apply_refuse_archived(records->chat, at->channel, &outcome));
    outcome = outcome == COMMAND_OK ? find_key(at, access->floor, change, &key) : outcome;
    if (outcome != COMMAND_OK || key.size == 0) {
        return outcome;
    }
    struct assistant_thread thread;
    records_get_value(records, &assistant_thread_record, &thread, key);
    if (change->root != 0 && !bytes_equal(thread.bot_id, change->user_id)) {
        thread = (struct assistant_thread){.bot_id = change->user_id};
    }
    if ((change->parts & ASSISTANT_STATUS) != 0) {
        thread.status = change->thread.status;
        thread.status_ms = records->now_ms;
    }
    if ((change->parts & ASSISTANT_TITLE) != 0) {
        thread.title = change->thread.title;
    }
    if ((change->parts & ASSISTANT_PROMPTS) != 0) {
        thread.prompts = change->thread.prompts;
    }
    assistants_put(at, key, &thread);
    return COMMAND_OK;
}

static int apply_assistant(struct chat *chat, const struct command *command,
                           struct command_result *out)
{
    struct assistant_change change = {0};
    uint8_t sender[ACCOUNT_KEY_BYTES];
    const int rc = assistant_change_decode(command->value, &change);
    account_subject_key(rc == 0 ? change.user_id : bytes_of_text(""), sender);
    if (rc != 0 || memcmp(sender, command->guard.subject, sizeof(sender)) != 0) {
        out->outcome = COMMAND_REFUSED;
        return 0;
    }
    struct record_access records = {.chat = chat, .now_ms = (uint64_t)command->timestamp_ms};
    struct channel_access access;
    out->outcome = records_find_access(&records, sender, change.channel_id,
                                       claims_unpack(change.claims), CHANNEL_WRITE, &access);
    if (access.channel != NULL) {
        const struct attended at = attended_of(&records, access.channel);
        access.channel->pins++;
        if (change.parts == ASSISTANT_START) {
            start(&at, command, &change, out);
        } else {
            out->outcome = set(&at, &access, &change);
        }
        access.channel->pins--;
    }
    return records_finish(&records);
}

static void describe(const struct command *command, struct buf *out)
{
    struct assistant_change change;
    if (assistant_change_decode(command->value, &change) == 0) {
        buf_append_text(out, " channel_id=");
        command_describe_text(change.channel_id, out);
        buf_printf(out, " root=%" PRIu64 " parts=%" PRIu64, change.root, change.parts);
    }
}

const struct command_type assistants_commands[] = {
    {
        .number = COMMAND_ASSISTANT,
        .name = "assistant",
        .format = ASSISTANT_FORMAT,
        .fields = {COMMAND_FIELD(value, 32u << 10)},
        .check = command_check_in_apply,
        .apply = apply_assistant,
        .footprint = command_adds_row,
        .describe = describe,
        .may_post = true,
    },
    {0},
};
