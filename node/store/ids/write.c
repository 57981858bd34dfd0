/* Adds, merges and sweeps the tables of client ids. */
#include "store/ids/tables.h"

#include "base/errors.h"
#include "store/ids/catalog.h"
#include "store/ids/sort.h"

#include <stdlib.h>
#include <string.h>

enum {
    MERGE_TABLES = 4, /* and the ratio of the sizes in neighboring tiers */
    /* Ids that each merge moves for one that is added. So it ends before its tier has filled again.
     */
    MERGE_SPEED = 2,
    MERGED_IDS_MAX = 8 * ID_BLOCK_IDS_MAX, /* that wait to be written */
    /* What a block counts in a sweep's rows. */
    READ_BLOCK_ROWS = 4,
    CHANGED_BLOCK_ROWS = 16,
};

/* The ids of a block that was taken out of its table. */
struct source {
    struct id_table *table;
    size_t next;
    size_t count;
    struct id_entry entries[ID_BLOCK_IDS_MAX];
};

/* A change of the tables within the writer's transaction. */
struct change {
    struct store_writer *writer;
    MDB_cursor *cursor;
    bool has_changed;
    struct id_catalog catalog;
    struct source sources[MERGE_TABLES];
    struct id_entry merged[MERGED_IDS_MAX];
};

/* ---- the catalog ---- */

static int load_catalog(struct change *change)
{
    MDB_val key = store_val(ID_CATALOG_KEY);
    MDB_val value = {0};
    int rc = store_error_of(mdb_cursor_get(change->cursor, &key, &value, MDB_SET));
    if (rc == ERR_NOT_FOUND) {
        change->catalog = (struct id_catalog){0};
        return 0;
    }
    if (rc == 0 && !store_is_sane(change->writer, &value)) {
        rc = ERR_CORRUPT;
    }
    return rc == 0 ? id_catalog_open(store_bytes_of(value), &change->catalog) : rc;
}

static int save_catalog(struct change *change)
{
    struct bytes old;
    int rc = store_discount_row(change->writer, change->cursor, ROW_RECENT, ID_CATALOG_KEY, &old);
    if (rc != 0 && rc != ERR_NOT_FOUND) {
        return rc;
    }
    uint8_t body[ID_CATALOG_BYTES_MAX];
    id_catalog_prune(&change->catalog);
    size_t size = id_catalog_encode(&change->catalog, body);
    return store_put_row(change->writer, change->cursor, ROW_RECENT, ID_CATALOG_KEY,
                         (struct bytes){body, size}, 0);
}

/* Saves the catalog unless `rc` is an error. */
static int end_change(struct change *change, int rc)
{
    if (rc == 0 && change->has_changed) {
        rc = save_catalog(change);
    }
    mdb_cursor_close(change->cursor);
    free(change);
    return rc;
}

static int begin_change(struct store_writer *writer, struct change **out)
{
    struct change *change = malloc(sizeof(*change));
    if (change == NULL) {
        return ERR_NOMEM;
    }
    change->writer = writer;
    change->has_changed = false;
    int rc = store_writer_cursor(writer, ROW_RECENT, &change->cursor);
    if (rc != 0) {
        free(change);
        return rc;
    }
    rc = load_catalog(change);
    if (rc != 0) {
        (void)end_change(change, rc);
        return rc;
    }
    *out = change;
    return 0;
}

/* ---- blocks ---- */

/* A block at the cursor. Its view ends with the next write. */
struct found_block {
    struct id_block block;
    uint64_t hash;
};

/* Finds the first block that ends at the position or after it, in any table. */
static int seek_block(struct change *change, const struct id_position *position,
                      struct found_block *out)
{
    const struct id_key wanted = id_key_of(position);
    MDB_val key = store_val(id_key_bytes(&wanted));
    MDB_val value = {0};
    struct bytes body;
    int rc = store_error_of(mdb_cursor_get(change->cursor, &key, &value, MDB_SET_RANGE));
    if (rc != 0) {
        return rc;
    }
    if (!store_is_sane(change->writer, &key) || !store_is_sane(change->writer, &value)) {
        return ERR_CORRUPT;
    }
    rc = row_open(ROW_IDS, store_bytes_of(key), store_bytes_of(value), &body, &out->hash);
    return rc == 0 ? id_block_open(store_bytes_of(key), body, &out->block) : rc;
}

/* Moves the ids of the block at the cursor out of the source's table, into the source. */
static int take_block(struct change *change, const struct found_block *found, struct source *source)
{
    const struct id_block *block = &found->block;
    struct id_table *table = source->table;
    if (table == NULL || table->number != block->table || table->count < block->count) {
        return ERR_CORRUPT;
    }
    source->next = 0;
    source->count = block->count;
    for (size_t i = 0; i < block->count; i++) {
        source->entries[i] = id_block_get(block, i);
    }
    const struct id_key key =
        id_key_of(&(struct id_position){table->number, source->entries[source->count - 1]});
    store_account(change->writer, ROW_RECENT, id_key_bytes(&key), NULL, -1, found->hash);
    table->count -= source->count;
    change->catalog.blocks--;
    change->has_changed = true;
    return store_error_of(mdb_cursor_del(change->cursor, 0));
}

/* Writes sorted ids as blocks until at most `keep` are left. Sets `written` to their number. */
static int put_blocks(struct change *change, struct id_table *table, const struct id_entry *entries,
                      size_t count, size_t keep, size_t *written)
{
    size_t block_ids = change->writer->store->id_limits.block_ids;
    int rc = 0;
    for (*written = 0; rc == 0 && count - *written > keep;) {
        const struct id_entry *first = entries + *written;
        size_t left = count - *written;
        size_t taken = id_block_fit(first, left < block_ids ? left : block_ids);
        uint8_t body[ID_BLOCK_BYTES_MAX];
        size_t size = id_block_encode(first, taken, body);
        const struct id_key key = id_key_of(&(struct id_position){table->number, first[taken - 1]});
        rc = store_put_row(change->writer, change->cursor, ROW_RECENT, id_key_bytes(&key),
                           (struct bytes){body, size}, MDB_NOOVERWRITE);
        *written += taken;
        table->count += taken;
        change->catalog.blocks++;
        change->has_changed = true;
    }
    return rc;
}

static int put_all(struct change *change, struct id_table *table, const struct id_entry *entries,
                   size_t count)
{
    size_t written;
    return put_blocks(change, table, entries, count, 0, &written);
}

/* ---- merging ---- */

/* Takes the table's first block if the source is used up and there is one. */
static int refill(struct change *change, struct source *source)
{
    if (source->next < source->count || source->table->count == 0) {
        return 0;
    }
    struct found_block found;
    int rc = seek_block(change, &(struct id_position){.table = source->table->number}, &found);
    rc = rc == 0 ? take_block(change, &found, source) : rc;
    return rc == ERR_NOT_FOUND ? ERR_CORRUPT : rc;
}

/* Returns NULL if all are used up. */
static struct source *least_source(struct source *sources, size_t count)
{
    struct source *least = NULL;
    for (struct source *source = sources; source < sources + count; source++) {
        if (source->next < source->count &&
            (least == NULL ||
             id_entry_is_before(&source->entries[source->next], &least->entries[least->next]))) {
            least = source;
        }
    }
    return least;
}

static int open_sources(struct change *change, uint64_t target, size_t *count)
{
    int rc = 0;
    *count = 0;
    for (size_t i = 0; i < change->catalog.count && rc == 0; i++) {
        struct id_table *table = &change->catalog.tables[i];
        if (table->target != target) {
            continue;
        }
        if (*count == MERGE_TABLES) {
            return ERR_CORRUPT;
        }
        struct source *source = &change->sources[(*count)++];
        source->table = table;
        source->next = source->count = 0;
        rc = refill(change, source);
    }
    return rc;
}

/* Moves the least ids of the target's sources to its end. */
static int step_merge(struct change *change, struct id_table *target, uint64_t ids_max)
{
    size_t source_count;
    size_t waiting = 0;
    int rc = open_sources(change, target->number, &source_count);
    for (uint64_t moved = 0; rc == 0 && moved < ids_max; moved++) {
        struct source *source = least_source(change->sources, source_count);
        if (source == NULL) {
            break;
        }
        change->merged[waiting++] = source->entries[source->next++];
        rc = refill(change, source);
        if (rc == 0 && waiting == MERGED_IDS_MAX) {
            size_t written;
            rc = put_blocks(change, target, change->merged, waiting, ID_BLOCK_IDS_MAX, &written);
            waiting -= written;
            memmove(change->merged, change->merged + written, waiting * sizeof(*change->merged));
        }
    }
    rc = rc == 0 ? put_all(change, target, change->merged, waiting) : rc;
    for (size_t i = 0; i < source_count && rc == 0; i++) {
        struct source *source = &change->sources[i];
        rc = put_all(change, source->table, source->entries + source->next,
                     source->count - source->next);
    }
    return rc;
}

static unsigned tier_of(const struct id_limits *limits, const struct id_table *table)
{
    unsigned tier = 0;
    for (uint64_t size = table->count / limits->tier_ids; size > 0; size /= MERGE_TABLES) {
        tier++;
    }
    return tier;
}

static bool is_idle(const struct id_catalog *catalog, const struct id_table *table)
{
    return table->target == 0 && !id_catalog_is_target(catalog, table->number);
}

/* Begins a merge wherever enough idle tables are in one tier. */
static void begin_merges(struct change *change)
{
    const struct id_limits *limits = &change->writer->store->id_limits;
    struct id_catalog *catalog = &change->catalog;
    for (size_t first = 0; first < catalog->count && catalog->count < limits->tables; first++) {
        struct id_table *chosen[MERGE_TABLES];
        size_t count = 0;
        unsigned tier = tier_of(limits, &catalog->tables[first]);
        for (size_t i = first; i < catalog->count && count < MERGE_TABLES; i++) {
            struct id_table *table = &catalog->tables[i];
            if (tier_of(limits, table) == tier && is_idle(catalog, table)) {
                chosen[count++] = table;
            }
        }
        if (count == MERGE_TABLES) {
            uint64_t target = id_catalog_add(catalog)->number;
            for (size_t i = 0; i < count; i++) {
                chosen[i]->target = target;
            }
        }
    }
}

static int merge(struct change *change, uint64_t added)
{
    struct id_catalog *catalog = &change->catalog;
    uint64_t ids_max = change->writer->store->id_limits.step_ids + MERGE_SPEED * added;
    int rc = 0;
    begin_merges(change);
    for (size_t i = 0; i < catalog->count && rc == 0; i++) {
        if (id_catalog_is_target(catalog, catalog->tables[i].number)) {
            rc = step_merge(change, &catalog->tables[i], ids_max);
        }
    }
    return rc;
}

static int add_table(struct store_writer *writer, const struct id_entry *entries, size_t count,
                     bool merges, bool *is_written)
{
    struct change *change;
    int rc = begin_change(writer, &change);
    if (rc != 0) {
        return rc;
    }
    /* The last slot is for the target of a merge, which frees others. */
    *is_written = change->catalog.count + 1 < writer->store->id_limits.tables;
    if (*is_written) {
        rc = put_all(change, id_catalog_add(&change->catalog), entries, count);
    }
    return end_change(change, rc == 0 && merges ? merge(change, count) : rc);
}

int id_tables_add(struct store_writer *writer, const struct store_batch *batch, bool merges,
                  bool *is_written)
{
    struct id_entry *entries;
    size_t count;
    int rc = id_sort_batch(batch, &entries, &count);
    if (rc != 0) {
        return rc;
    }
    *is_written = true;
    rc = count > 0 ? add_table(writer, entries, count, merges, is_written) : 0;
    free(entries);
    return rc;
}

/* ---- sweeping ---- */

static bool is_forgotten(const struct store_sweep *sweep, const struct id_entry *entry)
{
    return entry->channel_number == sweep->channel_number && entry->sequence <= sweep->ids_to;
}

static bool has_forgotten(const struct store_sweep *sweep, const struct id_block *block)
{
    const struct id_entry first = {.channel_number = sweep->channel_number, .sequence = UINT64_MAX};
    for (size_t i = id_block_search(block, &first); i < block->count; i++) {
        const struct id_entry entry = id_block_get(block, i);
        if (entry.channel_number != sweep->channel_number || is_forgotten(sweep, &entry)) {
            return entry.channel_number == sweep->channel_number;
        }
    }
    return false;
}

static int remove_forgotten(struct change *change, const struct found_block *found)
{
    struct source *source = &change->sources[0];
    source->table = id_catalog_find(&change->catalog, found->block.table);
    int rc = take_block(change, found, source);
    if (rc != 0) {
        return rc;
    }
    size_t kept = 0;
    for (size_t i = 0; i < source->count; i++) {
        if (!is_forgotten(&change->writer->sweep, &source->entries[i])) {
            source->entries[kept++] = source->entries[i];
        }
    }
    return put_all(change, source->table, source->entries, kept);
}

static struct id_position channel_in(uint64_t table, const struct store_sweep *sweep)
{
    return (struct id_position){table,
                                {.channel_number = sweep->channel_number, .sequence = UINT64_MAX}};
}

/* Looks at one block, and sets `rows` to what that counts. */
static int sweep_block(struct change *change, uint64_t *rows)
{
    struct store_sweep *sweep = &change->writer->sweep;
    struct found_block found;
    *rows = READ_BLOCK_ROWS;
    int rc = seek_block(change, &sweep->in_tables, &found);
    if (rc != 0) {
        return rc;
    }
    const struct id_position end = id_block_end(&found.block);
    if (end.entry.channel_number < sweep->channel_number) {
        sweep->in_tables = channel_in(end.table, sweep);
        return 0;
    }
    sweep->in_tables =
        end.entry.channel_number > sweep->channel_number ? channel_in(end.table + 1, sweep) : end;
    if (!has_forgotten(sweep, &found.block)) {
        return 0;
    }
    *rows = CHANGED_BLOCK_ROWS;
    rc = remove_forgotten(change, &found);
    return rc == ERR_NOT_FOUND ? ERR_CORRUPT : rc;
}

int id_tables_sweep(struct store_writer *writer, uint64_t *left)
{
    struct change *change;
    int rc = begin_change(writer, &change);
    if (rc != 0) {
        return rc;
    }
    while (rc == 0 && *left > 0) {
        uint64_t rows;
        rc = sweep_block(change, &rows);
        *left -= rc != 0 ? 0 : rows < *left ? rows : *left;
    }
    bool is_end = rc == ERR_NOT_FOUND;
    rc = end_change(change, is_end ? 0 : rc);
    return rc == ERR_NOT_FOUND ? ERR_CORRUPT : rc == 0 && is_end ? ERR_NOT_FOUND : rc;
}
