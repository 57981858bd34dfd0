/* Logs in with sessions that expire, renews them, also with tokens that are outdated, completes
 * renewals, and revokes them. The model has the time at which each token ends. */
#include "chat/renewal/renewal.h"
#include "chat/accounts/account_command.h"
#include "chat/accounts/account_queries.h"
#include "chat/chat_internal.h"
#include "generators/accounts.h"

#define TTL_MS 6000
#define MAX_MS 9000
#define OVERLAP_MS 1500
#define RECENT 5 /* of the tokens that were drawn last, one is used */

struct token {
    int person;
    raft_index login; /* 0: it was never made */
    uint64_t login_ms;
    uint64_t until_ms;  /* 0: revoked */
    bool is_stored;     /* on the reference, perhaps expired: its command is then not run again */
    raft_index renewal; /* that made it; 0: the login did */
};

struct model {
    struct token tokens[TEAM_COMMANDS_MAX];
    size_t drawn;
    uint64_t now_ms; /* of the latest entry; it goes back with a new leader's clock */
};

static struct bytes hash_of(int person, size_t number, uint8_t memory[ACCOUNT_HASH_BYTES])
{
    const struct bytes hash = team_session(person, TEAM_SESSIONS, memory);
    store_u64(memory + 2, number);
    return hash;
}

/* Returns NULL for the token of another generator. */
static struct token *token_of(struct model *model, struct bytes id)
{
    const uint8_t *bytes = id.data;
    if (id.size < ACCOUNT_KEY_BYTES || bytes[1] != TEAM_SESSIONS) {
        return NULL;
    }
    return load_u64(bytes + 2) < model->drawn ? &model->tokens[load_u64(bytes + 2)] : NULL;
}

static bool generate(void *context, struct team_draft *draft)
{
    struct model *model = context;
    if (draft->person == TEAM_NONE || model->drawn == TEAM_COMMANDS_MAX) {
        return false;
    }
    const size_t back = 1 + sim_below(draft->sim, RECENT);
    const size_t old = back <= model->drawn ? model->drawn - back : 0;
    const bool is_login = model->tokens[old].login == 0;
    const int person = is_login ? draft->person : model->tokens[old].person;
    uint8_t memory[2][ACCOUNT_HASH_BYTES];
    const struct bytes session = {hash_of(person, old, memory[0]).data, ACCOUNT_KEY_BYTES};
    const struct bytes user_id = team_person_id(person);
    if (!is_login && sim_below(draft->sim, 5) == 0) {
        return team_draft_account(draft, &(struct account_change){.operation = ACCOUNT_REVOKE,
                                                                  .actor = user_id,
                                                                  .user_id = user_id,
                                                                  .proof = session});
    }
    const bool is_completion = !is_login && sim_below(draft->sim, 3) == 0;
    const size_t next = is_completion ? old : model->drawn++;
    model->tokens[next].person = person;
    const struct bytes token = hash_of(person, next, memory[1]);
    if (is_login) {
        return team_draft_account(draft, &(struct account_change){.operation = ACCOUNT_LOGIN,
                                                                  .user_id = user_id,
                                                                  .proof = bytes_of_text("hash"),
                                                                  .token = token,
                                                                  .ttl_ms = TTL_MS});
    }
    const uint64_t overlap_ms =
        is_completion || sim_below(draft->sim, 3) == 0 ? OVERLAP_MS : TTL_MS;
    renewal_change_encode(
        &(struct renewal_change){user_id, session, token, TTL_MS, MAX_MS, overlap_ms},
        &draft->value);
    draft->command = (struct command){.kind = COMMAND_RENEWAL, .value = buf_bytes(&draft->value)};
    return true;
}

/* ---- the model ---- */

static uint64_t earlier(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static void end_login(struct model *model, raft_index login, uint64_t end_ms)
{
    for (size_t i = 0; i < model->drawn; i++) {
        if (model->tokens[i].login == login) {
            model->tokens[i].until_ms = earlier(model->tokens[i].until_ms, end_ms);
        }
    }
}

/* Returns 0 for a token that is not stored. */
static uint64_t find_end(const struct model *model, struct chat *chat, size_t number)
{
    uint8_t id[ACCOUNT_HASH_BYTES];
    struct buf memory = {0};
    struct account_token token = {0};
    (void)hash_of(model->tokens[number].person, number, id);
    (void)team_is_found(chat_find_token(chat, id, &memory, &token));
    buf_finish(&memory);
    return token.expires_ms;
}

static void follow_completion(struct model *model, const struct team_entry *entry,
                              const struct token *used)
{
    if (atomic_load(&entry->reference->command_format) < COMMAND_RESTRICTIONS_FORMAT ||
        team_has_flag(entry->before, used->person, ACCOUNT_IS_DISABLED)) {
        return;
    }
    struct token *previous = NULL;
    for (size_t i = 0; i < model->drawn; i++) {
        struct token *token = &model->tokens[i];
        const bool is_earlier =
            token->is_stored && token->login == used->login && token->renewal < used->renewal;
        if (is_earlier && (previous == NULL || token->renewal > previous->renewal)) {
            previous = token;
        }
    }
    if (previous != NULL) {
        previous->until_ms = earlier(previous->until_ms, model->now_ms + OVERLAP_MS);
    }
}

static void follow_renewal(struct model *model, const struct team_entry *entry)
{
    struct renewal_change change;
    CHECK(renewal_change_decode(entry->command.value, &change) == 0);
    struct token *old = token_of(model, change.session);
    struct token *next = token_of(model, change.token);
    const struct token before = *old;
    if (next->is_stored && next == old) {
        follow_completion(model, entry, next);
        return;
    }
    if (next->is_stored) {
        return; /* a repeat, which changes nothing */
    }
    if (before.until_ms <= model->now_ms ||
        team_has_flag(entry->before, before.person, ACCOUNT_IS_DISABLED)) {
        team_expect(entry, COMMAND_ACCOUNT_CHANGED);
        return;
    }
    team_expect(entry, COMMAND_OK);
    end_login(model, before.login, model->now_ms);
    *next = before;
    next->renewal = entry->index;
    next->until_ms = earlier(model->now_ms + TTL_MS, before.login_ms + MAX_MS);
    old->until_ms = earlier(before.until_ms, model->now_ms + change.overlap_ms);
}

static void follow(void *context, const struct team_entry *entry)
{
    struct model *model = context;
    struct account_change change = {0};
    model->now_ms = (uint64_t)entry->command.timestamp_ms;
    const bool is_renewal = entry->command.kind == COMMAND_RENEWAL;
    if (is_renewal) {
        follow_renewal(model, entry);
    }
    if (entry->command.kind == COMMAND_ACCOUNT && entry->result.outcome == COMMAND_OK) {
        CHECK(command_read_account(&entry->command, &change) == 0);
    }
    struct token *made = change.operation == ACCOUNT_LOGIN ? token_of(model, change.token) : NULL;
    if (made != NULL && !made->is_stored) {
        *made = (struct token){made->person,           entry->index, model->now_ms,
                               model->now_ms + TTL_MS, true,         0};
    }
    if (change.operation == ACCOUNT_REVOKE && token_of(model, change.proof) != NULL) {
        end_login(model, token_of(model, change.proof)->login, 0);
    }
    /* Whatever else ends a token, such as an erasure, must end the others of its login. */
    for (size_t i = 0; i < model->drawn; i++) {
        struct token *token = &model->tokens[i];
        if (token->login != 0 && team_has_returned(entry, token->person)) {
            token->until_ms = 0;
        }
        token->is_stored = find_end(model, entry->reference, i) != 0;
        if (!is_renewal && !token->is_stored && token->until_ms > model->now_ms) {
            end_login(model, token->login, 0);
        }
        if (!token->is_stored && token->until_ms <= model->now_ms) {
            token->until_ms = 0;
        }
    }
}

static void compare(const void *context, const struct team_replica *replica)
{
    const struct model *model = context;
    for (size_t i = 0; i < model->drawn; i++) {
        const uint64_t until_ms = model->tokens[i].until_ms;
        const uint64_t found_ms = find_end(model, replica->chat, i);
        if (found_ms != until_ms) {
            sim_violation(replica->sim, "token %zu ends at %llu, not %llu, on %s", i,
                          (unsigned long long)found_ms, (unsigned long long)until_ms,
                          replica->name);
        }
    }
}

const struct generator renewal_generator = {
    .weight = 4,
    .model_bytes = sizeof(struct model),
    .generate = generate,
    .follow = follow,
    .compare = compare,
};
