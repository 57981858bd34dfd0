/* MarkRead and ListUnread. */
#include "base/errors.h"
#include "chat/records.h"
#include "dispatch/access.h"
#include "dispatch/dispatch_internal.h"

#include <stdlib.h>
#include <string.h>

/* Full pages of messages that one step may read to count them; other reads then have their turn. */
#define PAGES_A_STEP 32
static_assert(PAGES_A_STEP * UNREAD_PAGE_COST >= PAGE_LIMIT_MAX,
              "one step counts a whole answer of short channels");
#define COUNTING_NS_MAX (9 * NS_PER_S)

/* ---- MarkRead ---- */

static bool mark_read_prepare(struct work *work)
{
    const Raftogram__V1__MarkReadRequest *request = (const void *)work->call->request;
    const struct command command = {
        .kind = COMMAND_MARK_READ,
        .channel_id = bytes_of_text(request->channel_id),
        .author_id = bytes_of_text(request->reader_id),
        .sequence = request->sequence,
    };
    work->request.may_repeat = true;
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

struct unread_rows {
    struct channel_info infos[PAGE_LIMIT_MAX];
    Raftogram__V1__UnreadRow rows[PAGE_LIMIT_MAX];
    Raftogram__V1__UnreadRow *list[PAGE_LIMIT_MAX];
    size_t count;
    size_t budget; /* for unread_count() */
};

static int read_mark(struct chat *chat, const struct channel_info *info, struct bytes reader_id,
                     uint64_t *out)
{
    const struct record_key key = record_of_reader(channel_info_life(info), reader_id);
    struct buf value = {0};
    int rc = chat_get_value(chat, record_key_bytes(&key), &value);
    *out = rc == 0 && value.size == sizeof(*out) ? load_u64(value.data) : 0;
    buf_finish(&value);
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

/* Appends the channel's row, unless it was deleted since the list was read. */
static int add_row(struct work *work, struct unread_rows *rows, struct channel_info *info)
{
    const Raftogram__V1__ListUnreadRequest *request = (const void *)work->call->request;
    struct dispatch *dispatch = work->dispatch;
    struct bytes reader_id = bytes_of_text(request->reader_id);
    uint64_t mark;
    struct unread_counts unread = {0};
    int rc = read_mark(dispatch->chat, info, reader_id, &mark);
    while (rc == 0) {
        rc = unread_count(dispatch->unread, info, mark, reader_id, &rows->budget, &unread);
        if (rc != ERR_TRIMMED) {
            break;
        }
        rc = chat_find_channel(dispatch->chat, bytes_of_text(info->id), info);
    }
    if (rc != 0) {
        return rc == ERR_NOT_FOUND ? 0 : rc;
    }
    Raftogram__V1__UnreadRow *row = &rows->rows[rows->count];
    raftogram__v1__unread_row__init(row);
    row->channel_id = info->id;
    row->read_sequence = mark;
    row->last_sequence = info->last_sequence;
    row->unread = unread.messages;
    if (unread.mentions > 0) {
        row->mentioned_case = RAFTOGRAM__V1__UNREAD_ROW__MENTIONED_MENTIONS;
        row->mentions = unread.mentions;
    }
    rows->list[rows->count++] = row;
    return 0;
}

static bool is_listed(const struct work *work, const char *reader_id, struct bytes channel_id)
{
    const struct dispatch_caller *caller = &work->call->caller;
    bool is_own = caller->principal == NULL || strcmp(reader_id, caller->principal->subject) == 0;
    return access_is_visible(work->dispatch, caller, AUTH_READ, channel_id) &&
           (is_own || access_is_visible(work->dispatch, caller, AUTH_SEND_AS, channel_id));
}

/* Adds rows up to the limit. ERR_BUSY: too many messages are still to be counted. */
static int fill_rows(struct work *work, struct unread_rows *rows, bool *has_more)
{
    const Raftogram__V1__ListUnreadRequest *request = (const void *)work->call->request;
    size_t limit = work_clamp_limit(request->limit);
    char after[COMMAND_ID_BYTES_MAX + 1];
    strcpy(after, request->after_channel_id);
    *has_more = true;
    while (*has_more && rows->count < limit) {
        struct channel_info *infos = rows->infos + rows->count;
        size_t count = 0;
        int rc = chat_list_channels(work->dispatch->chat, bytes_of_text(after), (struct bytes){0},
                                    limit - rows->count, infos, &count, has_more);
        for (size_t i = 0; i < count && rc == 0; i++) {
            strcpy(after, infos[i].id);
            if (is_listed(work, request->reader_id, bytes_of_text(infos[i].id))) {
                /* Rows point to their infos, which must not move: no row is behind its info. */
                rows->infos[rows->count] = infos[i];
                rc = add_row(work, rows, &rows->infos[rows->count]);
            }
        }
        if (rc != 0) {
            return rc;
        }
    }
    return 0;
}

static void list_unread_read(struct work *work)
{
    struct unread_rows *rows = malloc(sizeof(*rows));
    if (rows == NULL) {
        work_finish_with_error(work, ERR_NOMEM);
        return;
    }
    uint64_t now_ns = clock_monotonic_ns(clock_system());
    work->until_ns = work->until_ns == 0 ? now_ns + COUNTING_NS_MAX : work->until_ns;
    rows->count = 0;
    rows->budget = PAGES_A_STEP * UNREAD_PAGE_COST;
    bool has_more;
    int rc = fill_rows(work, rows, &has_more);
    if (rc == ERR_BUSY && rows->count == 0 && now_ns < work->until_ns) {
        free(rows);
        reader_post(reader_pick_idle(work->dispatch), &work->job);
        return;
    }
    if (rc == ERR_BUSY && rows->count == 0) {
        dispatch_status_set(&work->call->status, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED",
                            "a long channel is still being counted: ask again");
        dispatch_finish_work(work, NULL);
    } else if (rc != 0 && rc != ERR_BUSY) {
        work_finish_with_error(work, rc);
    } else {
        Raftogram__V1__ListUnreadResponse response = RAFTOGRAM__V1__LIST_UNREAD_RESPONSE__INIT;
        response.n_rows = rows->count;
        response.rows = rows->list;
        response.has_more = has_more || rc == ERR_BUSY;
        dispatch_finish_work(work, &response.base);
    }
    free(rows);
}

const struct method_handler dispatch_handle_mark_read = {mark_read_prepare, mark_read_applied,
                                                         NULL};
const struct method_handler dispatch_handle_list_unread = {
    list_unread_prepare, work_finish_with_outcome, list_unread_read};
