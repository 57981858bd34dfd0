/* Reads the store as logical rows. */
#include "store/dump.h"

#include "base/array.h"
#include "base/checksum.h"
#include "store/ids/sorted.h"
#include "store/lmdb_internal.h"

enum {
    RELEASE_BYTES = 4 << 20,
    FAULT_BYTES = 64 << 10, /* what Linux maps around a page that is touched */
    STEP_IDS = 16384,
};

/* The sequences of a channel. */
struct lane {
    uint64_t number;
    uint64_t forgotten; /* client ids up to it are garbage */
    uint64_t trimmed;
    uint64_t last;
};

struct dump {
    struct store_read *read;
    const struct store_dump_visitor *visitor;
    struct store_dump_head *head;
    struct lane *lanes; /* sorted by number */
    size_t lane_count;
    size_t lane_capacity;
    uint64_t key_seed; /* secret, so that nobody can choose keys by their identities */
    uint64_t state_hash;
    uint64_t message_count;
    uint64_t id_balance; /* the ids that messages give, less those that the store has for them */
    struct sorted_ids ids;
    int id_error;
    struct buf *spare; /* NULL: the rows are no spares */
    uintptr_t window;
    size_t mapped_bytes;
};

static int compare_lanes(const void *left, const void *right)
{
    uint64_t a = ((const struct lane *)left)->number;
    uint64_t b = ((const struct lane *)right)->number;
    return (a > b) - (a < b);
}

static const struct lane *find_lane(const struct dump *dump, uint64_t number)
{
    const struct lane wanted = {.number = number};
    return dump->lane_count == 0
               ? NULL
               : bsearch(&wanted, dump->lanes, dump->lane_count, sizeof(wanted), compare_lanes);
}

static int add_lane(struct dump *dump, const struct store_dump_row *row)
{
    struct store_channel channel;
    int rc = row_channel_decode(row->key, row->body, &channel);
    rc = rc == 0 ? ARRAY_RESERVE(&dump->lanes, dump->lane_count, &dump->lane_capacity) : rc;
    if (rc == 0) {
        const struct store_channel_state *state = &channel.state;
        dump->lanes[dump->lane_count++] = (struct lane){
            .number = channel.number,
            .forgotten = state->forgotten_sequence < state->trimmed_sequence
                             ? state->forgotten_sequence
                             : state->trimmed_sequence,
            .trimmed = state->trimmed_sequence,
            .last = state->last_sequence,
        };
    }
    return rc;
}

/* Gives pages back as it goes, so that the process does not appear to grow with its store. */
static int visit(struct dump *dump, const struct store_dump_row *row)
{
    int rc = dump->visitor->row(dump->visitor->context, row);
    const uintptr_t window = (uintptr_t)row->body.data / FAULT_BYTES;
    dump->mapped_bytes += row->body.size + (window != dump->window ? FAULT_BYTES : 0);
    dump->window = window;
    if (dump->mapped_bytes >= RELEASE_BYTES) {
        store_release_pages(dump->read->store);
        dump->mapped_bytes = 0;
    }
    return rc;
}

/* ---- rows by key ---- */

static int take_spare(struct dump *dump, const struct store_dump_row *row)
{
    /* The first log entry creates no channel, and no message has the sequence 0. */
    const struct sorter_record nobody =
        id_record_of(&(struct store_client_id){.channel_number = 1}, ID_BY_SEQUENCE);
    uint8_t head[2 * FIELDS_INTEGER_BYTES_MAX];
    size_t size = fields_put_integer(head, row->kind);
    size += fields_put_integer(head + size, row->key.size);
    buf_reset(dump->spare);
    buf_append(dump->spare, head, size);
    buf_append(dump->spare, row->key.data, row->key.size);
    buf_append(dump->spare, row->body.data, row->body.size);
    const struct store_dump_row spare = {.kind = STORE_DUMP_CLIENT_ID,
                                         .key = {&nobody, sizeof(nobody)},
                                         .body = buf_bytes(dump->spare),
                                         .identity = row->identity,
                                         .channel_number = row->kind};
    return buf_failed(dump->spare) ? ERR_NOMEM : visit(dump, &spare);
}

static int take_row(struct dump *dump, const struct store_dump_row *row, uint64_t hash)
{
    if (dump->spare != NULL) {
        return take_spare(dump, row);
    }
    if (row->kind == STORE_DUMP_SUM) {
        struct store_sum sum;
        int rc = row_sum_decode(row->key, row->body, &sum);
        const struct lane *lane = rc == 0 ? find_lane(dump, sum.channel_number) : NULL;
        return lane != NULL && sum.sequence > lane->trimmed ? visit(dump, row) : rc;
    }
    dump->state_hash += hash;
    int rc = row->kind <= STORE_DUMP_DELETED ? add_lane(dump, row) : 0;
    return rc == 0 ? visit(dump, row) : rc;
}

static int dump_range(struct dump *dump, enum row_database database, enum store_dump_kind kind,
                      struct bytes prefix)
{
    MDB_cursor *cursor;
    int rc = store_read_cursor(dump->read, database, &cursor);
    for (MDB_cursor_op op = prefix.size > 0 ? MDB_SET_RANGE : MDB_FIRST; rc == 0; op = MDB_NEXT) {
        MDB_val key = store_val(prefix), value = {0};
        rc = store_cursor_get(dump->read->store, cursor, &key, &value, op);
        if (rc != 0 || !bytes_has_prefix(store_bytes_of(key), prefix)) {
            return rc == ERR_NOT_FOUND ? 0 : rc;
        }
        struct store_dump_row row = {.kind = kind,
                                     .key = store_bytes_of(key),
                                     .identity =
                                         checksum64_seed(dump->key_seed, key.mv_data, key.mv_size)};
        uint64_t hash;
        rc = row_open(database, row.key, store_bytes_of(value), &row.body, &hash);
        rc = rc == 0 ? take_row(dump, &row, hash) : rc;
    }
    return rc;
}

static int dump_database(struct dump *dump, enum row_database database, enum store_dump_kind kind)
{
    return dump_range(dump, database, kind, bytes_of_text(""));
}

/* ---- messages ---- */

static uint64_t hash_id(const struct store_client_id *id)
{
    const struct sorter_record record = id_record_of(id, ID_BY_SEQUENCE);
    return checksum64(&record, sizeof(record));
}

static int dump_message(struct dump *dump, uint64_t number, uint64_t sequence)
{
    struct store_read *read = dump->read;
    struct store_extent extent;
    MDB_val key = {0}, value = {0};
    /* This verifies the row, and leaves the cursor there. */
    int rc = store_next_extent(read, number, sequence - 1, &extent);
    if (rc == 0) {
        rc = store_cursor_get(read->store, read->cursors[ROW_MESSAGES], &key, &value,
                              MDB_GET_CURRENT);
    }
    if (rc != 0) {
        return rc == ERR_NOT_FOUND ? ERR_CORRUPT : rc;
    }
    const struct store_dump_row row = {
        .kind = STORE_DUMP_MESSAGE,
        .body = {(const uint8_t *)value.mv_data + ROW_CHECKSUM_BYTES,
                 value.mv_size - ROW_CHECKSUM_BYTES},
        .identity = checksum64_seed(number, &sequence, sizeof(sequence)),
        .channel_number = number,
    };
    struct row_message message;
    rc = row_message_decode(row.body, &message);
    if (rc == 0 && message.client_id.size > 0) {
        const struct store_client_id id = id_of_message(&dump->head->meta.secret, &message);
        dump->id_balance += hash_id(&id);
    }
    dump->message_count++;
    return rc == 0 ? visit(dump, &row) : rc;
}

static int dump_messages(struct dump *dump)
{
    if (dump->lane_count > 0) {
        qsort(dump->lanes, dump->lane_count, sizeof(*dump->lanes), compare_lanes);
    }
    int rc = 0;
    for (size_t i = 0; i < dump->lane_count && rc == 0; i++) {
        const struct lane *lane = &dump->lanes[i];
        for (uint64_t after = lane->trimmed; after < lane->last && rc == 0; after++) {
            rc = dump_message(dump, lane->number, after + 1);
        }
    }
    return rc;
}

/* ---- client ids ---- */

static void take_id(void *context, const struct store_client_id *id)
{
    struct dump *dump = context;
    const struct lane *lane = find_lane(dump, id->channel_number);
    if (lane == NULL || id->sequence <= lane->forgotten || dump->id_error != 0) {
        return;
    }
    if (id->sequence > lane->trimmed && !dump->head->has_all_ids) {
        dump->id_balance -= hash_id(id);
        return;
    }
    const struct sorter_record record = id_record_of(id, ID_BY_SEQUENCE);
    dump->id_error = sorted_ids_add(&dump->ids, &record);
}

static int collect_ids(struct dump *dump)
{
    struct store_id_place place = {0};
    int rc = 0;
    for (bool is_done = false; rc == 0 && !is_done;) {
        rc = store_walk_client_ids(dump->read, &place, STEP_IDS, take_id, dump, &is_done);
        store_release_pages(dump->read->store);
        rc = rc == 0 ? dump->id_error : rc;
        rc = rc == 0 ? dump->visitor->look(dump->visitor->context) : rc;
    }
    return rc;
}

static int dump_ids(struct dump *dump)
{
    int rc = collect_ids(dump);
    if (rc == 0 && dump->id_balance != 0) {
        sorted_ids_finish(&dump->ids);
        dump->head->has_all_ids = true;
        rc = collect_ids(dump);
    }
    while (rc == 0) {
        struct sorter_record record;
        rc = sorted_ids_next(&dump->ids, &record);
        if (rc != 0) {
            return rc == ERR_NOT_FOUND ? 0 : rc;
        }
        const struct store_dump_row row = {.kind = STORE_DUMP_CLIENT_ID,
                                           .key = {&record, sizeof(record)},
                                           .identity = checksum64(&record, sizeof(record)),
                                           .channel_number = load_u64_be(record.bytes)};
        rc = visit(dump, &row);
    }
    return rc;
}

int store_dump(struct store_read *read, const char *scratch_dir,
               const struct store_dump_visitor *visitor, struct store_dump_head *out)
{
    struct store_state state;
    int rc = store_state_read(read->store, read->txn, &state);
    if (rc != 0) {
        return rc == ERR_NOT_FOUND ? ERR_CORRUPT : rc;
    }
    struct store_dump_head head = {.meta = state.meta, .state_hash = store_state_hash(&state)};
    struct dump dump = {
        .read = read,
        .visitor = visitor,
        .head = &head,
        .key_seed = checksum64(&head.meta.secret, sizeof(head.meta.secret)),
        .ids.scratch_dir = scratch_dir,
    };
    rc = dump_database(&dump, ROW_CHANNELS, STORE_DUMP_CHANNEL);
    rc = rc == 0 ? dump_database(&dump, ROW_DELETED, STORE_DUMP_DELETED) : rc;
    rc = rc == 0 ? dump_messages(&dump) : rc;
    rc = rc == 0 ? dump_ids(&dump) : rc;
    rc = rc == 0 ? dump_database(&dump, ROW_SUMS, STORE_DUMP_SUM) : rc;
    rc = rc == 0 ? dump_database(&dump, ROW_VALUES, STORE_DUMP_VALUE) : rc;
    rc = rc == 0 ? dump_database(&dump, ROW_RECORDS, STORE_DUMP_RECORD) : rc;
    if (rc == 0 &&
        (dump.state_hash != head.state_hash || dump.message_count != head.meta.message_count)) {
        rc = ERR_CORRUPT;
    }
    sorted_ids_finish(&dump.ids);
    free(dump.lanes);
    store_release_pages(read->store);
    if (rc == 0) {
        *out = head;
    }
    return rc;
}

int store_dump_spares(struct store_read *read, const struct store_dump_head *head,
                      struct bytes tags, const struct store_dump_visitor *visitor)
{
    struct buf spare = {0};
    struct dump dump = {
        .read = read,
        .visitor = visitor,
        .key_seed = checksum64(&head->meta.secret, sizeof(head->meta.secret)),
        .spare = &spare,
    };
    const struct store_dump_row bracket = {
        .kind = STORE_DUMP_BRACKET, .body = tags, .identity = UINT64_MAX};
    int rc = take_spare(&dump, &bracket);
    rc = rc == 0 ? dump_database(&dump, ROW_CHANNELS, STORE_DUMP_CHANNEL) : rc;
    rc = rc == 0 ? dump_database(&dump, ROW_DELETED, STORE_DUMP_DELETED) : rc;
    for (size_t at = 0; rc == 0 && at < tags.size; at += STORE_DUMP_TAG_BYTES) {
        const struct bytes tag = {(const uint8_t *)tags.data + at, STORE_DUMP_TAG_BYTES};
        rc = dump_range(&dump, ROW_RECORDS, STORE_DUMP_RECORD, tag);
    }
    rc = rc == 0 ? take_spare(&dump, &bracket) : rc;
    buf_finish(&spare);
    store_release_pages(read->store);
    return rc;
}
