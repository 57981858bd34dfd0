/* Sets and removes policies. No message, topic or pin may be stored against one, and none may be
 * refused without one. */
#include "chat/policy/policy.h"
#include "chat/attention/attention.h"
#include "chat/channels/conversation_queries.h"
#include "generators/generator.h"

struct channel {
    uint64_t rules;
    int poster; /* with rules: a person, or TEAM_NONE */
};

struct model {
    struct channel channels[TEAM_CHANNELS];
};

/* A policy that stayed would starve the other generators. */
static bool generate(void *context, struct team_draft *draft)
{
    const struct model *model = context;
    struct sim *sim = draft->sim;
    if (draft->person == TEAM_NONE || draft->channel == TEAM_NONE) {
        return false;
    }
    int channel = draft->channel;
    for (int i = 0; i < TEAM_CHANNELS; i++) {
        channel = model->channels[i].rules != 0 ? i : channel;
    }
    const bool is_removal = model->channels[channel].rules != 0;
    if (!is_removal && sim_one_in(sim, 2)) {
        account_list_add(&draft->payload, team_person_id((int)sim_below(sim, TEAM_PEOPLE)));
    }
    const struct policy_change change = {
        .claims = channel < TEAM_PUBLIC_CHANNELS ? CLAIM_MANAGE : REACH_PRIVATE | REACH_MANAGE,
        .rules = is_removal ? 0 : RULES_ARE_SET | sim_below(sim, RULES_BY_MANAGE),
        .channel_id = team_channel_id(channel),
        .posters = buf_bytes(&draft->payload),
    };
    policy_change_encode(&change, &draft->value);
    draft->command = (struct command){.kind = COMMAND_SET_POLICY,
                                      .value = buf_bytes(&draft->value),
                                      .guard = draft->command.guard};
    return true;
}

static void follow_change(struct model *model, const struct team_entry *entry)
{
    struct policy_change change;
    struct bytes poster = {0};
    CHECK(policy_change_decode(entry->command.value, &change) == 0);
    (void)account_list_next(&change.posters, &poster);
    model->channels[team_find_channel(change.channel_id)] =
        (struct channel){change.rules, team_find_person(poster)};
}

static bool is_subject_of(const uint8_t *subject, struct bytes id)
{
    uint8_t key[ACCOUNT_KEY_BYTES];
    account_subject_key(id, key);
    return bytes_equal((struct bytes){key, sizeof(key)}, (struct bytes){subject, sizeof(key)});
}

/* The other generators state no claims, so a public channel has no manager among their senders. */
static bool is_exempt(const struct channel *channel, const struct team_entry *entry)
{
    const struct channel_info *info = &entry->after->channels[entry->channel];
    const uint8_t *sender = entry->command.guard.subject;
    if (channel->poster != TEAM_NONE && is_subject_of(sender, team_person_id(channel->poster))) {
        return true;
    }
    return channel_is_private(info) &&
           ((entry->command.reach & (REACH_MANAGE | REACH_ACCESS)) != 0 ||
            team_is_from_owner(entry, info));
}

static void note_rules(void *context, const struct message *message)
{
    *(uint64_t *)context = (message->mentions_everyone ? RULE_EVERYONE : 0u) |
                           (message->kind != MESSAGE_PLAIN ? 0u
                            : message->is_thread_only      ? RULE_REPLYING
                                                           : RULE_POSTING);
}

/* Returns the rules about what the entry has stored. */
static uint64_t rules_of(const struct team_entry *entry)
{
    const struct command *command = &entry->command;
    uint64_t rules = 0;
    if (command->kind == COMMAND_SET_TOPIC ||
        (command->kind == COMMAND_ATTEND && command->operation == ATTENTION_PIN)) {
        rules = RULE_CURATING;
    } else if (command->kind == COMMAND_SEND_MESSAGE && !entry->result.deduplicated) {
        team_walk_messages(entry->reference, &entry->after->channels[entry->channel],
                           entry->result.sequence - 1, note_rules, &rules);
    }
    return rules;
}

static void follow(void *context, const struct team_entry *entry)
{
    struct model *model = context;
    const enum command_outcome outcome = entry->result.outcome;
    const int from = team_moved_from(entry);
    for (int i = TEAM_CHANNELS; i-- > 0;) {
        if (team_is_new_life(entry, i)) {
            const bool is_moved = i == TEAM_MOVED_CHANNEL && from != TEAM_NONE;
            model->channels[i] = is_moved ? model->channels[from] : (struct channel){0};
        }
    }
    if (entry->command.kind == COMMAND_SET_POLICY && outcome == COMMAND_OK) {
        follow_change(model, entry);
    }
    if (entry->channel == TEAM_NONE) {
        return;
    }
    const struct channel *channel = &model->channels[entry->channel];
    if (outcome == COMMAND_CHANNEL_RESTRICTED &&
        (channel->rules <= RULES_ARE_SET || is_exempt(channel, entry))) {
        team_expect(entry, COMMAND_OK);
    } else if (outcome == COMMAND_OK && channel->rules != 0 &&
               (channel->rules & rules_of(entry)) != 0 && !is_exempt(channel, entry)) {
        team_expect(entry, COMMAND_CHANNEL_RESTRICTED);
    }
}

static void compare(const void *context, const struct team_replica *replica)
{
    const struct model *model = context;
    struct buf memory = {0};
    for (int i = 0; i < TEAM_CHANNELS; i++) {
        const struct channel_info *info = &replica->state->channels[i];
        struct conversation conversation = {0};
        if (info->number != 0) {
            CHECK(chat_find_conversation(replica->chat, info, &memory) == 0);
            CHECK(RECORD_DECODE(conversation_record, buf_bytes(&memory), &conversation) == 0);
        }
        if ((conversation.rules & ~(uint64_t)RULES_BY_MANAGE) != model->channels[i].rules) {
            sim_violation(replica->sim, "channel %d has the wrong policy on %s", i, replica->name);
        }
    }
    buf_finish(&memory);
}

const struct generator policy_generator = {
    .weight = 3,
    .model_bytes = sizeof(struct model),
    .knows_policy = true,
    .generate = generate,
    .follow = follow,
    .compare = compare,
};
