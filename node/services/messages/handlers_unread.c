/* MarkRead and ListUnread. */
#include "base/errors.h"
#include "dispatch/handler.h"
#include "dispatch/subscriptions/channel_rows.h"

#include <stdlib.h>
#include <string.h>

#define LISTED_AT_ONCE 128 /* channels, in one slice */
/* Of one call: it then responds with the rows that it has, and if it has none, in the end fails. */
#define COUNTING_NS (2 * NS_PER_S)
#define COUNTING_NS_MAX (9 * NS_PER_S)

/* ---- MarkRead ---- */

static bool mark_read_prepare(struct work *work)
{
    const Raftogram__V1__MarkReadRequest *request = (const void *)work->call->request;
    struct command command = {
        .kind = COMMAND_MARK_READ,
        .channel_id = bytes_of_text(request->channel_id),
        .author_id = bytes_of_text(request->reader_id),
        .sequence = request->sequence,
    };
    work->request.may_repeat = true;
    if (request->root_sequence != 0) {
        command.kind = COMMAND_ATTEND;
        command.operation = ATTENTION_MARK_THREAD;
        command.target_sequence = request->root_sequence;
    }
    return work_refuse_command(work, &command) && work_prepare_command(work, &command);
}

static void mark_read_applied(struct work *work)
{
    if (work_refuse_result(work)) {
        return;
    }
    Raftogram__V1__MarkReadResponse response = RAFTOGRAM__V1__MARK_READ_RESPONSE__INIT;
    response.sequence = work->request.result.sequence;
    dispatch_finish_work(work, &response.base);
}

/* ---- ListUnread ---- */

static bool list_unread_prepare(struct work *work)
{
    const Raftogram__V1__ListUnreadRequest *request = (const void *)work->call->request;
    if (request->reader_id[0] == '\0') {
        return work_refuse_field(work, "INVALID_FIELD", "reader_id is required");
    }
    if (strlen(request->reader_id) > COMMAND_ID_BYTES_MAX ||
        strlen(request->after_channel_id) > COMMAND_ID_BYTES_MAX) {
        return work_refuse_field(work, "INVALID_FIELD",
                                 "reader_id and after_channel_id are at most 256 bytes");
    }
    work->request.kind = NODE_REQUEST_READ;
    return true;
}

/* A response between its slices. */
struct unread_rows {
    uint64_t begin_ns;
    struct unread_progress progress;
    char after[COMMAND_ID_BYTES_MAX + 1]; /* the last channel that is done */
    Raftogram__V1__ListUnreadResponse response;
};

static int add_row(struct work *work, struct channel_info *info, const struct chat_reader *reader,
                   size_t *budget)
{
    struct unread_rows *rows = work->progress;
    Raftogram__V1__UnreadRow row;
    int rc =
        unread_row_load(work->dispatch, info, reader, NULL, NULL, &rows->progress, budget, &row);
    if (rc != 0 && rc != ERR_NOT_FOUND) {
        return rc;
    }
    size_t size = strlen(channel_plain_id(info)) + 1;
    memcpy(rows->after, channel_plain_id(info), size);
    if (rc == ERR_NOT_FOUND) {
        return 0; /* deleted since the list was read */
    }
    row.channel_id = arena_text(&work->arena, bytes_of_text(rows->after));
    *PROTO_ADD(&work->arena, &rows->response, rows) = row;
    return 0;
}

/* Adds the rows of one slice. ERR_BUSY: another one must follow. */
static int add_rows(struct work *work, bool *has_more)
{
    const Raftogram__V1__ListUnreadRequest *request = (const void *)work->call->request;
    const struct unread_rows *rows = work->progress;
    const size_t limit = work_clamp_limit(request->limit);
    const size_t left = limit - rows->response.n_rows;
    size_t count = left < LISTED_AT_ONCE ? left : LISTED_AT_ONCE;
    struct channel_info *infos = malloc(count * sizeof(*infos));
    if (infos == NULL) {
        return ERR_NOMEM;
    }
    struct channel_lister lister;
    channel_lister_open(work->dispatch, &work->call->caller, request->reader_id, &lister);
    struct chat_reader reader;
    lister.joined_reader = request->joined_only ? &reader : NULL;
    work->is_privileged = lister.is_privileged && (!request->joined_only || lister.is_for_other);
    int rc = chat_find_reader(work->dispatch->chat, bytes_of_text(request->reader_id),
                              lister.is_limited, &reader);
    if (rc == 0) {
        rc = channel_lister_list(work->dispatch->chat, &lister, bytes_of_text(rows->after),
                                 (struct bytes){0}, count, infos, &count, has_more);
    }
    channel_lister_close(&lister);
    size_t budget = UNREAD_SLICE_COST;
    for (size_t i = 0; rc == 0 && i < count; i++) {
        rc = add_row(work, &infos[i], &reader, &budget);
    }
    free(infos);
    return rc == 0 && *has_more && rows->response.n_rows < limit ? ERR_BUSY : rc;
}

static void respond(struct work *work, int rc, bool has_more)
{
    struct unread_rows *rows = work->progress;
    unread_progress_finish(&rows->progress);
    if (rc == ERR_BUSY && rows->response.n_rows == 0) {
        work_fail(work, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED",
                  "a long channel is still being counted: ask again");
        return;
    }
    rows->response.has_more = has_more || rc == ERR_BUSY;
    work_respond(work, rc == ERR_BUSY ? 0 : rc, &rows->response.base);
}

static void run_slice(struct reader_job *job, struct reader *reader)
{
    struct work *work = CONTAINER_OF(job, struct work, job);
    const struct unread_rows *rows = work->progress;
    bool has_more = false;
    int rc = add_rows(work, &has_more);
    uint64_t taken_ns = clock_monotonic_ns(clock_system()) - rows->begin_ns;
    if (rc == ERR_BUSY && taken_ns < (rows->response.n_rows > 0 ? COUNTING_NS : COUNTING_NS_MAX)) {
        work_post(work, run_slice);
    } else {
        respond(work, rc, has_more);
    }
}

static void list_unread_read(struct work *work)
{
    const Raftogram__V1__ListUnreadRequest *request = (const void *)work->call->request;
    struct unread_rows *rows = work->progress = ARENA_NEW(&work->arena, *rows);
    raftogram__v1__list_unread_response__init(&rows->response);
    rows->begin_ns = clock_monotonic_ns(clock_system());
    memcpy(rows->after, request->after_channel_id, strlen(request->after_channel_id));
    run_slice(&work->job, NULL);
}

const struct method_row unread_methods[] = {
    METHOD(MARK_READ, "MarkRead", AUTH_READ,
           METHOD_WRITES | METHOD_NO_ALLOWANCE | METHOD_FOR_END_USERS, mark_read_prepare,
           mark_read_applied, .action = CHANNEL_READ),
    METHOD(LIST_UNREAD, "ListUnread", AUTH_READ,
           METHOD_LISTS | METHOD_COMPRESSIBLE | METHOD_FOR_END_USERS, list_unread_prepare,
           work_finish_with_outcome, list_unread_read, .action = CHANNEL_READ),
    {0},
};
