/* The state of the service `files`. */
#ifndef RAFTOGRAM_SERVICES_FILES_STATE_H
#define RAFTOGRAM_SERVICES_FILES_STATE_H

#include "services/files/deleter.h"
#include "services/files/upload.h"

struct files_state {
    struct uploads uploads; /* first: an upload finds it without knowing the rest */
    struct bucket bucket;
    struct spools spools;
    struct deleter deleter;
    struct metric_source metrics;
    atomic_bool has_bucket_call;     /* bucket_call.h */
    atomic_uint backup_stream_count; /* of BackupFiles */
};

static inline struct files_state *files_state_of(const struct dispatch *dispatch)
{
    return dispatch_state_of(dispatch, &files_service);
}

#endif
