/* Creates, adopts and deletes global hooks, and reports their positions. A position never goes
 * back, and a removed hook has none once the sweep has ended. While there is such a hook, each
 * message keeps the owner under whom it was written. */
#include "base/hex.h"
#include "chat/channels/conversation.h"
#include "chat/hooks/hook_queries.h"
#include "chat/records/record_queries.h"
#include "generators/generator.h"

#include <string.h>

#define HOOKS 6
#define FIRST_ID TEAM_UPLOADS /* shares.c creates the lower ones, and counts these too */

struct model {
    uint8_t created_count;
    struct bytes creators[HOOKS]; /* empty: the hook does not exist */
    uint64_t positions[HOOKS][TEAM_CHANNELS];
    /* The period of each channel's newest message, if there has been a hook ever since. */
    struct period periods[TEAM_CHANNELS];
};

static void add_hook(struct team_draft *draft, const uint8_t *secret)
{
    const struct hook hook = {.kind = HOOK_JSON,
                              .name = bytes_of_text("all"),
                              .secret = {secret, HOOK_SECRET_BYTES},
                              .creator = draft->command.author_id};
    RECORD_ENCODE(hook_record, &hook, &draft->payload);
}

static bool generate(void *context, struct team_draft *draft)
{
    struct model *model = context;
    if (draft->person == TEAM_NONE || draft->channel == TEAM_NONE) {
        return false;
    }
    const uint64_t dice = sim_below(draft->sim, 8);
    const bool is_new = model->created_count == 0 || (dice < 2 && model->created_count < HOOKS);
    const size_t index =
        is_new ? model->created_count++ : sim_below(draft->sim, model->created_count);
    const uint8_t id[HOOK_SECRET_BYTES] = {(uint8_t)(FIRST_ID + index)};
    char text[2 * HOOK_ID_BYTES + 1];
    hex_write(id, HOOK_ID_BYTES, text);
    struct global_hook_change change = {.hook_id = bytes_of_text(text),
                                        .former_creator = model->creators[index]};
    if (is_new || dice == 2) {
        add_hook(draft, id);
        change.operation = is_new ? GLOBAL_HOOK_CREATE : GLOBAL_HOOK_ADOPT;
        change.hook = buf_bytes(&draft->payload);
    } else if (dice < 5) {
        change.operation = GLOBAL_HOOK_DELETE;
    } else {
        const uint64_t life = team_life(&draft->state->channels[draft->channel]);
        global_reports_add(&draft->payload,
                           &(struct global_report){id, life, team_recent_sequence(draft)});
        change.operation = GLOBAL_HOOK_PROGRESS;
        change.positions = buf_bytes(&draft->payload);
    }
    global_hook_append_command(&change, (struct command){.guard = draft->command.guard},
                               &draft->value);
    CHECK(command_decode(buf_bytes(&draft->value), &draft->command) == 0);
    return true;
}

static void follow_positions(struct model *model, const struct team_entry *entry, struct bytes list)
{
    for (struct global_report report; global_reports_next(&list, &report);) {
        const struct record_key conversation = RECORD_KEY(conversation_record, report.life);
        for (int i = 0; i < TEAM_CHANNELS; i++) {
            uint64_t *position = &model->positions[report.id[0] - FIRST_ID][i];
            if (team_life(&entry->after->channels[i]) == report.life &&
                report.sequence > *position && model->creators[report.id[0] - FIRST_ID].size > 0 &&
                team_is_found(chat_get_record(entry->reference, conversation, NULL))) {
                *position = report.sequence;
            }
        }
    }
}

static void follow_channel(struct model *model, const struct team_entry *entry, int index,
                           bool has_hook)
{
    const struct channel_info *channel = &entry->after->channels[index];
    const int source = index == TEAM_MOVED_CHANNEL ? team_moved_from(entry) : TEAM_NONE;
    const bool is_new = team_is_new_life(entry, index);
    for (size_t i = 0; is_new && i < HOOKS; i++) {
        model->positions[i][index] = source != TEAM_NONE ? model->positions[i][source] : 0;
    }
    if (is_new || !has_hook) {
        model->periods[index] = (struct period){};
    } else if (channel->last_sequence > entry->before->channels[index].last_sequence &&
               entry->command.kind == COMMAND_SEND_MESSAGE) {
        SCOPED(buf) memory = {};
        struct conversation conversation;
        CHECK(CHAT_READ(entry->reference, &memory, &conversation, conversation_record,
                        team_life(channel)) == 0);
        model->periods[index] = period_of(channel->last_sequence, conversation.owner, false);
    }
}

static void follow(void *context, const struct team_entry *entry)
{
    struct model *model = context;
    struct global_hook_change change;
    uint8_t id[HOOK_SECRET_BYTES] = {};
    if (entry->command.kind == COMMAND_GLOBAL_HOOK && entry->result.outcome == COMMAND_OK) {
        CHECK(global_hook_change_decode(entry->command.value, &change, id) == 0);
        follow_positions(model, entry, change.positions);
    }
    /* An erasure removes hooks too, so the creators come from the reference. */
    bool has_hook = false;
    for (size_t i = 0; i < model->created_count; i++) {
        SCOPED(buf) memory = {};
        struct hook hook;
        id[0] = (uint8_t)(FIRST_ID + i);
        if (team_is_found(chat_find_hook(entry->reference, id, &memory, &hook))) {
            model->creators[i] = team_person_id(team_find_person(hook.creator));
            has_hook = true;
        } else {
            model->creators[i] = (struct bytes){};
        }
    }
    for (int i = TEAM_CHANNELS - 1; i >= 0; i--) { /* a moved channel before its source */
        follow_channel(model, entry, i, has_hook);
    }
}

static void compare_channel(const struct model *model, const struct team_replica *replica,
                            int index)
{
    const struct channel_info *channel = &replica->state->channels[index];
    const bool is_sweeping =
        team_is_found(chat_get_record(replica->chat, RECORD_KEY(global_sweep_record), NULL));
    for (size_t i = 0; i < model->created_count; i++) {
        const uint8_t id[HOOK_ID_BYTES] = {(uint8_t)(FIRST_ID + i)};
        const bool exists = model->creators[i].size > 0;
        struct global_position position;
        CHECK(CHAT_READ(replica->chat, NULL, &position, global_position_record, team_life(channel),
                        id) == 0);
        if (exists ? position.sequence < model->positions[i][index]
                   : position.sequence != 0 && !is_sweeping) {
            sim_violation(replica->sim, "hook %zu has a wrong position in channel %d on %s", i,
                          index, replica->name);
        }
    }
    const struct period *expected = &model->periods[index];
    struct period period;
    if (expected->last_sequence != 0) {
        CHECK(chat_find_period(replica->chat, channel, expected->last_sequence, &period) == 0);
        if (memcmp(period.owner, expected->owner, ACCOUNT_KEY_BYTES) != 0) {
            sim_violation(replica->sim, "a message of channel %d has changed its owner on %s",
                          index, replica->name);
        }
    }
}

static void compare(const void *context, const struct team_replica *replica)
{
    for (int i = 0; i < TEAM_CHANNELS; i++) {
        if (team_life(&replica->state->channels[i]) != 0) {
            compare_channel(context, replica, i);
        }
    }
}

const struct generator global_hooks_generator = {
    .weight = 4,
    .seed_min = 16000000000,
    .model_bytes = sizeof(struct model),
    .knows_trash = true,
    .knows_policy = true,
    .knows_bots = true,
    .generate = generate,
    .follow = follow,
    .compare = compare,
};
