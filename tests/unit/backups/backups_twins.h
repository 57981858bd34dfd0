/* Two stores with the same rows: one is backed up by its changes, and the other is read whole. */
#ifndef RAFTOGRAM_TESTS_BACKUPS_TWINS_H
#define RAFTOGRAM_TESTS_BACKUPS_TWINS_H

#include "backups_testing.h"

static inline void commit(struct node *node, struct store_batch batch)
{
    node->batches.meta.applied_index = ++node->batches.index;
    batch.meta = &node->batches.meta;
    assert_int_equal(node->store->ops->commit(node->store, &batch), 0);
}

/* Takes a backup, and compares its chunks with those that a reading of all rows gives. */
static inline struct backups_taken take_and_compare(struct node *node)
{
    const struct backups_taken taken = take(bench.backups, node);
    struct node *twin = &bench.nodes[1];
    backups_outline_destroy(twin->outline);
    twin->outline = NULL;
    assert_true(take(bench.other, twin).is_unchanged);
    return taken;
}

static inline struct node *start_twins(size_t channels, size_t batches, size_t messages,
                                       bool is_plain)
{
    open_node(&bench.nodes[1], "b", channels, is_plain);
    for (size_t i = 0; i < batches; i++) {
        change(&bench.nodes[1], messages, 20);
    }
    return start(channels, batches, messages, is_plain);
}

static inline void erase_message(struct node *node, uint64_t sequence)
{
    struct store_read *read;
    struct message *message;
    const uint64_t number = node->batches.channels[0].number;
    assert_int_equal(node->store->ops->read_begin(node->store, &read), 0);
    assert_int_equal(node->store->ops->next_message(read, number, sequence - 1, &message), 0);
    node->store->ops->read_end(read);
    const struct store_message row = {.channel_number = number, .message = message_erased(message)};
    commit(node, (struct store_batch){.erased = &row, .erased_count = 1});
    message_unref(row.message);
    message_unref(message);
}

static inline void erase_in_twins(uint64_t sequence)
{
    erase_message(&bench.nodes[0], sequence);
    erase_message(&bench.nodes[1], sequence);
}

#endif
