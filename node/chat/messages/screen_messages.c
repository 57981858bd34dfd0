/* The log screen's rules for the messages of private channels. */
#include "base/errors.h"
#include "chat/channels/conversation_queries.h"
#include "chat/policy/policy.h"
#include "chat/records/record_queries.h"
#include "chat/records/screening.h"

static bool is_change(const struct command *message)
{
    return message->message_kind == MESSAGE_EDIT || message->message_kind == MESSAGE_DELETE;
}

static bool has_own_target(struct log_screen *screen, const struct command *message)
{
    struct channel_info channel;
    struct message_page *page = NULL;
    int rc = chat_find_private(screen->chat, message->channel_id, NULL, &channel);
    if (rc == 0) {
        const struct channel_key key = channel_whole_key_of(&channel);
        rc = chat_read_page(screen->chat, &key, message->target_sequence - 1, 1, &page);
    }
    if (rc != 0) {
        return rc != ERR_TRIMMED && screen_is_found(screen, rc);
    }
    const bool is_own = page->count > 0 && !page->messages[0]->is_from_hook &&
                        bytes_equal(message_author_id(page->messages[0]), message->author_id);
    page_unref(page);
    return is_own;
}

/* A damaged key that names the sender proves the membership; a gap does not. REACH_ACCESS stands in
 * for it, but only for what every member may do. */
static bool admit(struct log_screen *screen, const uint8_t *sender, struct command *message)
{
    const uint64_t life = screen_find_private(screen, message->channel_id);
    const struct record_key member = RECORD_KEY(member_record, life, sender);
    struct conversation settings = {0};
    if (!screen_has_key(&screen->lost, member) || screen_has_key(&screen->revoked, member) ||
        (message->reach & (REACH_PRIVATE | REACH_NAMES_OTHER)) != REACH_PRIVATE) {
        return false;
    }
    (void)screen_is_found(screen,
                          CHAT_READ(screen->chat, NULL, &settings, conversation_record, life));
    const bool is_restricted =
        policy_is_post(message)
            ? (settings.rules & (RULE_POSTING | RULE_REPLYING | RULE_EVERYONE)) != 0
            : message->message_kind == MESSAGE_EDIT && (settings.rules & RULE_EVERYONE) != 0;
    if (is_restricted || (is_change(message) && !has_own_target(screen, message))) {
        return false;
    }
    message->reach |= REACH_ACCESS;
    return true;
}

/* Encodes the batch as the replacement. Returns true if a message was admitted. */
static bool admit_batch(struct log_screen *screen, const struct command *command)
{
    struct command_messages messages = command_messages_of(command);
    struct command_batch batch;
    bool is_admitted = false;
    command_batch_begin_from(&batch, command, &screen->replacement);
    for (struct command message; command_messages_next(&messages, &message);) {
        is_admitted |= admit(screen, command->guard.subject, &message);
        command_batch_add(&batch, &message);
    }
    command_batch_end(&batch, &command->guard);
    (void)command_stamp(screen->replacement.data, screen->replacement.size, command->timestamp_ms);
    return is_admitted;
}

void screen_message_entry(struct log_screen *screen, const struct command *command,
                          struct bytes *data)
{
    const bool is_batch = command->kind == COMMAND_SEND_MESSAGES;
    if ((!is_batch && command->kind != COMMAND_SEND_MESSAGE) || command->reach == 0 ||
        command_check(command, COMMAND_PAYLOAD_BYTES_MAX) != COMMAND_FINE) {
        return;
    }
    struct command message = *command;
    buf_reset(&screen->replacement);
    if (is_batch ? admit_batch(screen, command) : admit(screen, command->guard.subject, &message)) {
        if (!is_batch) {
            command_encode(&message, &screen->replacement);
        }
        screen->rc = buf_failed(&screen->replacement) ? ERR_NOMEM : screen->rc;
        *data = buf_bytes(&screen->replacement);
    }
}

static bool hide_if_moderated(struct log_screen *screen, const struct command *command,
                              struct bytes data, const struct command *message)
{
    const uint64_t life = screen_find_private(screen, message->channel_id);
    const struct record_key sender = RECORD_KEY(member_record, life, command->guard.subject);
    if (life == 0 || !is_change(message)) {
        return false;
    }
    const bool is_doubtful =
        has_own_target(screen, message)
            ? message->message_kind == MESSAGE_DELETE && !screen_has_key(&screen->lost, sender) &&
                  !screen_has_record(screen, sender) && screen_may_be_lost(screen, sender)
            : screen_may_have_owned(screen, command, life);
    if (is_doubtful) {
        screen_trash_later(screen, data, message->channel_id);
    }
    return is_doubtful;
}

bool screen_message_refusal(struct log_screen *screen, const struct command *command,
                            struct bytes data, enum command_outcome outcome)
{
    if (outcome != COMMAND_NOT_AUTHOR && outcome != COMMAND_FORBIDDEN &&
        outcome != COMMAND_CHANNEL_NOT_FOUND) {
        return false;
    }
    if (command->kind != COMMAND_SEND_MESSAGES) {
        return command->kind == COMMAND_SEND_MESSAGE &&
               hide_if_moderated(screen, command, data, command);
    }
    struct command_messages messages = command_messages_of(command);
    bool is_hidden = false;
    for (struct command message; command_messages_next(&messages, &message);) {
        is_hidden |= hide_if_moderated(screen, command, data, &message);
    }
    return is_hidden;
}
