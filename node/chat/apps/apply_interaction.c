/* Turns an interaction into a message. Every refusal comes before the direct channel is
 * opened. */
#include "chat/apps/apply_interaction.h"

#include "base/check.h"
#include "base/errors.h"
#include "chat/app_features/apply_features.h"
#include "chat/apps/app.h"
#include "chat/apps/apply_extras.h"
#include "chat/apps/interaction.h"
#include "chat/attention/mention_list.h"
#include "chat/channels/apply_channels.h"
#include "chat/channels/apply_members.h"
#include "chat/guests/apply_contacts.h"
#include "chat/messages/apply_kinds.h"
#include "chat/messages/apply_message.h"
#include "chat/messages/apply_send.h"
#include "store/message_extras.h"

#include <string.h>

/* One command in progress. Its channels are pinned. */
struct step {
    struct record_access records;
    const struct command *command;
    struct interaction interaction;
    const struct interaction_hooks *hooks; /* may be NULL */
    struct attended origin;                /* where it happened; zeroed: in no channel */
    struct bytes bot_id;
    struct buf people;              /* the person and the bot, as their direct channel lists them */
    struct overlay_channel *direct; /* NULL: they have none yet */
    /* Of an interaction with a message: */
    struct message *original;
    struct message *edit; /* the latest one; may be NULL */
    struct message_button button;
};

/* ---- the bot and the direct channel ---- */

static struct message *find_message(struct step *step, uint64_t sequence)
{
    struct message *message = NULL;
    const int rc = apply_find_target(step->records.chat, step->origin.channel, sequence, &message);
    records_fail(&step->records, rc == ERR_NOT_FOUND ? 0 : rc);
    return message;
}

static enum command_outcome find_bot(struct step *step, uint64_t floor)
{
    const struct interaction *interaction = &step->interaction;
    if (interaction->command.size > 0) {
        step->bot_id = records_find_command(&step->records, interaction->command);
        return step->bot_id.size > 0 ? COMMAND_OK : COMMAND_COMMAND_NOT_FOUND;
    }
    step->bot_id = interaction->bot_id;
    if (interaction->sequence == 0) {
        return COMMAND_OK;
    }
    step->original =
        interaction->sequence >= floor ? find_message(step, interaction->sequence) : NULL;
    if (step->original == NULL || step->original->kind != MESSAGE_PLAIN) {
        return COMMAND_TARGET_NOT_FOUND;
    }
    if (interaction->type != INTERACTION_MESSAGE_SHORTCUT) {
        step->bot_id = message_author_id(step->original);
    }
    return COMMAND_OK;
}

static void find_direct(struct step *step)
{
    const struct bytes user_id = step->interaction.user_id;
    const bool is_first = bytes_compare(user_id, step->bot_id) < 0;
    buf_reset(&step->people);
    account_list_add(&step->people, is_first ? user_id : step->bot_id);
    account_list_add(&step->people, is_first ? step->bot_id : user_id);
    records_fail(&step->records, buf_failed(&step->people) ? ERR_NOMEM : 0);
    const struct bytes id =
        records_get(&step->records, conversation_key_of_direct(buf_bytes(&step->people)));
    if (id.size != PRIVATE_ID_BYTES) {
        return;
    }
    struct private_id memory;
    struct overlay_channel *channel = NULL;
    const int rc =
        apply_find_live_channel(step->records.chat, conversation_mark_id(id, &memory), &channel);
    records_fail(&step->records, rc == ERR_NOT_FOUND ? ERR_CORRUPT : rc);
    if (rc == 0) {
        step->direct = channel;
        channel->pins++;
    }
}

/* A repeat succeeds also when the bot has removed the button in response to the first. */
static bool find_repeated(struct step *step, uint64_t *sequence)
{
    struct chat *chat = step->records.chat;
    const struct interaction *interaction = &step->interaction;
    if (step->direct == NULL || interaction->client_message_id.size == 0) {
        return false;
    }
    struct client_id_digest digest;
    uint64_t found = 0;
    client_id_digest(&chat->applier.working.secret, interaction->client_message_id,
                     interaction->user_id, &digest);
    const int rc = apply_find_repeated(chat, step->direct, &digest,
                                       apply_time_in(step->direct, step->command), &found);
    records_fail(&step->records, rc == ERR_NOT_FOUND ? 0 : rc);
    if (rc == 0) {
        *sequence = found;
        chat_count(&chat->dedupe_hits);
    }
    return rc == 0;
}

/* ---- checks ---- */

/* A layout may repeat an action id. The derived button is then "button-N=ID" (blocks/buttons.c). */
static const char *id_in_layout(const char *id)
{
    static const char prefix[] = "button-";
    const char *number = strncmp(id, prefix, strlen(prefix)) == 0 ? id + strlen(prefix) : "";
    const char *sign = number + strspn(number, "0123456789");
    return sign[0] == '=' && sign[1] != '\0' ? sign + 1 : id;
}

static enum command_outcome find_button(struct step *step)
{
    if (step->original->is_deleted) {
        return COMMAND_TARGET_NOT_FOUND;
    }
    const struct bytes edits = records_get(
        &step->records, RECORD_KEY(edit_list_record, step->origin.life, step->original->sequence));
    if (edits.size >= sizeof(uint64_t)) {
        step->edit = find_message(
            step, load_u64((const uint8_t *)edits.data + edits.size - sizeof(uint64_t)));
        records_fail(&step->records, step->edit == NULL ? ERR_CORRUPT : 0);
    }
    struct message_extras extras;
    (void)message_extras_decode(message_extras(step->edit != NULL ? step->edit : step->original),
                                &extras);
    /* An update that has crossed the call does not refuse it: a poll has one after each vote. */
    if (step->interaction.type == INTERACTION_ELEMENT) {
        const uint64_t latest = step->edit != NULL ? step->edit->sequence : 0;
        return extras.layout != NULL && step->interaction.edit_sequence <= latest
                   ? COMMAND_OK
                   : COMMAND_ELEMENT_NOT_FOUND;
    }
    for (size_t i = 0; i < extras.button_count; i++) {
        if (bytes_equal(bytes_of_text(extras.buttons[i].action_id), step->interaction.action_id)) {
            step->button = extras.buttons[i];
            if (extras.layout != NULL) {
                step->interaction.action_id = bytes_of_text(id_in_layout(step->button.action_id));
            }
            return COMMAND_OK;
        }
    }
    return COMMAND_BUTTON_NOT_FOUND;
}

/* True for a private answer about a channel that the person has lost since. The app would take a
 * press as coming from there. */
static bool is_about_lost_channel(struct step *step)
{
    struct chat *chat = step->records.chat;
    struct message_extras extras;
    if (chat->applier.working.command_format < COMMAND_SAFE_FORMAT ||
        step->origin.channel != step->direct ||
        !message_extras_decode(message_extras(step->original), &extras) ||
        extras.about_channel_id == NULL) {
        return false;
    }
    const struct bytes id = bytes_of_text(extras.about_channel_id);
    struct private_id memory;
    struct attended about;
    const bool is_private =
        conversation_may_be_private(id) &&
        joins_open_kept_channel(&step->records, conversation_mark_id(id, &memory), &about);
    if (!is_private && !joins_open_kept_channel(&step->records, id, &about)) {
        return false;
    }
    const struct command place = {.reach = (uint8_t)step->interaction.reach};
    const bool reads_all = claims_allow_in_private(&place, false, 0, CHANNEL_READ);
    const bool is_lost = !reads_all && !items_may_read(&about, step->interaction.user_id);
    about.channel->pins--;
    return is_lost;
}

static enum command_outcome check_in_channel(struct step *step)
{
    const struct interaction *interaction = &step->interaction;
    enum command_outcome outcome = COMMAND_OK;
    records_fail(&step->records,
                 apply_refuse_archived(step->records.chat, step->origin.channel, &outcome));
    if (outcome != COMMAND_OK) {
        return outcome;
    }
    if (step->original != NULL && interaction->type != INTERACTION_MESSAGE_SHORTCUT) {
        return is_about_lost_channel(step) ? COMMAND_TARGET_NOT_FOUND : find_button(step);
    }
    if (!guests_may_command(&step->origin, interaction->user_id, step->bot_id)) {
        return COMMAND_BOT_NOT_IN_CHANNEL;
    }
    const bool is_gone =
        step->original != NULL && (step->original->is_deleted || message_is_aside(step->original));
    return is_gone || interaction->thread_sequence > step->origin.last_sequence
               ? COMMAND_TARGET_NOT_FOUND
               : COMMAND_OK;
}

static enum command_outcome check(struct step *step)
{
    enum command_outcome outcome =
        step->origin.channel != NULL ? check_in_channel(step) : COMMAND_OK;
    if (outcome == COMMAND_OK) {
        outcome = features_check_interaction(&step->records, &step->interaction);
    }
    struct account bot;
    if (outcome == COMMAND_OK &&
        (!records_get_account(&step->records, step->bot_id, &bot) ||
         (bot.flags & (ACCOUNT_IS_BOT | ACCOUNT_IS_DISABLED)) != ACCOUNT_IS_BOT ||
         bytes_equal(step->bot_id, step->interaction.user_id))) {
        outcome = COMMAND_BOT_UNAVAILABLE;
    }
    if (outcome == COMMAND_OK && step->hooks != NULL && step->hooks->check != NULL) {
        outcome = step->hooks->check(&step->records, step->hooks->context);
    }
    return outcome;
}

/* ---- the message ---- */

static const char *take_text(struct bytes *list)
{
    struct bytes text;
    return account_list_next(list, &text) ? text.data : "";
}

/* An interaction with a type has no text, so that no search finds it. */
static void write_content(const struct step *step, struct buf *text, struct buf *encoded)
{
    const struct interaction *given = &step->interaction;
    const bool is_press = step->button.label != NULL;
    struct buf texts = {0};
    account_list_add(&texts, given->command);
    account_list_add(&texts, given->text);
    account_list_add(&texts, given->action_id);
    account_list_add(&texts, is_press ? bytes_of_text(step->button.value) : given->value);
    account_list_add(&texts, given->channel_id);
    account_list_add(&texts, given->details.size > 0 ? given->details : bytes_of_text("{}"));
    if (buf_failed(&texts)) {
        encoded->failed = true;
        buf_finish(&texts);
        return;
    }
    struct message_extras extras = {.has_interaction = true,
                                    .thread_sequence = given->thread_sequence};
    struct message_interaction *stored = &extras.interaction;
    struct bytes list = buf_bytes(&texts);
    stored->command = take_text(&list);
    stored->text = take_text(&list);
    stored->action_id = take_text(&list);
    stored->value = take_text(&list);
    stored->channel_id = take_text(&list);
    stored->details = take_text(&list);
    stored->sequence = given->sequence;
    stored->type = interaction_type_name((enum interaction_type)given->type);
    message_extras_encode(&extras, encoded);
    if (is_press) {
        buf_printf(text, "Pressed \"%s\"", step->button.label);
    } else if (stored->type == NULL) {
        buf_printf(text, "/%s%s%s", stored->command, given->text.size > 0 ? " " : "", stored->text);
    }
    buf_finish(&texts);
}

static void note_channels(struct step *step, const struct attended *direct)
{
    const struct interaction *interaction = &step->interaction;
    struct message_extras extras;
    extras_allow_answers(direct, interaction->user_id, interaction->channel_id);
    /* The person sees a private answer, and presses its buttons, in the channel that it is about.
     */
    if (step->original != NULL && step->origin.channel == direct->channel &&
        message_extras_decode(message_extras(step->original), &extras) &&
        extras.about_channel_id != NULL) {
        extras_allow_answers(direct, interaction->user_id, bytes_of_text(extras.about_channel_id));
    }
}

static void send_message(struct step *step, bool is_new, struct command_result *out)
{
    struct record_access *records = &step->records;
    const struct attended direct = attended_of(records, step->direct);
    out->sequence = features_limit_openings(&direct, &step->interaction);
    if (out->sequence != 0) {
        out->deduplicated = true;
        return;
    }
    if (step->hooks != NULL) {
        step->hooks->note(&direct, step->hooks->context);
    }
    if (step->origin.channel != NULL) {
        note_channels(step, &direct);
    } else {
        step->interaction.channel_id = conversation_plain_id(direct.stored_id);
    }
    struct buf text = {0};
    struct buf extras = {0};
    struct buf mentions = {0};
    write_content(step, &text, &extras);
    mention_list_add(&mentions, &(struct mention_entry){.is_decided = true});
    records_fail(records,
                 buf_failed(&text) || buf_failed(&extras) || buf_failed(&mentions) ? ERR_NOMEM : 0);
    if (is_new) {
        extras_hide_channel(&direct, step->interaction.user_id);
    }
    const struct command message = {
        .kind = COMMAND_SEND_MESSAGE,
        .timestamp_ms = step->command->timestamp_ms,
        .author_id = step->interaction.user_id,
        .client_message_id = step->interaction.client_message_id,
        .is_id_of_author = true,
        .payload = buf_bytes(&text),
        .mentions = buf_bytes(&mentions),
        .extras = buf_bytes(&extras),
        .guard = step->command->guard,
    };
    if (records->rc == 0) {
        records_fail(records, apply_send_to(records->chat, step->direct, &message, out));
    }
    buf_finish(&mentions);
    buf_finish(&extras);
    buf_finish(&text);
}

static void open_and_send(struct step *step, struct command_result *out)
{
    struct chat *chat = step->records.chat;
    const struct command creation = {
        .kind = COMMAND_CREATE_PRIVATE,
        .timestamp_ms = step->command->timestamp_ms,
        .channel_id = step->interaction.new_id,
        .payload = buf_bytes(&step->people),
        .flags = CONVERSATION_IS_DIRECT,
        .has_retention = step->command->has_retention,
        .retention = step->command->retention,
        .guard = step->command->guard,
    };
    struct command_result opened = {.kind = creation.kind};
    const bool had_conversations = atomic_load(&chat->has_conversations);
    const uint64_t count = chat->applier.working.channel_count;
    records_fail(&step->records, apply_create_private(chat, apply_index(chat), &creation, &opened));
    if (chat->applier.working.channel_count == count) {
        out->outcome = COMMAND_REFUSED; /* the random id is taken */
        return;
    }
    struct overlay_channel *channel = step->direct =
        overlay_find_number(&chat->overlay, apply_index(chat));
    CHECK(channel != NULL);
    channel->pins++;
    send_message(step, true, out);
    out->created = true;
    if (step->records.rc != 0) {
        channel->pins--;
        step->direct = NULL;
        apply_take_back_channel(chat, channel);
        atomic_store(&chat->has_conversations, had_conversations);
    }
}

static void interact(struct step *step, uint64_t floor, struct command_result *out)
{
    const bool is_shut_out = step->origin.channel != NULL &&
                             !conversation_is_marked(step->origin.stored_id) &&
                             items_is_shut_out(&step->origin, step->interaction.user_id);
    out->outcome = is_shut_out ? COMMAND_CHANNEL_NOT_FOUND : find_bot(step, floor);
    if (out->outcome != COMMAND_OK) {
        return;
    }
    find_direct(step);
    out->deduplicated = find_repeated(step, &out->sequence);
    if (out->deduplicated) {
        return;
    }
    out->outcome = check(step);
    if (out->outcome != COMMAND_OK || step->records.rc != 0) {
        return;
    }
    if (step->direct != NULL) {
        send_message(step, false, out);
    } else {
        open_and_send(step, out);
    }
}

static bool is_sender(const struct command *command, struct bytes user_id)
{
    uint8_t subject[ACCOUNT_KEY_BYTES];
    account_subject_key(user_id, subject);
    return memcmp(subject, command->guard.subject, sizeof(subject)) == 0;
}

int apply_interaction_with(struct chat *chat, const struct command *command,
                           const struct interaction *interaction,
                           const struct interaction_hooks *hooks, struct command_result *out)
{
    struct step step = {.records = {.chat = chat, .now_ms = (uint64_t)command->timestamp_ms},
                        .command = command,
                        .interaction = *interaction,
                        .hooks = hooks};
    if (!is_sender(command, interaction->user_id)) {
        out->outcome = COMMAND_REFUSED;
        return 0;
    }
    struct channel_access access = {0};
    if (interaction->channel_id.size > 0) {
        const struct command place = {.channel_id = interaction->channel_id,
                                      .reach = (uint8_t)interaction->reach};
        const int rc = apply_find_access(
            chat, command->guard.subject, &place,
            interaction->command.size > 0 ? CHANNEL_WRITE : CHANNEL_READ, &access, &out->outcome);
        if (access.channel == NULL) {
            return rc;
        }
        access.channel->pins++;
        step.origin = attended_of(&step.records, access.channel);
    }
    interact(&step, access.floor, out);
    if (step.direct != NULL) {
        if (out->outcome == COMMAND_OK) {
            apply_answer_channel(chat, &(struct channel_access){.channel = step.direct}, out);
        }
        step.direct->pins--;
    }
    if (access.channel != NULL) {
        access.channel->pins--;
    }
    message_unref(step.edit);
    message_unref(step.original);
    buf_finish(&step.people);
    return records_finish(&step.records);
}

int apply_interaction(struct chat *chat, const struct command *command, struct command_result *out)
{
    struct interaction interaction;
    if (interaction_of_command(command, &interaction) != 0) {
        out->outcome = COMMAND_REFUSED;
        return 0;
    }
    return apply_interaction_with(chat, command, &interaction, NULL, out);
}
