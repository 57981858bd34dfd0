/* A salvage of a log with a password reset of release 0.2.0, which names no account. */
#include "chat/records/log_screen.h"
#include "unit/chat/account_fixture.h"

enum { LINK = 10 };

static void ignore(void *context, struct bytes line)
{
}

/* Redeems ann's link after a repair has removed it. */
static void salvage(struct fixture *f, bool is_link_lost)
{
    struct log_screen screen = {.report = ignore};
    struct account_change link = invitation("root", LINK, 1);
    uint8_t root[ACCOUNT_KEY_BYTES];
    link.user_id = bytes_of_text("ann");
    account_subject_key(link.actor, root);
    const struct record_key lost = is_link_lost ? RECORD_KEY(token_record, link.token.data)
                                                : RECORD_KEY(token_list_record, root);
    if (!is_link_lost) {
        ACCEPT(f, link);
    }
    flush(f);
    assert_int_equal(log_screen_note_loss(&screen, record_key_bytes(&lost)), 0);
    assert_int_equal(log_screen_read_links(&screen, f->store), 0);

    const struct command reset = account_command(registration(LINK, "", 11));
    const struct command_result refusal = {.outcome = COMMAND_INVITE_INVALID};
    buf_reset(&f->encoded);
    command_encode(&reset, &f->encoded);
    struct bytes data = buf_bytes(&f->encoded);
    assert_int_equal(log_screen_entry(&screen, f->chat, &data), 0);
    assert_int_equal(log_screen_take_result(&screen, data, &refusal), 0);
    assert_int_equal(log_screen_revoke(&screen, f->store), 0);
    log_screen_finish(&screen);
    chat_destroy(f->chat);
    assert_int_equal(chat_create(f->store, &f->chat), 0);
}

static void test_a_lost_link_ends_every_password(void **state)
{
    struct fixture f;
    open_team(&f);
    salvage(&f, true);
    NO_EFFECT(&f, login("ann", 12), COMMAND_LOGIN_FAILED);
    NO_EFFECT(&f, login("root", 12), COMMAND_LOGIN_FAILED);
    fixture_close(&f);
}

static void test_a_readable_link_ends_only_the_password_of_its_account(void **state)
{
    struct fixture f;
    open_team(&f);
    salvage(&f, false);
    NO_EFFECT(&f, login("ann", 12), COMMAND_LOGIN_FAILED);
    ACCEPT(&f, login("root", 12));
    fixture_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_lost_link_ends_every_password),
        cmocka_unit_test(test_a_readable_link_ends_only_the_password_of_its_account),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
