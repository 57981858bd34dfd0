/* What all commands share when they are applied: look-ups, hashes, changed channels. */
#include "chat/apply_base.h"

#include "base/array.h"
#include "base/checksum.h"
#include "base/errors.h"

#include <stdlib.h>

/* ---- reading the store ---- */

void apply_end_read(struct chat *chat)
{
    if (chat->applier.read != NULL) {
        chat->ops->read_end(chat->applier.read);
        chat->applier.read = NULL;
        chat_release_store(chat, chat->applier.read_backing);
    }
}

/* Releases the lock and begins a read. Called with the lock held, directly after a look-up in the
 * overlay. The transaction then sees everything that the overlay had dropped before that look-up.
 */
static int unlock_and_begin_read(struct chat *chat)
{
    struct applier *applier = &chat->applier;
    uint64_t epoch = chat->overlay.epoch;
    bool is_current = applier->read != NULL && applier->read_epoch == epoch;
    struct chat_backing *backing = chat->backing;
    backing->users += !is_current;
    meter_count_lookup(&applier->meter, 0);
    pthread_mutex_unlock(&chat->lock);
    if (is_current) {
        return 0;
    }
    apply_end_read(chat);
    int rc = chat->ops->read_begin(backing->store, &applier->read);
    if (rc != 0) {
        chat_release_store(chat, backing);
        return rc;
    }
    applier->read_backing = backing;
    applier->read_epoch = epoch;
    return 0;
}

int apply_find_channel(struct chat *chat, struct bytes id, struct overlay_channel **out)
{
    *out = overlay_find_working_channel(&chat->overlay, id);
    if (*out != NULL) {
        return 0;
    }
    struct store_channel row;
    int rc = unlock_and_begin_read(chat);
    if (rc == 0) {
        rc = chat->ops->get_channel(chat->applier.read, id, &row);
    }
    pthread_mutex_lock(&chat->lock);
    /* Only this thread adds channels, so the channel is still not in the table. */
    return rc == 0 ? overlay_load_channel(&chat->overlay, &row, out) : rc;
}

int apply_find_kept_channel(struct chat *chat, struct bytes id, struct overlay_channel **out)
{
    int rc = apply_find_channel(chat, id, out);
    return rc == 0 && (*out)->state.is_deleted ? ERR_NOT_FOUND : rc;
}

int apply_find_live_channel(struct chat *chat, struct bytes id, struct overlay_channel **out)
{
    int rc = apply_find_kept_channel(chat, id, out);
    return rc == 0 && (*out)->state.is_trashed ? ERR_NOT_FOUND : rc;
}

int apply_find_client_id(struct chat *chat, struct overlay_channel *channel,
                         const struct client_id_digest *client_id, uint64_t *out_sequence)
{
    if (overlay_find_client_id(&chat->overlay, channel->number, client_id, out_sequence)) {
        return 0;
    }
    if (channel->state.last_sequence == 0 ||
        known_ids_is_new(&chat->known_ids, channel->number, client_id)) {
        return ERR_NOT_FOUND;
    }
    channel->pins++;
    int rc = unlock_and_begin_read(chat);
    if (rc == 0) {
        rc = chat->ops->get_client_id(chat->applier.read, channel->number, client_id, out_sequence);
    }
    pthread_mutex_lock(&chat->lock);
    channel->pins--;
    return rc;
}

void apply_expect_client_id(const struct chat *chat, const struct overlay_channel *channel,
                            const struct client_id_digest *client_id)
{
    const struct overlay *overlay = &chat->overlay;
    dedupe_prefetch(&overlay->active->dedupe, channel->number, client_id);
    if (overlay->frozen != NULL) {
        dedupe_prefetch(&overlay->frozen->dedupe, channel->number, client_id);
    }
    known_ids_prefetch(&chat->known_ids, channel->number, client_id);
}

int apply_find_extent(struct chat *chat, struct overlay_channel *channel, uint64_t sequence,
                      struct store_extent *out)
{
    if (channel->extent_sequence == sequence) {
        *out = channel->extent;
        return 0;
    }
    int rc = 0;
    if (sequence >= channel_run_first(channel)) {
        const struct message *message = channel_run_message(channel, sequence);
        *out = (struct store_extent){.bytes = message_stored_bytes(message),
                                     .timestamp_ms = message->timestamp_ms};
    } else {
        channel->pins++;
        rc = unlock_and_begin_read(chat);
        if (rc == 0) {
            rc = chat->ops->next_extent(chat->applier.read, channel->number, sequence - 1, out);
        }
        pthread_mutex_lock(&chat->lock);
        channel->pins--;
    }
    if (rc == 0) {
        channel->extent_sequence = sequence;
        channel->extent = *out;
    }
    /* A message that was not trimmed is there. */
    return rc == ERR_NOT_FOUND ? ERR_CORRUPT : rc;
}

int apply_find_sum(struct chat *chat, struct overlay_channel *channel, uint64_t sequence,
                   struct store_sum *out)
{
    channel->pins++;
    int rc = unlock_and_begin_read(chat);
    if (rc == 0) {
        rc = chat->ops->get_sum(chat->applier.read, channel->number, sequence, out);
    }
    pthread_mutex_lock(&chat->lock);
    channel->pins--;
    return rc == ERR_NOT_FOUND ? ERR_CORRUPT : rc;
}

int apply_find_value(struct chat *chat, struct bytes key)
{
    const struct overlay_value *value = overlay_find_working_value(&chat->overlay, key);
    if (value != NULL) {
        return value->is_deleted ? ERR_NOT_FOUND : 0;
    }
    struct bytes stored;
    int rc = unlock_and_begin_read(chat);
    if (rc == 0) {
        rc = chat->ops->get_value(chat->applier.read, key, &stored);
    }
    pthread_mutex_lock(&chat->lock);
    return rc;
}

int apply_get_value(struct chat *chat, struct bytes key, struct buf *out)
{
    const struct overlay_value *value = overlay_find_working_value(&chat->overlay, key);
    if (value != NULL && value->is_deleted) {
        meter_count_lookup(&chat->applier.meter, 0);
        return ERR_NOT_FOUND;
    }
    if (value != NULL) {
        struct bytes bytes = value_bytes(value);
        meter_count_read(&chat->applier.meter, key, bytes.size);
        buf_append(out, bytes.data, bytes.size);
        return buf_failed(out) ? ERR_NOMEM : 0;
    }
    struct bytes stored;
    int rc = unlock_and_begin_read(chat);
    if (rc == 0) {
        rc = chat->ops->get_value(chat->applier.read, key, &stored);
    }
    if (rc == 0) {
        meter_count_read(&chat->applier.meter, key, stored.size);
        buf_append(out, stored.data, stored.size);
        rc = buf_failed(out) ? ERR_NOMEM : 0;
    }
    pthread_mutex_lock(&chat->lock);
    return rc;
}

int apply_find_message(struct chat *chat, struct overlay_channel *channel, uint64_t sequence,
                       struct message **out)
{
    if (sequence <= channel->state.trimmed_sequence || sequence > channel->state.last_sequence) {
        return ERR_NOT_FOUND;
    }
    if (sequence >= channel_run_first(channel)) {
        *out = message_ref(channel_run_message(channel, sequence));
        return 0;
    }
    struct message *erased = overlay_find_erased(&chat->overlay, channel->number, sequence);
    if (erased != NULL) {
        *out = message_ref(erased);
        return 0;
    }
    channel->pins++;
    int rc = unlock_and_begin_read(chat);
    if (rc == 0) {
        rc = chat->ops->next_message(chat->applier.read, channel->number, sequence - 1, out);
    }
    if (rc == 0) {
        meter_count_lookup(&chat->applier.meter, message_data_bytes(*out));
    }
    pthread_mutex_lock(&chat->lock);
    channel->pins--;
    /* A message that was not trimmed is there. */
    return rc == ERR_NOT_FOUND ? ERR_CORRUPT : rc;
}

/* ---- what is written ---- */

void apply_hash_bytes(struct store_meta *working, const void *data, size_t size)
{
    working->content_hash = checksum64_seed(working->content_hash, data, size);
}

void apply_hash_numbers(struct store_meta *working, uint64_t a, uint64_t b, uint64_t c, uint64_t d)
{
    uint8_t numbers[32];
    store_u64(numbers, a);
    store_u64(numbers + 8, b);
    store_u64(numbers + 16, c);
    store_u64(numbers + 24, d);
    apply_hash_bytes(working, numbers, sizeof(numbers));
}

/* ---- changed channels ---- */

int apply_reserve_touched(struct applier *applier)
{
    return ARRAY_RESERVE(&applier->touched, applier->touched_count, &applier->touched_capacity);
}

void apply_touch(struct applier *applier, struct overlay_channel *channel)
{
    channel->has_major_change = true;
    if (!channel->is_touched) {
        channel->is_touched = true;
        applier->touched[applier->touched_count++].channel = channel;
    }
}

/* ---- records ---- */

/* A large command also remembers the small records that it reads: each
 * message of a batch reads the same ones for each person whom it concerns. */
enum { REMEMBERED_BYTES_MAX = 512 };

static int remember(struct applier *applier, struct list *list, struct bytes key,
                    struct bytes value)
{
    struct overlay_change *change = overlay_prepare_value(key, value, value.size == 0);
    if (change == NULL) {
        return ERR_NOMEM;
    }
    list_push_back(list, &change->link);
    return record_index_put(&applier->latest_records, change->value);
}

int apply_get_record(struct chat *chat, struct bytes wanted, struct buf *out)
{
    struct applier *applier = &chat->applier;
    const struct overlay_value *latest = record_index_find(&applier->latest_records, wanted);
    buf_reset(out);
    if (latest != NULL) {
        struct bytes bytes = value_bytes(latest);
        meter_count_read(&applier->meter, wanted, bytes.size);
        buf_append(out, bytes.data, bytes.size);
        return buf_failed(out) ? ERR_NOMEM : 0;
    }
    int rc = apply_get_value(chat, wanted, out);
    rc = rc == ERR_NOT_FOUND ? 0 : rc;
    if (rc == 0 && applier->latest_records.count >= LARGE_COMMAND_RECORDS &&
        out->size <= REMEMBERED_BYTES_MAX) {
        rc = remember(applier, &applier->lookups, wanted, buf_bytes(out));
    }
    return rc;
}

int apply_change_record(struct chat *chat, struct bytes key, struct bytes value)
{
    meter_count_write(&chat->applier.meter, key, value.size);
    chat->applier.member.is_known = false;
    return remember(&chat->applier, &chat->applier.changes, key, value);
}

/* ---- walks ---- */

static int replace(struct buf *out, struct bytes bytes)
{
    buf_reset(out);
    buf_append(out, bytes.data, bytes.size);
    return buf_failed(out) ? ERR_NOMEM : 0;
}

/* Takes the next record from the overlay or the store. A deletion has an empty value. */
static int step_record(struct chat *chat, struct bytes prefix, struct buf *key, struct buf *value)
{
    struct overlay_value *own = overlay_next_working_value(&chat->overlay, buf_bytes(key));
    struct bytes next_key = {0};
    struct bytes next_value = {0};
    own = own != NULL ? value_ref(own) : NULL;
    int rc = unlock_and_begin_read(chat);
    if (rc == 0) {
        rc =
            chat->ops->seek_value(chat->applier.read, buf_bytes(key), true, &next_key, &next_value);
    }
    if (own != NULL &&
        (rc == ERR_NOT_FOUND || (rc == 0 && bytes_compare(value_key(own), next_key) <= 0))) {
        next_key = value_key(own);
        next_value = own->is_deleted ? (struct bytes){0} : value_bytes(own);
        rc = 0;
    }
    rc = rc == 0 && !bytes_has_prefix(next_key, prefix) ? ERR_NOT_FOUND : rc;
    rc = rc == 0 ? replace(key, next_key) : rc;
    rc = rc == 0 ? replace(value, next_value) : rc;
    value_unref(own);
    pthread_mutex_lock(&chat->lock);
    return rc;
}

int apply_next_record(struct chat *chat, struct bytes prefix, struct buf *key, struct buf *value)
{
    int rc = bytes_compare(buf_bytes(key), prefix) < 0 ? replace(key, prefix) : 0;
    for (buf_reset(value); rc == 0 && value->size == 0;) {
        rc = step_record(chat, prefix, key, value);
    }
    return rc;
}

/* Takes the next id from the overlay or the store, also that of a deleted channel. */
static int step_channel(struct chat *chat, struct buf *id)
{
    const struct ordered_node *node = ordered_seek(&chat->overlay.channels, buf_bytes(id), true);
    struct buf own = {0};
    struct store_channel row;
    if (node != NULL && replace(&own, node->key) != 0) {
        buf_finish(&own);
        return ERR_NOMEM;
    }
    int rc = unlock_and_begin_read(chat);
    if (rc == 0) {
        rc = chat->ops->seek_channel(chat->applier.read, buf_bytes(id), true, &row);
    }
    if (own.size > 0 &&
        (rc == ERR_NOT_FOUND || (rc == 0 && bytes_compare(buf_bytes(&own), row.id) < 0))) {
        row.id = buf_bytes(&own);
        rc = 0;
    }
    rc = rc == 0 ? replace(id, row.id) : rc;
    buf_finish(&own);
    pthread_mutex_lock(&chat->lock);
    return rc;
}

int apply_next_channel(struct chat *chat, struct buf *id)
{
    struct overlay_channel *channel;
    int rc;
    while ((rc = step_channel(chat, id)) == 0 &&
           (rc = apply_find_kept_channel(chat, buf_bytes(id), &channel)) == ERR_NOT_FOUND) {
    }
    return rc;
}
