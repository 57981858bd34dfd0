/* A store in memory, as the model that LMDB is compared with. */
#include "lib/store_memory.h"

#include "base/check.h"
#include "base/errors.h"
#include "base/list.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <uthash.h>

/* A row is a chain of versions, newest first; a version is visible to the reads that began at or
 * after its commit, until a newer one is. What no open read can see is freed when the row changes.
 */
struct version {
    struct version *older;
    uint64_t commit;
    bool is_deleted;
    size_t size;
    uint8_t data[];
};

struct row {
    struct version *newest;
    size_t key_size;
    uint8_t key[];
};

/* Rows by key, bytewise. */
struct table {
    struct row **rows;
    size_t count;
    size_t capacity;
};

/* Of a message: NULL if it was trimmed before it came here, or after and no read can see it. */
struct slot {
    struct message *message;
    uint64_t commit;
    uint64_t removed; /* by this commit; 0: it is there */
};

struct sum {
    struct store_sum sum;
    uint64_t commit;
};

struct channel_log {
    uint64_t number;
    struct slot *slots; /* slots[i] is the message with sequence i + 1 */
    size_t count;
    size_t capacity;
    struct sum *sums; /* sums[i] is at the sequence (i + 1) * STORE_SUM_MESSAGES */
    size_t sum_count;
    uint64_t trimmed_sequence;
    UT_hash_handle hh;
};

struct id_key {
    uint64_t channel_number;
    struct client_id_digest digest;
};

/* A client id; the same one may come again when it was forgotten. */
struct client_id {
    struct id_key key;
    uint64_t sequence;
    uint64_t commit;
    struct client_id *older;
    UT_hash_handle hh;
};

struct memory_store {
    struct store store;
    pthread_mutex_t lock;
    uint64_t commit; /* the last one's number */
    struct version *meta;
    struct table channels; /* the versions' data: struct channel_data */
    struct table values;
    struct channel_log *logs;
    struct client_id *client_ids;
    struct list reads; /* of store_read.link: the open ones */
    uint64_t live_channels;
    uint64_t message_count;
    uint64_t live_values;
    int commit_error;
    int read_error;
    struct store_stats stats;
};

struct store_read {
    struct memory_store *store;
    uint64_t commit; /* sees this one and those before */
    struct list link;
};

struct channel_data {
    uint64_t number;
    struct store_channel_state state;
    uint8_t name[];
};

/* The simulator has no use for a test that runs out of memory: here it ends the process. */
static void *must(void *memory)
{
    CHECK(memory != NULL);
    return memory;
}

static int compare(struct bytes a, struct bytes b)
{
    size_t size = a.size < b.size ? a.size : b.size;
    int order = size != 0 ? memcmp(a.data, b.data, size) : 0;
    return order != 0 ? order : (a.size > b.size) - (a.size < b.size);
}

static void copy_bytes(void *to, struct bytes from)
{
    if (from.size != 0) {
        memcpy(to, from.data, from.size);
    }
}

/* ---- versions ---- */

static struct version *version_create(uint64_t commit, size_t size)
{
    struct version *version = must(malloc(sizeof(*version) + size));
    *version = (struct version){.commit = commit, .size = size};
    return version;
}

static void version_free_chain(struct version *version)
{
    while (version != NULL) {
        struct version *older = version->older;
        free(version);
        version = older;
    }
}

static const struct version *version_visible(const struct version *version, uint64_t commit)
{
    while (version != NULL && version->commit > commit) {
        version = version->older;
    }
    return version;
}

static uint64_t oldest_read(const struct memory_store *store)
{
    uint64_t oldest = store->commit;
    LIST_FOR_EACH (link, &store->reads) {
        const struct store_read *read = LIST_ENTRY(link, struct store_read, link);
        oldest = read->commit < oldest ? read->commit : oldest;
    }
    return oldest;
}

static void version_push(const struct memory_store *store, struct version **newest,
                         struct version *version)
{
    version->older = *newest;
    *newest = version;
    uint64_t oldest = oldest_read(store);
    while (version->commit > oldest && version->older != NULL) {
        version = version->older;
    }
    version_free_chain(version->older);
    version->older = NULL;
}

/* ---- tables ---- */

static struct bytes row_key(const struct row *row)
{
    return (struct bytes){.data = row->key, .size = row->key_size};
}

/* The index of the first row with a key >= `key`. */
static size_t table_lower(const struct table *table, struct bytes key)
{
    size_t low = 0;
    size_t high = table->count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (compare(row_key(table->rows[middle]), key) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

static struct row *table_find(const struct table *table, struct bytes key)
{
    size_t at = table_lower(table, key);
    if (at == table->count || !bytes_equal(row_key(table->rows[at]), key)) {
        return NULL;
    }
    return table->rows[at];
}

static struct row *table_find_or_add(struct table *table, struct bytes key)
{
    size_t at = table_lower(table, key);
    if (at < table->count && bytes_equal(row_key(table->rows[at]), key)) {
        return table->rows[at];
    }
    if (table->count == table->capacity) {
        table->capacity = table->capacity != 0 ? table->capacity * 2 : 16;
        table->rows = must(realloc(table->rows, table->capacity * sizeof(*table->rows)));
    }
    struct row *row = must(malloc(sizeof(*row) + key.size));
    *row = (struct row){.key_size = key.size};
    copy_bytes(row->key, key);
    memmove(table->rows + at + 1, table->rows + at, (table->count - at) * sizeof(*table->rows));
    table->rows[at] = row;
    table->count++;
    return row;
}

/* The first row >= `from` (or > it) that the read can see, and its version; NULL if none. */
static const struct row *table_seek(const struct table *table, uint64_t commit, struct bytes from,
                                    bool is_exclusive, const struct version **out)
{
    for (size_t i = table_lower(table, from); i < table->count; i++) {
        const struct row *row = table->rows[i];
        if (is_exclusive && bytes_equal(row_key(row), from)) {
            continue;
        }
        const struct version *version = version_visible(row->newest, commit);
        if (version != NULL && !version->is_deleted) {
            *out = version;
            return row;
        }
    }
    return NULL;
}

static void table_finish(struct table *table)
{
    for (size_t i = 0; i < table->count; i++) {
        version_free_chain(table->rows[i]->newest);
        free(table->rows[i]);
    }
    free(table->rows);
}

/* ---- messages ---- */

static struct channel_log *find_log(struct memory_store *store, uint64_t number)
{
    struct channel_log *log;
    HASH_FIND(hh, store->logs, &number, sizeof(number), log);
    return log;
}

static struct channel_log *find_or_add_log(struct memory_store *store, uint64_t number)
{
    struct channel_log *log = find_log(store, number);
    if (log == NULL) {
        log = must(calloc(1, sizeof(*log)));
        log->number = number;
        HASH_ADD(hh, store->logs, number, sizeof(log->number), log);
    }
    return log;
}

static void add_client_id(struct memory_store *store, uint64_t number,
                          const struct client_id_digest *digest, uint64_t sequence)
{
    struct client_id *id = must(calloc(1, sizeof(*id)));
    id->key = (struct id_key){.channel_number = number, .digest = *digest};
    id->sequence = sequence;
    id->commit = store->commit;
    HASH_FIND(hh, store->client_ids, &id->key, sizeof(id->key), id->older);
    if (id->older != NULL) {
        CHECK(id->older->sequence < sequence);
        HASH_DEL(store->client_ids, id->older);
    }
    HASH_ADD(hh, store->client_ids, key, sizeof(id->key), id);
}

static struct slot *add_slot(struct channel_log *log)
{
    if (log->count == log->capacity) {
        log->capacity = log->capacity != 0 ? log->capacity * 2 : 16;
        log->slots = must(realloc(log->slots, log->capacity * sizeof(*log->slots)));
    }
    log->slots[log->count] = (struct slot){0};
    return &log->slots[log->count++];
}

static void add_message(struct memory_store *store, const struct store_message *row)
{
    struct channel_log *log = find_or_add_log(store, row->channel_number);
    uint64_t sequence = row->message->sequence;
    CHECK(sequence > log->count);
    CHECK(sequence > log->trimmed_sequence);
    /* Only messages that were trimmed may be left out. */
    CHECK(sequence == log->count + 1 || sequence == log->trimmed_sequence + 1);
    while (log->count < sequence - 1) {
        add_slot(log);
    }
    *add_slot(log) = (struct slot){.message = message_ref(row->message), .commit = store->commit};
    store->message_count++;
    if (row->message->client_id_size > 0) {
        add_client_id(store, row->channel_number, &row->client_id, sequence);
    }
    store->stats.bytes_used +=
        row->message->author_size + row->message->client_id_size + row->message->payload_size;
}

/* Reads that began before see it erased, too. */
static void erase_message(struct memory_store *store, const struct store_message *row)
{
    struct channel_log *log = find_or_add_log(store, row->channel_number);
    uint64_t sequence = row->message->sequence;
    if (sequence <= log->trimmed_sequence) {
        return;
    }
    CHECK(sequence <= log->count);
    struct slot *slot = &log->slots[sequence - 1];
    message_unref(slot->message);
    slot->message = message_ref(row->message);
}

/* Messages go at once; reads that began before see them on. */
static void trim(struct memory_store *store, uint64_t number, uint64_t trimmed_sequence)
{
    struct channel_log *log = find_or_add_log(store, number);
    CHECK(trimmed_sequence >= log->trimmed_sequence);
    for (uint64_t i = log->trimmed_sequence; i < trimmed_sequence && i < log->count; i++) {
        struct slot *slot = &log->slots[i];
        CHECK(slot->message != NULL);
        slot->removed = store->commit;
        store->message_count--;
        if (list_is_empty(&store->reads)) {
            message_unref(slot->message);
            slot->message = NULL;
        }
    }
    log->trimmed_sequence = trimmed_sequence;
}

static void add_sum(struct memory_store *store, const struct store_sum *sum)
{
    struct channel_log *log = find_or_add_log(store, sum->channel_number);
    CHECK(sum->sequence > 0);
    CHECK(sum->sequence % STORE_SUM_MESSAGES == 0);
    CHECK(sum->sequence > log->trimmed_sequence);
    size_t at = (size_t)(sum->sequence / STORE_SUM_MESSAGES) - 1;
    CHECK(at >= log->sum_count);
    log->sums = must(realloc(log->sums, (at + 1) * sizeof(*log->sums)));
    for (; log->sum_count <= at; log->sum_count++) {
        log->sums[log->sum_count] = (struct sum){0};
    }
    log->sums[at] = (struct sum){.sum = *sum, .commit = store->commit};
}

/* ---- commit ---- */

static void put_channel(struct memory_store *store, const struct store_channel *channel)
{
    struct version *version =
        version_create(store->commit, sizeof(struct channel_data) + channel->name.size);
    struct channel_data data = {.number = channel->number, .state = channel->state};
    memcpy(version->data, &data, sizeof(data));
    copy_bytes(version->data + sizeof(data), channel->name);
    struct row *row = table_find_or_add(&store->channels, channel->id);
    if (row->newest != NULL) {
        struct channel_data old;
        memcpy(&old, row->newest->data, sizeof(old));
        /* The former id of a channel that has moved has a number of its own. It may have been
         * created again since. */
        CHECK(old.number == channel->number
                  ? old.state.last_sequence <= channel->state.last_sequence
                  : (channel->state.is_deleted && channel->state.last_sequence == 0) ||
                        channel->state.created_index > channel->number);
        store->live_channels -= !old.state.is_deleted;
    }
    store->live_channels += !channel->state.is_deleted;
    version_push(store, &row->newest, version);
    trim(store, channel->number, store_gone_sequence(&channel->state));
}

static void put_value(struct memory_store *store, const struct store_value *value)
{
    struct row *row = table_find_or_add(&store->values, value->key);
    bool is_record = store_is_record(value->key);
    if (row->newest != NULL && !row->newest->is_deleted) {
        store->live_values -= !is_record;
    }
    struct version *version =
        version_create(store->commit, value->is_deleted ? 0 : value->value.size);
    version->is_deleted = value->is_deleted;
    if (!value->is_deleted) {
        store->live_values += !is_record;
        copy_bytes(version->data, value->value);
    }
    version_push(store, &row->newest, version);
}

static void check_batch(const struct store_batch *batch)
{
    CHECK(batch->meta != NULL);
    CHECK(batch->meta->config_size <= STORE_CONFIG_BYTES_MAX);
    for (size_t i = 1; i < batch->channel_count; i++) {
        CHECK(compare(batch->channels[i - 1].id, batch->channels[i].id) < 0);
    }
    for (size_t i = 1; i < batch->message_count; i++) {
        const struct store_message *a = &batch->messages[i - 1];
        const struct store_message *b = &batch->messages[i];
        CHECK(a->channel_number < b->channel_number ||
              (a->channel_number == b->channel_number &&
               a->message->sequence < b->message->sequence));
    }
    for (size_t i = 1; i < batch->value_count; i++) {
        CHECK(compare(batch->values[i - 1].key, batch->values[i].key) < 0);
    }
}

static int memory_commit(struct store *base, const struct store_batch *batch)
{
    struct memory_store *store = (struct memory_store *)base;
    check_batch(batch);
    pthread_mutex_lock(&store->lock);
    int error = store->commit_error;
    store->commit_error = 0;
    if (error != 0) {
        goto unlock;
    }
    store->commit++;
    for (size_t i = 0; i < batch->channel_count; i++) {
        put_channel(store, &batch->channels[i]);
    }
    for (size_t i = 0; i < batch->message_count; i++) {
        add_message(store, &batch->messages[i]);
    }
    for (size_t i = 0; i < batch->erased_count; i++) {
        erase_message(store, &batch->erased[i]);
    }
    for (size_t i = 0; i < batch->client_id_count; i++) {
        const struct store_client_id *id = &batch->client_ids[i];
        add_client_id(store, id->channel_number, &id->digest, id->sequence);
    }
    for (size_t i = 0; i < batch->sum_count; i++) {
        add_sum(store, &batch->sums[i]);
    }
    for (size_t i = 0; i < batch->value_count; i++) {
        put_value(store, &batch->values[i]);
    }
    struct version *meta = version_create(store->commit, sizeof(*batch->meta));
    memcpy(meta->data, batch->meta, sizeof(*batch->meta));
    version_push(store, &store->meta, meta);
    CHECK(batch->meta->channel_count == store->live_channels);
    CHECK(batch->meta->message_count == store->message_count);
    CHECK(batch->meta->value_count == store->live_values);
    store->stats.commits++;
unlock:
    pthread_mutex_unlock(&store->lock);
    return error;
}

/* ---- reads ---- */

static int memory_read_begin(struct store *base, struct store_read **out)
{
    struct memory_store *store = (struct memory_store *)base;
    struct store_read *read = must(calloc(1, sizeof(*read)));
    read->store = store;
    pthread_mutex_lock(&store->lock);
    read->commit = store->commit;
    list_push_back(&store->reads, &read->link);
    pthread_mutex_unlock(&store->lock);
    *out = read;
    return 0;
}

static void memory_read_end(struct store_read *read)
{
    if (read == NULL) {
        return;
    }
    pthread_mutex_lock(&read->store->lock);
    list_remove(&read->link);
    pthread_mutex_unlock(&read->store->lock);
    free(read);
}

static int lock_for_read(struct store_read *read)
{
    pthread_mutex_lock(&read->store->lock);
    return read->store->read_error;
}

static int unlock_after_read(struct store_read *read, int rc)
{
    pthread_mutex_unlock(&read->store->lock);
    return rc;
}

static int memory_read_meta(struct store_read *read, struct store_meta *out)
{
    int rc = lock_for_read(read);
    if (rc == 0) {
        const struct version *version = version_visible(read->store->meta, read->commit);
        if (version != NULL) {
            memcpy(out, version->data, sizeof(*out));
        } else {
            *out = (struct store_meta){0};
        }
    }
    return unlock_after_read(read, rc);
}

static void fill_channel(const struct row *row, const struct version *version,
                         struct store_channel *out)
{
    struct channel_data data;
    memcpy(&data, version->data, sizeof(data));
    *out = (struct store_channel){
        .number = data.number,
        .id = row_key(row),
        .name = {.data = version->data + sizeof(data), .size = version->size - sizeof(data)},
        .state = data.state};
}

static int memory_get_channel(struct store_read *read, struct bytes id, struct store_channel *out)
{
    int rc = lock_for_read(read);
    if (rc == 0) {
        const struct row *row = table_find(&read->store->channels, id);
        const struct version *version =
            row != NULL ? version_visible(row->newest, read->commit) : NULL;
        if (version != NULL) {
            fill_channel(row, version, out);
        } else {
            rc = ERR_NOT_FOUND;
        }
    }
    return unlock_after_read(read, rc);
}

static int memory_seek_channel(struct store_read *read, struct bytes from, bool is_exclusive,
                               struct store_channel *out)
{
    int rc = lock_for_read(read);
    if (rc == 0) {
        const struct version *version = NULL;
        const struct row *row;
        do {
            row = table_seek(&read->store->channels, read->commit, from, is_exclusive, &version);
            if (row != NULL) {
                fill_channel(row, version, out);
                from = row_key(row);
                is_exclusive = true;
            }
        } while (row != NULL && out->state.is_deleted);
        rc = row != NULL ? 0 : ERR_NOT_FOUND;
    }
    return unlock_after_read(read, rc);
}

/* The message after `after_sequence` that the read sees; NULL if none. */
static struct message *find_message(const struct store_read *read, uint64_t channel_number,
                                    uint64_t after_sequence)
{
    const struct channel_log *log = find_log(read->store, channel_number);
    if (log == NULL || after_sequence >= log->count) {
        return NULL;
    }
    const struct slot *slot = &log->slots[after_sequence];
    bool is_visible = slot->message != NULL && slot->commit <= read->commit &&
                      (slot->removed == 0 || slot->removed > read->commit);
    return is_visible ? slot->message : NULL;
}

static int memory_next_message(struct store_read *read, uint64_t channel_number,
                               uint64_t after_sequence, struct message **out)
{
    int rc = lock_for_read(read);
    if (rc == 0) {
        struct message *message = find_message(read, channel_number, after_sequence);
        rc = message != NULL ? 0 : ERR_NOT_FOUND;
        if (rc == 0) {
            *out = message_ref(message);
        }
    }
    return unlock_after_read(read, rc);
}

static int memory_next_extent(struct store_read *read, uint64_t channel_number,
                              uint64_t after_sequence, struct store_extent *out)
{
    int rc = lock_for_read(read);
    if (rc == 0) {
        const struct message *message = find_message(read, channel_number, after_sequence);
        rc = message != NULL ? 0 : ERR_NOT_FOUND;
        if (rc == 0) {
            *out = (struct store_extent){.bytes = message_stored_bytes(message),
                                         .timestamp_ms = message->timestamp_ms};
        }
    }
    return unlock_after_read(read, rc);
}

static int memory_get_sum(struct store_read *read, uint64_t channel_number, uint64_t sequence,
                          struct store_sum *out)
{
    int rc = lock_for_read(read);
    if (rc == 0) {
        const struct channel_log *log = find_log(read->store, channel_number);
        size_t at = (size_t)(sequence / STORE_SUM_MESSAGES) - 1;
        bool is_there = log != NULL && sequence % STORE_SUM_MESSAGES == 0 && at < log->sum_count &&
                        log->sums[at].commit != 0 && log->sums[at].commit <= read->commit;
        rc = is_there ? 0 : ERR_NOT_FOUND;
        if (rc == 0) {
            *out = log->sums[at].sum;
        }
    }
    return unlock_after_read(read, rc);
}

static int memory_get_client_id(struct store_read *read, uint64_t channel_number,
                                const struct client_id_digest *digest, uint64_t *out_sequence)
{
    int rc = lock_for_read(read);
    if (rc == 0) {
        const struct id_key key = {.channel_number = channel_number, .digest = *digest};
        struct client_id *id;
        HASH_FIND(hh, read->store->client_ids, &key, sizeof(key), id);
        while (id != NULL && id->commit > read->commit) {
            id = id->older;
        }
        rc = id != NULL ? 0 : ERR_NOT_FOUND;
        if (rc == 0) {
            *out_sequence = id->sequence;
        }
    }
    return unlock_after_read(read, rc);
}

static uint64_t memory_count_client_ids(struct store_read *read)
{
    pthread_mutex_lock(&read->store->lock);
    uint64_t count = HASH_COUNT(read->store->client_ids);
    pthread_mutex_unlock(&read->store->lock);
    return count;
}

/* The table has the ids in the order of their commits: a place is the number of the next commit. */
static int memory_walk_client_ids(struct store_read *read, struct store_id_place *place,
                                  uint64_t rows_max, store_id_fn each, void *context, bool *is_done)
{
    int rc = lock_for_read(read);
    *is_done = rc == 0;
    const struct client_id *id = read->store->client_ids;
    for (; rc == 0 && id != NULL; id = id->hh.next) {
        if (id->commit < place->next.sequence) {
            continue;
        }
        if (rows_max == 0 && id->commit > place->next.sequence) {
            place->next.sequence = id->commit;
            *is_done = false;
            break;
        }
        const struct store_client_id found = {.channel_number = id->key.channel_number,
                                              .digest = id->key.digest,
                                              .sequence = id->sequence};
        each(context, &found);
        place->next.sequence = id->commit;
        rows_max -= rows_max > 0;
    }
    return unlock_after_read(read, rc);
}

static int memory_get_value(struct store_read *read, struct bytes key, struct bytes *out)
{
    int rc = lock_for_read(read);
    if (rc == 0) {
        const struct row *row = table_find(&read->store->values, key);
        const struct version *version =
            row != NULL ? version_visible(row->newest, read->commit) : NULL;
        if (version != NULL && !version->is_deleted) {
            *out = (struct bytes){.data = version->data, .size = version->size};
        } else {
            rc = ERR_NOT_FOUND;
        }
    }
    return unlock_after_read(read, rc);
}

static int memory_seek_value(struct store_read *read, struct bytes from, bool is_exclusive,
                             struct bytes *out_key, struct bytes *out_value)
{
    struct bytes first = from.size > 0 ? from : bytes_of_text("\1"); /* behind all records */
    int rc = lock_for_read(read);
    if (rc == 0) {
        const struct version *version = NULL;
        const struct row *row =
            table_seek(&read->store->values, read->commit, first, is_exclusive, &version);
        if (row != NULL && store_is_record(row_key(row)) == store_is_record(from)) {
            *out_key = row_key(row);
            *out_value = (struct bytes){.data = version->data, .size = version->size};
        } else {
            rc = ERR_NOT_FOUND;
        }
    }
    return unlock_after_read(read, rc);
}

static int memory_sweep(struct store *base, uint64_t rows_max, bool *is_done)
{
    (void)base;
    (void)rows_max;
    *is_done = true;
    return 0;
}

static void memory_get_stats(struct store *base, struct store_stats *out)
{
    struct memory_store *store = (struct memory_store *)base;
    pthread_mutex_lock(&store->lock);
    *out = store->stats;
    pthread_mutex_unlock(&store->lock);
}

/* ---- lifetime ---- */

static void memory_close(struct store *base)
{
    struct memory_store *store = (struct memory_store *)base;
    if (store == NULL) {
        return;
    }
    CHECK(list_is_empty(&store->reads));
    struct channel_log *log, *next_log;
    HASH_ITER (hh, store->logs, log, next_log) {
        HASH_DEL(store->logs, log);
        for (size_t i = 0; i < log->count; i++) {
            message_unref(log->slots[i].message);
        }
        free(log->slots);
        free(log->sums);
        free(log);
    }
    struct client_id *id, *next_id;
    HASH_ITER (hh, store->client_ids, id, next_id) {
        HASH_DEL(store->client_ids, id);
        while (id != NULL) {
            struct client_id *older = id->older;
            free(id);
            id = older;
        }
    }
    table_finish(&store->channels);
    table_finish(&store->values);
    version_free_chain(store->meta);
    pthread_mutex_destroy(&store->lock);
    free(store);
}

static const struct store_ops memory_ops = {
    .close = memory_close,
    .read_begin = memory_read_begin,
    .read_end = memory_read_end,
    .read_meta = memory_read_meta,
    .get_channel = memory_get_channel,
    .seek_channel = memory_seek_channel,
    .next_message = memory_next_message,
    .next_extent = memory_next_extent,
    .get_sum = memory_get_sum,
    .get_client_id = memory_get_client_id,
    .count_client_ids = memory_count_client_ids,
    .walk_client_ids = memory_walk_client_ids,
    .get_value = memory_get_value,
    .seek_value = memory_seek_value,
    .commit = memory_commit,
    .sweep = memory_sweep,
    .get_stats = memory_get_stats,
};

int store_memory_create(struct store **out)
{
    struct memory_store *store = calloc(1, sizeof(*store));
    if (store == NULL) {
        return ERR_NOMEM;
    }
    store->store.ops = &memory_ops;
    store->stats.bytes_max = UINT64_MAX;
    list_init(&store->reads);
    pthread_mutex_init(&store->lock, NULL);
    *out = &store->store;
    return 0;
}

void store_memory_fail_next_commit(struct store *base, int error)
{
    struct memory_store *store = (struct memory_store *)base;
    pthread_mutex_lock(&store->lock);
    store->commit_error = error;
    pthread_mutex_unlock(&store->lock);
}

void store_memory_fail_reads(struct store *base, int error)
{
    struct memory_store *store = (struct memory_store *)base;
    pthread_mutex_lock(&store->lock);
    store->read_error = error;
    pthread_mutex_unlock(&store->lock);
}
