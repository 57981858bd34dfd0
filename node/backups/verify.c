/* Reads what the backups need, rewrites what has a copy, and marks the damaged backups. It takes no
 * lock: what a pruning removes meanwhile belongs to no backup that is still listed afterwards.
 *
 * A chunk's slice follows from the first byte of its digest, and a backup's from the last byte of
 * its id. So a pass reads each object once, whenever it was written, and keeps nothing in memory
 * between slices. A chunk is damaged if it is missing or fails two readings. An error such as a
 * refused request fails the slice, and marks nothing. */
#include "backups/index.h"
#include "backups/manifest.h"
#include "base/errors.h"

#include <stdio.h>

enum verify_mode { VERIFY_OFFLINE, VERIFY_SLICES, VERIFY_REPAIR };

struct verify {
    struct backups *backups;
    enum verify_mode mode;
    unsigned first_slice;
    unsigned slice_count;
    backups_report_fn report;
    void *context;
    struct catalog catalog; /* at the start */
    struct chunks stock;    /* listed after that; marked: damaged */
    struct chunks rewritten;
    bool has_suspicion;
    struct backups_verified result;
};

/* `byte` is random, and the same at each verification. */
static bool is_in_slices(const struct verify *verify, uint8_t byte)
{
    const unsigned slice = byte / (256 / BACKUPS_SLICES);
    return slice >= verify->first_slice && slice < verify->first_slice + verify->slice_count;
}

static void report(struct verify *verify, const char *key, const char *finding)
{
    char line[BACKUPS_ERROR_BYTES + CONFIG_PATH_BYTES_MAX];
    (void)snprintf(line, sizeof(line), "%s%s: %s", verify->backups->destination->shown, key,
                   finding);
    verify->report(verify->context, line);
}

/* Takes the result of a write. Read-only credentials must not hide the findings. */
static int excuse_offline(struct verify *verify, int rc)
{
    if (rc == 0 || rc == ERR_CLOSED || verify->mode != VERIFY_OFFLINE) {
        return rc;
    }
    char line[BACKUPS_ERROR_BYTES + 64];
    (void)snprintf(line, sizeof(line), "cannot record the result for the next backup: %s",
                   verify->backups->errand.error);
    if (!verify->result.is_unrecorded) {
        verify->report(verify->context, line);
    }
    verify->result.is_unrecorded = true;
    verify->backups->errand.error[0] = '\0';
    return 0;
}

static void report_spared(struct verify *verify, const char *key, bool is_rewritten)
{
    verify->result.spared_count++;
    report(verify, key,
           is_rewritten ? "was missing or damaged, and is rewritten from a copy"
                        : "missing or damaged, but it has a copy");
}

/* ---- the catalog ---- */

static int rewrite_twin(struct verify *verify, const struct run *run, enum run_part part,
                        size_t twin, struct buf *contents)
{
    struct backups *backups = verify->backups;
    /* 0.2.0 wrote no origin, and one index. */
    const bool is_new = twin == 1 && !run->has_twin[part][twin] && !run->has[RUN_ORIGIN];
    bool is_skipped = is_new && verify->mode == VERIFY_OFFLINE;
    int rc = is_skipped ? 0 : run_find_unlisted(backups, run, &is_skipped);
    if (rc != 0 || is_skipped) {
        return rc;
    }
    char key[KEY_BYTES];
    run_write_key(backups, run, part, twin, key);
    if (run->sizes[part][twin] == OBJECT_SIZE_UNREADABLE) {
        report_spared(verify, key, false);
        return 0;
    }
    rc = part_seal(backups, run, part, contents);
    if (rc == 0) {
        rc = series_put_checked(backups, key, buf_bytes(contents));
    }
    if (!is_new) {
        report_spared(verify, key, rc == 0);
    }
    return excuse_offline(verify, rc);
}

static int check_twins(struct verify *verify, const struct run *run, enum run_part part)
{
    struct buf contents[RUN_TWINS] = {{0}};
    bool is_intact[RUN_TWINS] = {0};
    int rc = 0;
    for (size_t twin = 0; twin < RUN_TWINS && rc == 0; twin++) {
        rc = part_read_twin(verify->backups, run, part, twin, &contents[twin]);
        is_intact[twin] = rc == 0;
        rc = rc == ERR_CORRUPT ? 0 : rc;
    }
    if (rc == 0 && is_intact[0] != is_intact[1]) {
        const size_t damaged = is_intact[0] ? 1 : 0;
        rc = rewrite_twin(verify, run, part, damaged, &contents[1 - damaged]);
    }
    buf_finish(&contents[0]);
    buf_finish(&contents[1]);
    return rc;
}

/* A kill can leave one twin of an empty part, so that is no finding. */
static int complete_mark(struct verify *verify, const struct run *run, enum run_part part)
{
    bool is_skipped =
        verify->mode == VERIFY_OFFLINE || (run->has_twin[part][0] && run->has_twin[part][1]);
    const int rc = is_skipped ? 0 : run_find_unlisted(verify->backups, run, &is_skipped);
    return rc != 0 || is_skipped ? rc : run_mark(verify->backups, run, part);
}

static int look_for_missing(struct verify *verify, const struct run *run)
{
    SCOPED(index) index = {};
    const int rc = index_read(verify->backups, run, &index);
    for (size_t i = 0; rc == 0 && i < index.chunks.count; i++) {
        struct chunk *stored = chunks_find(&verify->stock, &index.chunks.items[i]);
        verify->has_suspicion |= stored == NULL;
        if (stored != NULL && stored->stored_size != index.chunks.items[i].stored_size) {
            stored->is_marked = true; /* until it is read */
        }
    }
    verify->has_suspicion |= rc == ERR_CORRUPT;
    return rc == 0 || rc == ERR_CORRUPT ? errand_look(&verify->backups->errand) : rc;
}

static int check_run(struct verify *verify, const struct run *run)
{
    verify->result.backup_count++;
    verify->has_suspicion |= run->has[RUN_DAMAGED] && verify->mode != VERIFY_SLICES;
    if (!is_in_slices(verify, (uint8_t)run->id)) {
        return run->is_head && !run->has[RUN_DAMAGED] ? look_for_missing(verify, run) : 0;
    }
    int rc = look_for_missing(verify, run);
    for (enum run_part part = RUN_CLAIM; part <= RUN_DONE && rc == 0; part++) {
        rc = part == RUN_CLAIM || part == RUN_DONE ? complete_mark(verify, run, part)
                                                   : check_twins(verify, run, part);
    }
    return rc;
}

static int check_pruned(struct verify *verify, const struct run *run)
{
    const bool lacks_twin = run->has_twin[RUN_PRUNED][0] != run->has_twin[RUN_PRUNED][1];
    return lacks_twin && verify->mode != VERIFY_OFFLINE ? run_mark(verify->backups, run, RUN_PRUNED)
                                                        : 0;
}

static void report_vanished(struct verify *verify, uint64_t run_id)
{
    char id[BACKUPS_ID_BYTES], finding[192];
    run_write_id(run_id, id);
    (void)snprintf(finding, sizeof(finding),
                   "backup %s has left the catalog without being pruned; let nothing else "
                   "delete there, such as a lifecycle rule",
                   id);
    report(verify, verify->backups->cluster, finding);
    verify->result.vanished_count++;
}

static int relist_vanished(struct verify *verify)
{
    struct backups *backups = verify->backups;
    SCOPED(manifest) manifest = {};
    int rc = manifest_read(backups, &verify->catalog, &manifest);
    if (rc != 0) {
        return rc;
    }
    for (size_t i = 0; i < manifest.count; i++) {
        if (manifest_has_vanished(&manifest, &verify->catalog, &manifest.entries[i])) {
            report_vanished(verify, manifest.entries[i].id);
        }
    }
    const struct run *newest = catalog_newest(&verify->catalog);
    for (size_t i = 0; i < verify->catalog.count; i++) {
        const struct run *run = &verify->catalog.runs[i];
        if ((newest == NULL || run > newest) && run_has_lost_claim(run) &&
            manifest_find(&manifest, run->id) == NULL) {
            report_vanished(verify, run->id);
        }
    }
    rc = manifest_relist(backups, &manifest, &verify->catalog);
    if (rc != 0) {
        verify->result.backup_count = verify->result.damaged_count = verify->result.vanished_count;
    }
    return excuse_offline(verify, rc);
}

/* No pruning removes the claim of a run after the newest backup, once that run is done. */
static void report_lost_claims(struct verify *verify)
{
    const struct catalog *catalog = &verify->catalog;
    const struct run *newest = catalog_newest(catalog);
    for (size_t i = 0; i < catalog->count; i++) {
        const struct run *run = &catalog->runs[i];
        if ((run->has[RUN_DONE] || run_has_lost_claim(run)) && (newest == NULL || run > newest)) {
            char key[KEY_BYTES];
            run_write_key(verify->backups, run, RUN_CLAIM, 0, key);
            report(verify, key,
                   run->has[RUN_DONE]
                       ? "missing; an empty object of this name lists the backup again"
                       : "missing; fetch -skip-damaged gets this backup if its index is intact");
            verify->result.backup_count++;
            verify->result.damaged_count++;
        }
    }
}

/* ---- chunks ---- */

static int note_chunk(void *context, struct chunk *chunk, int rc, struct bytes contents)
{
    struct verify *verify = context;
    chunks_find(&verify->stock, chunk)->is_marked = rc != 0;
    verify->backups->errand.done += chunk->stored_size;
    verify->result.read_bytes += rc == 0 ? chunk->stored_size : 0;
    return 0;
}

/* A chunk's name has its digest, so this needs no index. Later runs may still be writing theirs. */
static int read_chunks(struct verify *verify, bool only_marked)
{
    const struct run *newest = catalog_newest(&verify->catalog);
    SCOPED(chunks) wanted = {};
    int rc = 0;
    for (size_t i = 0; newest != NULL && i < verify->stock.count && rc == 0; i++) {
        const struct chunk *chunk = &verify->stock.items[i];
        if (only_marked ? chunk->is_marked
                        : is_in_slices(verify, chunk->hash[0]) && chunk->run <= newest->id) {
            verify->backups->errand.total += chunk->stored_size;
            rc = chunks_add(&wanted, chunk);
        }
    }
    verify->has_suspicion |= only_marked && wanted.count > 0;
    return rc == 0
               ? chunks_read(verify->backups, wanted.items, wanted.count, NULL, note_chunk, verify)
               : rc;
}

/* Errors: ERR_NOT_FOUND (`from` is damaged too). */
static int copy_chunk(struct backups *backups, const struct chunk *from, const char *to)
{
    char key[KEY_BYTES];
    SCOPED(buf) object = {}, contents = {};
    chunk_write_key(backups, from, key);
    const int reads_max = from->stored_size <= CHUNK_BYTES_MAX ? S3_READS_MAX : 0;
    int rc = ERR_CORRUPT;
    for (int reads = 0; reads < reads_max && s3_is_damage(rc); reads++) {
        rc = series_get(backups, key, from->stored_size, &object);
        rc = rc == 0 ? chunk_open(backups->key, from, &object, &contents) : rc;
    }
    if (rc != 0) {
        return rc == ERR_CORRUPT ? ERR_NOT_FOUND : rc;
    }
    rc = key_encrypt(backups->key, &object);
    return rc == 0 ? series_put_checked(backups, to, buf_bytes(&object)) : rc;
}

/* A run whose base lacks a chunk stores it under its own name. Errors: ERR_NOT_FOUND. */
static int rewrite_chunk(struct verify *verify, const struct chunk *chunk)
{
    if (chunks_find(&verify->rewritten, chunk) != NULL) {
        return 0;
    }
    char key[KEY_BYTES];
    chunk_write_key(verify->backups, chunk, key);
    int rc = ERR_NOT_FOUND;
    const struct chunk *copy = chunks_seek(&verify->stock, chunk->hash, 0);
    while (copy != NULL && copy->run < UINT64_MAX && rc == ERR_NOT_FOUND) {
        rc = copy->is_marked ? rc : copy_chunk(verify->backups, copy, key);
        copy = chunks_seek(&verify->stock, chunk->hash, copy->run + 1);
    }
    if (rc != 0) {
        return rc;
    }
    report_spared(verify, key, true);
    rc = chunks_add(&verify->rewritten, chunk);
    chunks_sort(&verify->rewritten);
    return rc;
}

/* ---- which backups are damaged ---- */

struct damage {
    size_t count; /* of objects */
    char first_key[KEY_BYTES];
};

/* `is_new`: the stock was listed before the backup, and so may lack its chunks. */
static int find_damage(struct verify *verify, const struct run *run, bool is_new,
                       struct damage *out)
{
    SCOPED(index) index = {};
    int rc = index_read(verify->backups, run, &index);
    const size_t count = rc == 0 ? index.chunks.count : 0;
    if (rc == ERR_CORRUPT) {
        run_write_key(verify->backups, run, RUN_INDEX, 0, out->first_key);
        out->count++;
        rc = 0;
    }
    for (size_t i = 0; i < count && rc == 0; i++) {
        const struct chunk *chunk = &index.chunks.items[i];
        const struct chunk *stored = chunks_find(&verify->stock, chunk);
        if (stored != NULL ? !stored->is_marked : is_new) {
            continue;
        }
        rc = verify->mode == VERIFY_REPAIR && chunks_can_replace(&verify->stock, chunk)
                 ? rewrite_chunk(verify, chunk)
                 : ERR_NOT_FOUND;
        if (rc == ERR_NOT_FOUND && out->count++ == 0) {
            chunk_write_key(verify->backups, chunk, out->first_key);
        }
        rc = rc == ERR_NOT_FOUND ? 0 : rc;
    }
    return rc == 0 ? errand_look(&verify->backups->errand) : rc;
}

static int set_mark(struct verify *verify, const struct run *run, enum run_part part,
                    bool is_wanted)
{
    if (is_wanted == run->has[part]) {
        return 0;
    }
    return excuse_offline(verify, (is_wanted ? run_mark : run_unmark)(verify->backups, run, part));
}

/* `before` is the run as it was listed at the start, or NULL. */
static int judge_run(struct verify *verify, const struct run *run, const struct run *before)
{
    struct damage damage = {0};
    int rc = find_damage(verify, run, before == NULL, &damage);
    const bool is_damaged = damage.count > 0;
    /* Only a complete reading proves that it is intact. */
    bool is_skipped = !is_damaged && (before == NULL || verify->mode == VERIFY_SLICES);
    if (rc == 0 && is_damaged) {
        rc = run_find_unlisted(verify->backups, run, &is_skipped);
    }
    if (rc != 0 || is_skipped) {
        return rc;
    }
    const bool was_damaged = before != NULL && before->has[RUN_DAMAGED];
    if (is_damaged && before != NULL && !(was_damaged && verify->mode == VERIFY_SLICES)) {
        char finding[128], more[64] = "";
        if (damage.count > 1) {
            (void)snprintf(more, sizeof(more), ", and %zu more like it", damage.count - 1);
        }
        (void)snprintf(finding, sizeof(finding), "missing or damaged; backup %s needs it%s",
                       run_describe(run).id, more);
        report(verify, damage.first_key, finding);
        verify->result.damaged_count++;
    }
    const bool was_tried = run->has[RUN_UNREPAIRED] || verify->mode == VERIFY_REPAIR;
    rc = set_mark(verify, run, RUN_UNREPAIRED, is_damaged && was_damaged && was_tried);
    return rc == 0 ? set_mark(verify, run, RUN_DAMAGED, is_damaged) : rc;
}

/* The second round marks the backups that were built on the damage meanwhile. */
static int judge(struct verify *verify, bool is_first_round)
{
    SCOPED(catalog) now = {};
    int rc = catalog_read(verify->backups, &now);
    for (size_t i = 0; i < now.count && rc == 0; i++) {
        const struct run *run = &now.runs[i];
        const struct run *before = catalog_find(&verify->catalog, run->id);
        if (run_is_backup(run) && (before != NULL && run_is_backup(before)) == is_first_round) {
            rc = judge_run(verify, run, is_first_round ? before : NULL);
        }
    }
    return rc;
}

static int check_all(struct verify *verify)
{
    const struct catalog *catalog = &verify->catalog;
    int rc = chunks_list(verify->backups, &verify->stock);
    for (size_t i = 0; i < catalog->count && rc == 0; i++) {
        const struct run *run = &catalog->runs[i];
        rc = run_is_backup(run) ? check_run(verify, run) : check_pruned(verify, run);
    }
    /* The second round is for what has failed, or has another size than its index says. */
    for (int round = 0; round < 2 && rc == 0; round++) {
        rc = read_chunks(verify, round == 1);
    }
    for (int round = 0; round < 2 && rc == 0 && verify->has_suspicion; round++) {
        rc = judge(verify, round == 0);
    }
    const bool are_counted = verify->result.vanished_count > 0 && verify->result.is_unrecorded;
    if (rc == 0 && verify->mode == VERIFY_OFFLINE && !are_counted) {
        report_lost_claims(verify);
    }
    return rc;
}

static int run_verification(struct verify verify, backups_report_fn report_line, void *context,
                            struct backups_verified *out)
{
    series_begin(verify.backups);
    verify.report = report_line;
    verify.context = context;
    int rc = catalog_read(verify.backups, &verify.catalog);
    if (rc == 0) {
        rc = relist_vanished(&verify);
    }
    if (rc == 0) {
        rc = check_all(&verify);
    }
    if (rc == 0) {
        *out = verify.result;
    }
    chunks_finish(&verify.rewritten);
    chunks_finish(&verify.stock);
    catalog_finish(&verify.catalog);
    return series_end(verify.backups, rc);
}

int backups_verify(struct backups *backups, backups_report_fn report_line, void *context,
                   struct backups_verified *out)
{
    const struct verify verify = {
        .backups = backups, .mode = VERIFY_OFFLINE, .slice_count = BACKUPS_SLICES};
    return run_verification(verify, report_line, context, out);
}

int backups_verify_slices(struct backups *backups, unsigned first, unsigned count,
                          backups_report_fn report_line, void *context,
                          struct backups_verified *out)
{
    const struct verify verify = {
        .backups = backups, .mode = VERIFY_SLICES, .first_slice = first, .slice_count = count};
    return run_verification(verify, report_line, context, out);
}

int backups_repair(struct backups *backups, backups_report_fn report_line, void *context,
                   struct backups_verified *out)
{
    const struct verify verify = {
        .backups = backups, .mode = VERIFY_REPAIR, .slice_count = BACKUPS_SLICES};
    return run_verification(verify, report_line, context, out);
}
