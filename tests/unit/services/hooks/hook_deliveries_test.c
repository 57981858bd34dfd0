/* Outgoing hooks with a clock that the test moves, and an HTTP client that opens no socket. */
#include "services/hooks/hooks.h"
#include "unit/dispatch/dispatch_testing.h"

#include "fetch/poster.h"
#include "services/hooks/hook_deliveries.h"
#include "services/hooks/hook_progress.h"

#include <sys/resource.h>

#define POSTS_MAX 256

/* ---- the HTTP client below ---- */

struct post {
    fetch_done_fn done; /* NULL: it has ended */
    void *context;
    char id[128];
};

static struct post posts[POSTS_MAX];
static size_t post_count;

int poster_create(int wake_fd, size_t connections_max, struct poster **out)
{
    return 0;
}

void poster_destroy(struct poster *poster)
{
}

void poster_run(struct poster *poster, uint64_t timeout_ns)
{
}

int poster_start(struct poster *poster, const struct fetch_request *request, fetch_done_fn done,
                 void *context, struct post **out)
{
    CHECK(post_count < POSTS_MAX);
    *out = &posts[post_count++];
    **out = (struct post){.done = done, .context = context};
    snprintf((*out)->id, sizeof((*out)->id), "%s", request->headers[2]);
    return 0;
}

void poster_cancel(struct poster *poster, struct post *post)
{
    post->done = NULL;
}

static void respond_with_wait(size_t index, int status, uint64_t retry_after_s)
{
    assert_true(index < post_count);
    const struct post post = posts[index];
    posts[index].done = NULL;
    post.done(post.context,
              &(struct fetch_response){.status = status, .retry_after_s = retry_after_s});
}

static void respond(size_t index, int status)
{
    respond_with_wait(index, status, 0);
}

/* ---- the fixture ---- */

static uint64_t now_ns;

static uint64_t read_monotonic(const struct clock *clock)
{
    return now_ns;
}

static int64_t read_wall(const struct clock *clock)
{
    return (int64_t)(now_ns / NS_PER_MS);
}

static struct testing testing;
static struct mailbox bell;
static struct delivery_counts counts;
static struct deliveries *deliveries;
static struct outbound_targets *targets;

static void take_over(void)
{
    static const struct clock clock = {read_monotonic, read_wall, read_monotonic};
    deliveries_destroy(deliveries);
    const struct deliveries_options options = {testing.dispatch, &clock, &bell, &counts};
    assert_int_equal(deliveries_create(&options, &deliveries), 0);
    deliveries_set_targets(deliveries, outbound_targets_hold(targets));
}

static int set_up(void **state)
{
    static const struct address hosts[] = {{"a.example", 0, false}, {"::1", 8080, true}};
    char error[256];
    testing_open(&testing);
    post_count = 0;
    counts = (struct delivery_counts){0};
    assert_int_equal(mailbox_init(&bell), 0);
    assert_int_equal(outbound_targets_create(hosts, 2, "", &targets, error, sizeof(error)), 0);
    dispatch_set_hook_targets(testing.dispatch, targets);
    take_over();
    (void)apply(&testing.chat, create_command("c", ""));
    (void)apply(&testing.chat, create_command("d", ""));
    return 0;
}

static int tear_down(void **state)
{
    deliveries_destroy(deliveries);
    deliveries = NULL;
    mailbox_finish(&bell);
    testing_close(&testing);
    return 0;
}

static void change(const char *channel, struct hook_change what, struct bytes payload)
{
    struct buf value = {0};
    hook_change_encode(&what, &value);
    const struct command command = {.kind = COMMAND_HOOK,
                                    .value = buf_bytes(&value),
                                    .channel_id = bytes_of_text(channel),
                                    .payload = payload};
    assert_int_equal(apply(&testing.chat, command).outcome, COMMAND_OK);
    buf_finish(&value);
}

static void add_hooks_of(const char *creator, const char *channel, uint8_t first, uint8_t count)
{
    for (uint8_t i = 0; i < count; i++) {
        const uint8_t id[HOOK_SECRET_BYTES] = {first + i};
        struct buf data = {0};
        RECORD_ENCODE(hook_record,
                      (&(struct hook){.kind = HOOK_JSON,
                                      .name = bytes_of_text("bot"),
                                      .creator = bytes_of_text(creator),
                                      .secret = {id, sizeof(id)},
                                      .url = bytes_of_text("http://a.example/")}),
                      &data);
        change(channel, (struct hook_change){HOOK_CREATE, {id, HOOK_ID_BYTES}, buf_bytes(&data)},
               (struct bytes){0});
        buf_finish(&data);
    }
}

static void add_hooks(const char *channel, uint8_t first, uint8_t count)
{
    add_hooks_of("", channel, first, count);
}

/* Does all that is due now. Returns the time until more is. */
static uint64_t serve(void)
{
    uint64_t due_ns = now_ns;
    while (due_ns <= now_ns) {
        due_ns = deliveries_serve(deliveries);
    }
    return due_ns == UINT64_MAX ? UINT64_MAX : due_ns - now_ns;
}

/* Applies the report, which is about one hook. */
static void assert_reports(uint64_t sequence, const char *error)
{
    struct buf list = {0};
    struct hook_report report;
    deliveries_report(deliveries, &list, &(struct buf){});
    struct bytes rest = buf_bytes(&list);
    assert_true(hook_reports_next(&rest, &report));
    assert_int_equal(rest.size, 0);
    assert_int_equal(report.position.sequence, sequence);
    assert_bytes(report.position.error, error);
    change("", (struct hook_change){.operation = HOOK_PROGRESS}, buf_bytes(&list));
    buf_finish(&list);
}

/* ---- tests ---- */

static void test_retries_double_from_a_second_to_five_minutes(void **state)
{
    static const uint64_t waits_s[] = {1, 2, 4, 8, 16, 32, 64, 128, 256, 300, 300};
    add_hooks("c", 0, 1);
    send_many(&testing.chat, "c", 0, 2);
    for (size_t i = 0; i < sizeof(waits_s) / sizeof(waits_s[0]); i++) {
        assert_int_equal(serve(), UINT64_MAX);
        assert_string_equal(posts[i].id, posts[0].id);
        respond(i, 503);
        now_ns += waits_s[i] * NS_PER_S - 1;
        assert_int_equal(serve(), 1);
        assert_int_equal(post_count, i + 1);
        now_ns++;
    }
    assert_reports(0, "the receiver responded with HTTP 503");
    (void)serve();
    respond(post_count - 1, 200);
    assert_reports(1, "");
    (void)serve();
    respond(post_count - 1, 503);
    assert_int_equal(serve(), NS_PER_S);
}

static void test_retry_after_lengthens_one_wait_up_to_an_hour(void **state)
{
    static const uint64_t asked_s[] = {30, 0, 1, 1000, UINT64_MAX, 0};
    static const uint64_t waits_s[] = {30, 2, 4, 1000, 3600, 32};
    add_hooks("c", 0, 1);
    send_many(&testing.chat, "c", 0, 1);
    for (size_t i = 0; i < sizeof(waits_s) / sizeof(waits_s[0]); i++) {
        (void)serve();
        respond_with_wait(i, 429, asked_s[i]);
        assert_int_equal(serve(), waits_s[i] * NS_PER_S);
        now_ns += waits_s[i] * NS_PER_S;
    }
}

static void test_the_fifth_rejection_skips_and_the_error_stays(void **state)
{
    static const int statuses[] = {400, 413, 500, 422, 404, 429, 400, 422};
#define LOSS "skipped message 1, which was rejected 5 times (HTTP 422)"
    add_hooks("c", 0, 1);
    send_many(&testing.chat, "c", 0, 2);
    for (size_t i = 0; i < sizeof(statuses) / sizeof(statuses[0]); i++) {
        now_ns += HOOK_RETRY_MAX_NS;
        (void)serve();
        assert_string_equal(posts[i].id, posts[0].id);
        respond(i, statuses[i]);
    }
    (void)serve();
    assert_string_not_equal(posts[post_count - 1].id, posts[0].id);
    respond(post_count - 1, 400);
    assert_reports(1, LOSS "; the receiver responded with HTTP 400");
    assert_int_equal(counts.skipped, 1);
    take_over();
    (void)serve();
    assert_string_equal(posts[post_count - 1].id, posts[post_count - 2].id);
    respond(post_count - 1, 204);
    assert_reports(2, LOSS);
}

static void test_a_lost_report_is_repeated_and_then_all_rests(void **state)
{
    struct buf list = {0};
    add_hooks("c", 0, 1);
    send_many(&testing.chat, "c", 0, 1);
    (void)serve();
    respond(0, 200);
    deliveries_report(deliveries, &list, &(struct buf){});
    buf_finish(&list);
    deliveries_repeat_report(deliveries);
    assert_reports(1, "");
    assert_int_equal(serve(), UINT64_MAX);
    assert_false(deliveries_have_news(deliveries));
    assert_int_equal(hub_count(chat_hub(testing.chat.chat)), 0);
}

static void test_deleting_a_hook_or_its_channel_abandons_the_request(void **state)
{
    const uint8_t id[HOOK_ID_BYTES] = {0};
    add_hooks("c", 0, 2);
    send_many(&testing.chat, "c", 0, 1);
    (void)serve();
    change("c", (struct hook_change){.operation = HOOK_DELETE, .id = {id, sizeof(id)}},
           (struct bytes){0});
    (void)serve();
    assert_true(posts[0].done == NULL && posts[1].done != NULL);
    (void)apply(&testing.chat,
                (struct command){.kind = COMMAND_DELETE_CHANNEL, .channel_id = bytes_of_text("c")});
    assert_int_equal(serve(), UINT64_MAX);
    assert_true(posts[1].done == NULL && post_count == 2);
}

static void take_over_with_8_requests(void)
{
    struct rlimit limit;
    assert_return_code(getrlimit(RLIMIT_NOFILE, &limit), 0);
    assert_return_code(setrlimit(RLIMIT_NOFILE, &(struct rlimit){128, limit.rlim_max}), 0);
    take_over();
    assert_return_code(setrlimit(RLIMIT_NOFILE, &limit), 0);
}

static void test_one_creators_hooks_leave_requests_for_others(void **state)
{
    take_over_with_8_requests();
    add_hooks_of("mallory", "c", 0, 10);
    add_hooks_of("ann", "d", 10, 1);
    send_many(&testing.chat, "c", 0, 1);
    (void)serve();
    assert_int_equal(post_count, 6);
    send_many(&testing.chat, "d", 0, 1);
    (void)serve();
    assert_int_equal(post_count, 7);
    assert_non_null(strstr(posts[6].id, "msg_0a"));
    for (size_t i = 0; i < 11; i++) {
        respond(i, 200);
        (void)serve();
    }
    assert_int_equal(post_count, 11);
}

static void test_failing_hooks_get_half_of_the_requests(void **state)
{
    struct buf list = {0};
    take_over_with_8_requests();
    add_hooks("c", 0, 10);
    add_hooks("d", 10, 1);
    send_many(&testing.chat, "c", 0, 1);
    (void)serve();
    assert_int_equal(post_count, 8);
    for (size_t i = 0; i < 10; i++) {
        respond(i, 500);
        (void)serve();
    }
    now_ns += NS_PER_S;
    (void)serve();
    assert_int_equal(post_count, 10 + 4);
    send_many(&testing.chat, "d", 0, 1);
    (void)serve();
    assert_int_equal(post_count, 10 + 4 + 1);
    /* The next leader knows from the log which hooks fail. */
    deliveries_report(deliveries, &list, &(struct buf){});
    change("", (struct hook_change){.operation = HOOK_PROGRESS}, buf_bytes(&list));
    buf_finish(&list);
    take_over_with_8_requests();
    post_count = 0;
    (void)serve();
    assert_int_equal(post_count, 4 + 1);
}

static void test_large_bodies_wait_for_memory_and_small_ones_do_not(void **state)
{
    static char text[1u << 20];
    memset(text, 'x', sizeof(text) - 1);
    add_hooks("c", 0, 65);
    add_hooks("d", 65, 1);
    (void)apply(&testing.chat, send_command("c", "", text));
    (void)serve();
    assert_int_equal(post_count, 63);
    send_many(&testing.chat, "d", 0, 1);
    (void)serve();
    assert_int_equal(post_count, 64);
    respond(0, 200);
    (void)serve();
    assert_int_equal(post_count, 65);
}

static void test_a_host_without_a_port_stands_for_80_and_443(void **state)
{
    static const char *const cases[][2] = {
        {"http://a.example/x?y", "http://a.example"},
        {"https://A.Example:443", "https://a.example"},
        {"https://a.example:80/", "https://a.example:80"},
        {"http://[0::1]:8080/", "http://[::1]:8080"},
        {"http://a.example:8080/", "HOST_NOT_ALLOWED"},
        {"http://[::1]/", "HOST_NOT_ALLOWED"},
        {"http://b.a.example/", "HOST_NOT_ALLOWED"},
        {"http://a.example.b.example/", "HOST_NOT_ALLOWED"},
        {"http://a.example@b.example/", "INVALID_FIELD"},
        {"http://a.example\\@b.example/", "INVALID_FIELD"},
        {"http://[::1%25eth0]:8080/", "INVALID_FIELD"},
        {"http://a.example:0/", "INVALID_FIELD"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        char origin[OUTBOUND_ORIGIN_BYTES_MAX];
        struct dispatch_status status = {0};
        bool is_allowed = outbound_targets_allow(targets, cases[i][0], origin, &status);
        assert_string_equal(is_allowed ? origin : status.reason, cases[i][1]);
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_retries_double_from_a_second_to_five_minutes),
        TEST(test_retry_after_lengthens_one_wait_up_to_an_hour),
        TEST(test_the_fifth_rejection_skips_and_the_error_stays),
        TEST(test_a_lost_report_is_repeated_and_then_all_rests),
        TEST(test_deleting_a_hook_or_its_channel_abandons_the_request),
        TEST(test_one_creators_hooks_leave_requests_for_others),
        TEST(test_failing_hooks_get_half_of_the_requests),
        TEST(test_large_bodies_wait_for_memory_and_small_ones_do_not),
        TEST(test_a_host_without_a_port_stands_for_80_and_443),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
