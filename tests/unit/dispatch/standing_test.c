/* Principals whose accounts change while they are checked. */
#include "dispatch_testing.h"
#include "unit/chat/account_fixture.h"

#include "base/unconst.h"
#include "dispatch/login/account_status.h"

struct changer {
    atomic_uint_fast64_t *bucket;
    atomic_bool is_done;
};

/* To a check, each round is a change of the account that it may or may not have seen yet. */
static void *change_again_and_again(void *context)
{
    struct changer *changer = context;
    while (!atomic_load(&changer->is_done)) {
        atomic_fetch_xor(changer->bucket, UINT64_C(1) << 32);
    }
    return NULL;
}

static void test_a_guest_may_change_during_its_check(void **state)
{
    enum { CHECKS = 200000 };
    char error[AUTH_ERROR_BYTES_MAX];
    struct testing testing = {0};
    struct auth_settings *settings = calloc(1, sizeof(*settings));
    assert_non_null(settings);
    settings->mode = AUTH_MODE_REQUIRED;
    settings->accounts.is_enabled = true;
    assert_int_equal(auth_open(settings, &testing.auth, error, sizeof(error)), 0);
    free(settings);
    testing_open_with(&testing, ELECTION_TIMEOUT_NS);
    const struct bytes id = bytes_of_text("ann");
    ACCEPT(&testing.chat, setup(SETUP_CODE, "ann", ADMIN_SESSION));
    ACCEPT(&testing.chat,
           of_guests((struct account_change){
               .operation = ACCOUNT_SET_GUEST, .options = ACCOUNT_WITH_GUEST, .user_id = id}));

    /* Like that of a provider's JWT, this principal is not of the account's own credentials. */
    struct auth_rules *rules = auth_acquire(testing.auth);
    struct principal *guest = NULL;
    assert_int_equal(
        account_status_find_subject(testing.dispatch, rules, id, true, NO_ROLES, &guest), AUTH_OK);
    struct account_changes *changes = unconst(chat_account_changes(testing.chat.chat));
    struct changer changer = {&changes->buckets[account_change_bucket(guest->standing.key)], false};
    pthread_t thread;
    assert_int_equal(pthread_create(&thread, NULL, change_again_and_again, &changer), 0);
    size_t guest_count = 0;
    for (size_t i = 0; i < CHECKS; i++) {
        struct principal *checked = NULL;
        (void)account_status_recheck(testing.dispatch, rules, guest, &checked);
        guest_count += principal_is_guest(checked);
        principal_drop(checked);
    }
    atomic_store(&changer.is_done, true);
    assert_int_equal(pthread_join(thread, NULL), 0);
    assert_int_equal(guest_count, CHECKS);

    principal_drop(guest);
    auth_release(rules);
    testing_close(&testing);
    auth_close(testing.auth);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_a_guest_may_change_during_its_check)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
