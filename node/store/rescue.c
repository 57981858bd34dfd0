/* The course of a rescue, and its meta rows, values and records. */
#include "store/rescue_internal.h"

#include "base/errors.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum { SCRUB_ROWS = 4096 };

/* ---- meta rows, values and records ---- */

static const char *const meta_names[] = {"commands", "contents", "format", "state"};
enum { META_NAMES = sizeof(meta_names) / sizeof(*meta_names) };

struct meta_rows {
    struct rescue *rescue;
    bool is_copied[META_NAMES];
    bool has_damaged;
};

static int copy_meta_row(void *context, struct bytes key, struct bytes body)
{
    struct meta_rows *rows = context;
    for (size_t i = 0; i < META_NAMES; i++) {
        rows->is_copied[i] |= bytes_equal(key, bytes_of_text(meta_names[i]));
    }
    return rescue_put_row(rows->rescue, ROW_META, key, body);
}

static int lose_meta_row(void *context, struct bytes key, struct bytes value)
{
    ((struct meta_rows *)context)->has_damaged = true;
    return 0;
}

/* Finds a row without LMDB's sizes and offsets: its value follows its key, and ends where the
 * checksum fits. The meta rows share one page. */
static bool find_meta_row(const struct rescue *rescue, struct bytes key, struct bytes *body)
{
    const struct bytes nodes = store_scan_root_nodes(&rescue->scan, ROW_META);
    const uint8_t *data = nodes.data;
    uint64_t hash;
    for (size_t at = key.size; at < nodes.size; at++) {
        bool is_after_key = memcmp(data + at - key.size, key.data, key.size) == 0;
        for (size_t size = 1; is_after_key && size <= nodes.size - at; size++) {
            if (row_open(ROW_META, key, (struct bytes){data + at, size}, body, &hash) == 0) {
                return true;
            }
        }
    }
    return false;
}

static int copy_meta_rows(struct rescue *rescue)
{
    struct meta_rows rows = {.rescue = rescue};
    int rc = rescue_read(rescue, ROW_META, copy_meta_row, lose_meta_row, &rows);
    for (size_t i = 0; rc == 0 && i < META_NAMES; i++) {
        const struct bytes key = bytes_of_text(meta_names[i]);
        struct bytes body;
        if (!rows.is_copied[i] && find_meta_row(rescue, key, &body)) {
            rescue_report(rescue, "meta row \"%s\": found by its checksum; nothing is lost",
                          meta_names[i]);
            rc = copy_meta_row(&rows, key, body);
        } else if (!rows.is_copied[i] && rows.has_damaged) {
            rescue_report(rescue, "meta row \"%s\": left out", meta_names[i]);
        }
    }
    if (rows.has_damaged) {
        rescue_report(rescue, "meta rows: their page is damaged");
    }
    return rc;
}

/* Takes the old state, with totals that begin at zero. */
static int rescue_meta(struct rescue *rescue)
{
    struct store_writer *writer = &rescue->writer;
    uint32_t version;
    int rc = store_error_of(mdb_drop(writer->txn, writer->store->databases[ROW_META], 0));
    rc = rc == 0 ? copy_meta_rows(rescue) : rc;
    rc = rc == 0 ? rescue_commit(rescue) : rc; /* reads accept only rows inside the map */
    rc = rc == 0 ? store_format_read(writer->store, writer->txn, &version) : rc;
    rc = rc == 0 ? store_state_read(writer->store, writer->txn, &writer->state) : rc;
    memcpy(rescue->expected, writer->state.totals, sizeof(rescue->expected));
    writer->state = (struct store_state){.meta = writer->state.meta};
    return rc == ERR_NOT_FOUND ? ERR_CORRUPT : rc;
}

static int copy_value(void *context, struct bytes key, struct bytes body)
{
    return rescue_put_row(context, store_is_record(key) ? ROW_RECORDS : ROW_VALUES, key, body);
}

static int lose_value(void *context, struct bytes key, struct bytes value)
{
    rescue_report(context, "key \"%.*s\": left out", (int)key.size, (const char *)key.data);
    return 0;
}

static int lose_record(void *context, struct bytes key, struct bytes value)
{
    const struct store_rescue *options = ((struct rescue *)context)->options;
    return options->report_record(options->context, key, false);
}

static int rescue_rows(struct rescue *rescue)
{
    struct store_state *state = &rescue->writer.state;
    int rc = rescue_meta(rescue);
    rc = rc == 0 ? rescue_channels(rescue) : rc;
    rc = rc == 0 ? rescue_read(rescue, ROW_VALUES, copy_value, lose_value, rescue) : rc;
    rc = rc == 0 ? rescue_read(rescue, ROW_RECORDS, copy_value, lose_record, rescue) : rc;
    state->meta.channel_count = state->totals[ROW_CHANNELS].rows;
    state->meta.message_count = state->totals[ROW_MESSAGES].rows;
    state->meta.value_count = state->totals[ROW_VALUES].rows;
    /* Restored nodes compare this, so the result cannot pass for an undamaged backup. */
    state->meta.result_hash += rescue->findings;
    return rc == 0 ? store_state_write(rescue->writer.store, rescue->writer.txn, state) : rc;
}

/* ---- the files ---- */

static int fill_store(struct rescue *rescue, struct store *store)
{
    int rc = store_writer_begin(&rescue->writer, (struct lmdb_store *)store);
    rc = rc == 0 ? rescue_rows(rescue) : rc;
    if (rescue->writer.txn != NULL) {
        rc = store_writer_end(&rescue->writer, rc);
    }
    return rc;
}

static int write_store(struct rescue *rescue, const char *dir)
{
    const struct store_lmdb_options options = {.dir = dir,
                                               .map_bytes_max = rescue->options->map_bytes_max};
    char error[256];
    struct store *store;
    int rc = store_lmdb_open(&options, &store, error, sizeof(error));
    if (rc != 0) {
        return rc;
    }
    rc = fill_store(rescue, store);
    store->ops->close(store);
    return rc;
}

static bool is_sound(const char *dir, uint64_t map_bytes_max)
{
    const struct store_lmdb_options options = {
        .dir = dir, .map_bytes_max = map_bytes_max, .is_untrusted = true};
    char error[256];
    struct store *store;
    int rc = store_lmdb_open(&options, &store, error, sizeof(error));
    if (rc != 0) {
        return false;
    }
    for (bool is_done = false; rc == 0 && !is_done;) {
        rc = store_lmdb_scrub(store, SCRUB_ROWS, &is_done);
    }
    store->ops->close(store);
    return rc == 0;
}

int store_rescue(const char *dir, const struct store_rescue *options)
{
    char path[PATH_MAX + 16];
    snprintf(path, sizeof(path), "%s/data.mdb", dir);
    struct rescue rescue = {.options = options};
    if (is_sound(dir, options->map_bytes_max)) {
        return 0;
    }
    int rc = store_scan_open(&rescue.scan, path);
    if (rc != 0) {
        return rc == ERR_IO || rc == ERR_NOMEM ? rc : 0;
    }
    /* The map keeps the old file. */
    rc = unlink(path) == 0 ? 0 : ERR_IO;
    snprintf(path, sizeof(path), "%s/" STORE_SUSPECT_FILE, dir);
    (void)unlink(path);
    rc = rc == 0 ? write_store(&rescue, dir) : rc;
    store_scan_close(&rescue.scan);
    if (rc == 0 && rescue.findings == 0) {
        rescue_report(&rescue, "the structure of the store is rebuilt; nothing is lost");
    }
    return rc;
}

int store_rescue_dump(int fd, struct store *to, const struct store_rescue *options)
{
    char path[64];
    (void)snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
    struct rescue rescue = {.options = options, .has_lost_ids = options->has_lost_ids};
    int rc = store_scan_open(&rescue.scan, path);
    if (rc == 0) {
        rc = fill_store(&rescue, to);
        store_scan_close(&rescue.scan);
    }
    return rc;
}
