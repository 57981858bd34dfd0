/* The `spool` thread, for uploads that go to the bucket: it writes their chunks to the spool, and
 * runs the PUT once the `uploads` thread has logged the object's name. It calls the disk and the S3
 * client without the lock, which the node's thread takes too. */
#include "base/errors.h"
#include "base/thread.h"
#include "services/files/upload.h"

#include <stdlib.h>

/* ---- without the lock ---- */

static void put_changed(void *context)
{
    struct dispatch_upload *upload = context;
    pthread_mutex_lock(&upload->uploads->lock);
    upload->has_put_news = true;
    pthread_cond_signal(&upload->uploads->spool_changed);
    pthread_mutex_unlock(&upload->uploads->lock);
}

static void spool_chunk(struct dispatch_upload *upload, struct upload_step *chunk,
                        struct dispatch_status *status)
{
    const struct bytes data = {chunk->data, chunk->size};
    if (!spool_append(&upload->spool, data, status)) {
        return;
    }
    file_hash_add(upload->hashing, data);
    /* A chunk may arrive in several requests. The last of them reads it back. */
    const uint64_t end = upload->spool.size_bytes;
    const size_t size = (end - 1) % FILE_CHUNK_BYTES + 1;
    if (upload->resumption != 0 && size < FILE_CHUNK_BYTES && end < upload->announced_bytes) {
        return;
    }
    if (size == data.size || spool_read(&upload->spool, end - size, chunk->data, size, status)) {
        file_sums_add(&upload->sums, (struct bytes){chunk->data, size});
    }
}

static void end_spool(struct dispatch_upload *upload, struct dispatch_status *status)
{
    if (!spool_append(&upload->spool, (struct bytes){0}, status)) { /* an empty file has none */
        return;
    }
    file_hash_end(upload->hashing, upload->sha256);
    if (buf_failed(&upload->sums)) {
        dispatch_status_of_error(ERR_NOMEM, status);
    }
}

static void start_put(struct dispatch_upload *upload)
{
    const struct s3_events events = {
        .changed = put_changed, .context = upload, .person = upload->owner};
    const struct file_object object =
        file_object_of(upload->id, (struct bytes){upload->tag, FILE_TAG_BYTES});
    char key[FILE_OBJECT_KEY_BYTES + 1];
    file_object_write_key(&object, key);
    s3_put(upload->uploads->bucket->s3, key, upload->spool.fd, upload->spool.size_bytes,
           upload->sha256, &events, &upload->put);
}

/* Does what the phase asks for, and returns the next one. */
static enum upload_phase work_on(struct dispatch_upload *upload, enum upload_phase phase,
                                 struct upload_step *chunk, struct dispatch_status *status)
{
    if (chunk != NULL) {
        spool_chunk(upload, chunk, status);
        return phase;
    }
    if (phase == UPLOAD_SPOOLING) {
        end_spool(upload, status);
        return UPLOAD_SPOOLED;
    }
    if (phase == UPLOAD_NAMED) {
        start_put(upload);
        return UPLOAD_PUTTING;
    }
    int rc = s3_poll(upload->put);
    if (rc < 0) {
        bucket_fail(upload->uploads->bucket, status);
    }
    return rc == 0 ? UPLOAD_PUT : phase;
}

/* ---- under the lock ---- */

static bool is_done(const struct dispatch_upload *upload)
{
    return !upload->keeps_spool && (upload_is_over(upload) || upload->phase == UPLOAD_PUT);
}

static bool has_work(const struct dispatch_upload *upload)
{
    if (!upload->holds_spool || is_done(upload)) {
        return upload->holds_spool;
    }
    if (upload_is_over(upload)) {
        return upload->put != NULL;
    }
    if (upload->phase == UPLOAD_SPOOLING) {
        return upload->state == DISPATCH_UPLOAD_OPEN &&
               (upload->chunk_count > 0 || upload_is_whole(upload));
    }
    return upload->phase == UPLOAD_NAMED ||
           (upload->phase == UPLOAD_PUTTING && upload->has_put_news);
}

/* A parked upload keeps its spool, and the next request makes a PUT of its own. */
static void end_put(struct uploads *uploads, struct dispatch_upload *upload)
{
    upload->is_spooling = true;
    pthread_mutex_unlock(&uploads->lock);
    s3_close(upload->put);
    pthread_mutex_lock(&uploads->lock);
    upload->put = NULL;
    upload->is_spooling = false;
    pthread_cond_signal(&uploads->changed);
}

static void release(struct uploads *uploads, struct dispatch_upload *upload)
{
    pthread_mutex_unlock(&uploads->lock);
    s3_close(upload->put);
    spool_close(&upload->spool);
    pthread_mutex_lock(&uploads->lock);
    upload->holds_spool = false;
    pthread_cond_signal(&uploads->changed);
}

/* Closes another spool if this upload's lacks something. False: none may be closed. */
static bool relieve(struct uploads *uploads, const struct dispatch_upload *upload, size_t size)
{
    const enum spool_shortage shortage = upload->spool.shortage;
    if (shortage == SPOOL_LACKS_NOTHING || upload_is_over(upload)) {
        return false;
    }
    LIST_FOR_EACH (link, &uploads->all) {
        struct dispatch_upload *other = LIST_ENTRY(link, struct dispatch_upload, link);
        if (other->holds_spool && is_done(other)) {
            release(uploads, other);
            return true;
        }
    }
    const enum upload_resource resource = shortage == SPOOL_LACKS_FILE    ? UPLOAD_SPOOL_FILES
                                          : shortage == SPOOL_LACKS_BYTES ? UPLOAD_SPOOL_BYTES
                                                                          : UPLOAD_SPOOL_SHARE;
    struct dispatch_upload *evicted =
        upload_evict_for(upload, resource, resource == UPLOAD_SPOOL_FILES ? 1 : size);
    if (evicted != NULL) {
        release(uploads, evicted);
    }
    return evicted != NULL;
}

static void advance(struct uploads *uploads, struct dispatch_upload *upload)
{
    struct dispatch_status status;
    enum upload_phase next;
    const enum upload_phase phase = upload->phase;
    struct upload_step *chunk = upload->chunk_count > 0 ? upload_take_chunk(upload) : NULL;
    upload->has_put_news = false;
    upload->is_spooling = true;
    uploads_end_turn(uploads, upload);
    do {
        status = (struct dispatch_status){.code = DISPATCH_OK};
        pthread_mutex_unlock(&uploads->lock);
        next = work_on(upload, phase, chunk, &status);
        pthread_mutex_lock(&uploads->lock);
    } while (relieve(uploads, upload, chunk != NULL ? chunk->size : 0));
    upload->is_spooling = false;
    if (status.code != DISPATCH_OK) {
        if (phase == UPLOAD_SPOOLING && upload->spool.shortage == SPOOL_LACKS_NOTHING) {
            upload_give_up_spool(upload); /* it may hold a part of the chunk */
        }
        upload_fail(upload, &status);
    } else {
        upload->kept_bytes += upload->resumption != 0 && chunk != NULL ? chunk->size : 0;
        upload->phase = next != phase ? next : upload->phase;
    }
    if (next != phase || (upload->resumption != 0 && upload->chunk_count == 0)) {
        pthread_cond_signal(&uploads->changed);
    }
    free(chunk);
}

static struct dispatch_upload *find_work(struct uploads *uploads)
{
    LIST_FOR_EACH (link, &uploads->all) {
        struct dispatch_upload *upload = LIST_ENTRY(link, struct dispatch_upload, link);
        if (has_work(upload)) {
            return upload;
        }
    }
    return NULL;
}

static void *run(void *context)
{
    struct uploads *uploads = context;
    pthread_mutex_lock(&uploads->lock);
    for (;;) {
        struct dispatch_upload *upload = find_work(uploads);
        if (upload != NULL) {
            (is_done(upload)          ? release
             : upload_is_over(upload) ? end_put
                                      : advance)(uploads, upload);
        } else if (uploads->is_stopping) {
            break;
        } else {
            pthread_cond_wait(&uploads->spool_changed, &uploads->lock);
        }
    }
    pthread_mutex_unlock(&uploads->lock);
    return NULL;
}

int upload_objects_start(struct uploads *uploads)
{
    if (uploads->bucket->s3 == NULL) {
        return 0;
    }
    int rc = thread_start_masked(&uploads->spool_thread, "spool", run, uploads);
    uploads->has_spool_thread = rc == 0;
    return rc;
}
