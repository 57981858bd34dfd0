/* Changes parts of profiles. Each part must be what was set last, and none is left once erased. */
#include "chat/profiles/profile.h"
#include "chat/records/record_queries.h"
#include "generators/generator.h"

struct model {
    size_t title_sizes[TEAM_PEOPLE];
    size_t phone_sizes[TEAM_PEOPLE];
};

static bool generate(void *model, struct team_draft *draft)
{
    (void)model;
    struct sim *sim = draft->sim;
    struct profile_change change = {.user_id = team_person_id((int)sim_below(sim, TEAM_PEOPLE))};
    change.fields |= sim_one_in(sim, 2) ? PROFILE_TITLE : 0;
    change.fields |= sim_one_in(sim, 2) ? PROFILE_PHONE : 0;
    change.profile.title = (struct bytes){"SRE", sim_below(sim, 4)};
    change.profile.phone = (struct bytes){"112", sim_below(sim, 4)};
    profile_encode_command(&change, &draft->value);
    CHECK(command_decode(buf_bytes(&draft->value), &draft->command) == 0);
    return true;
}

static void follow(void *context, const struct team_entry *entry)
{
    struct model *model = context;
    if (entry->command.kind != COMMAND_PROFILE) {
        return;
    }
    struct profile_change change;
    CHECK(profile_change_decode(entry->command.value, &change) == 0);
    const int person = team_find_person(change.user_id);
    const bool exists = entry->before->people[person].exists &&
                        !team_has_flag(entry->before, person, ACCOUNT_IS_ERASED);
    team_expect(entry, exists ? COMMAND_OK : COMMAND_USER_NOT_FOUND);
    if (exists && (change.fields & PROFILE_TITLE) != 0) {
        model->title_sizes[person] = change.profile.title.size;
    }
    if (exists && (change.fields & PROFILE_PHONE) != 0) {
        model->phone_sizes[person] = change.profile.phone.size;
    }
}

static void compare(const void *context, const struct team_replica *replica)
{
    const struct model *model = context;
    for (int i = 0; i < TEAM_PEOPLE; i++) {
        const bool is_gone = team_is_gone(replica->state, i);
        struct profile profile;
        CHECK(CHAT_READ(replica->chat, NULL, &profile, profile_record, team_person_id(i)) == 0);
        if (!team_has_flag(replica->state, i, ACCOUNT_IS_ERASING) &&
            (profile.title.size != (is_gone ? 0 : model->title_sizes[i]) ||
             profile.phone.size != (is_gone ? 0 : model->phone_sizes[i]))) {
            sim_violation(replica->sim, "person %d has the wrong profile on %s", i, replica->name);
        }
    }
}

const struct generator profiles_generator = {
    .weight = 1,
    .seed_min = 18000000000,
    .model_bytes = sizeof(struct model),
    .generate = generate,
    .follow = follow,
    .compare = compare,
};
