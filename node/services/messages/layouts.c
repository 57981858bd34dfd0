/* Chooses the thread on which layouts are read. */
#include "services/messages/layouts.h"

#include "base/errors.h"
#include "blocks/layout.h"
#include "chat/apps/extras.h"
#include "dispatch/fields.h"
#include "dispatch/handler.h"
#include "dispatch/sends.h"

#include <stdlib.h>

/* NOLINTNEXTLINE(misc-redundant-expression): the modules cannot include each other */
static_assert(LAYOUT_BYTES_MAX == MESSAGE_LAYOUT_BYTES_MAX, "a valid layout can be stored");

bool layouts_derive(const struct dispatch *dispatch, ProtobufCMessage *request,
                    struct dispatch_status *status)
{
    const bool is_batch = fields_items_of(request).list != NULL;
    if (is_batch && sends_layout_bytes(request) > DISPATCH_BATCH_BYTES_MAX) {
        dispatch_status_set(status, DISPATCH_INVALID_ARGUMENT, DISPATCH_BATCH_TOO_LARGE,
                            "the layouts of the batch have more than %u bytes",
                            DISPATCH_BATCH_BYTES_MAX);
        return false;
    }
    Raftogram__V1__SendMessageRequest *message;
    for (uint32_t i = 0; (message = sends_get(request, i)) != NULL; i++) {
        const char *error = NULL;
        const int rc = message->layout[0] != '\0'
                           ? layout_derive(message, dispatch->options.max_payload_bytes, &error)
                           : 0;
        if (rc == ERR_NOMEM) {
            dispatch_status_of_error(rc, status);
        } else if (rc != 0) {
            dispatch_status_set(status, DISPATCH_INVALID_ARGUMENT,
                                rc == ERR_FULL ? "PAYLOAD_TOO_LARGE" : "INVALID_FIELD",
                                "layout: %s", error);
            status->has_item = is_batch;
            status->item = i;
        }
        if (rc != 0) {
            return false;
        }
    }
    return true;
}

/* False: the call has been ended. */
static bool derive(struct work *work)
{
    struct dispatch_status *status = &work->call->status;
    if (layouts_derive(work->dispatch, work->call->request, status)) {
        return true;
    }
    work->has_item = status->has_item;
    work->item = status->item;
    dispatch_finish_work(work, NULL);
    return false;
}

struct deferred {
    bool (*prepare)(struct work *work);
};

static void run_deferred(struct reader_job *job, struct reader *reader)
{
    struct work *work = CONTAINER_OF(job, struct work, job);
    const struct deferred *deferred = work->kept;
    (void)reader;
    work->start = work_submit;
    buf_reset(&work->command);
    if (derive(work) && deferred->prepare(work)) {
        work->start(work);
    }
}

static void defer(struct work *work)
{
    work->job =
        (struct reader_job){.run = run_deferred, .owner = dispatch_owner_of(&work->call->caller)};
    dispatch_post_parsing(work->dispatch, &work->job);
}

bool layouts_prepare(struct work *work, bool (*prepare)(struct work *work))
{
    /* A second try has been derived, and may have grown. Deriving it again changes nothing. */
    const size_t size_bytes = sends_layout_bytes(work->call->request);
    if (size_bytes < SENDS_OFFLOADED_BYTES_MIN) {
        return (size_bytes == 0 || derive(work)) && prepare(work);
    }
    struct deferred *deferred = malloc(sizeof(*deferred));
    work_keep(work, deferred, free);
    if (deferred == NULL) {
        work_finish_with_error(work, ERR_NOMEM);
        return false;
    }
    deferred->prepare = prepare;
    if (!prepare(work)) {
        return false;
    }
    work->start = defer;
    return true;
}
