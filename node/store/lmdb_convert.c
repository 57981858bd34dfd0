/* Converts a store of an older format by writing a new file beside it.
 *
 * The old file is opened read-only, and one rename replaces it when the new file is complete and
 * durable. Until then an error, a cancellation or a crash leaves the old store as it was. The new
 * file has no name while it is written, so a crash leaves nothing to clean up either. */
#include "store/migration.h"

#include "base/errors.h"
#include "base/log.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <sys/statvfs.h>
#include <unistd.h>

#define DATA_NAME "data.mdb"
#define NEW_NAME "converted.mdb"
#define SPARE_PAGES 32 /* beyond the plan: LMDB's own pages, and those that commits replace */

static const struct migration_format *const formats[] = {&migration_format_1};

struct conversion {
    struct migration migration;
    const struct migration_format *format;
    int dir_fd;
    uint64_t map_bytes_max;
    uint64_t store_bytes; /* upper estimate of the new file */
    int new_fd;
    bool is_named; /* the new file is NEW_NAME */
    char new_path[32];
    char *error;
    size_t error_size;
};

static uint64_t mib_above(uint64_t bytes)
{
    return (bytes + (UINT64_C(1) << 20) - 1) >> 20;
}

static int check_space(struct conversion *conversion)
{
    const struct migration *migration = &conversion->migration;
    const char *path = migration->old->path;
    if (conversion->store_bytes > conversion->map_bytes_max) {
        /* A node keeps an eighth in reserve, and needs some space above that to accept writes. */
        uint64_t advised = conversion->store_bytes / 4 * 5 + (UINT64_C(1) << 20);
        snprintf(conversion->error, conversion->error_size,
                 "%s: not converted from format %" PRIu32 ": the new store may exceed "
                 "limits.store_size; raise that to at least %" PRIu64
                 "MiB (the store is unchanged)",
                 path, conversion->format->version, mib_above(advised));
        return ERR_NO_SPACE;
    }
    struct statvfs volume;
    if (fstatvfs(conversion->dir_fd, &volume) != 0 || volume.f_blocks == 0) {
        return 0; /* unknown: running out of space later is safe too */
    }
    uint64_t needed = conversion->store_bytes + migration->plan.scratch_bytes;
    uint64_t available = volume.f_bavail * volume.f_frsize;
    if (needed > available) {
        snprintf(conversion->error, conversion->error_size,
                 "%s: not converted from format %" PRIu32 ": that needs %" PRIu64
                 " MiB of free space, and the volume has %" PRIu64
                 " MiB; free some space (the store is unchanged)",
                 path, conversion->format->version, mib_above(needed), available >> 20);
        return ERR_NO_SPACE;
    }
    return 0;
}

/* Creates a file without a name. If the file system lacks O_TMPFILE, the file is NEW_NAME. */
static int create_file(struct conversion *conversion, int *out)
{
    int fd = openat(conversion->dir_fd, ".", O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
    if (fd < 0 && errno == EOPNOTSUPP) {
        fd = openat(conversion->dir_fd, NEW_NAME, O_CREAT | O_EXCL | O_RDWR | O_CLOEXEC, 0600);
        conversion->is_named = true;
    }
    *out = fd;
    return fd >= 0 ? 0 : store_error_of(errno);
}

static int write_new_store(struct conversion *conversion)
{
    int rc = create_file(conversion, &conversion->migration.scratch_fd);
    (void)unlinkat(conversion->dir_fd, NEW_NAME, 0);
    if (rc == 0) {
        rc = create_file(conversion, &conversion->new_fd);
    }
    if (rc != 0) {
        return rc;
    }
    snprintf(conversion->new_path, sizeof(conversion->new_path), "/proc/self/fd/%d",
             conversion->new_fd);
    uint64_t map_bytes = 2 * conversion->store_bytes;
    const struct store_lmdb_options options = {
        .copy = conversion->new_path,
        .is_copy_writable = true,
        .is_copy_new = true,
        .map_bytes_max =
            map_bytes < conversion->map_bytes_max ? map_bytes : conversion->map_bytes_max,
    };
    struct store *target;
    char ignored[1];
    rc = store_lmdb_open(&options, &target, ignored, sizeof(ignored));
    if (rc == 0) {
        rc = migration_run(&conversion->migration, conversion->format, (struct lmdb_store *)target);
        target->ops->close(target);
    }
    if (rc == 0) {
        rc = store_file_clear_open_flags(conversion->new_fd);
    }
    return rc == 0 && fsync(conversion->new_fd) != 0 ? store_error_of(errno) : rc;
}

static int replace_old_store(struct conversion *conversion)
{
    const struct store_conversion_hooks *hooks = conversion->migration.hooks;
    int dir = conversion->dir_fd;
    if (!conversion->is_named &&
        linkat(AT_FDCWD, conversion->new_path, dir, NEW_NAME, AT_SYMLINK_FOLLOW) != 0) {
        return store_error_of(errno);
    }
    int rc = fsync(conversion->new_fd) == 0 ? 0 : ERR_IO; /* the link count */
    if (rc == 0 && hooks->before_replace != NULL) {
        rc = hooks->before_replace(hooks->context);
    }
    if (rc == 0 && renameat(dir, NEW_NAME, dir, DATA_NAME) != 0) {
        rc = store_error_of(errno);
    }
    return rc == 0 && fsync(dir) != 0 ? ERR_IO : rc;
}

static int convert(struct conversion *conversion)
{
    struct migration *migration = &conversion->migration;
    const char *path = migration->old->path;
    int rc = conversion->format->plan(migration);
    if (rc != 0) {
        return rc;
    }
    conversion->store_bytes =
        migration->plan.store_bytes + SPARE_PAGES * (uint64_t)sysconf(_SC_PAGESIZE);
    (void)unlinkat(conversion->dir_fd, NEW_NAME, 0); /* from a crash */
    rc = check_space(conversion);
    if (rc != 0) {
        return rc;
    }
    log_release(false); /* a starting daemon holds its lines back, and this takes a while */
    log_info(
        "store", "converting the store to a newer format; this node serves afterwards",
        LOG_STR("event", "store_conversion_started"), LOG_STR("file", path),
        LOG_U64("from_format", conversion->format->version),
        LOG_U64("to_format", STORE_FORMAT_VERSION),
        LOG_U64("messages", migration->old_state.meta.message_count),
        LOG_U64("space_needed_bytes", conversion->store_bytes + migration->plan.scratch_bytes));
    rc = write_new_store(conversion);
    if (rc == 0) {
        rc = replace_old_store(conversion);
    }
    if (rc == 0) {
        log_info("store", "the store is converted", LOG_STR("event", "store_conversion_finished"),
                 LOG_STR("file", path),
                 LOG_U64("messages", migration->old_state.meta.message_count));
    } else if (rc == ERR_CLOSED) {
        log_info("store", "the conversion is cancelled; the store is unchanged",
                 LOG_STR("event", "store_conversion_cancelled"), LOG_STR("file", path));
    }
    return rc;
}

static int convert_and_clean_up(struct conversion *conversion)
{
    struct migration *migration = &conversion->migration;
    const struct store_guard *outer = store_fault_enter(&migration->old->guard);
    int rc = store_error_of(mdb_txn_begin(migration->old->env, NULL, MDB_RDONLY, &migration->read));
    if (rc == 0) {
        rc = convert(conversion);
        mdb_txn_abort(migration->read);
    }
    store_fault_leave(outer);
    (void)unlinkat(conversion->dir_fd, NEW_NAME, 0);
    if (migration->scratch_fd >= 0) {
        close(migration->scratch_fd);
    }
    if (conversion->new_fd >= 0) {
        close(conversion->new_fd);
    }
    if (rc != 0 && conversion->error[0] == '\0') {
        snprintf(conversion->error, conversion->error_size,
                 "%s: not converted from format %" PRIu32 ": %s", migration->old->path,
                 conversion->format->version, error_text(rc));
    }
    return rc;
}

int store_lmdb_convert(const struct store_lmdb_options *options,
                       const struct store_conversion_hooks *hooks, char *error, size_t error_size)
{
    char path[PATH_MAX + sizeof(DATA_NAME)];
    snprintf(path, sizeof(path), "%s/" DATA_NAME, options->dir);
    const struct store_lmdb_options as_it_is = {.dir = options->dir,
                                                .copy = path,
                                                .is_untrusted = options->is_untrusted,
                                                .is_any_format = true};
    struct store *old;
    int rc = store_lmdb_open(&as_it_is, &old, error, error_size);
    if (rc != 0) {
        /* No release can open such a file; store_lmdb_open() creates it or reports the damage. */
        return rc == ERR_NOT_FOUND || rc == ERR_CORRUPT ? 0 : rc;
    }
    struct conversion conversion = {
        .migration = {.old = (struct lmdb_store *)old, .scratch_fd = -1, .hooks = hooks},
        .dir_fd = ((struct lmdb_store *)old)->guard.dir_fd,
        .map_bytes_max = options->map_bytes_max,
        .new_fd = -1,
        .error = error,
        .error_size = error_size,
    };
    for (size_t i = 0; i < sizeof(formats) / sizeof(formats[0]); i++) {
        if (formats[i]->version == conversion.migration.old->format) {
            conversion.format = formats[i];
        }
    }
    if (conversion.format != NULL) {
        error[0] = '\0';
        rc = convert_and_clean_up(&conversion);
    }
    old->ops->close(old);
    return rc;
}
