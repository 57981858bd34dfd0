/* The rules of mail that depend on time, or that a handler checks before apply does. */
#include "chat/accounts/addresses.h"
#include "chat/cluster/finalize.h"
#include "chat/mail/mail.h"
#include "chat/records/record_queries.h"
#include "unit/chat/account_fixture.h"

#define HOUR_MS ((int64_t)MAIL_HOUR_MS)

/* For Ann. The value is in memory that the next call reuses. */
static struct command command_of(enum mail_operation operation, unsigned code, const char *email,
                                 int64_t timestamp_ms)
{
    static uint8_t memory[2 * MAIL_CHANGE_BYTES_MAX];
    struct buf encoded = {0};
    struct command command;
    mail_encode_command(&(struct mail_change){.operation = operation,
                                              .user_id = bytes_of_text("ann"),
                                              .hash = hash_of(code),
                                              .email = bytes_of_text(email),
                                              .proof = bytes_of_text("password")},
                        &encoded);
    const struct bytes copy = {memcpy(memory, encoded.data, encoded.size), encoded.size};
    assert_int_equal(command_decode(copy, &command), 0);
    buf_finish(&encoded);
    command.timestamp_ms = timestamp_ms;
    return command;
}

#define DO(f, ...) assert_int_equal(apply(f, command_of(__VA_ARGS__)).outcome, COMMAND_OK)

static void open_confirmed(struct fixture *f)
{
    open_team(f);
    DO(f, MAIL_SET_EMAIL, 10, "a@b", NOW_MS);
    DO(f, MAIL_CONFIRM_EMAIL, 10, "", NOW_MS);
}

static void test_any_hour_has_three_resets_and_each_lasts_an_hour(void **state)
{
    struct fixture f;
    open_confirmed(&f);
    for (unsigned i = 0; i < 3; i++) {
        DO(&f, MAIL_REQUEST_RESET, 20 + i, "a@b", NOW_MS + i);
    }
    NO_EFFECT_OF(&f, command_of(MAIL_REQUEST_RESET, 22, "a@b", NOW_MS + 2), COMMAND_OK);
    NO_EFFECT_OF(&f, command_of(MAIL_REQUEST_RESET, 23, "a@b", NOW_MS + HOUR_MS - 1),
                 COMMAND_TOO_MANY_MAILS);
    struct command late = account_command(registration(20, "ann", 2));
    late.timestamp_ms = NOW_MS + HOUR_MS;
    NO_EFFECT_OF(&f, late, COMMAND_INVITE_INVALID);
    DO(&f, MAIL_REQUEST_RESET, 23, "a@b", NOW_MS + HOUR_MS);
    NO_EFFECT_OF(&f, command_of(MAIL_REQUEST_RESET, 24, "a@b", NOW_MS + HOUR_MS),
                 COMMAND_TOO_MANY_MAILS);
    assert_true(has_token(&f, 1));
    fixture_close(&f);
}

static void test_single_sign_on_sets_an_address_with_its_own_recent_session(void **state)
{
    struct fixture f;
    struct buf memory[3] = {0};
    struct command finalize;
    struct command set[2];
    open_team(&f);
    ACCEPT(&f, ((struct account_change){.operation = ACCOUNT_ENROL,
                                        .user_id = bytes_of_text("bob"),
                                        .proof = hash_of(100),
                                        .token = hash_of(2),
                                        .ttl_ms = MAIL_HOUR_MS}));
    for (unsigned i = 0; i < 2; i++) { /* Ann's session, then Bob's */
        mail_encode_command(&(struct mail_change){.operation = MAIL_SET_EMAIL,
                                                  .user_id = bytes_of_text("bob"),
                                                  .hash = hash_of(10),
                                                  .email = bytes_of_text("b@b"),
                                                  .proof = hash_of(1 + i)},
                            &memory[i]);
        assert_int_equal(command_decode(buf_bytes(&memory[i]), &set[i]), 0);
        set[i].timestamp_ms = NOW_MS + HOUR_MS / 6 - 1;
    }
    NO_EFFECT_OF(&f, set[1], COMMAND_LOGIN_FAILED);
    finalize_encode_command(COMMAND_RESTRICTIONS_FORMAT, &memory[2]);
    assert_int_equal(command_decode(buf_bytes(&memory[2]), &finalize), 0);
    assert_int_equal(apply(&f, finalize).outcome, COMMAND_OK);
    NO_EFFECT_OF(&f, set[0], COMMAND_LOGIN_FAILED);
    assert_int_equal(apply(&f, set[1]).outcome, COMMAND_OK);
    set[1].timestamp_ms++;
    NO_EFFECT_OF(&f, set[1], COMMAND_LOGIN_FAILED);
    for (size_t i = 0; i < 3; i++) {
        buf_finish(&memory[i]);
    }
    fixture_close(&f);
}

static void test_a_reset_needs_the_present_proven_address_of_an_enabled_account(void **state)
{
    struct fixture f;
    open_confirmed(&f);
    NO_EFFECT_OF(&f, command_of(MAIL_REQUEST_RESET, 20, "former@b", NOW_MS), COMMAND_NO_EMAIL);
    DO(&f, MAIL_REQUEST_RESET, 20, "a@b", NOW_MS);
    ACCEPT(&f, disabling("ann", true));
    assert_false(has_token(&f, 20));
    NO_EFFECT_OF(&f, command_of(MAIL_REQUEST_RESET, 21, "a@b", NOW_MS), COMMAND_NO_EMAIL);
    ACCEPT(&f, disabling("ann", false));
    struct account_change unmailed = of_guests(invitation("root", 30, 1));
    unmailed.user_id = bytes_of_text("ann");
    unmailed.email = bytes_of_text("typo@b");
    ACCEPT(&f, unmailed);
    ACCEPT(&f, registration(30, "ann", 2));
    NO_EFFECT_OF(&f, command_of(MAIL_REQUEST_RESET, 21, "typo@b", NOW_MS), COMMAND_NO_EMAIL);
    fixture_close(&f);
}

static void test_only_the_latest_code_confirms_a_free_address_for_a_day(void **state)
{
    struct fixture f;
    open_team(&f);
    DO(&f, MAIL_SET_EMAIL, 10, "a@b", NOW_MS);
    DO(&f, MAIL_SET_EMAIL, 11, "c@d", NOW_MS);
    NO_EFFECT_OF(&f, command_of(MAIL_CONFIRM_EMAIL, 10, "", NOW_MS), COMMAND_MAIL_CODE_INVALID);
    ACCEPT(&f, ((struct account_change){.operation = ACCOUNT_CREATE_USER,
                                        .is_extended = true,
                                        .user_id = bytes_of_text("bob"),
                                        .email = bytes_of_text("C@D")}));
    NO_EFFECT_OF(&f, command_of(MAIL_CONFIRM_EMAIL, 11, "", NOW_MS), COMMAND_EMAIL_TAKEN);
    NO_EFFECT_OF(&f, command_of(MAIL_CONFIRM_EMAIL, 11, "", NOW_MS + 24 * HOUR_MS),
                 COMMAND_MAIL_CODE_INVALID);
    NO_EFFECT_OF(&f, (struct command){.kind = COMMAND_MAIL}, COMMAND_REFUSED);
    fixture_close(&f);
}

static void test_an_invite_of_format_10_still_ignores_its_address(void **state)
{
    struct fixture f;
    struct buf memory = {0};
    struct account account;
    struct account_change change = invitation("root", 30, 2);
    change.is_extended = true;
    change.email = bytes_of_text("a@b");
    change.options = ACCOUNT_WITH_MAIL;
    open_team(&f);
    ACCEPT(&f, change);
    ACCEPT(&f, registration(30, "bob", 2));
    assert_true(has_token(&f, 30));
    assert_int_equal(chat_find_login(f.chat, change.email, &memory, &account), ERR_NOT_FOUND);
    buf_finish(&memory);
    fixture_close(&f);
}

static bool is_proven(struct fixture *f, const char *id)
{
    struct buf memory = {0};
    struct account account;
    assert_int_equal(chat_find_account(f->chat, bytes_of_text(id), &memory, &account), 0);
    const bool is_proven = account_has_proven_email(&account);
    buf_finish(&memory);
    return is_proven;
}

static void test_single_sign_on_proves_only_the_address_that_it_brings(void **state)
{
    struct fixture f;
    struct account_change change = {.operation = ACCOUNT_ENROL,
                                    .is_extended = true,
                                    .user_id = bytes_of_text("bob"),
                                    .proof = hash_of(40),
                                    .email = bytes_of_text("a@b")};
    open_team(&f);
    ACCEPT(&f, change);
    assert_true(is_proven(&f, "bob"));
    DO(&f, MAIL_NOTE_SUCCESS, 0, "", NOW_MS); /* format 11 is now in use */
    change.user_id = bytes_of_text("cy");
    change.proof = hash_of(41);
    change.operation = ACCOUNT_CREATE_USER;
    ACCEPT(&f, change);
    change.operation = ACCOUNT_LINK;
    ACCEPT(&f, change);
    assert_false(is_proven(&f, "cy"));
    change.operation = ACCOUNT_ENROL;
    change.token = hash_of(42);
    ACCEPT(&f, change);
    assert_true(is_proven(&f, "cy"));
    fixture_close(&f);
}

static int count_record(void *context, struct bytes key, struct bytes value)
{
    ++*(size_t *)context;
    return 0;
}

static void test_only_the_latest_failures_are_kept(void **state)
{
    struct fixture f;
    size_t count = 0;
    open_team(&f);
    for (size_t i = 0; i < MAIL_FAILURES_MAX + 5; i++) {
        DO(&f, MAIL_NOTE_FAILURE, 0, "", NOW_MS);
    }
    assert_int_equal(chat_walk_records(f.chat, NULL, RECORD_PREFIX(mail_failure_record), SIZE_MAX,
                                       count_record, &count),
                     0);
    assert_int_equal(count, MAIL_FAILURES_MAX);
    fixture_close(&f);
}

static struct account_change addressed(unsigned code, const char *email, unsigned options)
{
    struct account_change change = of_guests(invitation("root", code, 1));
    change.email = bytes_of_text(email);
    change.options = options;
    return change;
}

static void test_format_12_covers_the_accounts_and_invites_of_earlier_formats(void **state)
{
    struct fixture f;
    struct buf encoded = {0};
    struct command finalize;
    open_confirmed(&f);
    ACCEPT(&f, disabling("ann", true));
    ACCEPT(&f, addressed(30, "a@b", 0));
    ACCEPT(&f, addressed(31, "c@d", 0));
    ACCEPT(&f, addressed(32, "c@d", ACCOUNT_WITH_GUEST | ACCOUNT_WITH_MAIL));
    NO_EFFECT_OF(&f, command_of(MAIL_SETTLE_INVITE, 32, "", NOW_MS), COMMAND_REFUSED);
    finalize_encode_command(COMMAND_RESTRICTIONS_FORMAT, &encoded);
    assert_int_equal(command_decode(buf_bytes(&encoded), &finalize), 0);
    assert_int_equal(apply(&f, finalize).outcome, COMMAND_OK);

    NO_EFFECT(&f, addressed(33, "A@b", 0), COMMAND_EMAIL_OF_DISABLED_USER);
    NO_EFFECT(&f, registration(30, "bob", 2), COMMAND_INVITE_INVALID);
    NO_EFFECT(&f, registration(31, "bob", 2), COMMAND_INVITE_INVALID);
    ACCEPT(&f, addressed(34, "c@d", ACCOUNT_WITH_MAIL));
    DO(&f, MAIL_SETTLE_INVITE, 32, "", NOW_MS);
    assert_false(has_token(&f, 31));
    assert_true(has_token(&f, 32));
    assert_true(has_token(&f, 34));
    buf_finish(&encoded);
    fixture_close(&f);
}

static void test_an_admin_at_the_limit_can_replace_an_invite_by_mail(void **state)
{
    struct fixture f;
    struct buf encoded = {0};
    struct command finalize;
    open_confirmed(&f);
    ACCEPT(&f, addressed(30, "c@d", 0));
    for (unsigned i = 1; i < ACCOUNT_INVITES_MAX; i++) {
        ACCEPT(&f, invitation("root", 100 + i, 1));
    }
    NO_EFFECT(&f, addressed(31, "c@d", ACCOUNT_WITH_MAIL), COMMAND_TOO_MANY_TOKENS);
    NO_EFFECT_OF(&f, command_of(MAIL_CANCEL_EMAIL, 10, "", NOW_MS), COMMAND_REFUSED);
    finalize_encode_command(COMMAND_RESTRICTIONS_FORMAT, &encoded);
    assert_int_equal(command_decode(buf_bytes(&encoded), &finalize), 0);
    assert_int_equal(apply(&f, finalize).outcome, COMMAND_OK);

    NO_EFFECT(&f, addressed(31, "e@f", ACCOUNT_WITH_MAIL), COMMAND_TOO_MANY_TOKENS);
    for (unsigned i = 0; i < ADDRESS_REPLACEMENTS_MAX; i++) {
        ACCEPT(&f, addressed(31 + i, "c@d", ACCOUNT_WITH_MAIL));
    }
    NO_EFFECT(&f, addressed(99, "c@d", ACCOUNT_WITH_MAIL), COMMAND_TOO_MANY_TOKENS);
    buf_finish(&encoded);
    fixture_close(&f);
}

static struct command takeover(unsigned former, unsigned code, int64_t timestamp_ms,
                               struct buf *memory)
{
    uint8_t proof[ACCOUNT_HASH_BYTES];
    struct command command;
    memcpy(proof, hash_of(former).data, sizeof(proof));
    buf_reset(memory);
    mail_encode_command(&(struct mail_change){MAIL_TAKE_OWED, bytes_of_text("ann"), hash_of(code),
                                              .proof = {proof, sizeof(proof)}},
                        memory);
    assert_int_equal(command_decode(buf_bytes(memory), &command), 0);
    command.timestamp_ms = timestamp_ms;
    return command;
}

static void test_an_unsent_reset_is_taken_over_once_after_its_lease(void **state)
{
    const int64_t due_ms = NOW_MS + (int64_t)MAIL_LEASE_MIN_MS;
    struct fixture f;
    struct buf memory = {0};
    struct command finalize;
    open_confirmed(&f);
    NO_EFFECT_OF(&f, takeover(20, 30, due_ms, &memory), COMMAND_REFUSED);
    buf_reset(&memory);
    finalize_encode_command(COMMAND_RESTRICTIONS_FORMAT, &memory);
    assert_int_equal(command_decode(buf_bytes(&memory), &finalize), 0);
    assert_int_equal(apply(&f, finalize).outcome, COMMAND_OK);
    for (unsigned i = 0; i < MAIL_PER_HOUR_MAX; i++) {
        DO(&f, MAIL_REQUEST_RESET, 20 + i, "a@b", NOW_MS);
    }
    DO(&f, MAIL_RENEW_OWED, 21, "", NOW_MS + 1);
    DO(&f, MAIL_SETTLE_OWED, 22, "", NOW_MS + 1);
    NO_EFFECT_OF(&f, command_of(MAIL_RENEW_OWED, 22, "", NOW_MS + 1), COMMAND_OK);
    assert_int_equal(apply(&f, takeover(20, 30, due_ms, &memory)).outcome, COMMAND_OK);
    assert_true(has_token(&f, 30));
    NO_EFFECT_OF(&f, takeover(20, 30, due_ms, &memory), COMMAND_OK);
    for (unsigned i = 0; i < MAIL_PER_HOUR_MAX; i++) {
        NO_EFFECT_OF(&f, takeover(20 + i, 31, due_ms, &memory), COMMAND_MAIL_CODE_INVALID);
    }
    buf_finish(&memory);
    fixture_close(&f);
}

static void test_an_account_has_a_limited_number_of_unsent_notices(void **state)
{
    struct fixture f;
    struct buf memory = {0};
    struct command command;
    open_confirmed(&f);
    finalize_encode_command(COMMAND_RESTRICTIONS_FORMAT, &memory);
    assert_int_equal(command_decode(buf_bytes(&memory), &command), 0);
    assert_int_equal(apply(&f, command).outcome, COMMAND_OK);
    for (unsigned i = 0; i <= MAIL_OWED_MAX; i++) {
        buf_reset(&memory);
        mail_encode_command(&(struct mail_change){MAIL_OWE_NOTICE, bytes_of_text("ann"),
                                                  hash_of(20 + i), .email = {"a@b", 3},
                                                  .error = {"text", 4}},
                            &memory);
        assert_int_equal(command_decode(buf_bytes(&memory), &command), 0);
        command.timestamp_ms = NOW_MS;
        assert_int_equal(apply(&f, command).outcome,
                         i < MAIL_OWED_MAX ? COMMAND_OK : COMMAND_TOO_MANY_MAILS);
    }
    DO(&f, MAIL_SETTLE_OWED, 20, "", NOW_MS);
    assert_int_equal(apply(&f, command).outcome, COMMAND_OK);
    NO_EFFECT_OF(&f, command, COMMAND_OK);
    buf_finish(&memory);
    fixture_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_an_account_has_a_limited_number_of_unsent_notices),
        cmocka_unit_test(test_an_unsent_reset_is_taken_over_once_after_its_lease),
        cmocka_unit_test(test_an_admin_at_the_limit_can_replace_an_invite_by_mail),
        cmocka_unit_test(test_any_hour_has_three_resets_and_each_lasts_an_hour),
        cmocka_unit_test(test_single_sign_on_sets_an_address_with_its_own_recent_session),
        cmocka_unit_test(test_a_reset_needs_the_present_proven_address_of_an_enabled_account),
        cmocka_unit_test(test_only_the_latest_code_confirms_a_free_address_for_a_day),
        cmocka_unit_test(test_an_invite_of_format_10_still_ignores_its_address),
        cmocka_unit_test(test_single_sign_on_proves_only_the_address_that_it_brings),
        cmocka_unit_test(test_only_the_latest_failures_are_kept),
        cmocka_unit_test(test_format_12_covers_the_accounts_and_invites_of_earlier_formats),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
