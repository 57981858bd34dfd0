/* Registers, tests and ends push subscriptions, and reports progress as the leader does. The model
 * has the cluster's key, the position, and each subscription, which ends with its session. */
#include "chat/accounts/account_command.h"
#include "chat/push/push_queries.h"
#include "generators/accounts.h"

#define ENDPOINTS 3 /* of one person; each is one letter */

struct subscription {
    bool exists;
    uint8_t session;
};

struct person {
    bool has_session[TEAM_SESSIONS];
    struct subscription subscriptions[ENDPOINTS];
    uint64_t tested_ms;
};

struct model {
    struct person people[TEAM_PEOPLE];
    uint8_t key; /* its first byte; 0: there is none */
    uint64_t position_ms;
};

static struct push_id id_of(int person, int endpoint)
{
    const char letter = (char)('a' + endpoint);
    struct push_id id = {.reader = reader_key_of(team_person_id(person))};
    account_subject_key((struct bytes){&letter, 1}, id.endpoint);
    return id;
}

static bool generate(void *context, struct team_draft *draft)
{
    static const enum push_operation operations[] = {
        PUSH_CREATE_KEY, PUSH_REGISTER,   PUSH_REGISTER, PUSH_REGISTER, PUSH_REGISTER,
        PUSH_REGISTER,   PUSH_UNREGISTER, PUSH_TEST,     PUSH_TEST,     PUSH_PROGRESS};
    const struct model *model = context;
    struct sim *sim = draft->sim;
    if (draft->person == TEAM_NONE) {
        return false;
    }
    const struct person *person = &model->people[draft->person];
    /* Each is drawn again if it does not exist, so that most commands succeed. */
    int endpoint = (int)sim_below(sim, ENDPOINTS);
    if (!person->subscriptions[endpoint].exists) {
        endpoint = (int)sim_below(sim, ENDPOINTS);
    }
    uint64_t session_number = sim_below(sim, TEAM_SESSIONS);
    if (!person->has_session[session_number]) {
        session_number = sim_below(sim, TEAM_SESSIONS);
    }
    const char letter = (char)('a' + endpoint);
    const uint8_t key[PUSH_KEY_BYTES] = {(uint8_t)(1 + sim_below(sim, UINT8_MAX))};
    const struct push_id ended = id_of(draft->person, endpoint);
    uint8_t session[ACCOUNT_HASH_BYTES];
    (void)team_session(draft->person, session_number, session);
    const struct push_change change = {
        .operation = operations[sim_below(sim, sizeof(operations) / sizeof(operations[0]))],
        .user_id = team_person_id(draft->person),
        .key = {key, sizeof(key)},
        .endpoint = {&letter, 1},
        .point = {key, PUSH_POINT_BYTES},
        .auth = {key, PUSH_AUTH_BYTES},
        .session = {session, ACCOUNT_KEY_BYTES},
        .position_ms = SIM_EPOCH_MS + sim->now_ns / MS,
        .ended = {&ended, sizeof(ended)},
    };
    push_change_encode(&change, &draft->value);
    /* Without a guard, so that apply itself must refuse somebody who was disabled meanwhile. */
    draft->command = (struct command){.kind = COMMAND_PUSH, .value = buf_bytes(&draft->value)};
    return change.operation != PUSH_PROGRESS || model->key != 0;
}

/* ---- the model ---- */

static bool is_tested_lately(const struct person *person, const struct team_entry *entry)
{
    const uint64_t now_ms = (uint64_t)entry->command.timestamp_ms;
    return person->tested_ms != 0 && person->tested_ms <= now_ms &&
           now_ms - person->tested_ms < PUSH_TEST_INTERVAL_MS;
}

static void offer_key(struct model *model, const struct team_entry *entry, struct bytes key)
{
    if (model->key == 0) {
        model->key = *(const uint8_t *)key.data;
        model->position_ms = (uint64_t)entry->command.timestamp_ms;
    }
}

static void follow_test(struct person *person, const struct team_entry *entry, bool exists)
{
    if (!exists) {
        team_expect(entry, COMMAND_PUSH_NOT_REGISTERED);
    } else if (is_tested_lately(person, entry)) {
        team_expect(entry, COMMAND_PUSH_TOO_SOON);
    } else {
        team_expect(entry, COMMAND_OK);
        person->tested_ms = (uint64_t)entry->command.timestamp_ms;
    }
}

/* Without subscriptions, only a recent test is remembered. */
static void forget_old_test(struct person *person, const struct team_entry *entry)
{
    bool is_kept = is_tested_lately(person, entry);
    for (int i = 0; i < ENDPOINTS; i++) {
        is_kept |= person->subscriptions[i].exists;
    }
    person->tested_ms = is_kept ? person->tested_ms : 0;
}

static void follow_push(struct model *model, const struct team_entry *entry)
{
    struct push_change change;
    CHECK(push_change_decode(entry->command.value, &change) == 0);
    const int number = team_find_person(change.user_id);
    const uint8_t session = ((const uint8_t *)change.session.data)[1];
    struct person *person = &model->people[number];
    struct subscription *subscription =
        &person->subscriptions[*(const char *)change.endpoint.data - 'a'];
    if (change.operation == PUSH_TEST) {
        follow_test(person, entry, subscription->exists);
        return;
    }
    if (change.operation == PUSH_REGISTER &&
        (!person->has_session[session] ||
         team_has_flag(entry->before, number, ACCOUNT_IS_DISABLED))) {
        team_expect(entry, COMMAND_ACCOUNT_CHANGED);
        return;
    }
    team_expect(entry, COMMAND_OK);
    if (change.operation == PUSH_CREATE_KEY || change.operation == PUSH_REGISTER) {
        offer_key(model, entry, change.key);
    }
    if (change.operation == PUSH_PROGRESS) {
        model->position_ms = change.position_ms;
    }
    if (change.operation != PUSH_CREATE_KEY) {
        *subscription = (struct subscription){change.operation == PUSH_REGISTER, session};
        forget_old_test(person, entry);
    }
}

static void end_subscriptions(struct person *person, const struct team_entry *entry,
                              uint8_t session)
{
    for (int i = 0; i < ENDPOINTS; i++) {
        person->subscriptions[i].exists &= person->subscriptions[i].session != session;
    }
    forget_old_test(person, entry);
}

static void follow_account(struct model *model, const struct team_entry *entry)
{
    struct account_change change;
    CHECK(command_read_account(&entry->command, &change) == 0);
    const int number = team_find_person(change.user_id);
    if (number == TEAM_NONE) {
        return; /* an invite */
    }
    struct person *person = &model->people[number];
    const struct bytes named = change.operation == ACCOUNT_REVOKE ? change.proof : change.token;
    if (named.size > 0 && ((const uint8_t *)named.data)[1] >= TEAM_SESSIONS) {
        return; /* a session of renewal.c */
    }
    if (change.token.size > 0) {
        person->has_session[((const uint8_t *)change.token.data)[1]] = true;
    } else if (change.operation == ACCOUNT_REVOKE) {
        const uint8_t session = ((const uint8_t *)change.proof.data)[1];
        person->has_session[session] = false;
        end_subscriptions(person, entry, session);
    }
}

static void follow_disabling(struct model *model, const struct team_entry *entry)
{
    for (int number = 0; number < TEAM_PEOPLE; number++) {
        const bool has_changed = team_has_flag(entry->before, number, ACCOUNT_IS_DISABLED) !=
                                 team_has_flag(entry->after, number, ACCOUNT_IS_DISABLED);
        for (uint8_t i = 0; has_changed && i < TEAM_SESSIONS; i++) {
            end_subscriptions(&model->people[number], entry, i);
            model->people[number].has_session[i] &= !team_has_returned(entry, number);
        }
    }
}

static void follow(void *context, const struct team_entry *entry)
{
    if (entry->command.kind == COMMAND_PUSH) {
        follow_push(context, entry);
    } else if ((entry->command.kind == COMMAND_ACCOUNT || entry->command.kind == COMMAND_GUEST) &&
               entry->result.outcome == COMMAND_OK) {
        follow_account(context, entry);
    }
    follow_disabling(context, entry);
}

static void compare_person(const struct person *person, const struct team_replica *replica,
                           int number)
{
    const struct reader_key reader = reader_key_of(team_person_id(number));
    struct buf memory = {0};
    struct push_account account;
    struct subscription found[ENDPOINTS] = {0};
    bool is_right = true;
    CHECK(chat_find_push_account(replica->chat, &reader, &memory, &account) == 0);
    for (struct push_subscription next; push_list_next(&account.subscriptions, &next);) {
        struct subscription *subscription = &found[*(const char *)next.endpoint.data - 'a'];
        is_right = is_right && !subscription->exists;
        *subscription = (struct subscription){true, ((const uint8_t *)next.session.data)[1]};
    }
    for (int i = 0; i < ENDPOINTS; i++) {
        const struct subscription *wanted = &person->subscriptions[i];
        is_right = is_right && found[i].exists == wanted->exists &&
                   (!wanted->exists || found[i].session == wanted->session);
    }
    if (!is_right) {
        sim_violation(replica->sim, "person %d has the wrong push subscriptions on %s", number,
                      replica->name);
    }
    buf_finish(&memory);
}

static void compare(const void *context, const struct team_replica *replica)
{
    const struct model *model = context;
    uint8_t key[PUSH_KEY_BYTES] = {0};
    uint64_t position_ms = 0;
    struct buf backlog = {0};
    (void)team_is_found(chat_find_push_key(replica->chat, key));
    (void)team_is_found(chat_find_push_position(replica->chat, &position_ms, &backlog));
    buf_finish(&backlog);
    if (key[0] != model->key || position_ms != model->position_ms) {
        sim_violation(replica->sim, "%s has the wrong push key or position", replica->name);
    }
    for (int i = 0; i < TEAM_PEOPLE; i++) {
        compare_person(&model->people[i], replica, i);
    }
}

const struct generator push_generator = {
    .weight = 8,
    .model_bytes = sizeof(struct model),
    .generate = generate,
    .follow = follow,
    .compare = compare,
};
