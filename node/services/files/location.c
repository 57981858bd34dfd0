/* Reads and writes the file `location`. */
#include "services/files/location.h"

#include "base/errors.h"
#include "base/log.h"
#include "chat/files/file_queries.h"
#include "driver/snapshots/backup_source.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define FILE_NAME "location"
#define TEXT_BYTES (PATH_MAX + 512)

static void describe(const struct dispatch_options *options, char out[TEXT_BYTES])
{
    const char *path = options->backups->dir->path;
    char real[PATH_MAX];
    (void)snprintf(out, TEXT_BYTES, "%s %s", realpath(path, real) != NULL ? real : path,
                   options->raft_addr != NULL ? options->raft_addr : "");
}

void location_save(const struct dispatch *dispatch)
{
    char text[TEXT_BYTES];
    describe(&dispatch->options, text);
    const int rc =
        data_dir_write_file(dispatch->options.backups->dir, FILE_NAME, bytes_of_text(text));
    if (rc != 0) {
        log_warn("files", "the data_dir cannot record its location: check its disk, and restart",
                 LOG_STR("event", "location_not_saved"), LOG_STR("cause", error_text(rc)));
    }
}

/* A node with cluster.join has no address in its configuration, so its text ends after the path. */
static bool is_without_address(const char *text, const char *whole)
{
    const size_t size = strlen(text);
    return size > 0 && text[size - 1] == ' ' && strncmp(text, whole, size) == 0 &&
           strchr(whole + size, ' ') == NULL;
}

/* An earlier release has recorded no location. A copy of its files shows by a LOCK that was created
 * after the last token in the store. A restored store has no cluster id yet. */
static bool is_newer_than_contents(const struct dispatch *dispatch)
{
    static const uint8_t no_cluster[CLUSTER_ID_BYTES];
    char path[PATH_MAX];
    struct statx lock;
    struct store_meta meta;
    SCOPED(buf) memory = {};
    struct file_bucket record = {0};
    chat_get_meta(dispatch->chat, &meta);
    (void)chat_get_file_bucket(dispatch->chat, &memory, &record);
    (void)snprintf(path, sizeof(path), "%s/LOCK", dispatch->options.backups->dir->path);
    return record.marked_ms > 0 && memcmp(meta.cluster_id, no_cluster, sizeof(no_cluster)) != 0 &&
           statx(AT_FDCWD, path, 0, STATX_BTIME, &lock) == 0 &&
           (lock.stx_mask & STATX_BTIME) != 0 &&
           (uint64_t)lock.stx_btime.tv_sec * 1000 + lock.stx_btime.tv_nsec / NS_PER_MS >
               record.marked_ms;
}

bool location_has_changed(const struct dispatch *dispatch)
{
    char now[TEXT_BYTES];
    char before[TEXT_BYTES] = "";
    size_t size;
    describe(&dispatch->options, now);
    const int rc = data_dir_read_file(dispatch->options.backups->dir, FILE_NAME, before,
                                      sizeof(before), &size);
    if (strcmp(before, now) == 0 || is_without_address(now, before)) {
        return false;
    }
    if (rc == ERR_NOT_FOUND ? !is_newer_than_contents(dispatch) : is_without_address(before, now)) {
        location_save(dispatch);
        return false;
    }
    log_warn(
        "files",
        "the data_dir was moved or copied: nothing is deleted from S3 before raftogramctl file own",
        LOG_STR("event", "data_dir_moved"), LOG_STR("from", before), LOG_STR("to", now));
    return true;
}
