/* The provider and admins change two groups, which have channels. The model has no tasks. It has
 * who may enter or lose each channel in a step, and who must have done so when no step is left. */
#include "chat/attention/attention_queries.h"
#include "chat/channels/conversation_queries.h"
#include "chat/channels/permissions.h"
#include "chat/groups/group_queries.h"
#include "chat/make_private/move.h"
#include "chat/provisioning/provisioning.h"
#include "chat/records/record_queries.h"
#include "generators/provisioning.h"

#define GROUPS 2

/* Each set has a bit for a person or a channel. */
struct debt {
    unsigned may;
    unsigned must;
};

struct group {
    bool exists;
    bool is_provisioned;
    unsigned members;
    unsigned channels;
};

struct model {
    struct group groups[GROUPS];
    struct debt additions[GROUPS][TEAM_CHANNELS];
    struct debt removals[TEAM_CHANNELS];
    struct debt grants[TEAM_CHANNELS]; /* the memberships that a group may or must take away */
    /* As the reference has them. */
    bool has_identity_rules;
    unsigned present[TEAM_CHANNELS];
    unsigned owners[TEAM_CHANNELS];
    bool has_tasks;
};

static const char *const group_ids[GROUPS] = {"sales", "staff"};

static bool has(unsigned set, int member)
{
    return (set >> member & 1) != 0;
}

static unsigned set_of(struct bytes list, int (*find)(struct bytes id))
{
    unsigned set = 0;
    for (struct bytes id; account_list_next(&list, &id);) {
        set |= 1u << find(id);
    }
    return set;
}

static unsigned people_with(const struct team_state *state, unsigned flags)
{
    unsigned set = 0;
    for (int i = 0; i < TEAM_PEOPLE; i++) {
        set |= (unsigned)((state->people[i].flags & flags) != 0) << i;
    }
    return set;
}

static int find_group(struct bytes id)
{
    int group = GROUPS - 1;
    while (group != TEAM_NONE && !bytes_equal(id, bytes_of_text(group_ids[group]))) {
        group--;
    }
    return group;
}

bool team_is_in_channel(const struct team_entry *entry, int person, int channel)
{
    const struct channel_info *info = &entry->after->channels[channel];
    if (info->number == 0) {
        return false;
    }
    if (channel >= TEAM_PUBLIC_CHANNELS) {
        uint8_t subject[ACCOUNT_KEY_BYTES];
        account_subject_key(team_person_id(person), subject);
        return team_is_found(
            chat_find_membership(entry->reference, subject, team_channel_id(channel)));
    }
    struct chat_reader reader;
    struct reader_state state;
    CHECK(chat_find_reader(entry->reference, team_person_id(person), true, &reader) == 0);
    CHECK(chat_find_reader_state(entry->reference, info, &reader, &state) == 0);
    return state.is_joined;
}

/* ---- commands ---- */

static void draft_channels(struct team_draft *draft, struct bytes group_id)
{
    struct buf public_ids = {0};
    for (int i = 0; i < TEAM_CHANNELS; i++) {
        const struct channel_info *info = &draft->state->channels[i];
        const bool is_public = i < TEAM_PUBLIC_CHANNELS;
        if (info->number != 0 && !info->is_trashed && sim_one_in(draft->sim, 3) == is_public) {
            account_list_add(&draft->payload, team_channel_id(i));
        }
        if (is_public) {
            account_list_add(&public_ids, team_channel_id(i));
        }
    }
    group_channels_encode(
        &(struct group_channels_change){GROUP_CHANNELS_SET, group_id, buf_bytes(&draft->payload),
                                        sim_one_in(draft->sim, 4) ? 0 : GRANT_PRIVATE_MANAGE,
                                        buf_bytes(&public_ids)},
        &draft->value);
    buf_finish(&public_ids);
}

static void draft_provision(struct team_draft *draft, const struct group *group, struct bytes id)
{
    const unsigned unseen =
        people_with(draft->state, ACCOUNT_IS_GUEST | ACCOUNT_IS_ERASED | ACCOUNT_IS_DEPROVISIONED);
    struct buf removed = {0};
    for (int i = 0; i < TEAM_PEOPLE; i++) {
        if (draft->state->people[i].exists && sim_one_in(draft->sim, has(unseen, i) ? 8 : 2)) {
            account_list_add(has(group->members, i) ? &removed : &draft->payload,
                             team_person_id(i));
        }
    }
    provision_change_encode(
        &(struct provision_change){
            PROVISION_GROUP, id, .is_new = !group->exists, .fields = PROVISION_GROUP_NAME,
            .name = id, .added = buf_bytes(&draft->payload), .removed = buf_bytes(&removed)},
        &draft->value);
    buf_finish(&removed);
}

static void draft_group(struct team_draft *draft, struct bytes id)
{
    struct group_change change = {.operation = GROUP_DELETE, .group_id = id};
    if (!sim_one_in(draft->sim, 4)) {
        for (int i = 0; i < TEAM_PEOPLE; i++) {
            if (draft->state->people[i].exists && sim_one_in(draft->sim, 2)) {
                account_list_add(&draft->payload, team_person_id(i));
            }
        }
        change = (struct group_change){GROUP_SET, id, id, .members = buf_bytes(&draft->payload)};
    }
    group_change_encode(&change, &draft->value);
}

static bool generate(void *context, struct team_draft *draft)
{
    const struct model *model = context;
    const uint64_t index = sim_below(draft->sim, GROUPS);
    const struct group *group = &model->groups[index];
    const struct bytes id = bytes_of_text(group_ids[index]);
    struct command command = {.kind = COMMAND_PROVISION, .guard = draft->command.guard};
    if (group->exists && sim_one_in(draft->sim, group->channels == 0 ? 1 : 4)) {
        command.kind = COMMAND_GROUP_CHANNELS;
        draft_channels(draft, id);
    } else if (sim_one_in(draft->sim, 4)) {
        command.kind = COMMAND_GROUP;
        draft_group(draft, id);
    } else {
        draft_provision(draft, group, id);
    }
    command.value = buf_bytes(&draft->value);
    draft->command = command;
    return draft->person != TEAM_NONE && draft->channel != TEAM_NONE;
}

/* ---- changes ---- */

static void owe(struct debt *debt, unsigned people)
{
    debt->may |= people;
    debt->must |= people;
}

static unsigned person_of(struct bytes key)
{
    unsigned person = 0;
    for (int i = 0; i < TEAM_PEOPLE; i++) {
        uint8_t subject[ACCOUNT_KEY_BYTES];
        account_subject_key(team_person_id(i), subject);
        person |= (unsigned)bytes_equal(key, (struct bytes){subject, sizeof(subject)}) << i;
    }
    return person;
}

static unsigned sender_of(const struct team_entry *entry)
{
    return person_of((struct bytes){entry->command.guard.subject, ACCOUNT_KEY_BYTES});
}

static void set_members(struct model *model, const struct team_entry *entry, int index,
                        unsigned members)
{
    struct group *group = &model->groups[index];
    for (int i = 0; i < TEAM_CHANNELS; i++) {
        if (has(group->channels, i)) {
            owe(&model->additions[index][i], members & ~group->members & ~sender_of(entry));
            owe(&model->removals[i], i < TEAM_PUBLIC_CHANNELS ? 0 : group->members & ~members);
        }
    }
    group->exists = true;
    group->members = members;
}

static void follow_group(struct model *model, const struct team_entry *entry)
{
    struct group_change change;
    CHECK(group_change_decode(entry->command.value, &change) == 0);
    const int index = find_group(change.group_id);
    if (index == TEAM_NONE || entry->result.outcome != COMMAND_OK) {
        return; /* groups.c has these outcomes */
    }
    if (change.operation == GROUP_SET) {
        set_members(model, entry, index, set_of(change.members, team_find_person));
    } else {
        model->groups[index] = (struct group){0};
    }
}

static void follow_provision(struct model *model, const struct team_entry *entry)
{
    struct provision_change change;
    CHECK(provision_change_decode(entry->command.value, &change) == 0);
    const int person = team_find_person(change.id);
    if (change.operation == PROVISION_DELETE_USER && person != TEAM_NONE &&
        entry->result.outcome == COMMAND_OK) {
        for (int i = 0; i < GROUPS; i++) {
            if (model->groups[i].is_provisioned) {
                set_members(model, entry, i, model->groups[i].members & ~(1u << person));
            }
        }
    }
    if (change.operation != PROVISION_GROUP) {
        return;
    }
    const int index = find_group(change.id);
    struct group *group = &model->groups[index];
    const unsigned unseen =
        people_with(entry->before, ACCOUNT_IS_GUEST | ACCOUNT_IS_ERASED | ACCOUNT_IS_DEPROVISIONED);
    const unsigned added = set_of(change.added, team_find_person) & ~group->members;
    const unsigned removed = set_of(change.removed, team_find_person);
    if (group->exists == (change.is_new != 0)) {
        team_expect(entry, group->exists ? COMMAND_GROUP_NAME_TAKEN : COMMAND_GROUP_NOT_FOUND);
    } else if ((added & unseen) != 0 && !model->has_identity_rules) {
        team_expect(entry, COMMAND_USER_NOT_FOUND);
    } else {
        team_expect(entry, COMMAND_OK);
        set_members(model, entry, index, (group->members | (added & ~unseen)) & ~removed);
        group->is_provisioned = true;
    }
}

static bool is_closed(const struct team_entry *entry, int channel)
{
    const struct channel_info *info = &entry->after->channels[channel];
    struct conversation conversation;
    CHECK(CHAT_READ(entry->reference, NULL, &conversation, conversation_record, team_life(info)) ==
          0);
    return info->number == 0 || info->is_trashed ||
           (conversation.flags & CONVERSATION_IS_ARCHIVED) != 0;
}

/* group_channels_test has the refusals. */
static void follow_setting(struct model *model, const struct team_entry *entry,
                           const struct group_channels_change *change)
{
    const int index = find_group(change->group_id);
    struct group *group = &model->groups[index];
    const unsigned channels = set_of(change->channel_ids, team_find_channel);
    if (!group->exists) {
        team_expect(entry, COMMAND_GROUP_NOT_FOUND);
    }
    for (int i = 0; entry->result.outcome == COMMAND_OK && i < TEAM_CHANNELS; i++) {
        if (!has(channels & ~group->channels, i)) {
            continue;
        }
        const bool is_outsider = i >= TEAM_PUBLIC_CHANNELS && change->grants == 0 &&
                                 (model->present[i] & sender_of(entry)) == 0;
        if (is_outsider || (model->has_identity_rules ? entry->after->channels[i].is_trashed
                                                      : is_closed(entry, i))) {
            sim_violation(entry->sim, "entry %llu may not give channel %d to a group",
                          (unsigned long long)entry->index, i);
        }
        owe(&model->additions[index][i], group->members & ~sender_of(entry));
    }
    group->channels = entry->result.outcome == COMMAND_OK ? channels : group->channels;
}

/* ---- steps ---- */

static unsigned owner_of(const struct team_entry *entry, int channel)
{
    struct buf memory = {0};
    struct conversation conversation;
    CHECK(CHAT_READ(entry->reference, &memory, &conversation, conversation_record,
                    team_life(&entry->after->channels[channel])) == 0);
    const unsigned owner = person_of(conversation.owner);
    buf_finish(&memory);
    return owner;
}

static unsigned added_by_hand(const struct team_entry *entry, int channel)
{
    const struct command *command = &entry->command;
    unsigned people = 0;
    for (int i = 0; i < TEAM_PEOPLE; i++) {
        people |= (unsigned)(command->kind == COMMAND_ADD_MEMBERS &&
                             entry->result.outcome == COMMAND_OK &&
                             team_find_channel(command->channel_id) == channel &&
                             account_list_has(command->payload, team_person_id(i)))
                  << i;
    }
    return people & ~sender_of(entry);
}

/* Returns whether a debt is left. What has once been moot may have been skipped then. */
static bool follow_channel(struct model *model, const struct team_entry *entry, int channel,
                           bool is_step)
{
    unsigned present = 0;
    for (int i = 0; i < TEAM_PEOPLE; i++) {
        present |= (unsigned)team_is_in_channel(entry, i, channel) << i;
    }
    const unsigned barred =
        is_closed(entry, channel) ? ~0u : people_with(entry->after, ACCOUNT_IS_GUEST);
    unsigned entitled = 0, expected = 0, owed = 0;
    for (int i = 0; i < GROUPS; i++) {
        const struct group *group = &model->groups[i];
        struct debt *addition = &model->additions[i][channel];
        const unsigned members = has(group->channels, channel) ? group->members : 0;
        entitled |= members;
        expected |= addition->may & members & ~barred;
        addition->must &= members & ~barred & ~present;
        const bool may_wait = model->has_identity_rules && is_closed(entry, channel);
        addition->may = model->has_tasks || may_wait ? addition->may : 0;
        owed |= addition->must;
    }
    struct debt *removal = &model->removals[channel];
    const unsigned gained = present & ~model->present[channel];
    const unsigned lost = model->present[channel] & ~present;
    struct debt *grants = &model->grants[channel];
    const unsigned owner = model->has_identity_rules ? owner_of(entry, channel) : 0;
    const unsigned removable =
        model->has_identity_rules ? grants->may & ~model->owners[channel] : ~0u;
    if (is_step &&
        ((gained & ~expected) != 0 || (lost & ~(removal->may & removable & ~entitled)) != 0)) {
        sim_violation(entry->sim, "entry %llu has changed the wrong members of channel %d",
                      (unsigned long long)entry->index, channel);
    }
    if (model->has_identity_rules) {
        const unsigned kept = present & ~added_by_hand(entry, channel);
        *grants = (struct debt){grants->may & kept, grants->must & kept};
        owe(grants, is_step ? gained : 0);
        removal->must &= grants->must & ~owner;
    }
    removal->must &= present & ~entitled;
    if (!model->has_identity_rules) { /* as if the next entry were the first of format 14 */
        *grants = (struct debt){present & (entitled | removal->may),
                                present & (entitled | removal->must)};
    }
    model->owners[channel] = owner;
    removal->may = model->has_tasks ? removal->may : 0;
    model->present[channel] = present;
    return (owed | removal->must) != 0;
}

/* Returns the groups that keep the channel which this entry makes private. */
static unsigned find_keepers(const struct model *model, const struct team_entry *entry)
{
    struct move_change change;
    if (!model->has_identity_rules || entry->command.kind != COMMAND_MAKE_PRIVATE ||
        !team_is_new_life(entry, TEAM_MOVED_CHANNEL) ||
        move_change_decode(entry->command.value, &change) != 0) {
        return 0;
    }
    unsigned keepers = 0;
    for (int i = 0; i < GROUPS; i++) {
        const struct group *group = &model->groups[i];
        keepers |= (unsigned)(has(group->channels, team_find_channel(change.channel_id)) &&
                              (group->members & ~set_of(change.member_ids, team_find_person)) == 0)
                   << i;
    }
    return keepers;
}

static void follow(void *context, const struct team_entry *entry)
{
    struct model *model = context;
    struct group_channels_change change = {0};
    const bool is_admitted = entry->result.outcome != COMMAND_ACCOUNT_CHANGED;
    model->has_identity_rules = chat_command_format(entry->reference) >= COMMAND_EVIDENCE_FORMAT;
    if (is_admitted && entry->command.kind == COMMAND_GROUP) {
        follow_group(model, entry);
    } else if (is_admitted && entry->command.kind == COMMAND_PROVISION) {
        follow_provision(model, entry);
    } else if (is_admitted && entry->command.kind == COMMAND_GROUP_CHANNELS) {
        CHECK(group_channels_decode(entry->command.value, &change) == 0);
    }
    const bool is_step = change.operation == GROUP_CHANNELS_STEP;
    if (change.operation == GROUP_CHANNELS_SET) {
        follow_setting(model, entry, &change);
    } else if (is_step && sim_one_in(entry->sim, 32)) {
        sim_faults_interrupt_leader(entry->sim); /* the next one must finish the tasks */
    }
    model->has_tasks =
        team_is_found(chat_get_record(entry->reference, RECORD_KEY(group_task_count_record), NULL));
    const unsigned keepers = find_keepers(model, entry);
    for (int i = 0; i < TEAM_CHANNELS; i++) {
        for (int group = 0; group < GROUPS; group++) {
            model->groups[group].members &= ~people_with(entry->after, ACCOUNT_IS_ERASED);
            model->groups[group].channels &= ~((unsigned)team_is_new_life(entry, i) << i);
            if (i == TEAM_MOVED_CHANNEL && has(keepers, group)) {
                model->groups[group].channels |= 1u << i;
                owe(&model->grants[i], model->groups[group].members);
            }
        }
        if (follow_channel(model, entry, i, is_step) && !model->has_tasks) {
            sim_violation(entry->sim, "after entry %llu, channel %d will not follow its groups",
                          (unsigned long long)entry->index, i);
        }
    }
}

static void compare(const void *context, const struct team_replica *replica)
{
    const struct model *model = context;
    const uint64_t index = chat_applied(replica->chat) % GROUPS;
    const struct group *group = &model->groups[index];
    const struct bytes id = bytes_of_text(group_ids[index]);
    struct buf members = {0}, stored = {0}, channels = {0};
    CHECK(chat_list_group_members(replica->chat, id, &members) == 0);
    CHECK(chat_read_record(replica->chat, RECORD_KEY(group_channels_record, id), &stored) == 0);
    CHECK(chat_list_group_channels(replica->chat, buf_bytes(&stored), &channels) == 0);
    if (team_is_found(chat_find_group(replica->chat, id)) != group->exists ||
        (set_of(buf_bytes(&members), team_find_person) &
         ~people_with(replica->state, ACCOUNT_IS_ERASING)) != group->members ||
        set_of(buf_bytes(&channels), team_find_channel) != group->channels) {
        sim_violation(replica->sim, "the group %s on %s differs from the model", group_ids[index],
                      replica->name);
    }
    buf_finish(&members);
    buf_finish(&stored);
    buf_finish(&channels);
}

static const char *find_open(const void *context, const struct team_state *state)
{
    const struct model *model = context;
    return model->has_tasks ? "the channels of a group have not followed it" : NULL;
}

const struct generator group_channels_generator = {
    .weight = 12,
    .seed_min = TEAM_PROVISIONING_SEED_MIN,
    .model_bytes = sizeof(struct model),
    .knows_trash = true,
    .knows_policy = true,
    .generate = generate,
    .follow = follow,
    .compare = compare,
    .find_open = find_open,
};
