/* Sets, changes and releases holds, and ends them all after the healing. The model has what each
 * hold covers: its channels, and those that one of its people is in, enters or writes in. From
 * format 14 on, their past counts too. It goes by members and messages, never by the node's traces.
 * preservation.c checks what that means. */
#include "generators/holds.h"

#include "chat/holds/hold.h"
#include "chat/make_private/move.h"
#include "chat/records/record_queries.h"
#include "generators/provisioning.h"

#define HOLDS 3

extern const struct generator holds_generator;

/* Each set has a bit for a person or a channel. */
struct model {
    struct modelled_hold {
        bool exists;
        unsigned people;
        unsigned channels;
        unsigned visited[TEAM_PEOPLE];
        unsigned doubtful;
        unsigned searched; /* the people whose past is in `visited` */
    } holds[HOLDS];
    unsigned moved; /* the public channel that was made private */
    /* Whether or not they were on hold. The store may have forgotten the first, but not a join. */
    unsigned ever_present[TEAM_PEOPLE];
    unsigned ever_joined[TEAM_PEOPLE];
    /* As the reference has them. */
    bool has_searches;
    bool is_incomplete;
    bool is_sweeping;
    bool is_cleaning; /* after the move: joins of the public channel are left */
};

static const char *const hold_ids[HOLDS] = {"h0", "h1", "h2"};

static bool has(unsigned set, int member)
{
    return (set >> member & 1) != 0;
}

/* ---- for the other models ---- */

bool team_is_on_hold(const struct sim *sim, int person)
{
    const struct model *model = team_model(sim, &holds_generator);
    unsigned people = 0;
    for (int i = 0; i < HOLDS; i++) {
        people |= model->holds[i].people;
    }
    return has(people, person);
}

bool team_is_covered(const struct sim *sim, int channel)
{
    const struct model *model = team_model(sim, &holds_generator);
    unsigned channels = 0;
    for (int i = 0; i < HOLDS; i++) {
        channels |= model->holds[i].channels;
        for (int person = 0; person < TEAM_PEOPLE; person++) {
            channels |= model->holds[i].visited[person];
        }
    }
    return has(channels, channel);
}

bool team_may_be_covered(const struct sim *sim, int channel)
{
    const struct model *model = team_model(sim, &holds_generator);
    unsigned doubtful = 0;
    for (int i = 0; i < HOLDS; i++) {
        doubtful |= model->holds[i].doubtful;
    }
    return model->is_incomplete || has(doubtful, channel) || team_is_covered(sim, channel);
}

bool team_may_wait(const struct sim *sim, int channel)
{
    const struct model *model = team_model(sim, &holds_generator);
    return model->is_sweeping || team_may_be_covered(sim, channel);
}

bool sim_team_covers_all(const struct sim *sim)
{
    const struct model *model = sim->team != NULL ? team_model(sim, &holds_generator) : NULL;
    return model != NULL && model->is_incomplete;
}

bool sim_team_stops_trims(const struct sim *sim)
{
    const struct model *model = sim->team != NULL ? team_model(sim, &holds_generator) : NULL;
    return model != NULL && model->is_incomplete && !model->has_searches;
}

/* ---- commands ---- */

static bool draft_change(struct team_draft *draft, const struct hold_change *change)
{
    hold_change_encode(change, &draft->value);
    draft->command = (struct command){.kind = COMMAND_HOLD, .value = buf_bytes(&draft->value)};
    return true;
}

static bool draft_release(struct team_draft *draft, int hold)
{
    return draft_change(draft, &(struct hold_change){.operation = HOLD_RELEASE,
                                                     .hold_id = bytes_of_text(hold_ids[hold])});
}

/* Holds are small, so that some channels stay uncovered. A quarter of the runs have none. */
static bool generate(void *context, struct team_draft *draft)
{
    const struct model *model = context;
    struct sim *sim = draft->sim;
    const int hold = (int)sim_below(sim, 1 + sim->seed % HOLDS);
    if (sim->seed % 47 < 12 || draft->channel == TEAM_NONE) {
        return false;
    }
    if (sim_one_in(sim, model->holds[hold].exists ? 2 : 10)) {
        return draft_release(draft, hold);
    }
    struct buf channel_ids = {0};
    for (int i = 0; i < TEAM_PEOPLE; i++) {
        if (sim_one_in(sim, has(model->holds[hold].people, i) ? 2 : 7)) {
            account_list_add(&draft->payload, team_person_id(i));
        }
    }
    if (sim_one_in(sim, 2)) {
        const int any = (int)sim_below(sim, TEAM_CHANNELS);
        account_list_add(&channel_ids, team_channel_id(sim_one_in(sim, 4) ? any : draft->channel));
    }
    (void)draft_change(draft, &(struct hold_change){.operation = HOLD_SET,
                                                    .hold_id = bytes_of_text(hold_ids[hold]),
                                                    .user_ids = buf_bytes(&draft->payload),
                                                    .items = buf_bytes(&channel_ids)});
    buf_finish(&channel_ids);
    return true;
}

static bool conclude(const void *context, struct team_draft *draft)
{
    const struct model *model = context;
    for (int i = 0; i < HOLDS; i++) {
        if (model->holds[i].exists) {
            return draft_release(draft, i);
        }
    }
    return false;
}

/* ---- the model ---- */

static enum command_outcome follow_set(struct model *model, struct modelled_hold *hold,
                                       const struct team_state *state, struct hold_change change)
{
    struct modelled_hold after = {.exists = true, .doubtful = hold->doubtful};
    for (struct bytes id; account_list_next(&change.user_ids, &id);) {
        const int person = team_find_person(id);
        if (!state->people[person].exists || team_has_flag(state, person, ACCOUNT_IS_ERASED)) {
            return COMMAND_USER_NOT_FOUND;
        }
        after.people |= 1u << person;
        after.searched |= hold->searched & 1u << person;
        after.visited[person] = hold->visited[person];
    }
    for (struct bytes id; account_list_next(&change.items, &id);) {
        const int named = team_find_channel(id);
        const int channel = has(model->moved, named) ? TEAM_MOVED_CHANNEL : named;
        if (state->channels[channel].number == 0) {
            return COMMAND_CHANNEL_NOT_FOUND;
        }
        after.channels |= 1u << channel;
    }
    *hold = after;
    return COMMAND_OK;
}

static void follow_change(struct model *model, const struct team_entry *entry)
{
    struct hold_change change;
    CHECK(hold_change_decode(entry->command.value, &change) == 0);
    if (change.operation != HOLD_SET && change.operation != HOLD_RELEASE) {
        if (sim_one_in(entry->sim, 16)) {
            sim_faults_interrupt_leader(entry->sim); /* the next one must finish the job */
        }
        return;
    }
    struct modelled_hold *hold = &model->holds[((const char *)change.hold_id.data)[1] - '0'];
    if (change.operation == HOLD_SET) {
        team_expect(entry, follow_set(model, hold, entry->before, change));
    } else {
        team_expect(entry, hold->exists ? COMMAND_OK : COMMAND_HOLD_NOT_FOUND);
        *hold = (struct modelled_hold){0};
    }
}

static void check_refusal(const struct team_entry *entry)
{
    const enum command_kind kind = entry->command.kind;
    const enum command_outcome outcome = entry->result.outcome;
    const bool destroys = kind == COMMAND_PURGE_CHANNEL || kind == COMMAND_DELETE_CHANNEL;
    const bool is_wrong =
        outcome == COMMAND_ON_HOLD
            ? kind != COMMAND_ERASURE &&
                  !(destroys && team_may_be_covered(entry->sim, entry->channel))
            : outcome == COMMAND_OK && destroys && team_is_covered(entry->sim, entry->channel);
    if (is_wrong) {
        sim_violation(entry->sim, "entry %llu has outcome %d, which the holds contradict",
                      (unsigned long long)entry->index, (int)outcome);
    }
}

/* Returns the set of channels after the entry. */
static unsigned follow_channels(unsigned channels, const struct team_entry *entry)
{
    const int from = team_moved_from(entry);
    const bool moves = from != TEAM_NONE && has(channels, from);
    for (int i = 0; i < TEAM_CHANNELS; i++) {
        channels &= ~((unsigned)team_is_new_life(entry, i) << i);
    }
    return channels | (unsigned)moves << TEAM_MOVED_CHANNEL;
}

struct writing {
    struct bytes user_id;
    bool is_found;
};

static void note_writer(void *context, const struct message *message)
{
    struct writing *writing = context;
    writing->is_found |= bytes_equal(message_author_id(message), writing->user_id) ||
                         bytes_equal(message_sender_id(message), writing->user_id);
}

static bool is_present(const struct team_entry *entry, int person, int channel)
{
    const struct channel_info *info = &entry->after->channels[channel];
    const bool has_moved = channel == TEAM_MOVED_CHANNEL && team_moved_from(entry) != TEAM_NONE;
    struct writing writing = {team_person_id(person), false};
    if (!has_moved) {
        team_walk_messages(entry->reference, info, entry->before->channels[channel].last_sequence,
                           note_writer, &writing);
    }
    return writing.is_found || team_is_in_channel(entry, person, channel);
}

static void note_participant(void *context, const struct message *message)
{
    struct writing *writing = context;
    if (message->kind == MESSAGE_JOINED || message->kind == MESSAGE_LEFT) {
        writing->is_found |= bytes_equal(message_payload(message), writing->user_id);
    } else if (message->kind != MESSAGE_DELETE && !message->is_from_hook) {
        note_writer(context, message);
    }
}

/* Returns the set of channels in which the store shows the person. */
static unsigned find_past(const struct model *model, const struct team_entry *entry, int person)
{
    unsigned channels = model->ever_joined[person];
    for (int i = 0; i < TEAM_CHANNELS; i++) {
        struct writing writing = {team_person_id(person), false};
        team_walk_stored_messages(entry->reference, &entry->after->channels[i], note_participant,
                                  &writing);
        channels |= (unsigned)writing.is_found << i;
    }
    return channels;
}

/* Returns the set of channels in which the person is, or has written with this entry. */
static unsigned follow_person(struct model *model, const struct team_entry *entry, int person)
{
    unsigned present = 0;
    model->ever_joined[person] = follow_channels(model->ever_joined[person], entry);
    for (int i = 0; i < TEAM_CHANNELS; i++) {
        if (entry->after->channels[i].number != 0 && is_present(entry, person, i)) {
            present |= 1u << i;
            model->ever_joined[person] |=
                (unsigned)(i < TEAM_PUBLIC_CHANNELS && team_is_in_channel(entry, person, i)) << i;
        }
    }
    model->ever_present[person] = follow_channels(model->ever_present[person], entry) | present;
    return present;
}

static void follow_hold(const struct model *model, struct modelled_hold *hold,
                        const struct team_entry *entry, const unsigned present[TEAM_PEOPLE])
{
    hold->channels = follow_channels(hold->channels, entry);
    hold->doubtful = follow_channels(hold->doubtful, entry);
    for (int person = 0; person < TEAM_PEOPLE; person++) {
        unsigned *visited = &hold->visited[person];
        *visited = follow_channels(*visited, entry);
        *visited |= has(hold->people, person) ? present[person] : 0;
        if (model->has_searches && has(hold->people & ~hold->searched, person)) {
            *visited |= find_past(model, entry, person);
            hold->doubtful |= model->ever_present[person];
            hold->searched |= 1u << person;
        }
    }
}

static bool has_any(struct chat *chat, struct record_key prefix)
{
    return team_is_found(chat_next_record(chat, &prefix, &(struct record_key){0}, NULL));
}

static void follow(void *context, const struct team_entry *entry)
{
    struct model *model = context;
    const int from = team_moved_from(entry);
    check_refusal(entry);
    if (entry->command.kind == COMMAND_HOLD) {
        follow_change(model, entry);
    }
    if (entry->command.kind == COMMAND_COVERAGE && sim_one_in(entry->sim, 16)) {
        sim_faults_interrupt_leader(entry->sim); /* the next one must search again */
    }
    unsigned present[TEAM_PEOPLE];
    for (int person = 0; person < TEAM_PEOPLE; person++) {
        present[person] = follow_person(model, entry, person);
    }
    model->has_searches = chat_command_format(entry->reference) >= COMMAND_EVIDENCE_FORMAT;
    for (int i = 0; i < HOLDS; i++) {
        follow_hold(model, &model->holds[i], entry, present);
        if (model->is_cleaning && model->holds[i].people != 0) {
            model->holds[i].doubtful |= 1u << TEAM_MOVED_CHANNEL;
        }
    }
    model->moved |= from != TEAM_NONE ? 1u << from : 0;
    model->is_cleaning = has_any(entry->reference, RECORD_PREFIX(move_cleanup_record));
    model->is_incomplete = has_any(entry->reference, RECORD_PREFIX(hold_backfill_record)) ||
                           has_any(entry->reference, RECORD_PREFIX(hold_search_record));
    model->is_sweeping =
        team_is_found(chat_get_record(entry->reference, RECORD_KEY(hold_sweep_record), NULL));
}

static const char *find_open(const void *context, const struct team_state *state)
{
    const struct model *model = context;
    for (int i = 0; i < HOLDS; i++) {
        if (model->holds[i].exists) {
            return "a hold is not released, because the jobs do not rest";
        }
    }
    return model->is_sweeping || model->is_incomplete ? "the job of holds has not ended" : NULL;
}

const struct generator holds_generator = {
    .weight = 8,
    .seed_min = TEAM_HOLDS_SEED_MIN,
    .model_bytes = sizeof(struct model),
    .knows_trash = true,
    .knows_policy = true,
    .knows_bots = true,
    .generate = generate,
    .conclude = conclude,
    .follow = follow,
    .find_open = find_open,
};
