/* Each beginning of a keyword has an entry too, so a search goes on only while it can match. */
#include "dispatch/keywords/keyword_table.h"

#include "base/array.h"
#include "base/memory.h"
#include "chat/hash_table.h"
#include "chat/messages/records.h"
#include "chat/streams/stream.h"
#include "dispatch/keywords/keyword_text.h"

#include <sys/param.h>

#define STEP_MESSAGES 128
#define STEP_BYTES (2 * (size_t)KEYWORD_TEXT_BYTES_MAX)
/* For each byte of a text. Only one that repeats the beginning of a long keyword needs more. */
#define LOOK_UPS_MAX 2

struct keyword_owner {
    UT_hash_handle hh;
    struct reader_key reader;
    bool is_replaced;
    struct keyword_owner *next_replaced;
};

struct keyword_entry {
    UT_hash_handle hh;
    struct keyword_owner **owners;
    size_t owner_count;
    size_t owner_capacity;
    uint64_t stamp;   /* of the last message that they were told of */
    bool has_skipped; /* one of them wrote it */
    uint8_t tokens[];
};

void keyword_table_finish(struct keyword_table *table)
{
    struct keyword_entry *entry = table->entries;
    struct keyword_owner *owner = table->owners;
    HASH_CLEAR(hh, table->entries);
    HASH_CLEAR(hh, table->owners);
    for (struct keyword_entry *next; entry != NULL; entry = next) {
        next = entry->hh.next;
        free((void *)entry->owners);
        free(entry);
    }
    for (struct keyword_owner *next; owner != NULL; owner = next) {
        next = owner->hh.next;
        free(owner);
    }
    while ((owner = table->replaced) != NULL) {
        table->replaced = owner->next_replaced;
        free(owner);
    }
    *table = (struct keyword_table){0};
}

static struct keyword_entry *find_entry(const struct keyword_table *table, const uint8_t *tokens,
                                        size_t size)
{
    struct keyword_entry *entry;
    HASH_FIND(hh, table->entries, tokens, size, entry);
    return entry;
}

/* Returns the offset of the token that follows the one at `at`. */
static size_t next_token(const struct buf *tokens, size_t at)
{
    return at + strlen((const char *)tokens->data + at) + 1;
}

/* ---- changes ---- */

/* Finds or adds one. Returns NULL without memory. */
static struct keyword_entry *add_entry(struct keyword_table *table, const uint8_t *tokens,
                                       size_t size)
{
    struct keyword_entry *entry = find_entry(table, tokens, size);
    if (entry != NULL) {
        return entry;
    }
    entry = memory_new(sizeof(*entry) + size);
    memcpy(entry->tokens, tokens, size);
    HASH_ADD_KEYPTR(hh, table->entries, entry->tokens, size, entry);
    if (entry->hh.tbl == NULL) {
        free(entry);
        return NULL;
    }
    return entry;
}

static int add_word(struct keyword_table *table, struct keyword_owner *owner, struct bytes word)
{
    SCOPED(buf) tokens = {};
    keyword_text_split(word, &tokens);
    if (tokens.size == 0 || buf_failed(&tokens)) {
        return buf_failed(&tokens) ? ERR_NOMEM : 0;
    }
    struct keyword_entry *entry;
    size_t size = 0;
    do {
        size = next_token(&tokens, size);
        entry = add_entry(table, tokens.data, size);
    } while (entry != NULL && size < tokens.size);
    if (entry == NULL ||
        ARRAY_RESERVE(&entry->owners, entry->owner_count, &entry->owner_capacity) != 0) {
        return ERR_NOMEM;
    }
    entry->owners[entry->owner_count++] = owner;
    return 0;
}

int keyword_table_set(struct keyword_table *table, const struct reader_key *reader,
                      struct bytes words)
{
    struct keyword_owner *owner;
    HASH_FIND(hh, table->owners, reader, sizeof(*reader), owner);
    if (owner != NULL) {
        HASH_DEL(table->owners, owner);
        owner->is_replaced = true;
        owner->next_replaced = table->replaced;
        table->replaced = owner;
        table->replaced_count++;
    }
    if (words.size == 0) {
        return 0;
    }
    owner = NEW(struct keyword_owner);
    owner->reader = *reader;
    HASH_ADD(hh, table->owners, reader, sizeof(*reader), owner);
    if (owner->hh.tbl == NULL) {
        free(owner);
        return ERR_NOMEM;
    }
    int rc = 0;
    for (struct bytes word; rc == 0 && account_list_next(&words, &word);) {
        rc = add_word(table, owner, word);
    }
    return rc;
}

static int load_person(void *context, const struct reader_key *reader, struct bytes words)
{
    return keyword_table_set(context, reader, words);
}

static int reload_people(struct keyword_table *table, struct chat *chat,
                         const struct keyword_changes *changes, size_t count)
{
    const struct reader_key *readers = changes->readers.data;
    const size_t end = changes->readers.size / sizeof(*readers);
    int rc = 0;
    for (size_t i = end - count; rc == 0 && i < end; i++) {
        SCOPED(buf) memory = {};
        struct keywords keywords;
        rc = chat_read_keywords(chat, &readers[i], &memory, &keywords);
        if (rc == 0) {
            rc = keyword_table_set(table, &readers[i], keywords.words);
        }
    }
    return rc;
}

/* Loading everything again also frees what was replaced, once that is most of the table. */
int keyword_table_refresh(struct keyword_table *table, struct chat *chat)
{
    SCOPED(buf) memory = {};
    struct keyword_changes changes;
    int rc = chat_read_keyword_changes(chat, &memory, &changes);
    if (rc != 0) {
        return rc;
    }
    const uint64_t missed = changes.count - table->change_count;
    if (table->is_loaded && missed <= changes.readers.size / sizeof(struct reader_key) &&
        table->replaced_count <= HASH_COUNT(table->owners)) {
        rc = reload_people(table, chat, &changes, missed);
    } else {
        keyword_table_finish(table);
        rc = chat_walk_keywords(chat, load_person, table);
    }
    table->is_loaded = rc == 0;
    table->change_count = changes.count;
    return rc;
}

/* ---- matching ---- */

struct scan {
    struct keyword_table *table;
    keyword_hit_fn each;
    void *context;
    uint64_t first_stamp; /* that of the step's newest message */
    const struct message *message;
    struct buf tokens;
};

/* Everybody hears of the newest message, except whoever wrote it: they wait for an older one. */
static int tell_owners(const struct scan *scan, struct keyword_entry *entry)
{
    const struct message *message = scan->message;
    const bool is_done = entry->stamp >= scan->first_stamp && !entry->has_skipped;
    if (entry->owner_count == 0 || entry->stamp == scan->table->stamp || is_done) {
        return 0;
    }
    const struct reader_key author =
        reader_key_of(message->is_from_hook ? bytes_of_text("") : message_author_id(message));
    const struct reader_key sender = reader_key_of(message_sender_id(message));
    entry->stamp = scan->table->stamp;
    entry->has_skipped = false;
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < entry->owner_count; i++) {
        const struct keyword_owner *owner = entry->owners[i];
        const bool is_own = memcmp(&owner->reader, &author, sizeof(author)) == 0 ||
                            memcmp(&owner->reader, &sender, sizeof(sender)) == 0;
        entry->has_skipped |= is_own;
        if (!is_own && !owner->is_replaced) {
            rc = scan->each(scan->context, &owner->reader, message);
        }
    }
    return rc;
}

static int match_message(struct scan *scan, const struct message *message)
{
    struct bytes text = message_payload(message);
    if (!stream_is_whole_message(message) || message->is_deleted || message_is_imported(message) ||
        message_is_aside(message)) {
        return 0;
    }
    text.size = MIN(text.size, KEYWORD_TEXT_BYTES_MAX);
    struct buf *tokens = &scan->tokens;
    buf_reset(tokens);
    keyword_text_split(text, tokens);
    scan->message = message;
    scan->table->stamp++;
    size_t left = LOOK_UPS_MAX * tokens->size;
    int rc = buf_failed(tokens) ? ERR_NOMEM : 0;
    for (size_t from = 0; rc == 0 && from < tokens->size; from = next_token(tokens, from)) {
        for (size_t to = from; rc == 0 && to < tokens->size && left > 0;) {
            to = next_token(tokens, to);
            left--;
            struct keyword_entry *entry = find_entry(scan->table, tokens->data + from, to - from);
            if (entry == NULL) {
                break;
            }
            rc = tell_owners(scan, entry);
        }
    }
    return rc;
}

/* Returns how many of the page's messages one step takes. */
static size_t count_for_step(const struct message_page *page)
{
    size_t count = 0;
    for (size_t bytes = 0; count < page->count && bytes < STEP_BYTES; count++) {
        bytes += MIN(page->messages[count]->payload_size, KEYWORD_TEXT_BYTES_MAX);
    }
    return count;
}

int keyword_table_scan(struct keyword_table *table, struct chat *chat,
                       const struct channel_info *channel, uint64_t *after, uint64_t end,
                       keyword_hit_fn each, void *context)
{
    const struct channel_key key = channel_key_of(channel);
    const uint64_t from = MAX(*after, channel->first_sequence - 1);
    *after = end;
    if (from >= end || table->owners == NULL) {
        return 0;
    }
    struct message_page *page = NULL;
    int rc = chat_read_page(chat, &key, from, MIN(end - from, STEP_MESSAGES), &page);
    size_t count = rc == 0 ? count_for_step(page) : 0;
    if (count > 0) {
        *after = page->messages[count - 1]->sequence;
    }
    struct scan scan = {
        .table = table, .each = each, .context = context, .first_stamp = table->stamp + 1};
    while (rc == 0 && count > 0) {
        rc = match_message(&scan, page->messages[--count]);
    }
    buf_finish(&scan.tokens);
    page_unref(page);
    return rc == ERR_TRIMMED ? 0 : rc;
}
