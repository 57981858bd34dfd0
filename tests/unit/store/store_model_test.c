/* The LMDB store against the memory store: the same batches, then the same answers to everything
 * that can be asked. */
#include "store/lmdb_internal.h"

#include "base/errors.h"
#include "lib/scratch.h"
#include "lib/store_batches.h"
#include "lib/store_memory.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct pair {
    char dir[64];
    struct store *lmdb;
    struct store *memory;
};

static struct store *open_store(const char *dir)
{
    char error[256] = "";
    struct store_lmdb_options options = {.dir = dir, .map_bytes_max = UINT64_C(1) << 30};
    struct store *store = NULL;
    int rc = store_lmdb_open(&options, &store, error, sizeof(error));
    if (rc != 0) {
        fail_msg("open: %d %s", rc, error);
    }
    return store;
}

static void pair_open(struct pair *pair)
{
    scratch_make_dir(pair->dir, sizeof(pair->dir), "store-model");
    pair->lmdb = open_store(pair->dir);
    assert_int_equal(store_memory_create(&pair->memory), 0);
}

static void pair_close(struct pair *pair)
{
    pair->lmdb->ops->close(pair->lmdb);
    pair->memory->ops->close(pair->memory);
    char command[128];
    snprintf(command, sizeof(command), "rm -rf %s", pair->dir);
    assert_int_equal(system(command), 0);
}

static void assert_same_bytes(struct bytes a, struct bytes b)
{
    assert_int_equal(a.size, b.size);
    assert_true(bytes_equal(a, b));
}

static void assert_same_channel(const struct store_channel *a, const struct store_channel *b)
{
    assert_int_equal(a->number, b->number);
    assert_memory_equal(&a->state, &b->state, sizeof(a->state));
    assert_same_bytes(a->id, b->id);
    assert_same_bytes(a->name, b->name);
}

static void compare_channels(struct pair *pair, struct store_read *a, struct store_read *b)
{
    struct bytes from = {0};
    char id[64] = "";
    for (;;) {
        struct store_channel left, right;
        int rc = pair->lmdb->ops->seek_channel(a, from, true, &left);
        assert_int_equal(pair->memory->ops->seek_channel(b, from, true, &right), rc);
        if (rc == ERR_NOT_FOUND) {
            break;
        }
        assert_int_equal(rc, 0);
        assert_same_channel(&left, &right);
        assert_true(left.id.size < sizeof(id));
        memcpy(id, left.id.data, left.id.size);
        from = (struct bytes){id, left.id.size};
        assert_int_equal(pair->lmdb->ops->get_channel(a, from, &left), 0);
        assert_same_channel(&left, &right);
        assert_int_equal(pair->lmdb->ops->seek_channel(a, from, false, &left), 0);
        assert_same_channel(&left, &right);
    }
}

static void compare_messages(struct pair *pair, struct store_read *a, struct store_read *b,
                             struct bytes id)
{
    struct store_channel channel, other;
    int rc = pair->lmdb->ops->get_channel(a, id, &channel);
    assert_int_equal(pair->memory->ops->get_channel(b, id, &other), rc);
    if (rc == ERR_NOT_FOUND) {
        return; /* the read began before the first batch */
    }
    assert_same_channel(&channel, &other);
    uint64_t number = channel.number;
    for (uint64_t after = channel.state.trimmed_sequence;; after++) {
        struct message *left = NULL, *right = NULL;
        rc = pair->lmdb->ops->next_message(a, number, after, &left);
        assert_int_equal(pair->memory->ops->next_message(b, number, after, &right), rc);
        if (rc == ERR_NOT_FOUND) {
            assert_int_equal(after, channel.state.last_sequence);
            break;
        }
        assert_int_equal(rc, 0);
        assert_int_equal(left->sequence, after + 1);
        assert_true(message_hash(left) == message_hash(right));
        struct store_extent extent;
        assert_int_equal(pair->lmdb->ops->next_extent(a, number, after, &extent), 0);
        assert_int_equal(extent.bytes, message_stored_bytes(left));
        struct bytes client_id = message_client_id(left);
        if (client_id.size > 0) {
            uint64_t sequence = 0;
            struct client_id_digest digest;
            client_id_digest(&client_id_no_secret, client_id, (struct bytes){0}, &digest);
            assert_int_equal(pair->lmdb->ops->get_client_id(a, number, &digest, &sequence), 0);
            assert_int_equal(sequence, left->sequence);
            rc = pair->memory->ops->get_client_id(b, number + 1, &digest, &sequence);
            assert_int_equal(rc, ERR_NOT_FOUND);
            rc = pair->lmdb->ops->get_client_id(a, number + 1, &digest, &sequence);
            assert_int_equal(rc, ERR_NOT_FOUND);
        }
        message_unref(left);
        message_unref(right);
    }
}

static void compare_values(struct pair *pair, struct store_read *a, struct store_read *b)
{
    for (size_t i = 0; i < STORE_BATCHES_KEYS_MAX; i++) {
        char text[16];
        snprintf(text, sizeof(text), "%ckey-%04zu", i % 2 == 0 ? 'k' : '0', i);
        text[0] = i % 2 == 0 ? 'k' : '\0';
        struct bytes key = {text, 9};
        struct bytes left, right;
        int rc = pair->lmdb->ops->get_value(a, key, &left);
        assert_int_equal(pair->memory->ops->get_value(b, key, &right), rc);
        if (rc == 0) {
            assert_same_bytes(left, right);
        }
        for (int is_exclusive = 0; is_exclusive < 2; is_exclusive++) {
            struct bytes left_key, right_key;
            rc = pair->lmdb->ops->seek_value(a, key, is_exclusive, &left_key, &left);
            assert_int_equal(
                pair->memory->ops->seek_value(b, key, is_exclusive, &right_key, &right), rc);
            if (rc == 0) {
                assert_same_bytes(left_key, right_key);
                assert_same_bytes(left, right);
            }
        }
    }
}

static void compare(struct pair *pair, struct store_read *a, struct store_read *b,
                    const struct store_batches *batches)
{
    struct store_meta left, right;
    assert_int_equal(pair->lmdb->ops->read_meta(a, &left), 0);
    assert_int_equal(pair->memory->ops->read_meta(b, &right), 0);
    assert_int_equal(left.applied_index, right.applied_index);
    assert_int_equal(left.applied_term, right.applied_term);
    assert_true(left.result_hash == right.result_hash);
    assert_memory_equal(left.cluster_id, right.cluster_id, sizeof(left.cluster_id));
    assert_int_equal(left.channel_count, right.channel_count);
    assert_int_equal(left.message_count, right.message_count);
    assert_int_equal(left.value_count, right.value_count);
    assert_int_equal(left.config_size, right.config_size);
    assert_memory_equal(left.config, right.config, left.config_size);
    compare_channels(pair, a, b);
    for (size_t i = 0; i < batches->channel_count; i++) {
        compare_messages(pair, a, b, batches->channels[i].id);
    }
    compare_values(pair, a, b);
}

static void compare_now(struct pair *pair, const struct store_batches *batches)
{
    struct store_read *a, *b;
    assert_int_equal(pair->lmdb->ops->read_begin(pair->lmdb, &a), 0);
    assert_int_equal(pair->memory->ops->read_begin(pair->memory, &b), 0);
    compare(pair, a, b, batches);
    pair->lmdb->ops->read_end(a);
    pair->memory->ops->read_end(b);
}

static void scrub_once(struct store *store)
{
    for (bool is_done = false; !is_done;) {
        assert_int_equal(store_lmdb_scrub(store, 100, &is_done), 0);
    }
}

static void commit_both(struct pair *pair, const struct store_batch *batch)
{
    assert_int_equal(pair->lmdb->ops->commit(pair->lmdb, batch), 0);
    assert_int_equal(pair->memory->ops->commit(pair->memory, batch), 0);
}

/* One run: random sizes, reads held over commits, reopening, a scrub that runs all the while. */
static void run_seed(uint64_t seed, size_t channels, uint64_t recent_rows)
{
    struct pair pair;
    pair_open(&pair);
    struct store_batches *batches = malloc(sizeof(*batches));
    store_batches_init(batches, seed, channels);
    struct store_read *old_lmdb = NULL, *old_memory = NULL;
    for (int step = 0; step < 25; step++) {
        ((struct lmdb_store *)pair.lmdb)->recent_rows = recent_rows;
        batches->message_bytes_max = random_below(&batches->random, 10) == 0 ? 20000 : 150;
        size_t messages = (size_t)random_below(&batches->random, 120);
        size_t values = (size_t)random_below(&batches->random, 20);
        commit_both(&pair, store_batches_next(batches, messages, values));
        bool is_done;
        assert_int_equal(
            store_lmdb_scrub(pair.lmdb, 1 + random_below(&batches->random, 300), &is_done), 0);
        if (random_below(&batches->random, 3) == 0) {
            uint64_t rows = 1 + random_below(&batches->random, 100);
            assert_int_equal(pair.lmdb->ops->sweep(pair.lmdb, rows, &is_done), 0);
        }
        if (old_lmdb != NULL && random_below(&batches->random, 2) == 0) {
            compare(&pair, old_lmdb, old_memory, batches);
            pair.lmdb->ops->read_end(old_lmdb);
            pair.memory->ops->read_end(old_memory);
            old_lmdb = NULL;
        }
        if (old_lmdb == NULL && random_below(&batches->random, 4) == 0) {
            pair.lmdb->ops->close(pair.lmdb);
            pair.lmdb = open_store(pair.dir);
        }
        if (old_lmdb == NULL) {
            assert_int_equal(pair.lmdb->ops->read_begin(pair.lmdb, &old_lmdb), 0);
            assert_int_equal(pair.memory->ops->read_begin(pair.memory, &old_memory), 0);
        }
        if (step % 8 == 0) {
            compare_now(&pair, batches);
        }
    }
    compare(&pair, old_lmdb, old_memory, batches);
    pair.lmdb->ops->read_end(old_lmdb);
    pair.memory->ops->read_end(old_memory);
    compare_now(&pair, batches);
    scrub_once(pair.lmdb);
    scrub_once(pair.lmdb);
    store_batches_finish(batches);
    free(batches);
    pair_close(&pair);
}

static void test_lmdb_answers_like_memory(void **state)
{
    for (uint64_t seed = 1; seed <= 12; seed++) {
        static const size_t channels[] = {1, 3, 20, 200};
        run_seed(seed, channels[seed % 4], STORE_RECENT_ROWS);
    }
}

static void test_client_ids_are_found_wherever_they_have_moved(void **state)
{
    for (uint64_t seed = 100; seed < 112; seed++) {
        static const size_t channels[] = {1, 2, 30, 300};
        run_seed(seed, channels[seed % 4], seed % 3 * 40);
    }
}

/* Everything that was trimmed goes, however small the steps, also after a restart. */
static void test_sweeping_leaves_only_what_readers_see(void **state)
{
    for (uint64_t seed = 1; seed <= 6; seed++) {
        struct pair pair;
        pair_open(&pair);
        struct store_batches *batches = malloc(sizeof(*batches));
        store_batches_init(batches, seed, 1 + seed * 3);
        for (int i = 0; i < 30; i++) {
            commit_both(&pair, store_batches_next(batches, 100, 0));
        }
        struct lmdb_store *store = (struct lmdb_store *)pair.lmdb;
        for (bool is_done = false; !is_done;) {
            assert_int_equal(pair.lmdb->ops->sweep(pair.lmdb, 7 * seed, &is_done), 0);
            if (random_below(&batches->random, 20) == 0) {
                pair.lmdb->ops->close(pair.lmdb);
                pair.lmdb = open_store(pair.dir);
                store = (struct lmdb_store *)pair.lmdb;
                is_done = false;
            }
        }
        assert_int_equal(store->state.garbage_messages, 0);
        assert_int_equal(store->state.totals[ROW_MESSAGES].rows, batches->meta.message_count);
        compare_now(&pair, batches);
        scrub_once(pair.lmdb);
        store_batches_finish(batches);
        free(batches);
        pair_close(&pair);
    }
}

static void commit_one(struct store *store, struct store_channel *channel, uint64_t sequence,
                       const char *client_id)
{
    struct store_meta meta = {.channel_count = !channel->state.is_deleted,
                              .message_count = sequence - channel->state.trimmed_sequence};
    struct message *message = message_create(sequence, 1, (struct bytes){0},
                                             bytes_of_text(client_id), bytes_of_text("text"));
    struct store_message row = {.channel_number = channel->number, .message = message};
    client_id_digest(&client_id_no_secret, bytes_of_text(client_id), (struct bytes){0},
                     &row.client_id);
    channel->state.last_sequence = sequence;
    struct store_batch batch = {.channels = channel,
                                .channel_count = 1,
                                .messages = &row,
                                .message_count = 1,
                                .meta = &meta};
    assert_int_equal(store->ops->commit(store, &batch), 0);
    message_unref(message);
}

static void test_an_id_that_was_forgotten_may_come_again(void **state)
{
    struct pair pair;
    pair_open(&pair);
    struct store_channel channel = {.number = 5, .id = bytes_of_text("a")};
    ((struct lmdb_store *)pair.lmdb)->recent_rows = 0; /* each commit moves ids on */
    struct client_id_digest digest;
    client_id_digest(&client_id_no_secret, bytes_of_text("same"), (struct bytes){0}, &digest);
    for (uint64_t sequence = 1; sequence <= 20; sequence++) {
        channel.state.trimmed_sequence = sequence - 1;
        channel.state.forgotten_sequence = sequence - 1;
        commit_one(pair.lmdb, &channel, sequence, "same");
        struct store_read *read;
        uint64_t found;
        assert_int_equal(pair.lmdb->ops->read_begin(pair.lmdb, &read), 0);
        assert_int_equal(pair.lmdb->ops->get_client_id(read, 5, &digest, &found), 0);
        assert_int_equal(found, sequence);
        pair.lmdb->ops->read_end(read);
    }
    for (bool is_done = false; !is_done;) {
        assert_int_equal(pair.lmdb->ops->sweep(pair.lmdb, 3, &is_done), 0);
    }
    const struct store_totals *totals = ((struct lmdb_store *)pair.lmdb)->state.totals;
    assert_int_equal(totals[ROW_RECENT].rows + totals[ROW_IDS].rows, 1);
    scrub_once(pair.lmdb);
    pair_close(&pair);
}

enum { WALKED_FIRST = 150, WALKED_MAX = 2000 };

static void note_id(void *context, const struct store_client_id *id)
{
    bool *seen = context;
    assert_int_equal(id->channel_number, 5);
    assert_true(id->sequence < WALKED_MAX);
    seen[id->sequence] = true;
}

/* Between two steps a commit moves rows from `recent` to `ids`. */
static void test_a_walk_misses_no_client_id_that_was_there(void **state)
{
    for (uint64_t rows = 3; rows <= 30; rows += 27) {
        struct pair pair;
        pair_open(&pair);
        struct store_channel channel = {.number = 5, .id = bytes_of_text("a")};
        ((struct lmdb_store *)pair.lmdb)->recent_rows = 40;
        bool seen[WALKED_MAX] = {false};
        struct store_id_place place = {0};
        uint64_t sequence = 0;
        for (bool is_done = false; !is_done;) {
            char id[16];
            snprintf(id, sizeof(id), "%u", (unsigned)++sequence);
            commit_one(pair.lmdb, &channel, sequence, id);
            if (sequence >= WALKED_FIRST) {
                struct store_read *read;
                assert_int_equal(pair.lmdb->ops->read_begin(pair.lmdb, &read), 0);
                assert_int_equal(pair.lmdb->ops->count_client_ids(read), sequence);
                assert_int_equal(
                    pair.lmdb->ops->walk_client_ids(read, &place, rows, note_id, seen, &is_done),
                    0);
                pair.lmdb->ops->read_end(read);
            }
        }
        for (size_t i = 1; i <= WALKED_FIRST; i++) {
            assert_true(seen[i]);
        }
        pair_close(&pair);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_lmdb_answers_like_memory),
        cmocka_unit_test(test_client_ids_are_found_wherever_they_have_moved),
        cmocka_unit_test(test_sweeping_leaves_only_what_readers_see),
        cmocka_unit_test(test_an_id_that_was_forgotten_may_come_again),
        cmocka_unit_test(test_a_walk_misses_no_client_id_that_was_there),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
