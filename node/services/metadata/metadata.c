/* Reads the metadata of a request. */
#include "services/metadata/metadata.h"

#include "base/errors.h"
#include "dispatch/handler.h"

bool metadata_prepare(struct work *work, const ProtobufCMessage *request, struct buf *out)
{
    const char *error = metadata_map_read(request, out);
    if (error != NULL) {
        const bool is_too_large = strcmp(error, METADATA_LIMIT_ERROR) == 0;
        return work_refuse_field(work, is_too_large ? "METADATA_TOO_LARGE" : "INVALID_FIELD",
                                 error);
    }
    if (buf_failed(out)) {
        work_finish_with_error(work, ERR_NOMEM);
        return false;
    }
    return true;
}
