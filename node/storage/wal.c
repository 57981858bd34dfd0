/* The public functions of the log: staging, commit, reading, compaction, reset. */
#include "storage/wal_internal.h"

#include "base/check.h"
#include "base/clock.h"
#include "base/errors.h"
#include "base/prefetch.h"

#include <stdlib.h>
#include <string.h>

#define SEGMENT_BYTES_DEFAULT (4u << 20)
#define CACHE_BYTES_DEFAULT (8u << 20)
/* Capacity above which working buffers are freed after a large frame. */
#define BUFFER_BYTES_KEPT (8u << 20)

/* ---- open and close ---- */

static struct wal *wal_create(const struct wal_options *options)
{
    struct wal *wal = calloc(1, sizeof(*wal));
    if (wal == NULL) {
        return NULL;
    }
    wal->dir = strdup(options->dir);
    if (wal->dir == NULL) {
        free(wal);
        return NULL;
    }
    uint32_t size = options->segment_bytes == 0 ? SEGMENT_BYTES_DEFAULT : options->segment_bytes;
    size = size < WAL_SEGMENT_BYTES_MIN ? WAL_SEGMENT_BYTES_MIN : size;
    size = size > WAL_SEGMENT_BYTES_MAX ? WAL_SEGMENT_BYTES_MAX : size;
    wal->fs = options->fs;
    wal->segment_bytes = size - size % SECTOR_BYTES;
    wal->cache_bytes = options->cache_bytes == 0 ? CACHE_BYTES_DEFAULT : options->cache_bytes;
    wal->chain = (struct wal_chain){
        .next_sequence = 1,
        .replaced_low = UINT64_MAX,
        .low_since = 1,
    };
    wal->index.cached_first = 1;
    buf_init(&wal->staged, WAL_BODY_BYTES_MAX);
    buf_init(&wal->body, WAL_BODY_BYTES_MAX);
    buf_init(&wal->frame, WAL_SEGMENT_BYTES_MAX);
    buf_init(&wal->read, 3 * WAL_ENTRY_BYTES_MAX);
    return wal;
}

void wal_close(struct wal *wal)
{
    if (wal == NULL) {
        return;
    }
    wal_segment_close_files(wal);
    wal_index_finish(&wal->index);
    free(wal->segments);
    buf_finish(&wal->staged);
    buf_finish(&wal->body);
    buf_finish(&wal->frame);
    buf_finish(&wal->read);
    free(wal->dir);
    free(wal);
}

/* Starts a new segment if there is room, because a segment of format version 1 has no marks. */
static int leave_old_format(struct wal *wal)
{
    if (wal->segment_count == 0 || wal->segments[wal->segment_count - 1].has_marks ||
        wal->spare_bytes == 0) {
        return 0;
    }
    struct wal_batch nothing = {0};
    struct wal_place place;
    int rc = wal_segment_roll(wal, &nothing, false, &place);
    if (rc == 0) {
        rc = wal_maintain(wal);
        rc = rc == ERR_NO_SPACE ? 0 : rc;
    }
    return rc;
}

int wal_open(const struct wal_options *options, struct wal **out, struct wal_report *report)
{
    memset(report, 0, sizeof(*report)); /* also on error, since the caller may show it */
    struct wal *wal = wal_create(options);
    if (wal == NULL) {
        return ERR_NOMEM;
    }
    struct wal_torn torn;
    int rc = wal->fs->ops->make_dir(wal->fs, wal->dir);
    if (rc == 0) {
        rc = wal_recover_scan(wal, &wal->report, &torn);
    }
    if (rc == 0 && wal->report.condition == WAL_DAMAGED) {
        wal->is_damaged = true;
    } else if (rc == 0) {
        rc = wal_recover_finish(wal, &torn);
        if (rc == 0) {
            rc = wal_maintain(wal);
            /* A full disk does not prevent the start; wal_has_room() reports it. */
            rc = rc == ERR_NO_SPACE ? 0 : rc;
        }
        if (rc == 0) {
            rc = leave_old_format(wal);
        }
    }
    *report = wal->report;
    if (rc != 0) {
        wal_close(wal);
        return rc;
    }
    *out = wal;
    return 0;
}

/* ---- views ---- */

const struct wal_hard_state *wal_hard_state(const struct wal *wal)
{
    return &wal->hard_state;
}

uint64_t wal_first_index(const struct wal *wal)
{
    return wal->index.base + 1;
}

uint64_t wal_last_index(const struct wal *wal)
{
    return wal_index_last(&wal->index);
}

uint64_t wal_durable_index(const struct wal *wal)
{
    return wal->durable_last;
}

uint64_t wal_term(const struct wal *wal, uint64_t index)
{
    if (index == wal->index.base) {
        return wal->index.base_term;
    }
    const struct wal_slot *slot = wal_index_at(&wal->index, index);
    return slot == NULL ? 0 : slot->term;
}

uint64_t wal_fit(const struct wal *wal, uint64_t first, uint64_t last_max, uint64_t bytes_max,
                 uint64_t *bytes)
{
    uint64_t last = first;
    const struct wal_slot *slot = wal_index_at(&wal->index, first);
    *bytes = slot == NULL ? 0 : slot->length;
    while (last < last_max) {
        slot = wal_index_at(&wal->index, last + 1);
        if (slot == NULL || *bytes + slot->length > bytes_max) {
            break;
        }
        *bytes += slot->length;
        last++;
    }
    return last;
}

uint64_t wal_bytes(const struct wal *wal)
{
    return wal->spare_bytes + wal->segments_bytes;
}

uint64_t wal_segment_bytes(const struct wal *wal)
{
    return wal->segment_bytes;
}

uint64_t wal_sealed_bytes(const struct wal *wal)
{
    size_t count = wal->segment_count;
    return count == 0 ? 0 : wal->segments_bytes - wal->segments[count - 1].size;
}

uint64_t wal_bytes_after(const struct wal *wal, uint64_t index)
{
    const struct wal_slot *slot =
        wal_index_at(&wal->index, (index > wal->index.base ? index : wal->index.base) + 1);
    if (slot == NULL || slot->state == SLOT_STAGED) {
        return 0;
    }
    uint64_t bytes = wal->segments_bytes;
    for (size_t i = 0; i < wal->segment_count && wal->segments[i].sequence < slot->segment; i++) {
        bytes -= wal->segments[i].size;
    }
    return bytes;
}

void wal_get_stats(const struct wal *wal, struct wal_stats *out)
{
    *out = wal->stats;
}

/* ---- staging ---- */

int wal_stage_entry(struct wal *wal, const struct wal_entry *entry)
{
    if (entry->data.size > WAL_ENTRY_BYTES_MAX || entry->index < wal_first_index(wal) ||
        entry->index > wal_last_index(wal) + 1) {
        return ERR_INVALID;
    }
    struct wal_slot slot = {
        .term = entry->term,
        .offset = (uint32_t)wal->staged.size,
        .length = (uint32_t)entry->data.size,
        .type = entry->type,
        .state = SLOT_STAGED,
    };
    int rc = wal_index_reserve(&wal->index);
    rc = rc == 0 ? wal_index_copy_payload(&wal->index, entry->data, &slot) : rc;
    if (rc != 0) {
        return rc;
    }
    struct wal_entry copied = *entry;
    copied.data.data = slot.cached;
    wal_record_append_entry(&wal->staged, &copied);
    if (buf_failed(&wal->staged)) {
        wal->staged.failed = false;
        wal_index_free_payload(&slot);
        return ERR_NOMEM;
    }
    wal_index_truncate(&wal->index, entry->index - 1);
    wal_index_push(&wal->index, &slot);
    if (wal->staged_first == 0 || entry->index < wal->staged_first) {
        wal->staged_first = entry->index;
    }
    if (wal->durable_last >= entry->index) {
        wal->durable_last = entry->index - 1;
    }
    return 0;
}

int wal_stage_hard_state(struct wal *wal, const struct wal_hard_state *state)
{
    if (memchr(state->voted_for, '\0', sizeof(state->voted_for)) == NULL) {
        return ERR_INVALID;
    }
    wal->hard_state = *state;
    wal->is_hard_state_staged = true;
    return 0;
}

bool wal_has_staged(const struct wal *wal)
{
    return wal->is_hard_state_staged || wal->staged.size > 0;
}

uint64_t wal_staged_bytes(const struct wal *wal)
{
    return wal->staged.size + (wal->is_hard_state_staged ? RECORD_HARD_STATE_BYTES_MAX : 0);
}

/* ---- commit ---- */

static void give_back(struct buf *buf)
{
    if (buf->capacity > BUFFER_BYTES_KEPT) {
        size_t max_bytes = buf->max_bytes;
        buf_finish(buf);
        buf_init(buf, max_bytes);
    }
}

static struct wal_batch staged_batch(const struct wal *wal)
{
    return (struct wal_batch){
        .has_hard_state = wal->is_hard_state_staged,
        .entries = buf_bytes(&wal->staged),
        .entry_first = wal->staged_first,
        .entry_last = wal_last_index(wal),
    };
}

/* Updates the index: what was staged goes to the disk at `place`, or is there. Staging begins anew.
 */
static void take_staged(struct wal *wal, const struct wal_place *place)
{
    wal->writing_first = wal->staged_first;
    wal->writing_last = wal_last_index(wal);
    if (wal->staged_first != 0) {
        for (uint64_t i = wal->staged_first; i <= wal->writing_last; i++) {
            struct wal_slot *slot = wal_index_at(&wal->index, i);
            slot->segment = place->segment;
            slot->sector = place->sector;
            slot->offset += place->entries_offset;
        }
    }
    wal->staged_first = 0;
    wal->is_hard_state_staged = false;
    wal->committed_last = wal->writing_last;
    buf_reset(&wal->staged);
    give_back(&wal->staged);
}

/* What was taken is durable, except for entries that were replaced since. */
static void settle(struct wal *wal)
{
    uint64_t last = wal->writing_last;
    if (wal->staged_first != 0 && wal->staged_first <= last) {
        last = wal->staged_first - 1;
    }
    for (uint64_t i = wal->writing_first; i != 0 && i <= last; i++) {
        wal_index_at(&wal->index, i)->state = SLOT_DURABLE;
    }
    wal->durable_last = last;
    give_back(&wal->body);
    give_back(&wal->frame);
    wal_index_evict(&wal->index, wal->cache_bytes);
}

/* Part of it is done, so the error must not mean "nothing has changed". */
static int fail(struct wal *wal, int rc)
{
    wal->has_failed = true;
    return rc == ERR_NO_SPACE || rc == ERR_NOMEM ? ERR_IO : rc;
}

static struct wal_write *begin(struct wal *wal, enum wal_write_kind kind)
{
    CHECK(!wal->is_writing);
    wal->is_writing = true;
    wal->write.kind = kind;
    return &wal->write;
}

/* The second and the third step at once. Accepts NULL. */
static int write_now(struct wal *wal, struct wal_write *write)
{
    if (write == NULL) {
        return 0;
    }
    wal_run_write(write);
    return wal_end_write(wal);
}

int wal_commit(struct wal *wal)
{
    struct wal_write *write;
    int rc = wal_begin_write(wal, &write);
    return rc == 0 ? write_now(wal, write) : rc;
}

void wal_note_consumed(struct wal *wal, uint64_t index)
{
    wal->consumed = index;
}

int wal_begin_write(struct wal *wal, struct wal_write **out)
{
    CHECK(!wal->is_damaged);
    CHECK(!wal->has_failed);
    CHECK(!wal->is_writing);
    struct wal_batch batch = staged_batch(wal);
    *out = NULL;
    if (!wal_has_staged(wal)) {
        return 0;
    }
    struct wal_place place;
    int rc = wal_segment_prepare(wal, &batch, &place);
    if (rc != 0) {
        wal->has_failed = true;
        return rc;
    }
    take_staged(wal, &place);
    *out = begin(wal, WRITE_COMMIT);
    return 0;
}

void wal_run_write(struct wal_write *write)
{
    uint64_t begin_ns = clock_monotonic_ns(clock_system());
    write->rc = wal_segment_write(write);
    write->took_ns = clock_monotonic_ns(clock_system()) - begin_ns;
}

int wal_end_write(struct wal *wal)
{
    CHECK(wal->is_writing);
    wal->is_writing = false;
    wal_segment_end_write(wal);
    int rc = wal->write.rc;
    if (wal->write.kind == WRITE_SPARE) {
        wal->spare_bytes = rc == 0 ? wal->segment_bytes : 0;
        return rc;
    }
    if (wal->write.kind == WRITE_UPKEEP) {
        return rc == 0 ? 0 : fail(wal, rc);
    }
    if (rc != 0) {
        wal->has_failed = true;
        return rc;
    }
    settle(wal);
    wal->stats.commits++;
    wal->stats.last_commit_ns = wal->write.took_ns;
    return 0;
}

bool wal_is_writing(const struct wal *wal)
{
    return wal->is_writing;
}

bool wal_is_marked(const struct wal *wal)
{
    return wal->is_damaged || wal->has_failed || wal->is_writing || wal->segment_count == 0 ||
           !wal->segments[wal->segment_count - 1].has_marks ||
           wal->marked + 1 >= wal->chain.next_sequence;
}

struct wal_write *wal_begin_mark(struct wal *wal)
{
    if (wal_is_marked(wal)) {
        return NULL;
    }
    wal_segment_prepare_mark(wal);
    return begin(wal, WRITE_UPKEEP);
}

int wal_mark(struct wal *wal)
{
    return write_now(wal, wal_begin_mark(wal));
}

bool wal_has_room(const struct wal *wal, uint64_t bytes)
{
    uint64_t body = bytes + RECORD_FLOOR_BYTES + RECORD_HARD_STATE_BYTES_MAX;
    uint64_t needed = wal_frame_bytes(body) + FLOOR_RESERVE_BYTES + LINK_RESERVE_BYTES;
    if (wal->segment_count > 0) {
        const struct wal_segment *current = &wal->segments[wal->segment_count - 1];
        if (current->end + needed <= current->size) {
            return true;
        }
    }
    return wal_frames_offset(true) + needed <= wal->spare_bytes;
}

int wal_maintain(struct wal *wal)
{
    if (wal->is_damaged || wal->spare_bytes != 0) {
        return 0;
    }
    return wal_is_spare_busy(wal) ? ERR_BUSY : wal_spare_make(wal);
}

struct wal_write *wal_begin_spare(struct wal *wal)
{
    if (!wal_lacks_spare(wal) || wal->is_writing) {
        return NULL;
    }
    wal->write = (struct wal_write){.wal = wal};
    return begin(wal, WRITE_SPARE);
}

/* ---- reading ---- */

static int read_from_disk(struct wal *wal, uint64_t index, const struct wal_slot *slot,
                          struct wal_entry *out)
{
    struct fs_file *file;
    int rc = wal_segment_reader(wal, slot->segment, &file);
    if (rc != 0) {
        return rc == ERR_NOT_FOUND ? ERR_CORRUPT : rc;
    }
    uint64_t length = RECORD_ENTRY_HEAD_BYTES + slot->length;
    uint64_t from;
    uint64_t size;
    wal_frame_span(slot->offset, length, &from, &size);

    buf_reset(&wal->read);
    give_back(&wal->read);
    uint8_t *record = buf_extend(&wal->read, length + size);
    if (record == NULL) {
        return ERR_NOMEM;
    }
    uint8_t *span = record + length;
    rc = wal->fs->ops->read_at(wal->fs, file, (uint64_t)slot->sector * SECTOR_BYTES + from, span,
                               size);
    if (rc != 0) {
        return rc;
    }
    wal_frame_gather(span, slot->offset, length, record);

    struct wal_record decoded;
    uint32_t offset = 0;
    int count = wal_record_next((struct bytes){record, length}, &offset, &decoded);
    if (count != 1 || decoded.kind != RECORD_ENTRY ||
        !wal_record_entry_is_sound(record, &decoded.entry) || decoded.entry.index != index ||
        decoded.entry.term != slot->term || decoded.entry.type != slot->type ||
        decoded.entry.data.size != slot->length) {
        return ERR_CORRUPT;
    }
    *out = decoded.entry;
    return 0;
}

int wal_read(struct wal *wal, uint64_t index, struct wal_entry *out)
{
    const struct wal_slot *slot = wal_index_at(&wal->index, index);
    if (slot == NULL) {
        return ERR_NOT_FOUND;
    }
    if (slot->state == SLOT_LOST) {
        return ERR_CORRUPT;
    }
    if (slot->cached == NULL) {
        return read_from_disk(wal, index, slot, out);
    }
    /* The next entry is usually read next, and follows this one in memory. */
    prefetch_ahead(slot, 2 * CACHE_LINE_BYTES, 1);
    prefetch_ahead(slot->cached, slot->length, 4 * CACHE_LINE_BYTES);
    *out = (struct wal_entry){
        .index = index,
        .term = slot->term,
        .type = slot->type,
        .data = {slot->cached, slot->length},
    };
    return 0;
}

/* ---- the beginning ---- */

/* Returns the highest index in a segment below `sequence`; the base if there is none. */
static uint64_t last_index_below(const struct wal *wal, uint64_t sequence)
{
    uint64_t low = 0; /* entries known to be below: the first `low` ones */
    uint64_t high = wal->index.count;
    /* Segments only grow along the log, since a suffix is replaced by newer entries. */
    while (low < high) {
        uint64_t middle = low + (high - low) / 2;
        if (wal_index_at(&wal->index, wal->index.base + 1 + middle)->segment < sequence) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return wal->index.base + low;
}

uint64_t wal_sealed_index(const struct wal *wal)
{
    CHECK(!wal_has_staged(wal));
    return wal->segment_count == 0
               ? wal->index.base
               : last_index_below(wal, wal->segments[wal->segment_count - 1].sequence);
}

uint64_t wal_index_of_oldest(const struct wal *wal, uint64_t bytes)
{
    uint64_t sum = 0;
    for (size_t i = 0; i + 2 < wal->segment_count; i++) {
        sum += wal->segments[i].size;
        if (sum >= bytes) {
            return last_index_below(wal, wal->segments[i + 1].sequence);
        }
    }
    return UINT64_MAX;
}

/* Begins the write that makes segment `keep` the first one, with the entries after `base`. */
static int begin_floor(struct wal *wal, size_t keep, uint64_t base, bool is_rolling,
                       struct wal_write **out)
{
    if (keep > 0) {
        wal->floor = (struct wal_floor){
            .segment = wal->segments[keep].sequence,
            .index = base,
            .term = wal_term(wal, base),
        };
    }
    const struct wal_batch batch = {.has_floor = true};
    struct wal_place place;
    int rc = is_rolling ? wal_segment_prepare_roll(wal, &batch, false, &place)
                        : wal_segment_prepare(wal, &batch, &place);
    if (rc != 0) {
        return fail(wal, rc);
    }
    if (keep > 0) {
        wal_index_trim(&wal->index, base, wal->floor.term);
        wal_segment_prepare_removal(wal, wal->floor.segment);
    }
    *out = begin(wal, WRITE_UPKEEP);
    return 0;
}

int wal_begin_compact(struct wal *wal, uint64_t index, struct wal_write **out)
{
    CHECK(!wal->is_damaged);
    CHECK(!wal->has_failed);
    *out = NULL;
    /* Staged entries may hide older ones that a crash would bring back. A new segment would also
     * have a hard state that is not committed. */
    if (wal_has_staged(wal) || wal->is_writing || wal->segment_count == 0) {
        return 0;
    }
    size_t keep = 0;
    uint64_t base = wal->index.base;
    while (keep + 1 < wal->segment_count) {
        uint64_t last = last_index_below(wal, wal->segments[keep + 1].sequence);
        if (last > index) {
            break;
        }
        base = last;
        keep++;
    }
    /* A new segment lets a later compaction remove the current one. */
    bool should_roll = keep + 1 == wal->segment_count && base < index;
    bool must_roll = keep > 0 && !wal_segment_fits(wal, &(struct wal_batch){.has_floor = true});
    int rc = should_roll || must_roll ? wal_maintain(wal) : 0;
    if (rc != 0 && (must_roll || rc != ERR_NO_SPACE)) {
        return rc;
    }
    bool is_rolling = (should_roll || must_roll) && rc == 0;
    return keep > 0 || is_rolling ? begin_floor(wal, keep, base, is_rolling, out) : 0;
}

int wal_compact(struct wal *wal, uint64_t index)
{
    struct wal_write *write;
    int rc = wal_begin_compact(wal, index, &write);
    return rc == 0 ? write_now(wal, write) : rc;
}

/* Starts a segment that begins after (index, term) and holds what is staged. Removes the older
 * segments. */
static int begin_afresh(struct wal *wal, uint64_t index, uint64_t term)
{
    wal->floor.index = index;
    wal->floor.term = term;
    wal->committed_last = index;
    struct wal_batch batch = staged_batch(wal);
    struct wal_place place;
    int rc = wal_segment_roll(wal, &batch, true, &place);
    if (rc != 0) {
        return fail(wal, rc);
    }
    take_staged(wal, &place);
    settle(wal);
    return 0;
}

int wal_reset(struct wal *wal, uint64_t index, uint64_t term)
{
    CHECK(!wal->is_damaged);
    CHECK(!wal->has_failed);
    CHECK(!wal->is_writing);
    int rc = wal_maintain(wal);
    if (rc != 0) {
        return rc;
    }
    buf_reset(&wal->staged);
    wal->staged_first = 0;
    wal_index_truncate(&wal->index, wal->index.base);
    wal_index_trim(&wal->index, index, term);
    return begin_afresh(wal, index, term);
}

/* True if every entry above `index` can be read. Later read errors are new damage. */
static bool is_readable_above(struct wal *wal, uint64_t index)
{
    for (uint64_t i = index + 1; i <= wal_last_index(wal); i++) {
        struct wal_entry entry;
        if (wal_read(wal, i, &entry) != 0) {
            return false;
        }
    }
    return true;
}

/* Copies the entries above the base into `staged`, as if they had just been staged. */
static int stage_all(struct wal *wal)
{
    for (uint64_t i = wal_first_index(wal); i <= wal_last_index(wal); i++) {
        struct wal_entry entry;
        int rc = wal_read(wal, i, &entry);
        if (rc != 0) {
            return rc;
        }
        uint32_t offset = (uint32_t)wal->staged.size;
        wal_record_append_entry(&wal->staged, &entry);
        if (buf_failed(&wal->staged)) {
            return ERR_NOMEM;
        }
        wal_index_at(&wal->index, i)->offset = offset;
    }
    wal->staged_first = wal->index.count > 0 ? wal_first_index(wal) : 0;
    return 0;
}

int wal_drop_damaged_prefix(struct wal *wal, uint64_t durable_applied, uint64_t base_term)
{
    CHECK(wal->is_damaged);
    CHECK(!wal->has_failed);
    const struct wal_report *report = &wal->report;
    uint64_t term = wal_term(wal, durable_applied);
    if (!report->has_hard_state || report->damage_last > durable_applied ||
        durable_applied < wal->index.base || (term != 0 && term != base_term) ||
        !is_readable_above(wal, durable_applied)) {
        return ERR_INVALID;
    }
    int rc = wal_spare_adopt(wal);
    if (rc == 0) {
        wal_index_trim(&wal->index, durable_applied, base_term);
        rc = stage_all(wal);
    }
    if (rc == 0) {
        rc = begin_afresh(wal, durable_applied, base_term);
    }
    if (rc != 0) {
        wal->has_failed = true;
        return rc;
    }
    wal->is_damaged = false;
    return 0;
}
