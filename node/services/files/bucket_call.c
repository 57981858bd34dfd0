/* The barrier and the thread of MoveFiles, OwnFiles and VerifyFiles. */
#include "services/files/bucket_call.h"

#include "base/errors.h"
#include "base/hex.h"
#include "services/files/files_state.h"

bool bucket_call_prepare(struct work *work, const char *page_token)
{
    uint8_t id[FILE_ID_BYTES];
    if (page_token[0] != '\0' && !hex_read(page_token, FILE_ID_BYTES, id)) {
        return work_refuse_field(work, "INVALID_FIELD", "page_token is not that of a response");
    }
    work->request.kind = NODE_REQUEST_READ;
    return true;
}

void bucket_call_run(struct work *work, void (*run)(void *work))
{
    struct files_state *files = files_state_of(work->dispatch);
    struct dispatch_status *status = &work->call->status;
    if (files->bucket.s3 == NULL) {
        dispatch_status_set(status, DISPATCH_FAILED_PRECONDITION, "FILES_DISABLED",
                            "this node has no files.s3 in its configuration: set it on all nodes");
    } else if (atomic_exchange(&files->has_bucket_call, true)) {
        dispatch_status_set(status, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED",
                            "this node is already moving or verifying files: try again later");
    } else if (dispatch_run_apart(work->dispatch, run, work) == 0) {
        return;
    } else {
        atomic_store(&files->has_bucket_call, false);
        dispatch_status_of_error(ERR_NOMEM, status);
    }
    dispatch_finish_work(work, NULL);
}

void bucket_call_finish(struct work *work, ProtobufCMessage *response)
{
    atomic_store(&files_state_of(work->dispatch)->has_bucket_call, false);
    dispatch_finish_work(work, work->call->status.code == DISPATCH_OK ? response : NULL);
}
