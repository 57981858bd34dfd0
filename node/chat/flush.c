/* The store thread's part: freezes a generation, writes it in one transaction, drops it. */
#include "base/check.h"
#include "base/errors.h"
#include "base/random.h"
#include "chat/chat_internal.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

enum { SETTLE_MAX = 256 /* channels settled under one hold of the lock */ };
enum { PREFETCH_MESSAGES = 16 }; /* how far loops over messages fetch ahead */
/* Tiny messages take several times their size in memory. Uploads are refused once half of the
 * overlay is taken, so a generation does not wait that long. */
#define GENERATION_MEMORY_MAX (CHAT_OVERLAY_BYTES_MAX / 16 * 7)
/* Messages are appended, but each record may rewrite a page of its own, and the next generation
 * rewrites many of these again. So records lengthen the rest that follows their flush. */
#define RECORD_REST_NS UINT64_C(250000)
#define RESTING_RECORDS_MAX 1800u
#define INDEX_RECORDS_MIN 8 /* commands that write more on average are filling an index */

/* The state of a channel of a generation after it is written. */
struct settled_channel {
    struct overlay_channel *channel;
    uint64_t last_sequence;
    size_t message_bytes;
};

/* A generation in the form that the store takes. */
struct written {
    struct store_channel *rows;
    struct settled_channel *settled;
    struct store_value *values;
    struct store_message *messages; /* without those that are trimmed already */
    size_t message_count;
    struct store_client_id *client_ids; /* of trimmed messages */
    size_t client_id_count;
    struct store_message *erased; /* of earlier generations */
    size_t erased_count;
    struct store_sum *sums;
    size_t sum_count;
};

enum chat_urgency chat_urgency(const struct chat *chat)
{
    const struct generation *active = chat->overlay.active;
    if (active->data_bytes >= CHAT_GENERATION_BYTES_MAX ||
        active->memory_bytes >= GENERATION_MEMORY_MAX ||
        (active->file_bytes >= CHAT_GENERATION_FILE_BYTES &&
         active->data_bytes > active->file_bytes) ||
        active->entry_count >= CHAT_GENERATION_ENTRIES_MAX) {
        return CHAT_OVERDUE;
    }
    bool is_due = active->data_bytes >= CHAT_GENERATION_BYTES ||
                  active->entry_count >= CHAT_GENERATION_ENTRIES;
    return is_due ? CHAT_DUE : CHAT_SMALL;
}

void chat_freeze(struct chat *chat, struct generation *spare)
{
    CHECK(!chat->is_batch_open);
    overlay_freeze(&chat->overlay, spare, &chat->published);
}

bool chat_cut(struct chat *chat)
{
    struct generation *spare = generation_create();
    pthread_mutex_lock(&chat->lock);
    CHECK(!chat->is_batch_open);
    const struct generation *frozen = chat->overlay.frozen;
    uint64_t applied = chat->published.applied_index;
    /* The store thread may have ended one here already. */
    bool is_here = frozen != NULL && frozen->meta.applied_index == applied;
    if (frozen == NULL && spare != NULL) {
        chat_freeze(chat, spare);
        spare = NULL;
        is_here = true;
    }
    if (is_here) {
        chat->cut_index = applied;
    }
    pthread_mutex_unlock(&chat->lock);
    generation_destroy(spare);
    return is_here;
}

bool chat_thaw(struct chat *chat)
{
    if (pthread_mutex_trylock(&chat->flush_lock) != 0) {
        return false;
    }
    pthread_mutex_lock(&chat->lock);
    CHECK(!chat->is_batch_open);
    bool is_thawed = chat->overlay.frozen == NULL || overlay_thaw(&chat->overlay) == 0;
    pthread_mutex_unlock(&chat->lock);
    pthread_mutex_unlock(&chat->flush_lock);
    return is_thawed;
}

bool chat_take_cut(struct chat *chat, uint64_t *index)
{
    pthread_mutex_lock(&chat->lock);
    bool is_there = chat->cut_index != 0 && chat->durable.applied_index == chat->cut_index;
    if (is_there) {
        *index = chat->cut_index;
        chat->cut_index = 0;
    }
    pthread_mutex_unlock(&chat->lock);
    return is_there;
}

void chat_set_flush_wanted(struct chat *chat, void (*fn)(void *context), void *context)
{
    chat->applier.flush_wanted = fn;
    chat->applier.flush_wanted_context = context;
}

/* The age starts when the store thread first sees content, because apply has no clock. */
static uint64_t active_deadline(struct generation *active, uint64_t now_ns)
{
    if (!active->has_age) {
        active->has_age = true;
        active->since_ns = now_ns;
    }
    return active->since_ns + CHAT_GENERATION_AGE_NS;
}

/* Returns whether the next generation would rewrite many of its pages. For an import, those are the
 * pages of every person's index of threads, and for new accounts those of the index of names. */
static bool is_scattered(const struct generation *active)
{
    const bool has_many_channels = active->channel_count / CHAT_GENERATION_CHANNELS > active->ages;
    const bool is_bulk =
        active->bulk_bytes >= CHAT_GENERATION_BYTES && active->bulk_bytes > active->data_bytes / 2;
    const bool has_many_records = active->value_count / CHAT_GENERATION_CHANNELS > active->ages &&
                                  active->value_count / INDEX_RECORDS_MIN > active->entry_count &&
                                  active->value_count < CHAT_GENERATION_ENTRIES_MAX;
    return active->ages + 1 < CHAT_GENERATION_AGES_MAX &&
           (has_many_channels || has_many_records || is_bulk);
}

static uint64_t deadline(struct chat *chat, uint64_t now_ns)
{
    if (chat->overlay.frozen != NULL) {
        return chat->has_retry ? chat->retry_ns : UINT64_MAX;
    }
    struct generation *active = chat->overlay.active;
    if (active->entry_count == 0) {
        return UINT64_MAX;
    }
    uint64_t by_age = active_deadline(active, now_ns);
    enum chat_urgency urgency = chat_urgency(chat);
    if (urgency != CHAT_OVERDUE && is_scattered(active)) {
        if (by_age <= now_ns && active->entry_count > active->aged_entries) {
            active->ages++;
            active->aged_entries = active->entry_count;
            active->since_ns = now_ns;
        }
        return active_deadline(active, now_ns);
    }
    if (urgency == CHAT_SMALL || by_age <= now_ns) {
        return by_age;
    }
    bool is_resting = urgency == CHAT_DUE && chat->rest_until_ns > now_ns;
    uint64_t by_size = is_resting ? chat->rest_until_ns : now_ns;
    return by_size < by_age ? by_size : by_age;
}

uint64_t chat_flush_deadline_ns(struct chat *chat, uint64_t now_ns)
{
    pthread_mutex_lock(&chat->lock);
    uint64_t result = deadline(chat, now_ns);
    pthread_mutex_unlock(&chat->lock);
    return result;
}

/* Freezes the active generation. Under the lock. A generation ends between two batches; within a
 * batch, the end of the batch freezes it. */
static void freeze_at_batch_boundary(struct chat *chat, struct generation *spare)
{
    if (!chat->is_batch_open) {
        chat_freeze(chat, spare);
        return;
    }
    chat->spare = spare;
    chat->is_freeze_wanted = true;
    while (chat->is_freeze_wanted) {
        pthread_cond_wait(&chat->frozen, &chat->lock);
    }
}

/* All nodes apply the same entries, so they would flush at the same time, and no majority would
 * have an idle disk. Their clocks differ, which makes them a seed. */
static uint64_t choose_rest_ns(const struct generation *flushed, uint64_t now_ns)
{
    struct random random;
    random_seed(&random, now_ns);
    return MIN(flushed->value_count, RESTING_RECORDS_MAX) * RECORD_REST_NS +
           CHAT_GENERATION_REST_NS_MIN +
           random_below(&random, CHAT_GENERATION_REST_NS_MAX - CHAT_GENERATION_REST_NS_MIN);
}

/* Sets *has_frozen if there is a generation to write. Errors: ERR_NOMEM. */
static int make_frozen(struct chat *chat, enum chat_flush_reason reason, uint64_t now_ns,
                       bool *has_frozen)
{
    struct generation *spare = generation_create();
    if (spare == NULL) {
        return ERR_NOMEM;
    }
    pthread_mutex_lock(&chat->lock);
    uint64_t due_ns = deadline(chat, now_ns);
    bool is_due = due_ns <= now_ns;
    if (reason == CHAT_FLUSH_NOW) {
        is_due = chat->overlay.frozen != NULL || chat->overlay.active->entry_count > 0;
    }
    if (is_due && chat->overlay.frozen == NULL) {
        chat->rest_until_ns = now_ns + choose_rest_ns(chat->overlay.active, now_ns);
        freeze_at_batch_boundary(chat, spare);
        spare = NULL;
    }
    *has_frozen = is_due;
    pthread_mutex_unlock(&chat->lock);
    generation_destroy(spare);
    return 0;
}

/* ---- the frozen generation, which no thread changes: without the lock ---- */

static int compare_channel_numbers(const void *a, const void *b)
{
    uint64_t left = ((const struct listed_channel *)a)->channel->number;
    uint64_t right = ((const struct listed_channel *)b)->channel->number;
    return (left > right) - (left < right);
}

static int compare_row_ids(const void *a, const void *b)
{
    return bytes_compare(((const struct store_channel *)a)->id,
                         ((const struct store_channel *)b)->id);
}

static void sort(void *array, size_t count, size_t size, int (*compare)(const void *, const void *))
{
    if (count > 1) {
        qsort(array, count, size, compare);
    }
}

/* A radix sort by channel number, over the bytes in which the numbers differ. It keeps the order of
 * each channel's messages, and does not fetch the messages themselves from memory. */
static void sort_messages(struct generation *frozen, struct store_message *scratch)
{
    struct store_message *from = frozen->messages;
    size_t count = frozen->message_count;
    uint64_t differing = 0;
    for (size_t i = 1; i < count; i++) {
        differing |= from[i].channel_number ^ from[0].channel_number;
    }
    for (unsigned shift = 0; shift < 64; shift += 8) {
        if ((uint8_t)(differing >> shift) == 0) {
            continue;
        }
        size_t starts[UINT8_MAX + 2] = {0};
        for (size_t i = 0; i < count; i++) {
            starts[(uint8_t)(from[i].channel_number >> shift) + 1]++;
        }
        for (size_t digit = 1; digit <= UINT8_MAX; digit++) {
            starts[digit] += starts[digit - 1];
        }
        struct store_message *to = from == scratch ? frozen->messages : scratch;
        for (size_t i = 0; i < count; i++) {
            to[starts[(uint8_t)(from[i].channel_number >> shift)]++] = from[i];
        }
        from = to;
    }
    if (from == scratch) {
        memcpy(frozen->messages, scratch, count * sizeof(*scratch));
    }
}

/* Client ids that are forgotten already need not be written. */
static bool is_remembered(const struct store_channel_state *state, uint64_t sequence)
{
    return sequence > state->forgotten_sequence || sequence > state->trimmed_sequence;
}

/* Adds a message, or what is left of it if it was trimmed. `total_bytes` counts the channel's
 * messages in this generation, up to this one. */
static void fill_message(const struct store_message *row, const struct store_channel_state *state,
                         uint64_t total_bytes, struct written *written)
{
    const struct message *message = row->message;
    if (message->sequence > store_gone_sequence(state)) {
        written->messages[written->message_count++] = *row;
        if (message->sequence % STORE_SUM_MESSAGES == 0) {
            written->sums[written->sum_count++] =
                (struct store_sum){.channel_number = row->channel_number,
                                   .sequence = message->sequence,
                                   .total_bytes = total_bytes,
                                   .timestamp_ms = message->timestamp_ms};
        }
    } else if (message->client_id_size > 0 && is_remembered(state, message->sequence)) {
        written->client_ids[written->client_id_count++] =
            (struct store_client_id){.channel_number = row->channel_number,
                                     .digest = row->client_id,
                                     .sequence = message->sequence};
    }
}

/* Puts the erased messages in place of those that the generation writes, and lists the others. */
static void fill_erased(const struct generation *frozen, uint64_t channel_number,
                        const struct store_channel_state *state, size_t first_message,
                        struct written *written)
{
    size_t at = first_message;
    struct erased_message *erased =
        erased_seek(&frozen->erased, channel_number, store_gone_sequence(state) + 1);
    while (erased != NULL) {
        const struct store_message row = {.channel_number = channel_number,
                                          .message = erased->message};
        uint64_t sequence = erased->message->sequence;
        while (at < written->message_count && written->messages[at].message->sequence < sequence) {
            at++;
        }
        if (at < written->message_count && written->messages[at].message->sequence == sequence) {
            written->messages[at].message = erased->message;
        } else {
            written->erased[written->erased_count++] = row;
        }
        erased = erased_seek(&frozen->erased, channel_number, sequence + 1);
    }
}

/* Fills the channels, and the messages of each, which follow each other. */
static void fill_channels(const struct generation *frozen, struct written *written)
{
    size_t at = 0;
    for (size_t i = 0; i < frozen->channel_count; i++) {
        const struct listed_channel *listed = &frozen->channels[i];
        const struct overlay_channel *channel = listed->channel;
        struct settled_channel settled = {.channel = listed->channel,
                                          .last_sequence = listed->state.last_sequence};
        size_t first_message = written->message_count;
        size_t first_sum = written->sum_count;
        uint64_t bytes = 0;
        for (; at < frozen->message_count && frozen->messages[at].channel_number == channel->number;
             at++) {
            const struct store_message *row = &frozen->messages[at];
            if (at + PREFETCH_MESSAGES < frozen->message_count) {
                message_prefetch(row[PREFETCH_MESSAGES].message);
            }
            bytes += message_stored_bytes(row->message);
            settled.message_bytes += overlay_message_bytes(row->message);
            fill_message(row, &listed->state, bytes, written);
        }
        for (size_t sum = first_sum; sum < written->sum_count; sum++) {
            written->sums[sum].total_bytes += listed->state.total_bytes - bytes;
        }
        fill_erased(frozen, channel->number, &listed->state, first_message, written);
        written->rows[i] = (struct store_channel){.number = channel->number,
                                                  .id = listed->id,
                                                  .name = name_bytes(listed->name),
                                                  .state = listed->state};
        written->settled[i] = settled;
    }
    CHECK(at == frozen->message_count);
}

static void fill_values(const struct generation *frozen, struct store_value *values)
{
    size_t count = 0;
    for (const struct ordered_node *node = ordered_first(&frozen->values); node != NULL;
         node = ordered_next(node)) {
        const struct overlay_value *value = generation_value(node);
        values[count++] = (struct store_value){
            .key = value_key(value), .value = value_bytes(value), .is_deleted = value->is_deleted};
    }
    CHECK(count == frozen->value_count);
}

static void written_finish(struct written *written)
{
    free(written->rows);
    free(written->settled);
    free(written->values);
    free(written->messages);
    free(written->erased);
    free(written->client_ids);
    free(written->sums);
}

static int written_init(struct written *written, struct generation *frozen)
{
    *written = (struct written){
        .rows = calloc(frozen->channel_count + 1, sizeof(*written->rows)),
        .settled = calloc(frozen->channel_count + 1, sizeof(*written->settled)),
        .values = calloc(frozen->value_count + 1, sizeof(*written->values)),
        .messages = malloc((frozen->message_count + 1) * sizeof(*written->messages)),
        .erased = malloc((frozen->erased_count + 1) * sizeof(*written->erased)),
        .client_ids = malloc((frozen->message_count + 1) * sizeof(*written->client_ids)),
        .sums = malloc((frozen->message_count / STORE_SUM_MESSAGES + frozen->channel_count + 1) *
                       sizeof(*written->sums)),
    };
    if (written->rows == NULL || written->settled == NULL || written->values == NULL ||
        written->messages == NULL || written->erased == NULL || written->client_ids == NULL ||
        written->sums == NULL) {
        written_finish(written);
        return ERR_NOMEM;
    }
    sort_messages(frozen, written->messages);
    sort(frozen->channels, frozen->channel_count, sizeof(*frozen->channels),
         compare_channel_numbers);
    fill_channels(frozen, written);
    sort(written->rows, frozen->channel_count, sizeof(*written->rows), compare_row_ids);
    fill_values(frozen, written->values);
    return 0;
}

static int commit(struct chat *chat, const struct generation *frozen, const struct written *written)
{
    struct store_batch batch = {
        .channels = written->rows,
        .channel_count = frozen->channel_count,
        .messages = written->messages,
        .message_count = written->message_count,
        .erased = written->erased,
        .erased_count = written->erased_count,
        .client_ids = written->client_ids,
        .client_id_count = written->client_id_count,
        .sums = written->sums,
        .sum_count = written->sum_count,
        .values = written->values,
        .value_count = frozen->value_count,
        .meta = &frozen->meta,
    };
    int rc = chat_note_damage(chat, chat->ops->commit(chat->backing->store, &batch));
    if (rc == 0 && chat->follower != NULL) {
        chat->follower->committed(chat->follower, &batch);
    }
    return rc;
}

/* ---- after the commit ---- */

static void publish_durable(struct chat *chat, const struct generation *frozen)
{
    uint64_t before = chat->durable.applied_index;
    CHECK(frozen->meta.applied_index == before + frozen->entry_count);
    CHECK(frozen->meta.applied_index <= chat->published.applied_index);
    chat->durable = frozen->meta;
    chat->has_retry = false;
    atomic_store_explicit(&chat->durable_applied, frozen->meta.applied_index, memory_order_release);
}

/* Settles up to SETTLE_MAX channels from `next` on, while the garbage has room. Returns the next
 * index. A channel stays pinned until it is trimmed too. Under the lock. */
static size_t settle_some(struct overlay *overlay, const struct settled_channel *settled,
                          size_t next, size_t count, struct overlay_garbage *garbage)
{
    for (size_t i = 0; i < SETTLE_MAX && next < count; i++) {
        struct overlay_channel *channel = settled[next].channel;
        if (channel->durable_sequence < settled[next].last_sequence) {
            overlay_settle_channel(overlay, channel, settled[next].last_sequence,
                                   settled[next].message_bytes);
        }
        if (overlay_trim_channel(overlay, channel, garbage)) {
            return next;
        }
        channel->pins--;
        next++;
    }
    return next;
}

/* Works in small pieces, so that neither apply nor a reader waits for all of it. */
static void settle(struct chat *chat, const struct settled_channel *settled, size_t count,
                   struct overlay_garbage *garbage)
{
    size_t next = 0;
    while (next < count) {
        pthread_mutex_lock(&chat->lock);
        next = settle_some(&chat->overlay, settled, next, count, garbage);
        pthread_mutex_unlock(&chat->lock);
        overlay_garbage_free(garbage);
    }
    bool has_more = true;
    while (has_more) {
        pthread_mutex_lock(&chat->lock);
        has_more = overlay_trim(&chat->overlay, garbage);
        pthread_mutex_unlock(&chat->lock);
        overlay_garbage_free(garbage);
    }
}

/* Before the overlay drops them: from then on only the store has them. */
static void remember_ids(struct known_ids *ids, const struct generation *frozen)
{
    for (size_t i = 0; i < frozen->message_count; i++) {
        const struct store_message *row = &frozen->messages[i];
        if (i + PREFETCH_MESSAGES < frozen->message_count) {
            const struct store_message *later = row + PREFETCH_MESSAGES;
            message_prefetch(later->message);
            known_ids_expect(ids, later->channel_number, &later->client_id);
        }
        if (row->message->client_id_size > 0) {
            known_ids_add(ids, row->channel_number, &row->client_id);
        }
    }
}

static int write_frozen(struct chat *chat)
{
    struct overlay_garbage *garbage = calloc(1, sizeof(*garbage));
    if (garbage == NULL) {
        return ERR_NOMEM;
    }
    struct generation *frozen = chat->overlay.frozen;
    struct written written;
    int rc = written_init(&written, frozen);
    if (rc != 0) {
        goto free_garbage;
    }
    rc = commit(chat, frozen, &written);
    if (rc != 0) {
        goto finish_written;
    }
    remember_ids(&chat->known_ids, frozen);
    pthread_mutex_lock(&chat->lock);
    overlay_detach_frozen(&chat->overlay);
    publish_durable(chat, frozen);
    pthread_mutex_unlock(&chat->lock);
    settle(chat, written.settled, frozen->channel_count, garbage);
    generation_destroy(frozen);
    chat_count(&chat->generations_flushed);
finish_written:
    written_finish(&written);
free_garbage:
    free(garbage);
    return rc;
}

static int flush(struct chat *chat, enum chat_flush_reason reason, uint64_t now_ns)
{
    bool has_frozen = false;
    int rc = make_frozen(chat, reason, now_ns, &has_frozen);
    if (rc == 0 && !has_frozen && chat->has_retry) {
        return chat->retry_error;
    }
    if (rc != 0 || !has_frozen) {
        return rc;
    }
    rc = write_frozen(chat);
    if (rc != 0) {
        pthread_mutex_lock(&chat->lock);
        chat->has_retry = true;
        chat->retry_error = rc;
        chat->retry_ns = now_ns + CHAT_GENERATION_AGE_NS;
        pthread_mutex_unlock(&chat->lock);
    }
    return rc;
}

int chat_flush(struct chat *chat, enum chat_flush_reason reason, uint64_t now_ns)
{
    pthread_mutex_lock(&chat->flush_lock);
    int rc = flush(chat, reason, now_ns);
    pthread_mutex_unlock(&chat->flush_lock);
    return rc;
}

int chat_sweep(struct chat *chat, uint64_t rows_max, bool *is_done)
{
    pthread_mutex_lock(&chat->flush_lock);
    struct store *store = chat->backing->store;
    int rc = chat_note_damage(chat, chat->ops->sweep(store, rows_max, is_done));
    pthread_mutex_unlock(&chat->flush_lock);
    return rc;
}

int chat_learn_ids(struct chat *chat, uint64_t rows_max, bool *is_done)
{
    struct known_ids *ids = &chat->known_ids;
    struct id_filter *previous = NULL;
    struct store_read *read;
    int rc = 0;
    pthread_mutex_lock(&chat->flush_lock);
    if (known_ids_is_learning(ids)) {
        struct store *store = chat->backing->store;
        rc = store->ops->read_begin(store, &read);
        if (rc == 0) {
            bool is_complete = known_ids_learn(ids, store->ops, read, rows_max, &rc);
            store->ops->read_end(read);
            if (is_complete) {
                pthread_mutex_lock(&chat->lock);
                previous = known_ids_switch(ids);
                pthread_mutex_unlock(&chat->lock);
            }
        }
    }
    *is_done = !known_ids_is_learning(ids);
    pthread_mutex_unlock(&chat->flush_lock);
    known_ids_free(previous);
    return chat_note_damage(chat, rc);
}
