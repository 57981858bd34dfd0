/* The index's budget, lag, size and recovery. */
#include "search_fixture.h"

#include "search/batch.h"
#include "search/database.h"
#include "search/search_internal.h"

#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/stat.h>

static void send_copies(struct searching *s, const char *channel, const char *text, size_t count)
{
    uint64_t index = next_index(&s->chat);
    chat_apply_begin(s->chat.chat);
    for (size_t i = 0; i < count; i++) {
        struct command command = send_command(channel, "", text);
        struct command_result result;
        command.timestamp_ms = (int64_t)(index + i);
        assert_int_equal(try_apply_at(&s->chat, index + i, &command, &result), 0);
    }
    chat_apply_end(s->chat.chat);
}

/* With the public channel "a", and "x", which the reader may not read. */
static void open_with_channels(struct searching *s, uint32_t shard_documents)
{
    searching_open(s, shard_documents);
    const char *ids[] = {"a", "x"};
    for (size_t i = 0; i < 2; i++) {
        struct command command = create_command(ids[i], "");
        command.timestamp_ms = 1;
        apply(&s->chat, command);
    }
}

static bool is_partial_now(struct searching *s, const char *query)
{
    struct search_request request = request_for(s, query);
    struct search_result result;
    request.wait_until_ns = 0;
    assert_int_equal(search_find(s->search, &request, &result), 0);
    bool is_partial = result.is_partial;
    search_result_finish(&result);
    return is_partial;
}

/* The index is paused, except for one batch. */
static uint64_t get_spare_bytes_once(void *context)
{
    return atomic_exchange(&((struct searching *)context)->spare_bytes, SEARCH_DISCARD_BYTES);
}

static void check_flood(const char *text, size_t count)
{
    struct searching s;
    struct search_result result;
    open_with_channels(&s, 0);
    apply(&s.chat, create_command("b", ""));
    stop_search(&s);
    send_copies(&s, "a", text, count);
    send_copies(&s, "b", "needle", 1);
    s.spare_bytes = SEARCH_DISCARD_BYTES;
    const struct search_options options = {.chat = s.chat.chat,
                                           .dir = s.dir,
                                           .patterns = LIST("*"),
                                           .languages = s.languages,
                                           .spare_bytes = get_spare_bytes_once,
                                           .context = &s};
    assert_int_equal(search_open(&options, &s.search), 0);
    assert_true(is_partial_now(&s, "needle"));
    s.spare_bytes = UINT64_MAX;
    AWAIT(metric_of(&s, "indexed_total") > 0);
    struct search_request request = request_for(&s, "needle");
    request.wait_until_ns = 0;
    assert_int_equal(search_find(s.search, &request, &result), 0);
    assert_true(result.is_partial);
    assert_int_equal(result.count, 1);
    search_result_finish(&result);
    searching_close(&s);
}

static void test_a_flood_does_not_hide_a_later_message_of_another_channel(void **state)
{
    char large[4096] = "";
    memset(large, ' ', sizeof(large) - 1);
    check_flood("many", 20000);
    check_flood(large, 1000);
}

static void test_the_budget_ends_a_search_and_its_token_goes_on(void **state)
{
    struct searching s;
    open_with_channels(&s, 0);
    send_copies(&s, "a", "green tea", 1);
    send_copies(&s, "a", "tea green", SEARCH_READS_MAX + 1);
    struct search_request request = request_for(&s, "\"green tea*\""); /* a prefix has no pair */
    struct search_result first;
    struct search_result second;
    assert_int_equal(search_find(s.search, &request, &first), 0);
    assert_true(first.is_partial && first.has_more && first.count == 0);
    request.after = &first.end;
    assert_int_equal(search_find(s.search, &request, &second), 0);
    assert_true(!second.is_partial && !second.has_more && second.count == 1);
    search_result_finish(&first);
    search_result_finish(&second);

    request.deadline_ns = 0;
    assert_int_equal(search_find(s.search, &request, &first), ERR_TIMEOUT);
    search_result_finish(&first);
    searching_close(&s);
}

static void test_a_phrase_reads_no_message_that_only_has_its_words(void **state)
{
    struct searching s;
    open_with_channels(&s, 0);
    send_copies(&s, "a", "Green tea, зелёный чай", 1);
    send_copies(&s, "a", "tea green чай зелёный", SEARCH_READS_MAX + 1);
    assert_int_equal(count_hits(&s, "\"green tea\""), 1);
    assert_int_equal(count_hits(&s, "\"зеленый чай\""), 1);
    assert_int_equal(count_hits(&s, "\"green tea зел*\""), 1);
    searching_close(&s);
}

static void test_alternatives_read_no_message_that_only_mixes_their_words(void **state)
{
    struct searching s;
    open_with_channels(&s, 0);
    send_copies(&s, "a", "hot green tea", 1);
    send_copies(&s, "a", "cold black coffee", 1);
    send_copies(&s, "a", "hot green coffee, cold black tea", SEARCH_READS_MAX + 1);
    assert_int_equal(count_hits(&s, "\"hot green tea\" OR \"cold black coffee\""), 2);
    assert_int_equal(count_hits(&s, "milk OR \"hot green tea\" OR \"cold milk\" hot"), 1);
    searching_close(&s);
}

/* Words of every length, runs and symbols, also across the inverter's groups of terms. */
static void test_any_adjacent_words_are_found_as_a_phrase(void **state)
{
    enum { WORDS = 100 };
    static const char *const others[] = {"東京都", "🎉", "c++", "straße", "会"};
    struct buf words[WORDS] = {0};
    struct buf text = {0};
    struct searching s;
    open_with_channels(&s, 0);
    for (int i = 0; i < WORDS; i++) {
        if (i % 7 == 6) {
            buf_append_text(&words[i], others[i / 7 % 5]);
        } else {
            buf_printf(&words[i], "%0*d", i + 1, i);
        }
        buf_printf(&text, "%s, ", buf_text(&words[i]));
    }
    send_copies(&s, "a", buf_text(&text), 1);
    for (int i = 0; i + 1 < WORDS; i++) {
        buf_reset(&text);
        buf_printf(&text, "\"%s %s\"", buf_text(&words[i]), buf_text(&words[i + 1]));
        assert_int_equal(count_hits(&s, buf_text(&text)), 1);
        buf_finish(&words[i]);
    }
    buf_finish(&words[WORDS - 1]);
    buf_finish(&text);
    searching_close(&s);
}

/* U+FDFA is 3 bytes, and folds to four words in 33. Blanks use the rest of the budget cheaply. */
static void test_text_that_folds_to_more_uses_more_budget(void **state)
{
    enum { BLANK_BYTES = 256 << 10, BLANKS = SEARCH_READ_BYTES_MAX / BLANK_BYTES - 1 };
    struct buf text = {0};
    struct searching s;
    open_with_channels(&s, 0);
    send_copies(&s, "a", "tea green", 1);
    buf_printf(&text, "%*s", BLANK_BYTES, "tea green");
    send_copies(&s, "a", buf_text(&text), BLANKS);
    buf_reset(&text);
    for (size_t i = 0; i < BLANK_BYTES / 25; i++) {
        buf_append_text(&text, "\uFDFA");
    }
    buf_append_text(&text, " tea green");
    send_copies(&s, "a", buf_text(&text), 1);
    const struct search_request request = request_for(&s, "\"green tea*\"");
    struct search_result result;
    assert_int_equal(search_find(s.search, &request, &result), 0);
    assert_true(result.is_partial && result.has_more);
    search_result_finish(&result);
    buf_finish(&text);
    searching_close(&s);
}

static struct search_request late_request;

static int find_too_late(void *context, struct bytes id, struct channel_info *out)
{
    late_request.deadline_ns = 0;
    return find_readable(context, id, out);
}

static void test_the_deadline_also_ends_the_checks_after_a_scan(void **state)
{
    struct searching s;
    open_with_channels(&s, 0);
    send_copies(&s, "a", "tea", 2);
    assert_int_equal(count_hits(&s, "tea"), 2);
    late_request = request_for(&s, "tea");
    late_request.find_channel = find_too_late;
    struct search_result result;
    assert_int_equal(search_find(s.search, &late_request, &result), ERR_TIMEOUT);
    search_result_finish(&result);
    searching_close(&s);
}

static void test_unreadable_messages_use_no_budget(void **state)
{
    struct searching s;
    open_with_channels(&s, 0);
    send_copies(&s, "a", "tea", 1);
    send_copies(&s, "x", "tea", SEARCH_READS_MAX + 1);
    send_copies(&s, "a", "tea", 1);
    assert_int_equal(count_hits(&s, "tea"), 2);
    AWAIT(metric_of(&s, "lag_messages") == 0);
    assert_int_equal(count_hits(&s, "tea"), 2);
    searching_close(&s);
}

static void test_a_reader_of_few_channels_does_not_pay_for_the_others(void **state)
{
    enum { UNREADABLE = 2 * SEARCH_READS_MAX };
    struct searching s;
    open_with_channels(&s, 0);
    send_copies(&s, "a", "green tea", 2);
    struct command create = create_command("b", "");
    create.timestamp_ms = 1;
    apply(&s.chat, create);
    send_copies(&s, "b", "green tea", 1);
    send_copies(&s, "b", "coffee", 1);
    send_copies(&s, "x", "green tea", UNREADABLE);
    send_copies(&s, "a", "green tea", 1);
    assert_int_equal(count_hits(&s, "coffee"), 1);
    AWAIT(metric_of(&s, "lag_messages") == 0);
    const struct search_request request = request_for(&s, "green te*");
    struct search_result result;
    assert_int_equal(search_find(s.search, &request, &result), 0);
    assert_true(!result.is_partial && !result.has_more);
    assert_int_equal(result.count, 4);
    assert_in_range(result.skipped_count, 1, 100);
    search_result_finish(&result);

    apply(&s.chat,
          (struct command){.kind = COMMAND_DELETE_CHANNEL, .channel_id = bytes_of_text("a")});
    apply(&s.chat,
          (struct command){.kind = COMMAND_DELETE_CHANNEL, .channel_id = bytes_of_text("b")});
    assert_int_equal(count_hits(&s, "tea"), 0);
    searching_close(&s);
}

/* Returns how many channels a search for "tea" looks up in segments. */
static uint64_t count_named(struct searching *s, const char *channel_id, size_t hit_count)
{
    struct search_request request = request_for(s, "tea");
    struct search_result result;
    request.channel_id = bytes_of_text(channel_id);
    assert_int_equal(search_find(s->search, &request, &result), 0);
    assert_false(result.is_partial);
    assert_int_equal(result.count, hit_count);
    const uint64_t count = result.named_count;
    search_result_finish(&result);
    return count;
}

static void test_a_channel_is_sought_only_in_the_segments_of_its_time(void **state)
{
    enum { SHARD = 200 };
    struct searching s;
    open_with_channels(&s, SHARD);
    for (size_t i = 0; i < 10; i++) {
        if (i == 5) { /* the last of one shard, and the first of the next */
            send_copies(&s, "x", "tea", SHARD - 1);
            send_copies(&s, "a", "tea", 2);
        }
        send_copies(&s, "x", "tea", SHARD);
        assert_int_equal(count_hits(&s, "absent"), 0);
        AWAIT(metric_of(&s, "lag_messages") == 0);
    }
    assert_true(select_number(&s, "SELECT count(DISTINCT segment) FROM postings") >= 10);
    assert_in_range(count_named(&s, "", 2), 1, 4);
    assert_in_range(count_named(&s, "a", 2), 1, 4);
    assert_int_equal(count_named(&s, "x", 0), 0);
    searching_close(&s);
}

/* Searches that each begin the next while they hold a slot. Each letter is one's client, and the
 * last one gets no slot. */
struct nest {
    struct searching *searching;
    const char *clients;
    size_t depth;
};

static bool is_at_last(const struct nest *nest)
{
    return nest->clients[nest->depth + 1] == '\0';
}

static int search_nested(struct nest *nest);

static int find_and_nest(void *context, struct bytes id, struct channel_info *out)
{
    struct nest *nest = context;
    assert_false(is_at_last(nest));
    nest->depth++;
    bool is_last = is_at_last(nest);
    assert_int_equal(search_nested(nest), is_last ? ERR_TIMEOUT : 0);
    return find_readable(nest->searching, id, out);
}

static int search_nested(struct nest *nest)
{
    struct search_request request = request_for(nest->searching, "tea");
    struct search_result result;
    request.client = strchr(nest->clients, nest->clients[nest->depth]);
    request.context = nest;
    request.find_channel = find_and_nest;
    if (is_at_last(nest)) {
        request.deadline_ns = clock_monotonic_ns(clock_system()) + 100 * NS_PER_MS;
    }
    int rc = search_find(nest->searching->search, &request, &result);
    search_result_finish(&result);
    return rc;
}

static void test_busy_clients_leave_slots_to_others(void **state)
{
    struct searching s;
    open_with_channels(&s, 0);
    send_copies(&s, "a", "tea", 1);
    assert_int_equal(count_hits(&s, "tea"), 1);
    static const char *const cases[] = {"aaaa", "aaabb", "aaabcdea", "abca", "abcdefghi"};
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct nest nest = {.searching = &s, .clients = cases[i]};
        assert_int_equal(search_nested(&nest), 0);
        assert_true(is_at_last(&nest));
    }
    searching_close(&s);
}

static bool is_index_open(struct search *search)
{
    pthread_mutex_lock(&search->channels.lock);
    bool is_open = search->is_readable;
    search_wake(search);
    pthread_mutex_unlock(&search->channels.lock);
    return is_open;
}

static int find_and_fill_the_disk(void *context, struct bytes id, struct channel_info *out)
{
    struct searching *s = context;
    s->spare_bytes = 0;
    AWAIT(!is_index_open(s->search));
    return find_readable(s, id, out);
}

static void test_a_scan_ends_when_the_index_must_go(void **state)
{
    struct searching s;
    open_with_channels(&s, 0);
    send_copies(&s, "a", "tea", ZONE_DOCUMENTS + 1);
    assert_int_equal(count_hits(&s, "coffee"), 0);
    struct search_request request = request_for(&s, "tea");
    struct search_result result;
    request.find_channel = find_and_fill_the_disk;
    request.wait_until_ns = 0;
    assert_int_equal(search_find(s.search, &request, &result), 0);
    assert_true(result.is_partial);
    assert_int_equal(result.count, 0);
    search_result_finish(&result);
    searching_close(&s);
}

static void test_a_page_of_long_messages_is_cut(void **state)
{
    static char text[PAGE_BYTES_MAX / 5];
    memset(text, ' ', sizeof(text) - 1);
    text[0] = 'w';
    struct searching s;
    open_with_channels(&s, 0);
    send_copies(&s, "a", text, 3);
    const struct search_request request = request_for(&s, "w");
    struct search_result result;
    assert_int_equal(search_find(s.search, &request, &result), 0);
    assert_true(result.has_more && !result.is_partial);
    assert_int_equal(result.count, 2);
    assert_int_equal(result.end.sequence, 2);
    search_result_finish(&result);
    searching_close(&s);
}

static void test_the_index_yields_its_space_and_only_readable_lag_counts(void **state)
{
    struct searching s;
    open_with_channels(&s, 0);
    send_copies(&s, "a", "tea", 1);
    assert_int_equal(count_hits(&s, "tea"), 1);
    stop_search(&s);
    s.spare_bytes = SEARCH_PAUSE_BYTES - 1;
    start_search(&s);
    send_copies(&s, "x", "tea", 1);
    assert_int_equal(count_hits(&s, "tea"), 1);
    send_copies(&s, "a", "tea", 1);
    assert_true(is_partial_now(&s, "tea"));
    assert_int_equal(metric_of(&s, "lag_messages"), 2);

    stop_search(&s);
    s.spare_bytes = SEARCH_DISCARD_BYTES - 1;
    start_search(&s);
    AWAIT(metric_of(&s, "paused") == 1);
    assert_int_equal(database_bytes(s.dir), 0);
    assert_true(is_partial_now(&s, "tea"));
    s.spare_bytes = 2 * (uint64_t)SEARCH_PAUSE_BYTES;
    assert_int_equal(count_hits(&s, "tea"), 2);
    searching_close(&s);
}

static int64_t count_documents(struct searching *s)
{
    return select_number(s, "SELECT sum(documents) FROM shards");
}

enum { IMPORTED_CHANNELS = 40, IMPORTED_DAYS = 500, IMPORTED = IMPORTED_CHANNELS * IMPORTED_DAYS };
#define IMPORTED_DAY_MS (INT64_C(24) * 3600 * 1000)

/* Indexes one channel after another, each with `each` messages over IMPORTED_DAYS. There is no
 * space for a copy. */
static void import_channels(struct searching *s, int channels, int each)
{
    assert_int_equal(count_hits(s, "absent"), 0);
    AWAIT(metric_of(s, "index_bytes") > 0);
    s->spare_bytes = SEARCH_PAUSE_BYTES;
    for (int i = 0; i < channels; i++) {
        char id[20];
        snprintf(id, sizeof(id), "old%d", i);
        struct command command = create_command(id, "");
        command.timestamp_ms = 1;
        apply(&s->chat, command);
        uint64_t index = next_index(&s->chat);
        chat_apply_begin(s->chat.chat);
        for (int number = 1; number <= each; number++) {
            struct command_result result;
            command = send_command(id, "", number == 7 ? "old green tea" : "old");
            command.timestamp_ms = IMPORTED_DAY_MS * IMPORTED_DAYS * number / each;
            assert_int_equal(try_apply_at(&s->chat, index++, &command, &result), 0);
        }
        chat_apply_end(s->chat.chat);
        assert_int_equal(count_hits(s, "tea"), i + 1);
    }
}

static void open_with_import(struct searching *s)
{
    open_with_channels(s, 5000);
    import_channels(s, IMPORTED_CHANNELS, IMPORTED_DAYS);
    AWAIT(metric_of(s, "reordering") == 1);
    assert_true(select_number(s, "SELECT sum(late) FROM shards") > IMPORTED / 2);
}

static void check_order_of_time(struct searching *s, int64_t documents)
{
    AWAIT(select_number(s, "SELECT sum(late) FROM shards") == 0);
    AWAIT(metric_of(s, "reordering") == 0);
    assert_int_equal(count_documents(s), documents);
    assert_int_equal(select_number(s, "SELECT count(*) FROM shards WHERE documents = 5000"), 4);
    assert_int_equal(select_number(s, "SELECT min(newest_ms) FROM shards WHERE documents = 5000"),
                     IMPORTED_DAYS / 4 * IMPORTED_DAY_MS);
    assert_int_equal(
        select_number(s,
                      "SELECT count(*) FROM blocks WHERE id / 2048 NOT IN (SELECT id FROM shards)"),
        0);
    assert_int_equal(count_hits(s, "\"green tea\""), IMPORTED_CHANNELS);
    assert_int_equal(metric_of(s, "rebuilds_total"), 0);
}

/* The indexer asks once in each iteration, and gets a response only when the test allows it. */
static atomic_int iterations_left;
static atomic_bool is_indexer_waiting;

static uint64_t get_spare_bytes_in_steps(void *context)
{
    is_indexer_waiting = true;
    AWAIT(iterations_left > 0);
    is_indexer_waiting = false;
    iterations_left--;
    return get_spare_bytes(context);
}

static void restart_in_steps(struct searching *s)
{
    const struct search_options options = {.chat = s->chat.chat,
                                           .dir = s->dir,
                                           .patterns = LIST("*"),
                                           .languages = s->languages,
                                           .spare_bytes = get_spare_bytes_in_steps,
                                           .context = s,
                                           .shard_documents = s->shard_documents,
                                           .reorders_at_once = true};
    stop_search(s);
    iterations_left = 0;
    s->spare_bytes = UINT64_MAX;
    assert_int_equal(search_open(&options, &s->search), 0);
}

static void run_iteration(void)
{
    iterations_left = 1;
    AWAIT(iterations_left == 0 && is_indexer_waiting);
}

static void test_the_order_of_time_returns_while_searches_stay_complete(void **state)
{
    struct searching s;
    open_with_import(&s);
    restart_in_steps(&s);
    size_t sent = 0;
    for (; sent == 0 || metric_of(&s, "reordering") == 1; sent++) {
        if (sent > 0) { /* the first iteration begins the copy */
            send_copies(&s, "a", "new", 1);
            assert_true(is_partial_now(&s, "new"));
        }
        run_iteration();
        assert_int_equal(count_hits(&s, "tea"), IMPORTED_CHANNELS);
        assert_int_equal(count_hits(&s, "new"), sent);
    }
    assert_true(sent > 3);
    iterations_left = INT_MAX;
    check_order_of_time(&s, IMPORTED + (int64_t)sent - 1);
    searching_close(&s);
}

static void test_a_restart_discards_an_unfinished_copy(void **state)
{
    struct searching s;
    open_with_import(&s);
    restart_in_steps(&s);
    run_iteration();
    run_iteration();
    assert_int_equal(count_documents(&s), IMPORTED + BATCH_MESSAGES_MAX);
    pthread_mutex_lock(&s.search->channels.lock);
    s.search->is_stopping = true;
    pthread_mutex_unlock(&s.search->channels.lock);
    s.spare_bytes = SEARCH_DISCARD_BYTES; /* the last iteration is paused */
    iterations_left = 1;
    stop_search(&s);
    s.spare_bytes = SEARCH_PAUSE_BYTES;
    start_search(&s);
    assert_int_equal(count_hits(&s, "tea"), IMPORTED_CHANNELS);
    AWAIT(count_documents(&s) == IMPORTED);
    assert_true(select_number(&s, "SELECT sum(late) FROM shards") > 0);
    s.spare_bytes = UINT64_MAX;
    check_order_of_time(&s, IMPORTED);
    searching_close(&s);
}

static void test_a_filling_disk_ends_the_copy_which_is_made_later(void **state)
{
    struct searching s;
    open_with_import(&s);
    restart_in_steps(&s);
    run_iteration();
    run_iteration();
    assert_true(count_documents(&s) > IMPORTED);
    s.spare_bytes = SEARCH_PAUSE_BYTES - 1;
    iterations_left = INT_MAX;
    AWAIT(count_documents(&s) == IMPORTED);
    assert_int_equal(count_hits(&s, "tea"), IMPORTED_CHANNELS);
    s.spare_bytes = UINT64_MAX;
    check_order_of_time(&s, IMPORTED);
    searching_close(&s);
}

/* A fast import does the same, since each batch is sorted. */
static void test_runs_of_several_zones_are_put_in_order(void **state)
{
    enum { RUNS = 3, RUN = 4 * ZONE_DOCUMENTS };
    struct searching s;
    open_with_channels(&s, 0);
    import_channels(&s, RUNS, RUN);
    assert_true(select_number(&s, "SELECT sum(late) FROM shards") > RUN);
    s.spare_bytes = UINT64_MAX;
    AWAIT(select_number(&s, "SELECT sum(late) FROM shards") == 0);
    assert_int_equal(count_documents(&s), RUNS * RUN);
    assert_int_equal(count_hits(&s, "tea"), RUNS);
    searching_close(&s);
}

static void test_a_new_message_does_not_make_a_run_after_it_late(void **state)
{
    struct searching s;
    open_with_channels(&s, 0);
    struct command command = send_command("a", "", "new");
    command.timestamp_ms = IMPORTED_DAY_MS * IMPORTED_DAYS * 2;
    apply(&s.chat, command);
    import_channels(&s, 1, 4 * ZONE_DOCUMENTS);
    assert_int_equal(select_number(&s, "SELECT sum(late) FROM shards"), ZONE_DOCUMENTS - 1);
    searching_close(&s);
}

static void test_edits_of_old_messages_cause_no_copy(void **state)
{
    struct searching s;
    open_with_channels(&s, 20);
    send_copies(&s, "a", "old", 1);
    for (int i = 1; i <= 50; i++) {
        struct command command = send_command("a", "", "new");
        command.timestamp_ms = 2 * IMPORTED_DAY_MS * i;
        apply(&s.chat, command);
        command.message_kind = MESSAGE_EDIT;
        command.target_sequence = 1;
        command.is_moderator = true;
        apply(&s.chat, command);
    }
    assert_int_equal(count_hits(&s, "new"), 51);
    assert_int_equal(select_number(&s, "SELECT sum(late) FROM shards"), 0);
    assert_int_equal(select_number(&s, "SELECT max(id) FROM shards"), 101 / 20 + 1);
    searching_close(&s);
}

static void test_trimmed_messages_leave_the_index(void **state)
{
    struct searching s;
    open_with_channels(&s, 200);
    struct command command = create_command("busy", "");
    command.timestamp_ms = 1;
    command.has_retention = true;
    command.retention.max_messages = 100;
    apply(&s.chat, command);
    for (int round = 0; round < 30; round++) {
        send_copies(&s, "a", "kept", 1);
        send_copies(&s, "busy", "passing", 100);
        assert_int_equal(count_hits(&s, "passing"), 100);
    }
    AWAIT(count_documents(&s) < 700);
    assert_int_equal(count_hits(&s, "kept"), 30);
    assert_int_equal(metric_of(&s, "rebuilds_total"), 0);
    searching_close(&s);
}

/* Each message has 300 long words of its own. */
static void send_new_words(struct searching *s, const char *channel, size_t first, size_t count)
{
    for (size_t i = first; i < first + count; i++) {
        struct buf text = {0};
        for (size_t word = 300 * i; word < 300 * (i + 1); word++) {
            buf_printf(&text, "%08zu%054d ", word, 0);
        }
        send_copies(s, channel, buf_text(&text), 1);
        buf_finish(&text);
    }
}

/* The second shard moves to where the first was, and passes through the log. */
static void test_an_idle_index_returns_the_space_of_a_removed_shard(void **state)
{
    enum { SHARD = 100, LOG_BYTES_MAX = 1 << 20 };
    struct searching s;
    open_with_channels(&s, SHARD);
    struct command command = create_command("busy", "");
    command.timestamp_ms = 1;
    command.has_retention = true;
    command.retention.max_messages = SHARD;
    apply(&s.chat, command);
    send_new_words(&s, "busy", 0, SHARD);
    send_new_words(&s, "a", SHARD, SHARD);
    AWAIT(metric_of(&s, "indexed_total") == 2 * (uint64_t)SHARD);
    stop_search(&s);
    const uint64_t full_bytes = database_bytes(s.dir);
    send_copies(&s, "busy", "", SHARD); /* these are not indexed */
    start_search(&s);
    AWAIT(database_bytes(s.dir) < full_bytes / 2 + LOG_BYTES_MAX);
    searching_close(&s);
}

static void test_a_restart_goes_on_where_the_index_was(void **state)
{
    struct searching s;
    open_with_channels(&s, 0);
    send_copies(&s, "a", "tea", 10);
    assert_int_equal(count_hits(&s, "tea"), 10);
    stop_search(&s);
    send_copies(&s, "a", "tea", 1);
    start_search(&s);
    assert_int_equal(count_hits(&s, "tea"), 11);
    assert_int_equal(count_documents(&s), 11);
    assert_int_equal(metric_of(&s, "rebuilds_total"), 0);
    searching_close(&s);
}

static void test_an_index_ahead_of_the_store_steps_back(void **state)
{
    struct searching s;
    open_with_channels(&s, 0);
    flush(&s.chat);
    send_copies(&s, "a", "lost", 3);
    assert_int_equal(count_hits(&s, "lost"), 3);
    stop_search(&s);
    fixture_restart(&s.chat);
    start_search(&s);
    send_copies(&s, "a", "other", 3);
    assert_int_equal(count_hits(&s, "other"), 3);
    assert_int_equal(count_hits(&s, "lost"), 0);
    searching_close(&s);
}

static void test_the_index_of_another_cluster_is_rebuilt(void **state)
{
    static const uint8_t cluster_id[CLUSTER_ID_BYTES] = {7};
    struct searching s;
    open_with_channels(&s, 0);
    chat_apply_begin(s.chat.chat);
    assert_int_equal(chat_apply_config(s.chat.chat, 3, 1, (struct bytes){0}, cluster_id), 0);
    chat_apply_end(s.chat.chat);
    send_copies(&s, "a", "theirs", 1);
    assert_int_equal(count_hits(&s, "theirs"), 1);
    stop_search(&s);
    close_chat(&s.chat);
    fixture_open(&s.chat);
    apply(&s.chat, create_command("a", ""));
    send_copies(&s, "a", "ours", 1);
    start_search(&s);
    assert_int_equal(count_hits(&s, "ours"), 1);
    searching_close(&s);
}

static void test_no_damaged_page_loses_a_hit(void **state)
{
    struct searching s;
    char path[PATH_MAX + 16];
    struct stat file = {.st_size = 1};
    uint64_t rebuilds = 0;
    open_with_channels(&s, 0);
    send_copies(&s, "a", "tea", 900);
    snprintf(path, sizeof(path), "%s/index.db", s.dir);
    for (off_t page = 0; page < file.st_size; page += 4096) {
        assert_int_equal(search_erase(s.search), 0);
        assert_int_equal(count_hits(&s, "tea"), 900);
        stop_search(&s);
        int fd = open(path, O_WRONLY);
        CHECK(fd >= 0);
        assert_int_equal(fstat(fd, &file), 0);
        assert_int_equal(pwrite(fd, "damage", 6, page + 4070), 6);
        close(fd);
        start_search(&s);
        assert_int_equal(count_hits(&s, "tea"), 900);
        rebuilds += metric_of(&s, "rebuilds_total");
    }
    assert_true(rebuilds >= 5);
    searching_close(&s);
}

static const char *const index_files[] = {"index.db", "index.db-wal", "checkpoint"};
enum { INDEX_FILES = sizeof(index_files) / sizeof(*index_files) };
enum harm { HARM_NONE, HARM_FLIP, HARM_HALVE, HARM_EMPTY, HARM_REMOVE, HARMS };

static int open_in(const char *dir, const char *name, int flags)
{
    char path[PATH_MAX + 16];
    snprintf(path, sizeof(path), "%s/%s", dir, name);
    int fd = open(path, flags, 0600);
    CHECK(fd >= 0);
    return fd;
}

/* HARM_FLIP changes a bit in the middle, and one in each copy of the term "tea". */
static void harm_file(const char *dir, const char *name, enum harm harm)
{
    int fd = open_in(dir, name, O_RDWR);
    const size_t size = (size_t)lseek(fd, 0, SEEK_END);
    if (harm == HARM_FLIP) {
        char *data = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
        CHECK(data != MAP_FAILED);
        data[size / 2] ^= 1;
        for (char *at = data; (at = memmem(at, size - (size_t)(at - data), "tea", 3)) != NULL;) {
            at[2] ^= 2;
        }
        assert_int_equal(munmap(data, size), 0);
    } else if (harm == HARM_REMOVE) {
        int parent = open_in(dir, ".", O_RDONLY);
        assert_int_equal(unlinkat(parent, name, 0), 0);
        close(parent);
    } else if (harm != HARM_NONE) {
        assert_int_equal(ftruncate(fd, harm == HARM_HALVE ? (off_t)size / 2 : 0), 0);
    }
    close(fd);
}

static void test_no_damage_to_an_open_index_loses_a_hit(void **state)
{
    for (int i = 0; i < INDEX_FILES * HARMS; i++) {
        struct searching s;
        open_with_channels(&s, 0);
        send_copies(&s, "a", "tea", 300);
        assert_int_equal(count_hits(&s, "tea"), 300);
        stop_search(&s); /* moves these from the log to the database */
        send_copies(&s, "a", "tea", 300);
        start_search(&s);
        assert_int_equal(count_hits(&s, "-"), 0); /* waits for the index, and reads none of it */
        harm_file(s.dir, index_files[i / HARMS], i % HARMS);
        assert_int_equal(count_hits(&s, "tea"), 600);
        stop_search(&s);
        start_search(&s);
        assert_int_equal(count_hits(&s, "tea"), 600);
        assert_true(i % HARMS != HARM_NONE || metric_of(&s, "rebuilds_total") == 0);
        searching_close(&s);
    }
}

/* Harms a copy of an open database, whose tables `early` and `late` must agree if it is accepted.
 */
static void check_crashes(const char *dir)
{
    for (int i = 0; i < INDEX_FILES * HARMS; i++) {
        char copy[PATH_MAX];
        scratch_make_dir(copy, sizeof(copy), "search");
        for (size_t k = 0; k < INDEX_FILES; k++) {
            int from = open_in(dir, index_files[k], O_RDONLY);
            int to = open_in(copy, index_files[k], O_WRONLY | O_CREAT);
            assert_true(sendfile(to, from, NULL, INT32_MAX) > 0);
            close(from);
            close(to);
        }
        harm_file(copy, index_files[i / HARMS], i % HARMS);
        sqlite3 *database = NULL;
        sqlite3_stmt *row = NULL;
        int rc = database_open_writer(copy, &database);
        rc = rc == 0 ? database_prepare(database, &row, "SELECT a = b FROM early, late") : rc;
        rc = rc == 0 ? database_step(row) : rc;
        assert_true(rc == 0 ? sqlite3_column_int(row, 0) == 1 : i % HARMS != HARM_NONE);
        (void)sqlite3_finalize(row);
        database_close_writer(database);
        assert_int_equal(database_remove(copy), 0);
    }
}

static void test_a_log_that_is_damaged_after_a_crash_mixes_no_commits(void **state)
{
    for (int is_held_back = 0; is_held_back < 2; is_held_back++) {
        char dir[PATH_MAX];
        sqlite3 *writer;
        sqlite3 *reader;
        scratch_make_dir(dir, sizeof(dir), "search");
        assert_int_equal(database_open_writer(dir, &writer), 0);
        assert_int_equal(database_run(writer, "CREATE TABLE early AS SELECT 0 AS a, 0 AS other;"
                                              "CREATE TABLE late AS SELECT 0 AS b"),
                         0);
        database_close_writer(writer);
        assert_int_equal(database_open_writer(dir, &writer), 0);
        assert_int_equal(database_open_reader(dir, &reader), 0);
        for (int frame = 0; frame < 254; frame++) { /* the last one brings the checkpoint */
            if (frame == 200) {
                check_crashes(dir);
                assert_int_equal(
                    database_run(writer,
                                 "BEGIN; UPDATE early SET a = 1; UPDATE late SET b = 1; END"),
                    0);
                assert_int_equal(database_run(reader, "BEGIN; SELECT * FROM late; %s",
                                              is_held_back ? "" : "END"),
                                 0);
            }
            assert_int_equal(database_run(writer, "UPDATE early SET other = other + 1"), 0);
        }
        check_crashes(dir);
        (void)sqlite3_close(reader);
        assert_int_equal(database_run(writer, "UPDATE early SET other = 0"), 0);
        check_crashes(dir);
        database_close_writer(writer);
        assert_int_equal(database_remove(dir), 0);
    }
}

static void test_an_error_of_the_store_does_not_discard_the_index(void **state)
{
    struct searching s;
    open_with_channels(&s, 0);
    send_copies(&s, "a", "tea", 1);
    assert_int_equal(count_hits(&s, "tea"), 1);
    store_memory_fail_reads(s.chat.store, ERR_IO);
    const struct search_request request = request_for(&s, "tea");
    struct search_result result;
    assert_int_equal(search_find(s.search, &request, &result), ERR_IO);
    search_result_finish(&result);
    store_memory_fail_reads(s.chat.store, 0);
    assert_int_equal(count_hits(&s, "tea"), 1);
    assert_int_equal(metric_of(&s, "rebuilds_total"), 0);
    searching_close(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_budget_ends_a_search_and_its_token_goes_on),
        cmocka_unit_test(test_a_phrase_reads_no_message_that_only_has_its_words),
        cmocka_unit_test(test_alternatives_read_no_message_that_only_mixes_their_words),
        cmocka_unit_test(test_any_adjacent_words_are_found_as_a_phrase),
        cmocka_unit_test(test_the_order_of_time_returns_while_searches_stay_complete),
        cmocka_unit_test(test_a_restart_discards_an_unfinished_copy),
        cmocka_unit_test(test_a_filling_disk_ends_the_copy_which_is_made_later),
        cmocka_unit_test(test_runs_of_several_zones_are_put_in_order),
        cmocka_unit_test(test_a_new_message_does_not_make_a_run_after_it_late),
        cmocka_unit_test(test_edits_of_old_messages_cause_no_copy),
        cmocka_unit_test(test_text_that_folds_to_more_uses_more_budget),
        cmocka_unit_test(test_the_deadline_also_ends_the_checks_after_a_scan),
        cmocka_unit_test(test_unreadable_messages_use_no_budget),
        cmocka_unit_test(test_a_reader_of_few_channels_does_not_pay_for_the_others),
        cmocka_unit_test(test_a_channel_is_sought_only_in_the_segments_of_its_time),
        cmocka_unit_test(test_busy_clients_leave_slots_to_others),
        cmocka_unit_test(test_a_scan_ends_when_the_index_must_go),
        cmocka_unit_test(test_a_page_of_long_messages_is_cut),
        cmocka_unit_test(test_the_index_yields_its_space_and_only_readable_lag_counts),
        cmocka_unit_test(test_trimmed_messages_leave_the_index),
        cmocka_unit_test(test_an_idle_index_returns_the_space_of_a_removed_shard),
        cmocka_unit_test(test_a_restart_goes_on_where_the_index_was),
        cmocka_unit_test(test_a_flood_does_not_hide_a_later_message_of_another_channel),
        cmocka_unit_test(test_an_index_ahead_of_the_store_steps_back),
        cmocka_unit_test(test_the_index_of_another_cluster_is_rebuilt),
        cmocka_unit_test(test_no_damaged_page_loses_a_hit),
        cmocka_unit_test(test_no_damage_to_an_open_index_loses_a_hit),
        cmocka_unit_test(test_a_log_that_is_damaged_after_a_crash_mixes_no_commits),
        cmocka_unit_test(test_an_error_of_the_store_does_not_discard_the_index),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
