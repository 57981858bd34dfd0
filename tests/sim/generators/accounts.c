/* Creates the team's people, logs them in and out, and disables them. The rules of accounts have
 * their model in node_sim_accounts_model.c; this one has the extended changes. */
#include "generators/accounts.h"

#include "chat/accounts/account_command.h"
#include "chat/accounts/account_queries.h"

#include <string.h>

#define PASSWORD "hash"
#define UNCLAIMED_PERSON (TEAM_PEOPLE - 1) /* an admin creates this one, without a password */

struct model {
    char statuses[TEAM_PEOPLE]; /* one letter; 0: none */
};

struct bytes team_session(int person, uint64_t number, uint8_t memory[ACCOUNT_HASH_BYTES])
{
    memset(memory, 1, ACCOUNT_HASH_BYTES);
    memory[0] = (uint8_t)person;
    memory[1] = (uint8_t)number;
    return (struct bytes){memory, ACCOUNT_HASH_BYTES};
}

bool team_draft_account(struct team_draft *draft, const struct account_change *change)
{
    account_change_encode(change, &draft->payload);
    draft->command = (struct command){
        .kind = change->is_extended ? COMMAND_ACCOUNT_EXTENDED : COMMAND_ACCOUNT,
        .payload = buf_bytes(&draft->payload),
    };
    return true;
}

static bool generate(void *model, struct team_draft *draft)
{
    (void)model;
    struct sim *sim = draft->sim;
    int person = (int)sim_below(sim, TEAM_PEOPLE);
    for (int i = 0; i < 2 && draft->state->people[person].exists; i++) {
        person = (int)sim_below(sim, TEAM_PEOPLE);
    }
    uint8_t memory[ACCOUNT_HASH_BYTES];
    const struct bytes session = team_session(person, sim_below(sim, TEAM_SESSIONS), memory);
    const uint8_t code[ACCOUNT_HASH_BYTES] = {(uint8_t)person};
    const char status = (char)('a' + sim_below(sim, 26));
    const uint64_t dice = sim_below(sim, 10);
    struct account_change change = {.user_id = team_person_id(person)};
    if (!draft->state->people[person].exists && person == UNCLAIMED_PERSON) {
        change.operation = ACCOUNT_CREATE_USER;
        change.is_extended = true;
        change.email = bytes_of_text("new@example.org");
    } else if (!draft->state->people[person].exists) {
        change.operation = ACCOUNT_REGISTER;
        change.options = ACCOUNT_WITH_SETUP_CODE;
        change.proof = (struct bytes){code, sizeof(code)};
        change.password = bytes_of_text(PASSWORD);
        change.token = session;
    } else if (dice < 4) {
        change.operation = ACCOUNT_LOGIN;
        change.proof = bytes_of_text(PASSWORD);
        change.token = session;
    } else if (dice < 6) {
        change.operation = ACCOUNT_REVOKE;
        change.actor = change.user_id;
        change.proof = (struct bytes){session.data, ACCOUNT_KEY_BYTES};
    } else if (dice < 9) {
        change.operation = ACCOUNT_SET_STATUS;
        change.is_extended = true;
        change.status = (struct bytes){&status, 1};
    } else {
        change.operation = ACCOUNT_SET_DISABLED;
        change.options =
            team_has_flag(draft->state, person, ACCOUNT_IS_DISABLED) ? 0 : ACCOUNT_WITH_DISABLED;
    }
    return team_draft_account(draft, &change);
}

static void follow(void *context, const struct team_entry *entry)
{
    struct model *model = context;
    struct account_change change;
    if (entry->command.kind != COMMAND_ACCOUNT_EXTENDED) {
        return;
    }
    CHECK(command_read_account(&entry->command, &change) == 0);
    if (change.operation == ACCOUNT_CREATE_TOKEN) {
        return; /* see tokens.c */
    }
    const int person = team_find_person(change.user_id);
    if (change.operation == ACCOUNT_CREATE_USER) {
        team_expect(entry, entry->before->people[person].exists ? COMMAND_USER_EXISTS : COMMAND_OK);
    } else if (team_has_flag(entry->before, person, ACCOUNT_IS_ERASED)) {
        team_expect(entry, COMMAND_USER_NOT_FOUND);
    } else {
        team_expect(entry, COMMAND_OK);
        model->statuses[person] = *(const char *)change.status.data;
    }
}

static void compare(const void *context, const struct team_replica *replica)
{
    const struct model *model = context;
    struct buf memory = {0};
    for (int i = 0; i < TEAM_PEOPLE; i++) {
        struct account account = {0};
        (void)team_is_found(chat_find_account(replica->chat, team_person_id(i), &memory, &account));
        const bool has_status =
            model->statuses[i] != 0 && !team_has_flag(replica->state, i, ACCOUNT_IS_ERASED);
        if (!bytes_equal(account.status, (struct bytes){&model->statuses[i], has_status})) {
            sim_violation(replica->sim, "person %d has the wrong status on %s", i, replica->name);
        }
    }
    buf_finish(&memory);
}

const struct generator accounts_generator = {
    .weight = 8,
    .model_bytes = sizeof(struct model),
    .generate = generate,
    .follow = follow,
    .compare = compare,
};
