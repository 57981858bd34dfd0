/* A new client id needs no look-up in the store, and an old one is always found. */
#include "unit/chat/chat_fixture.h"

#include "chat/messages/known_ids.h"

static const struct store_ops *real_ops;
static unsigned lookups;

static int counted_get_client_id(struct store_read *read, uint64_t channel_number,
                                 const struct client_id_digest *client_id, uint64_t *out_sequence)
{
    lookups++;
    return real_ops->get_client_id(read, channel_number, client_id, out_sequence);
}

static void open_counted(struct fixture *f)
{
    static struct store_ops ops;
    *f = (struct fixture){0};
    assert_int_equal(store_memory_create(&f->store), 0);
    real_ops = f->store->ops;
    ops = *real_ops;
    ops.get_client_id = counted_get_client_id;
    f->store->ops = &ops;
    assert_int_equal(chat_create(f->store, &f->chat), 0);
    lookups = 0;
}

static void learn(struct fixture *f, uint64_t rows)
{
    for (bool is_done = false; !is_done;) {
        assert_int_equal(chat_learn_ids(f->chat, rows, &is_done), 0);
    }
}

/* Sends the ids `from` to `to` - 1, which were sent before or not. */
static void send(struct fixture *f, const char *channel, unsigned from, unsigned to, bool is_known)
{
    for (unsigned i = from; i < to; i++) {
        char id[16];
        snprintf(id, sizeof(id), "id %u", i);
        struct command_result result = apply(f, send_command(channel, id, "text"));
        assert_int_equal(result.deduplicated, is_known);
    }
}

static void test_new_ids_are_not_looked_up_once_the_old_ones_are_learned(void **state)
{
    struct fixture f;
    open_counted(&f);
    apply(&f, create_command("a", "A"));
    apply(&f, create_command("b", "B"));
    send(&f, "a", 0, 500, false);
    flush(&f);
    send(&f, "a", 500, 600, false);
    assert_int_equal(lookups, 599); /* the first message of a channel needs none */
    learn(&f, 1);
    lookups = 0;
    send(&f, "a", 600, 1600, false);
    send(&f, "b", 0, 1000, false); /* ids count per channel */
    assert_true(lookups < 100);
    flush(&f);
    send(&f, "a", 0, 1600, true);
    send(&f, "b", 0, 1000, true);
    fixture_close(&f);
}

/* Commits go on between the steps; the next start begins anew. */
static void test_an_id_is_found_whenever_it_was_stored(void **state)
{
    struct fixture f;
    fixture_open(&f);
    apply(&f, create_command("a", "A"));
    unsigned count = 0;
    for (int start = 0; start < 3; start++) {
        for (int step = 0; step < 60; step++) {
            send(&f, "a", count, count + 7, false);
            count += 7;
            flush(&f);
            bool is_done;
            assert_int_equal(chat_learn_ids(f.chat, 10, &is_done), 0);
            send(&f, "a", count - 7, count, true);
        }
        send(&f, "a", 0, count, true);
        learn(&f, 10);
        send(&f, "a", 0, count, true);
        fixture_restart(&f);
        send(&f, "a", 0, count, true);
    }
    fixture_close(&f);
}

static struct client_id_digest digest_of(unsigned number)
{
    struct client_id_digest digest;
    client_id_digest(&client_id_no_secret, (struct bytes){&number, sizeof(number)},
                     (struct bytes){0}, &digest);
    return digest;
}

static unsigned count_unknown(const struct known_ids *ids, unsigned from, unsigned to)
{
    unsigned count = 0;
    for (unsigned i = from; i < to; i++) {
        struct client_id_digest digest = digest_of(i);
        count += known_ids_is_new(ids, 1, &digest);
    }
    return count;
}

/* The store behind a filter: ids 0 to `stored` - 1. */
static unsigned stored;

static uint64_t count_stored(struct store_read *read)
{
    return stored;
}

static int walk_stored(struct store_read *read, struct store_id_place *place, uint64_t rows_max,
                       store_id_fn each, void *context, bool *is_done)
{
    for (; rows_max > 0 && place->next.sequence < stored; rows_max--) {
        const struct store_client_id id = {.channel_number = 1,
                                           .digest = digest_of((unsigned)place->next.sequence++)};
        each(context, &id);
    }
    *is_done = place->next.sequence == stored;
    return 0;
}

static void learn_stored(struct known_ids *ids)
{
    static const struct store_ops ops = {.count_client_ids = count_stored,
                                         .walk_client_ids = walk_stored};
    while (known_ids_is_learning(ids)) {
        int rc;
        if (known_ids_learn(ids, &ops, NULL, 5000, &rc)) {
            known_ids_free(known_ids_switch(ids));
        }
        assert_int_equal(rc, 0);
    }
}

static void test_it_grows_with_the_store_and_misses_no_id(void **state)
{
    struct known_ids ids = {0};
    stored = 0;
    learn_stored(&ids);
    for (int round = 0; round < 12; round++) {
        for (unsigned end = stored + 100000; stored < end; stored++) {
            struct client_id_digest digest = digest_of(stored);
            known_ids_add(&ids, 1, &digest);
        }
        learn_stored(&ids);
        assert_int_equal(count_unknown(&ids, 0, stored), 0);
        assert_true(count_unknown(&ids, 1u << 30, (1u << 30) + 10000) > 9700);
    }
    known_ids_finish(&ids);
    assert_int_equal(count_unknown(&ids, 1u << 30, (1u << 30) + 100), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_new_ids_are_not_looked_up_once_the_old_ones_are_learned),
        cmocka_unit_test(test_an_id_is_found_whenever_it_was_stored),
        cmocka_unit_test(test_it_grows_with_the_store_and_misses_no_id),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
