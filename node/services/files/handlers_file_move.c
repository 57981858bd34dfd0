/* MoveFiles. A file stays readable from its old place until one command switches it to the new one,
 * and its record says how far a move has come, so any node can continue it. */
#include "base/errors.h"
#include "base/hex.h"
#include "base/random.h"
#include "chat/accounts/share_queries.h"
#include "chat/files/file_queries.h"
#include "services/files/bucket_call.h"
#include "services/files/files_state.h"

#include <stdlib.h>
#include <string.h>

#define MOVE_NS (2 * NS_PER_S) /* after which a call begins nothing new */

struct move {
    struct files_state *files;
    struct dispatch_call *call;
    struct dispatch_status status;
    struct bucket_waiter waiter;
    bool is_to_bucket;
    uint64_t end_ns;
    /* The file at hand. */
    const uint8_t *id;
    struct file file; /* with views into `record` */
    struct buf record;
    struct buf chunk;
    struct buf sums;
};

static struct chat *chat_of(const struct move *move)
{
    return move->files->bucket.dispatch->chat;
}

static bool is_late(const struct move *move)
{
    return clock_monotonic_ns(clock_system()) >= move->end_ns;
}

static bool check(struct move *move, int rc)
{
    if (rc != 0) {
        dispatch_status_of_error(rc, &move->status);
    }
    return rc == 0;
}

static bool propose(struct move *move, enum file_operation operation, struct bytes tag,
                    uint64_t number, struct bytes payload)
{
    const struct file_change change = {
        .operation = operation, .ids = {move->id, FILE_ID_BYTES}, .number = number, .tag = tag};
    return bucket_propose(&move->files->bucket, move->call, change, payload, &move->status);
}

/* ---- to the bucket ---- */

static bool spool_file(struct move *move, struct spool *spool)
{
    if (!spool_append(spool, (struct bytes){0}, &move->status)) {
        return false;
    }
    struct file_hash *hash = file_hash_create();
    for (uint64_t i = 0; i < file_count_chunks(move->file.size_bytes); i++) {
        buf_reset(&move->chunk);
        const int rc = chat_read_file_chunk(chat_of(move), move->id, &move->file, i, &move->chunk);
        if (!check(move, rc) || !spool_append(spool, buf_bytes(&move->chunk), &move->status)) {
            free(hash);
            return false;
        }
        file_hash_add(hash, buf_bytes(&move->chunk));
        file_sums_add(&move->sums, buf_bytes(&move->chunk));
    }
    uint8_t digest[FILE_HASH_BYTES];
    file_hash_end(hash, digest);
    free(hash);
    const bool is_same = bytes_equal(move->file.sha256, (struct bytes){digest, sizeof(digest)});
    return check(move, is_same ? 0 : ERR_CORRUPT) &&
           check(move, buf_failed(&move->sums) ? ERR_NOMEM : 0);
}

static bool put_object(struct move *move, const struct spool *spool, struct bytes tag)
{
    const struct file_object object = file_object_of(move->id, tag);
    struct bucket *bucket = &move->files->bucket;
    struct s3_call *put = NULL;
    char key[FILE_OBJECT_KEY_BYTES + 1];
    file_object_write_key(&object, key);
    s3_put(bucket->s3, key, spool->fd, spool->size_bytes, move->file.sha256.data,
           &move->waiter.events, &put);
    int rc = bucket_await(&move->waiter, put);
    s3_close(put);
    if (rc != 0) {
        bucket_fail(bucket, &move->status);
    }
    return rc == 0;
}

static void move_out(struct move *move)
{
    if (move->file.is_in_bucket != 0) { /* only some of its chunks are left */
        (void)propose(move, FILE_MOVE_OUT, move->file.tag, 0, (struct bytes){0});
        return;
    }
    uint8_t random[FILE_TAG_BYTES];
    const struct bytes tag = {random, sizeof(random)};
    struct spool spool;
    random_bytes(random, sizeof(random));
    spool_init(&spool, &move->files->spools, NULL);
    if (spool_file(move, &spool) && propose(move, FILE_COPY_OUT, tag, 0, (struct bytes){0}) &&
        put_object(move, &spool, tag)) {
        (void)propose(move, FILE_MOVE_OUT, tag, 0, buf_bytes(&move->sums));
    }
    spool_close(&spool);
}

/* ---- into the store ---- */

/* Copies from the chunk `*next` on. One chunk is in the log at a time, so messages hardly wait.
 * Errors: those of the get. */
static int copy_chunks(struct move *move, const struct file_object *object, uint64_t *next)
{
    const struct file *file = &move->file;
    const uint64_t offset = *next * FILE_CHUNK_BYTES;
    struct s3_call *get = NULL;
    char key[FILE_OBJECT_KEY_BYTES + 1];
    file_object_write_key(object, key);
    s3_get(move->files->bucket.s3, key, offset, file->size_bytes - offset, &move->waiter.events,
           &get);
    int rc = 0;
    for (; rc == 0 && *next < file_count_chunks(file->size_bytes); ++*next) {
        rc = bucket_read_chunk(&move->waiter, get, file->size_bytes, buf_bytes(&move->sums), *next,
                               &move->chunk);
        if (rc != 0 || !propose(move, FILE_COPY_IN, file->tag, *next, buf_bytes(&move->chunk)) ||
            is_late(move)) {
            break;
        }
    }
    s3_close(get);
    return rc;
}

static void move_in(struct move *move)
{
    const struct file *file = &move->file;
    const uint64_t offset = file->chunk_count * FILE_CHUNK_BYTES;
    if (file->is_in_bucket == 0 || offset >= file->size_bytes) {
        (void)propose(move, FILE_MOVE_IN, file->tag, 0, (struct bytes){0});
        return;
    }
    if (!check(move, chat_read_file_sums(chat_of(move), move->id, &move->sums))) {
        return;
    }
    const struct file_object object = file_object_of(move->id, file->tag);
    uint64_t next = file->chunk_count;
    int rc = ERR_CORRUPT;
    for (int reads = 0; reads < S3_READS_MAX && s3_is_damage(rc); reads++) {
        rc = copy_chunks(move, &object, &next);
    }
    if (rc != 0) {
        bucket_fail_read(&move->files->bucket, &object, rc, &move->status);
    }
}

/* ---- one file ---- */

enum file_result { MOVE_NEEDED, MOVE_IN_PLACE, MOVE_GONE, MOVE_DONE, MOVE_DAMAGED, MOVE_STOPPED };

static enum file_result look(struct move *move)
{
    const struct file *file = &move->file;
    int rc = chat_find_file(chat_of(move), move->id, &move->record, &move->file);
    if (rc == ERR_NOT_FOUND || (rc == 0 && file->state < FILE_UNATTACHED)) {
        return MOVE_GONE;
    }
    if (!check(move, rc)) {
        return MOVE_STOPPED;
    }
    bool is_in_place = move->is_to_bucket ? file->is_in_bucket != 0 && file->chunk_count == 0
                                          : file->tag.size == 0;
    return is_in_place ? MOVE_IN_PLACE : MOVE_NEEDED;
}

static enum file_result explain_failure(struct move *move)
{
    if (move->status.code == DISPATCH_DATA_LOSS) {
        move->status = (struct dispatch_status){0};
        return MOVE_DAMAGED;
    }
    if (move->status.code == DISPATCH_ABORTED) {
        dispatch_status_set(&move->status, DISPATCH_ABORTED, "UPLOAD_LOST",
                            "another move has changed the same file: run one at a time");
    }
    return MOVE_STOPPED;
}

static enum file_result move_file(struct move *move)
{
    enum file_result result = look(move);
    if (result != MOVE_NEEDED) {
        return result;
    }
    do {
        buf_reset(&move->sums);
        (move->is_to_bucket ? move_out : move_in)(move);
        result = look(move);
    } while (result == MOVE_NEEDED && move->status.code == DISPATCH_OK && !is_late(move));
    if (result == MOVE_IN_PLACE || result == MOVE_GONE) {
        move->status = (struct dispatch_status){0};
        return result == MOVE_IN_PLACE ? MOVE_DONE : MOVE_GONE;
    }
    return explain_failure(move);
}

/* ---- MoveFiles ---- */

/* Returns false if the call ends before the page does. The token becomes the id of the last file
 * that needs nothing more. */
static bool move_page(struct move *move, const struct id_page *page, struct arena *arena,
                      Raftogram__V1__MoveFilesResponse *out)
{
    for (size_t i = 0; i < page->count; i++) {
        move->id = page->ids[i];
        enum file_result result = move_file(move);
        if (result == MOVE_STOPPED) {
            return false;
        }
        hex_write(move->id, FILE_ID_BYTES, out->next_page_token);
        if (result == MOVE_DONE) {
            out->file_count++;
            out->bytes += move->file.size_bytes;
        } else if (result == MOVE_DAMAGED) {
            PROTO_ADD_TEXT(arena, out, damaged_file_ids, bytes_of_text(out->next_page_token));
        }
        if (is_late(move) || out->n_damaged_file_ids == SHARE_STEP_IDS) {
            return false;
        }
    }
    return true;
}

static void move_files(void *context)
{
    struct work *work = context;
    const Raftogram__V1__MoveFilesRequest *request = (const void *)work->call->request;
    struct move move = {.files = files_state_of(work->dispatch),
                        .call = work->call,
                        .is_to_bucket = strcmp(request->to, "s3") == 0,
                        .end_ns = clock_monotonic_ns(clock_system()) + MOVE_NS};
    Raftogram__V1__MoveFilesResponse response = RAFTOGRAM__V1__MOVE_FILES_RESPONSE__INIT;
    char token[FILE_ID_HEX_BYTES + 1];
    response.next_page_token = token;
    struct id_page page = {0};
    page.count = hex_read(request->page_token, FILE_ID_BYTES, page.ids[0]) ? 1 : 0;
    hex_write(page.ids[0], FILE_ID_BYTES, token);
    bucket_waiter_init(&move.waiter, &move.files->bucket);
    while (check(&move, chat_turn_id_page(chat_of(&move), RECORD_PREFIX(file_record), &page)) &&
           page.count > 0 && move_page(&move, &page, &work->arena, &response)) {
    }
    bucket_waiter_finish(&move.waiter);
    buf_finish(&move.record);
    buf_finish(&move.chunk);
    buf_finish(&move.sums);
    token[page.count > 0 ? FILE_ID_HEX_BYTES : 0] = '\0';
    work->call->status = move.status;
    bucket_call_finish(work, &response.base);
}

static bool move_prepare(struct work *work)
{
    const Raftogram__V1__MoveFilesRequest *request = (const void *)work->call->request;
    if (strcmp(request->to, "s3") != 0 && strcmp(request->to, "store") != 0) {
        return work_refuse_field(work, "INVALID_FIELD", "to must be \"s3\" or \"store\"");
    }
    return bucket_call_prepare(work, request->page_token);
}

static void move_read(struct work *work)
{
    bucket_call_run(work, move_files);
}

const struct method_row file_move_methods[] = {
    METHOD(MOVE_FILES, "MoveFiles", AUTH_OPERATE,
           METHOD_WRITES | METHOD_AUDITED | METHOD_NO_ALLOWANCE, move_prepare,
           work_finish_with_outcome, move_read),
    {0},
};
