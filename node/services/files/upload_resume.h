/* The requests for an upload that can be continued (file.h). Each but the first reads the upload's
 * record, and an APPEND then takes the upload over with a FILE_WRITE that has no bytes.
 *
 * With files.s3 the bytes are in a spool. The last request keeps that after it is over, and the
 * next one on the same node takes it.
 *
 * raftogramctl and the libraries do not use these. They would still need their own retries, for
 * downloads. */
#ifndef RAFTOGRAM_SERVICES_UPLOAD_RESUME_H
#define RAFTOGRAM_SERVICES_UPLOAD_RESUME_H

#include "services/files/upload.h"

void upload_refuse_unknown(struct dispatch_status *status);
void upload_refuse_excess(const struct dispatch_upload *upload, struct dispatch_status *status);
/* True if the caller has uploaded the file, and not an earlier holder of the same id. */
bool upload_is_of_caller(const struct work *work, const struct file *file);
/* Does a step's UPLOAD_LOOK_UP after its barrier. False: the call's status says why not. */
[[nodiscard]] bool upload_look_up(struct work *work);
/* False if the record has gone from this node's store. */
bool upload_is_in_store(const struct dispatch_upload *upload);

/* ---- under the lock ---- */

/* True for another request about the same upload. */
bool upload_has_same_id(const struct dispatch_upload *upload, const struct dispatch_upload *other);
/* True while an earlier request on this node is about to move the offset. */
bool upload_awaits_earlier(const struct dispatch_upload *upload, uint64_t now_ns);
/* Compares the request with what was found, and gives it a resumption if it is to write. Leaves
 * has_looked_up false if it must look again. False: `status` says why not. */
[[nodiscard]] bool upload_accept_found(struct dispatch_upload *upload,
                                       struct dispatch_status *status);
/* False: `status` says why not, or is untouched if it is too early. */
[[nodiscard]] bool upload_take_spool(struct dispatch_upload *upload,
                                     struct dispatch_status *status);

#endif
