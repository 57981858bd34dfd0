/* Rescues channels and their messages. A first pass over the messages measures what is left of each
 * channel, and a second one copies them and fills the gaps. If client ids are lost, a third one
 * derives them. */
#include "store/rescue_internal.h"

#include "base/array.h"
#include "base/errors.h"
#include "store/ids/catalog.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define REBUILT_NAME "salvaged"
#define ERASED_BYTES_MAX (STORE_PAYLOAD_BYTES_MAX + (uint64_t)MESSAGE_FILES_MAX * FILE_BYTES_MAX)

/* What is known of a channel number. */
struct lane {
    uint64_t number;
    char id[STORE_ID_BYTES_MAX + 1]; /* empty: it has no row */
    uint64_t last_sequence;
    uint64_t forgotten_sequence; /* client ids up to it can go */
    uint64_t trimmed_sequence;
    uint64_t trimmed_ids; /* client ids that were found of trimmed messages */
    uint64_t substitutes;
    /* Of the messages that the first pass has found. */
    uint64_t first_found;
    uint64_t last_found;
    uint64_t found_bytes;
    int64_t first_found_ms;
    int64_t last_found_ms;
    /* Of the newest message that is trimmed or written. */
    uint64_t sequence;
    uint64_t total_bytes;
    int64_t timestamp_ms;
    uint64_t end_bytes; /* the channel's total_bytes */
};

/* A channel's row that is beyond repair. Both fields may be wrong. */
struct lost_channel {
    struct bytes id;
    uint64_t number;
};

struct lanes {
    struct rescue *rescue;
    struct lane *items; /* sorted by number */
    size_t count;
    size_t capacity;
    struct lost_channel *lost;
    size_t lost_count;
    size_t lost_capacity;
    bool has_lost_deleted;
    uint64_t run_number; /* the channel of the last message that was written */
    struct buf body;
};

static int compare_lanes(const void *left, const void *right)
{
    uint64_t a = ((const struct lane *)left)->number;
    uint64_t b = ((const struct lane *)right)->number;
    return (a > b) - (a < b);
}

static void sort_lanes(struct lanes *lanes)
{
    if (lanes->count > 0) {
        qsort(lanes->items, lanes->count, sizeof(*lanes->items), compare_lanes);
    }
}

static struct lane *find_lane(const struct lanes *lanes, uint64_t number)
{
    struct lane wanted;
    wanted.number = number;
    return lanes->count == 0
               ? NULL
               : bsearch(&wanted, lanes->items, lanes->count, sizeof(*lanes->items), compare_lanes);
}

/* Returns NULL without memory. The caller sorts the lanes. */
static struct lane *add_lane(struct lanes *lanes, uint64_t number)
{
    if (ARRAY_RESERVE(&lanes->items, lanes->count, &lanes->capacity) != 0) {
        return NULL;
    }
    lanes->items[lanes->count] = (struct lane){.number = number};
    return &lanes->items[lanes->count++];
}

static struct lane *find_or_add_lane(struct lanes *lanes, uint64_t number)
{
    if (find_lane(lanes, number) == NULL && add_lane(lanes, number) != NULL) {
        sort_lanes(lanes);
    }
    return find_lane(lanes, number);
}

/* ---- channels ---- */

static int put_channel(struct rescue *rescue, struct lane *lane,
                       const struct store_channel *channel)
{
    const struct store_channel_state *state = &channel->state;
    memcpy(lane->id, channel->id.data, channel->id.size);
    lane->last_sequence = state->last_sequence;
    const uint64_t gone = store_gone_sequence(state);
    lane->forgotten_sequence = state->forgotten_sequence < gone ? state->forgotten_sequence : gone;
    lane->sequence = lane->trimmed_sequence = gone;
    lane->total_bytes = state->trimmed_bytes - state->kept_bytes;
    lane->timestamp_ms = state->first_timestamp_ms;
    lane->end_bytes = state->total_bytes;
    uint8_t body[ROW_CHANNEL_BODY_BYTES_MAX];
    size_t size = row_channel_encode(channel, body);
    return rescue_put_row(rescue, state->is_deleted ? ROW_DELETED : ROW_CHANNELS, channel->id,
                          (struct bytes){body, size});
}

static int copy_channel(void *context, struct bytes key, struct bytes body)
{
    struct lanes *lanes = context;
    struct store_channel channel;
    int rc = key.size <= STORE_ID_BYTES_MAX ? row_channel_decode(key, body, &channel) : ERR_CORRUPT;
    if (rc != 0) {
        return rc;
    }
    struct lane *lane = add_lane(lanes, channel.number);
    return lane != NULL ? put_channel(lanes->rescue, lane, &channel) : ERR_NOMEM;
}

static int lose_channel(void *context, struct bytes key, struct bytes value)
{
    struct lanes *lanes = context;
    struct bytes_reader reader = bytes_reader_of(value);
    (void)bytes_reader_take(&reader, ROW_CHECKSUM_BYTES);
    int rc = ARRAY_RESERVE(&lanes->lost, lanes->lost_count, &lanes->lost_capacity);
    if (rc == 0) {
        lanes->lost[lanes->lost_count++] = (struct lost_channel){key, fields_take_integer(&reader)};
    }
    return rc;
}

static int lose_deleted(void *context, struct bytes key, struct bytes value)
{
    struct lanes *lanes = context;
    lanes->has_lost_deleted = true;
    key = rescue_shown_id(lanes->rescue, key);
    rescue_report(lanes->rescue,
                  "deleted channel \"%.*s\": left out; a successor would begin at sequence 1",
                  (int)key.size, (const char *)key.data);
    return 0;
}

/* Without its row, only this tells which of a channel's messages were purged. */
static int note_garbage(void *context, struct bytes key, struct bytes body)
{
    struct bytes_reader reader = bytes_reader_of(key);
    struct row_garbage garbage;
    int rc = row_garbage_decode(body, &garbage);
    struct lane *lane = find_or_add_lane(context, fields_take_integer(&reader));
    if (rc == 0 && lane != NULL && lane->id[0] == '\0') {
        lane->sequence = garbage.messages_to;
    }
    return lane == NULL ? ERR_NOMEM : rc;
}

static bool is_orphan(const struct lane *lane)
{
    return lane != NULL && lane->id[0] == '\0' && lane->first_found != 0;
}

/* Finds the messages of a lost row: by its number, or because there is no other choice. */
static struct lane *find_orphan(const struct lanes *lanes, const struct lost_channel *lost)
{
    struct lane *found = find_lane(lanes, lost->number);
    if (is_orphan(found)) {
        return found;
    }
    size_t orphans = 0;
    for (size_t i = 0; i < lanes->count; i++) {
        if (is_orphan(&lanes->items[i])) {
            found = &lanes->items[i];
            orphans++;
        }
    }
    return orphans == 1 && lanes->lost_count == 1 && !lanes->has_lost_deleted ? found : NULL;
}

static bool is_free_id(const struct lanes *lanes, struct bytes id)
{
    bool is_free = id.size > 0 && id.size <= STORE_ID_BYTES_MAX && !memchr(id.data, 0, id.size);
    for (size_t i = 0; is_free && i < lanes->count; i++) {
        is_free = !bytes_equal(id, bytes_of_text(lanes->items[i].id));
    }
    return is_free;
}

static struct store_channel measured_channel(const struct lane *lane)
{
    return (struct store_channel){
        .number = lane->number,
        .name = bytes_of_text(REBUILT_NAME),
        .state = {.last_sequence = lane->last_found,
                  .last_timestamp_ms = lane->last_found_ms,
                  .trimmed_sequence = lane->first_found - 1,
                  .first_timestamp_ms = lane->first_found_ms,
                  .total_bytes = lane->found_bytes},
    };
}

static int rebuild_channel(struct lanes *lanes, const struct lost_channel *lost)
{
    struct lane *lane = is_free_id(lanes, lost->id) ? find_orphan(lanes, lost) : NULL;
    const struct bytes id = rescue_shown_id(lanes->rescue, lost->id);
    rescue_report(lanes->rescue, "channel \"%.*s\": %s", (int)id.size, (const char *)id.data,
                  lane == NULL ? "left out"
                               : "rebuilt from its messages, without its name and retention; check "
                                 "its id, on which permissions depend");
    if (lane == NULL) {
        return 0;
    }
    struct store_channel channel = measured_channel(lane);
    channel.id = lost->id;
    return put_channel(lanes->rescue, lane, &channel);
}

static int identify_orphan(struct lanes *lanes, struct lane *lane)
{
    const struct store_rescue *options = lanes->rescue->options;
    struct store_channel channel = measured_channel(lane);
    const int rc = options->identify_channel(options->context, &channel);
    if (rc != 0 || !is_free_id(lanes, channel.id)) {
        return rc;
    }
    const struct bytes id = rescue_shown_id(lanes->rescue, channel.id);
    rescue_report(lanes->rescue,
                  "channel \"%.*s\": rebuilt from its messages %" PRIu64 " to %" PRIu64
                  ", without its name and retention, and perhaps under a new id%s",
                  (int)id.size, (const char *)id.data, lane->first_found, lane->last_found,
                  channel.state.is_trashed ? "; it is in the trash: check who may read it" : "");
    return put_channel(lanes->rescue, lane, &channel);
}

/* A deleted channel gets a past log index that no other has as its number. */
static int add_lost_channels(struct lanes *lanes)
{
    const struct store_rescue *options = lanes->rescue->options;
    uint64_t number = lanes->rescue->writer.state.meta.applied_index;
    struct store_channel deleted;
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < lanes->count; i++) {
        rc = is_orphan(&lanes->items[i]) ? identify_orphan(lanes, &lanes->items[i]) : 0;
    }
    while (rc == 0 && (rc = options->next_deleted(options->context, &deleted)) == 0) {
        if (is_free_id(lanes, deleted.id)) {
            while (find_lane(lanes, number) != NULL) {
                number--;
            }
            deleted.number = number;
            struct lane *lane = find_or_add_lane(lanes, number);
            rc = lane != NULL ? put_channel(lanes->rescue, lane, &deleted) : ERR_NOMEM;
        }
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

/* ---- messages ---- */

static int measure_message(void *context, struct bytes key, struct bytes body)
{
    struct row_message row;
    int rc = row_message_decode(body, &row);
    if (rc != 0) {
        return rc;
    }
    struct lane *lane = find_or_add_lane(context, row.channel_number);
    if (lane == NULL) {
        return ERR_NOMEM;
    }
    if (row.sequence > lane->sequence && row.sequence > lane->last_found) {
        if (lane->first_found == 0) {
            lane->first_found = row.sequence;
            lane->first_found_ms = row.timestamp_ms;
        }
        lane->last_found = row.sequence;
        lane->last_found_ms = row.timestamp_ms;
        lane->found_bytes += row_message_stored_bytes(&row);
    }
    return 0;
}

/* Writes the channel's next message, which is accounted for in `lane` already. */
static int put_message(struct lanes *lanes, const struct lane *lane, struct bytes body)
{
    struct rescue *rescue = lanes->rescue;
    uint64_t position = ++rescue->writer.state.last_position;
    struct row_key key = row_number_key(position);
    int rc = rescue_put_row(rescue, ROW_MESSAGES, row_key_bytes(&key), body);
    if (rc == 0 && lanes->run_number != lane->number) {
        lanes->run_number = lane->number;
        key = row_run_key(&(struct row_run){lane->number, lane->sequence, position});
        rc = rescue_put_item(rescue, ROW_RUNS, &key);
    }
    if (rc == 0 && lane->sequence % STORE_SUM_MESSAGES == 0) {
        const struct store_sum sum = {lane->number, lane->sequence, lane->total_bytes,
                                      lane->timestamp_ms};
        uint8_t sum_body[ROW_SUM_BODY_BYTES_MAX];
        size_t size = row_sum_encode(&sum, sum_body);
        key = row_sum_key(lane->number, lane->sequence);
        rc = rescue_put_row(rescue, ROW_SUMS, row_key_bytes(&key), (struct bytes){sum_body, size});
    }
    return rc;
}

/* The substitute takes the bytes that the channel's total has beyond its messages, so that
 * retention still adds up. */
static int put_substitute(struct lanes *lanes, struct lane *lane)
{
    const struct bytes none = {0};
    struct message *message =
        message_create(++lane->sequence, lane->timestamp_ms, none, none, none);
    if (message == NULL) {
        return ERR_NOMEM;
    }
    uint64_t known = lane->total_bytes + lane->found_bytes;
    uint64_t missing = lane->end_bytes > known ? lane->end_bytes - known : 0;
    lane->substitutes++;
    message->is_deleted = true;
    message->erased_bytes = (uint32_t)(missing < ERASED_BYTES_MAX ? missing : ERASED_BYTES_MAX);
    lane->total_bytes += message->erased_bytes;
    buf_reset(&lanes->body);
    uint8_t *body = buf_extend(&lanes->body, row_message_body_size(lane->number, message));
    if (body != NULL) {
        row_message_encode(lane->number, message, body);
    }
    message_unref(message);
    return body != NULL ? put_message(lanes, lane, buf_bytes(&lanes->body)) : ERR_NOMEM;
}

static int fill_gap(struct lanes *lanes, struct lane *lane, uint64_t last)
{
    if (lane->sequence >= last) {
        return 0;
    }
    const struct store_rescue *options = lanes->rescue->options;
    const struct bytes id = rescue_shown_id(lanes->rescue, bytes_of_text(lane->id));
    if (options->report_messages != NULL) {
        options->report_messages(options->context, id, lane->sequence + 1, last);
    }
    int rc = 0;
    while (rc == 0 && lane->sequence < last) {
        rc = put_substitute(lanes, lane);
        if (options->report_messages == NULL) {
            rescue_report(lanes->rescue,
                          "message %" PRIu64
                          " of channel \"%.*s\": left out; it appears as deleted",
                          lane->sequence, (int)id.size, (const char *)id.data);
        }
    }
    return rc;
}

static bool open_message(struct bytes key, struct bytes value, struct bytes *body,
                         struct row_message *row)
{
    uint64_t hash;
    return row_open(ROW_MESSAGES, key, value, body, &hash) == 0 &&
           row_message_decode(*body, row) == 0;
}

static int copy_message(void *context, struct bytes key, struct bytes value)
{
    struct lanes *lanes = context;
    struct row_message row;
    struct bytes body;
    if (!open_message(key, value, &body, &row)) {
        return 0;
    }
    struct lane *lane = find_lane(lanes, row.channel_number);
    if (lane == NULL || row.sequence <= lane->sequence || row.sequence > lane->last_sequence) {
        return 0;
    }
    const struct store_rescue *options = lanes->rescue->options;
    int rc = row.sequence % STORE_SUM_MESSAGES == 0 ? options->look(options->context) : 0;
    rc = rc == 0 ? fill_gap(lanes, lane, row.sequence - 1) : rc;
    uint64_t bytes = row_message_stored_bytes(&row);
    lane->sequence = row.sequence;
    lane->timestamp_ms = row.timestamp_ms;
    lane->total_bytes += bytes;
    lane->found_bytes -= bytes;
    return rc == 0 ? put_message(lanes, lane, body) : rc;
}

static int finish_lane(struct lanes *lanes, struct lane *lane)
{
    if (is_orphan(lane)) {
        rescue_report(lanes->rescue,
                      "messages %" PRIu64 " to %" PRIu64 " of a lost channel: left out",
                      lane->first_found, lane->last_found);
    }
    return fill_gap(lanes, lane, lane->last_sequence);
}

/* ---- client ids ---- */

static int put_client_id(struct lanes *lanes, const struct store_client_id *id)
{
    struct lane *lane = find_lane(lanes, id->channel_number);
    if (lane == NULL || id->sequence <= lane->forgotten_sequence ||
        id->sequence > lane->last_sequence) {
        return 0;
    }
    const struct row_key item = row_id_key(id);
    const struct store_totals *written = &lanes->rescue->writer.state.totals[ROW_IDS];
    const uint64_t before = written->rows;
    int rc = rescue_put_item(lanes->rescue, ROW_IDS, &item);
    lane->trimmed_ids += id->sequence <= lane->trimmed_sequence && written->rows > before;
    return rc;
}

/* The ids of tables go to `ids` too, which needs no catalog and no order among the blocks. */
static int copy_block(struct lanes *lanes, const struct id_block *block)
{
    const struct store_rescue *options = lanes->rescue->options;
    int rc = options->look(options->context);
    for (size_t i = 0; i < block->count && rc == 0; i++) {
        const struct id_entry entry = id_block_get(block, i);
        const struct store_client_id id = id_entry_client_id(&entry);
        rc = put_client_id(lanes, &id);
    }
    return rc;
}

static int copy_client_id(void *context, struct bytes key, struct bytes body)
{
    if (bytes_equal(key, ID_CATALOG_KEY)) {
        return 0;
    }
    struct id_block block;
    int rc = id_block_open(key, body, &block);
    if (rc != ERR_NOT_FOUND) {
        return rc == 0 ? copy_block(context, &block) : rc;
    }
    struct store_client_id id;
    rc = row_id_decode(key, &id);
    return rc == 0 ? put_client_id(context, &id) : rc;
}

static int derive_client_id(void *context, struct bytes key, struct bytes value)
{
    struct lanes *lanes = context;
    struct row_message row;
    struct bytes body;
    if (!open_message(key, value, &body, &row)) {
        return 0;
    }
    const struct store_rescue *options = lanes->rescue->options;
    int rc = row.sequence % STORE_SUM_MESSAGES == 0 ? options->look(options->context) : 0;
    if (rc != 0 || row.client_id.size == 0) {
        return rc;
    }
    struct store_client_id id = {.channel_number = row.channel_number, .sequence = row.sequence};
    client_id_digest(&lanes->rescue->writer.state.meta.secret, row.client_id,
                     row.is_id_of_author ? row.author_id : (struct bytes){0}, &id.digest);
    return put_client_id(lanes, &id);
}

/* Nothing says whether a message that is gone had an id, so the report gives an upper limit. */
static int derive_client_ids(struct lanes *lanes)
{
    int rc = store_scan_rows(&lanes->rescue->scan, ROW_MESSAGES, derive_client_id, lanes);
    for (size_t i = 0; rc == 0 && i < lanes->count; i++) {
        const struct lane *lane = &lanes->items[i];
        const struct bytes id = rescue_shown_id(lanes->rescue, bytes_of_text(lane->id));
        uint64_t gone = lane->trimmed_sequence - lane->forgotten_sequence + lane->substitutes;
        if (gone > lane->trimmed_ids) {
            rescue_report(lanes->rescue,
                          "client message ids of channel \"%.*s\": up to %" PRIu64
                          " cannot be rebuilt, because their messages are purged or damaged; a "
                          "retry or a repeated import would store those again",
                          (int)id.size, (const char *)id.data, gone - lane->trimmed_ids);
        }
    }
    return rc;
}

/* ---- all passes ---- */

static int rescue_lanes(struct rescue *rescue, struct lanes *lanes)
{
    int rc = rescue_read(rescue, ROW_CHANNELS, copy_channel, lose_channel, lanes);
    rc = rc == 0 ? rescue_read(rescue, ROW_DELETED, copy_channel, lose_deleted, lanes) : rc;
    sort_lanes(lanes);
    rc = rc == 0 ? rescue_read(rescue, ROW_GARBAGE, note_garbage, NULL, lanes) : rc;
    rc = rc == 0 ? rescue_read(rescue, ROW_MESSAGES, measure_message, NULL, lanes) : rc;
    for (size_t i = 0; rc == 0 && i < lanes->lost_count; i++) {
        rc = rebuild_channel(lanes, &lanes->lost[i]);
    }
    rc = rc == 0 && rescue->options->identify_channel != NULL ? add_lost_channels(lanes) : rc;
    rc = rc == 0 ? store_scan_rows(&rescue->scan, ROW_MESSAGES, copy_message, lanes) : rc;
    for (size_t i = 0; rc == 0 && i < lanes->count; i++) {
        rc = finish_lane(lanes, &lanes->items[i]);
    }
    rc = rc == 0 ? rescue_read(rescue, ROW_IDS, copy_client_id, NULL, lanes) : rc;
    rc = rc == 0 ? rescue_read(rescue, ROW_RECENT, copy_client_id, NULL, lanes) : rc;
    rc = rc == 0 && rescue->has_lost_ids ? derive_client_ids(lanes) : rc;
    rc = rc == 0 ? rescue_read(rescue, ROW_RUNS, NULL, NULL, NULL) : rc;
    return rc == 0 ? rescue_read(rescue, ROW_SUMS, NULL, NULL, NULL) : rc;
}

int rescue_channels(struct rescue *rescue)
{
    struct lanes lanes = {.rescue = rescue};
    int rc = rescue_lanes(rescue, &lanes);
    free(lanes.items);
    free(lanes.lost);
    buf_finish(&lanes.body);
    return rc;
}
