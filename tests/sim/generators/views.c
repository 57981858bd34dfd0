/* Opens, updates, submits and closes modals, and publishes and opens Homes. A view must have its
 * latest accepted update, a closed one must stay closed, and none may outlast its person. */
#include "chat/app_features/features.h"
#include "chat/apps/interaction.h"
#include "chat/records/record_queries.h"
#include "chat/views/view.h"
#include "generators/generator.h"

#include <stdio.h>

#define IDS 3 /* the Home, and two modals */

struct model {
    struct pair {
        bool has_direct;      /* apps.c does not expect a view to open it */
        uint64_t hashes[IDS]; /* 0: there is no such view */
        uint64_t opened_ms[IDS];
    } pairs[TEAM_PEOPLE][TEAM_BOTS];
    uint64_t now_ms;
    uint64_t hash_count;
};

static void encode_event(const struct view *view, enum interaction_type type, struct buf *out)
{
    char id[PRIVATE_ID_BYTES + 1];
    (void)snprintf(id, sizeof(id), "pvab%030llu", (unsigned long long)view->hash);
    app_event_encode(&(struct interaction){.type = type,
                                           .bot_id = view->bot_id,
                                           .user_id = view->user_id,
                                           .new_id = bytes_of_text(id)},
                     out);
}

static bool complete(struct team_draft *draft, enum command_kind kind, struct bytes sender)
{
    draft->command = (struct command){.kind = kind, .value = buf_bytes(&draft->value)};
    account_subject_key(sender, draft->command.guard.subject);
    return true;
}

static bool generate(void *context, struct team_draft *draft)
{
    static const uint64_t operations[] = {VIEW_OPEN, VIEW_UPDATE, VIEW_CLEAR, VIEW_USE_CLOSE,
                                          VIEW_USE_SUBMIT};
    struct model *model = context;
    const int bot = (int)sim_below(draft->sim, TEAM_BOTS);
    if (draft->person == TEAM_NONE || !draft->state->has_bot[bot]) {
        return false;
    }
    const struct pair *pair = &model->pairs[draft->person][bot];
    const struct view view = {team_bot_id(bot), team_person_id(draft->person),
                              .hash = ++model->hash_count, .content = {"{}", 2},
                              .external_id = {"e", sim_one_in(draft->sim, 2)}};
    if (sim_one_in(draft->sim, 5)) {
        features_change_encode(&(struct features_change){view.bot_id, .features.has_home = 1},
                               &draft->value);
        return complete(draft, COMMAND_APP_FEATURES, view.bot_id);
    }
    if (sim_one_in(draft->sim, 3)) {
        encode_event(&view, INTERACTION_HOME_OPENED, &draft->value);
        return complete(draft, COMMAND_APP_EVENT, view.user_id);
    }
    const uint64_t id = sim_below(draft->sim, IDS);
    struct view_change change = {VIEW_PUBLISH, id, id, model->now_ms, .view = view};
    if (id != VIEW_HOME_ID) {
        change.operation = operations[pair->hashes[id] != 0 ? sim_below(draft->sim, 5) : 0];
        change.view.external_id.size &= id == 1; /* otherwise one modal would close the other */
    }
    change.expected_hash = pair->hashes[id];
    if (pair->has_direct) {
        encode_event(&view, INTERACTION_VIEW_SUBMISSION, &draft->payload);
        change.interaction = buf_bytes(&draft->payload);
    }
    view_change_encode(&change, &draft->value);
    return complete(draft, COMMAND_VIEW,
                    change.operation <= VIEW_REJECT ? view.bot_id : view.user_id);
}

static bool is_certain(const struct model *model, const struct pair *pair, uint64_t id)
{
    return id == VIEW_HOME_ID || model->now_ms < pair->opened_ms[id] + VIEW_LIFETIME_MS;
}

static void follow_change(struct model *model, const struct team_entry *entry,
                          const struct view_change *change)
{
    struct pair *pair =
        &model->pairs[team_find_person(change->view.user_id)][team_find_bot(change->view.bot_id)];
    const uint64_t id = change->view_id;
    if (change->operation == VIEW_CLEAR || change->operation == VIEW_USE_CLOSE) {
        pair->hashes[id] = 0;
    }
    if (change->operation > VIEW_PUBLISH || pair->hashes[id] == change->view.hash) {
        return;
    }
    if (change->operation == VIEW_OPEN) {
        if (pair->opened_ms[id] != 0 && is_certain(model, pair, id)) {
            team_expect(entry, COMMAND_TRIGGER_USED);
        }
        pair->opened_ms[id] = (uint64_t)entry->command.timestamp_ms;
    } else if (change->expected_hash != 0 && change->expected_hash != pair->hashes[id]) {
        team_expect(entry, COMMAND_VIEW_CHANGED);
    }
    pair->hashes[id] = change->view.hash;
}

/* Log time has turned back by more than a lifetime, which may end the open modals. */
static void expire_all(struct model *model)
{
    for (int i = 0; i < TEAM_PEOPLE * TEAM_BOTS; i++) {
        uint64_t *opened_ms = model->pairs[i % TEAM_PEOPLE][i / TEAM_PEOPLE].opened_ms;
        for (int id = 0; id < IDS; id++) {
            opened_ms[id] = opened_ms[id] != 0 ? 1 : 0;
        }
    }
}

static void follow(void *context, const struct team_entry *entry)
{
    struct model *model = context;
    const struct command *command = &entry->command;
    struct view_change change;
    struct interaction interaction;
    if ((uint64_t)command->timestamp_ms > model->now_ms) {
        model->now_ms = (uint64_t)command->timestamp_ms;
    }
    if (command->kind == COMMAND_VIEW &&
        (uint64_t)command->timestamp_ms + VIEW_LIFETIME_MS < model->now_ms) {
        expire_all(model);
    }
    if (entry->result.outcome != COMMAND_OK) {
        return;
    }
    if (command->kind == COMMAND_VIEW && view_change_decode(command->value, &change) == 0 &&
        change.operation != VIEW_SWEEP) {
        follow_change(model, entry, &change);
    } else if (command->kind == COMMAND_APP_EVENT &&
               app_event_decode(command->value, &interaction) == 0 &&
               interaction.type == INTERACTION_HOME_OPENED) {
        model->pairs[team_find_person(interaction.user_id)][team_find_bot(interaction.bot_id)]
            .has_direct = true;
    }
}

static void compare(const void *context, const struct team_replica *replica)
{
    const struct model *model = context;
    for (int i = 0; i < TEAM_PEOPLE * TEAM_BOTS * IDS; i++) {
        const int person = i % TEAM_PEOPLE;
        const int bot = i / TEAM_PEOPLE % TEAM_BOTS;
        const uint64_t id = (uint64_t)i / TEAM_PEOPLE / TEAM_BOTS;
        const struct pair *pair = &model->pairs[person][bot];
        if ((pair->hashes[id] == 0 && pair->opened_ms[id] == 0) ||
            team_has_flag(replica->state, person, ACCOUNT_IS_ERASING)) {
            continue;
        }
        const struct view_pair keys = view_pair_of(team_bot_id(bot), team_person_id(person));
        const uint64_t expected = team_is_gone(replica->state, person) ? 0 : pair->hashes[id];
        struct view view;
        CHECK(chat_read_value(replica->chat, NULL, &modal_record, &view, view_key_of(&keys, id)) ==
              0);
        if (view.hash != expected && is_certain(model, pair, id)) {
            sim_violation(replica->sim, "%s has the wrong view", replica->name);
        }
    }
}

const struct generator views_generator = {
    .weight = 6,
    .model_bytes = sizeof(struct model),
    .generate = generate,
    .follow = follow,
    .compare = compare,
};
