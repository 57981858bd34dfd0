/* BackupFiles. It reads objects by their keys, and not through the files' records, because those
 * may have changed since the backup. A key has a random tag that only a backup discloses, so the
 * call needs no recent login of its own, which could expire during a long export. */
#include "base/errors.h"
#include "base/hex.h"
#include "base/thread.h"
#include "services/files/files_state.h"

#include <stdlib.h>
#include <string.h>

#define OBJECTS_MAX 256
#define STREAMS_MAX 4
#define GETS_MAX 4 /* of one stream at a time; each buffers up to S3_BUFFER_BYTES */
#define CHUNK_BYTES (256u << 10)

struct sender {
    struct dispatch_stream *stream;
    const Raftogram__V1__BackupFilesRequest *request;
    struct bucket_waiter waiter;
    struct s3_call *gets[GETS_MAX]; /* by position, modulo their number */
    size_t started_count;
    uint8_t data[CHUNK_BYTES];
};

/* Other keys under the prefix, such as a series of backups, are not this method's to read. */
static bool read_key(const char *key, struct file_object *out)
{
    char id[FILE_ID_HEX_BYTES + 1] = "";
    if (strlen(key) != FILE_OBJECT_KEY_BYTES || key[FILE_ID_HEX_BYTES] != '-') {
        return false;
    }
    memcpy(id, key, (size_t)FILE_ID_HEX_BYTES);
    return hex_read(id, FILE_ID_BYTES, out->bytes) &&
           hex_read(key + (size_t)FILE_ID_HEX_BYTES + 1, FILE_TAG_BYTES,
                    out->bytes + FILE_ID_BYTES);
}

static bool is_valid(const Raftogram__V1__BackupFilesRequest *request)
{
    for (size_t i = 0; i < request->n_objects; i++) {
        const uint64_t size_bytes = request->objects[i]->size_bytes;
        struct file_object unused;
        if (!read_key(request->objects[i]->key, &unused) || size_bytes == 0 ||
            size_bytes > UINT32_MAX) {
            return false;
        }
    }
    return request->n_objects <= OBJECTS_MAX;
}

/* Starts the gets of the next few objects, so that small ones do not each wait for a round trip. */
static void start_gets(struct sender *sender, size_t position)
{
    const Raftogram__V1__BackupFilesRequest *request = sender->request;
    for (size_t next = sender->started_count;
         next < request->n_objects && next < position + GETS_MAX; next++) {
        s3_get(sender->waiter.bucket->s3, request->objects[next]->key, 0,
               request->objects[next]->size_bytes, &sender->waiter.events,
               &sender->gets[next % GETS_MAX]);
        sender->started_count = next + 1;
    }
}

/* Errors: those of S3 that do not blame the object, ERR_CLOSED. */
static int send_object(struct sender *sender, size_t position)
{
    Raftogram__V1__BackupFilesChunk chunk = RAFTOGRAM__V1__BACKUP_FILES_CHUNK__INIT;
    chunk.position = (uint32_t)position;
    uint64_t left_bytes = sender->request->objects[position]->size_bytes;
    while (left_bytes > 0 && !chunk.is_missing) {
        const size_t size = left_bytes < CHUNK_BYTES ? left_bytes : CHUNK_BYTES;
        const int rc =
            bucket_read(&sender->waiter, sender->gets[position % GETS_MAX], sender->data, size);
        if (rc != 0 && !s3_is_damage(rc)) {
            return rc;
        }
        chunk.is_missing = rc != 0;
        chunk.data = (ProtobufCBinaryData){.len = rc == 0 ? size : 0, .data = sender->data};
        if (!stream_answer(sender->stream, &chunk.base)) {
            return ERR_CLOSED;
        }
        left_bytes -= size;
    }
    return 0;
}

static int send_objects(struct dispatch_stream *stream, struct bucket *bucket,
                        const Raftogram__V1__BackupFilesRequest *request)
{
    struct sender *sender = calloc(1, sizeof(*sender));
    if (sender == NULL) {
        return ERR_NOMEM;
    }
    sender->stream = stream;
    sender->request = request;
    bucket_waiter_init(&sender->waiter, bucket);
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < request->n_objects; i++) {
        start_gets(sender, i);
        rc = send_object(sender, i);
        s3_close(sender->gets[i % GETS_MAX]);
        sender->gets[i % GETS_MAX] = NULL;
    }
    for (size_t i = 0; i < GETS_MAX; i++) {
        s3_close(sender->gets[i]);
    }
    bucket_waiter_finish(&sender->waiter);
    free(sender);
    return rc;
}

static void run(struct dispatch_stream *stream, const ProtobufCMessage *message,
                struct dispatch_status *status)
{
    const Raftogram__V1__BackupFilesRequest *request = (const void *)message;
    struct bucket *bucket = &files_state_of(stream_dispatch(stream))->bucket;
    if (!is_valid(request)) {
        dispatch_status_set(status, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD",
                            "objects must be at most %d, each with a key as in a backup and a size",
                            OBJECTS_MAX);
        return;
    }
    if (request->n_objects == 0 || !bucket_is_configured(bucket, status)) {
        return;
    }
    if (!bucket_is_of_cluster(bucket)) {
        dispatch_status_of_refusal(COMMAND_OTHER_BUCKET, status);
        return;
    }
    thread_lower_priority(5); /* threads that serve clients come first */
    const int rc = send_objects(stream, bucket, request);
    if (rc == ERR_CLOSED) {
        dispatch_status_set(status, DISPATCH_UNAVAILABLE, "DRAINING",
                            "the stream was ended: ask another node");
    } else if (rc == ERR_NOMEM) {
        dispatch_status_of_error(rc, status);
    } else if (rc != 0) {
        bucket_fail(bucket, status);
    }
}

static void end(struct dispatch *dispatch)
{
    atomic_fetch_sub(&files_state_of(dispatch)->backup_stream_count, 1);
}

static bool begin(struct dispatch *dispatch, struct dispatch_status *status)
{
    if (atomic_fetch_add(&files_state_of(dispatch)->backup_stream_count, 1) < STREAMS_MAX) {
        return true;
    }
    end(dispatch);
    dispatch_status_set(status, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED",
                        "this node is already sending the files of %d backups: try again later",
                        STREAMS_MAX);
    return false;
}

static const struct stream_handler stream_handler = {.begin = begin, .run = run, .end = end};

const struct method_row backup_files_methods[] = {
    METHOD(BACKUP_FILES, "BackupFiles", AUTH_BACKUP, METHOD_STREAMS | METHOD_AUDITED, NULL,
           .stream = &stream_handler, .request_size = DISPATCH_REQUEST_LARGE),
    {0},
};
