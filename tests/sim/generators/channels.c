/* Creates, limits, purges and deletes the team's channels, and changes their members and topics.
 * The rules of members have their model in node_sim_private_model.c; this one has the topics. */
#include "chat/channels/conversation_queries.h"
#include "generators/generator.h"

struct model {
    char topics[TEAM_CHANNELS]; /* one letter; 0: none */
};

/* The last public channel and the last private one come from imports. */
static int find_missing(const struct team_draft *draft)
{
    const int channel = (int)sim_below(draft->sim, TEAM_MOVED_CHANNEL);
    const bool is_missing =
        draft->state->channels[channel].number == 0 && channel != TEAM_PUBLIC_CHANNELS - 1;
    return is_missing ? channel : TEAM_NONE;
}

static void add_people(struct team_draft *draft)
{
    for (int i = 0; i < TEAM_PEOPLE; i++) {
        if (i != draft->person && draft->state->people[i].exists && !sim_one_in(draft->sim, 3)) {
            account_list_add(&draft->payload, team_person_id(i));
        }
    }
    draft->command.payload = buf_bytes(&draft->payload);
    draft->command.flags = CONVERSATION_NEEDS_ACCOUNTS;
}

static void limit(struct team_draft *draft)
{
    draft->command.has_retention = true;
    draft->command.retention.dedupe_window_ms =
        sim_one_in(draft->sim, 4) ? 0 : 100 + sim_below(draft->sim, 900);
    draft->command.retention.max_messages =
        sim_one_in(draft->sim, 3) ? 1 + sim_below(draft->sim, 8) : 0;
}

static void create(struct team_draft *draft, int channel)
{
    struct command *command = &draft->command;
    command->channel_id = team_channel_id(channel);
    command->reach = 0;
    if (channel < TEAM_PUBLIC_CHANNELS) {
        command->kind = COMMAND_CREATE_CHANNEL;
        command->sender_id = sim_one_in(draft->sim, 2) ? command->author_id : (struct bytes){0};
    } else {
        command->kind = COMMAND_CREATE_PRIVATE;
        account_list_add(&draft->payload, command->author_id);
        add_people(draft);
    }
    if (sim_one_in(draft->sim, 2)) {
        limit(draft);
    }
}

static bool generate(void *model, struct team_draft *draft)
{
    static const enum command_kind kinds[] = {
        COMMAND_SET_TOPIC,     COMMAND_SET_TOPIC,     COMMAND_UPDATE_CHANNEL,
        COMMAND_PURGE_CHANNEL, COMMAND_PURGE_CHANNEL, COMMAND_DELETE_CHANNEL,
        COMMAND_ADD_MEMBERS,   COMMAND_REMOVE_MEMBER, COMMAND_SET_OWNER,
        COMMAND_ADD_MEMBERS,   COMMAND_SET_OWNER};
    (void)model;
    struct sim *sim = draft->sim;
    struct command *command = &draft->command;
    const int missing = find_missing(draft);
    if (draft->person == TEAM_NONE || (missing == TEAM_NONE && draft->channel == TEAM_NONE)) {
        return false;
    }
    if (missing != TEAM_NONE) {
        create(draft, missing);
        return true;
    }
    const bool is_public = draft->channel < TEAM_PUBLIC_CHANNELS;
    command->kind = kinds[sim_below(sim, sizeof(kinds) / sizeof(kinds[0]))];
    if (!is_public && sim_one_in(sim, 2)) {
        command->reach |= REACH_MANAGE;
    }
    switch (command->kind) {
    case COMMAND_SET_TOPIC:
        buf_printf(&draft->payload, "%c", (char)('a' + sim_below(sim, 26)));
        command->payload = buf_bytes(&draft->payload);
        return true;
    case COMMAND_UPDATE_CHANNEL:
        limit(draft);
        return true;
    case COMMAND_PURGE_CHANNEL:
        command->sequence = team_recent_sequence(draft);
        return true;
    case COMMAND_DELETE_CHANNEL:
        return is_public || sim_one_in(sim, 3); /* a private one never comes back */
    case COMMAND_ADD_MEMBERS:
        add_people(draft);
        return !is_public && command->payload.size > 0;
    case COMMAND_SET_OWNER: /* a random person is seldom a member */
        command->payload =
            team_person_id(sim_one_in(sim, 2) ? draft->person : (int)sim_below(sim, TEAM_PEOPLE));
        return !is_public;
    default:
        command->payload = team_person_id((int)sim_below(sim, TEAM_PEOPLE));
        return !is_public;
    }
}

static void follow(void *context, const struct team_entry *entry)
{
    struct model *model = context;
    const int from = team_moved_from(entry);
    for (int i = TEAM_CHANNELS; i-- > 0;) {
        if (team_is_new_life(entry, i)) {
            model->topics[i] =
                (char)(i == TEAM_MOVED_CHANNEL && from != TEAM_NONE ? model->topics[from] : 0);
        }
    }
    if (entry->command.kind == COMMAND_SET_TOPIC && entry->result.outcome == COMMAND_OK) {
        model->topics[entry->channel] = *(const char *)entry->command.payload.data;
    }
}

static void compare(const void *context, const struct team_replica *replica)
{
    const struct model *model = context;
    for (int i = 0; i < TEAM_CHANNELS; i++) {
        const struct channel_info *channel = &replica->state->channels[i];
        struct buf memory = {0};
        struct conversation conversation;
        CHECK(channel->number == 0 || chat_find_conversation(replica->chat, channel, &memory) == 0);
        CHECK(RECORD_DECODE(conversation_record, buf_bytes(&memory), &conversation) == 0);
        if (!bytes_equal(conversation.topic,
                         (struct bytes){&model->topics[i], model->topics[i] != 0})) {
            sim_violation(replica->sim, "channel %d has the wrong topic on %s", i, replica->name);
        }
        buf_finish(&memory);
    }
}

const struct generator channels_generator = {
    .weight = 8,
    .model_bytes = sizeof(struct model),
    .generate = generate,
    .follow = follow,
    .compare = compare,
};
