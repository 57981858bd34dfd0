/* Finds and copies attached files. */
#include "export/files.h"

#include "base/errors.h"
#include "base/hex.h"
#include "base/memory.h"
#include "base/unnamed_file.h"
#include "base/utf8.h"
#include "cluster/backup_files.h"
#include "cluster/backup_objects.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#define PLACE_LOST (-1)

struct export_objects {
    struct cluster *cluster;
    const struct arguments *arguments;
    const char *directory;
    int fd;
    uint64_t size_bytes;
    json_t *places; /* file id -> offset, or PLACE_LOST */
    struct backup_objects_item wanted[BACKUP_OBJECTS_MAX];
    size_t wanted_count;
    bool is_unavailable; /* no node sends them, so the export stops asking */
};

static void check(struct export_source *source, bool is_ok)
{
    if (!is_ok) {
        export_source_fail(source, "cannot write a temporary file in %s: %s",
                           source->objects->directory, strerror(errno));
    }
}

void export_files_open(struct export_source *source, struct cluster *cluster,
                       const struct arguments *arguments, const char *directory)
{
    struct export_objects *objects = source->objects = NEW(struct export_objects);
    objects->cluster = cluster;
    objects->arguments = arguments;
    objects->directory = directory;
    objects->places = json_object();
    objects->fd = unnamed_file_create(directory);
    check(source, objects->fd >= 0);
}

void export_files_close(struct export_source *source)
{
    struct export_objects *objects = source->objects;
    if (objects == NULL) {
        return;
    }
    if (objects->fd >= 0) {
        (void)close(objects->fd);
    }
    json_decref(objects->places);
    free(objects);
    source->objects = NULL;
}

/* ---- fetching ---- */

void export_files_forget(struct export_source *source)
{
    struct export_objects *objects = source->objects;
    if (objects != NULL && json_object_size(objects->places) > 0) {
        (void)json_object_clear(objects->places);
        objects->size_bytes = 0;
        check(source, ftruncate(objects->fd, 0) == 0);
    }
}

void export_files_fetch(struct export_source *source)
{
    struct export_objects *objects = source->objects;
    if (objects == NULL) {
        return;
    }
    const size_t count = objects->wanted_count;
    objects->wanted_count = 0;
    if (count == 0 || source->has_failed) {
        return;
    }
    const int rc = backup_objects_fetch(objects->cluster, objects->arguments, objects->wanted,
                                        count, objects->fd);
    check(source, rc != ERR_IO);
    export_source_check_stop(source);
    objects->is_unavailable = rc != 0;
    for (size_t i = 0; i < count; i++) {
        const struct backup_objects_item *item = &objects->wanted[i];
        if (item->state != BACKUP_OBJECT_WANTED) {
            json_t *place = json_integer(
                item->state == BACKUP_OBJECT_FETCHED ? (json_int_t)item->offset : PLACE_LOST);
            (void)export_source_has_memory(
                source,
                json_object_setn_new_nocheck(objects->places, (const char *)item->object.bytes,
                                             FILE_ID_BYTES, place) == 0);
        }
    }
}

void export_files_want(struct export_source *source, struct bytes list)
{
    struct export_objects *objects = source->objects;
    for (struct message_file file;
         objects != NULL && !objects->is_unavailable && message_files_next(&list, &file);) {
        const struct file record = backup_files_find(source->store, source->read, file.id);
        if (record.state == FILE_DISCARDED ||
            !backup_files_is_only_in_bucket(&source->backup, &file, &record)) {
            continue;
        }
        struct backup_objects_item *item = &objects->wanted[objects->wanted_count++];
        *item = (struct backup_objects_item){.object = file_object_of(file.id, record.tag),
                                             .size_bytes = file.size_bytes,
                                             .offset = objects->size_bytes};
        memcpy(item->sha256, file.sha256, sizeof(item->sha256));
        objects->size_bytes += file.size_bytes;
        if (objects->wanted_count == BACKUP_OBJECTS_MAX) {
            export_files_fetch(source);
        }
    }
}

/* ---- using them ---- */

/* Returns NULL unless a node has responded about the file. */
static const json_t *find_place(const struct export_source *source, const struct message_file *file)
{
    return source->objects != NULL
               ? json_object_getn(source->objects->places, (const char *)file->id, FILE_ID_BYTES)
               : NULL;
}

enum export_file_state export_files_find(struct export_source *source,
                                         const struct message_file *file)
{
    const json_t *place = find_place(source, file);
    if (place != NULL) {
        return json_integer_value(place) == PLACE_LOST ? EXPORT_FILE_LOST : EXPORT_FILE_PRESENT;
    }
    const struct file record = backup_files_find(source->store, source->read, file->id);
    if (record.state == FILE_DISCARDED) {
        return EXPORT_FILE_DELETED;
    }
    return backup_files_is_only_in_bucket(&source->backup, file, &record) ? EXPORT_FILE_IN_BUCKET
                                                                          : EXPORT_FILE_PRESENT;
}

enum export_file_state export_files_take(struct export_source *source,
                                         const struct message_file *file)
{
    static const enum export_omission omissions[] = {
        [EXPORT_FILE_DELETED] = OMITTED_DELETED_FILES,
        [EXPORT_FILE_IN_BUCKET] = OMITTED_FILES_IN_BUCKET,
        [EXPORT_FILE_LOST] = OMITTED_LOST_FILES,
    };
    const enum export_file_state state = export_files_find(source, file);
    if (state != EXPORT_FILE_PRESENT) {
        char id[FILE_ID_HEX_BYTES + 1];
        SCOPED(buf) name = {};
        utf8_append_repaired(&name, file->name);
        (void)hex_write(file->id, FILE_ID_BYTES, id);
        export_source_omit(source, omissions[state], "%s/%s", id, buf_text(&name));
        (void)export_source_has_memory(source, !buf_failed(&name));
    }
    return state;
}

/* Frees the space behind it, so that the export needs it only once. */
static void copy_fetched(struct export_source *source, off_t start, off_t size_bytes, FILE *out)
{
    const int fd = source->objects->fd;
    char part[FILE_CHUNK_BYTES];
    for (off_t done = 0; done < size_bytes && ferror(out) == 0 && !source->has_failed;) {
        const size_t left = (size_t)(size_bytes - done);
        const ssize_t size =
            pread(fd, part, left < sizeof(part) ? left : sizeof(part), start + done);
        check(source, size > 0);
        done += size > 0 ? (off_t)fwrite(part, 1, (size_t)size, out) : 0;
    }
    (void)fallocate(fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, start, size_bytes);
}

void export_files_copy(struct export_source *source, const struct message_file *file, FILE *out)
{
    export_source_check_stop(source);
    if (source->has_failed) {
        return;
    }
    const json_t *place = find_place(source, file);
    int rc = 0;
    if (place != NULL) {
        copy_fetched(source, (off_t)json_integer_value(place), file->size_bytes, out);
    } else {
        rc = backup_files_copy(&source->backup, source->store, source->read, file, out);
    }
    if (ferror(out) == 0 && export_source_ok(source, rc == ERR_NOT_FOUND ? ERR_CORRUPT : rc)) {
        source->counts.files++;
        source->counts.file_bytes += file->size_bytes;
    }
}
