/* Slow searches yield to others, and abandoned ones end. */
#include "search_fixture.h"

#include "search/search_internal.h"

/* Searches that fill all slots, and one more that arrives meanwhile. */
struct contest {
    struct searching searching;
    atomic_uint stalled_count;
    atomic_bool may_resume;
    atomic_bool has_newcomer_run;
    /* When the newcomer ran. */
    size_t active_count;
    size_t scanning_count;
};

struct searcher {
    struct contest *contest;
    struct search_request request;
    struct search_result result;
    int rc;
    pthread_t thread;
    atomic_bool is_abandoned;
    atomic_bool has_ended;
};

static void end_all_slices(struct scheduler *scheduler)
{
    pthread_mutex_lock(&scheduler->lock);
    LIST_FOR_EACH (link, &scheduler->active) {
        LIST_ENTRY(link, struct scheduler_entry, link)->slice_end_ns = 0;
    }
    pthread_mutex_unlock(&scheduler->lock);
}

static size_t count_active(struct contest *contest)
{
    struct scheduler *scheduler = &contest->searching.search->scheduler;
    pthread_mutex_lock(&scheduler->lock);
    const size_t count = scheduler->active_count;
    pthread_mutex_unlock(&scheduler->lock);
    return count;
}

/* The youngest search resumes. The others keep their slots until the newcomer has run. */
static int find_slowly(void *context, struct bytes id, struct channel_info *out)
{
    struct searcher *searcher = context;
    struct contest *contest = searcher->contest;
    bool is_youngest = false;
    CHANGE(is_youngest = ++contest->stalled_count == SCHEDULER_SLOTS);
    AWAIT(is_youngest ? contest->may_resume : contest->has_newcomer_run);
    return find_readable(&contest->searching, id, out);
}

static int find_as_newcomer(void *context, struct bytes id, struct channel_info *out)
{
    struct contest *contest = ((struct searcher *)context)->contest;
    if (!contest->has_newcomer_run) {
        contest->active_count = count_active(contest);
        contest->scanning_count = contest->searching.search->scanning_count;
        CHANGE(contest->has_newcomer_run = true);
    }
    return find_readable(&contest->searching, id, out);
}

static void *run_searcher(void *context)
{
    struct searcher *searcher = context;
    searcher->rc =
        search_find(searcher->contest->searching.search, &searcher->request, &searcher->result);
    CHANGE(searcher->has_ended = true);
    return NULL;
}

static void start_searcher(struct contest *contest, struct searcher *searcher, bool is_slow)
{
    *searcher =
        (struct searcher){.contest = contest, .request = request_for(&contest->searching, "tea")};
    searcher->request.client = searcher->request.context = searcher;
    searcher->request.is_abandoned = &searcher->is_abandoned;
    searcher->request.wait_until_ns = searcher->request.deadline_ns; /* outlasts an AWAIT */
    searcher->request.list_private = NULL;
    searcher->request.find_channel = is_slow ? find_slowly : find_as_newcomer;
    assert_int_equal(pthread_create(&searcher->thread, NULL, run_searcher, searcher), 0);
}

/* Each channel gets a shard of its own, so a scan can yield between two of them. Returns how many
 * scanners were taken when the newcomer ran. */
static size_t let_newcomer_overtake(size_t channel_count, size_t long_scan_count)
{
    static const char *const ids[] = {"a", "b"};
    struct contest contest = {0};
    struct searching *s = &contest.searching;
    searching_open(s, 1);
    for (size_t i = 0; i < channel_count; i++) {
        apply(&s->chat, create_command(ids[i], ""));
        apply(&s->chat, send_command(ids[i], "", "tea"));
        assert_int_equal(count_hits(s, "tea"), i + 1);
    }
    s->search->scheduler.slice_ns = 3600 * NS_PER_S;
    s->search->long_scan_count = long_scan_count;
    struct searcher searchers[SCHEDULER_SLOTS + 1];
    for (size_t i = 0; i < SCHEDULER_SLOTS; i++) {
        start_searcher(&contest, &searchers[i], true);
        AWAIT(contest.stalled_count == i + 1);
    }
    start_searcher(&contest, &searchers[SCHEDULER_SLOTS], false);
    AWAIT(count_active(&contest) == SCHEDULER_SLOTS + 1);
    assert_false(contest.has_newcomer_run);
    end_all_slices(&s->search->scheduler);
    CHANGE(contest.may_resume = true);
    for (size_t i = 0; i <= SCHEDULER_SLOTS; i++) {
        pthread_join(searchers[i].thread, NULL);
        assert_int_equal(searchers[i].rc, 0);
        assert_int_equal(searchers[i].result.count, channel_count);
        search_result_finish(&searchers[i].result);
    }
    assert_int_equal(contest.active_count, SCHEDULER_SLOTS + 1);
    assert_int_equal(s->search->long_scan_count, long_scan_count);
    searching_close(s);
    return contest.scanning_count;
}

static void test_a_slow_search_yields_while_it_checks_messages(void **state)
{
    assert_int_equal(let_newcomer_overtake(1, 0), SCHEDULER_SLOTS);
}

static void test_a_slow_search_yields_while_it_scans(void **state)
{
    assert_int_equal(let_newcomer_overtake(2, 0), SCHEDULER_SLOTS + 1);
}

static void test_a_scan_beyond_the_limit_yields_its_scanner_too(void **state)
{
    assert_int_equal(let_newcomer_overtake(2, LONG_SCANS_MAX), SCHEDULER_SLOTS);
}

static void test_the_oldest_scan_never_starts_over(void **state)
{
    struct searching s;
    searching_open(&s, 0);
    apply(&s.chat, create_command("a", ""));
    apply(&s.chat, send_command("a", "", "tea"));
    s.search->scheduler.slice_ns = 0;
    s.search->long_scan_count = LONG_SCANS_MAX;
    assert_int_equal(count_hits(&s, "tea"), 1);
    searching_close(&s);
}

static void expect_timeout(struct searcher *searcher)
{
    AWAIT(searcher->has_ended);
    pthread_join(searcher->thread, NULL);
    assert_int_equal(searcher->rc, ERR_TIMEOUT);
    search_result_finish(&searcher->result);
}

static void test_abandoned_searches_end_whether_queued_or_running(void **state)
{
    struct contest contest = {0};
    struct searching *s = &contest.searching;
    searching_open(s, 0);
    apply(&s->chat, create_command("a", ""));
    apply(&s->chat, send_command("a", "", "tea"));
    assert_int_equal(count_hits(s, "tea"), 1);
    struct searcher running[SCHEDULER_SLOTS];
    for (size_t i = 0; i < SCHEDULER_SLOTS; i++) {
        start_searcher(&contest, &running[i], true);
        AWAIT(contest.stalled_count == i + 1);
        running[i].is_abandoned = true;
    }
    struct searcher queued;
    start_searcher(&contest, &queued, false);
    AWAIT(count_active(&contest) == SCHEDULER_SLOTS + 1);
    queued.is_abandoned = true;
    expect_timeout(&queued);
    CHANGE(contest.may_resume = contest.has_newcomer_run = true);
    for (size_t i = 0; i < SCHEDULER_SLOTS; i++) {
        expect_timeout(&running[i]);
    }
    assert_int_equal(count_active(&contest), 0);
    assert_int_equal(count_hits(s, "tea"), 1);
    searching_close(s);
}

static void test_an_abandoned_search_stops_waiting_for_the_index(void **state)
{
    struct contest contest = {0};
    struct searching *s = &contest.searching;
    searching_init(s, 0);
    s->spare_bytes = 0;
    start_search(s);
    apply(&s->chat, create_command("a", ""));
    apply(&s->chat, send_command("a", "", "tea"));
    struct searcher searcher;
    start_searcher(&contest, &searcher, false);
    AWAIT(contest.has_newcomer_run);
    searcher.is_abandoned = true;
    expect_timeout(&searcher);
    searching_close(s);
}

/* With a deadline of 0, an entry that would have to wait times out, and stays until it leaves. */
static void test_slots_go_round_and_a_backlog_gives_no_advantage(void **state)
{
    enum { YOUNG = SCHEDULER_OLDEST_KEPT + 1 };
    enum { BACKLOG = SCHEDULER_SLOTS, EARLY, LATE, COUNT };
    struct scheduler scheduler;
    struct scheduler_entry entries[COUNT];
    scheduler_init(&scheduler);
    for (size_t i = 0; i < COUNT; i++) {
        entries[i] = (struct scheduler_entry){.client = &entries[i == BACKLOG ? 0 : i]};
        assert_int_equal(scheduler_enter(&scheduler, &entries[i]), i < BACKLOG ? 0 : ERR_TIMEOUT);
    }
    scheduler_leave(&scheduler, &entries[0]);
    assert_int_equal(entries[EARLY].state, SCHEDULER_RUNNING);
    assert_int_equal(scheduler_yield(&scheduler, &entries[YOUNG], 0), 0);
    assert_int_equal(scheduler_yield(&scheduler, &entries[YOUNG - 1], UINT64_MAX), 0);
    const size_t order[] = {LATE, BACKLOG, YOUNG};
    for (size_t i = 0; i < sizeof(order) / sizeof(order[0]); i++) {
        assert_int_equal(entries[order[i]].state, SCHEDULER_READY);
        assert_int_equal(scheduler_yield(&scheduler, &entries[YOUNG + i], UINT64_MAX), ERR_TIMEOUT);
        assert_int_equal(entries[order[i]].state, SCHEDULER_RUNNING);
    }
    for (size_t i = COUNT - 1; i > 0; i--) {
        scheduler_leave(&scheduler, &entries[i]);
    }
    assert_int_equal(scheduler.active_count, 0);
    assert_int_equal(scheduler.running_count, 0);
    scheduler_finish(&scheduler);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_slow_search_yields_while_it_checks_messages),
        cmocka_unit_test(test_a_slow_search_yields_while_it_scans),
        cmocka_unit_test(test_a_scan_beyond_the_limit_yields_its_scanner_too),
        cmocka_unit_test(test_the_oldest_scan_never_starts_over),
        cmocka_unit_test(test_abandoned_searches_end_whether_queued_or_running),
        cmocka_unit_test(test_an_abandoned_search_stops_waiting_for_the_index),
        cmocka_unit_test(test_slots_go_round_and_a_backlog_gives_no_advantage),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
