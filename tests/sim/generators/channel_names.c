/* Binds one name for each bot. A bot cannot move it away from a channel that is still there. */
#include "chat/channel_names/names.h"
#include "chat/chat_internal.h"
#include "chat/records/record_queries.h"
#include "generators/generator.h"

#define NAME "alerts"

struct model {
    raft_index lives[TEAM_BOTS];
    bool may_yield[TEAM_BOTS]; /* an import has since approved another name for the channel */
    struct {
        raft_index life;
        struct name_digest digest;
    } approvals[TEAM_CHANNELS];
};

static bool generate(void *context, struct team_draft *draft)
{
    const int bot = (int)sim_below(draft->sim, TEAM_BOTS);
    const struct name_change change = {
        .bot_id = team_bot_id(bot),
        .name = bytes_of_text(NAME),
        .channel_id = draft->channel == TEAM_NONE || sim_one_in(draft->sim, 4)
                          ? (struct bytes){0}
                          : team_channel_id(draft->channel),
        .is_admin = sim_one_in(draft->sim, 2),
    };
    name_change_encode(&change, &draft->value);
    draft->command =
        (struct command){.kind = COMMAND_CHANNEL_NAME, .value = buf_bytes(&draft->value)};
    return draft->state->has_bot[bot];
}

/* An import approves the name that it states, if the channel has it. */
static void follow_import(struct model *model, const struct team_entry *entry)
{
    const struct channel_info *channel = &entry->after->channels[entry->channel];
    const raft_index life = team_life(channel);
    const struct name_digest digest = name_digest_of(entry->command.name);
    const bool is_repeated =
        model->approvals[entry->channel].life == life &&
        memcmp(&model->approvals[entry->channel].digest, &digest, sizeof(digest)) == 0;
    if (is_repeated || !bytes_equal(bytes_of_text(channel->name), entry->command.name)) {
        return;
    }
    model->approvals[entry->channel].life = life;
    model->approvals[entry->channel].digest = digest;
    for (int bot = 0; bot < TEAM_BOTS; bot++) {
        model->may_yield[bot] |= life == model->lives[bot];
    }
}

static void follow(void *context, const struct team_entry *entry)
{
    struct model *model = context;
    struct name_change change;
    if (entry->command.kind == COMMAND_IMPORT_CHANNEL && entry->result.outcome == COMMAND_OK &&
        entry->channel != TEAM_NONE &&
        atomic_load(&entry->reference->command_format) >= NAMES_FORMAT) {
        follow_import(model, entry);
    }
    if (entry->command.kind != COMMAND_CHANNEL_NAME || entry->result.outcome != COMMAND_OK) {
        return;
    }
    CHECK(name_change_decode(entry->command.value, &change));
    const int named = team_find_channel(change.channel_id);
    const int bot = team_find_bot(change.bot_id);
    raft_index *life = &model->lives[bot];
    for (int i = 0; i < TEAM_CHANNELS && change.is_admin == 0 && *life != 0; i++) {
        const struct channel_info *bound = &entry->before->channels[i];
        if (i != named && team_life(bound) == *life && !bound->is_trashed &&
            !model->may_yield[bot]) {
            team_expect(entry, COMMAND_FORBIDDEN);
        }
    }
    const raft_index next = named != TEAM_NONE ? team_life(&entry->before->channels[named]) : 0;
    model->may_yield[bot] &= change.is_admin == 0 && next == *life;
    *life = next;
}

static void compare(const void *context, const struct team_replica *replica)
{
    const struct model *model = context;
    const struct name_digest digest = name_digest_of(bytes_of_text(NAME));
    for (int bot = 0; bot < TEAM_BOTS; bot++) {
        uint8_t key[ACCOUNT_KEY_BYTES];
        struct name_binding binding;
        account_subject_key(team_bot_id(bot), key);
        CHECK(CHAT_READ(replica->chat, NULL, &binding, name_binding_record, key,
                        name_digest_bytes(&digest)) == 0);
        if (binding.life != model->lives[bot]) {
            sim_violation(replica->sim, "%s has a wrong channel for a name", replica->name);
        }
    }
}

const struct generator channel_names_generator = {
    .weight = 3,
    .model_bytes = sizeof(struct model),
    .generate = generate,
    .follow = follow,
    .compare = compare,
};
