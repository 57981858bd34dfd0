/* The cache of quotes. Deletion keeps all that a block is made of, so a full block stays valid. It
 * also does after a snapshot, which is a later state of the same log. */
#include "services/messages/quote_blocks.h"

#include "base/errors.h"
#include "chat/hash_table.h"
#include "chat/import/import_queries.h"

#include <stdlib.h>
#include <string.h>

#define CACHE_BYTES_MAX (16u << 20) /* about 35 million messages, if few are quotes */

struct quote_block_key {
    uint64_t channel_number;
    uint64_t created_index;
    uint64_t after_sequence;
};

struct quote_block {
    UT_hash_handle hh;
    struct quote_block_key key;
    uint32_t unimported_count;
    uint32_t count;
    struct quote quotes[] __attribute__((counted_by(count)));
};

static size_t block_bytes(size_t quote_count)
{
    return sizeof(struct quote_block) + quote_count * sizeof(struct quote);
}

static void drop_oldest_block(struct quote_blocks *blocks)
{
    struct quote_block *oldest = blocks->table;
    /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): uthash moves the head on */
    HASH_DEL(blocks->table, oldest);
    blocks->size_bytes -= block_bytes(oldest->count);
    free(oldest);
}

void quote_blocks_init(struct quote_blocks *blocks)
{
    *blocks = (struct quote_blocks){0};
    pthread_mutex_init(&blocks->lock, NULL);
}

void quote_blocks_finish(struct quote_blocks *blocks)
{
    while (blocks->table != NULL) {
        drop_oldest_block(blocks);
    }
    pthread_mutex_destroy(&blocks->lock);
}

static bool recall_block(struct quote_blocks *blocks, const struct quote_block_key *key,
                         struct quote_list *out)
{
    struct quote_block *block = NULL;
    pthread_mutex_lock(&blocks->lock);
    HASH_FIND(hh, blocks->table, key, sizeof(*key), block);
    if (block != NULL) {
        out->unimported_count = block->unimported_count;
        out->count = block->count;
        memcpy(out->quotes, block->quotes, block->count * sizeof(struct quote));
    }
    pthread_mutex_unlock(&blocks->lock);
    return block != NULL;
}

/* Without memory, the block is read again the next time. */
static void remember_block(struct quote_blocks *blocks, const struct quote_block_key *key,
                           const struct quote_list *list)
{
    struct quote_block *block = calloc(1, block_bytes(list->count));
    if (block == NULL) {
        return;
    }
    block->key = *key;
    block->unimported_count = (uint32_t)list->unimported_count;
    block->count = (uint32_t)list->count;
    memcpy(block->quotes, list->quotes, list->count * sizeof(struct quote));
    struct quote_block *known = NULL;
    pthread_mutex_lock(&blocks->lock);
    while (blocks->table != NULL && blocks->size_bytes > CACHE_BYTES_MAX) {
        drop_oldest_block(blocks);
    }
    /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): uthash has moved the head on */
    HASH_FIND(hh, blocks->table, key, sizeof(*key), known);
    if (known == NULL) {
        HASH_ADD(hh, blocks->table, key, sizeof(block->key), block);
    }
    if (block->hh.tbl != NULL) {
        blocks->size_bytes += block_bytes(block->count);
    } else {
        free(block);
    }
    pthread_mutex_unlock(&blocks->lock);
}

static void note_quote(struct quote_list *list, const struct message *message)
{
    list->unimported_count += !message_may_be_imported(message);
    if (message->kind == MESSAGE_PLAIN && message->target_sequence != 0 &&
        message->thread_sequence == 0) {
        list->quotes[list->count++] = (struct quote){message->sequence, message->target_sequence};
    }
}

static int read_quotes(struct quote_reader *reader, uint64_t after, uint64_t last,
                       struct quote_list *out)
{
    const struct channel_key key = channel_whole_key_of(reader->channel);
    out->unimported_count = 0;
    out->count = 0;
    while (after < last) {
        struct message_page *page = NULL;
        int rc = chat_read_page(reader->chat, &key, after, last - after, &page);
        if (rc != 0) {
            return rc;
        }
        const size_t count = page->count;
        for (size_t i = 0; i < count; i++) {
            note_quote(out, page->messages[i]);
            reader->read_bytes += message_page_bytes(page->messages[i]);
        }
        page_unref(page);
        if (count == 0) {
            return ERR_TRIMMED;
        }
        reader->read_messages += count;
        after += count;
    }
    return 0;
}

int quote_reader_list(struct quote_reader *reader, uint64_t after_sequence, struct quote_list *out)
{
    const struct channel_info *channel = reader->channel;
    const struct quote_block_key key = {channel->number, channel->created_index, after_sequence};
    const uint64_t last = after_sequence + QUOTE_BLOCK_MESSAGES;
    if (last > channel->last_sequence) {
        return read_quotes(reader, after_sequence, channel->last_sequence, out);
    }
    if (recall_block(reader->blocks, &key, out)) {
        reader->read_messages++;
        return 0;
    }
    int rc = read_quotes(reader, after_sequence, last, out);
    if (rc == 0) {
        remember_block(reader->blocks, &key, out);
    }
    return rc;
}

int quote_reader_find_gap(struct quote_reader *reader, uint64_t after_sequence, size_t messages_max,
                          size_t bytes_max, struct quote_gap *out)
{
    struct import_span import;
    *out = (struct quote_gap){0};
    int rc = chat_find_import_span(reader->chat, reader->channel, &import);
    if (rc != 0 || import.first_sequence == 0) {
        return rc;
    }
    const uint64_t first = import.first_sequence - 1;
    uint64_t last = reader->channel->last_sequence;
    for (uint64_t met_count = 0; met_count < import.other_count;) {
        const bool may_read =
            reader->read_messages < messages_max && reader->read_bytes < bytes_max;
        last = (last - 1) / QUOTE_BLOCK_MESSAGES * QUOTE_BLOCK_MESSAGES;
        if (!may_read || last <= first || last <= after_sequence) {
            return 0;
        }
        struct quote_list list;
        rc = quote_reader_list(reader, last, &list);
        if (rc != 0) {
            return rc;
        }
        met_count += list.unimported_count;
    }
    *out = (struct quote_gap){first, last};
    return 0;
}
