/* Edits people's messages, with and without `erases_earlier`, and reacts to them. A rewrite leaves
 * no earlier text. No reader gets an edit or a reaction whose target is trimmed, and in the end the
 * store has none either. */
#include "chat/channels/channel_walk.h"
#include "chat/messages/masks.h"
#include "generators/generator.h"

#define TEAM_REWRITES_SEED_MIN 14000000000

struct model {
    uint64_t last_messages[TEAM_CHANNELS][TEAM_PEOPLE];
    size_t text_count;
    bool has_leftovers;
};

static bool generate(void *context, struct team_draft *draft)
{
    struct model *model = context;
    struct command *command = &draft->command;
    if (draft->person == TEAM_NONE || draft->channel == TEAM_NONE) {
        return false;
    }
    const uint64_t own = model->last_messages[draft->channel][draft->person];
    command->kind = COMMAND_SEND_MESSAGE;
    command->message_kind = sim_one_in(draft->sim, 5) ? MESSAGE_REACTION : MESSAGE_EDIT;
    command->target_sequence =
        own == 0 || sim_one_in(draft->sim, 5) ? team_recent_sequence(draft) : own;
    command->erases_earlier = command->message_kind == MESSAGE_EDIT && sim_one_in(draft->sim, 2);
    command->is_moderator = sim_one_in(draft->sim, 2);
    buf_printf(&draft->payload, "text %zu", model->text_count++);
    command->payload = buf_bytes(&draft->payload);
    return command->target_sequence != 0;
}

static void check_rewritten(void *context, const struct message *message)
{
    const struct team_entry *entry = context;
    const struct command *edit = &entry->command;
    const bool is_earlier_edit = message->kind == MESSAGE_EDIT &&
                                 message->target_sequence == edit->target_sequence &&
                                 message->sequence < entry->result.sequence;
    const bool is_right = message->sequence == edit->target_sequence
                              ? message->is_rewritten &&
                                    bytes_equal(message_payload(message), edit->payload) &&
                                    bytes_equal(message_author_id(message), edit->author_id)
                              : !is_earlier_edit || message->is_deleted;
    if (!is_right) {
        sim_violation(entry->sim, "entry %llu has rewritten message %llu wrongly",
                      (unsigned long long)entry->index, (unsigned long long)message->sequence);
    }
}

static int find_leftover(void *context, const struct message *message)
{
    const uint64_t *trimmed_sequence = context;
    return message_is_leftover(message, *trimmed_sequence) ? ERR_EXISTS : 0;
}

static bool stores_leftover(struct chat *chat, const struct channel_info *channel)
{
    uint64_t trimmed_sequence = channel->first_sequence - 1;
    struct walk_range range = {trimmed_sequence, channel->last_sequence};
    size_t budget = SIZE_MAX;
    const int rc = walk_messages(chat, channel, &range, &budget, find_leftover, &trimmed_sequence);
    CHECK(rc == 0 || rc == ERR_EXISTS);
    return rc == ERR_EXISTS;
}

static void check_hidden(const struct team_entry *entry, const struct channel_info *channel)
{
    const struct channel_key key = channel_kept_key_of(channel);
    struct message_page *page = NULL;
    CHECK(chat_read_oldest_page(entry->reference, &key, PAGE_MESSAGES_MAX, &page) == 0);
    for (size_t i = 0; i < page->count; i++) {
        if (message_is_leftover(page->messages[i], channel->first_sequence - 1)) {
            sim_violation(entry->sim, "after entry %llu, readers get the leftover %llu",
                          (unsigned long long)entry->index,
                          (unsigned long long)page->messages[i]->sequence);
        }
    }
    page_unref(page);
}

static void follow(void *context, const struct team_entry *entry)
{
    struct model *model = context;
    const struct command *command = &entry->command;
    const bool is_stored = command->kind == COMMAND_SEND_MESSAGE &&
                           entry->result.outcome == COMMAND_OK && !entry->result.deduplicated;
    if (is_stored && command->message_kind == MESSAGE_PLAIN && entry->author != TEAM_NONE) {
        model->last_messages[entry->channel][entry->author] = entry->result.sequence;
    }
    if (is_stored && command->erases_earlier) {
        struct team_entry copy = *entry;
        team_walk_messages(entry->reference, &entry->after->channels[entry->channel], 0,
                           check_rewritten, &copy);
    }
    model->has_leftovers = false;
    for (int i = 0; i < TEAM_CHANNELS; i++) {
        const struct channel_info *channel = &entry->after->channels[i];
        if (chat_command_format(entry->reference) >= COMMAND_EVIDENCE_FORMAT &&
            channel->first_sequence > 1 && stores_leftover(entry->reference, channel)) {
            model->has_leftovers = true;
            check_hidden(entry, channel);
        }
    }
}

static const char *find_open(const void *context, const struct team_state *state)
{
    const struct model *model = context;
    return model->has_leftovers ? "an edit or a reaction of a trimmed message is stored" : NULL;
}

const struct generator rewrites_generator = {
    .weight = 8,
    .seed_min = TEAM_REWRITES_SEED_MIN,
    .model_bytes = sizeof(struct model),
    .knows_trash = true,
    .knows_policy = true,
    .knows_bots = true,
    .generate = generate,
    .follow = follow,
    .find_open = find_open,
};
