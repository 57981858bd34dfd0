/* Makes people guests and members again. Other generators add and remove them. The model has each
 * guest's public channels: nothing else gives one, and after a loss no earlier guard holds. */
#include "chat/accounts/account_command.h"
#include "chat/attention/attention_queries.h"
#include "chat/attention/join_change.h"
#include "chat/channels/conversation_queries.h"
#include "chat/guests/guest.h"
#include "chat/import/import.h"
#include "generators/generator.h"

#include <string.h>

#define FIRST_GUEST (TEAM_STAYERS - 1) /* those before never become guests */

struct person {
    bool has_access[TEAM_PUBLIC_CHANNELS];
    bool is_joined[TEAM_PUBLIC_CHANNELS]; /* as the reference had it after the last entry */
    uint64_t until_ms;
    raft_index loss_index;
};

struct model {
    struct person people[TEAM_PEOPLE];
};

static bool generate(void *model, struct team_draft *draft)
{
    (void)model;
    struct sim *sim = draft->sim;
    const int person = FIRST_GUEST + (int)sim_below(sim, TEAM_PEOPLE - FIRST_GUEST);
    if (!draft->state->people[person].exists) {
        return false;
    }
    for (int i = 0; i < TEAM_PUBLIC_CHANNELS; i++) {
        if (!sim_one_in(sim, 4)) {
            account_list_add(&draft->payload, team_channel_id(i));
        }
    }
    const bool is_guest =
        !team_has_flag(draft->state, person, ACCOUNT_IS_GUEST) || sim_one_in(sim, 2);
    const uint64_t now_ms = (uint64_t)SIM_EPOCH_MS + sim->now_ns / MS;
    /* A broken clock may stay years behind, so that an end date never comes. */
    const bool has_end = sim_one_in(sim, 4) && !sim->levels.has_broken_clock;
    const struct account_change change = {
        .operation = ACCOUNT_SET_GUEST,
        .options = is_guest ? ACCOUNT_WITH_GUEST : 0,
        .user_id = team_person_id(person),
        .until_ms = has_end ? now_ms + sim_below(sim, 1000) : 0,
        .is_extended = true,
        .is_of_guests = true,
        .channels = buf_bytes(&draft->payload),
    };
    account_change_encode(&change, &draft->value);
    draft->command = (struct command){.kind = COMMAND_GUEST, .value = buf_bytes(&draft->value)};
    return true;
}

/* ---- the model ---- */

static void lose(struct person *person, int channel, raft_index index)
{
    person->loss_index = person->has_access[channel] ? index : person->loss_index;
    person->has_access[channel] = false;
}

static void follow_account(struct model *model, const struct team_entry *entry)
{
    struct account_change change;
    CHECK(command_read_account(&entry->command, &change) == 0);
    const int index = team_find_person(change.user_id);
    if (index == TEAM_NONE) {
        return; /* an invite */
    }
    struct person *person = &model->people[index];
    const bool was_guest = team_has_flag(entry->before, index, ACCOUNT_IS_GUEST);
    if (change.operation == ACCOUNT_END_GUEST) {
        const bool is_due = was_guest && person->until_ms != 0 &&
                            person->until_ms <= (uint64_t)entry->command.timestamp_ms;
        if (team_has_flag(entry->after, index, ACCOUNT_IS_DISABLED) !=
            (is_due || team_has_flag(entry->before, index, ACCOUNT_IS_DISABLED))) {
            sim_violation(entry->sim, "entry %llu is wrong about the end of guest %d",
                          (unsigned long long)entry->index, index);
        }
    } else if (change.operation == ACCOUNT_SET_GUEST) {
        team_expect(entry, team_has_flag(entry->before, index, ACCOUNT_IS_ERASED)
                               ? COMMAND_USER_NOT_FOUND
                               : COMMAND_OK);
        person->until_ms = change.until_ms;
        for (int i = 0; !was_guest && i < TEAM_PUBLIC_CHANNELS; i++) {
            person->has_access[i] =
                person->is_joined[i] && account_list_has(change.channels, team_channel_id(i));
        }
    }
}

static void follow_join_change(struct model *model, const struct team_entry *entry)
{
    struct join_change change;
    CHECK(join_change_decode(entry->command.value, &change) == 0);
    const int channel = team_find_channel(change.channel_id);
    for (struct bytes id; channel != TEAM_NONE && account_list_next(&change.user_ids, &id);) {
        struct person *person = &model->people[team_find_person(id)];
        if (change.operation == JOINS_ADD) {
            person->has_access[channel] = true;
        } else {
            lose(person, channel, entry->index);
        }
    }
}

static bool is_imported_into(const struct team_entry *entry, int person, int channel)
{
    struct import_channel change;
    return entry->command.kind == COMMAND_IMPORT_CHANNEL && entry->result.outcome == COMMAND_OK &&
           entry->channel == channel && !entry->after->channels[channel].is_trashed &&
           import_channel_decode(entry->command.value, &change) == 0 &&
           account_list_has(change.members, team_person_id(person));
}

static void follow_person(struct person *person, int index, const struct team_entry *entry)
{
    const struct command *command = &entry->command;
    const bool is_done = entry->result.outcome == COMMAND_OK;
    struct chat_reader reader;
    CHECK(chat_find_reader(entry->reference, team_person_id(index), true, &reader) == 0);
    for (int i = 0; i < TEAM_PUBLIC_CHANNELS; i++) {
        const struct channel_info *channel = &entry->after->channels[i];
        struct reader_state state = {0};
        CHECK(channel->number == 0 ||
              chat_find_reader_state(entry->reference, channel, &reader, &state) == 0);
        if (team_is_new_life(entry, i) ||
            (is_done && command->kind == COMMAND_ATTEND && command->operation == ATTENTION_LEAVE &&
             entry->channel == i && entry->author == index)) {
            lose(person, i, entry->index);
        }
        person->has_access[i] |= is_imported_into(entry, index, i) && state.is_joined;
        person->has_access[i] &= team_has_flag(entry->after, index, ACCOUNT_IS_GUEST);
        person->is_joined[i] = state.is_joined;
    }
}

static void check_guard(const struct person *person, int index, const struct team_entry *entry)
{
    const struct command_guard *guard = &entry->command.guard;
    uint8_t subject[ACCOUNT_KEY_BYTES];
    account_subject_key(team_person_id(index), subject);
    if (guard->as_of != 0 && guard->as_of < person->loss_index &&
        memcmp(guard->subject, subject, sizeof(subject)) == 0) {
        team_expect(entry, COMMAND_ACCOUNT_CHANGED);
    }
}

static void follow(void *context, const struct team_entry *entry)
{
    struct model *model = context;
    for (int i = FIRST_GUEST; i < TEAM_PEOPLE; i++) {
        check_guard(&model->people[i], i, entry);
    }
    if (entry->command.kind == COMMAND_GUEST) {
        follow_account(model, entry);
    } else if (entry->command.kind == COMMAND_CHANGE_JOINS && entry->result.outcome == COMMAND_OK) {
        follow_join_change(model, entry);
    }
    for (int i = 0; i < TEAM_PEOPLE; i++) {
        follow_person(&model->people[i], i, entry);
    }
}

/* Returns whether the channel is to have the flag. */
static bool compare_people(const struct model *model, const struct team_replica *replica,
                           int channel)
{
    const struct bytes id = team_channel_id(channel);
    bool has_guests = false;
    for (int i = 0; i < TEAM_PEOPLE; i++) {
        uint8_t subject[ACCOUNT_KEY_BYTES];
        struct buf ids = {0};
        account_subject_key(team_person_id(i), subject);
        if (channel >= TEAM_PUBLIC_CHANNELS) {
            has_guests |= team_has_flag(replica->state, i, ACCOUNT_IS_GUEST) &&
                          team_is_found(chat_find_membership(replica->chat, subject, id));
            continue;
        }
        CHECK(chat_list_guest_channels(replica->chat, subject, &ids) == 0);
        if (account_list_has(buf_bytes(&ids), id) != model->people[i].has_access[channel]) {
            sim_violation(replica->sim, "the access of person %d to channel %d on %s is wrong", i,
                          channel, replica->name);
        }
        has_guests |= model->people[i].has_access[channel];
        buf_finish(&ids);
    }
    return has_guests;
}

static void compare(const void *model, const struct team_replica *replica)
{
    for (int i = 0; i < TEAM_CHANNELS; i++) {
        struct conversation conversation;
        CHECK(CHAT_READ(replica->chat, NULL, &conversation, conversation_record,
                        team_life(&replica->state->channels[i])) == 0);
        if (compare_people(model, replica, i) !=
            ((conversation.flags & CONVERSATION_HAS_GUESTS) != 0)) {
            sim_violation(replica->sim, "channel %d on %s is wrong about having guests", i,
                          replica->name);
        }
    }
}

static const char *find_open(const void *context, const struct team_state *state)
{
    const struct model *model = context;
    for (int i = 0; i < TEAM_PEOPLE; i++) {
        if (team_has_flag(state, i, ACCOUNT_IS_GUEST) && model->people[i].until_ms != 0 &&
            !team_has_flag(state, i, ACCOUNT_IS_DISABLED)) {
            return "a guest is not disabled at their end date";
        }
    }
    return NULL;
}

const struct generator guests_generator = {
    .weight = 3,
    .model_bytes = sizeof(struct model),
    .generate = generate,
    .follow = follow,
    .compare = compare,
    .find_open = find_open,
};
