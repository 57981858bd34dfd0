/* The provider renames, disables, deletes and brings back the team's people, and hires others. The
 * model has who holds each user name, and whom the provider sees and may enable. */
#include "generators/provisioning.h"

#include "chat/accounts/account_command.h"
#include "chat/accounts/account_queries.h"
#include "chat/provisioning/lookup.h"
#include "lib/provided.h"

#define NAMES 4
#define PEOPLE (TEAM_PEOPLE + NAMES) /* a hire keeps their name, which is their id too */

struct model {
    struct person {
        bool exists;
        bool is_disabled;
        bool is_disabled_by_provider;
        bool is_deleted;
        int name; /* 0: none of `names` */
    } people[PEOPLE];
    bool has_identity_rules;
    bool is_of_stranger[1 + NAMES]; /* the name has gone to a further account, which keeps it */
};

static const char *const names[1 + NAMES] = {NULL, "hire-a", "hire-b", "hire-c", "hire-d"};

static struct bytes id_of(int person)
{
    return person < TEAM_PEOPLE ? team_person_id(person)
                                : bytes_of_text(names[1 + person - TEAM_PEOPLE]);
}

static int find_name(struct bytes text)
{
    int name = NAMES;
    while (name > 0 && !bytes_equal(text, bytes_of_text(names[name]))) {
        name--;
    }
    return name;
}

static int find_holder(const struct model *model, int name)
{
    for (int i = 0; name != 0 && i < PEOPLE; i++) {
        if (model->people[i].name == name) {
            return i;
        }
    }
    return TEAM_NONE;
}

/* Most leavers return, or the other generators would have nobody left. */
static bool generate(void *context, struct team_draft *draft)
{
    const struct model *model = context;
    struct sim *sim = draft->sim;
    int index = (int)sim_below(sim, sim_one_in(sim, 6) ? PEOPLE : TEAM_PEOPLE);
    for (int i = 0; i < TEAM_PEOPLE; i++) {
        index = model->people[i].is_disabled_by_provider && sim_one_in(sim, 2) ? i : index;
    }
    const struct person *person = &model->people[index];
    const char *name = names[1 + sim_below(sim, NAMES)];
    struct provision_change change = {.id = id_of(index)};
    struct provided sent = {.state = person->is_disabled ? PROVIDED_ACTIVE : PROVIDED_INACTIVE};
    if (person->is_deleted || sim_one_in(sim, 10)) {
        sent = (struct provided){.user_name = person->name != 0 ? names[person->name] : name};
        change = (struct provision_change){.id = bytes_of_text(sent.user_name), .is_new = 1};
    } else if (index < TEAM_PEOPLE && sim_one_in(sim, 2)) {
        sent = (struct provided){.user_name = name};
    } else if (person->name != 0 && sim_one_in(sim, 2)) {
        change.operation = PROVISION_DELETE_USER;
    }
    if (change.operation == PROVISION_DELETE_USER) {
        provision_change_encode(&change, &draft->value);
    } else {
        provided_encode(change, sent, &draft->value);
    }
    draft->command = (struct command){.kind = COMMAND_PROVISION, .value = buf_bytes(&draft->value)};
    return true;
}

/* ---- the model ---- */

static enum command_outcome set_active(struct person *person, bool is_active)
{
    if (is_active != person->is_disabled) {
        return COMMAND_OK;
    }
    if (is_active && !person->is_disabled_by_provider) {
        return COMMAND_DISABLED_BY_ADMIN;
    }
    person->is_disabled = person->is_disabled_by_provider = !is_active;
    return COMMAND_OK;
}

static bool is_covered(const struct model *model, const struct team_state *state, int index)
{
    return model->people[index].exists &&
           (index >= TEAM_PEOPLE ||
            (!team_has_flag(state, index, ACCOUNT_IS_ERASED) &&
             (!team_has_flag(state, index, ACCOUNT_IS_GUEST) ||
              (model->has_identity_rules && team_has_flag(state, index, ACCOUNT_IS_PROVISIONED)))));
}

/* Returns the holder of the name, once a deleted one has lost it. */
static int free_name(struct model *model, int name)
{
    const int holder = find_holder(model, name);
    if (holder == TEAM_NONE || !model->has_identity_rules || !model->people[holder].is_deleted) {
        return holder;
    }
    model->people[holder].name = 0;
    return TEAM_NONE;
}

static enum command_outcome create(struct model *model, const struct team_state *state, int name)
{
    const int holder = free_name(model, name);
    struct person *hire = &model->people[TEAM_PEOPLE + name - 1];
    if (holder == TEAM_NONE) {
        model->is_of_stranger[name] = hire->exists;
        *hire = hire->exists ? *hire : (struct person){.exists = true, .name = name};
        return COMMAND_OK;
    }
    if (!is_covered(model, state, holder) || !model->people[holder].is_deleted) {
        return COMMAND_USER_NAME_TAKEN;
    }
    model->people[holder].is_deleted = false;
    return set_active(&model->people[holder], true);
}

static bool has_ended_as_guest(const struct team_entry *entry, int index)
{
    struct buf memory = {0};
    struct account account;
    CHECK(chat_find_account(entry->reference, id_of(index), &memory, &account) == 0);
    buf_finish(&memory);
    return account.guest_until_ms != 0 &&
           account.guest_until_ms <= (uint64_t)entry->command.timestamp_ms;
}

static enum command_outcome decide(struct model *model, const struct team_entry *entry,
                                   const struct provision_change *change)
{
    const struct team_state *state = entry->before;
    struct provisioned_user user;
    CHECK(RECORD_DECODE(provisioned_user_record, change->user, &user) == 0);
    const int name = find_name(user.texts[PROVISIONED_USER_NAME]);
    if (change->is_new != 0) {
        return model->is_of_stranger[name] ? COMMAND_USER_NAME_TAKEN : create(model, state, name);
    }
    const int hired = find_name(change->id);
    const int index = hired != 0 ? TEAM_PEOPLE + hired - 1 : team_find_person(change->id);
    struct person *person = &model->people[index];
    if (!is_covered(model, state, index) || person->is_deleted) {
        return COMMAND_USER_NOT_FOUND;
    }
    if (name == 0 && change->is_active != 0 && person->is_disabled &&
        has_ended_as_guest(entry, index)) {
        return COMMAND_DISABLED_BY_ADMIN;
    }
    if (name == 0) {
        person->is_deleted = change->operation == PROVISION_DELETE_USER;
        return set_active(person, change->is_active != 0);
    }
    if (person->name != name &&
        (model->is_of_stranger[name] || free_name(model, name) != TEAM_NONE)) {
        return COMMAND_USER_NAME_TAKEN;
    }
    person->name = name;
    return COMMAND_OK;
}

static void follow_others(struct model *model, const struct team_entry *entry)
{
    struct account_change change = {0};
    if (entry->command.kind == COMMAND_ACCOUNT && entry->result.outcome == COMMAND_OK) {
        CHECK(command_read_account(&entry->command, &change) == 0);
    }
    for (int i = 0; i < TEAM_PEOPLE; i++) {
        struct person *person = &model->people[i];
        if (team_has_flag(entry->after, i, ACCOUNT_IS_ERASED)) {
            *person = (struct person){0};
        }
        person->exists = entry->after->people[i].exists;
        person->is_disabled = team_has_flag(entry->after, i, ACCOUNT_IS_DISABLED);
        if (change.operation == ACCOUNT_SET_DISABLED && team_find_person(change.user_id) == i) {
            person->is_disabled_by_provider = false;
            person->is_deleted &= person->is_disabled;
        }
    }
}

static void follow(void *context, const struct team_entry *entry)
{
    struct model *model = context;
    struct provision_change change;
    model->has_identity_rules = chat_command_format(entry->reference) >= COMMAND_EVIDENCE_FORMAT;
    if (entry->command.kind != COMMAND_PROVISION) {
        follow_others(model, entry);
        return;
    }
    CHECK(provision_change_decode(entry->command.value, &change) == 0);
    if (change.operation != PROVISION_GROUP) {
        struct model changed = *model;
        team_expect(entry, decide(&changed, entry, &change));
        *model = entry->result.outcome == COMMAND_OK ? changed : *model;
    }
}

static void compare_name(const struct model *model, const struct team_replica *replica, int name)
{
    const struct record_reader reader = record_reader_of_published(replica->chat);
    const int holder = find_holder(model, name);
    uint8_t hash[ACCOUNT_HASH_BYTES];
    struct buf ids = {0};
    CHECK(lookup_index(&reader, PROVISIONED_BY_USER_NAME,
                       address_hash(bytes_of_text(names[name]), hash), &ids) == 0);
    if (account_list_count(buf_bytes(&ids)) !=
            (holder != TEAM_NONE || model->is_of_stranger[name]) ||
        (holder != TEAM_NONE && !account_list_has(buf_bytes(&ids), id_of(holder)))) {
        sim_violation(replica->sim, "user name %d has the wrong holder on %s", name, replica->name);
    }
    buf_finish(&ids);
}

static void compare(const void *context, const struct team_replica *replica)
{
    const struct model *model = context;
    struct buf memory = {0};
    for (int i = 0; i < PEOPLE; i++) {
        const struct person *person = &model->people[i];
        struct account account = {0};
        if (team_is_found(chat_find_account(replica->chat, id_of(i), &memory, &account)) !=
                person->exists ||
            ((account.flags & ACCOUNT_IS_DISABLED) != 0) != person->is_disabled ||
            ((account.flags & ACCOUNT_IS_DEPROVISIONED) != 0) != person->is_deleted) {
            sim_violation(replica->sim, "the provider's person %d on %s differs from the model", i,
                          replica->name);
        }
    }
    buf_finish(&memory);
    compare_name(model, replica, 1 + (int)(chat_applied(replica->chat) % NAMES));
}

const struct generator provisioning_generator = {
    .weight = 6,
    .seed_min = TEAM_PROVISIONING_SEED_MIN,
    .model_bytes = sizeof(struct model),
    .knows_trash = true,
    .generate = generate,
    .follow = follow,
    .compare = compare,
};
