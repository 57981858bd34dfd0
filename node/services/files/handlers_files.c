/* UploadFile and DownloadFile, as the unary calls that each of them is made of (files.h), and
 * DiscardUpload. */
#include "base/errors.h"
#include "base/hex.h"
#include "base/table_hash.h"
#include "base/utc.h"
#include "chat/files/file_queries.h"
#include "chat/messages/records.h"
#include "dispatch/access/moved.h"
#include "dispatch/handler.h"
#include "dispatch/shares.h"
#include "dispatch/subscriptions/file_rows.h"
#include "services/files/files.h"
#include "services/files/files_state.h"
#include "services/files/object_reader.h"
#include "services/files/upload_resume.h"

#define PIECE_CHUNKS (DISPATCH_DOWNLOAD_BYTES_MAX / FILE_CHUNK_BYTES)

/* ---- one command of an upload ---- */

/* True for a command that can take quota. */
static bool may_grow(const struct command *command)
{
    struct file_change change;
    return command->payload.size > 0 || command->resumption != 0 ||
           (file_change_decode(command->value, &change) == 0 &&
            (file_operation_begins(change.operation) || change.operation == FILE_NAME_OBJECT));
}

static bool encode_step(struct work *work)
{
    struct command command = *work->call->command;
    command.share = may_grow(&command) ? shares_limit(work, SHARE_FILES) : 0;
    work->expected_rows = 16;
    work_name_sender(work, &command);
    if (command.is_import) {
        work->further_right = AUTH_USERS;
        work->is_privileged = true;
        command_encode(&command, &work->command);
        return work_prepare_encoded(work);
    }
    return work_refuse_command(work, &command) && work_prepare_command(work, &command);
}

static void submit_beginning(struct work *work)
{
    buf_reset(&work->command);
    if (encode_step(work)) {
        work_submit(work);
    }
}

static void start_beginning(struct work *work)
{
    shares_prepare(work, SHARE_FILES, submit_beginning);
}

static bool upload_prepare(struct work *work)
{
    const struct command *command = work->call->command;
    if (command == NULL) {
        return work_refuse_field(work, "INVALID_FIELD", "this method is a stream");
    }
    if (command->kind != COMMAND_FILE) { /* UPLOAD_LOOK_UP */
        work->request.kind = NODE_REQUEST_READ;
        return true;
    }
    if (command->attempt != 0 &&
        !upload_may_be_unbound(work->dispatch, work->call->caller.principal)) {
        work->is_denied = true;
        return work_fail(work, DISPATCH_PERMISSION_DENIED, "FORBIDDEN",
                         "an upload needs the permission `send` on some channel");
    }
    work->start = command->payload.size == 0 && may_grow(command) ? start_beginning : NULL;
    return encode_step(work);
}

/* Apply has one outcome for all quotas, and its usual advice is to delete more. */
static bool refuse_for_kept(struct work *work)
{
    const struct dispatch_options *options = &work->dispatch->options;
    if (work->request.outcome != NODE_OK || work->request.result.outcome != COMMAND_FILE_QUOTA ||
        !work->call->command->is_of_bucket) {
        return false;
    }
    struct command sender = {.kind = COMMAND_FILE};
    work_name_sender(work, &sender);
    const struct record_key key =
        RECORD_KEY(kept_objects_record, ((struct bytes){sender.guard.subject, ACCOUNT_KEY_BYTES}));
    SCOPED(buf) value = {};
    struct kept_objects kept;
    bool is_full =
        chat_get_value(work->dispatch->chat, record_key_bytes(&key), &value) == 0 &&
        RECORD_DECODE(kept_objects_record, buf_bytes(&value), &kept) == 0 &&
        kept_objects_are_full(&kept, sender.guard.subject, shares_limit(work, SHARE_FILES),
                              options->file_quota_bytes);
    if (!is_full) {
        return false;
    }
    if (bucket_is_unowned(&files_state_of(work->dispatch)->bucket)) {
        work_fail(work, DISPATCH_RESOURCE_EXHAUSTED, "FILE_QUOTA",
                  "too many deleted files are still kept, because this cluster "
                  "does not own its bucket: ask an operator to run raftogramctl file own "
                  "if no other cluster needs it, and then compact");
        return true;
    }
    const uint64_t keep_s = options->s3_keep_deleted_ns / NS_PER_S;
    const uint64_t end_s = kept.removed_ms / 1000 + keep_s + keep_s / DELETER_PASSES_PER_KEEP + 1;
    work_fail(work, DISPATCH_RESOURCE_EXHAUSTED, "FILE_QUOTA",
              "too many deleted files are still kept (files.s3.keep_deleted): "
              "wait until %s at most, or ask an operator to run raftogramctl compact",
              utc_format((int64_t)end_s * 1000, UTC_SECONDS).text);
    return true;
}

static void upload_applied(struct work *work)
{
    Raftogram__V1__File none = RAFTOGRAM__V1__FILE__INIT;
    if (work->request.kind == NODE_REQUEST_READ && work->request.outcome == NODE_OK) {
        dispatch_finish_work(work, upload_look_up(work) ? &none.base : NULL);
    } else if (!refuse_for_kept(work) && !work_refuse_result(work)) {
        dispatch_finish_work(work, &none.base);
    }
}

/* ---- DiscardUpload ---- */

static bool discard_prepare(struct work *work)
{
    const Raftogram__V1__DiscardUploadRequest *request = (const void *)work->call->request;
    uint8_t id[FILE_ID_BYTES];
    const char *fault = dispatch_channel_id_fault(request->channel_id);
    if (fault != NULL || !hex_read(request->file_id, FILE_ID_BYTES, id)) {
        return work_refuse_field(work, "INVALID_FIELD",
                                 fault != NULL ? fault : "file_id must be 32 hex digits");
    }
    if (!dispatch_may_have_files(work->dispatch)) {
        return work_refuse(work, COMMAND_FILES_DISABLED);
    }
    SCOPED(buf) value = {};
    file_change_encode(&(struct file_change){.operation = FILE_ABORT, .ids = {id, sizeof(id)}},
                       &value);
    struct command command = {.kind = COMMAND_FILE,
                              .channel_id = bytes_of_text(request->channel_id),
                              .value = buf_bytes(&value)};
    work_name_sender(work, &command);
    work->request.may_repeat = true;
    work->command.failed = buf_failed(&value);
    return work_prepare_command(work, &command);
}

static void discard_applied(struct work *work)
{
    Raftogram__V1__DiscardUploadResponse response = RAFTOGRAM__V1__DISCARD_UPLOAD_RESPONSE__INIT;
    bool is_gone =
        work->request.outcome == NODE_OK && work->request.result.outcome == COMMAND_UPLOAD_LOST;
    if (is_gone || !work_refuse_result(work)) {
        dispatch_finish_work(work, &response.base);
    }
}

/* ---- one piece of a download ---- */

/* Errors: ERR_NOT_FOUND (also: the caller may not know of it), those of the store. */
static int check_reader(struct work *work, const struct file *file, struct channel_info *channel)
{
    struct dispatch *dispatch = work->dispatch;
    const struct dispatch_caller *caller = &work->call->caller;
    int rc = ERR_NOT_FOUND;
    struct channel_lister lister;
    channel_lister_open(dispatch, caller, caller->principal ? caller->principal->subject : NULL,
                        &lister);
    if (file->state == FILE_ATTACHED) {
        rc = moved_find_listed(dispatch->chat, &lister, file->channel_id, channel);
        work->is_privileged = rc == 0 && channel_is_private(channel) && !channel->is_member;
    } else if ((file->state == FILE_UNATTACHED || file->state == FILE_HELD) &&
               upload_is_of_caller(work, file)) {
        rc = file_is_unbound(file) ? 0
                                   : chat_find_channel(dispatch->chat, file->channel_id, channel);
        rc = rc == ERR_NOT_FOUND
                 ? moved_find_own(dispatch->chat, &lister, file->channel_id, channel)
                 : rc;
    }
    channel_lister_close(&lister);
    if (rc != 0 || file_is_unbound(file)) {
        return rc;
    }
    /* For a member, the channel starts at the floor. The leader's sweep keeps the time limits. */
    const struct file_home home = {channel_info_life(channel), channel->first_sequence};
    return file_is_obsolete(file, home, 0) ? ERR_NOT_FOUND : 0;
}

int files_find_message(struct work *work, const char *file_id, struct channel_info *channel,
                       uint64_t *sequence)
{
    uint8_t id[FILE_ID_BYTES];
    if (!hex_read(file_id, FILE_ID_BYTES, id)) {
        return ERR_NOT_FOUND;
    }
    SCOPED(buf) memory = {};
    struct file file;
    int rc = chat_find_file(work->dispatch->chat, id, &memory, &file);
    if (rc == 0) {
        rc = file.state == FILE_ATTACHED ? check_reader(work, &file, channel) : ERR_NOT_FOUND;
    }
    if (rc == 0) {
        *sequence = file.sequence;
    }
    return rc;
}

/* Returns where the piece ends. Unless it is the last one, that is at the end of a chunk if
 * possible, so that no chunk is read twice. */
static uint64_t end_of_piece(const Raftogram__V1__DownloadFileRequest *request, uint64_t last_end)
{
    uint64_t end = (request->offset / FILE_CHUNK_BYTES + PIECE_CHUNKS) * FILE_CHUNK_BYTES;
    if (request->length != 0 && request->length < end - request->offset) {
        end = request->offset + request->length;
    }
    if (end >= last_end) {
        return last_end;
    }
    return end - end % FILE_CHUNK_BYTES > request->offset ? end - end % FILE_CHUNK_BYTES : end;
}

static int read_chunks(struct work *work, const struct object_piece *piece)
{
    /* One allocation for all chunks. */
    (void)buf_extend(&work->command, (size_t)PIECE_CHUNKS * FILE_CHUNK_BYTES);
    buf_reset(&work->command);
    int rc = 0;
    for (uint64_t number = piece->first; rc == 0 && number < piece->end; number++) {
        rc = chat_read_file_chunk(work->dispatch->chat, piece->id, piece->file, number,
                                  &work->command);
    }
    return rc;
}

/* `*out` is a view into work->command. */
static enum object_result read_piece(struct work *work, const uint8_t *id, const struct file *file,
                                     ProtobufCBinaryData *out)
{
    const Raftogram__V1__DownloadFileRequest *request = (const void *)work->call->request;
    if (request->offset >= file->size_bytes) {
        return OBJECT_READ;
    }
    const struct dispatch_download *download = work->call->download;
    uint64_t left_bytes = download != NULL ? download->left_bytes : request->length;
    uint64_t last_end = left_bytes != 0 && left_bytes < file->size_bytes - request->offset
                            ? request->offset + left_bytes
                            : file->size_bytes;
    uint64_t end = end_of_piece(request, last_end);
    const struct object_piece piece = {id, file, request->offset / FILE_CHUNK_BYTES,
                                       file_count_chunks(end), file_count_chunks(last_end)};
    enum object_result result = OBJECT_READ;
    if (file->is_in_bucket != 0) {
        result = object_reader_read(&files_state_of(work->dispatch)->bucket, work, &piece);
    } else {
        int rc = read_chunks(work, &piece);
        if (rc == ERR_NOT_FOUND) {
            result = OBJECT_CHANGED;
        } else if (rc != 0) {
            dispatch_status_of_error(rc, &work->call->status);
            result = OBJECT_FAILED;
        }
    }
    if (result == OBJECT_READ) {
        out->data = work->command.data + request->offset % FILE_CHUNK_BYTES;
        out->len = end - request->offset;
    }
    return result;
}

static void download_read(struct work *work)
{
    const Raftogram__V1__DownloadFileRequest *request = (const void *)work->call->request;
    Raftogram__V1__DownloadFileResponse response = RAFTOGRAM__V1__DOWNLOAD_FILE_RESPONSE__INIT;
    uint8_t id[FILE_ID_BYTES];
    SCOPED(buf) memory = {};
    struct file file;
    struct channel_info channel;
    enum object_result result = OBJECT_CHANGED;
    int rc = hex_read(request->file_id, FILE_ID_BYTES, id) ? 0 : ERR_NOT_FOUND;
    /* A file may move between the read of its record and that of its bytes. */
    for (int tries = 0; rc == 0 && result == OBJECT_CHANGED; tries++) {
        rc = tries < 2 ? chat_find_file(work->dispatch->chat, id, &memory, &file) : ERR_NOT_FOUND;
        rc = rc == 0 ? check_reader(work, &file, &channel) : rc;
        result = rc == 0 ? read_piece(work, id, &file, &response.data) : result;
    }
    if (result == OBJECT_WAITING) {
        /* This function runs again. */
    } else if (result == OBJECT_FAILED) {
        dispatch_finish_work(work, NULL);
    } else if (rc == 0) {
        struct file_row row;
        const struct message_file described = file_describe(id, &file);
        response.file = file_row_fill(&row, &described);
        if (work->call->download != NULL) {
            work->call->download->author = table_hash(file.owner.data, file.owner.size);
        }
        dispatch_finish_work(work, &response.base);
    } else if (rc == ERR_NOT_FOUND && !dispatch_may_have_files(work->dispatch)) {
        (void)work_refuse(work, COMMAND_FILES_DISABLED);
    } else if (rc == ERR_NOT_FOUND) {
        work_fail(work, DISPATCH_NOT_FOUND, "FILE_NOT_FOUND",
                  "no such file, or you may not read it");
    } else {
        work_finish_with_error(work, rc);
    }
}

const struct method_row file_methods[] = {
    METHOD(UPLOAD_FILE, "UploadFile", AUTH_SEND,
           METHOD_WRITES | METHOD_STREAMS_BOTH | METHOD_CHANNEL_OPTIONAL | METHOD_NO_ALLOWANCE |
               METHOD_FOR_END_USERS,
           upload_prepare, upload_applied, .request_size = DISPATCH_REQUEST_FILE,
           .http_hint =
               "only gRPC serves this method: over HTTP, use POST /v1/files?channel=ID&name=NAME",
           .action = CHANNEL_WRITE),
    METHOD(DISCARD_UPLOAD, "DiscardUpload", AUTH_SEND,
           METHOD_WRITES | METHOD_NO_ALLOWANCE | METHOD_FOR_END_USERS, discard_prepare,
           discard_applied, .action = CHANNEL_WRITE),
    METHOD(DOWNLOAD_FILE, "DownloadFile", AUTH_READ,
           METHOD_STREAMS | METHOD_LISTS | METHOD_FOR_END_USERS, work_prepare_read,
           work_finish_with_outcome, download_read,
           .http_hint = "only gRPC serves this method: over HTTP, use GET /v1/files/FILE_ID",
           .action = CHANNEL_READ),
    {0},
};
