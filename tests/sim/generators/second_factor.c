/* Sets up, uses and removes a second factor. No code may work twice, and no wrong one at all.
 *
 * The account is not of the team, whose models expect that a password suffices. */
#include "chat/second_factor/second_factor.h"
#include "chat/accounts/account_command.h"
#include "chat/accounts/account_queries.h"
#include "generators/generator.h"

#include <string.h>

#define USER bytes_of_text("careful")
#define PASSWORD bytes_of_text("hash")

static const uint8_t secret[TOTP_SECRET_BYTES] = {1};
static const uint8_t session[ACCOUNT_HASH_BYTES] = {0xfa, 0xc7};

struct model {
    uint64_t now_ms; /* of the latest command */
    uint32_t logins; /* that were generated */
    bool exists;
    bool has_setup;
    bool has_factor;
    size_t used_count;
    uint8_t used[TEAM_COMMANDS_MAX][ACCOUNT_HASH_BYTES];
    bool has_session[TEAM_COMMANDS_MAX + 1];
};

/* The recovery codes are the first letters. */
static void hash_letter(size_t number, uint8_t out[ACCOUNT_HASH_BYTES])
{
    const char letter = (char)('a' + number);
    second_factor_hash_code(USER, (struct bytes){&letter, 1}, out);
}

static void hash_step(uint64_t step, uint8_t out[ACCOUNT_HASH_BYTES])
{
    char code[TOTP_DIGITS];
    totp_write_code(secret, step, code);
    second_factor_hash_code(USER, (struct bytes){code, sizeof(code)}, out);
}

static void append_login(struct model *model, struct buf *out)
{
    uint8_t token[ACCOUNT_HASH_BYTES] = {0xfa, 0xc7};
    struct account_change change = {.operation = ACCOUNT_LOGIN,
                                    .user_id = USER,
                                    .proof = PASSWORD,
                                    .token = {token, sizeof(token)}};
    if (model->exists) {
        store_u32(token + 2, ++model->logins);
    } else {
        change.operation = ACCOUNT_REGISTER;
        change.options = ACCOUNT_WITH_SETUP_CODE;
        change.proof = change.token;
        change.password = PASSWORD;
    }
    account_change_append_command(&change, out);
}

static bool generate(void *context, struct team_draft *draft)
{
    struct model *model = context;
    const uint64_t dice = sim_below(draft->sim, 12);
    uint8_t code[ACCOUNT_HASH_BYTES];
    uint8_t recovery[SECOND_FACTOR_RECOVERY_CODES][ACCOUNT_HASH_BYTES];
    struct second_factor_change change = {.user_id = USER, .code = {code, sizeof(code)}};
    if (model->has_factor && sim_below(draft->sim, 2) == 0) {
        hash_letter(SECOND_FACTOR_RECOVERY_CODES - sim_below(draft->sim, 3), code);
    } else {
        hash_step(model->now_ms / TOTP_STEP_MS + sim_below(draft->sim, 3), code);
    }
    if (!model->exists || (model->has_factor && dice > 1)) {
        change.operation = SECOND_FACTOR_PROVE;
        append_login(model, &draft->payload);
        change.inner = buf_bytes(&draft->payload);
    } else if (model->has_factor) {
        change.operation = dice == 0 ? SECOND_FACTOR_REMOVE : SECOND_FACTOR_OVERRIDE;
        change.password = PASSWORD;
        change.code.size = dice == 0 ? sizeof(code) : 0;
    } else if (model->has_setup) {
        for (size_t i = 0; i < SECOND_FACTOR_RECOVERY_CODES; i++) {
            hash_letter(i, recovery[i]);
        }
        change.operation = SECOND_FACTOR_CONFIRM;
        change.session = (struct bytes){session, ACCOUNT_KEY_BYTES};
        change.recovery_codes = (struct bytes){recovery, sizeof(recovery)};
    } else {
        change = (struct second_factor_change){.operation = SECOND_FACTOR_BEGIN,
                                               .user_id = USER,
                                               .password = PASSWORD,
                                               .session = {session, ACCOUNT_KEY_BYTES},
                                               .secret = {secret, sizeof(secret)}};
    }
    second_factor_append_command(&change, &draft->value);
    CHECK(command_decode(buf_bytes(&draft->value), &draft->command) == 0);
    return true;
}

static bool is_valid(const struct model *model, struct bytes code, uint64_t now_ms)
{
    uint8_t hash[ACCOUNT_HASH_BYTES];
    bool is_known = false;
    for (size_t i = 0; model->has_factor && i < SECOND_FACTOR_RECOVERY_CODES; i++) {
        hash_letter(i, hash);
        is_known |= memcmp(hash, code.data, sizeof(hash)) == 0;
    }
    for (uint64_t i = 0; i < 3; i++) {
        hash_step(now_ms / TOTP_STEP_MS + i - 1, hash);
        is_known |= memcmp(hash, code.data, sizeof(hash)) == 0;
    }
    for (size_t i = 0; i < model->used_count; i++) {
        is_known &= memcmp(model->used[i], code.data, sizeof(hash)) != 0;
    }
    return is_known;
}

/* Returns false if the login needs no code: there is no factor, or it was proposed again. */
static bool follow_login(struct model *model, const struct command *inner, bool is_done)
{
    struct account_change login;
    CHECK(command_read_account(inner, &login) == 0);
    bool *has_session = &model->has_session[load_u32((const uint8_t *)login.token.data + 2) %
                                            (TEAM_COMMANDS_MAX + 1)];
    const bool needs_code = model->has_factor && !*has_session && login.operation == ACCOUNT_LOGIN;
    *has_session |= is_done;
    model->exists |= is_done;
    return needs_code;
}

static void renew_recovery_codes(struct model *model)
{
    uint8_t hash[ACCOUNT_HASH_BYTES];
    for (size_t i = 0; i < SECOND_FACTOR_RECOVERY_CODES; i++) {
        hash_letter(i, hash);
        for (size_t at = 0; at < model->used_count; at++) {
            if (memcmp(model->used[at], hash, sizeof(hash)) == 0) {
                memset(model->used[at], 0, sizeof(hash));
            }
        }
    }
}

static void follow(void *context, const struct team_entry *entry)
{
    struct model *model = context;
    struct second_factor_change change;
    struct command inner;
    model->now_ms = (uint64_t)entry->command.timestamp_ms;
    if (second_factor_read_command(&entry->command, &change, &inner) != 0 ||
        entry->result.outcome != COMMAND_OK) {
        return;
    }
    const bool is_done = entry->result.sequence != SECOND_FACTOR_WRONG_CODE;
    const bool needs_code = change.operation == SECOND_FACTOR_PROVE
                                ? follow_login(model, &inner, is_done)
                                : change.code.size > 0;
    if (needs_code && is_done) {
        if (!is_valid(model, change.code, model->now_ms)) {
            sim_violation(entry->sim, "a wrong or used code was accepted");
        }
        CHECK(model->used_count < TEAM_COMMANDS_MAX);
        memcpy(model->used[model->used_count++], change.code.data, ACCOUNT_HASH_BYTES);
    }
    if (is_done && change.operation == SECOND_FACTOR_CONFIRM && model->has_factor) {
        renew_recovery_codes(model);
    } else if (is_done && change.operation != SECOND_FACTOR_PROVE) {
        model->has_setup = change.operation == SECOND_FACTOR_BEGIN;
        model->has_factor = change.operation == SECOND_FACTOR_CONFIRM;
        model->used_count = model->has_factor ? model->used_count : 0;
        memset(model->has_session, 0, model->has_factor ? sizeof(model->has_session) : 0);
    }
}

static void compare(const void *context, const struct team_replica *replica)
{
    const struct model *model = context;
    struct buf memory = {0};
    struct account account = {0};
    (void)team_is_found(chat_find_account(replica->chat, USER, &memory, &account));
    if (account_has_second_factor(&account) != model->has_factor) {
        sim_violation(replica->sim, "%s is wrong about the second factor", replica->name);
    }
    buf_finish(&memory);
}

const struct generator second_factor_generator = {
    .weight = 4,
    .model_bytes = sizeof(struct model),
    .generate = generate,
    .follow = follow,
    .compare = compare,
};
