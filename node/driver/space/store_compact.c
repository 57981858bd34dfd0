/* Replaces the store by a compact copy of itself. */
#include "driver/space/store_compact.h"

#include "base/checksum.h"
#include "base/errors.h"
#include "base/log.h"
#include "chat/import/import_count.h"
#include "store/batch_codec.h"

#include <stdio.h>
#include <stdlib.h>

#define VERIFY_ROWS 10000u /* rows between two checks of is_cancelled */
/* For the journal, and what is written meanwhile: an eighth of the store within these limits. */
#define MARGIN_BYTES_MIN (256u << 10)
#define MARGIN_BYTES_MAX (64u << 20)
#define SWEEP_ROWS 4096u      /* of one transaction */
#define RECORD_HEAD_BYTES 16u /* size, checksum */
#define ROUNDS_MAX 100        /* through the journal, before the last one */
#define NEAR_BYTES (1u << 20) /* of the journal, left for the last one */

struct compaction {
    struct chat_follower follower; /* first */
    struct node_files *files;
    struct store *copy;
    /* The journal. The store's thread appends, this one reads. */
    struct fs_file *journal;
    atomic_uint_fast64_t size;
    atomic_int error;
    struct buf written; /* the store's thread's own */
    uint64_t read_to;
    uint64_t applied_index; /* of the copy */
};

/* ---- the journal ---- */

static void committed(struct chat_follower *follower, const struct store_batch *batch)
{
    struct compaction *compaction = (struct compaction *)(void *)follower;
    struct fs *fs = compaction->files->dir->fs;
    if (atomic_load(&compaction->error) != 0) {
        return;
    }
    struct buf *record = &compaction->written;
    uint8_t head[RECORD_HEAD_BYTES] = {0};
    buf_reset(record);
    buf_append(record, head, sizeof(head));
    store_batch_encode(batch, record);
    if (buf_failed(record)) {
        atomic_store(&compaction->error, ERR_NOMEM);
        return;
    }
    size_t size = record->size - sizeof(head);
    store_u64(record->data, size);
    store_u64(record->data + 8, checksum64(record->data + sizeof(head), size));
    uint64_t at = atomic_load(&compaction->size);
    int rc = fs->ops->write_at(fs, compaction->journal, at, record->data, record->size);
    if (rc != 0) {
        atomic_store(&compaction->error, rc == ERR_IO ? ERR_NO_SPACE : rc);
        return;
    }
    atomic_store(&compaction->size, at + record->size);
}

/* Commits a record to the copy, unless the copy has it. */
static int commit_record(struct compaction *compaction, struct bytes record)
{
    struct store_read_batch read;
    int rc = store_batch_decode(record, &read);
    if (rc == 0 && read.meta.applied_index > compaction->applied_index) {
        rc = compaction->copy->ops->commit(compaction->copy, &read.batch);
        if (rc == 0) {
            compaction->applied_index = read.meta.applied_index;
        }
    }
    store_batch_finish(&read);
    return rc;
}

/* Brings the copy to the journal's present end. */
static int catch_up(struct compaction *compaction)
{
    struct fs *fs = compaction->files->dir->fs;
    uint64_t end = atomic_load(&compaction->size);
    int rc = atomic_load(&compaction->error);
    while (rc == 0 && compaction->read_to < end) {
        uint8_t head[RECORD_HEAD_BYTES];
        uint64_t at = compaction->read_to;
        rc = fs->ops->read_at(fs, compaction->journal, at, head, sizeof(head));
        uint64_t size = rc == 0 ? load_u64(head) : 0;
        if (rc == 0 && (size == 0 || size > end - at - sizeof(head))) {
            rc = ERR_CORRUPT;
        }
        uint8_t *record = rc == 0 ? malloc(size) : NULL;
        if (rc == 0 && record == NULL) {
            rc = ERR_NOMEM;
        }
        if (rc == 0) {
            rc = fs->ops->read_at(fs, compaction->journal, at + sizeof(head), record, size);
        }
        if (rc == 0 && checksum64(record, size) != load_u64(head + 8)) {
            rc = ERR_CORRUPT;
        }
        if (rc == 0) {
            rc = commit_record(compaction, (struct bytes){record, size});
        }
        free(record);
        compaction->read_to = at + sizeof(head) + size;
    }
    return rc;
}

/* ---- the copy ---- */

static int remove_file(struct node_files *files, const char *name)
{
    char path[PATH_MAX + 16];
    snprintf(path, sizeof(path), "%s/%s", files->dir->compacted_path, name);
    int rc = files->dir->fs->ops->remove(files->dir->fs, path);
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

static uint64_t with_margin(uint64_t bytes)
{
    uint64_t margin = MARGIN_BYTES_MIN + bytes / 8;
    return bytes + (margin < MARGIN_BYTES_MAX ? margin : MARGIN_BYTES_MAX);
}

static int make_space(struct node_files *files, struct store *store, char *reason, size_t size)
{
    if (files->make_space == NULL) {
        return 0;
    }
    struct store_stats stats;
    store->ops->get_stats(store, &stats);
    uint64_t needed = with_margin(stats.bytes_used - stats.bytes_free);
    uint64_t left = files->make_space(files->space_context, needed);
    uint64_t packed;
    /* The pages in use may be mostly empty. */
    if (left < needed && files->rewritten_bytes != NULL &&
        files->rewritten_bytes(store, left, &packed) == 0) {
        needed = with_margin(packed);
        left = files->make_space(files->space_context, needed);
    }
    if (left >= needed) {
        return 0;
    }
    snprintf(
        reason, size,
        "a copy of the store needs %llu MiB, the disk has %llu MiB left: purge data or add space",
        (unsigned long long)((needed + (1u << 20) - 1) >> 20), (unsigned long long)(left >> 20));
    return ERR_NO_SPACE;
}

/* Copies the store, opens the copy and reads all of it: damage must not get a new file. */
static int make_copy(struct compaction *compaction, struct store *store, char *reason, size_t size)
{
    struct node_files *files = compaction->files;
    struct store_kind *kind = files->store_kind;
    char path[PATH_MAX + 16];
    snprintf(path, sizeof(path), "%s/" SNAPSHOT_DATA_NAME, files->dir->compacted_path);
    int rc = files->rewrite != NULL
                 ? files->rewrite(store, files->dir->compacted_path, &files->is_cancelled)
                 : kind->copy(kind, store, path);
    if (rc != 0) {
        return rc == ERR_IO ? ERR_NO_SPACE : rc; /* a copy that failed has no file */
    }
    const struct store_place place = {.dir = files->dir->compacted_path,
                                      .home = files->dir->store_path};
    rc = kind->open(kind, &place, &compaction->copy, reason, size);
    bool is_done = false;
    while (rc == 0 && !is_done) {
        rc = atomic_load(&files->is_cancelled)
                 ? ERR_CLOSED
                 : kind->scrub(compaction->copy, VERIFY_ROWS, &is_done);
    }
    struct store_read *read;
    struct store_meta meta = {0};
    if (rc == 0) {
        rc = compaction->copy->ops->read_begin(compaction->copy, &read);
    }
    if (rc == 0) {
        rc = compaction->copy->ops->read_meta(read, &meta);
        compaction->copy->ops->read_end(read);
    }
    compaction->applied_index = meta.applied_index;
    return rc == ERR_IO ? ERR_CORRUPT : rc;
}

/* The journal has no sweeps. An erasure relies on the copy being swept as far as the store was. */
static int sweep_copy(struct compaction *compaction)
{
    bool is_done = false;
    int rc = 0;
    while (rc == 0 && !is_done) {
        rc = atomic_load(&compaction->files->is_cancelled)
                 ? ERR_CLOSED
                 : compaction->copy->ops->sweep(compaction->copy, SWEEP_ROWS, &is_done);
    }
    return rc;
}

/* While nothing is committed. */
static int finish(void *context)
{
    struct compaction *compaction = context;
    struct node_files *files = compaction->files;
    int rc = catch_up(compaction);
    rc = rc == 0 ? sweep_copy(compaction) : rc;
    if (rc == 0 && compaction->applied_index != chat_durable_applied(files->chat)) {
        rc = ERR_CORRUPT;
    }
    if (rc != 0) {
        return rc == ERR_IO ? ERR_CORRUPT : rc;
    }
    return data_dir_swap_compacted(files->dir);
}

static int replace_store(struct compaction *compaction, struct chat_backing *backing, char *reason,
                         size_t size)
{
    int rc = make_copy(compaction, chat_backing_store(backing), reason, size);
    for (int i = 0; i < ROUNDS_MAX && rc == 0; i++) {
        rc = atomic_load(&compaction->files->is_cancelled) ? ERR_CLOSED : catch_up(compaction);
        rc = rc == 0 ? sweep_copy(compaction) : rc;
        rc = rc == ERR_IO ? ERR_CORRUPT : rc; /* of the copy: the node goes on without it */
        if (atomic_load(&compaction->size) - compaction->read_to <= NEAR_BYTES) {
            break;
        }
    }
    if (rc == 0) {
        rc =
            chat_swap_store(compaction->files->chat, backing, compaction->copy, finish, compaction);
    }
    if (rc == 0) {
        compaction->copy = NULL; /* the chat owns it */
    }
    return rc;
}

static int open_journal(struct compaction *compaction)
{
    const struct data_dir *dir = compaction->files->dir;
    char path[PATH_MAX + 16];
    snprintf(path, sizeof(path), "%s/journal", dir->compacted_path);
    int rc = snapshot_clear_dir(dir->fs, dir->compacted_path);
    if (rc == 0) {
        rc = dir->fs->ops->make_dir(dir->fs, dir->compacted_path);
    }
    return rc == 0 ? dir->fs->ops->open(dir->fs, path, FS_OPEN_CREATE, &compaction->journal) : rc;
}

static int report_failure(int rc, const char *reason)
{
    log_warn("store", "the store is not compacted",
             LOG_STR("reason", reason[0] != '\0' ? reason : error_text(rc)));
    return rc;
}

int node_remove_snapshot_files(struct node_files *files)
{
    struct fs *fs = files->dir->fs;
    const char *dirs[] = {files->dir->snapshots_path, files->dir->incoming_path};
    int rc = 0;
    for (size_t i = 0; i < sizeof(dirs) / sizeof(dirs[0]) && rc == 0; i++) {
        rc = snapshot_clear_dir(fs, dirs[i]);
        rc = rc == 0 ? fs->ops->sync_dir(fs, dirs[i]) : rc;
        rc = rc == ERR_NOT_FOUND ? 0 : rc;
    }
    return rc;
}

int node_compact_store(struct node_files *files, char *reason, size_t reason_size)
{
    struct compaction compaction = {.follower.committed = committed, .files = files};
    struct fs *fs = files->dir->fs;
    struct chat_backing *backing = chat_hold_store(files->chat);
    struct store_stats before, after;
    struct store *store = chat_backing_store(backing);
    store->ops->get_stats(store, &before);
    chat_reset_imported_count(files->chat); /* an import causes one attempt, even if it fails */
    int rc = make_space(files, store, reason, reason_size);
    chat_release_store(files->chat, backing);
    if (rc == 0) {
        rc = open_journal(&compaction);
    }
    if (rc != 0) {
        return report_failure(rc == ERR_IO ? ERR_NO_SPACE : rc, reason);
    }
    backing = chat_follow_store(files->chat, &compaction.follower);
    rc = replace_store(&compaction, backing, reason, reason_size);
    chat_unfollow_store(files->chat);
    chat_release_store(files->chat, backing);
    fs->ops->close(fs, compaction.journal);
    buf_finish(&compaction.written);
    if (compaction.copy != NULL) {
        compaction.copy->ops->close(compaction.copy);
    }
    (void)remove_file(files, "journal");
    if (rc != 0) {
        (void)remove_file(files, SNAPSHOT_DATA_NAME);
        return report_failure(rc, reason);
    }
    backing = chat_hold_store(files->chat);
    store = chat_backing_store(backing);
    store->ops->get_stats(store, &after);
    chat_release_store(files->chat, backing);
    log_info("store", "the store is compacted", LOG_STR("event", "store_compacted"),
             LOG_U64("bytes_before", before.bytes_used), LOG_U64("bytes", after.bytes_used));
    return 0;
}
