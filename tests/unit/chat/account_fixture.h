/* Account commands for the tests of this module. Tokens, invites and codes are named by numbers. */
#ifndef RAFTOGRAM_TESTS_ACCOUNT_FIXTURE_H
#define RAFTOGRAM_TESTS_ACCOUNT_FIXTURE_H

#include "chat/accounts/account_queries.h"
#include "chat_fixture.h"

#define NOW_MS 1000
#define SETUP_CODE 4000
#define ADMIN_SESSION 4001 /* of "root" */
#define SECRETS 4096

/* A list of names, from "a\0b". */
#define LIST(text) ((struct bytes){text, sizeof(text)})
#define NO_ROLES ((struct bytes){0})

static inline struct bytes hash_of(unsigned number)
{
    static uint8_t hashes[SECRETS][ACCOUNT_HASH_BYTES];
    CHECK(number < SECRETS);
    store_u64(hashes[number], number);
    return (struct bytes){hashes[number], ACCOUNT_HASH_BYTES};
}

/* ---- changes ---- */

static inline struct account_change registration(unsigned code, const char *id, unsigned session)
{
    return (struct account_change){.operation = ACCOUNT_REGISTER,
                                   .user_id = bytes_of_text(id),
                                   .proof = hash_of(code),
                                   .password = bytes_of_text("password"),
                                   .token = hash_of(session)};
}

static inline struct account_change setup(unsigned code, const char *id, unsigned session)
{
    struct account_change change = registration(code, id, session);
    change.options = ACCOUNT_WITH_SETUP_CODE;
    change.roles = LIST("admin");
    return change;
}

static inline struct account_change login(const char *id, unsigned session)
{
    return (struct account_change){.operation = ACCOUNT_LOGIN,
                                   .user_id = bytes_of_text(id),
                                   .proof = bytes_of_text("password"),
                                   .token = hash_of(session)};
}

static inline struct account_change invitation(const char *actor, unsigned code, uint64_t uses)
{
    return (struct account_change){.operation = ACCOUNT_CREATE_INVITE,
                                   .actor = bytes_of_text(actor),
                                   .roles = LIST("member"),
                                   .token = hash_of(code),
                                   .ttl_ms = 5000,
                                   .uses = uses};
}

static inline struct account_change new_bot(const char *id, const char *folded)
{
    return (struct account_change){.operation = ACCOUNT_CREATE_BOT,
                                   .user_id = bytes_of_text(id),
                                   .name = bytes_of_text(folded),
                                   .folded = bytes_of_text(folded)};
}

static inline struct account_change new_roles(const char *id, struct bytes roles)
{
    return (struct account_change){.operation = ACCOUNT_SET_ROLES,
                                   .user_id = bytes_of_text(id),
                                   .roles = roles,
                                   .admin_roles = LIST("admin\0owner")};
}

static inline struct account_change disabling(const char *id, bool is_disabled)
{
    return (struct account_change){.operation = ACCOUNT_SET_DISABLED,
                                   .options = is_disabled ? ACCOUNT_WITH_DISABLED : 0,
                                   .user_id = bytes_of_text(id),
                                   .admin_roles = LIST("admin\0owner")};
}

static inline struct account_change new_password(const char *id, const char *old, unsigned kept)
{
    return (struct account_change){.operation = ACCOUNT_SET_PASSWORD,
                                   .user_id = bytes_of_text(id),
                                   .proof = bytes_of_text(old),
                                   .password = bytes_of_text("another"),
                                   .token = hash_of(kept)};
}

static inline struct account_change revocation(const char *actor, unsigned token)
{
    return (struct account_change){.operation = ACCOUNT_REVOKE,
                                   .actor = bytes_of_text(actor),
                                   .proof = {hash_of(token).data, ACCOUNT_KEY_BYTES}};
}

static inline struct account_change of_guests(struct account_change change)
{
    change.is_extended = change.is_of_guests = true;
    return change;
}

/* ---- applying ---- */

/* The payload is in memory that the next call reuses. */
static inline struct command account_command(struct account_change change)
{
    static uint8_t memory[ACCOUNT_CHANGE_BYTES_MAX];
    struct buf payload = {0};
    account_change_encode(&change, &payload);
    CHECK(!buf_failed(&payload));
    memcpy(memory, payload.data, payload.size);
    struct command command = {.kind = change.is_of_guests  ? COMMAND_GUEST
                                      : change.is_extended ? COMMAND_ACCOUNT_EXTENDED
                                                           : COMMAND_ACCOUNT,
                              .timestamp_ms = NOW_MS};
    *(change.is_of_guests ? &command.value : &command.payload) =
        (struct bytes){memory, payload.size};
    buf_finish(&payload);
    return command;
}

static inline int append_row(void *context, struct bytes key, struct bytes value)
{
    buf_append_u64(context, key.size);
    buf_append(context, key.data, key.size);
    buf_append(context, value.data, value.size);
    return 0;
}

static inline struct buf dump_records(struct fixture *f)
{
    const struct bytes prefix = {"", 1};
    struct buf rows = {0};
    assert_int_equal(
        chat_walk_values(f->chat, (struct bytes){0}, prefix, SIZE_MAX, append_row, &rows), 0);
    return rows;
}

static inline enum command_outcome apply_and_compare(struct fixture *f, struct command command,
                                                     bool *is_unchanged)
{
    struct buf before = dump_records(f);
    enum command_outcome outcome = apply(f, command).outcome;
    struct buf after = dump_records(f);
    *is_unchanged = bytes_equal(buf_bytes(&before), buf_bytes(&after));
    buf_finish(&before);
    buf_finish(&after);
    return outcome;
}

#define ACCEPT(f, change) assert_int_equal(apply(f, account_command(change)).outcome, COMMAND_OK)

/* The command has the outcome, and leaves every record as it was. */
#define NO_EFFECT_OF(f, command, expected)                                        \
    do {                                                                          \
        bool is_unchanged;                                                        \
        assert_int_equal(apply_and_compare(f, command, &is_unchanged), expected); \
        assert_true(is_unchanged);                                                \
    } while (0)
#define NO_EFFECT(f, change, expected) NO_EFFECT_OF(f, account_command(change), expected)

/* With the admin "root", and the member "ann", who has session 1. */
static inline void open_team(struct fixture *f)
{
    fixture_open(f);
    ACCEPT(f, setup(SETUP_CODE, "root", ADMIN_SESSION));
    ACCEPT(f, invitation("root", SETUP_CODE + 2, 1));
    ACCEPT(f, registration(SETUP_CODE + 2, "ann", 1));
}

static inline bool has_token(struct fixture *f, unsigned number)
{
    struct buf memory = {0};
    struct account_token token;
    int rc = chat_find_token(f->chat, hash_of(number).data, &memory, &token);
    buf_finish(&memory);
    assert_true(rc == 0 || rc == ERR_NOT_FOUND);
    return rc == 0;
}

#endif
