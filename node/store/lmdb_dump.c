/* Reads the store as logical rows. */
#include "store/lmdb_changes.h"

#include "base/array.h"
#include "base/check.h"
#include "base/checksum.h"
#include "store/ids/sorted.h"

enum {
    RELEASE_BYTES = 64 << 20, /* the node's readers then have to map their pages again too */
    FAULT_BYTES = 64 << 10,   /* what Linux maps around a page that is touched */
    STEP_IDS = 16384,
    RESERVED_BYTES = 1 << 20, /* at a time, for sorting; the sorter holds as much in memory */
};

static_assert(STORE_DUMP_PLACE_BYTES_MAX == 2 + ROW_KEY_BYTES_MAX, "a part, a section and a key");

struct store_dump {
    struct store_read *read;
    const struct store_dump_options *options;
    struct store_dump_head head;
    struct store_dump_mark mark;
    uint64_t key_seed; /* secret, so that nobody can choose keys by their identities */
    /* Its id_balance is the ids that messages give, less those that the store has for them. */
    struct store_dump_tally tally;
    struct place place;
    struct sorted_ids ids;
    uint64_t sorted_count;
    struct sorter_record next_id;
    bool has_sorted_ids;
    int id_error; /* once they are sorted, ERR_NOT_FOUND: there is no next one */
    unsigned spare_section;
    struct buf spare;
    uintptr_t window;
    size_t mapped_bytes;
};

typedef int (*row_fn)(struct store_dump *dump, struct store_dump_row *row);

/* Gives pages back as it goes, so that the process does not appear to grow with its store. */
static void count_mapped(struct store_dump *dump, size_t bytes)
{
    dump->mapped_bytes += bytes;
    if (dump->mapped_bytes >= RELEASE_BYTES) {
        store_release_pages(dump->read->store);
        dump->mapped_bytes = 0;
    }
}

static int visit(struct store_dump *dump, const struct store_dump_row *row)
{
    const int rc = dump->options->row(dump->options->context, row);
    if (rc == 0) {
        store_dump_tally_add(&dump->tally, &row->tally);
    }
    const uintptr_t window = (uintptr_t)row->body.data / FAULT_BYTES;
    count_mapped(dump, row->body.size + (window != dump->window ? FAULT_BYTES : 0));
    dump->window = window;
    return rc;
}

/* ---- rows by key ---- */

/* Passes the rows that have `prefix` to `take`, from the key `from` on. */
static int read_rows(struct store_dump *dump, enum store_dump_kind kind, struct bytes prefix,
                     struct bytes from, row_fn take)
{
    static const enum row_database databases[] = {[STORE_DUMP_CHANNEL] = ROW_CHANNELS,
                                                  [STORE_DUMP_DELETED] = ROW_DELETED,
                                                  [STORE_DUMP_SUM] = ROW_SUMS,
                                                  [STORE_DUMP_VALUE] = ROW_VALUES,
                                                  [STORE_DUMP_RECORD] = ROW_RECORDS};
    MDB_cursor *cursor;
    from = from.size > 0 ? from : prefix;
    int rc = store_read_cursor(dump->read, databases[kind], &cursor);
    for (MDB_cursor_op op = from.size > 0 ? MDB_SET_RANGE : MDB_FIRST; rc == 0; op = MDB_NEXT) {
        MDB_val key = store_val(from), value = {0};
        rc = store_cursor_get(dump->read->store, cursor, &key, &value, op);
        if (rc != 0 || !bytes_has_prefix(store_bytes_of(key), prefix)) {
            return rc == ERR_NOT_FOUND ? 0 : rc;
        }
        struct store_dump_row row = {.kind = kind,
                                     .key = store_bytes_of(key),
                                     .identity =
                                         checksum64_seed(dump->key_seed, key.mv_data, key.mv_size)};
        rc = key.mv_size <= ROW_KEY_BYTES_MAX
                 ? row_open(databases[kind], row.key, store_bytes_of(value), &row.body,
                            &row.tally.state_hash)
                 : ERR_CORRUPT;
        rc = rc == 0 ? take(dump, &row) : rc;
    }
    return rc;
}

static int read_database(struct store_dump *dump, enum store_dump_kind kind, struct bytes from,
                         row_fn take)
{
    return read_rows(dump, kind, bytes_of_text(""), from, take);
}

static int take_row(struct store_dump *dump, struct store_dump_row *row)
{
    row->place = place_of_row(&dump->place, row->kind, row->key);
    return visit(dump, row);
}

/* ---- lanes ---- */

static int compare_lanes(const void *left, const void *right)
{
    const uint64_t a = ((const struct store_lane *)left)->number;
    const uint64_t b = ((const struct store_lane *)right)->number;
    return (a > b) - (a < b);
}

static const struct store_lane *find_lane(const struct store_dump *dump, uint64_t number)
{
    const struct store_dump_mark *mark = &dump->mark;
    const struct store_lane wanted = {.number = number};
    return mark->lane_count == 0
               ? NULL
               : bsearch(&wanted, mark->lanes, mark->lane_count, sizeof(wanted), compare_lanes);
}

static int take_lane(struct store_dump *dump, struct store_dump_row *row)
{
    struct store_dump_mark *mark = &dump->mark;
    struct store_channel channel;
    int rc = row_channel_decode(row->key, row->body, &channel);
    rc = rc == 0 ? ARRAY_RESERVE(&mark->lanes, mark->lane_count, &mark->lane_capacity) : rc;
    if (rc == 0) {
        const struct store_channel_state *state = &channel.state;
        const uint64_t gone = store_gone_sequence(state);
        mark->lanes[mark->lane_count++] = (struct store_lane){
            .number = channel.number,
            .forgotten = state->forgotten_sequence < gone ? state->forgotten_sequence : gone,
            .trimmed = gone,
            .last = state->last_sequence,
        };
    }
    return rc;
}

static int read_lanes(struct store_dump *dump)
{
    int rc = read_database(dump, STORE_DUMP_CHANNEL, bytes_of_text(""), take_lane);
    rc = rc == 0 ? read_database(dump, STORE_DUMP_DELETED, bytes_of_text(""), take_lane) : rc;
    if (dump->mark.lane_count > 0) {
        qsort(dump->mark.lanes, dump->mark.lane_count, sizeof(struct store_lane), compare_lanes);
    }
    return rc;
}

/* ---- messages and sums ---- */

static uint64_t hash_id(const struct store_client_id *id)
{
    const struct sorter_record record = id_record_of(id, ID_BY_SEQUENCE);
    return checksum64(&record, sizeof(record));
}

static int dump_message(struct store_dump *dump, uint64_t number, uint64_t sequence)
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
    struct store_dump_row row = {
        .kind = STORE_DUMP_MESSAGE,
        .body = {(const uint8_t *)value.mv_data + ROW_CHECKSUM_BYTES,
                 value.mv_size - ROW_CHECKSUM_BYTES},
        .place = place_of_sequence(&dump->place, STORE_DUMP_MESSAGE, number, sequence),
        .tally.message_count = 1,
        .identity = checksum64_seed(number, &sequence, sizeof(sequence)),
        .channel_number = number,
    };
    struct row_message message;
    rc = row_message_decode(row.body, &message);
    if (rc == 0 && message.client_id.size > 0) {
        const struct store_client_id id = id_of_message(&dump->head.meta.secret, &message);
        row.tally.id_balance = hash_id(&id);
    }
    return rc == 0 ? visit(dump, &row) : rc;
}

static int dump_messages(struct store_dump *dump, struct bytes from)
{
    struct bytes_reader reader = bytes_reader_of(from);
    const uint64_t number = fields_take_integer(&reader);
    const uint64_t sequence = fields_take_integer(&reader);
    const struct store_lane *first = find_lane(dump, number);
    int rc = 0;
    for (size_t i = first != NULL ? (size_t)(first - dump->mark.lanes) : 0;
         i < dump->mark.lane_count && rc == 0; i++) {
        const struct store_lane *lane = &dump->mark.lanes[i];
        uint64_t after = lane == first && sequence > lane->trimmed ? sequence - 1 : lane->trimmed;
        while (lane->number >= number && after < lane->last && rc == 0) {
            rc = dump_message(dump, lane->number, ++after);
        }
    }
    return rc;
}

static int take_sum(struct store_dump *dump, struct store_dump_row *row)
{
    struct store_sum sum;
    const int rc = row_sum_decode(row->key, row->body, &sum);
    const struct store_lane *lane = rc == 0 ? find_lane(dump, sum.channel_number) : NULL;
    row->tally.state_hash = 0;
    return lane != NULL && sum.sequence > lane->trimmed ? take_row(dump, row) : rc;
}

/* ---- client ids ---- */

static void take_id(void *context, const struct store_client_id *id)
{
    struct store_dump *dump = context;
    const struct store_lane *lane = find_lane(dump, id->channel_number);
    if (lane == NULL || id->sequence <= lane->forgotten || dump->id_error != 0) {
        return;
    }
    if (id->sequence > lane->trimmed && !dump->head.has_all_ids) {
        dump->tally.id_balance -= hash_id(id);
        return;
    }
    const struct sorter_record record = id_record_of(id, ID_BY_SEQUENCE);
    if (++dump->sorted_count % (RESERVED_BYTES / sizeof(record)) == 0) {
        dump->id_error = dump->options->reserve(dump->options->context, RESERVED_BYTES);
    }
    dump->id_error = dump->id_error == 0 ? sorted_ids_add(&dump->ids, &record) : dump->id_error;
}

static int collect_ids(struct store_dump *dump, bool takes_all)
{
    struct store_id_place place = {0};
    int rc = 0;
    dump->head.has_all_ids = takes_all;
    for (bool is_done = false; rc == 0 && !is_done;) {
        rc = store_walk_client_ids(dump->read, &place, STEP_IDS, take_id, dump, &is_done);
        count_mapped(dump, STEP_IDS * sizeof(struct sorter_record));
        rc = rc == 0 ? dump->id_error : rc;
        rc = rc == 0 ? dump->options->look(dump->options->context) : rc;
    }
    return rc;
}

/* The store has them by digest, so even a few take a walk over all. */
static int sort_ids(struct store_dump *dump)
{
    int rc = collect_ids(dump, false);
    if (rc == 0 && dump->tally.id_balance != 0) {
        sorted_ids_finish(&dump->ids);
        rc = collect_ids(dump, true);
    }
    dump->has_sorted_ids = true;
    dump->id_error = rc == 0 ? sorted_ids_next(&dump->ids, &dump->next_id) : rc;
    return rc;
}

static int dump_ids(struct store_dump *dump, struct bytes from)
{
    int rc = dump->has_sorted_ids ? 0 : sort_ids(dump);
    while (rc == 0 && dump->id_error == 0) {
        const struct sorter_record *record = &dump->next_id;
        struct store_dump_row row = {.kind = STORE_DUMP_CLIENT_ID,
                                     .key = {record, sizeof(*record)},
                                     .identity = checksum64(record, sizeof(*record)),
                                     .channel_number = load_u64_be(record->bytes)};
        rc = bytes_compare(row.key, from) >= 0 ? take_row(dump, &row) : 0;
        dump->id_error = rc == 0 ? sorted_ids_next(&dump->ids, &dump->next_id) : 0;
    }
    return rc != 0 || dump->id_error == ERR_NOT_FOUND ? rc : dump->id_error;
}

/* ---- spares ---- */

static int take_spare(struct store_dump *dump, struct store_dump_row *row)
{
    /* The first log entry creates no channel, and no message has the sequence 0. */
    const struct sorter_record nobody =
        id_record_of(&(struct store_client_id){.channel_number = 1}, ID_BY_SEQUENCE);
    uint8_t head[2 * FIELDS_INTEGER_BYTES_MAX];
    size_t size = fields_put_integer(head, row->kind);
    size += fields_put_integer(head + size, row->key.size);
    buf_reset(&dump->spare);
    buf_append(&dump->spare, head, size);
    buf_append(&dump->spare, row->key.data, row->key.size);
    buf_append(&dump->spare, row->body.data, row->body.size);
    const struct store_dump_row spare = {
        .kind = STORE_DUMP_CLIENT_ID,
        .key = {&nobody, sizeof(nobody)},
        .body = buf_bytes(&dump->spare),
        .place = place_of_spare(&dump->place, dump->spare_section, row->key),
        .identity = row->identity,
        .channel_number = row->kind};
    return buf_failed(&dump->spare) ? ERR_NOMEM : visit(dump, &spare);
}

static int dump_spare_section(struct store_dump *dump, unsigned section, struct bytes from)
{
    const struct store_dump_options *options = dump->options;
    struct store_dump_row bracket = {.kind = STORE_DUMP_BRACKET,
                                     .key = bytes_of_text(""),
                                     .body = options->spare_tags,
                                     .identity = UINT64_MAX};
    dump->spare_section = section;
    switch (section) {
    case SPARE_OPENING:
    case SPARE_CLOSING:
        return take_spare(dump, &bracket);
    case SPARE_CHANNELS:
        return read_database(dump, STORE_DUMP_CHANNEL, from, take_spare);
    case SPARE_DELETED:
        return read_database(dump, STORE_DUMP_DELETED, from, take_spare);
    default:
        section -= SPARE_FIRST_TAG;
        return section < store_dump_tag_count(options)
                   ? read_rows(dump, STORE_DUMP_RECORD, store_dump_tag(options, section), from,
                               take_spare)
                   : 0;
    }
}

static struct bytes after_first_byte(struct bytes bytes)
{
    return bytes.size > 0 ? (struct bytes){(const uint8_t *)bytes.data + 1, bytes.size - 1} : bytes;
}

static int dump_spares(struct store_dump *dump, struct bytes from)
{
    unsigned section = from.size > 0 ? *(const uint8_t *)from.data : SPARE_OPENING;
    int rc = dump_spare_section(dump, section, after_first_byte(from));
    while (rc == 0 && section < SPARE_CLOSING) {
        rc = dump_spare_section(dump, ++section, bytes_of_text(""));
    }
    return rc;
}

/* ---- the dump ---- */

int store_dump_begin(struct store_read *read, const struct store_dump_options *options,
                     const struct store_dump_mark *before, struct store_dump **out)
{
    CHECK(store_dump_tag_count(options) <= SPARE_CLOSING - SPARE_FIRST_TAG);
    struct store_state state;
    int rc = store_state_read(read->store, read->txn, &state);
    if (rc != 0) {
        return rc == ERR_NOT_FOUND ? ERR_CORRUPT : rc;
    }
    struct store_dump *dump = malloc(sizeof(*dump));
    if (dump == NULL) {
        return ERR_NOMEM;
    }
    *dump = (struct store_dump){
        .read = read,
        .options = options,
        .head = {state.meta, store_state_hash(&state), before->has_all_ids},
        .key_seed = checksum64(&state.meta.secret, sizeof(state.meta.secret)),
        .ids.scratch_dir = options->scratch_dir,
    };
    rc = read_lanes(dump);
    rc = rc == 0 ? store_changes_take(read, options, before, &dump->mark) : rc;
    if (rc != 0) {
        store_dump_destroy(dump);
        return rc;
    }
    *out = dump;
    return 0;
}

int store_dump_from(struct store_dump *dump, struct bytes place)
{
    const uint8_t part = *(const uint8_t *)place.data;
    const struct bytes from = after_first_byte(place);
    switch (part) {
    case STORE_DUMP_MESSAGE:
        return dump_messages(dump, from);
    case STORE_DUMP_CLIENT_ID:
        return dump_ids(dump, from);
    case STORE_DUMP_SPARES:
        return dump_spares(dump, from);
    default:
        return read_database(dump, part, from, part == STORE_DUMP_SUM ? take_sum : take_row);
    }
}

void store_dump_skip(struct store_dump *dump, const struct store_dump_tally *tally)
{
    store_dump_tally_add(&dump->tally, tally);
}

int store_dump_complete(struct store_dump *dump, struct store_dump_head *head,
                        struct store_dump_mark *mark)
{
    if (dump->tally.state_hash != dump->head.state_hash ||
        dump->tally.message_count != dump->head.meta.message_count) {
        return ERR_CORRUPT;
    }
    *head = dump->head;
    *mark = dump->mark;
    mark->has_all_ids = head->has_all_ids;
    dump->mark = (struct store_dump_mark){0};
    return 0;
}

void store_dump_destroy(struct store_dump *dump)
{
    if (dump != NULL) {
        store_release_pages(dump->read->store);
        sorted_ids_finish(&dump->ids);
        store_dump_mark_finish(&dump->mark);
        buf_finish(&dump->spare);
        free(dump);
    }
}
