/* Works on a few objects at a time, because each costs one or two round trips. */
#include "daemon/restore_objects.h"

#include "base/errors.h"
#include "base/progress.h"
#include "base/write.h"
#include "chat/files/bucket.h"
#include "daemon/daemon_internal.h"

#include <errno.h>
#include <fcntl.h>
#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define AT_ONCE 8

static_assert(BACKUP_OBJECT_NAME_BYTES == FILE_OBJECT_BYTES, "a backup names objects as files do");

struct transfer {
    struct backup_object object;
    char key[FILE_OBJECT_KEY_BYTES + 1];
    struct s3_call *call;
    int fd; /* -1 unless it is being stored */
};

struct restorer {
    struct backup_file *backup;
    struct s3 *s3;
    int dir_fd;
    sem_t news;
    struct s3_events events;
    uint64_t stored_count;
    char cause[S3_ERROR_BYTES];
};

static void on_change(void *context)
{
    (void)sem_post(context);
}

/* Drops what a get reads. */
static int await(struct restorer *restorer, struct s3_call *call, bool is_get)
{
    for (;;) {
        uint8_t byte;
        if (is_get) {
            (void)s3_read(call, &byte, sizeof(byte));
        }
        const int rc = s3_poll(call);
        if (rc != S3_RUNNING) {
            return rc;
        }
        (void)sem_wait(&restorer->news);
    }
}

static int fail(struct restorer *restorer, int rc, const char *cause)
{
    (void)snprintf(restorer->cause, sizeof(restorer->cause), "%s", cause);
    return rc;
}

/* An empty object has no last byte to ask for, and is stored in any case. */
static int begin_probe(struct restorer *restorer, uint64_t place, struct transfer *transfer)
{
    struct file_object name;
    int rc = backup_object_at(restorer->backup, place, &transfer->object);
    if (rc != 0) {
        return rc;
    }
    memcpy(name.bytes, transfer->object.name, sizeof(name.bytes));
    file_object_write_key(&name, transfer->key);
    const uint64_t size = transfer->object.size_bytes;
    if (size > 0) {
        s3_get(restorer->s3, transfer->key, size - 1, 1, &restorer->events, &transfer->call);
    }
    return 0;
}

static int spool(struct restorer *restorer, struct transfer *transfer,
                 uint8_t sha256[S3_SHA256_BYTES])
{
    struct backup_file *backup = restorer->backup;
    const struct backup_object *object = &transfer->object;
    transfer->fd = openat(restorer->dir_fd, ".", O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
    if (transfer->fd < 0) {
        return fail(restorer, ERR_IO, strerror(errno));
    }
    struct file_hash *hash = file_hash_create();
    uint8_t *chunk = malloc(FILE_CHUNK_BYTES);
    int rc = chunk == NULL ? ERR_NOMEM : 0;
    for (uint64_t i = 0; rc == 0 && i < file_count_chunks(object->size_bytes); i++) {
        const size_t size = file_chunk_size(object->size_bytes, i);
        rc = backup->fs->ops->read_at(backup->fs, backup->file,
                                      object->offset + i * FILE_CHUNK_BYTES, chunk, size);
        if (rc == 0) {
            file_hash_add(hash, (struct bytes){chunk, size});
            const int error = write_all(transfer->fd, chunk, size);
            rc = error == 0 ? 0 : fail(restorer, ERR_IO, strerror(error));
        }
    }
    if (rc == 0) {
        file_hash_end(hash, sha256);
    }
    free(chunk);
    free(hash);
    return rc;
}

static int begin_put_if_missing(struct restorer *restorer, struct transfer *transfer)
{
    int rc = transfer->call != NULL ? await(restorer, transfer->call, true) : ERR_NOT_FOUND;
    if (rc != ERR_NOT_FOUND && rc != ERR_CORRUPT) {
        return rc == 0 ? 0 : fail(restorer, rc, s3_error(transfer->call));
    }
    uint8_t sha256[S3_SHA256_BYTES];
    s3_close(transfer->call);
    transfer->call = NULL;
    rc = spool(restorer, transfer, sha256);
    if (rc == 0) {
        s3_put(restorer->s3, transfer->key, transfer->fd, transfer->object.size_bytes, sha256,
               &restorer->events, &transfer->call);
    }
    return rc;
}

static int restore_some(struct restorer *restorer, uint64_t first, size_t count)
{
    struct transfer transfers[AT_ONCE];
    int rc = 0;
    for (size_t i = 0; i < count; i++) {
        transfers[i] = (struct transfer){.fd = -1};
        rc = rc == 0 ? begin_probe(restorer, first + i, &transfers[i]) : rc;
    }
    for (size_t i = 0; i < count && rc == 0; i++) {
        rc = begin_put_if_missing(restorer, &transfers[i]);
    }
    for (size_t i = 0; i < count; i++) {
        if (rc == 0 && transfers[i].fd >= 0) {
            rc = await(restorer, transfers[i].call, false);
            rc = rc == 0 ? 0 : fail(restorer, rc, s3_error(transfers[i].call));
            restorer->stored_count++;
        }
        s3_close(transfers[i].call);
        if (transfers[i].fd >= 0) {
            (void)close(transfers[i].fd);
        }
    }
    return rc;
}

int restore_objects(struct backup_file *backup, const struct config_s3 *config, int dir_fd,
                    uint64_t *stored_count, char *error, size_t error_size)
{
    struct restorer restorer = {
        .backup = backup, .dir_fd = dir_fd, .events = {on_change, &restorer.news, 0}};
    int rc = backup->object_count > 0
                 ? daemon_create_s3(config, true, &restorer.s3, error, error_size)
                 : 0;
    if (rc != 0 || restorer.s3 == NULL) {
        return rc;
    }
    (void)sem_init(&restorer.news, 0, 0);
    struct progress progress;
    progress_begin_count(&progress, "files in S3", backup->object_count);
    for (uint64_t first = 0; first < backup->object_count && rc == 0; first += AT_ONCE) {
        const uint64_t left = backup->object_count - first;
        rc = restore_some(&restorer, first, left < AT_ONCE ? (size_t)left : AT_ONCE);
        progress_advance(&progress, AT_ONCE);
    }
    progress_end(&progress);
    s3_destroy(restorer.s3);
    (void)sem_destroy(&restorer.news);
    if (rc != 0) {
        (void)snprintf(error, error_size,
                       "the backup's files cannot be stored in files.s3: %s; fix that, and restore "
                       "again",
                       restorer.cause[0] != '\0' ? restorer.cause : error_text(rc));
        return rc;
    }
    *stored_count = restorer.stored_count;
    return 0;
}
