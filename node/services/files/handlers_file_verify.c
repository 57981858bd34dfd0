/* VerifyFiles, and OwnFiles, which begins with the same check. */
#include "base/hex.h"
#include "base/log.h"
#include "chat/channels/conversation.h"
#include "chat/files/file_queries.h"
#include "services/files/bucket_call.h"
#include "services/files/files_state.h"
#include "services/files/marker.h"
#include "services/files/object_check.h"

#include <inttypes.h>

static void log_message_of(struct chat *chat, const uint8_t *id, const char *hex_id)
{
    SCOPED(buf) record = {}, channel = {};
    struct file file;
    if (chat_find_file(chat, id, &record, &file) == 0) {
        const struct bytes plain = conversation_plain_id(file.channel_id);
        buf_append(&channel, plain.data, plain.size);
        log_warn("files",
                 "a file in S3 is missing or damaged: restore its object, or delete its message",
                 LOG_STR("event", "file_unreadable"), LOG_STR("file_id", hex_id),
                 LOG_STR("channel", buf_text(&channel)), LOG_U64("sequence", file.sequence));
    }
}

static void describe(struct work *work, const struct object_check *check,
                     Raftogram__V1__VerifyFilesResponse *out)
{
    const struct bucket *bucket = &files_state_of(work->dispatch)->bucket;
    char id[FILE_ID_HEX_BYTES + 1];
    for (size_t i = 0; i < check->damaged_count; i++) {
        const struct file_object *object = &check->damaged[i].object;
        char key[FILE_OBJECT_KEY_BYTES + 1];
        file_object_write_key(object, key);
        hex_write(object->bytes, FILE_ID_BYTES, id);
        log_message_of(work->dispatch->chat, object->bytes, id);
        Raftogram__V1__DamagedFile *file = PROTO_ADD(&work->arena, out, damaged_files);
        file->file_id = arena_text(&work->arena, bytes_of_text(id));
        file->path = arena_printf(&work->arena, "%s%s", bucket->name, key);
        file->is_missing = check->damaged[i].is_missing;
    }
    hex_write(check->last_id, check->has_more ? FILE_ID_BYTES : 0, id);
    out->next_page_token = arena_text(&work->arena, bytes_of_text(id));
    out->file_count = check->file_count;
    out->bytes = check->bytes;
}

/* Status and the metric follow the survey, so that runs again if it may be outdated. */
static bool run_check(struct object_check *check, struct bucket *bucket,
                      struct dispatch_status *status)
{
    const bool is_good = object_check_step(check, bucket, status);
    const bool knows_of_loss = atomic_load(&bucket->missing_count) > 0;
    if (knows_of_loss ? !check->has_more : check->missing_count > 0) {
        atomic_store(&bucket->wants_survey, true);
    }
    return is_good;
}

/* ---- VerifyFiles ---- */

static void verify_files(void *context)
{
    struct work *work = context;
    const Raftogram__V1__VerifyFilesRequest *request = (const void *)work->call->request;
    struct files_state *files = files_state_of(work->dispatch);
    struct object_check check = {.is_quick = request->is_quick};
    Raftogram__V1__VerifyFilesResponse response = RAFTOGRAM__V1__VERIFY_FILES_RESPONSE__INIT;
    check.has_more = hex_read(request->page_token, FILE_ID_BYTES, check.last_id);
    (void)run_check(&check, &files->bucket, &work->call->status);
    describe(work, &check, &response);
    bucket_call_finish(work, &response.base);
}

static bool verify_prepare(struct work *work)
{
    const Raftogram__V1__VerifyFilesRequest *request = (const void *)work->call->request;
    return bucket_call_prepare(work, request->page_token);
}

static void verify_read(struct work *work)
{
    bucket_call_run(work, verify_files);
}

/* ---- OwnFiles ---- */

/* A node with a mistyped prefix must not cut all others off from the files. Ids are random, so the
 * first files are a sample. A few objects may have been lost before. */
static bool may_take(const struct object_check *check, const struct bucket *bucket,
                     struct dispatch_status *status)
{
    if (check->missing_count == 0 || 2 * check->missing_count < check->object_count ||
        bucket_is_of_cluster(bucket)) {
        return true;
    }
    dispatch_status_set(status, DISPATCH_FAILED_PRECONDITION, "OBJECTS_MISSING",
                        "%zu of %" PRIu64 " checked files are missing from this node's bucket and "
                        "prefix: copy the objects first, or correct files.s3; raftogramctl file "
                        "verify lists them",
                        check->missing_count, check->object_count);
    return false;
}

/* The cluster's own bucket is taken whatever it lacks, because that protects what is left. */
static void own_files(void *context)
{
    struct work *work = context;
    struct files_state *files = files_state_of(work->dispatch);
    struct dispatch_status *status = &work->call->status;
    struct object_check check = {.is_quick = true};
    Raftogram__V1__OwnFilesResponse response = RAFTOGRAM__V1__OWN_FILES_RESPONSE__INIT;
    if (run_check(&check, &files->bucket, status) && may_take(&check, &files->bucket, status) &&
        marker_take(&files->bucket, work->call, status)) {
        describe(work, &check, PROTO_SET(&work->arena, &response, check));
        response.bucket = files->bucket.name;
    }
    bucket_call_finish(work, &response.base);
}

static bool own_prepare(struct work *work)
{
    return bucket_call_prepare(work, "");
}

static void own_read(struct work *work)
{
    bucket_call_run(work, own_files);
}

const struct method_row file_verify_methods[] = {
    METHOD(OWN_FILES, "OwnFiles", AUTH_OPERATE, METHOD_WRITES | METHOD_AUDITED, own_prepare,
           work_finish_with_outcome, own_read),
    METHOD(VERIFY_FILES, "VerifyFiles", AUTH_OPERATE, 0, verify_prepare, work_finish_with_outcome,
           verify_read),
    {0},
};
