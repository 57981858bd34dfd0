/* The files of the log: names, order, the spare, appending, rolling over, removing. */
#include "storage/wal_internal.h"

#include "base/check.h"
#include "base/errors.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NAME_PREFIX "log-"
#define NAME_DIGITS 16
#define ZERO_CHUNK_BYTES (64u * 1024)
/* Beside commits, which the disk would let wait for all that was written before. */
#define SPARE_SLICE_BYTES (256u * 1024)
/* Larger frames waste little of their pages, and are written faster through the page cache. */
#define DIRECT_FRAME_BYTES_MAX 4096u
/* Full segments that stay in the page cache, for a replica that is a little behind. Older ones are
 * rarely read, and the next spare reuses their pages. */
#define CACHED_SEGMENTS 4

void wal_chain_follow(struct wal_chain *chain, const struct frame_header *header)
{
    if (header->flags & FRAME_IS_START) {
        chain->low_since = header->sequence;
        chain->replaced_low = UINT64_MAX;
    } else {
        chain->low_since = header->low_since;
        chain->replaced_low = header->replaced_low;
    }
    if (header->entry_first != 0 && header->entry_first <= header->previous_last &&
        header->entry_first < chain->replaced_low) {
        chain->replaced_low = header->entry_first;
    }
    chain->hard_state_sequence =
        header->flags & FRAME_HAS_HARD_STATE ? header->sequence : header->hard_state_sequence;
    chain->next_sequence = header->sequence + 1;
}

/* ---- names ---- */

int wal_segment_parse_name(const char *name, uint64_t *sequence)
{
    size_t prefix = strlen(NAME_PREFIX);
    if (strncmp(name, NAME_PREFIX, prefix) != 0 || strlen(name) != prefix + NAME_DIGITS ||
        strspn(name + prefix, "0123456789abcdef") != NAME_DIGITS) {
        return -1;
    }
    *sequence = strtoull(name + prefix, NULL, 16);
    return *sequence == 0 || *sequence > WAL_NUMBER_MAX ? -1 : 0;
}

int wal_path(const struct wal *wal, const char *name, char *out)
{
    int size = snprintf(out, WAL_PATH_BYTES_MAX, "%s/%s", wal->dir, name);
    return size < 0 || (unsigned)size >= WAL_PATH_BYTES_MAX ? ERR_INVALID : 0;
}

int wal_segment_path(const struct wal *wal, uint64_t sequence, char *out)
{
    char name[32];
    snprintf(name, sizeof(name), NAME_PREFIX "%016" PRIx64, sequence);
    return wal_path(wal, name, out);
}

struct listing {
    uint64_t *sequences;
    size_t count;
    size_t capacity;
};

static int list_name(void *context, const char *name)
{
    struct listing *listing = context;
    uint64_t sequence;
    if (wal_segment_parse_name(name, &sequence) != 0) {
        return 0;
    }
    if (listing->count == WAL_SEGMENTS_MAX) {
        return ERR_FULL;
    }
    if (listing->count == listing->capacity) {
        size_t capacity = listing->capacity == 0 ? 64 : listing->capacity * 2;
        uint64_t *sequences = realloc(listing->sequences, capacity * sizeof(*sequences));
        if (sequences == NULL) {
            return ERR_NOMEM;
        }
        listing->sequences = sequences;
        listing->capacity = capacity;
    }
    listing->sequences[listing->count++] = sequence;
    return 0;
}

static int compare_sequences(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a;
    uint64_t y = *(const uint64_t *)b;
    return (x > y) - (x < y);
}

int wal_segment_list(const struct wal *wal, uint64_t **sequences, size_t *count)
{
    struct listing listing = {0};
    int rc = wal->fs->ops->list_dir(wal->fs, wal->dir, list_name, &listing);
    if (rc != 0) {
        free(listing.sequences);
        return rc;
    }
    if (listing.count > 0) {
        qsort(listing.sequences, listing.count, sizeof(*listing.sequences), compare_sequences);
    }
    *sequences = listing.sequences;
    *count = listing.count;
    return 0;
}

int wal_segment_add(struct wal *wal, const struct wal_segment *segment)
{
    size_t count = wal->segment_count;
    if (count == WAL_SEGMENTS_MAX) {
        return ERR_FULL;
    }
    struct wal_segment *segments = realloc(wal->segments, (count + 1) * sizeof(*segments));
    if (segments == NULL) {
        return ERR_NOMEM;
    }
    segments[count] = *segment;
    wal->segments = segments;
    wal->segment_count = count + 1;
    wal->segments_bytes += segment->size;
    return 0;
}

/* ---- the spare ---- */

/* Syncs after each `slice_bytes`. */
static int write_zeros(struct fs *fs, struct fs_file *file, uint64_t size, uint64_t slice_bytes)
{
    static const uint8_t zeros[ZERO_CHUNK_BYTES];
    for (uint64_t at = 0; at < size; at += ZERO_CHUNK_BYTES) {
        uint64_t part = size - at < ZERO_CHUNK_BYTES ? size - at : ZERO_CHUNK_BYTES;
        int rc = fs->ops->write_at(fs, file, at, zeros, part);
        if (rc == 0 && (at + part) % slice_bytes == 0) {
            rc = fs->ops->sync(fs, file);
        }
        if (rc != 0) {
            return rc;
        }
    }
    return 0;
}

/* Creates a file of `size` written zeros and syncs it, so that a later write changes no metadata.
 */
static int make_zeros(struct fs *fs, const char *path, uint64_t size, uint64_t slice_bytes)
{
    const struct fs_ops *ops = fs->ops;
    int rc = ops->remove(fs, path);
    if (rc != 0 && rc != ERR_NOT_FOUND) {
        return rc;
    }
    struct fs_file *file;
    rc = ops->open(fs, path, FS_OPEN_CREATE, &file);
    if (rc != 0) {
        return rc;
    }
    rc = write_zeros(fs, file, size, slice_bytes);
    if (rc == 0) {
        rc = ops->sync(fs, file);
    }
    ops->close(fs, file);
    if (rc != 0) {
        /* Frees the space. What cannot be removed now is removed at the next attempt. */
        (void)ops->remove(fs, path);
    }
    return rc;
}

static int make_zero_file(const struct wal *wal, const char *name, uint64_t size)
{
    char path[WAL_PATH_BYTES_MAX];
    int rc = wal_path(wal, name, path);
    return rc == 0 ? make_zeros(wal->fs, path, size, UINT64_MAX) : rc;
}

bool wal_lacks_spare(const struct wal *wal)
{
    return !wal->is_damaged && !wal->has_failed && wal->spare_bytes == 0;
}

bool wal_is_spare_busy(const struct wal *wal)
{
    return wal->is_writing && (wal->write.kind == WRITE_SPARE || wal->write.roll.name != NULL);
}

int wal_order_spare(const struct wal *wal, struct wal_spare *out)
{
    *out = (struct wal_spare){.fs = wal->fs, .bytes = wal->segment_bytes};
    return wal_path(wal, "spare-next", out->path);
}

int wal_make_spare(const struct wal_spare *spare)
{
    return make_zeros(spare->fs, spare->path, spare->bytes, SPARE_SLICE_BYTES);
}

int wal_take_spare(struct wal *wal, const struct wal_spare *spare)
{
    char path[WAL_PATH_BYTES_MAX];
    if (!wal_lacks_spare(wal) || wal_is_spare_busy(wal)) {
        return ERR_BUSY;
    }
    int rc = wal_path(wal, "spare", path);
    if (rc == 0) {
        rc = wal->fs->ops->rename(wal->fs, spare->path, path);
    }
    if (rc == 0) {
        wal->spare_bytes = spare->bytes;
    }
    return rc;
}

int wal_spare_make(struct wal *wal)
{
    int rc = make_zero_file(wal, "spare", wal->segment_bytes);
    if (rc == 0) {
        wal->spare_bytes = wal->segment_bytes;
    }
    return rc;
}

static int is_zero_file(struct wal *wal, struct fs_file *file, uint64_t size, bool *is_zero)
{
    uint8_t *chunk = malloc(ZERO_CHUNK_BYTES);
    if (chunk == NULL) {
        return ERR_NOMEM;
    }
    int rc = 0;
    *is_zero = true;
    for (uint64_t at = 0; at < size && rc == 0 && *is_zero; at += ZERO_CHUNK_BYTES) {
        uint64_t part = size - at < ZERO_CHUNK_BYTES ? size - at : ZERO_CHUNK_BYTES;
        rc = wal->fs->ops->read_at(wal->fs, file, at, chunk, part);
        for (uint64_t i = 0; i < part && rc == 0 && *is_zero; i += SECTOR_BYTES) {
            *is_zero = wal_sector_is_zero(chunk + i);
        }
    }
    free(chunk);
    return rc;
}

int wal_spare_adopt(struct wal *wal)
{
    const struct fs_ops *ops = wal->fs->ops;
    char path[WAL_PATH_BYTES_MAX];
    int rc = wal_path(wal, "spare", path);
    if (rc != 0) {
        return rc;
    }
    struct fs_file *file;
    rc = ops->open(wal->fs, path, FS_OPEN_READ_WRITE, &file);
    if (rc == ERR_NOT_FOUND) {
        if (wal->segment_count > 0) {
            wal_note_mended(wal, "spare");
        }
        return 0;
    }
    if (rc != 0) {
        return rc;
    }
    uint64_t size = 0;
    bool is_whole = false;
    rc = ops->size(wal->fs, file, &size);
    if (rc == 0 && size == wal->segment_bytes) {
        rc = is_zero_file(wal, file, size, &is_whole);
    }
    if (rc == 0 && is_whole) {
        /* The zeros may exist only in the page cache. */
        rc = ops->sync(wal->fs, file);
    }
    ops->close(wal->fs, file);
    if (rc != 0) {
        return rc;
    }
    if (is_whole) {
        wal->spare_bytes = size;
        return 0;
    }
    wal_note_mended(wal, "spare");
    return ops->remove(wal->fs, path);
}

void wal_note_mended(struct wal *wal, const char *name)
{
    char *mended = wal->report.mended;
    size_t size = strlen(mended);
    snprintf(mended + size, sizeof(wal->report.mended) - size, "%s%s", size > 0 ? ", " : "", name);
}

static int make_begun(const struct wal *wal)
{
    const struct fs_ops *ops = wal->fs->ops;
    char path[WAL_PATH_BYTES_MAX];
    int rc = wal_path(wal, "begun", path);
    if (rc != 0) {
        return rc;
    }
    struct fs_file *file;
    rc = ops->open(wal->fs, path, FS_OPEN_CREATE, &file);
    if (rc != 0 && rc != ERR_EXISTS) {
        return rc;
    }
    if (rc == 0) {
        ops->close(wal->fs, file);
    }
    return ops->sync_dir(wal->fs, wal->dir);
}

int wal_begun_make(struct wal *wal)
{
    int rc = make_begun(wal);
    if (rc == 0) {
        wal->has_begun = true;
    }
    return rc;
}

/* ---- files ---- */

void wal_segment_end_write(struct wal *wal)
{
    if (wal->write.roll.previous != NULL) {
        wal->fs->ops->close(wal->fs, wal->write.roll.previous);
        wal->write.roll.previous = NULL;
    }
}

void wal_segment_close_files(struct wal *wal)
{
    wal_segment_end_write(wal);
    if (wal->current_file != NULL) {
        wal->fs->ops->close(wal->fs, wal->current_file);
        wal->current_file = NULL;
    }
    if (wal->reader_file != NULL) {
        wal->fs->ops->close(wal->fs, wal->reader_file);
        wal->reader_file = NULL;
    }
}

int wal_segment_reader(struct wal *wal, uint64_t sequence, struct fs_file **out)
{
    const struct fs_ops *ops = wal->fs->ops;
    if (wal->current_file != NULL && wal->segments[wal->segment_count - 1].sequence == sequence) {
        *out = wal->current_file;
        return 0;
    }
    if (wal->reader_file == NULL || wal->reader_sequence != sequence) {
        char path[WAL_PATH_BYTES_MAX];
        struct fs_file *file;
        int rc = wal_segment_path(wal, sequence, path);
        if (rc == 0) {
            rc = ops->open(wal->fs, path, FS_OPEN_READ, &file);
        }
        if (rc != 0) {
            return rc;
        }
        if (wal->reader_file != NULL) {
            ops->close(wal->fs, wal->reader_file);
        }
        wal->reader_file = file;
        wal->reader_sequence = sequence;
    }
    *out = wal->reader_file;
    return 0;
}

static void forget_below(struct wal *wal, uint64_t sequence)
{
    const struct fs_ops *ops = wal->fs->ops;
    size_t gone = 0;
    while (gone < wal->segment_count && wal->segments[gone].sequence < sequence) {
        wal->segments_bytes -= wal->segments[gone++].size;
    }
    if (gone > 0) {
        memmove(wal->segments, wal->segments + gone,
                (wal->segment_count - gone) * sizeof(*wal->segments));
        wal->segment_count -= gone;
    }
    if (wal->reader_file != NULL && wal->reader_sequence < sequence) {
        ops->close(wal->fs, wal->reader_file);
        wal->reader_file = NULL;
    }
}

/* Uses the directory instead of `segments`, so that files of an interrupted removal are removed
 * too. */
static int remove_files_below(const struct wal *wal, uint64_t sequence)
{
    const struct fs_ops *ops = wal->fs->ops;
    uint64_t *sequences = NULL;
    size_t count = 0;
    int rc = wal_segment_list(wal, &sequences, &count);
    size_t removed = 0;
    for (; rc == 0 && removed < count && sequences[removed] < sequence; removed++) {
        char path[WAL_PATH_BYTES_MAX];
        rc = wal_segment_path(wal, sequences[removed], path);
        if (rc == 0) {
            rc = ops->remove(wal->fs, path);
        }
    }
    free(sequences);
    if (rc == 0 && removed > 0) {
        rc = ops->sync_dir(wal->fs, wal->dir);
    }
    return rc;
}

int wal_segment_remove_below(struct wal *wal, uint64_t sequence)
{
    forget_below(wal, sequence);
    return remove_files_below(wal, sequence);
}

void wal_segment_prepare_removal(struct wal *wal, uint64_t sequence)
{
    forget_below(wal, sequence);
    wal->write.remove_below = sequence;
}

/* ---- writing: any thread ---- */

static int write_link(struct fs *fs, const struct wal_roll *roll)
{
    int rc = fs->ops->write_at(fs, roll->previous, roll->link_offset, roll->link, SECTOR_BYTES);
    return rc == 0 ? fs->ops->sync(fs, roll->previous) : rc;
}

static int write_frame(struct fs *fs, const struct wal_write *write)
{
    int rc = 0;
    if (write->frame.size > 0) {
        rc =
            fs->ops->write_at(fs, write->file, write->offset, write->frame.data, write->frame.size);
    }
    if (rc == 0 && write->mark_offset != 0) {
        rc = fs->ops->write_at(fs, write->file, write->mark_offset, write->mark, SECTOR_BYTES);
    }
    return rc == 0 ? fs->ops->sync(fs, write->file) : rc;
}

/* Gives the new segment its name, and links the previous one to it. */
static int write_roll(const struct wal *wal, const struct wal_roll *roll)
{
    char path[WAL_PATH_BYTES_MAX];
    char target[WAL_PATH_BYTES_MAX];
    if (wal_path(wal, roll->name, path) != 0 ||
        wal_segment_path(wal, roll->sequence, target) != 0) {
        return ERR_INVALID;
    }
    int rc = wal->fs->ops->rename(wal->fs, path, target);
    if (rc == 0) {
        rc = wal->fs->ops->sync_dir(wal->fs, wal->dir);
    }
    if (rc == 0 && roll->link_offset != 0) {
        rc = write_link(wal->fs, roll);
    }
    if (rc == 0 && roll->evicted != 0 && wal->fs->ops->evict != NULL &&
        wal_segment_path(wal, roll->evicted, path) == 0) {
        wal->fs->ops->evict(wal->fs, path);
    }
    return rc == 0 && roll->is_first ? make_begun(wal) : rc;
}

int wal_segment_write(const struct wal_write *write)
{
    const struct wal *wal = write->wal;
    if (write->kind == WRITE_SPARE) {
        return make_zero_file(wal, "spare", wal->segment_bytes);
    }
    int rc = write_frame(wal->fs, write);
    if (rc == 0 && write->roll.name != NULL) {
        rc = write_roll(wal, &write->roll);
    }
    if (rc != 0 || write->remove_below == 0) {
        return rc;
    }
    rc = remove_files_below(wal, write->remove_below);
    /* What is left now is removed by the next removal or start. */
    return rc == ERR_NO_SPACE || rc == ERR_NOMEM ? 0 : rc;
}

/* ---- preparing writes ---- */

/* Prepares the mark that names `sequence`, which is already durable. */
static void prepare_mark(struct wal *wal, uint64_t sequence)
{
    const struct wal_segment *current = &wal->segments[wal->segment_count - 1];
    wal->write.mark_offset = 0;
    if (current->has_marks && wal->marked < sequence) {
        struct wal_mark mark = {current->sequence, sequence};
        wal_mark_encode(&mark, wal->write.mark);
        wal->write.mark_offset = wal_mark_offset(sequence);
        wal->stats.bytes_written += SECTOR_BYTES;
        wal->marked = sequence;
        wal->unmarked_bytes = 0;
    }
}

/* Each mark is a second place on the disk to write, which costs a lone commit a quarter of its
 * time. Marks of two frames in a row take turns in their sectors; so do those written here. */
static bool is_mark_due(const struct wal *wal, uint64_t sequence)
{
    return (wal->unmarked_bytes >= MARK_BYTES || sequence >= wal->marked + MARK_FRAMES) &&
           wal_mark_offset(sequence) != wal_mark_offset(wal->marked);
}

void wal_segment_prepare_mark(struct wal *wal)
{
    wal->write = (struct wal_write){.wal = wal, .file = wal->current_file};
    prepare_mark(wal, wal->chain.next_sequence - 1);
}

/* Prepares the LINK from `segment` to roll->sequence. Uses wal->frame. */
static int prepare_link(struct wal *wal, struct wal_segment *segment, struct wal_roll *roll)
{
    struct frame_header header = {.kind = FRAME_LINK, .sequence = roll->sequence};
    CHECK(segment->end + SECTOR_BYTES <= segment->size);
    buf_reset(&wal->frame);
    wal_frame_encode(&header, (struct bytes){NULL, 0}, &wal->frame);
    if (buf_failed(&wal->frame)) {
        return ERR_NOMEM;
    }
    memcpy(roll->link, wal->frame.data, SECTOR_BYTES);
    roll->link_offset = segment->end;
    wal->stats.bytes_written += SECTOR_BYTES;
    segment->end += SECTOR_BYTES;
    segment->is_linked = true;
    return 0;
}

int wal_segment_link(struct wal *wal, struct wal_segment *segment, struct fs_file *file,
                     uint64_t successor)
{
    struct wal_roll roll = {.sequence = successor, .previous = file};
    int rc = prepare_link(wal, segment, &roll);
    return rc == 0 ? write_link(wal->fs, &roll) : rc;
}

static struct frame_header next_header(const struct wal *wal, const struct wal_batch *batch)
{
    return (struct frame_header){
        .kind = FRAME_BATCH,
        .flags = batch->has_hard_state ? FRAME_HAS_HARD_STATE : 0,
        .sequence = wal->chain.next_sequence,
        .entry_first = batch->entry_first,
        .entry_last = batch->entry_first != 0 ? batch->entry_last : wal->committed_last,
        .previous_last = wal->committed_last,
        .replaced_low = wal->chain.replaced_low,
        .low_since = wal->chain.low_since,
        .hard_state_sequence = wal->chain.hard_state_sequence,
    };
}

static uint64_t body_bytes_max(const struct wal_batch *batch)
{
    return RECORD_FLOOR_BYTES + RECORD_HARD_STATE_BYTES_MAX + batch->entries.size;
}

/* Builds the body in wal->body. Returns the offset of the entries in it. */
static uint32_t build_body(struct wal *wal, const struct wal_batch *batch)
{
    buf_reset(&wal->body);
    if (batch->has_floor) {
        wal_record_append_floor(&wal->body, &wal->floor);
    }
    if (batch->has_hard_state) {
        wal_record_append_hard_state(&wal->body, &wal->hard_state);
    }
    uint32_t entries_offset = (uint32_t)wal->body.size;
    if (batch->entries.size > 0) {
        buf_append(&wal->body, batch->entries.data, batch->entries.size);
    }
    return entries_offset;
}

bool wal_segment_fits(const struct wal *wal, const struct wal_batch *batch)
{
    if (wal->segment_count == 0) {
        return false;
    }
    const struct wal_segment *current = &wal->segments[wal->segment_count - 1];
    bool is_floor_alone = batch->has_floor && !batch->has_hard_state && batch->entries.size == 0;
    uint64_t needed = LINK_RESERVE_BYTES;
    needed += is_floor_alone ? wal_frame_bytes(RECORD_FLOOR_BYTES)
                             : wal_frame_bytes(body_bytes_max(batch)) + FLOOR_RESERVE_BYTES;
    return current->end + needed <= current->size;
}

int wal_segment_prepare(struct wal *wal, const struct wal_batch *batch, struct wal_place *place)
{
    if (!wal_segment_fits(wal, batch)) {
        return wal_segment_prepare_roll(wal, batch, false, place);
    }
    struct wal_segment *current = &wal->segments[wal->segment_count - 1];
    struct bytes body = batch->entries;
    uint32_t entries_offset = 0;
    if (batch->has_floor || batch->has_hard_state) {
        entries_offset = build_body(wal, batch);
        if (buf_failed(&wal->body)) {
            return ERR_NOMEM;
        }
        body = buf_bytes(&wal->body);
    }
    struct frame_header header = next_header(wal, batch);
    buf_reset(&wal->frame);
    wal_frame_encode(&header, body, &wal->frame);
    if (buf_failed(&wal->frame)) {
        return ERR_NOMEM;
    }
    wal->write = (struct wal_write){
        .wal = wal,
        .file = wal->current_file,
        .offset = current->end,
        .frame = buf_bytes(&wal->frame),
    };
    wal->write.mark_offset = 0;
    if (is_mark_due(wal, header.sequence - 1)) {
        prepare_mark(wal, header.sequence - 1);
    }
    wal->unmarked_bytes += wal->frame.size;
    wal->stats.bytes_written += wal->frame.size;
    *place = (struct wal_place){
        .segment = current->sequence,
        .sector = (uint32_t)(current->end / SECTOR_BYTES),
        .entries_offset = entries_offset,
    };
    current->end += wal->frame.size;
    wal_chain_follow(&wal->chain, &header);
    return 0;
}

/* Takes the spare if it is large enough, else creates a file. */
static int take_file(struct wal *wal, uint64_t needed, uint64_t *size, const char **name)
{
    if (wal->spare_bytes == 0 && needed <= wal->segment_bytes) {
        int rc = wal_spare_make(wal);
        if (rc != 0) {
            return rc;
        }
    }
    if (needed > wal->spare_bytes) {
        *name = "spare-large";
        *size = needed;
        return make_zero_file(wal, *name, needed);
    }
    *name = "spare";
    *size = wal->spare_bytes;
    wal->spare_bytes = 0;
    return 0;
}

/* The START frame is durable before the file gets its final name, so it can be marked at once. */
static void append_segment_head(struct wal *wal, const struct segment_header *segment)
{
    uint8_t *head = buf_extend(&wal->frame, wal_frames_offset(true));
    if (head == NULL) {
        return;
    }
    wal_segment_header_encode(segment, head);
    for (uint64_t sequence = segment->sequence - 1; sequence <= segment->sequence; sequence++) {
        struct wal_mark mark = {segment->sequence, sequence};
        wal_mark_encode(&mark, head + wal_mark_offset(sequence));
    }
}

enum fs_open_mode wal_segment_write_mode(const struct wal *wal, uint64_t sequence)
{
    if (wal->segment_count == 0) {
        return FS_OPEN_DIRECT;
    }
    const struct wal_segment *last = &wal->segments[wal->segment_count - 1];
    return last->end <= (sequence - last->sequence) * DIRECT_FRAME_BYTES_MAX ? FS_OPEN_DIRECT
                                                                             : FS_OPEN_READ_WRITE;
}

/* Makes the segment the current one, and wal->write of its beginning, which is in wal->frame. */
static int enter_segment(struct wal *wal, uint64_t size, const struct wal_roll *roll)
{
    const struct wal_segment segment = {
        .sequence = roll->sequence, .size = size, .end = wal->frame.size, .has_marks = true};
    char path[WAL_PATH_BYTES_MAX];
    if (wal_path(wal, roll->name, path) != 0) {
        return ERR_INVALID;
    }
    int rc = wal->fs->ops->open(wal->fs, path, wal_segment_write_mode(wal, roll->sequence),
                                &wal->current_file);
    if (rc != 0) {
        return rc;
    }
    wal->write = (struct wal_write){
        .wal = wal, .file = wal->current_file, .frame = buf_bytes(&wal->frame), .roll = *roll};
    wal->stats.bytes_written += wal->frame.size;
    wal->marked = segment.sequence;
    wal->unmarked_bytes = 0;
    wal->has_begun = true;
    return wal_segment_add(wal, &segment);
}

/* Returns the segment that the next one pushes out of the newest, unless it is needed; or 0. */
static uint64_t segment_to_evict(const struct wal *wal)
{
    if (wal->segment_count <= CACHED_SEGMENTS || wal->consumed < wal->index.base) {
        return 0;
    }
    const uint64_t sequence = wal->segments[wal->segment_count - 1 - CACHED_SEGMENTS].sequence;
    const struct wal_slot *needed = wal_index_at(&wal->index, wal->consumed + 1);
    return needed == NULL || needed->state == SLOT_STAGED || needed->segment > sequence ? sequence
                                                                                        : 0;
}

int wal_segment_prepare_roll(struct wal *wal, const struct wal_batch *batch, bool is_afresh,
                             struct wal_place *place)
{
    struct wal_batch start = *batch;
    start.has_floor = true;
    start.has_hard_state = true;

    if (is_afresh || wal->segment_count == 0) {
        wal->floor.segment = wal->chain.next_sequence;
    }
    uint64_t needed = wal_frames_offset(true) + wal_frame_bytes(body_bytes_max(&start)) +
                      FLOOR_RESERVE_BYTES + LINK_RESERVE_BYTES;
    if (needed > WAL_SEGMENT_BYTES_MAX) {
        return ERR_NOMEM;
    }
    struct frame_header header = next_header(wal, &start);
    header.flags |= FRAME_IS_START;
    struct wal_roll roll = {
        .sequence = header.sequence, .previous = wal->current_file, .is_first = !wal->has_begun};
    roll.evicted = segment_to_evict(wal);
    uint64_t size;
    int rc = take_file(wal, needed, &size, &roll.name);
    if (rc == 0 && !is_afresh && roll.previous != NULL) {
        rc = prepare_link(wal, &wal->segments[wal->segment_count - 1], &roll);
    }
    if (rc != 0) {
        return rc;
    }
    *place = (struct wal_place){
        .segment = header.sequence,
        .sector = (uint32_t)(wal_frames_offset(true) / SECTOR_BYTES),
        .entries_offset = build_body(wal, &start),
    };
    buf_reset(&wal->frame);
    append_segment_head(wal, &(struct segment_header){WAL_FORMAT_VERSION, header.sequence, size});
    wal_frame_encode(&header, buf_bytes(&wal->body), &wal->frame);
    if (buf_failed(&wal->body) || buf_failed(&wal->frame)) {
        return ERR_NOMEM;
    }
    wal_chain_follow(&wal->chain, &header);
    return enter_segment(wal, size, &roll);
}

int wal_segment_roll(struct wal *wal, const struct wal_batch *batch, bool is_afresh,
                     struct wal_place *place)
{
    int rc = wal_segment_prepare_roll(wal, batch, is_afresh, place);
    if (rc != 0) {
        return rc;
    }
    if (is_afresh) {
        wal_segment_prepare_removal(wal, wal->floor.segment);
    }
    rc = wal_segment_write(&wal->write);
    wal_segment_end_write(wal);
    return rc;
}
