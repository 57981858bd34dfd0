/* Removes the sender_id and the mentions from commands that go without them. */
#include "driver/requests/senders.h"

#include "base/errors.h"
#include "chat/accounts/account_queries.h"
#include "chat/attention/mention_list.h"
#include "chat/channels/conversation_queries.h"
#include "chat/messages/records.h"
#include "driver/node_internal.h"

#include <string.h>

static struct bytes encoded_of(const struct node_request *request)
{
    return (struct bytes){request->command, request->command_size};
}

/* A store that cannot be read counts as a yes: apply decides in the end. */
static bool is_as_other(struct node *node, const struct command *message)
{
    if (!account_is_other(message->author_id, message->sender_id)) {
        return false;
    }
    struct buf memory = {0};
    struct account account;
    int rc = chat_find_account(node->chat, message->author_id, &memory, &account);
    buf_finish(&memory);
    return rc != ERR_NOT_FOUND;
}

/* Returns how many reactions the message's target has, as far as the log is applied. */
static size_t count_reactions(struct node *node, const struct command *message)
{
    struct channel_info channel;
    struct buf list = {0};
    if (chat_find_channel(node->chat, message->channel_id, &channel) == 0 ||
        chat_find_private(node->chat, message->channel_id, NULL, &channel) == 0) {
        const struct record_key key =
            RECORD_KEY(reaction_list_record, channel_info_life(&channel), message->target_sequence);
        (void)chat_get_value(node->chat, record_key_bytes(&key), &list);
    }
    size_t count = list.size / sizeof(uint64_t);
    buf_finish(&list);
    return count;
}

/* `*reactions` counts those that may be applied before this message, whatever their targets. */
static bool message_needs_sender(struct node *node, const struct command *message,
                                 size_t *reactions)
{
    if (message->has_reaction_share && message->message_kind == MESSAGE_REACTION &&
        count_reactions(node, message) + ++*reactions > COMMAND_REACTIONS_OPEN) {
        return true;
    }
    return is_as_other(node, message);
}

static bool needs_sender(struct node *node, const struct command *command, size_t *reactions)
{
    if (command->kind == COMMAND_SEND_MESSAGE) {
        return message_needs_sender(node, command, reactions);
    }
    struct command_messages messages = command_messages_of(command);
    struct command message;
    while (command_messages_next(&messages, &message)) {
        if (message_needs_sender(node, &message, reactions)) {
            return true;
        }
    }
    return false;
}

/* Without its entry, such a message is counted and replied to in the same way. */
static bool message_needs_mentions(const struct command *message)
{
    struct bytes list = message->mentions;
    struct mention_entry entry = {0};
    (void)mention_list_next(&list, &entry);
    return entry.is_decided &&
           (mention_list_names_anybody(message->mentions) ||
            (message->message_kind == MESSAGE_PLAIN && message->target_sequence != 0) ||
            (message->payload.size > 0 &&
             memchr(message->payload.data, '@', message->payload.size) != NULL));
}

static bool needs_attention(struct node *node, const struct command *command)
{
    struct channel_info channel;
    if (command->kind == COMMAND_CREATE_CHANNEL) {
        return chat_find_channel(node->chat, command->channel_id, &channel) != 0;
    }
    if (command->kind != COMMAND_SEND_MESSAGES) {
        return message_needs_mentions(command);
    }
    struct command_messages messages = command_messages_of(command);
    struct command message;
    while (command_messages_next(&messages, &message)) {
        if (message_needs_mentions(&message)) {
            return true;
        }
    }
    return false;
}

/* False unless the command has a head that it can go without. */
static bool decode_optional(const struct node_request *request, struct command *out)
{
    return command_has_sender(encoded_of(request)) &&
           command_decode(encoded_of(request), out) == 0 && out->thread == THREAD_NONE;
}

static bool decode_here(const struct node_request *request, struct command *out)
{
    return command_format(encoded_of(request)) >= MENTION_HERE_FORMAT &&
           command_decode(encoded_of(request), out) == 0 && mention_list_has_here(out->mentions);
}

/* Leaves the request as it is if memory runs out. */
static void drop_here(struct node *node, struct node_request *request, struct command *command)
{
    struct buf list = {0};
    mention_list_drop_here(command->mentions, &list);
    command->mentions = buf_bytes(&list);
    if (!buf_failed(&list)) {
        node_replace_command(node, request, command);
    }
    buf_finish(&list);
}

bool node_drop_early_here(struct node *node, struct node_request *request)
{
    struct command command;
    if (node_used_format(node) >= COMMAND_TEAM_FORMAT || !decode_here(request, &command) ||
        node_may_use_team_format(node)) {
        return true;
    }
    drop_here(node, request, &command);
    return !decode_here(request, &command);
}

void node_drop_newest_part(struct node *node, struct node_request *request)
{
    struct command command;
    if (decode_here(request, &command)) {
        drop_here(node, request, &command);
        return;
    }
    if (!decode_optional(request, &command)) {
        return;
    }
    if (command.mentions.size > 0) {
        command.mentions = (struct bytes){0};
    } else {
        command.sender_id = (struct bytes){0};
    }
    node_replace_command(node, request, &command);
}

static void drop_needless_attention(struct node *node, struct node_request *request)
{
    struct command command;
    if (command_format(encoded_of(request)) >= COMMAND_ATTENTION_FORMAT &&
        node_used_format(node) < COMMAND_ATTENTION_FORMAT && decode_optional(request, &command) &&
        !(node_members_understand(node, COMMAND_ATTENTION_FORMAT) &&
          needs_attention(node, &command))) {
        node_drop_newest_part(node, request);
    }
}

void node_drop_needless_parts(struct node *node, struct node_request *request, raft_index index)
{
    drop_needless_attention(node, request);
    struct node_formats *formats = &node->formats;
    struct command command;
    if (!command_has_sender(encoded_of(request)) ||
        command_format(encoded_of(request)) != COMMAND_SENDER_FORMAT ||
        node_used_format(node) >= COMMAND_SENDER_FORMAT ||
        command_decode(encoded_of(request), &command) != 0) {
        return;
    }
    size_t reactions =
        node->applied_index < formats->unshared_index ? formats->unshared_reactions : 0;
    if (node_members_understand(node, COMMAND_SENDER_FORMAT) &&
        needs_sender(node, &command, &reactions)) {
        return;
    }
    if (command.has_reaction_share) {
        formats->unshared_reactions = reactions;
        formats->unshared_index = index;
    }
    node_drop_newest_part(node, request);
}
