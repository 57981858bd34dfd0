/* Finds the upload that a request continues, and what earlier requests have left of it. */
#include "services/files/upload_resume.h"

#include "base/cluster_time.h"
#include "base/errors.h"
#include "base/random.h"
#include "chat/accounts/account_queries.h"
#include "chat/files/file_queries.h"
#include "chat/records/record_queries.h"
#include "dispatch/access/moved.h"

#include <inttypes.h>
#include <string.h>

static_assert(FILE_CHUNK_BYTES % FILE_HASH_BLOCK_BYTES == 0, "no block spans two chunks");

void upload_refuse_unknown(struct dispatch_status *status)
{
    dispatch_status_set(status, DISPATCH_NOT_FOUND, "FILE_NOT_FOUND",
                        "no such upload, or it has ended: create a new one");
}

void upload_refuse_excess(const struct dispatch_upload *upload, struct dispatch_status *status)
{
    dispatch_status_set(status, DISPATCH_INVALID_ARGUMENT, "FILE_TOO_LARGE",
                        "the request goes beyond the upload's length of %" PRIu64 " bytes",
                        upload->announced_bytes);
}

/* ---- the record ---- */

bool upload_is_of_caller(const struct work *work, const struct file *file)
{
    struct command sender = {.kind = COMMAND_FILE};
    struct account_origin origin = {0};
    work_name_sender(work, &sender);
    return bytes_equal(file->owner, (struct bytes){sender.guard.subject, ACCOUNT_KEY_BYTES}) &&
           chat_find_account_origin(work->dispatch->chat, sender.guard.subject, &origin) == 0 &&
           !account_is_later(&origin, file->changed_ms, (uint64_t)cluster_time_ms());
}

/* The same decision as about the upload's commands. */
static bool may_use_channel(struct work *work, const struct file *file)
{
    const struct dispatch_caller *caller = &work->call->caller;
    if (!conversation_is_marked(file->channel_id)) {
        return dispatch_authorize(work->dispatch, caller, work->call->method, file->channel_id,
                                  &work->call->status);
    }
    struct channel_lister lister;
    struct channel_info channel;
    channel_lister_open(work->dispatch, caller,
                        caller->principal != NULL ? caller->principal->subject : NULL, &lister);
    const int rc = moved_find_listed(work->dispatch->chat, &lister, file->channel_id, &channel);
    channel_lister_close(&lister);
    if (rc != 0) {
        upload_refuse_unknown(&work->call->status);
    }
    return rc == 0;
}

/* The saved state lacks the last bytes, which are in the last chunk. That may have grown since. */
static int restore_hash(struct chat *chat, struct dispatch_upload *upload, const struct file *file)
{
    const size_t end = file->stored_bytes % FILE_CHUNK_BYTES;
    const size_t rest = end % FILE_HASH_BLOCK_BYTES;
    file_hash_restore(upload->hashing, file->sha256.data,
                      file->stored_bytes / FILE_HASH_BLOCK_BYTES);
    if (rest == 0) {
        return 0;
    }
    SCOPED(buf) chunk = {};
    int rc = chat_get_record(chat, RECORD_KEY(file_chunk_record, upload->id, file->chunk_count - 1),
                             &chunk);
    if (rc != 0 || chunk.size < end) {
        return rc != 0 ? rc : ERR_CORRUPT;
    }
    file_hash_add(upload->hashing, (struct bytes){chunk.data + end - rest, rest});
    return 0;
}

static int adopt(struct chat *chat, struct dispatch_upload *upload, const struct file *file)
{
    const struct bytes channel_id = conversation_plain_id(file->channel_id);
    const struct message_file described = {
        upload->id, upload->sha256, 0, file->name, file->content_type, (uint32_t)file->duration_ms};
    file_row_fill(&upload->row, &described);
    memcpy(upload->channel_id, channel_id.data, channel_id.size);
    upload->announced_bytes = file_is_open(file) ? file->length_bytes : file->size_bytes;
    upload->found = (struct found_upload){.offset = file->size_bytes,
                                          .resumption = file->resumption,
                                          .changed_ms = file->changed_ms,
                                          .is_spooled = file->is_spooled != 0};
    const bool is_continued = upload->action == DISPATCH_UPLOAD_APPEND && file_is_open(file);
    return is_continued && file->stored_bytes > 0 ? restore_hash(chat, upload, file) : 0;
}

bool upload_look_up(struct work *work)
{
    struct dispatch_upload *upload = CONTAINER_OF(work->call, struct upload_step, call)->upload;
    struct dispatch_status *status = &work->call->status;
    struct chat *chat = work->dispatch->chat;
    SCOPED(buf) memory = {};
    struct file file;
    int rc = chat_find_file(chat, upload->id, &memory, &file);
    if (rc == 0) {
        const bool is_upload =
            (file_is_open(&file) || file.state == FILE_UNATTACHED) && !file_is_unbound(&file);
        rc = is_upload && upload_is_of_caller(work, &file) ? 0 : ERR_NOT_FOUND;
    }
    if (rc == 0 && may_use_channel(work, &file)) {
        rc = adopt(chat, upload, &file);
    }
    if (rc == ERR_NOT_FOUND) {
        upload_refuse_unknown(status);
    } else if (rc != 0) {
        dispatch_status_of_error(rc, status);
    }
    return status->code == DISPATCH_OK;
}

bool upload_is_in_store(const struct dispatch_upload *upload)
{
    SCOPED(buf) memory = {};
    struct file file;
    const int rc = chat_find_file(upload->uploads->dispatch->chat, upload->id, &memory, &file);
    return rc == 0 ? file_is_open(&file) : rc != ERR_NOT_FOUND;
}

/* ---- earlier requests ---- */

bool upload_has_same_id(const struct dispatch_upload *upload, const struct dispatch_upload *other)
{
    return other != upload && memcmp(upload->id, other->id, FILE_ID_BYTES) == 0;
}

bool upload_awaits_earlier(const struct dispatch_upload *upload, uint64_t now_ns)
{
    const bool is_patient = now_ns < upload->created_ns + UPLOAD_SETTLE_NS;
    LIST_FOR_EACH (link, &upload->uploads->all) {
        const struct dispatch_upload *other = LIST_ENTRY(link, struct dispatch_upload, link);
        const bool is_storing = other->running > 0 || other->is_spooling;
        /* One that has failed may still have chunks on their way. */
        const bool is_awaited =
            other->state == DISPATCH_UPLOAD_OPEN
                ? other->is_ended || (is_patient && (is_storing || other->chunk_count > 0))
                : other->state == DISPATCH_UPLOAD_FAILED && is_storing;
        if (other->has_taken_over && is_awaited && upload_has_same_id(upload, other)) {
            return true;
        }
    }
    return false;
}

/* Returns the request that keeps the upload's spool, or NULL. */
static struct dispatch_upload *find_keeper(const struct dispatch_upload *upload)
{
    LIST_FOR_EACH (link, &upload->uploads->all) {
        struct dispatch_upload *other = LIST_ENTRY(link, struct dispatch_upload, link);
        if (other->keeps_spool && upload_has_same_id(upload, other)) {
            return other;
        }
    }
    return NULL;
}

/* Of two requests that have found the same record, the random half decides. */
static void choose_resumption(struct dispatch_upload *upload)
{
    uint32_t lower;
    random_bytes(&lower, sizeof(lower));
    upload->resumption = ((upload->found.resumption >> 32) + 1) << 32 | lower;
}

static bool accept_append(struct dispatch_upload *upload, struct dispatch_status *status)
{
    const uint64_t length = upload->announced_bytes;
    if (upload->start_offset != upload->kept_bytes) {
        dispatch_status_of_refusal(COMMAND_WRONG_OFFSET, status);
        return false;
    }
    if (upload->stated_length != UINT64_MAX && upload->stated_length != length) {
        dispatch_status_set(status, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD",
                            "the upload's length is %" PRIu64 " bytes, and cannot change", length);
        return false;
    }
    if (upload->body_bytes > length - upload->start_offset) {
        upload_refuse_excess(upload, status);
        return false;
    }
    if (upload->start_offset < length || upload->found.is_spooled) {
        choose_resumption(upload);
    }
    return true;
}

bool upload_accept_found(struct dispatch_upload *upload, struct dispatch_status *status)
{
    upload->has_looked_up = true;
    if (upload->action == DISPATCH_UPLOAD_CREATE || upload->action == DISPATCH_UPLOAD_DELETE) {
        return true;
    }
    upload->kept_bytes = upload->found.offset;
    if (upload->found.is_spooled) {
        const struct dispatch_upload *keeper = find_keeper(upload);
        /* The length is no offset to report before the object is stored. */
        if (upload_awaits_earlier(upload, UINT64_MAX)) {
            upload->has_looked_up = false;
            return true;
        }
        if (keeper == NULL) {
            upload_refuse_unknown(status);
            return false;
        }
        upload->kept_bytes = upload->reported_bytes = keeper->kept_bytes;
        /* The last request has failed after its last byte, so this one stores the object. */
        if (upload->action == DISPATCH_UPLOAD_INSPECT &&
            upload->kept_bytes == upload->announced_bytes) {
            upload->start_offset = upload->size_bytes = upload->kept_bytes;
            choose_resumption(upload);
        }
    }
    return upload->action == DISPATCH_UPLOAD_INSPECT || accept_append(upload, status);
}

bool upload_take_spool(struct dispatch_upload *upload, struct dispatch_status *status)
{
    struct dispatch_upload *keeper = find_keeper(upload);
    /* Its PUT reads the spool, and its FILE_FINISH_OBJECT the sums. */
    if (keeper != NULL && (keeper->is_spooling || keeper->put != NULL ||
                           (keeper->phase == UPLOAD_PUT && keeper->running > 0))) {
        return false;
    }
    if (keeper == NULL || keeper->kept_bytes != upload->start_offset) {
        dispatch_status_of_refusal(COMMAND_WRONG_OFFSET, status);
        return false;
    }
    struct file_hash *unused = upload->hashing;
    spool_move(&upload->spool, &keeper->spool);
    upload->hashing = keeper->hashing;
    upload->sums = keeper->sums;
    upload->holds_spool = upload->keeps_spool = true;
    upload->phase = keeper->phase == UPLOAD_SPOOLING ? UPLOAD_SPOOLING : UPLOAD_SPOOLED;
    memcpy(upload->sha256, keeper->sha256, sizeof(upload->sha256));
    keeper->hashing = unused;
    keeper->sums = (struct buf){0};
    keeper->holds_spool = keeper->keeps_spool = false;
    return true;
}
