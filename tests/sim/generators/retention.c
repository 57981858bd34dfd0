/* Sets the organization's retention policy. The model has the ages that apply at each time. A trim
 * must take exactly the messages that they or a channel's own limit name, also under a hold from
 * format 14 on. After the healing, the leader must remove what has waited or was kept. */
#include "chat/retention/retention.h"
#include "generators/holds.h"

#include <string.h>

enum kind { PUBLIC, PRIVATE, DIRECT, KINDS }; /* the team has no direct channel */

extern const struct generator retention_generator;

struct model {
    uint64_t ages_ms[KINDS];
    uint64_t wanted_ms[KINDS]; /* from effective_ms on */
    int64_t effective_ms;
    const struct sim *sim;
    int64_t now_ms; /* of the last entry; 0 with a broken clock */
    int64_t times_ms[TEAM_CHANNELS][TEAM_SEQUENCE_MAX + 1];
};

static uint64_t age_at(const struct model *model, enum kind kind, int64_t now_ms)
{
    return now_ms >= model->effective_ms ? model->wanted_ms[kind] : model->ages_ms[kind];
}

static bool is_expired(const struct model *model, int channel, uint64_t sequence, int64_t now_ms)
{
    const uint64_t age_ms =
        age_at(model, channel < TEAM_PUBLIC_CHANNELS ? PUBLIC : PRIVATE, now_ms);
    return age_ms != 0 && now_ms - model->times_ms[channel][sequence] >= (int64_t)age_ms;
}

uint64_t sim_team_public_age_ms(const struct sim *sim, int64_t now_ms)
{
    return sim->team != NULL ? age_at(team_model(sim, &retention_generator), PUBLIC, now_ms) : 0;
}

static uint64_t draw_age(struct sim *sim)
{
    return sim_one_in(sim, 2) ? 0 : sim_between(sim, 200, 2000);
}

/* Half of the runs have no policy, and so long histories. */
static bool generate(void *model, struct team_draft *draft)
{
    struct sim *sim = draft->sim;
    if (sim->seed % 53 < 26) {
        return false;
    }
    if (draft->channel != TEAM_NONE && sim_one_in(sim, 2)) { /* as an outdated job would */
        command_trim_add(&draft->value, bytes_of_text(draft->state->channels[draft->channel].id));
        draft->command = (struct command){.kind = COMMAND_TRIM_CHANNELS,
                                          .channel_ids = buf_bytes(&draft->value)};
        return true;
    }
    struct retention_change change = {.public_ms = draw_age(sim)};
    change.private_ms = draw_age(sim);
    change.direct_ms = draw_age(sim);
    change.delay_ms = sim_between(sim, 1, 600);
    retention_change_encode(&change, &draft->value);
    draft->command = (struct command){.kind = COMMAND_RETENTION, .value = buf_bytes(&draft->value)};
    return true;
}

/* An age that deletes less applies at once. */
static void follow_change(struct model *model, const struct team_entry *entry)
{
    const int64_t now_ms = entry->command.timestamp_ms;
    struct retention_change change;
    CHECK(retention_change_decode(entry->command.value, &change) == 0);
    team_expect(entry, COMMAND_OK);
    const uint64_t wanted_ms[KINDS] = {change.public_ms, change.private_ms, change.direct_ms};
    for (enum kind kind = PUBLIC; kind < KINDS; kind++) {
        const uint64_t age_ms = age_at(model, kind, now_ms);
        const bool deletes_more = wanted_ms[kind] != 0 && (age_ms == 0 || wanted_ms[kind] < age_ms);
        model->ages_ms[kind] = deletes_more ? age_ms : wanted_ms[kind];
    }
    memcpy(model->wanted_ms, wanted_ms, sizeof(wanted_ms));
    model->effective_ms = now_ms + (int64_t)change.delay_ms;
}

/* Returns where the channel begins after a trim at that time. */
static uint64_t first_kept(const struct model *model, const struct channel_info *info, int channel,
                           int64_t now_ms)
{
    const uint64_t count_max = info->retention.max_messages;
    uint64_t first = info->first_sequence;
    while (first <= info->last_sequence &&
           ((count_max != 0 && info->last_sequence - first >= count_max) ||
            is_expired(model, channel, first, now_ms))) {
        first++;
    }
    return first;
}

static void check_trim(const struct model *model, const struct team_entry *entry, int channel)
{
    const struct channel_info *before = &entry->before->channels[channel];
    const uint64_t first = entry->after->channels[channel].first_sequence;
    const bool has_waited = chat_command_format(entry->reference) < COMMAND_EVIDENCE_FORMAT &&
                            first == before->first_sequence &&
                            team_may_be_covered(entry->sim, channel);
    if (before->number != 0 && !has_waited &&
        first != first_kept(model, before, channel, entry->command.timestamp_ms)) {
        sim_violation(entry->sim, "entry %llu has trimmed channel %d wrongly",
                      (unsigned long long)entry->index, channel);
    }
}

static void note_time(void *context, const struct message *message)
{
    int64_t *times_ms = context;
    CHECK(message->sequence <= TEAM_SEQUENCE_MAX);
    times_ms[message->sequence] = message->timestamp_ms;
}

static void follow(void *context, const struct team_entry *entry)
{
    struct model *model = context;
    if (entry->command.kind == COMMAND_RETENTION) {
        follow_change(model, entry);
    }
    struct bytes ids = entry->command.channel_ids;
    for (struct bytes id; command_trim_next(&ids, &id);) {
        const int channel = team_find_channel(conversation_plain_id(id));
        if (channel != TEAM_NONE) {
            check_trim(model, entry, channel);
        }
    }
    /* A trim records that the delay is over, so a clock that is set back does not undo that. */
    if (entry->command.kind == COMMAND_TRIM_CHANNELS &&
        entry->command.timestamp_ms >= model->effective_ms) {
        memcpy(model->ages_ms, model->wanted_ms, sizeof(model->ages_ms));
    }
    for (int i = 0; i < TEAM_CHANNELS; i++) {
        team_walk_messages(entry->reference, &entry->after->channels[i],
                           entry->before->channels[i].last_sequence, note_time, model->times_ms[i]);
    }
    model->sim = entry->sim;
    model->now_ms = entry->sim->levels.has_broken_clock ? 0 : entry->command.timestamp_ms;
}

/* If the clocks disagree, a later leader's may be minutes behind the last entry. */
static int64_t find_reached_ms(const struct model *model)
{
    int64_t now_ms = model->now_ms;
    for (int i = 0; i < model->sim->levels.node_count; i++) {
        struct node_status status = {0};
        if (model->sim->nodes[i].is_up) {
            node_get_status(model->sim->nodes[i].node, &status);
        }
        if (status.raft.role == RAFT_LEADER && status.log_time_ms != 0 &&
            status.log_time_ms < now_ms) {
            now_ms = status.log_time_ms;
        }
    }
    return now_ms;
}

static const char *find_open(const void *context, const struct team_state *state)
{
    const struct model *model = context;
    const int64_t now_ms = model->now_ms != 0 ? find_reached_ms(model) : 0;
    for (int i = 0; now_ms != 0 && i < TEAM_CHANNELS; i++) {
        const struct channel_info *info = &state->channels[i];
        if (info->kept_count > 0) {
            return "a channel keeps trimmed messages for no hold";
        }
        if (info->number != 0 && first_kept(model, info, i, now_ms) > info->first_sequence) {
            return "a channel is over its limit, or has messages that the policy deletes";
        }
    }
    return NULL;
}

const struct generator retention_generator = {
    .weight = 6,
    .seed_min = TEAM_HOLDS_SEED_MIN,
    .model_bytes = sizeof(struct model),
    .knows_trash = true,
    .knows_policy = true,
    .knows_bots = true,
    .generate = generate,
    .follow = follow,
    .find_open = find_open,
};
