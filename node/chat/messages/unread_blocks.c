/* Reads pages of messages into blocks, and evicts those that were used longest ago. */
#include "chat/messages/unread_blocks.h"

#include "base/array.h"
#include "base/errors.h"
#include "chat/chat_internal.h"
#include "chat/import/import_queries.h"
#include "chat/scheduled/reminder.h"
#include "store/message_extras.h"

#include <stdlib.h>

#define MENTIONS_MAX 4096 /* of a block that is not dense */
/* A byte for each name that a block can have, which gives about 3% of false hits. */
#define FILTER_WORDS (UNREAD_BLOCK_MESSAGES * MENTION_NAMES_MAX / 8)
#define BLOCKS_KEPT 2 /* the newest are never evicted: one step of a count needs two */
#define PAGE_COST 3
#define BYTES_PER_COST 256
#define TAGS_PER_COST 8

int unread_create(struct chat *chat, size_t bytes_max, struct unread **out)
{
    struct unread *unread = calloc(1, sizeof(*unread));
    if (unread == NULL) {
        return ERR_NOMEM;
    }
    unread->chat = chat;
    unread->bytes_max = bytes_max;
    list_init(&unread->recent);
    pthread_mutex_init(&unread->lock, NULL);
    *out = unread;
    return 0;
}

static void drop_block(struct unread *unread, struct unread_block *block)
{
    /* NOLINTNEXTLINE(clang-analyzer-core.NullDereference): the table has the block */
    HASH_DEL(unread->blocks, block);
    list_remove(&block->recent_link);
    unread->bytes -= block->bytes;
    free(block->authors);
    free(block->mentions);
    free(block->edits);
    free(block->filter);
    free(block);
}

static void evict(struct unread *unread, size_t bytes_max, unsigned kept_count)
{
    while (unread->bytes > bytes_max && HASH_COUNT(unread->blocks) > kept_count) {
        struct list *oldest = list_pop_front(&unread->recent);
        drop_block(unread, LIST_ENTRY(oldest, struct unread_block, recent_link));
    }
}

void unread_destroy(struct unread *unread)
{
    if (unread != NULL) {
        evict(unread, 0, 0);
        pthread_mutex_destroy(&unread->lock);
        free(unread);
    }
}

uint32_t unread_author_tag(struct bytes author_id)
{
    uint32_t hash = table_hash(author_id.data, author_id.size);
    return hash < UNREAD_AUTHOR_MIN ? UNREAD_AUTHOR_MIN : hash;
}

struct unread_block *unread_block_find(struct unread *unread, const struct unread_key *key)
{
    struct unread_block *block;
    HASH_FIND(hh, unread->blocks, key, sizeof(*key), block);
    if (block != NULL) {
        list_remove(&block->recent_link);
        list_push_back(&unread->recent, &block->recent_link);
    }
    return block;
}

/* ---- deletions ---- */

static uint64_t count_erased(struct unread *unread)
{
    pthread_mutex_lock(&unread->chat->lock);
    uint64_t count = unread->chat->erased_log.count;
    pthread_mutex_unlock(&unread->chat->lock);
    return count;
}

/* Takes over the deletions since the last call, or since `from` if that is earlier. */
static void take_erased(struct unread *unread, uint64_t from)
{
    struct chat *chat = unread->chat;
    pthread_mutex_lock(&chat->lock);
    const struct erased_log *log = &chat->erased_log;
    from = from < unread->erased_count ? from : unread->erased_count;
    bool has_missed = log->count - from > ERASED_LOG_MAX;
    for (; !has_missed && from < log->count; from++) {
        uint64_t sequence = log->entries[from % ERASED_LOG_MAX].sequence;
        uint32_t at = (uint32_t)(sequence % UNREAD_BLOCK_MESSAGES);
        struct unread_key key = {log->entries[from % ERASED_LOG_MAX].channel_number, sequence - at,
                                 0, 0};
        for (; key.is_for_accounts <= 1; key.is_for_accounts++) {
            struct unread_block *block = unread_block_find(unread, &key);
            if (block != NULL && at >= block->begin && at < block->end &&
                block->authors[at - block->begin] != UNREAD_IMPORTED) {
                block->authors[at - block->begin] = UNREAD_NOT_COUNTED;
            }
        }
    }
    unread->erased_count = log->count;
    pthread_mutex_unlock(&chat->lock);
    if (has_missed) {
        evict(unread, 0, 0);
    }
}

bool unread_is_outdated(const struct unread *unread, uint64_t index)
{
    return atomic_load(&unread->chat->erasure_index) > index;
}

void unread_refresh(struct unread *unread)
{
    pthread_mutex_lock(&unread->lock);
    take_erased(unread, UINT64_MAX);
    pthread_mutex_unlock(&unread->lock);
}

/* ---- the names of a page: without the lock ---- */

struct names {
    struct unread_mention *list; /* by place */
    size_t count;
    size_t capacity;
    bool is_dense; /* it has only the shortest tag of some names */
};

/* An interaction counts for its bot. */
static bool counts(const struct message *message)
{
    return message->kind == MESSAGE_PLAIN && !message->is_deleted && !message->is_thread_only &&
           !message_is_imported(message) &&
           (message->extras_size == 0 ||
            !message_extras_begin_with(message_extras(message), EXTRA_ABOUT));
}

#define TAGS_MAX (1 + MESSAGE_MENTIONS_MAX + MESSAGE_GROUP_MEMBERS_MAX) /* of one message */
static_assert(MENTION_TAGS_MAX <= TAGS_MAX, "those of a text fit");

/* The tags of stored mentions, as the text would have them. Returns their number. */
static size_t find_stored(const struct message *message, const struct mention_reader *reader,
                          bool is_dense, uint32_t tags[TAGS_MAX])
{
    struct message_mentions ids = message_mentions(message);
    size_t count = 0;
    if (reader != NULL) {
        tags[0] = reader->own;
        return account_list_has(ids.user_ids, reader->id) ||
               account_list_has(ids.member_ids, reader->id);
    }
    if (message->mentions_everyone) {
        tags[count++] = mention_tag(bytes_of_text("channel"));
    }
    for (struct bytes id; count < TAGS_MAX && (account_list_next(&ids.user_ids, &id) ||
                                               account_list_next(&ids.member_ids, &id));) {
        tags[count++] = is_dense ? mention_reader_of(id).first : mention_tag(id);
    }
    return count;
}

/* `reader`: find only that reader's tag; may be NULL. */
static int find_names(const struct message_page *page, const struct mention_reader *reader,
                      bool is_for_accounts, struct names *out)
{
    for (size_t i = 0; i < page->count; i++) {
        const struct message *message = page->messages[i];
        uint32_t tags[TAGS_MAX];
        size_t count;
        if (!counts(message) && (message->kind != MESSAGE_EDIT || message->is_thread_only)) {
            continue;
        }
        if (is_for_accounts && message->has_mentioned) {
            count = find_stored(message, reader, out->is_dense, tags);
        } else if (reader != NULL) {
            tags[0] = reader->own;
            count = mentions_name(message_payload(message), reader);
        } else if (out->is_dense) {
            count = mentions_find_first(message_payload(message), tags);
        } else {
            count = mentions_find(message_payload(message), tags);
        }
        for (size_t j = 0; j < count; j++) {
            if (ARRAY_RESERVE(&out->list, out->count, &out->capacity) != 0) {
                return ERR_NOMEM;
            }
            out->list[out->count++] = (struct unread_mention){
                (uint32_t)(message->sequence % UNREAD_BLOCK_MESSAGES), tags[j]};
        }
        out->is_dense |= out->count > MENTIONS_MAX;
    }
    return 0;
}

/* ---- filling a block: under the lock ---- */

static uint64_t filter_bits(uint32_t tag)
{
    uint64_t mixed = tag * UINT64_C(0x9e3779b97f4a7c15);
    uint64_t bits = 0;
    for (int shift = 40; shift < 64; shift += 6) {
        bits |= UINT64_C(1) << (mixed >> shift & 63);
    }
    return bits;
}

bool unread_block_may_name(const struct unread_block *block, const struct mention_reader *reader)
{
    return block->filter != NULL &&
           (filter_bits(reader->first) & ~block->filter[reader->first % FILTER_WORDS]) == 0;
}

static int add_mention(struct unread_block *block, struct unread_mention mention,
                       const struct mention_reader *reader)
{
    if (block->filter != NULL) {
        block->filter[mention.tag % FILTER_WORDS] |= filter_bits(mention.tag);
        bool is_of_everybody = mention.tag == reader->here || mention.tag == reader->channel;
        if (!is_of_everybody || (block->mention_count > 0 &&
                                 block->mentions[block->mention_count - 1].at == mention.at)) {
            return 0;
        }
    }
    if (ARRAY_RESERVE(&block->mentions, block->mention_count, &block->mentions_max) != 0) {
        return ERR_NOMEM;
    }
    block->mentions[block->mention_count++] = mention;
    return 0;
}

static int make_dense(struct unread_block *block, const struct mention_reader *reader)
{
    struct unread_mention *mentions = block->mentions;
    size_t count = block->mention_count;
    block->filter = calloc(FILTER_WORDS, sizeof(*block->filter));
    block->mentions = NULL;
    block->mention_count = block->mentions_max = 0;
    int rc = block->filter == NULL ? ERR_NOMEM : 0;
    for (size_t i = 0; i < count && rc == 0; i++) {
        rc = add_mention(block, mentions[i], reader);
    }
    free(mentions);
    return rc;
}

static int add_message(struct unread_block *block, const struct message *message)
{
    uint32_t at = block->end++;
    if (block->key.reader != 0) {
        return 0;
    }
    if (ARRAY_RESERVE(&block->authors, at - block->begin, &block->authors_max) != 0) {
        return ERR_NOMEM;
    }
    const uint32_t none = message_may_be_imported(message) ? UNREAD_IMPORTED : UNREAD_NOT_COUNTED;
    const struct bytes author_id =
        message_is_reminder(message) ? bytes_of_text("") : message_author_id(message);
    block->authors[at - block->begin] = counts(message) ? unread_author_tag(author_id) : none;
    if ((message->kind != MESSAGE_EDIT && message->kind != MESSAGE_DELETE) ||
        message->is_thread_only) {
        return 0;
    }
    if (ARRAY_RESERVE(&block->edits, block->edit_count, &block->edits_max) != 0) {
        return ERR_NOMEM;
    }
    block->edits[block->edit_count++] = (struct unread_edit){message->target_sequence, at};
    return 0;
}

/* Returns a block that the place `at` is in, or at the end of. NULL: no memory. */
static struct unread_block *open_block(struct unread *unread, const struct unread_key *key,
                                       uint32_t at)
{
    struct unread_block *block = unread_block_find(unread, key);
    if (block != NULL && at >= block->begin && at <= block->end) {
        return block;
    }
    if (block != NULL) {
        drop_block(unread, block);
    }
    block = malloc(sizeof(*block));
    if (block == NULL) {
        return NULL;
    }
    *block = (struct unread_block){.key = *key, .begin = at, .end = at};
    HASH_ADD(hh, unread->blocks, key, sizeof(block->key), block);
    if (block->hh.tbl == NULL) {
        free(block);
        return NULL;
    }
    list_push_back(&unread->recent, &block->recent_link);
    return block;
}

/* Another thread may have added a part of the page meanwhile. */
static int add_page(struct unread *unread, struct unread_block *block,
                    const struct message_page *page, const struct names *names,
                    const struct mention_reader *reader)
{
    const uint32_t end = block->end;
    size_t known = 0;
    while (known < names->count && names->list[known].at < end) {
        known++;
    }
    bool is_dense = names->is_dense || block->mention_count + names->count - known > MENTIONS_MAX;
    int rc = is_dense && block->filter == NULL ? make_dense(block, reader) : 0;
    for (size_t i = known; i < names->count && rc == 0; i++) {
        rc = add_mention(block, names->list[i], reader);
    }
    for (size_t i = 0; i < page->count && rc == 0; i++) {
        if (page->messages[i]->sequence >= block->key.start + end) {
            rc = add_message(block, page->messages[i]);
        }
    }
    if (rc != 0) {
        drop_block(unread, block);
        return rc;
    }
    unread->bytes -= block->bytes;
    block->bytes = sizeof(*block) + block->authors_max * sizeof(*block->authors) +
                   block->mentions_max * sizeof(*block->mentions) +
                   block->edits_max * sizeof(*block->edits) +
                   (block->filter != NULL ? FILTER_WORDS * sizeof(*block->filter) : 0);
    unread->bytes += block->bytes;
    return 0;
}

static size_t cost_of(const struct message_page *page, const struct names *names)
{
    size_t size_bytes = 0;
    for (size_t i = 0; i < page->count; i++) {
        size_bytes += message_page_bytes(page->messages[i]);
    }
    return PAGE_COST + page->count + size_bytes / BYTES_PER_COST + names->count / TAGS_PER_COST;
}

int unread_block_read(struct unread *unread, const struct channel_info *channel,
                      const struct unread_key *key, uint64_t sequence, uint32_t end,
                      const struct mention_reader *reader, size_t *cost)
{
    const struct channel_key whole = channel_whole_key_of(channel);
    const uint32_t at = (uint32_t)(sequence - key->start);
    uint64_t erased_count = count_erased(unread);
    struct message_page *page = NULL;
    pthread_mutex_lock(&unread->lock);
    const struct unread_block *before = unread_block_find(unread, key);
    struct names names = {.is_dense = before != NULL && before->filter != NULL};
    pthread_mutex_unlock(&unread->lock);
    int rc = chat_read_page(unread->chat, &whole, sequence - 1, end - at, &page);
    if (rc == 0) {
        rc = find_names(page, key->reader != 0 ? reader : NULL, key->is_for_accounts != 0, &names);
        *cost = cost_of(page, &names);
    }
    if (rc == 0) {
        pthread_mutex_lock(&unread->lock);
        struct unread_block *block = open_block(unread, key, at);
        rc = block != NULL ? add_page(unread, block, page, &names, reader) : ERR_NOMEM;
        evict(unread, unread->bytes_max, BLOCKS_KEPT);
        /* Another thread may have taken over what was deleted while this page was read. */
        take_erased(unread, erased_count);
        pthread_mutex_unlock(&unread->lock);
    }
    free(names.list);
    page_unref(page);
    return rc;
}
