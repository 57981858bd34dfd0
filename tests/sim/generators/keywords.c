/* Replaces keywords. Each person must have what was set last, and none once erased. */
#include "chat/keywords/keyword_queries.h"
#include "generators/generator.h"

struct model {
    size_t sizes[TEAM_PEOPLE];
};

/* The suggestion of no language leaves alone the settings that notifications.c follows. */
static bool generate(void *model, struct team_draft *draft)
{
    (void)model;
    for (uint64_t count = sim_below(draft->sim, 4); count > 0; count--) {
        account_list_add(&draft->payload, bytes_of_text("word"));
    }
    const struct keywords_change change = {
        .settings = {.set.user_id = team_person_id((int)sim_below(draft->sim, TEAM_PEOPLE)),
                     .is_suggestion = 1},
        .has_language = 1,
        .words = buf_bytes(&draft->payload)};
    keywords_encode_command(&change, &draft->value);
    CHECK(command_decode(buf_bytes(&draft->value), &draft->command) == 0);
    return true;
}

static void follow(void *context, const struct team_entry *entry)
{
    struct model *model = context;
    if (entry->command.kind == COMMAND_KEYWORDS) {
        struct keywords_change change;
        CHECK(keywords_change_decode(entry->command.value, &change) == 0);
        const int person = team_find_person(change.settings.set.user_id);
        const bool exists = entry->before->people[person].exists &&
                            !team_has_flag(entry->before, person, ACCOUNT_IS_ERASED);
        team_expect(entry, exists ? COMMAND_OK : COMMAND_ACCOUNT_CHANGED);
        model->sizes[person] = exists ? change.words.size : 0;
    }
}

static void compare(const void *context, const struct team_replica *replica)
{
    const struct model *model = context;
    for (int i = 0; i < TEAM_PEOPLE; i++) {
        const struct reader_key reader = reader_key_of(team_person_id(i));
        struct keywords keywords;
        CHECK(chat_read_keywords(replica->chat, &reader, NULL, &keywords) == 0);
        if (!team_has_flag(replica->state, i, ACCOUNT_IS_ERASING) &&
            keywords.words.size != (team_is_gone(replica->state, i) ? 0 : model->sizes[i])) {
            sim_violation(replica->sim, "person %d has the wrong keywords on %s", i, replica->name);
        }
    }
}

const struct generator keywords_generator = {
    .weight = 1,
    .seed_min = 18000000000,
    .model_bytes = sizeof(struct model),
    .generate = generate,
    .follow = follow,
    .compare = compare,
};
