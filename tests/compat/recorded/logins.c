/* Second factors, and sessions that renew. */
#include "commands.h"
#include "scenes.h"

#include "chat/renewal/renewal.h"
#include "chat/second_factor/second_factor.h"

#define FACTOR(who, name, ...)            \
    factor((struct second_factor_change){ \
        .operation = SECOND_FACTOR_##name, .user_id = TEXT(who), __VA_ARGS__})

static struct command factor(struct second_factor_change change)
{
    struct buf entry = {0};
    second_factor_append_command(&change, &entry);
    return decoded(&entry);
}

static struct bytes session_of(const char *who, const char *name)
{
    return named(who, name, ACCOUNT_KEY_BYTES);
}

/* The hash of the account's code, so many steps from now. */
static struct bytes code_of(const char *who, uint64_t steps)
{
    char digits[TOTP_DIGITS];
    uint8_t code[ACCOUNT_HASH_BYTES];
    totp_write_code(named(who, "totp", TOTP_SECRET_BYTES).data,
                    (uint64_t)log_time_ms / TOTP_STEP_MS + steps, digits);
    second_factor_hash_code(TEXT(who), (struct bytes){digits, sizeof(digits)}, code);
    return join((struct bytes){code, sizeof(code)}, none);
}

static struct command setup(const char *who)
{
    return FACTOR(who, BEGIN, .password = TEXT("secret"), .session = session_of(who, "session"),
                  .secret = named(who, "totp", TOTP_SECRET_BYTES));
}

static struct command confirmation(const char *who, struct bytes code)
{
    const struct bytes others =
        named(who, "other", SECOND_FACTOR_RECOVERY_BYTES - ACCOUNT_HASH_BYTES);
    return FACTOR(who, CONFIRM, .session = session_of(who, "session"), .code = code,
                  .recovery_codes = join(hash(who, "recovery"), others));
}

static void enable(const char *who)
{
    DO(registration(who));
    DO(setup(who));
    CHECK(DO(confirmation(who, code_of(who, 0))) != SECOND_FACTOR_WRONG_CODE);
}

static struct command login(const char *who, const char *session)
{
    return ACCOUNT(LOGIN, .user_id = TEXT(who), .proof = TEXT("secret"),
                   .token = hash(who, session), .ttl_ms = DAY_MS);
}

static struct command proof(const char *who, const char *session, struct bytes code)
{
    struct buf entry = {0};
    const struct command inner = login(who, session);
    command_encode(&inner, &entry);
    return FACTOR(who, PROVE, .code = code, .inner = keep(&entry));
}

void record_second_factors(void)
{
    EXPECT(NO_SECOND_FACTOR, confirmation("dee", code_of("dee", 0)));
    DO(setup("dee"));
    CHECK(DO(confirmation("dee", hash("", "wrong"))) == SECOND_FACTOR_WRONG_CODE);

    enable("tess");
    EXPECT(HAS_SECOND_FACTOR, setup("tess"));
    EXPECT(SECOND_FACTOR_REQUIRED, login("tess", "2"));
    CHECK(DO(proof("tess", "2", code_of("tess", 1))) != SECOND_FACTOR_WRONG_CODE);
    CHECK(DO(proof("tess", "3", hash("tess", "recovery"))) != SECOND_FACTOR_WRONG_CODE);
    for (int i = 0; i < SECOND_FACTOR_FAILURES_FREE; i++) {
        const char session[] = {(char)('a' + i), 0};
        CHECK(DO(proof("tess", session, hash("tess", "recovery"))) == SECOND_FACTOR_WRONG_CODE);
    }
    EXPECT(SECOND_FACTOR_BLOCKED, proof("tess", "4", code_of("tess", 0)));

    enable("una");
    DO(FACTOR("una", REMOVE, .password = TEXT("secret"), .code = code_of("una", 1)));
    EXPECT(NO_SECOND_FACTOR, FACTOR("una", OVERRIDE, .code = none));
    enable("val");
    DO(FACTOR("val", OVERRIDE, .code = none));
}

static struct command renewal(const char *session, const char *next)
{
    struct buf value = {0};
    renewal_change_encode(&(struct renewal_change){TEXT("una"), session_of("una", session),
                                                   hash("una", next), DAY_MS, 2 * DAY_MS, 1000},
                          &value);
    return COMMAND(RENEWAL, .value = keep(&value));
}

void record_renewals(void)
{
    EXPECT(NOT_RENEWABLE, renewal("session", "of an endless one"));
    DO(login("una", "first"));
    DO(subscription("una", "first", "https://push.example.org/3"));
    DO(renewal("first", "second"));
    DO(renewal("first", "second"));
    DO(renewal("second", "third"));
    DO(renewal("third", "fourth"));
    EXPECT(ACCOUNT_CHANGED, renewal("first", "late"));
}
