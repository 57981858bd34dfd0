/* A search on a chat in memory, for the tests of this module. */
#ifndef RAFTOGRAM_TESTS_SEARCH_FIXTURE_H
#define RAFTOGRAM_TESTS_SEARCH_FIXTURE_H

#include "base/clock.h"
#include "lib/await.h"
#include "lib/scratch.h"
#include "search/database.h"
#include "search/search.h"
#include "unit/chat/private_fixture.h"

struct searching {
    struct fixture chat;
    struct search *search;
    char dir[PATH_MAX];
    uint32_t shard_documents;
    struct bytes languages;
    bool matches_forms;
    atomic_uint_fast64_t spare_bytes;
    const char *reader; /* sees its private channels, and public ones that do not begin with "x" */
};

static inline uint64_t get_spare_bytes(void *context)
{
    return atomic_load(&((struct searching *)context)->spare_bytes);
}

static inline void start_search(struct searching *s)
{
    const struct search_options options = {
        .chat = s->chat.chat,
        .dir = s->dir,
        .patterns = LIST("*"),
        .languages = s->languages,
        .spare_bytes = get_spare_bytes,
        .context = s,
        .shard_documents = s->shard_documents,
        .reorders_at_once = true,
    };
    assert_int_equal(search_open(&options, &s->search), 0);
}

/* On a busy machine, the indexer's batch can take longer than search_stop() waits. */
static inline void stop_search(struct searching *s)
{
    uint64_t until_ns = clock_monotonic_ns(clock_system()) + AWAIT_SECONDS * NS_PER_S;
    while (!search_stop(s->search)) {
        assert_true(clock_monotonic_ns(clock_system()) < until_ns);
    }
    search_destroy(s->search);
}

/* Does not start the search, so that its settings can still be changed. */
static inline void searching_init(struct searching *s, uint32_t shard_documents)
{
    *s = (struct searching){.shard_documents = shard_documents,
                            .languages = LIST("english"),
                            .spare_bytes = UINT64_MAX,
                            .reader = "ann"};
    scratch_make_dir(s->dir, sizeof(s->dir), "search");
    fixture_open(&s->chat);
}

static inline void searching_open(struct searching *s, uint32_t shard_documents)
{
    searching_init(s, shard_documents);
    start_search(s);
}

/* Also for a chat that owns its store. */
static inline void close_chat(struct fixture *chat)
{
    bool is_ours = !chat_has_replaced_store(chat->chat);
    chat_destroy(chat->chat);
    if (is_ours) {
        chat->store->ops->close(chat->store);
    }
    buf_finish(&chat->encoded);
}

static inline void searching_close(struct searching *s)
{
    stop_search(s);
    close_chat(&s->chat);
    assert_int_equal(search_remove(s->dir), 0);
}

static inline int find_readable(void *context, struct bytes id, struct channel_info *out)
{
    const struct searching *s = context;
    if (!conversation_is_marked(id)) {
        return bytes_has_prefix(id, bytes_of_text("x")) ? ERR_NOT_FOUND
                                                        : chat_find_channel(s->chat.chat, id, out);
    }
    uint8_t key[ACCOUNT_KEY_BYTES];
    account_subject_key(bytes_of_text(s->reader), key);
    int rc = chat_find_private(s->chat.chat, conversation_plain_id(id), key, out);
    return rc == 0 && !out->is_member ? ERR_NOT_FOUND : rc;
}

static inline int list_memberships(void *context, size_t limit, struct buf *out)
{
    const struct searching *s = context;
    uint8_t key[ACCOUNT_KEY_BYTES];
    account_subject_key(bytes_of_text(s->reader), key);
    return chat_list_private(s->chat.chat, key, bytes_of_text(""), bytes_of_text(""), limit, out);
}

static inline struct search_request request_for(struct searching *s, const char *query)
{
    uint64_t until_ns = clock_monotonic_ns(clock_system()) + AWAIT_SECONDS * NS_PER_S;
    return (struct search_request){.query = bytes_of_text(query),
                                   .matches_forms = s->matches_forms,
                                   .limit = 1000,
                                   .wait_until_ns = until_ns,
                                   .deadline_ns = until_ns + AWAIT_SECONDS * NS_PER_S,
                                   .find_channel = find_readable,
                                   .list_private = list_memberships,
                                   .context = s};
}

/* The number of hits of a search that must be complete. */
static inline size_t count_hits(struct searching *s, const char *query)
{
    const struct search_request request = request_for(s, query);
    struct search_result result;
    assert_int_equal(search_find(s->search, &request, &result), 0);
    assert_false(result.is_partial);
    assert_false(result.has_more);
    size_t count = result.count;
    search_result_finish(&result);
    return count;
}

static inline int64_t select_number(struct searching *s, const char *sql)
{
    sqlite3 *database;
    sqlite3_stmt *row = NULL;
    assert_int_equal(database_open_reader(s->dir, &database), 0);
    assert_int_equal(database_prepare(database, &row, "%s", sql), 0);
    assert_int_equal(database_step(row), 0);
    const int64_t number = sqlite3_column_int64(row, 0);
    sqlite3_finalize(row);
    sqlite3_close(database);
    return number;
}

/* `name` is without "raftogram_search_". */
static inline uint64_t metric_of(struct searching *s, const char *name)
{
    const struct metric_source *source = search_metrics(s->search);
    uint64_t figures[METRIC_FIGURES_BYTES_MAX / sizeof(uint64_t)];
    source->read(source->context, figures);
    for (size_t i = 0;; i++) {
        assert_true(i < source->row_count);
        if (strcmp(source->rows[i].name + strlen("raftogram_search_"), name) == 0) {
            return metric_value(&source->rows[i], figures);
        }
    }
}

#endif
