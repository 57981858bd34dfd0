/* Applies sends. Each takes effect completely or, on error, not at all. */
#include "chat/messages/apply_send.h"

#include "base/errors.h"
#include "chat/apps/apply_extras.h"
#include "chat/attention/apply_attention.h"
#include "chat/attention/mention_list.h"
#include "chat/channels/apply_access.h"
#include "chat/end_users/apply_end_users.h"
#include "chat/files/apply_files.h"
#include "chat/link_previews/apply_cards.h"
#include "chat/messages/apply_kinds.h"
#include "chat/messages/apply_message.h"
#include "chat/messages/apply_rewrite.h"
#include "chat/metadata/apply_metadata.h"
#include "chat/policy/apply_rules.h"
#include "chat/streams/apply_log.h"
#include "store/message_extras.h"

#include <stdlib.h>

static void digest_client_id(const struct chat *chat, const struct command *command,
                             struct client_id_digest *out)
{
    if (command->client_message_id.size > 0) {
        client_id_digest(&chat->applier.working.secret, command->client_message_id,
                         command->is_id_of_author ? command->author_id : (struct bytes){0}, out);
    }
}

/* Adds the message's link previews and metadata to its extras, which become a view of `memory`. */
static int attach_options(struct command *message, struct buf *memory,
                          enum command_outcome *outcome)
{
    if (message->link_previews.size == 0 && message->metadata.size == 0) {
        return 0;
    }
    buf_append(memory, message->extras.data, message->extras.size);
    message_extras_add_options(memory, message->link_previews, message->metadata);
    if (buf_failed(memory)) {
        return ERR_NOMEM;
    }
    if (message_extras_are_valid(buf_bytes(memory))) {
        message->extras = buf_bytes(memory);
    } else {
        *outcome = COMMAND_REFUSED;
    }
    return 0;
}

/* Appends a message that has passed the checks of its kind. `target` may be NULL. Without
 * `client_id` it is a trial, which only prepares the records. */
static int append_checked(struct chat *chat, struct overlay_channel *channel,
                          const uint8_t sender[ACCOUNT_KEY_BYTES], const struct command *command,
                          const struct message *target, const struct client_id_digest *client_id,
                          enum command_outcome *outcome)
{
    struct command placed;
    struct buf mentions = {0};
    struct buf files = {0};
    struct buf extras = {0};
    struct buf with_options = {0};
    int rc = 0;
    if (target != NULL || command->extras.size > 0 || command->metadata.size > 0 ||
        command->link_previews.size > 0 || mention_list_names_anybody(command->mentions)) {
        placed = *command;
        command = &placed;
        rc = streams_note_message(chat, channel, &placed, target, &extras, outcome);
        if (rc == 0 && (target != NULL || mention_list_names_anybody(placed.mentions))) {
            rc = attention_note_message(chat, channel, &placed, target, &mentions, outcome);
        }
        if (rc == 0 && *outcome == COMMAND_OK) {
            rc = attach_options(&placed, &with_options, outcome);
        }
    }
    if (rc == 0 && *outcome == COMMAND_OK && command->file_ids.size > 0) {
        rc = apply_attach_files(chat, channel, sender, command, &files, outcome);
    }
    if (rc == 0 && *outcome == COMMAND_OK && command->erases_earlier && target != NULL) {
        rc = apply_prepare_rewrite(chat, channel, command, target, outcome);
    }
    if (rc == 0 && *outcome == COMMAND_OK && client_id != NULL) {
        rc = apply_append_message(chat, channel, command, buf_bytes(&files), client_id,
                                  apply_time_in(channel, command));
    }
    buf_finish(&mentions);
    buf_finish(&files);
    buf_finish(&extras);
    buf_finish(&with_options);
    return rc;
}

/* The same in a channel with a policy. */
static int append_if_allowed(struct chat *chat, struct overlay_channel *channel,
                             const uint8_t sender[ACCOUNT_KEY_BYTES], const struct command *command,
                             const struct message *target, const struct client_id_digest *client_id,
                             enum command_outcome *outcome)
{
    struct command allowed = *command;
    struct buf mentions = {0};
    int rc = policy_check_message(chat, channel, sender, &allowed, target, &mentions, outcome);
    if (rc == 0 && *outcome == COMMAND_OK) {
        rc = append_checked(chat, channel, sender, &allowed, target, client_id, outcome);
    }
    buf_finish(&mentions);
    return rc;
}

/* Refuses an account's edit or deletion of what its id had written before the account existed. An
 * imported message has the time of its source, so that says nothing. */
static int refuse_inherited(struct chat *chat, const struct overlay_channel *channel,
                            const uint8_t sender[ACCOUNT_KEY_BYTES], const struct command *command,
                            const struct message *target, enum command_outcome *outcome)
{
    uint8_t author[ACCOUNT_KEY_BYTES];
    account_subject_key(command->author_id, author);
    if (apply_may_moderate(command) || memcmp(author, sender, sizeof(author)) != 0) {
        return 0;
    }
    struct record_access records = {.chat = chat};
    const struct account_origin origin = records_get_origin(&records, author);
    const bool is_inherited = message_is_imported(target)
                                  ? origin.is_imported == 0
                                  : account_is_later(&origin, (uint64_t)target->timestamp_ms,
                                                     (uint64_t)command->timestamp_ms);
    if (is_inherited && apply_life_of(channel) < origin.index) {
        *outcome = COMMAND_NOT_AUTHOR;
    }
    return records_finish(&records);
}

/* Sets `out` to the sequence. Nothing is stored unless `*outcome` is COMMAND_OK. */
static int store_complete(struct chat *chat, struct overlay_channel *channel,
                          const uint8_t sender[ACCOUNT_KEY_BYTES], const struct command *command,
                          const struct client_id_digest *client_id, struct command_item *out,
                          enum command_outcome *outcome)
{
    uint64_t repeated = 0;
    struct message *target = NULL;
    *outcome = COMMAND_OK;
    int rc = command->message_kind != MESSAGE_DELETE || command->payload.size > 0
                 ? apply_refuse_archived(chat, channel, outcome)
                 : 0;
    if (rc == 0 && *outcome == COMMAND_OK) {
        rc = apply_prepare_kind(chat, channel, command, outcome, &repeated, &target);
    }
    if (target != NULL && rc == 0 && *outcome == COMMAND_OK && claims_cover_moderating(command)) {
        rc = refuse_inherited(chat, channel, sender, command, target, outcome);
    }
    if ((command->extras.size > 0 || (target != NULL && target->extras_size > 0)) && rc == 0 &&
        *outcome == COMMAND_OK && repeated == 0) {
        rc = apply_check_extras(chat, channel, sender, command, target, outcome);
    }
    if (rc == 0 && *outcome == COMMAND_OK && repeated == 0) {
        rc = channel->rules == 0
                 ? append_checked(chat, channel, sender, command, target, client_id, outcome)
                 : append_if_allowed(chat, channel, sender, command, target, client_id, outcome);
    }
    message_unref(target);
    *out = (struct command_item){repeated != 0 ? repeated : channel->state.last_sequence,
                                 .deduplicated = repeated != 0};
    return rc;
}

/* The same for any message. A repeat gets the earlier sequence, and an edit first gets the metadata
 * and the link previews that it keeps. */
static int store_message(struct chat *chat, struct overlay_channel *channel,
                         const uint8_t sender[ACCOUNT_KEY_BYTES], const struct command *command,
                         const struct client_id_digest *client_id, struct command_item *out,
                         enum command_outcome *outcome)
{
    int64_t now_ms = apply_time_in(channel, command);
    out->deduplicated = false;
    if (command->client_message_id.size > 0) {
        int rc = apply_find_repeated(chat, channel, client_id, now_ms, &out->sequence);
        if (rc == 0) {
            out->deduplicated = true;
            chat_count(&chat->dedupe_hits);
            return 0;
        }
        if (rc != ERR_NOT_FOUND) {
            return rc;
        }
    }
    if (command->message_kind != MESSAGE_EDIT && command->link_previews.size == 0) {
        return store_complete(chat, channel, sender, command, client_id, out, outcome);
    }
    struct command complete = *command;
    SCOPED(buf) metadata = {}, cards = {};
    *outcome = COMMAND_OK;
    int rc = apply_resolve_cards(chat, channel, &complete, &cards, outcome);
    if (rc == 0 && command->message_kind == MESSAGE_EDIT) {
        rc = apply_inherit_metadata(chat, channel, &complete, &metadata);
    }
    return rc == 0 && *outcome == COMMAND_OK
               ? store_complete(chat, channel, sender, &complete, client_id, out, outcome)
               : rc;
}

/* An end user's direct channel with a bot is only for their presses of its buttons, and it outlasts
 * the channel that they shared. */
static int refuse_end_user(struct chat *chat, const struct command *message,
                           struct channel_access *access, enum command_outcome *outcome)
{
    struct record_access records = {.chat = chat};
    access->channel->pins++;
    const struct conversation conversation =
        records_get_conversation(&records, apply_life_of(access->channel));
    if ((conversation.flags & CONVERSATION_IS_DIRECT) != 0 &&
        records_is_end_user(&records, message->author_id)) {
        *outcome = COMMAND_IS_END_USER;
    }
    access->channel->pins--;
    if (records.rc != 0 || *outcome == COMMAND_IS_END_USER) {
        access->channel = NULL;
    }
    return records_finish(&records);
}

/* As apply_find_access(). Sets `*may_moderate` in a private channel, unless it is NULL. */
static int find_channel(struct chat *chat, const uint8_t sender[ACCOUNT_KEY_BYTES],
                        const struct command *message, struct channel_access *out,
                        bool *may_moderate, enum command_outcome *outcome)
{
    int rc = apply_find_access(chat, sender, message, CHANNEL_WRITE, out, outcome);
    if (out->channel != NULL && out->facts.is_private && end_user_is_id(message->author_id)) {
        rc = refuse_end_user(chat, message, out, outcome);
    }
    if (out->channel == NULL || !out->facts.is_private || may_moderate == NULL) {
        return rc;
    }
    struct record_access records = {.chat = chat};
    *may_moderate = records_check_access(&records, out, CHANNEL_MODERATE) == COMMAND_OK;
    out->channel = records.rc == 0 ? out->channel : NULL;
    return records_finish(&records);
}

/* In a private channel `moderate` does not count, and what a member cannot see is no target. */
static void confine(struct command *message, bool may_moderate, uint64_t floor)
{
    message->is_moderator = may_moderate;
    if (message->target_sequence != 0 && message->target_sequence < floor) {
        message->target_sequence = UINT64_MAX;
    }
}

int apply_send_to(struct chat *chat, struct overlay_channel *channel, const struct command *command,
                  struct command_result *out)
{
    struct command_item item;
    struct client_id_digest client_id;
    digest_client_id(chat, command, &client_id);
    if (command->client_message_id.size > 0) {
        apply_expect_client_id(chat, channel, &client_id);
    }
    channel->pins++;
    int rc = store_message(chat, channel, command->guard.subject, command, &client_id, &item,
                           &out->outcome);
    channel->pins--;
    if (rc == 0 && out->outcome == COMMAND_OK) {
        out->sequence = item.sequence;
        out->deduplicated = item.deduplicated;
    }
    return rc;
}

int apply_force_edit(struct chat *chat, struct overlay_channel *channel, const struct command *edit,
                     enum command_outcome *outcome)
{
    const struct client_id_digest no_client_id = {0};
    struct message *target = NULL;
    uint64_t repeated;
    struct command complete = *edit;
    SCOPED(buf) metadata = {};
    int rc = apply_inherit_metadata(chat, channel, &complete, &metadata);
    if (rc == 0) {
        rc = apply_prepare_kind(chat, channel, &complete, outcome, &repeated, &target);
    }
    if (rc == 0 && *outcome == COMMAND_OK) {
        rc = append_checked(chat, channel, edit->guard.subject, &complete, target, &no_client_id,
                            outcome);
    }
    message_unref(target);
    return rc;
}

int apply_send_message(struct chat *chat, const struct command *command, struct command_result *out)
{
    struct channel_access access;
    struct command confined;
    bool may_moderate = false;
    int rc = find_channel(chat, command->guard.subject, command, &access,
                          claims_cover_moderating(command) ? &may_moderate : NULL, &out->outcome);
    struct overlay_channel *channel = access.channel;
    if (channel == NULL) {
        return rc;
    }
    if (access.facts.is_private &&
        (command->target_sequence != 0 || command->is_moderator != may_moderate)) {
        confined = *command;
        confine(&confined, may_moderate, access.floor);
        command = &confined;
    }
    return apply_send_to(chat, channel, command, out);
}

int apply_try_message(struct chat *chat, const struct command *command,
                      struct overlay_channel **out, enum command_outcome *outcome)
{
    struct channel_access access;
    struct command_item item;
    struct command tried = *command;
    int rc = find_channel(chat, command->guard.subject, command, &access, NULL, outcome);
    if (access.channel == NULL) {
        return rc;
    }
    tried.client_message_id = tried.file_ids = (struct bytes){0};
    confine(&tried, false, access.floor);
    access.channel->pins++;
    rc = store_message(chat, access.channel, command->guard.subject, &tried, NULL, &item, outcome);
    access.channel->pins--;
    *out = access.channel;
    return rc;
}

/* ---- SEND_MESSAGES: the channels first, since all messages are stored or none ---- */

static int reserve_items(struct applier *applier)
{
    if (applier->items == NULL) {
        applier->items = malloc(COMMAND_MESSAGES_MAX * sizeof(*applier->items));
    }
    if (applier->results == NULL) {
        applier->results = malloc(COMMAND_MESSAGES_MAX * COMMAND_ITEM_BYTES);
    }
    return applier->items == NULL || applier->results == NULL ? ERR_NOMEM : 0;
}

/* Finds and pins the channel of each message. `count` is the number of those that were. */
static int find_item_channels(struct chat *chat, const struct command *command,
                              struct command_result *out, size_t *count)
{
    struct batch_item *items = chat->applier.items;
    struct command_messages messages = command_messages_of(command);
    struct command message;
    struct channel_access access = {0};
    struct bytes found_id = {0};
    uint8_t found_with = 0;
    bool may_moderate = false;
    *count = 0;
    while (command_messages_next(&messages, &message)) {
        /* Most batches are of one channel. */
        int rc = 0;
        if (!bytes_equal(message.channel_id, found_id) || message.reach != found_with) {
            rc = find_channel(chat, command->guard.subject, &message, &access, &may_moderate,
                              &out->outcome);
            found_id = message.channel_id;
            found_with = message.reach;
        }
        struct overlay_channel *channel = access.channel;
        if (channel == NULL) {
            out->item = (uint32_t)*count;
            return rc;
        }
        channel->pins++;
        struct batch_item *item = &items[(*count)++];
        item->channel = channel;
        item->is_private = access.facts.is_private;
        item->is_owner = may_moderate;
        item->floor = access.floor;
        /* The look-ups that follow do not wait for the memory one after the other. */
        digest_client_id(chat, &message, &item->client_id);
        if (message.client_message_id.size > 0) {
            apply_expect_client_id(chat, channel, &item->client_id);
        }
    }
    return 0;
}

/* Takes back what the first `count` messages have stored. */
static void take_items_back(struct chat *chat, size_t count)
{
    while (count > 0) {
        const struct batch_item *item = &chat->applier.items[--count];
        if (item->is_stored) {
            apply_take_back_message(chat, item->channel);
        }
        if (item->has_before) {
            item->channel->state = item->before;
        }
    }
}

/* Stores the first `count` messages. */
static int store_items(struct chat *chat, const struct command *command, size_t count,
                       struct command_result *out)
{
    struct applier *applier = &chat->applier;
    struct command_messages messages = command_messages_of(command);
    struct command message;
    bool has_duplicates = false;
    const uint64_t message_count = applier->working.message_count;
    const uint64_t content_hash = applier->working.content_hash;
    for (size_t i = 0; i < count && command_messages_next(&messages, &message); i++) {
        struct batch_item *item = &applier->items[i];
        struct command_item result;
        item->has_before = i == 0 || item->channel != item[-1].channel;
        if (item->has_before) {
            item->before = item->channel->state;
        }
        if (item->is_private) {
            confine(&message, item->is_owner, item->floor);
        }
        int rc = store_message(chat, item->channel, command->guard.subject, &message,
                               &item->client_id, &result, &out->outcome);
        if (rc != 0 || out->outcome != COMMAND_OK) {
            take_items_back(chat, i);
            applier->working.message_count = message_count;
            applier->working.content_hash = content_hash;
            out->item = (uint32_t)i;
            return rc;
        }
        item->is_stored = !result.deduplicated;
        has_duplicates |= result.deduplicated;
        command_item_write(result, &applier->results[i * COMMAND_ITEM_BYTES]);
    }
    out->deduplicated = has_duplicates;
    out->items = (struct bytes){applier->results, count * COMMAND_ITEM_BYTES};
    return 0;
}

int apply_send_messages(struct chat *chat, const struct command *command,
                        struct command_result *out)
{
    size_t count;
    int rc = reserve_items(&chat->applier);
    if (rc != 0) {
        return rc;
    }
    rc = find_item_channels(chat, command, out, &count);
    if (rc == 0 && out->outcome == COMMAND_OK) {
        rc = store_items(chat, command, count, out);
    }
    for (size_t i = 0; i < count; i++) {
        chat->applier.items[i].channel->pins--;
    }
    return rc;
}
