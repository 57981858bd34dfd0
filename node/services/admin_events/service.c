/* ListAdminEvents. */
#include "base/errors.h"
#include "base/hex.h"
#include "base/percent.h"
#include "chat/admin_events/admin_event.h"
#include "chat/make_private/move_queries.h"
#include "dispatch/handler.h"
#include "dispatch/login/account_fields.h"
#include "raftogram/v1/accounts.pb-c.h"
#include "services/admin_events/admin_events.h"

#include <inttypes.h>
#include <string.h>

#define TOKEN_BYTES (EVENT_LISTS * sizeof(uint64_t)) /* a cursor, before its hex encoding */
#define SLICE_EVENTS_MAX 256
#define SLICES_MAX 400 /* of a call, whose page may then be short */

struct page {
    struct arena *arena;
    struct chat *chat;
    bool shows_private;
    struct bytes actor_id; /* empty: any, as the next */
    struct bytes target;
    struct admin_event_cursor cursor;
    size_t slice_count;
    size_t limit;
    Raftogram__V1__ListAdminEventsResponse response;
};

static bool read_token(const char *text, struct admin_event_cursor *out)
{
    uint8_t token[TOKEN_BYTES] = {0};
    if (text[0] != '\0' && !hex_read(text, sizeof(token), token)) {
        return false;
    }
    for (size_t i = 0; i < EVENT_LISTS; i++) {
        out->before[i] = load_u64(token + i * sizeof(uint64_t));
    }
    return true;
}

static void write_token(const struct admin_event_cursor *cursor, char out[2 * TOKEN_BYTES + 1])
{
    uint8_t token[TOKEN_BYTES];
    for (size_t i = 0; i < EVENT_LISTS; i++) {
        store_u64(token + i * sizeof(uint64_t), cursor->before[i]);
    }
    hex_write(token, sizeof(token), out);
}

static bool list_prepare(struct work *work)
{
    const Raftogram__V1__ListAdminEventsRequest *request = (const void *)work->call->request;
    struct admin_event_cursor cursor;
    return accounts_prepare_read(work) &&
           (read_token(request->page_token, &cursor) ||
            work_refuse_field(work, "INVALID_FIELD",
                              "page_token must be the next_page_token of an earlier response"));
}

/* Neither the form of the id nor the record of its move ends with the channel's deletion. */
static int is_private(struct chat *chat, struct bytes channel_id, bool *out)
{
    struct private_id moved_to;
    const int rc =
        conversation_may_be_private(channel_id) ? 0 : chat_find_move(chat, channel_id, &moved_to);
    *out = rc == 0;
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

/* Appends one id of a detail's list of channels, in which separators are percent-encoded. */
static int append_listed_channel(struct chat *chat, struct bytes listed, struct buf *out)
{
    uint8_t id[COMMAND_ID_BYTES_MAX];
    size_t size = 0;
    for (size_t at = 0; at < listed.size && size < sizeof(id); size++) {
        const int escaped = percent_escape_at(listed, at);
        id[size] = escaped >= 0 ? (uint8_t)escaped : ((const uint8_t *)listed.data)[at];
        at += escaped >= 0 ? PERCENT_ESCAPE_BYTES : 1;
    }
    bool is_hidden = false;
    const int rc = size > 0 ? is_private(chat, (struct bytes){id, size}, &is_hidden) : 0;
    const struct bytes shown = is_hidden ? bytes_of_text("(private)") : listed;
    buf_append(out, shown.data, shown.size);
    return rc;
}

static bool is_list_of_channels(struct bytes name)
{
    return bytes_equal(name, bytes_of_text("channels")) ||
           bytes_equal(name, bytes_of_text("addedChannels")) ||
           bytes_equal(name, bytes_of_text("removedChannels"));
}

/* Copies a detail without the ids of private channels in its lists, such as "channels=a,b". */
static int hide_listed_channels(struct chat *chat, struct bytes detail, struct buf *out)
{
    const char *text = detail.data;
    bool is_in_list = false;
    int rc = 0;
    for (size_t at = 0, end = 0; rc == 0 && at < detail.size; at = ++end) {
        while (end < detail.size && strchr(is_in_list ? ", " : "= ", text[end]) == NULL) {
            end++;
        }
        const struct bytes part = {text + at, end - at};
        if (is_in_list) {
            rc = append_listed_channel(chat, part, out);
        } else {
            buf_append(out, part.data, part.size);
        }
        if (end < detail.size) {
            buf_append(out, text + end, 1);
            is_in_list = text[end] == ',' || (text[end] == '=' && is_list_of_channels(part));
        }
    }
    return rc == 0 && buf_failed(out) ? ERR_NOMEM : rc;
}

static void add_row(struct page *page, const struct admin_event *event)
{
    const struct bytes detail = event->channel_id.size > 0 ? event->channel_id : event->detail;
    Raftogram__V1__AdminEvent *row = PROTO_ADD(page->arena, &page->response, events);
    row->unix_ms = (int64_t)event->unix_ms;
    row->actor_id = arena_text(page->arena, event->actor_id);
    row->method = arena_text(page->arena, event->method);
    row->target = arena_text(page->arena, event->target);
    if (detail.size > 0 || event->merged_count > 0) {
        row->change_case = RAFTOGRAM__V1__ADMIN_EVENT__CHANGE_DETAIL;
        row->detail = arena_text(page->arena, detail);
    }
    if (event->merged_count > 0) {
        row->detail =
            arena_printf(page->arena, "%s%stimes=%" PRIu64 " lastUnixMs=%" PRIu64, row->detail,
                         detail.size > 0 ? " " : "", event->merged_count + 1, event->last_unix_ms);
    }
}

static bool matches(const struct page *page, const struct admin_event *event)
{
    return (page->actor_id.size == 0 || bytes_equal(page->actor_id, event->actor_id)) &&
           (page->target.size == 0 || bytes_equal(page->target, event->target));
}

/* Hides first, so that the filters see only what the caller does. Errors: ERR_FULL (the page is
 * full, and the event belongs to the next one), those of the store. */
static int consider(void *context, const struct admin_event *event)
{
    struct page *page = context;
    struct admin_event shown = *event;
    struct bytes *channel_id = shown.is_of_channel ? &shown.target : &shown.channel_id;
    bool is_hidden = false;
    int rc = channel_id->size > 0 && !page->shows_private
                 ? is_private(page->chat, *channel_id, &is_hidden)
                 : 0;
    if (is_hidden) {
        *channel_id = (struct bytes){0};
    }
    if (rc != 0 || !matches(page, &shown)) {
        return rc;
    }
    /* A call that will be refused ends at once, and leaves its memory to those beside it. */
    if (page->response.n_events == page->limit || page->arena->has_failed) {
        return ERR_FULL;
    }
    SCOPED(buf) detail = {};
    if (!page->shows_private) {
        rc = hide_listed_channels(page->chat, event->detail, &detail);
        shown.detail = buf_bytes(&detail);
    }
    if (rc == 0) {
        add_row(page, &shown);
    }
    return rc;
}

static void list_slice(struct reader_job *job, struct reader *reader)
{
    struct work *work = CONTAINER_OF(job, struct work, job);
    struct page *page = work->progress;
    bool has_more = false;
    const int rc = chat_walk_admin_events(page->chat, &page->cursor, SLICE_EVENTS_MAX, consider,
                                          page, &has_more);
    if (rc != 0 && rc != ERR_FULL) {
        work_finish_with_error(work, rc);
        return;
    }
    if (rc == 0 && has_more && ++page->slice_count < SLICES_MAX) {
        work_post(work, list_slice);
        return;
    }
    if (has_more) {
        page->response.next_page_token = arena_new(page->arena, 2 * TOKEN_BYTES + 1);
        write_token(&page->cursor, page->response.next_page_token);
    }
    dispatch_finish_work(work, &page->response.base);
}

static void list_read(struct work *work)
{
    const Raftogram__V1__ListAdminEventsRequest *request = (const void *)work->call->request;
    struct page *page = work->progress = ARENA_NEW(&work->arena, struct page);
    *page = (struct page){.arena = &work->arena,
                          .chat = work->dispatch->chat,
                          .shows_private = channel_access_manages_private(work),
                          .actor_id = bytes_of_text(request->actor_id),
                          .target = bytes_of_text(request->target),
                          .limit = work_clamp_limit(request->limit),
                          .response = RAFTOGRAM__V1__LIST_ADMIN_EVENTS_RESPONSE__INIT};
    (void)read_token(request->page_token, &page->cursor);
    list_slice(&work->job, NULL);
}

static const struct method_row methods[] = {
    METHOD(LIST_ADMIN_EVENTS, "ListAdminEvents", AUTH_USERS, 0, list_prepare,
           work_finish_with_outcome, list_read),
    {0},
};

const struct service admin_events_service = {.methods = {methods}};
