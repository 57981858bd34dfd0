/* Starts, joins and leaves calls. Every node must have those participants whose joins were accepted
 * and who have not left, each in one call, and the leader must end the calls of closed channels. */
#include "chat/calls/call_queries.h"
#include "generators/generator.h"

struct model {
    struct place {
        uint64_t life; /* 0: in no call */
        raft_index index;
        uint64_t request;
    } places[TEAM_PEOPLE];
};

static bool generate(void *context, struct team_draft *draft)
{
    const struct model *model = context;
    if (draft->person == TEAM_NONE || draft->channel == TEAM_NONE) {
        return false;
    }
    const struct place *place = &model->places[draft->person];
    uint8_t request[CALL_REQUEST_BYTES] = {0};
    store_u64(request, sim_below(draft->sim, 3));
    struct call_change change = {
        .operation = CALL_JOIN,
        .who = {team_person_id(draft->person), .request = {request, sizeof(request)}},
        .channel_id = team_channel_id(draft->channel),
        .claims = draft->command.reach,
        .text = bytes_of_text("call")};
    if (place->life != 0 && sim_one_in(draft->sim, 2)) {
        change.operation = sim_one_in(draft->sim, 2) ? CALL_LEAVE : CALL_SET_MEDIA;
        change.life = place->life;
        change.who.joined_index = place->index;
        change.who.media = sim_below(draft->sim, 4);
    }
    call_append_command(&change, &draft->command.guard, &draft->value);
    CHECK(command_decode(buf_bytes(&draft->value), &draft->command) == 0);
    return true;
}

static void follow_sweep(struct model *model, const struct call_change *change)
{
    for (size_t at = 0; at < change->removed.size; at += sizeof(uint64_t)) {
        for (int i = 0; i < TEAM_PEOPLE; i++) {
            if (model->places[i].index == load_u64((const uint8_t *)change->removed.data + at)) {
                model->places[i] = (struct place){0};
            }
        }
    }
}

/* An unanswered direct call ends with its ringing. */
static void follow_ringing(struct model *model, const struct team_entry *entry, uint64_t life)
{
    SCOPED(buf) memory = {};
    struct running_call call;
    if (!team_is_found(chat_find_running_call(entry->reference, life, &memory, &call))) {
        for (int i = 0; i < TEAM_PEOPLE; i++) {
            model->places[i].life = model->places[i].life == life ? 0 : model->places[i].life;
        }
    }
}

static void follow(void *context, const struct team_entry *entry)
{
    struct model *model = context;
    struct call_change change;
    if (entry->command.kind != COMMAND_CALL || entry->result.outcome != COMMAND_OK) {
        return;
    }
    CHECK(call_change_decode(entry->command.value, &change) == 0);
    if (change.operation == CALL_SWEEP) {
        follow_sweep(model, &change);
        if (change.ends_ringing != 0) {
            follow_ringing(model, entry, change.life);
        }
        return;
    }
    struct place *place = &model->places[team_find_person(change.who.user_id)];
    const struct place joined = {
        team_life(&entry->after->channels[team_find_channel(change.channel_id)]), entry->index,
        load_u64(change.who.request.data)};
    if (change.operation == CALL_JOIN &&
        (place->life != joined.life || place->request != joined.request)) {
        *place = joined;
    } else if (change.operation == CALL_LEAVE && place->index == change.who.joined_index) {
        *place = (struct place){0};
    }
}

static bool takes_part(struct chat *chat, const struct place *place)
{
    SCOPED(buf) memory = {};
    struct running_call call;
    struct call_participants participants;
    if (!team_is_found(chat_find_running_call(chat, place->life, &memory, &call))) {
        return false;
    }
    call_read_participants(&call, &participants);
    return call_find_participant(&participants, place->index) != NULL;
}

static void compare(const void *context, const struct team_replica *replica)
{
    const struct model *model = context;
    struct call_counts counts;
    uint64_t expected = 0;
    bool has_all = true;
    for (int i = 0; i < TEAM_PEOPLE; i++) {
        if (model->places[i].life != 0) {
            expected++;
            has_all &= takes_part(replica->chat, &model->places[i]);
        }
    }
    CHECK(chat_count_calls(replica->chat, &counts) == 0);
    if (!has_all || counts.participants != expected) {
        sim_violation(replica->sim, "calls have the wrong participants on %s", replica->name);
    }
}

static const char *find_open(const void *context, const struct team_state *state)
{
    const struct model *model = context;
    for (int i = 0; i < TEAM_PEOPLE; i++) {
        bool has_channel = model->places[i].life == 0;
        for (int j = 0; j < TEAM_CHANNELS; j++) {
            has_channel |= team_life(&state->channels[j]) == model->places[i].life &&
                           !state->channels[j].is_trashed;
        }
        if (!has_channel) {
            return "a call has outlived its channel";
        }
    }
    return NULL;
}

const struct generator calls_generator = {
    .weight = 6,
    .seed_min = 17000000000,
    .model_bytes = sizeof(struct model),
    .generate = generate,
    .follow = follow,
    .compare = compare,
    .find_open = find_open,
};
