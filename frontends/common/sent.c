/* Sent marks. A preference has the base64 of its marks: for each, a hash of the channel id, the
 * sequence and the time, as 8 bytes each. */
#include "common/sent.h"

#include "base/base64.h"
#include "base/clock.h"
#include "base/sha256.h"
#include "base/unconst.h"

#include <stdio.h>
#include <string.h>

#define MARK_BYTES 24
#define SEQUENCE_AT 8
#define TIME_AT 16
#define KEY_SIZE 16
#define PAUSE_NS_MIN (5 * NS_PER_S)
#define PAUSE_MARK_NS (100 * NS_PER_MS) /* for each mark that is written */

void sent_finish(struct sent_marks *marks)
{
    for (size_t part = 0; part < SENT_PARTS; part++) {
        buf_finish(&marks->parts[part]);
    }
}

const char *sent_reader(const char *user_id, char out[SENT_READER_SIZE])
{
    (void)snprintf(out, SENT_READER_SIZE, "sent/%s", user_id);
    return out;
}

/* ---- the marks in memory ---- */

/* A cryptographic hash, so that nobody can choose an id that shares the mark of another. */
static uint64_t hash_of(const char *channel_id)
{
    uint8_t digest[SHA256_DIGEST_LENGTH];
    sha256(bytes_of_text(channel_id), digest);
    return load_u64(digest);
}

static uint8_t *find(const struct sent_marks *marks, uint64_t hash)
{
    const struct buf *part = &marks->parts[hash % SENT_PARTS];
    for (size_t at = 0; at < part->size; at += MARK_BYTES) {
        if (load_u64(part->data + at) == hash) {
            return part->data + at;
        }
    }
    return NULL;
}

/* The time comes first, since a channel that was created anew has lower sequences. */
static bool is_later(const uint8_t *a, const uint8_t *b)
{
    size_t at = load_u64(a + TIME_AT) != load_u64(b + TIME_AT) ? TIME_AT : SEQUENCE_AT;
    return load_u64(a + at) > load_u64(b + at);
}

static void merge(struct sent_marks *marks, const uint8_t *mark)
{
    struct buf *part = &marks->parts[load_u64(mark) % SENT_PARTS];
    uint8_t *replaced = find(marks, load_u64(mark));
    if (replaced == NULL && part->size < (size_t)SENT_PART_MARKS_MAX * MARK_BYTES) {
        buf_append(part, mark, MARK_BYTES);
        return;
    }
    if (replaced == NULL) {
        replaced = part->data;
        for (size_t at = 0; at < part->size; at += MARK_BYTES) {
            replaced = is_later(replaced, part->data + at) ? part->data + at : replaced;
        }
    }
    if (is_later(mark, replaced)) {
        memcpy(replaced, mark, MARK_BYTES);
    }
}

void sent_note(struct sent_marks *marks, const char *channel_id, uint64_t sequence, int64_t time_ms)
{
    uint8_t mark[MARK_BYTES];
    store_u64(mark, hash_of(channel_id));
    store_u64(mark + SEQUENCE_AT, sequence);
    store_u64(mark + TIME_AT, (uint64_t)time_ms);
    merge(marks, mark);
    marks->unstored |= 1u << (load_u64(mark) % SENT_PARTS);
}

uint64_t sent_get(const struct sent_marks *marks, const char *channel_id)
{
    const uint8_t *mark = find(marks, hash_of(channel_id));
    return mark != NULL ? load_u64(mark + SEQUENCE_AT) : 0;
}

/* ---- looking one up ---- */

void sent_look_up(struct exchange *exchange, struct sent_marks *marks, const char *channel_id,
                  const char *user_id)
{
    char reader[SENT_READER_SIZE];
    if (exchange->session->caller.principal == NULL) {
        lookup_mark(exchange, channel_id, sent_reader(user_id, reader));
        return;
    }
    exchange->channel_id = channel_id;
    exchange->context = marks;
    exchange->sequence = sent_get(marks, channel_id);
    lookup_before(exchange, channel_id, exchange->sequence + 1, 1, NULL);
}

uint64_t sent_found(const struct exchange *exchange)
{
    if (exchange->response == NULL) {
        return 0;
    }
    if (exchange->session->caller.principal == NULL) {
        const Raftogram__V1__UnreadRow *row = lookup_found_mark(exchange);
        return row != NULL ? row->read_sequence : 0;
    }
    const Raftogram__V1__StoredMessage *message = lookup_found_target(exchange);
    const uint8_t *mark = find(exchange->context, hash_of(exchange->channel_id));
    bool is_same = message != NULL && mark != NULL &&
                   message->timestamp_unix_ms <= (int64_t)load_u64(mark + TIME_AT);
    return is_same ? message->sequence : 0;
}

/* ---- preferences ---- */

uint64_t sent_pause_ns(const struct sent_marks *marks)
{
    uint64_t ns = 0;
    for (unsigned part = 0; part < SENT_PARTS; part++) {
        if ((marks->unstored >> part & 1) != 0) {
            ns += marks->parts[part].size / MARK_BYTES * PAUSE_MARK_NS;
        }
    }
    return ns > PAUSE_NS_MIN ? ns : PAUSE_NS_MIN;
}

static char *key_of(unsigned part, char out[KEY_SIZE])
{
    (void)snprintf(out, KEY_SIZE, "irc.sent/%u", part % SENT_PARTS);
    return out;
}

/* The user can store anything under these keys. */
static void merge_stored(struct exchange *exchange)
{
    const Raftogram__V1__ListPreferencesResponse *list = exchange->response;
    char key[KEY_SIZE];
    for (unsigned part = 0; list != NULL && part < SENT_PARTS; part++) {
        key_of(part, key);
        for (size_t i = 0; i < list->n_preferences; i++) {
            SCOPED(buf) stored = {};
            if (strcmp(list->preferences[i]->key, key) == 0) {
                (void)base64_parse(bytes_of_text(list->preferences[i]->value), BASE64_ANY, &stored);
            }
            for (size_t at = 0; at + MARK_BYTES <= stored.size; at += MARK_BYTES) {
                merge(exchange->context, stored.data + at);
            }
        }
    }
}

static void list_preferences(struct exchange *exchange, struct sent_marks *marks,
                             exchange_step *next)
{
    Raftogram__V1__ListPreferencesRequest list = RAFTOGRAM__V1__LIST_PREFERENCES_REQUEST__INIT;
    exchange->context = marks;
    exchange_call(exchange, DISPATCH_LIST_PREFERENCES, &list.base, next);
}

static void on_loaded(struct exchange *exchange)
{
    merge_stored(exchange);
    exchange_end(exchange);
}

void sent_load(struct exchange *exchange, struct sent_marks *marks)
{
    list_preferences(exchange, marks, on_loaded);
}

/* exchange->sequence has the bits of the parts that this chain has yet to store. */
static void store_next(struct exchange *exchange)
{
    struct sent_marks *marks = exchange->context;
    if (exchange->response == NULL || exchange->sequence == 0) {
        marks->unstored = client_is_transient(&exchange->status)
                              ? (1u << SENT_PARTS) - 1
                              : marks->unstored & ~(unsigned)exchange->sequence;
        exchange_end(exchange);
        return;
    }
    unsigned part = (unsigned)__builtin_ctzll(exchange->sequence);
    char key[KEY_SIZE];
    SCOPED(buf) value = {};
    exchange->sequence &= ~(1u << part);
    marks->unstored &= ~(1u << part);
    base64_append(&value, buf_bytes(&marks->parts[part]), BASE64_PADDED);
    Raftogram__V1__SetPreferenceRequest set = RAFTOGRAM__V1__SET_PREFERENCE_REQUEST__INIT;
    set.key = key_of(part, key);
    set.value = unconst(buf_text(&value));
    exchange_call(exchange, DISPATCH_SET_PREFERENCE, &set.base, store_next);
}

static void on_listed(struct exchange *exchange)
{
    merge_stored(exchange);
    exchange->sequence = ((const struct sent_marks *)exchange->context)->unstored;
    store_next(exchange);
}

void sent_store(struct exchange *exchange, struct sent_marks *marks)
{
    list_preferences(exchange, marks, on_listed);
}
