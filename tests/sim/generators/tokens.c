/* Creates tokens for the bots, and adopts them. Every node must know who created each last. */
#include "chat/accounts/account_command.h"
#include "chat/accounts/account_queries.h"
#include "chat/accounts/origins.h"
#include "generators/accounts.h"

/* Each bot has one token. */
struct model {
    bool has_token[TEAM_BOTS];
    int creators[TEAM_BOTS];
};

static struct bytes token_of(int bot, uint8_t memory[ACCOUNT_HASH_BYTES])
{
    return team_session(TEAM_PEOPLE + bot, 0, memory);
}

static bool generate(void *context, struct team_draft *draft)
{
    const struct model *model = context;
    const int bot = (int)sim_below(draft->sim, TEAM_BOTS);
    if (draft->person == TEAM_NONE || !draft->state->has_bot[bot]) {
        return false;
    }
    uint8_t memory[ACCOUNT_HASH_BYTES];
    const struct bytes token = token_of(bot, memory);
    const struct bytes actor = team_person_id(draft->person);
    if (!model->has_token[bot] && !sim_one_in(draft->sim, 4)) {
        return team_draft_account(draft, &(struct account_change){.operation = ACCOUNT_CREATE_TOKEN,
                                                                  .actor = actor,
                                                                  .user_id = team_bot_id(bot),
                                                                  .token = token,
                                                                  .is_extended = true});
    }
    token_adoption_encode(
        &(struct token_adoption){actor, team_bot_id(bot), {token.data, ACCOUNT_KEY_BYTES}},
        &draft->value);
    draft->command =
        (struct command){.kind = COMMAND_ADOPT_TOKEN, .value = buf_bytes(&draft->value)};
    return true;
}

static void follow(void *context, const struct team_entry *entry)
{
    struct model *model = context;
    struct account_change change;
    struct token_adoption adoption;
    if (entry->command.kind == COMMAND_ADOPT_TOKEN) {
        CHECK(token_adoption_decode(entry->command.value, &adoption) == 0);
        const int bot = team_find_bot(adoption.user_id);
        team_expect(entry, model->has_token[bot] ? COMMAND_OK : COMMAND_TOKEN_NOT_FOUND);
        model->creators[bot] = team_find_person(adoption.actor);
    } else if (entry->command.kind == COMMAND_ACCOUNT_EXTENDED &&
               command_read_account(&entry->command, &change) == 0 &&
               change.operation == ACCOUNT_CREATE_TOKEN) {
        const int bot = team_find_bot(change.user_id);
        team_expect(entry, COMMAND_OK);
        if (!model->has_token[bot]) {
            model->has_token[bot] = true;
            model->creators[bot] = team_find_person(change.actor);
        }
    }
}

static void compare(const void *context, const struct team_replica *replica)
{
    const struct model *model = context;
    struct buf memory = {0};
    for (int bot = 0; bot < TEAM_BOTS; bot++) {
        uint8_t hash[ACCOUNT_HASH_BYTES];
        struct account_token token = {0};
        (void)team_is_found(
            chat_find_token(replica->chat, token_of(bot, hash).data, &memory, &token));
        const int expected = model->has_token[bot] ? model->creators[bot] : TEAM_NONE;
        if (team_find_person(token.creator) != expected) {
            sim_violation(replica->sim, "bot %d has the wrong token on %s", bot, replica->name);
        }
    }
    buf_finish(&memory);
}

const struct generator tokens_generator = {
    .weight = 3,
    .model_bytes = sizeof(struct model),
    .knows_bots = true,
    .generate = generate,
    .follow = follow,
    .compare = compare,
};
