/* Messages name their channel by its number, and records by its life. The two are equal unless the
 * channel was deleted and created again. */
#include "chat/records/lost_channels.h"

#include "base/array.h"
#include "base/hex.h"
#include "base/sha256.h"
#include "chat/make_private/move.h"
#include "chat/messages/records.h"
#include "chat/records/record_types.h"
#include "chat/trash/trash.h"
#include "store/gaps.h"

#include <inttypes.h>
#include <stdio.h>

#define RECOVERED "recovered"

/* What the records say about a life. */
struct trace {
    uint64_t life;
    uint64_t last_sequence;
    char id[STORE_ID_BYTES_MAX + 1]; /* as it is stored */
    bool has_row;
    bool has_conversation;
    bool is_private;
    bool is_trashed;
    bool has_ended;
};

struct lost_channels {
    const struct store_ops *ops;
    struct store_read *read;
    const struct store_gaps *gaps;
    struct trace *traces; /* by life */
    size_t count;
    size_t capacity;
    uint64_t last_moved_life; /* of the lost channels that were made private */
    size_t tombstone_place;
    struct buf memory;
};

/* Adds it if it is new. Returns NULL without memory. */
static struct trace *find_trace(struct lost_channels *lost, uint64_t life)
{
    size_t low = 0;
    for (size_t high = lost->count; low < high;) {
        const size_t middle = low + (high - low) / 2;
        if (lost->traces[middle].life < life) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    if (low == lost->count || lost->traces[low].life != life) {
        if (ARRAY_RESERVE(&lost->traces, lost->count, &lost->capacity) != 0) {
            return NULL;
        }
        memmove(&lost->traces[low + 1], &lost->traces[low],
                (lost->count++ - low) * sizeof(*lost->traces));
        lost->traces[low] = (struct trace){.life = life};
    }
    return &lost->traces[low];
}

/* A private id counts before the public one that its channel had earlier. */
static void note_id(struct trace *trace, struct bytes id)
{
    if (id.size > 0 && id.size < sizeof(trace->id) && trace->id[0] != PRIVATE_MARK[0]) {
        memcpy(trace->id, id.data, id.size);
        trace->id[id.size] = '\0';
        trace->is_private |= conversation_is_marked(id);
    }
}

static void note_private_id(struct trace *trace, struct bytes plain_id)
{
    struct private_id memory;
    if (conversation_may_be_private(plain_id)) {
        note_id(trace, conversation_mark_id(plain_id, &memory));
    }
}

/* ---- reading the records ---- */

static int keep(struct lost_channels *lost, struct bytes *view)
{
    buf_reset(&lost->memory);
    buf_append(&lost->memory, view->data, view->size);
    *view = buf_bytes(&lost->memory);
    return buf_failed(&lost->memory) ? ERR_NOMEM : 0;
}

static int note_conversation(struct lost_channels *lost, struct trace *trace, struct bytes value)
{
    struct conversation conversation = {0};
    struct store_channel row = {0};
    int rc = keep(lost, &value);
    rc = rc == 0 ? RECORD_DECODE(conversation_record, value, &conversation) : rc;
    trace->has_conversation = true;
    trace->is_private |= (conversation.flags & CONVERSATION_IS_PRIVATE) != 0;
    if (conversation.former_id.size > 0) {
        lost->last_moved_life = trace->life;
        rc = lost->ops->get_channel(lost->read, conversation.former_id, &row);
        if (rc == 0 && move_is_tombstone(&row.state, row.name)) {
            note_private_id(trace, row.name);
        }
    } else if ((conversation.flags & CONVERSATION_IS_DIRECT) != 0) {
        const struct record_key key = conversation_key_of_direct(conversation.people);
        rc = lost->ops->get_value(lost->read, record_key_bytes(&key), &value);
        if (rc == 0) {
            note_private_id(trace, value);
        }
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

static int note_record(struct lost_channels *lost, struct bytes key, struct bytes value)
{
    struct key_parts parts;
    struct channel_member member;
    const struct record_type *type = record_type_of(key, &parts);
    if (type == NULL || !record_value_is_valid(type, value)) {
        return 0;
    }
    uint64_t life = parts.life;
    struct bytes id = {0};
    (void)record_value_find(type, value, MEANS_LIFE, 0, &life);
    (void)record_value_find(type, value, MEANS_CHANNEL_ID, 0, &id);
    struct trace *trace = find_trace(lost, life);
    if (trace == NULL || trace->has_row) {
        return trace == NULL ? ERR_NOMEM : 0;
    }
    if (type == &read_mark_record) {
        parts.sequence = load_u64(value.data);
    } else if (type == &member_record && RECORD_DECODE(member_record, value, &member) == 0) {
        parts.sequence = member.floor;
    }
    if (parts.sequence > trace->last_sequence) {
        trace->last_sequence = parts.sequence;
    }
    note_id(trace, id);
    trace->is_private |= type == &member_record;
    trace->is_trashed |= type == &trashed_record;
    trace->has_ended |= type == &channel_end_record;
    return type == &conversation_record ? note_conversation(lost, trace, value) : 0;
}

static int read_records(struct lost_channels *lost, const struct checker_options *options)
{
    struct record_key after = {.size = 1};
    int rc = 0;
    while (rc == 0) {
        struct bytes key, value;
        rc = lost->ops->seek_value(lost->read, record_key_bytes(&after), true, &key, &value);
        if (rc != 0 || !store_is_record(key)) {
            return rc == ERR_NOT_FOUND ? 0 : rc;
        }
        rc = record_key_copy(key, &after);
        rc = rc == 0 ? note_record(lost, record_key_bytes(&after), value) : rc;
        rc = rc == 0 && options->look != NULL ? options->look(options->context, NULL) : rc;
    }
    return rc;
}

static int read_channels(struct lost_channels *lost)
{
    struct store_channel row = {0};
    int rc = 0;
    while (rc == 0 && (rc = lost->ops->seek_channel(lost->read, row.id, true, &row)) == 0) {
        struct trace *trace = find_trace(lost, channel_life(row.number, row.state.created_index));
        if (trace == NULL) {
            return ERR_NOMEM;
        }
        note_id(trace, row.id);
        trace->has_row = true;
        rc = keep(lost, &row.id);
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

int lost_channels_create(struct store *store, const struct checker_options *options,
                         struct lost_channels **out)
{
    struct lost_channels *lost = calloc(1, sizeof(*lost));
    if (lost == NULL) {
        return ERR_NOMEM;
    }
    lost->ops = store->ops;
    lost->gaps = options->gaps;
    int rc = store->ops->read_begin(store, &lost->read);
    rc = rc == 0 ? read_channels(lost) : rc;
    rc = rc == 0 ? read_records(lost, options) : rc;
    if (rc != 0) {
        lost_channels_destroy(lost);
        return rc;
    }
    *out = lost;
    return 0;
}

void lost_channels_destroy(struct lost_channels *lost)
{
    if (lost == NULL) {
        return;
    }
    if (lost->read != NULL) {
        lost->ops->read_end(lost->read);
    }
    free(lost->traces);
    buf_finish(&lost->memory);
    free(lost);
}

/* ---- the rows ---- */

static bool is_lost(const struct lost_channels *lost, struct record_key prefix)
{
    return store_gaps_have_record(lost->gaps, record_key_bytes(&prefix), true);
}

/* The store's secret keeps it from being guessed. */
static int invent_private_id(struct lost_channels *lost, struct trace *trace)
{
    struct store_meta meta = {0};
    uint8_t seed[sizeof(meta.secret) + sizeof(uint64_t)];
    uint8_t hash[SHA256_DIGEST_LENGTH];
    char digits[2 * PRIVATE_ID_RANDOM_BYTES + 1];
    const int rc = lost->ops->read_meta(lost->read, &meta);
    memcpy(seed, &meta.secret, sizeof(meta.secret));
    store_u64(seed + sizeof(meta.secret), trace->life);
    sha256((struct bytes){seed, sizeof(seed)}, hash);
    (void)hex_write(hash, PRIVATE_ID_RANDOM_BYTES, digits);
    (void)snprintf(trace->id, sizeof(trace->id), PRIVATE_MARK PRIVATE_ID_PREFIX "%s", digits);
    return rc;
}

int lost_channels_identify(struct lost_channels *lost, struct store_channel *channel)
{
    const uint64_t life = channel->number;
    struct trace *trace = find_trace(lost, life);
    if (trace == NULL) {
        return ERR_NOMEM;
    }
    /* Without a conversation it was either a plain public channel, or in a later life. */
    const bool is_described = trace->is_private || (trace->has_conversation && !trace->has_ended);
    const bool may_be_private =
        lost->last_moved_life > life || is_lost(lost, RECORD_PREFIX(conversation_record));
    const bool is_private = is_described ? trace->is_private : may_be_private;
    const bool lacks_public_id = !is_private && trace->id[0] == '\0';
    int rc = 0;
    if (lacks_public_id) {
        (void)snprintf(trace->id, sizeof(trace->id), RECOVERED "-%" PRIu64, life);
    } else if (is_private && trace->id[0] != PRIVATE_MARK[0]) {
        rc = invent_private_id(lost, trace);
    }
    trace->has_row = true;
    channel->id = bytes_of_text(trace->id);
    channel->name = is_private ? bytes_of_text(RECOVERED) : channel->id;
    /* Permissions depend on a public id, so an admin must approve a new one. */
    channel->state.is_trashed = !is_described || lacks_public_id || trace->is_trashed ||
                                is_lost(lost, RECORD_KEY(trashed_record, life));
    if (trace->last_sequence > channel->state.last_sequence) {
        channel->state.last_sequence = trace->last_sequence;
    }
    return rc;
}

int lost_channels_next_tombstone(struct lost_channels *lost, struct store_channel *out)
{
    while (lost->tombstone_place < lost->count) {
        const struct trace *trace = &lost->traces[lost->tombstone_place++];
        const struct record_key key = RECORD_KEY(conversation_record, trace->life);
        struct conversation conversation;
        struct bytes value = {0};
        const int rc = lost->ops->get_value(lost->read, record_key_bytes(&key), &value);
        if (rc != 0 && rc != ERR_NOT_FOUND) {
            return rc;
        }
        (void)RECORD_DECODE(conversation_record, value, &conversation);
        if (trace->has_row && conversation.former_id.size > 0) {
            *out = (struct store_channel){
                .id = conversation.former_id,
                .name = conversation_plain_id(bytes_of_text(trace->id)),
                .state = {.is_deleted = true, .created_index = trace->life},
            };
            return 0;
        }
    }
    return ERR_NOT_FOUND;
}
