/* Many subscriptions: what an idle one costs, bursts of new ones, fan-out, and permissions. */
#include "dispatch_testing.h"

#include "dispatch/subscriptions/subscription.h"

#include <malloc.h>

#define MANY 16000
#define READERS 2 /* of the fixture */

/* Over all subscriptions; under the watch. */
static struct counts {
    int opened;
    int refused;
    int pages;
    int ended;
    int closed;
    const char *end_reason;
} counts;

static struct dispatch_subscription *subscriptions[MANY];
static int subscribed;

static void on_opened(void *context, const struct dispatch_status *status, uint64_t last_sequence,
                      const char *cluster_id)
{
    CHANGE(*(status->code == DISPATCH_OK ? &counts.opened : &counts.refused) += 1);
}

static void on_page(void *context, struct message_page *page)
{
    CHANGE(counts.pages++);
}

static void on_ended(void *context, const struct dispatch_status *status)
{
    CHANGE(counts.ended++; counts.end_reason = status->reason);
}

static void on_closed(void *context)
{
    CHANGE(counts.closed++);
}

/* The role `reader` may read the channels that match. */
static void load_rules(struct testing *testing, const char *pattern)
{
    char error[AUTH_ERROR_BYTES_MAX];
    struct auth_settings *settings = calloc(1, sizeof(*settings));
    assert_non_null(settings);
    settings->mode = AUTH_MODE_REQUIRED;
    settings->certificate_count = 1; /* somebody must be able to log in */
    snprintf(settings->certificates[0].name, sizeof(settings->certificates[0].name), "ann");
    struct auth_role *role = &settings->roles[settings->role_count++];
    snprintf(role->name, sizeof(role->name), "reader");
    role->channels[role->channel_count++].rights = AUTH_READ;
    snprintf(role->channels[0].text, sizeof(role->channels[0].text), "%s", pattern);
    int rc = testing->auth == NULL ? auth_open(settings, &testing->auth, error, sizeof(error))
                                   : auth_reload(testing->auth, settings, error, sizeof(error));
    free(settings);
    assert_int_equal(rc, 0);
}

static struct principal *log_in(struct testing *testing, int64_t lifetime_ms)
{
    const struct bytes role = bytes_of_text("reader");
    struct principal *principal;
    struct auth_rules *rules = auth_acquire(testing->auth);
    assert_int_equal(auth_from_forward(rules, bytes_of_text("ann"), &role, 1, &principal), 0);
    auth_release(rules);
    principal->expires_ms = clock_wall_ms(clock_system()) + lifetime_ms;
    return principal;
}

static void subscribe(struct testing *testing, const char *channel_id, int count,
                      int64_t lifetime_ms, uint64_t deadline_ns)
{
    const struct dispatch_caller caller = {.principal = log_in(testing, lifetime_ms),
                                           .address = "127.0.0.1"};
    const struct dispatch_subscription_events events = {
        .opened = on_opened, .page = on_page, .ended = on_ended, .closed = on_closed};
    char json[64];
    snprintf(json, sizeof(json), "{\"channelId\":\"%s\"}", channel_id);
    for (int i = 0; i < count; i++) {
        struct dispatch_status status;
        ProtobufCMessage *request;
        assert_int_equal(dispatch_decode(dispatch_method(DISPATCH_SUBSCRIBE), bytes_of_text(json),
                                         &request, &status),
                         0);
        assert_int_equal(dispatch_subscribe(testing->dispatch, &caller, request, deadline_ns,
                                            &events, &subscriptions[subscribed++]),
                         0);
    }
    principal_drop(caller.principal);
}

/* Ends the node's requests until all subscriptions are open. Returns how many there were. */
static int open_all(struct testing *testing)
{
    for (int requests = 0;; requests++) {
        bool is_done;
        AWAIT((is_done = counts.opened + counts.refused == subscribed) ||
              !list_is_empty(&testing->node.requests));
        if (is_done) {
            ASSERT_NOW(counts.refused == 0);
            return requests;
        }
        end_request(take_request(testing), NODE_OK);
    }
}

static void ask_for_pages(int from, int to)
{
    for (int i = from; i < to; i++) {
        dispatch_subscription_next(subscriptions[i]);
    }
}

/* The first `count` ask for a page, and have nothing to read. */
static void wait_at_end(int count)
{
    for (int i = 0; i < count; i++) {
        assert_false(dispatch_subscription_next(subscriptions[i]));
    }
}

#define HOUR_MS 3600000

static int setup(void **state)
{
    static struct testing testing;
    testing = (struct testing){0};
    counts = (struct counts){0};
    subscribed = 0;
    load_rules(&testing, "*");
    testing_open_with(&testing, ELECTION_TIMEOUT_NS);
    apply(&testing.chat, create_command("quiet", ""));
    apply(&testing.chat, create_command("busy", ""));
    *state = &testing;
    return 0;
}

static int teardown(void **state)
{
    struct testing *testing = *state;
    for (int i = 0; i < subscribed; i++) {
        dispatch_subscription_close(subscriptions[i]);
    }
    AWAIT(counts.closed == subscribed);
    testing_close(testing);
    auth_close(testing->auth);
    return 0;
}

struct probe {
    struct reader_job job;
    bool has_run;
    bool is_checking;
};

static void run_probe(struct reader_job *job, struct reader *reader)
{
    struct probe *probe = CONTAINER_OF(job, struct probe, job);
    CHANGE(probe->has_run = true; probe->is_checking = reader->rules_generation == 0 ||
                                                       !list_is_empty(&reader->unchecked));
}

/* Waits until each reader has run its jobs so far, has swept once, and has nothing to check. */
static void await_readers(struct testing *testing)
{
    for (size_t i = 0; i < READERS; i++) {
        struct probe probe = {.job.run = run_probe, .is_checking = true};
        while (probe.is_checking) {
            probe.has_run = false;
            reader_post(&testing->dispatch->core->readers[i], &probe.job);
            AWAIT(probe.has_run);
        }
    }
}

static void invert(struct dispatch_subscription *subscription)
{
    for (size_t i = 0; i < sizeof(*subscription); i++) {
        ((uint8_t *)subscription)[i] ^= 0xff;
    }
}

/* Their memory is made unusable: whatever visited one would crash. */
static void test_sweeps_and_deliveries_do_not_visit_idle_subscriptions(void **state)
{
    struct testing *testing = *state;
    subscribe(testing, "busy", READERS, HOUR_MS, UINT64_MAX);
    subscribe(testing, "quiet", MANY - READERS, 2 * (int64_t)HOUR_MS, UINT64_MAX);
    open_all(testing);
    wait_at_end(MANY);
    await_readers(testing);
    for (int i = READERS; i < MANY; i++) {
        invert(subscriptions[i]);
    }
    send_many(&testing->chat, "busy", 0, 1);
    AWAIT(counts.pages == READERS);
    send_many(&testing->chat, "busy", 1, 3);
    for (size_t i = 0; i < READERS; i++) {
        AWAIT(atomic_load(&testing->dispatch->core->readers[i].lag_max) == 3);
    }
    for (int i = READERS; i < MANY; i++) {
        invert(subscriptions[i]);
    }
}

/* The allocator may hand out a free block that is a little larger, so the smallest one counts. */
static void test_a_subscription_takes_at_most_500_bytes(void **state)
{
    enum { COUNT = 64 };
    subscribe(*state, "quiet", COUNT, HOUR_MS, UINT64_MAX);
    open_all(*state);
    size_t least = SIZE_MAX;
    for (size_t i = 0; i < COUNT; i++) {
        size_t size = malloc_usable_size(subscriptions[i]) + sizeof(size_t);
        least = size < least ? size : least;
    }
    assert_in_range(least, 1, 500);
}

static void test_a_burst_takes_few_requests_of_the_node(void **state)
{
    struct testing *testing = *state;
    subscribe(testing, "quiet", MANY, HOUR_MS, UINT64_MAX);
    for (size_t i = 0; i < READERS; i++) {
        struct probe probe = {.job.run = run_probe};
        reader_post(&testing->dispatch->core->readers[i], &probe.job);
        AWAIT(probe.has_run);
    }
    assert_in_range(open_all(testing), READERS, READERS * (READER_BARRIERS_MAX + 1));
}

static void test_a_short_deadline_is_that_of_its_own_barrier(void **state)
{
    uint64_t deadline_ns = clock_monotonic_ns(clock_system()) + NS_PER_S;
    subscribe(*state, "quiet", 1, HOUR_MS, deadline_ns);
    struct node_request *request = take_request(*state);
    assert_int_equal(request->deadline_ns, deadline_ns);
    end_request(request, NODE_DEADLINE);
    AWAIT(counts.refused == 1);
}

static void test_a_fan_out_reads_once_for_a_batch_of_subscribers(void **state)
{
    enum { SUBSCRIBERS = 200, BATCHES = READERS * (SUBSCRIBERS / READERS / READER_BATCH_MAX + 1) };
    struct testing *testing = *state;
    struct chat_stats before;
    struct chat_stats after;
    subscribe(testing, "busy", SUBSCRIBERS, HOUR_MS, UINT64_MAX);
    open_all(testing);
    wait_at_end(SUBSCRIBERS);
    chat_get_stats(testing->chat.chat, &before);
    send_many(&testing->chat, "busy", 0, 1);
    AWAIT(counts.pages == SUBSCRIBERS);
    chat_get_stats(testing->chat.chat, &after);
    assert_in_range(after.tail_hits - before.tail_hits, 1, BATCHES);
}

static void test_the_next_page_of_a_flooded_channel_waits_and_arrives(void **state)
{
    enum { SUBSCRIBERS = 40, MESSAGES = 20 };
    struct testing *testing = *state;
    subscribe(testing, "busy", SUBSCRIBERS, HOUR_MS, UINT64_MAX);
    open_all(testing);
    wait_at_end(SUBSCRIBERS);
    send_many(&testing->chat, "busy", 0, 1);
    AWAIT(counts.pages == SUBSCRIBERS);
    send_many(&testing->chat, "busy", 1, MESSAGES);
    uint64_t begin_ns = clock_monotonic_ns(clock_system());
    ask_for_pages(0, SUBSCRIBERS);
    AWAIT(counts.pages == 2 * SUBSCRIBERS);
    send_many(&testing->chat, "busy", 1 + MESSAGES, 1);
    ask_for_pages(0, SUBSCRIBERS);
    AWAIT(counts.pages == 3 * SUBSCRIBERS);
    assert_true(clock_monotonic_ns(clock_system()) - begin_ns >= 10 * NS_PER_MS);
}

static void test_new_rules_end_exactly_those_that_lose_their_permission(void **state)
{
    struct testing *testing = *state;
    subscribe(testing, "busy", 500, HOUR_MS, UINT64_MAX);
    subscribe(testing, "quiet", 1000, HOUR_MS, UINT64_MAX);
    open_all(testing);
    await_readers(testing);
    load_rules(testing, "busy");
    AWAIT(counts.ended == 1000);
    assert_string_equal(counts.end_reason, "FORBIDDEN");
    wait_at_end(500);
    send_many(&testing->chat, "busy", 0, 1);
    AWAIT(counts.pages == 500);
}

static void test_a_renewal_moves_the_expiry(void **state)
{
    struct testing *testing = *state;
    subscribe(testing, "quiet", 300, HOUR_MS, UINT64_MAX);
    open_all(testing);
    await_readers(testing);
    struct principal *brief = log_in(testing, 100);
    for (int i = 100; i < 300; i++) {
        dispatch_subscription_renew(subscriptions[i], brief);
    }
    principal_drop(brief);
    AWAIT(counts.ended == 200);
    assert_string_equal(counts.end_reason, "TOKEN_EXPIRED");
    wait_at_end(100);
    send_many(&testing->chat, "quiet", 0, 1);
    AWAIT(counts.pages == 100);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_sweeps_and_deliveries_do_not_visit_idle_subscriptions),
        TEST(test_a_subscription_takes_at_most_500_bytes),
        TEST(test_a_burst_takes_few_requests_of_the_node),
        TEST(test_a_short_deadline_is_that_of_its_own_barrier),
        TEST(test_a_fan_out_reads_once_for_a_batch_of_subscribers),
        TEST(test_the_next_page_of_a_flooded_channel_waits_and_arrives),
        TEST(test_new_rules_end_exactly_those_that_lose_their_permission),
        TEST(test_a_renewal_moves_the_expiry),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
