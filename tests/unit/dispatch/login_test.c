/* Tests of logging in, and of what one client may have at once. */
#include "dispatch_testing.h"

#include "auth/auth.h"
#include "dispatch/login/login.h"
#include "lib/scratch.h"

#include <sys/stat.h>
#include <unistd.h>

/* "open sesame", cheap to verify. */
#define OPS                                                      \
    "ops:$argon2id$v=19$m=1024,t=1,p=1$c2FsdHNhbHRzYWx0$7ihnYjy" \
    "rE6wyw0q4jz8yorMZR3w+CY+eLyPhyxhrh+I:admin\n"
#define GOOD "Basic b3BzOm9wZW4gc2VzYW1l"
#define WRONG "Basic b3BzOm9wZW4="

static char users_path[128];

static void write_users(const char *text)
{
    FILE *file = fopen(users_path, "we");
    assert_non_null(file);
    fputs(text, file);
    assert_int_equal(fclose(file), 0);
    assert_int_equal(chmod(users_path, 0600), 0);
}

static struct auth_settings *make_settings(void)
{
    struct auth_settings *settings = calloc(1, sizeof(*settings));
    assert_non_null(settings);
    settings->mode = AUTH_MODE_REQUIRED;
    snprintf(settings->users_file, sizeof(settings->users_file), "%s", users_path);
    snprintf(settings->roles[0].name, sizeof(settings->roles[0].name), "admin");
    settings->roles[0].channels[0] = (struct auth_pattern){.text = "*", .rights = AUTH_READ};
    settings->roles[0].channel_count = 1;
    settings->role_count = 1;
    return settings;
}

static void open_guarded(struct testing *testing, const struct dispatch_client_limits *limits)
{
    char error[AUTH_ERROR_BYTES_MAX];
    snprintf(users_path, sizeof(users_path), "/tmp/raftogram-users-%d", (int)getpid());
    write_users(OPS);
    struct auth_settings *settings = make_settings();
    struct auth *auth;
    assert_int_equal(auth_open(settings, &auth, error, sizeof(error)), 0);
    free(settings);
    testing->auth = auth;
    testing->per_client = *limits;
    testing_open_with(testing, ELECTION_TIMEOUT_NS);
    (void)apply(&testing->chat, create_command("a", ""));
}

static void close_guarded(struct testing *testing)
{
    struct auth *auth = testing->auth;
    testing_close(testing);
    auth_close(auth);
    assert_int_equal(unlink(users_path), 0);
}

static const struct dispatch_client_limits no_limits = {0};

/* ---- logging in ---- */

struct waiting {
    struct dispatch_login login; /* first */
    int dones;                   /* under the watch */
};

static void on_done(struct dispatch_login *login)
{
    struct waiting *waiting = (struct waiting *)(void *)login;
    CHANGE(waiting->dones++);
}

static void log_in(struct testing *testing, struct waiting *waiting, const char *header,
                   const char *address)
{
    const struct dispatch_credential credential = {
        .authorization = bytes_of_text(header), .address = address, .is_private = true};
    *waiting = (struct waiting){.login.done = on_done};
    if (dispatch_login(testing->dispatch, &credential, &waiting->login)) {
        CHANGE(waiting->dones++);
    }
}

static void test_a_password_is_checked_elsewhere_and_then_remembered(void **state)
{
    struct testing testing = {0};
    struct waiting waiting;
    open_guarded(&testing, &no_limits);
    log_in(&testing, &waiting, GOOD, "10.0.0.1");
    AWAIT(waiting.dones == 1);
    assert_status(&waiting.login.status, DISPATCH_OK, NULL);
    assert_string_equal(dispatch_identify(waiting.login.principal).subject, "ops");
    dispatch_drop_principal(waiting.login.principal);
    const struct dispatch_credential again = {
        .authorization = bytes_of_text(GOOD), .address = "10.0.0.1", .is_private = true};
    assert_true(dispatch_login(testing.dispatch, &again, &waiting.login));
    dispatch_drop_principal(waiting.login.principal);
    close_guarded(&testing);
}

static void test_equal_passwords_share_one_check_and_others_are_bounded(void **state)
{
    enum { EQUALS = 200, OTHERS = DISPATCH_LOGINS_OF_ADDRESS_MAX + 36 };
    struct testing testing = {0};
    static struct waiting equals[EQUALS];
    static struct waiting others[OTHERS];
    open_guarded(&testing, &no_limits);
    for (int i = 0; i < EQUALS; i++) {
        log_in(&testing, &equals[i], WRONG, "10.0.0.1");
    }
    int refused = 0;
    for (int i = 0; i < OTHERS; i++) {
        char header[64];
        snprintf(header, sizeof(header), "Basic b3BzOm9w%c%c%c%c", 'A' + i % 26, 'A' + i / 26, 'A',
                 'A');
        log_in(&testing, &others[i], header, "10.0.0.2");
    }
    for (int i = 0; i < EQUALS; i++) {
        AWAIT(equals[i].dones == 1);
        assert_status(&equals[i].login.status, DISPATCH_UNAUTHENTICATED, "TOKEN_INVALID");
    }
    for (int i = 0; i < OTHERS; i++) {
        AWAIT(others[i].dones == 1);
        refused += others[i].login.status.code == DISPATCH_RESOURCE_EXHAUSTED;
    }
    assert_in_range(refused, 1, OTHERS - DISPATCH_LOGINS_OF_ADDRESS_MAX);
    close_guarded(&testing);
}

static void test_a_header_that_others_can_read_is_refused(void **state)
{
    struct testing testing = {0};
    struct dispatch_login login = {0};
    open_guarded(&testing, &no_limits);
    const struct dispatch_credential credential = {.authorization = bytes_of_text(GOOD),
                                                   .address = "10.0.0.1"};
    assert_true(dispatch_login(testing.dispatch, &credential, &login));
    assert_status(&login.status, DISPATCH_UNAUTHENTICATED, "TOKEN_INVALID");
    assert_null(login.principal);
    close_guarded(&testing);
}

/* ---- limits ---- */

static void test_a_client_has_so_many_calls_and_no_more(void **state)
{
    static const char read_a[] = "{\"channelId\":\"a\"}";
    const struct dispatch_client_limits limits = {.calls = 2};
    struct testing testing = {0};
    struct answered answered[4];
    struct waiting waiting;
    open_guarded(&testing, &limits);
    log_in(&testing, &waiting, GOOD, "10.0.0.1");
    AWAIT(waiting.dones == 1);
    const struct dispatch_caller caller = {.principal = waiting.login.principal,
                                           .address = "10.0.0.1"};
    for (int i = 0; i < 3; i++) {
        submit_as(&testing, &caller, &answered[i], DISPATCH_READ_HISTORY, read_a, false);
    }
    assert_refused(&answered[2], DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED");
    end_request(take_request(&testing), NODE_OVERLOADED);
    assert_refused(&answered[0], DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED");
    submit_as(&testing, &caller, &answered[3], DISPATCH_READ_HISTORY, read_a, false);
    end_request(take_request(&testing), NODE_OK);
    end_request(take_request(&testing), NODE_OK);
    free_message(assert_ok(&answered[1]));
    free_message(assert_ok(&answered[3]));
    dispatch_drop_principal(waiting.login.principal);
    close_guarded(&testing);
}

static void test_addresses_count_by_themselves_without_a_subject(void **state)
{
    const struct dispatch_client_limits limits = {.connections = 1};
    struct testing testing = {0};
    struct dispatch_status status;
    struct dispatch_seat seats[3] = {{0}};
    testing.auth = NULL;
    testing.per_client = limits;
    testing_open_with(&testing, ELECTION_TIMEOUT_NS);
    const struct dispatch_caller one = {.address = "10.0.0.1"};
    const struct dispatch_caller two = {.address = "10.0.0.2"};
    assert_true(dispatch_take_seat(testing.dispatch, &one, &seats[0], &status));
    assert_true(dispatch_take_seat(testing.dispatch, &one, &seats[0], &status));
    assert_false(dispatch_take_seat(testing.dispatch, &one, &seats[1], &status));
    assert_status(&status, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED");
    assert_true(dispatch_take_seat(testing.dispatch, &two, &seats[2], &status));
    dispatch_leave_seat(testing.dispatch, &seats[0]);
    assert_true(dispatch_take_seat(testing.dispatch, &one, &seats[1], &status));
    dispatch_leave_seat(testing.dispatch, &seats[1]);
    dispatch_leave_seat(testing.dispatch, &seats[2]);
    testing_close(&testing);
}

static void test_requests_a_second_are_bounded_but_probes_are_not(void **state)
{
    const struct dispatch_client_limits limits = {.requests_per_second = 1, .burst = 3};
    const struct dispatch_caller caller = {.address = "10.0.0.1"};
    struct testing testing = {0};
    struct answered answered;
    testing.auth = NULL;
    testing.per_client = limits;
    testing_open_with(&testing, ELECTION_TIMEOUT_NS);
    (void)apply(&testing.chat, create_command("a", ""));
    int served = 0;
    for (int i = 0; i < 20; i++) {
        submit_as(&testing, &caller, &answered, DISPATCH_READ_HISTORY, "{\"channelId\":\"a\"}",
                  false);
        if (answered.dones == 0) {
            end_request(take_request(&testing), NODE_OK);
            free_message(assert_ok(&answered));
            served++;
        } else {
            assert_refused(&answered, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED");
        }
        submit_as(&testing, &caller, &answered, DISPATCH_STATUS, "{}", false);
        free_message(assert_ok(&answered));
    }
    assert_in_range(served, 3, 19);
    testing_close(&testing);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_password_is_checked_elsewhere_and_then_remembered),
        cmocka_unit_test(test_equal_passwords_share_one_check_and_others_are_bounded),
        cmocka_unit_test(test_a_header_that_others_can_read_is_refused),
        cmocka_unit_test(test_a_client_has_so_many_calls_and_no_more),
        cmocka_unit_test(test_addresses_count_by_themselves_without_a_subject),
        cmocka_unit_test(test_requests_a_second_are_bounded_but_probes_are_not),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
