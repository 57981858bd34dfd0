/* The objects take the place of the backup's end, a batch at a time. For stdout, what is final is
 * passed on and freed after each batch, so the file never holds all of them. */
#include "cluster/backup_complete.h"

#include "backup/measure.h"
#include "base/array.h"
#include "base/errors.h"
#include "base/hex.h"
#include "base/progress.h"
#include "base/write.h"
#include "cli/complain.h"
#include "cli/stop.h"
#include "cluster/backup_objects.h"
#include "cluster/backup_walk.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#define BATCH_BYTES (UINT64_C(64) << 20) /* a batch is full with this many */
#define SHOWN_MAX 100

struct completion {
    struct cluster *cluster;
    const struct arguments *arguments;
    const char *name;
    int fd;
    bool is_for_stdout;
    struct backup_info info;
    struct snapshot_manifest manifest;
    uint64_t store_bytes;
    uint64_t end;          /* of what the file has so far */
    uint64_t passed_bytes; /* to stdout */
    struct backup_objects_item *items;
    size_t capacity;
    struct backup_completed result;
};

static int look(void *context)
{
    return stop_is_wanted() ? ERR_CLOSED : 0;
}

static const struct backup_watch watch = {.look = look};

/* ERR_IO comes with errno. */
static int refuse(const char *name, int rc)
{
    if (stop_is_wanted()) {
        complain("interrupted: nothing was saved");
    } else {
        complain("%s: %s", name, rc == ERR_IO ? strerror(errno) : error_text(rc));
    }
    return EXIT_REFUSED;
}

/* ---- which files there are ---- */

static int list_file(void *context, struct bytes key, struct bytes value)
{
    struct completion *completion = context;
    struct backup_completed *result = &completion->result;
    struct key_parts parts;
    struct file file;
    if (!record_key_parse(&file_record, key, &parts) ||
        RECORD_DECODE(file_record, value, &file) != 0 || file.is_in_bucket == 0 ||
        file.state == FILE_DISCARDED) {
        return 0;
    }
    if (ARRAY_RESERVE(&completion->items, result->file_count, &completion->capacity) != 0) {
        return ERR_NOMEM;
    }
    struct backup_objects_item *item = &completion->items[result->file_count++];
    *item = (struct backup_objects_item){.object = file_object_of(parts.id.data, file.tag),
                                         .size_bytes = file.size_bytes};
    memcpy(item->sha256, file.sha256.data, MIN(file.sha256.size, sizeof(item->sha256)));
    result->file_bytes += file.size_bytes;
    return 0;
}

static int list_files(struct completion *completion, struct backup_file *backup, char *error,
                      size_t error_size)
{
    struct store *store;
    struct store_read *read;
    int rc = backup_open_store(backup, &store, error, error_size);
    if (rc != 0) {
        return rc;
    }
    rc = store->ops->read_begin(store, &read);
    if (rc == 0) {
        rc = backup_walk(store, read, RECORD_PREFIX(file_record), list_file, completion);
        store->ops->read_end(read);
    }
    store->ops->close(store);
    return rc;
}

/* The node's checksums are compared first, because new ones would hide any damage. */
static int read_backup(struct completion *completion)
{
    char path[sizeof("/proc/self/fd/2147483647")];
    char error[BACKUP_ERROR_BYTES_MAX];
    struct backup_file backup;
    (void)snprintf(path, sizeof(path), "/proc/self/fd/%d", completion->fd);
    int rc = backup_open(fs_posix(), path, &backup, error, sizeof(error));
    if (rc == 0) {
        rc = backup_check_chunks(&backup, &watch, error, sizeof(error));
        rc = rc == 0 ? list_files(completion, &backup, error, sizeof(error)) : rc;
        backup_close(&backup);
    }
    if (rc != 0) {
        errno = EIO;
        return refuse(completion->name, rc);
    }
    completion->info = backup.info;
    completion->manifest = (struct snapshot_manifest){
        .id = backup.manifest.id, .index = backup.info.index, .term = backup.info.term};
    memcpy(completion->manifest.cluster_id, backup.info.cluster_id, CLUSTER_ID_BYTES);
    completion->store_bytes = backup.store_bytes;
    completion->end = backup.bytes;
    return 0;
}

/* ---- writing ---- */

static int pass_on(struct completion *completion, uint64_t end)
{
    uint8_t part[FILE_CHUNK_BYTES];
    if (!completion->is_for_stdout) {
        return 0;
    }
    while (completion->passed_bytes < end) {
        const uint64_t at = completion->passed_bytes;
        const size_t size = MIN(end - at, sizeof(part));
        errno = EIO; /* for a short read */
        if (stop_is_wanted() || pread(completion->fd, part, size, (off_t)at) != (ssize_t)size) {
            return refuse(completion->name, ERR_IO);
        }
        if (write_all(STDOUT_FILENO, part, size) != 0) {
            return refuse("stdout", ERR_IO);
        }
        completion->passed_bytes += size;
    }
    (void)fallocate(completion->fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 0, (off_t)end);
    return 0;
}

static int measure(struct completion *completion, uint64_t end)
{
    const int rc = backup_measure(completion->fd, end, &watch, &completion->manifest);
    return rc == 0 ? pass_on(completion, end) : refuse(completion->name, rc);
}

static int append(struct completion *completion, const struct buf *data)
{
    if (buf_failed(data)) {
        return refuse(completion->name, ERR_NOMEM);
    }
    if (lseek(completion->fd, (off_t)completion->end, SEEK_SET) < 0 ||
        write_all(completion->fd, data->data, data->size) != 0) {
        return refuse(completion->name, ERR_IO);
    }
    completion->end += data->size;
    return 0;
}

/* A lost object leaves a gap, to which the table does not refer. */
static int fetch_batch(struct completion *completion, struct backup_objects_item *items,
                       size_t count)
{
    const int rc = ftruncate(completion->fd, (off_t)completion->end) != 0
                       ? ERR_IO
                       : backup_objects_fetch(completion->cluster, completion->arguments, items,
                                              count, completion->fd);
    if (rc == ERR_CLOSED && !stop_is_wanted()) {
        complain("no backup: " BACKUP_COMPLETE_ADVICE);
        return EXIT_REFUSED;
    }
    return rc == 0 ? measure(completion, completion->end - completion->end % SNAPSHOT_CHUNK_BYTES)
                   : refuse(completion->name, rc);
}

static int write_objects(struct completion *completion)
{
    struct backup_objects_item *items = completion->items;
    const size_t count = completion->result.file_count;
    struct progress progress;
    completion->end = completion->store_bytes;
    int code = ftruncate(completion->fd, (off_t)completion->end) == 0
                   ? 0
                   : refuse(completion->name, ERR_IO);
    progress_begin(&progress, "files in S3", completion->result.file_bytes);
    for (size_t next = 0; code == 0 && next < count;) {
        const size_t first = next;
        const uint64_t begin = completion->end;
        while (next < MIN(count, first + BACKUP_OBJECTS_MAX) &&
               completion->end - begin < BATCH_BYTES) {
            items[next].offset = completion->end;
            completion->end += items[next++].size_bytes;
        }
        code = fetch_batch(completion, items + first, next - first);
        progress_advance(&progress, completion->end - begin);
    }
    progress_end(&progress);
    return code;
}

static int write_table(struct completion *completion)
{
    struct backup_completed *result = &completion->result;
    struct backup_object *objects = calloc(result->file_count, sizeof(*objects));
    if (objects == NULL) {
        return refuse(completion->name, ERR_NOMEM);
    }
    size_t count = 0;
    for (size_t i = 0; i < result->file_count; i++) {
        const struct backup_objects_item *item = &completion->items[i];
        if (item->state == BACKUP_OBJECT_FETCHED) {
            objects[count] =
                (struct backup_object){.offset = item->offset, .size_bytes = item->size_bytes};
            memcpy(objects[count++].name, item->object.bytes, BACKUP_OBJECT_NAME_BYTES);
        } else if (++result->lost_count <= SHOWN_MAX) {
            char id[FILE_ID_HEX_BYTES + 1];
            hex_write(item->object.bytes, FILE_ID_BYTES, id);
            complain("the file %s is missing from S3, or damaged", id);
        }
    }
    SCOPED(buf) table = {};
    backup_append_objects(objects, count, completion->store_bytes, &table);
    const int code = append(completion, &table);
    free(objects);
    return code;
}

static int write_end(struct completion *completion)
{
    SCOPED(buf) end = {};
    int code = measure(completion, completion->end);
    if (code == 0) {
        completion->info.format = BACKUP_FORMAT_WITH_OBJECTS;
        backup_append_end(&completion->info, &completion->manifest, &end);
        code = append(completion, &end);
    }
    return code;
}

int backup_complete(struct cluster *cluster, const struct arguments *arguments, const char *name,
                    int fd, bool is_for_stdout, struct backup_completed *out)
{
    struct completion completion = {.cluster = cluster,
                                    .arguments = arguments,
                                    .name = name,
                                    .fd = fd,
                                    .is_for_stdout = is_for_stdout};
    int code = read_backup(&completion);
    if (code == 0 && completion.result.file_count > 0) {
        code = write_objects(&completion);
        code = code == 0 ? write_table(&completion) : code;
        code = code == 0 ? write_end(&completion) : code;
    }
    code = code == 0 ? pass_on(&completion, completion.end) : code;
    if (code == 0) {
        *out = completion.result;
        out->format = completion.info.format;
        out->size_bytes = completion.end;
    }
    snapshot_manifest_finish(&completion.manifest);
    free(completion.items);
    return code;
}
