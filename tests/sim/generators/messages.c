/* Sends messages with mentions, replies, edits, deletions and reactions, and sends some again much
 * later. The model has what is promised about client ids: they are known for the channel's window,
 * and go with the channel. */
#include "chat/attention/mention_list.h"
#include "generators/generator.h"

#include <stdlib.h>

#define RECENT_IDS 16

/* A client id, and the message that was last stored with it. */
struct sent {
    int channel;
    raft_index index; /* 0: none was */
    uint64_t sequence;
    int64_t time_ms;
};

struct model {
    struct sent sent[TEAM_COMMANDS_MAX];
    size_t sent_count;
    raft_index limited[TEAM_CHANNELS]; /* the last entry that may have forgotten ids early */
};

static void add_mentions(struct team_draft *draft)
{
    struct buf ids = {0};
    struct mention_entry entry = {.is_decided = true, .is_everyone = sim_one_in(draft->sim, 8)};
    for (int i = 0; i < TEAM_PEOPLE; i++) {
        if (sim_one_in(draft->sim, 5)) {
            account_list_add(&ids, team_person_id(i));
            entry.count++;
        }
    }
    entry.is_here = entry.is_everyone && entry.count % 2 == 0;
    entry.ids = buf_bytes(&ids);
    mention_list_add(&draft->payload, &entry);
    draft->command.mentions = buf_bytes(&draft->payload);
    buf_finish(&ids);
}

/* The id is a number. A new one is for the draft's channel. */
static void add_client_id(struct model *model, struct team_draft *draft)
{
    const size_t count = model->sent_count;
    size_t number = count;
    if (count > 0 && sim_one_in(draft->sim, 3)) {
        number -= 1 + sim_below(draft->sim, count < RECENT_IDS ? count : RECENT_IDS);
    } else {
        model->sent[model->sent_count++].channel = draft->channel;
    }
    const int channel = model->sent[number].channel;
    buf_printf(&draft->value, "%zu", number);
    draft->command.client_message_id = buf_bytes(&draft->value);
    draft->command.channel_id = team_channel_id(channel);
    draft->command.reach = channel < TEAM_PUBLIC_CHANNELS ? 0 : REACH_PRIVATE;
}

static bool generate(void *model, struct team_draft *draft)
{
    static const uint8_t kinds[10] = {MESSAGE_EDIT, MESSAGE_DELETE, MESSAGE_REACTION};
    struct sim *sim = draft->sim;
    struct command *command = &draft->command;
    if (draft->person == TEAM_NONE || draft->channel == TEAM_NONE) {
        return false;
    }
    command->kind = COMMAND_SEND_MESSAGE;
    command->message_kind = kinds[sim_below(sim, sizeof(kinds))];
    command->payload = bytes_of_text(command->message_kind == MESSAGE_DELETE ? "" : "text");
    command->is_moderator = sim_one_in(sim, 2);
    if (command->message_kind != MESSAGE_PLAIN || sim_one_in(sim, 3)) {
        command->target_sequence = team_recent_sequence(draft);
    }
    if (command->message_kind == MESSAGE_PLAIN || command->message_kind == MESSAGE_EDIT) {
        add_mentions(draft);
    }
    if (command->message_kind != MESSAGE_PLAIN) {
        return command->target_sequence != 0;
    }
    command->thread = command->target_sequence != 0 ? (uint8_t)sim_below(sim, 3) : THREAD_NONE;
    add_client_id(model, draft);
    return true;
}

static void check_repetition(const struct model *model, const struct team_entry *entry,
                             const struct sent *sent, int64_t now_ms)
{
    const struct channel_info *channel = &entry->before->channels[entry->channel];
    const uint64_t window_ms = channel->retention.dedupe_window_ms;
    const bool may_be_known = sent->index > team_life(channel);
    const bool is_in_window = sent->index > model->limited[entry->channel] &&
                              (window_ms == 0 || now_ms - sent->time_ms < (int64_t)window_ms);
    const bool must_be_known =
        may_be_known && (sent->sequence >= channel->first_sequence || is_in_window);
    if (entry->result.deduplicated ? !may_be_known || entry->result.sequence != sent->sequence
                                   : must_be_known) {
        sim_violation(entry->sim, "entry %llu is %s, and its client id was stored by entry %llu",
                      (unsigned long long)entry->index,
                      entry->result.deduplicated ? "deduplicated" : "stored",
                      (unsigned long long)sent->index);
    }
}

static void follow(void *context, const struct team_entry *entry)
{
    struct model *model = context;
    const struct command *command = &entry->command;
    if (entry->result.outcome != COMMAND_OK) {
        return;
    }
    /* Its client ids move with a channel, and are repeated there. */
    const int from = team_moved_from(entry);
    for (size_t i = 0; from != TEAM_NONE && i < model->sent_count; i++) {
        model->sent[i].channel =
            model->sent[i].channel == from ? TEAM_MOVED_CHANNEL : model->sent[i].channel;
        model->limited[TEAM_MOVED_CHANNEL] = model->limited[from];
    }
    /* A first import sets the channel's time back. */
    if (command->kind == COMMAND_UPDATE_CHANNEL || command->kind == COMMAND_IMPORT_MESSAGES) {
        model->limited[entry->channel] = entry->index;
    }
    if (command->kind != COMMAND_SEND_MESSAGE || command->client_message_id.size == 0) {
        return;
    }
    struct buf id = {0};
    buf_append(&id, command->client_message_id.data, command->client_message_id.size);
    struct sent *sent = &model->sent[strtoul(buf_text(&id), NULL, 10)];
    buf_finish(&id);
    int64_t now_ms = 0;
    const struct bytes stored_id = bytes_of_text(entry->after->channels[entry->channel].id);
    CHECK(chat_find_channel_time(entry->reference, stored_id, &now_ms) == 0);
    check_repetition(model, entry, sent, now_ms);
    if (!entry->result.deduplicated) {
        *sent = (struct sent){entry->channel, entry->index, entry->result.sequence, now_ms};
    }
}

const struct generator messages_generator = {
    .weight = 24,
    .model_bytes = sizeof(struct model),
    .generate = generate,
    .follow = follow,
};
