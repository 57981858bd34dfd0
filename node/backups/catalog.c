/* The names in the catalog. */
#include "backups/catalog.h"

#include "base/array.h"
#include "base/checksum.h"
#include "base/hex.h"

#include <inttypes.h>
#include <stdio.h>

#define FOLDER "catalog"
#define LISTINGS_MAX 16
#define COPY "-copy"
#define NAMES_MAX ((size_t)BACKUPS_CATALOG_MAX * RUN_PARTS * RUN_TWINS)

static const char *const part_names[RUN_PARTS] = {
    [RUN_CLAIM] = "claim-",  [RUN_INDEX] = "index",     [RUN_ORIGIN] = "origin-",
    [RUN_DONE] = "done-",    [RUN_DAMAGED] = "damaged", [RUN_UNREPAIRED] = "unrepaired",
    [RUN_PRUNED] = "pruned",
};

static bool has_twins(enum run_part part)
{
    return part != RUN_DAMAGED && part != RUN_UNREPAIRED;
}

/* Takes exactly `digits` hexadecimal digits and, unless the text ends, a dash. */
static bool take_number(const char **text, size_t digits, uint64_t *out)
{
    if (strspn(*text, HEX_DIGITS) != digits) {
        return false;
    }
    *out = 0;
    for (size_t i = 0; i < digits; i++) {
        *out = *out << 4 | (uint64_t)hex_digit((uint8_t)(*text)[i]);
    }
    *text += digits;
    const char next = **text;
    *text += next == '-' ? 1 : 0;
    return next == '\0' || next == '-';
}

static bool take_word(const char **text, const char *word)
{
    const bool is_there = strncmp(*text, word, strlen(word)) == 0;
    *text += is_there ? strlen(word) : 0;
    return is_there;
}

static bool take_id(const char **text, uint64_t *out)
{
    uint64_t serial, tag;
    if (!take_number(text, 8, &serial) || !take_number(text, 8, &tag)) {
        return false;
    }
    *out = serial << 32 | tag;
    return true;
}

bool run_read_id(const char *text, uint64_t *out)
{
    return take_id(&text, out);
}

uint64_t run_id_of(const char *text)
{
    uint64_t id = 0;
    return take_id(&text, &id) ? id : 0;
}

void run_write_id(uint64_t id, char out[BACKUPS_ID_BYTES])
{
    (void)snprintf(out, BACKUPS_ID_BYTES, "%08" PRIx32 "-%08" PRIx32, (uint32_t)(id >> 32),
                   (uint32_t)id);
}

uint64_t run_bytes(const struct run *run)
{
    uint64_t bytes = 0;
    for (size_t part = 0; part < RUN_PARTS; part++) {
        bytes += (uint64_t)run->sizes[part][0] + run->sizes[part][1];
    }
    return bytes;
}

struct backups_entry run_describe(const struct run *run)
{
    struct backups_entry entry = {.unix_ms = (int64_t)run->unix_ms,
                                  .index = run->log_index,
                                  .state_hash = run->is_encrypted ? 0 : run->state_hash,
                                  .is_damaged = run->has[RUN_DAMAGED],
                                  .is_foreign = (run->flags & RUN_IS_FOREIGN) != 0,
                                  .is_extra = (run->flags & RUN_IS_EXTRA) != 0,
                                  .is_unrepaired =
                                      run->has[RUN_DAMAGED] && run->has[RUN_UNREPAIRED],
                                  .is_encrypted = run->is_encrypted,
                                  .is_unlisted = run->is_unlisted,
                                  .history = run->history,
                                  .is_head = run->is_head};
    run_write_id(run->id, entry.id);
    return entry;
}

void run_write_key(const struct backups *backups, const struct run *run, enum run_part part,
                   size_t twin, char out[KEY_BYTES])
{
    char name[KEY_BYTES], details[64] = "", id[BACKUPS_ID_BYTES], other[BACKUPS_ID_BYTES];
    if (part == RUN_CLAIM) {
        run_write_id(run->base, details);
    } else if (part == RUN_ORIGIN) {
        run_write_id(run->label, id);
        run_write_id(run->epoch, other);
        (void)snprintf(details, sizeof(details), "%s-%s", id, other);
    } else if (part == RUN_DONE) {
        (void)snprintf(details, sizeof(details), "%012" PRIx64 "-%016" PRIx64 "-%016" PRIx64 "-%x",
                       run->unix_ms, run->log_index, run->state_hash, (unsigned)run->flags);
    }
    run_write_id(run->id, id);
    (void)snprintf(name, sizeof(name), "v%d-%s-%.16s%s%s",
                   run->is_encrypted ? BACKUPS_FORMAT_ENCRYPTED : BACKUPS_FORMAT_VERSION, id,
                   part_names[part], details, twin == 0 ? "" : COPY);
    series_write_key(backups, FOLDER, name, out);
}

void run_add_keys(const struct backups *backups, const struct run *run, enum run_part part,
                  struct batch *batch)
{
    for (size_t twin = 0; twin < (has_twins(part) ? RUN_TWINS : 1); twin++) {
        run_write_key(backups, run, part, twin, batch_add(batch)->key);
    }
}

int run_mark(struct backups *backups, const struct run *run, enum run_part part)
{
    struct batch batch = {0};
    run_add_keys(backups, run, part, &batch);
    return backups->destination->ops->put(backups->destination, &batch);
}

int run_unmark(struct backups *backups, const struct run *run, enum run_part part)
{
    struct batch batch = {0};
    run_add_keys(backups, run, part, &batch);
    return series_remove(backups, &batch);
}

/* ---- reading ---- */

struct reading {
    struct backups *backups;
    struct catalog *catalog;
    uint64_t digest; /* of the names, in any order */
};

static bool take_details(const char **text, enum run_part part, struct run *run)
{
    switch (part) {
    case RUN_CLAIM:
        return take_id(text, &run->base);
    case RUN_ORIGIN:
        return take_id(text, &run->label) && take_id(text, &run->epoch) && run->epoch <= run->id;
    case RUN_DONE:
        return take_number(text, 12, &run->unix_ms) && take_number(text, 16, &run->log_index) &&
               take_number(text, 16, &run->state_hash) && take_number(text, 1, &run->flags);
    default:
        return true;
    }
}

/* Makes a run of one object. */
static bool parse_name(const char *text, uint64_t size, struct run *run)
{
    if (!take_id(&text, &run->id) || run->id == 0) {
        return false;
    }
    size_t part = 0;
    while (part < RUN_PARTS && !take_word(&text, part_names[part])) {
        part++;
    }
    if (part == RUN_PARTS || !take_details(&text, part, run)) {
        return false;
    }
    text -= text[-1] == '-' ? 1 : 0; /* a number takes the dash after it */
    const size_t twin = has_twins(part) && take_word(&text, COPY) ? 1 : 0;
    run->has[part] = run->has_twin[part][twin] = true;
    run->sizes[part][twin] = size < UINT32_MAX ? (uint32_t)size : UINT32_MAX;
    return text[0] == '\0';
}

static int add_name(void *context, const char *name, uint64_t size)
{
    struct reading *reading = context;
    struct catalog *catalog = reading->catalog;
    struct backups *backups = reading->backups;
    char *rest;
    const unsigned long version = name[0] == 'v' ? strtoul(name + 1, &rest, 10) : 0;
    if (version == 0 || rest[0] != '-') {
        return 0;
    }
    if (version > BACKUPS_FORMAT_ENCRYPTED) {
        return errand_fail(&backups->errand, ERR_VERSION,
                           "%s%s has backups of format %lu, and this program knows format %d; "
                           "use a newer version",
                           backups->destination->shown, backups->cluster, version,
                           BACKUPS_FORMAT_ENCRYPTED);
    }
    struct run run = {.is_encrypted = version == BACKUPS_FORMAT_ENCRYPTED};
    if ((backups->key != NULL && !run.is_encrypted) || !parse_name(rest + 1, size, &run)) {
        return 0;
    }
    reading->digest += checksum64(name, strlen(name));
    const int rc = catalog->count < NAMES_MAX
                       ? ARRAY_RESERVE(&catalog->runs, catalog->count, &catalog->capacity)
                       : ERR_FULL;
    if (rc == 0) {
        catalog->runs[catalog->count++] = run;
    }
    return rc;
}

static int compare_runs(const void *left, const void *right)
{
    const uint64_t a = ((const struct run *)left)->id;
    const uint64_t b = ((const struct run *)right)->id;
    return (a > b) - (a < b);
}

static void merge_parts(struct catalog *catalog)
{
    if (catalog->count == 0) {
        return;
    }
    qsort(catalog->runs, catalog->count, sizeof(*catalog->runs), compare_runs);
    struct run *run = catalog->runs;
    for (size_t i = 1; i < catalog->count; i++) {
        const struct run *part = &catalog->runs[i];
        if (part->id != run->id) {
            *++run = *part;
            continue;
        }
        for (size_t k = 0; k < RUN_PARTS; k++) {
            run->has[k] |= part->has[k];
            for (size_t twin = 0; twin < RUN_TWINS; twin++) {
                run->has_twin[k][twin] |= part->has_twin[k][twin];
                run->sizes[k][twin] |= part->sizes[k][twin];
            }
        }
        run->base |= part->base;
        run->label |= part->label;
        run->epoch |= part->epoch;
        run->unix_ms |= part->unix_ms;
        run->log_index |= part->log_index;
        run->state_hash |= part->state_hash;
        run->flags |= part->flags;
    }
    catalog->count = (size_t)(run - catalog->runs) + 1;
}

void catalog_find_histories(struct catalog *catalog)
{
    struct run *runs = catalog->runs;
    catalog->epoch = 0;
    catalog->history_count = 0;
    for (size_t i = catalog->count; i-- > 0;) {
        if (!run_is_backup(&runs[i])) {
            continue;
        }
        catalog->epoch = runs[i].epoch > catalog->epoch ? runs[i].epoch : catalog->epoch;
        if (!runs[i].has[RUN_ORIGIN] && (runs[i].flags & RUN_HAS_LABEL) != 0) {
            runs[i].label = runs[i].id;
        }
        runs[i].history = runs[i].id < catalog->epoch ? 0 : runs[i].label;
        runs[i].is_head = true;
        for (size_t k = i + 1; k < catalog->count && runs[i].is_head; k++) {
            runs[i].is_head = !run_is_backup(&runs[k]) || runs[k].history != runs[i].history;
        }
        catalog->history_count += runs[i].is_head;
    }
}

/* A listing is not atomic, but two in a row that agree show one state. */
int catalog_read(struct backups *backups, struct catalog *catalog)
{
    uint64_t before = 0;
    for (int i = 0; i < LISTINGS_MAX; i++) {
        struct reading reading = {.backups = backups, .catalog = catalog};
        catalog->count = 0;
        const int rc = series_list(backups, FOLDER, add_name, &reading);
        if (rc != 0) {
            return rc;
        }
        if (i > 0 && reading.digest == before) {
            merge_parts(catalog);
            catalog_find_histories(catalog);
            return 0;
        }
        before = reading.digest;
    }
    return errand_fail(&backups->errand, ERR_BUSY, "%s%s keeps changing; try again",
                       backups->destination->shown, backups->cluster);
}

void catalog_finish(struct catalog *catalog)
{
    free(catalog->runs);
    *catalog = (struct catalog){0};
}

const struct run *catalog_find(const struct catalog *catalog, uint64_t id)
{
    const struct run wanted = {.id = id};
    return catalog->count == 0
               ? NULL
               : bsearch(&wanted, catalog->runs, catalog->count, sizeof(wanted), compare_runs);
}

const struct run *catalog_newest(const struct catalog *catalog)
{
    for (size_t i = catalog->count; i-- > 0;) {
        if (run_is_backup(&catalog->runs[i])) {
            return &catalog->runs[i];
        }
    }
    return NULL;
}

int run_find_unlisted(struct backups *backups, const struct run *run, bool *is_unlisted)
{
    SCOPED(catalog) now = {};
    const int rc = catalog_read(backups, &now);
    const struct run *found = rc == 0 ? catalog_find(&now, run->id) : NULL;
    *is_unlisted =
        found == NULL || !(run->is_unlisted ? found->has[RUN_INDEX] : run_is_backup(found));
    return rc;
}
