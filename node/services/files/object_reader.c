/* The GET of a download, and the call that waits for it. */
#include "services/files/object_reader.h"

#include "base/check.h"
#include "base/errors.h"
#include "base/memory.h"
#include "chat/files/file_queries.h"
#include "services/files/files.h"

#include <stdlib.h>
#include <string.h>

struct object_reader {
    struct file_object object;
    struct buf sums;
    struct s3_call *get;
    uint64_t position; /* of the get's next byte */
    uint64_t end;
    int failures;         /* of the current piece */
    pthread_mutex_t lock; /* guards the rest */
    bool has_news;
    struct work *waiting;
};

void dispatch_download_finish(struct dispatch_download *download)
{
    struct object_reader *reader = download->reader;
    if (reader != NULL) {
        s3_close(reader->get);
        buf_finish(&reader->sums);
        pthread_mutex_destroy(&reader->lock);
        free(reader);
        download->reader = NULL;
    }
}

static void read_again(struct reader_job *job, struct reader *thread)
{
    (void)thread;
    struct work *work = CONTAINER_OF(job, struct work, job);
    work->call->method->row->read(work);
}

static void get_changed(void *context)
{
    struct object_reader *reader = context;
    pthread_mutex_lock(&reader->lock);
    struct work *work = reader->waiting;
    reader->waiting = NULL;
    reader->has_news = work == NULL;
    pthread_mutex_unlock(&reader->lock);
    if (work != NULL) {
        work_post(work, read_again);
    }
}

/* False: something has happened meanwhile. */
static bool begin_waiting(struct object_reader *reader, struct work *work)
{
    pthread_mutex_lock(&reader->lock);
    bool is_waiting = !reader->has_news;
    reader->waiting = is_waiting ? work : NULL;
    reader->has_news = false;
    pthread_mutex_unlock(&reader->lock);
    return is_waiting;
}

static uint64_t offset_of(const struct object_piece *piece, uint64_t number)
{
    uint64_t offset = number * FILE_CHUNK_BYTES;
    return offset < piece->file->size_bytes ? offset : piece->file->size_bytes;
}

static int open_reader(struct bucket *bucket, const struct dispatch_call *call,
                       const struct object_piece *piece)
{
    struct dispatch_download *download = call->download;
    struct object_reader *reader = NEW(struct object_reader);
    pthread_mutex_init(&reader->lock, NULL);
    download->reader = reader;
    reader->object = file_object_of(piece->id, piece->file->tag);
    reader->position = offset_of(piece, piece->first);
    reader->end = offset_of(piece, piece->last_end);
    const struct s3_events events = {
        .changed = get_changed, .context = reader, .person = dispatch_owner_of(&call->caller)};
    char key[FILE_OBJECT_KEY_BYTES + 1];
    file_object_write_key(&reader->object, key);
    int rc = chat_read_file_sums(bucket->dispatch->chat, piece->id, &reader->sums);
    if (rc != 0) {
        dispatch_download_finish(download);
        return rc;
    }
    s3_get(bucket->s3, key, reader->position, reader->end - reader->position, &events,
           &reader->get);
    return 0;
}

/* `filled` bytes of the piece have been read. */
static bool continues(const struct object_reader *reader, const struct object_piece *piece,
                      size_t filled)
{
    const struct file_object object = file_object_of(piece->id, piece->file->tag);
    return reader != NULL && memcmp(&object, &reader->object, sizeof(object)) == 0 &&
           reader->position == offset_of(piece, piece->first) + filled &&
           reader->end >= offset_of(piece, piece->end);
}

/* Returns as s3_poll() does. After S3_RUNNING, the work may already run on another thread. */
static int fill(struct object_reader *reader, struct work *work, size_t size)
{
    struct buf *out = &work->command;
    int rc = S3_RUNNING;
    do {
        size_t filled = out->size;
        uint8_t *rest = buf_extend(out, size - filled);
        if (rest == NULL) {
            return ERR_NOMEM;
        }
        size_t taken = s3_read(reader->get, rest, size - filled);
        reader->position += taken;
        buf_cut(out, filled + taken);
        if (out->size == size) {
            return 0;
        }
        rc = s3_poll(reader->get);
    } while (rc == S3_RUNNING && !begin_waiting(reader, work));
    return rc == 0 ? ERR_CORRUPT : rc;
}

static int verify(const struct object_reader *reader, const struct object_piece *piece,
                  const uint8_t *data)
{
    for (uint64_t number = piece->first; number < piece->end; number++) {
        const struct bytes chunk = {data, file_chunk_size(piece->file->size_bytes, number)};
        if (!file_sums_match(buf_bytes(&reader->sums), number, chunk)) {
            return ERR_CORRUPT;
        }
        data += chunk.size;
    }
    return 0;
}

enum object_result object_reader_read(struct bucket *bucket, struct work *work,
                                      const struct object_piece *piece)
{
    struct dispatch_download *download = work->call->download;
    struct dispatch_status *status = &work->call->status;
    if (download == NULL) {
        dispatch_status_set(status, DISPATCH_UNIMPLEMENTED, NULL, "this method is a stream");
        return OBJECT_FAILED;
    }
    if (!bucket_is_configured(bucket, status)) {
        return OBJECT_FAILED;
    }
    int failures = download->reader != NULL ? download->reader->failures : 0;
    bool must_open = !continues(download->reader, piece, work->command.size);
    for (;; must_open = true) {
        if (must_open) {
            dispatch_download_finish(download);
            buf_reset(&work->command);
            int rc = open_reader(bucket, work->call, piece);
            if (rc == ERR_NOT_FOUND) {
                return OBJECT_CHANGED;
            }
            if (rc != 0) {
                dispatch_status_of_error(rc, status);
                return OBJECT_FAILED;
            }
        }
        struct object_reader *reader = download->reader;
        CHECK(reader != NULL);
        reader->failures = failures;
        int rc = fill(reader, work, offset_of(piece, piece->end) - offset_of(piece, piece->first));
        if (rc == S3_RUNNING) {
            return OBJECT_WAITING;
        }
        rc = rc == 0 ? verify(reader, piece, work->command.data) : rc;
        if (rc == 0) {
            reader->failures = 0;
            return OBJECT_READ;
        }
        if (!s3_is_damage(rc) || ++failures == S3_READS_MAX) {
            bucket_fail_read(bucket, &reader->object, rc, status);
            return OBJECT_FAILED;
        }
    }
}
