/* Tests of dispatch/login/passwords.h. A first job holds the thread while a test fills the queue.
 */
#include "dispatch/login/passwords.h"

#include "base/check.h"
#include "dispatch/login/login.h"
#include "lib/await.h"

#include <stdio.h>
#include <string.h>

#define JOBS_MAX (DISPATCH_LOGINS_WAITING_MAX + 8)

struct job {
    struct password_job job;
    char address[48];
};

static struct passwords *passwords;
static struct job jobs[JOBS_MAX];
static size_t job_count;
static uint32_t next_user; /* of the jobs that are submitted */
static struct {
    size_t permits; /* how many jobs may end */
    size_t started;
    size_t served; /* with the equals */
    const struct job *order[JOBS_MAX];
} shared; /* under the watch */

static void run(struct password_job *job)
{
    pthread_mutex_lock(&watch_lock);
    shared.order[shared.started++] = CONTAINER_OF(job, struct job, job);
    shared.served++;
    LIST_FOR_EACH (link, &job->equals) {
        shared.served++;
    }
    pthread_cond_broadcast(&watch_changed);
    while (shared.permits < shared.started) {
        pthread_cond_wait(&watch_changed, &watch_lock);
    }
    pthread_mutex_unlock(&watch_lock);
}

static bool submit(const char *address, const char *key)
{
    struct dispatch_status status = {0};
    CHECK(job_count < JOBS_MAX);
    struct job *job = &jobs[job_count];
    (void)snprintf(job->address, sizeof(job->address), "%s", address);
    job->job = (struct password_job){
        .address = job->address, .user = next_user, .key = bytes_of_text(key), .run = run};
    bool is_queued = passwords_submit(passwords, &job->job, &status);
    assert_int_equal(status.code, is_queued ? DISPATCH_OK : DISPATCH_RESOURCE_EXHAUSTED);
    job_count += is_queued;
    return is_queued;
}

/* Each letter stands for an address. */
static void submit_all(const char *letters)
{
    for (; *letters != '\0'; letters++) {
        char address[16];
        (void)snprintf(address, sizeof(address), "192.0.2.%d", *letters - 'a');
        assert_true(submit(address, ""));
    }
}

/* Runs what is queued. */
static void drain(void)
{
    CHANGE(shared.permits = JOBS_MAX);
    passwords_destroy(passwords);
    passwords = NULL;
}

static void assert_order(const char *letters)
{
    char order[32] = "";
    drain();
    assert_in_range(shared.started, 1, sizeof(order));
    for (size_t i = 1; i < shared.started; i++) {
        order[i - 1] = (char)('a' + strrchr(shared.order[i]->address, '.')[1] - '0');
    }
    assert_string_equal(order, letters);
}

static int set_up(void **state)
{
    memset(&shared, 0, sizeof(shared));
    job_count = 0;
    next_user = 0;
    passwords = passwords_create();
    assert_true(submit("198.51.100.1", ""));
    AWAIT(shared.started == 1);
    return 0;
}

static int tear_down(void **state)
{
    drain();
    assert_int_equal(shared.served, job_count);
    return 0;
}

static void test_addresses_take_turns(void **state)
{
    submit_all("aaaabbc");
    assert_order("abcabaa");
}

static void test_a_latecomer_waits_for_one_hash_of_a_flood(void **state)
{
    submit_all("aaaaaaaa");
    CHANGE(shared.permits = 3);
    AWAIT(shared.started == 4);
    submit_all("bb");
    assert_order("aaaababaaa");
}

static void test_a_network_has_a_limit_of_its_own(void **state)
{
    for (int i = 0; i <= DISPATCH_LOGINS_OF_ADDRESS_MAX; i++) {
        char address[32];
        (void)snprintf(address, sizeof(address), "2001:db8::%x", i);
        assert_int_equal(submit(address, ""), i < DISPATCH_LOGINS_OF_ADDRESS_MAX);
    }
    assert_true(submit("2001:db8:0:1::1", ""));
}

static void test_half_of_the_queue_is_kept_for_networks_that_are_not_in_it(void **state)
{
    char address[32];
    for (int i = 0; i <= DISPATCH_LOGINS_MAX / 2; i++) {
        (void)snprintf(address, sizeof(address), "192.0.2.%d", i % 8);
        assert_int_equal(submit(address, ""), i < DISPATCH_LOGINS_MAX / 2);
    }
    for (int i = 0; i <= DISPATCH_LOGINS_MAX / 2; i++) {
        (void)snprintf(address, sizeof(address), "203.0.113.%d", i);
        assert_int_equal(submit(address, ""), i < DISPATCH_LOGINS_MAX / 2);
    }
}

static void test_equal_passwords_of_one_address_share_a_hash(void **state)
{
    assert_true(submit("192.0.2.0", "same"));
    assert_true(submit("192.0.2.1", "same"));
    assert_true(submit("192.0.2.0", "other"));
    for (int i = 3; i < DISPATCH_LOGINS_WAITING_MAX; i++) {
        assert_true(submit("192.0.2.0", "same"));
    }
    assert_false(submit("192.0.2.0", "same"));
    assert_true(submit("192.0.2.2", "same")); /* they keep nobody else out */
    assert_order("abca");
}

static void test_a_user_passes_the_flood_of_another_at_the_same_address(void **state)
{
    while (submit("192.0.2.0", "")) {
    }
    next_user = 1;
    assert_true(submit("192.0.2.0", ""));
    drain();
    assert_true(shared.order[2] == &jobs[job_count - 1] || shared.order[3] == &jobs[job_count - 1]);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(test_addresses_take_turns),
        TEST(test_a_latecomer_waits_for_one_hash_of_a_flood),
        TEST(test_a_user_passes_the_flood_of_another_at_the_same_address),
        TEST(test_a_network_has_a_limit_of_its_own),
        TEST(test_half_of_the_queue_is_kept_for_networks_that_are_not_in_it),
        TEST(test_equal_passwords_of_one_address_share_a_hash),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
