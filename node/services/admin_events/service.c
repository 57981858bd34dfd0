/* ListAdminEvents. */
#include "base/errors.h"
#include "base/hex.h"
#include "chat/admin_events/admin_event.h"
#include "chat/make_private/move_queries.h"
#include "dispatch/handler.h"
#include "raftogram/v1/accounts.pb-c.h"
#include "services/accounts/accounts.h"
#include "services/admin_events/admin_events.h"

#include <stdlib.h>
#include <string.h>

#define TOKEN_BYTES (EVENT_LISTS * sizeof(uint64_t)) /* a cursor, before its hex encoding */

struct row {
    Raftogram__V1__AdminEvent event;
    char texts[];
};

struct page {
    struct chat *chat;
    bool shows_private;
    size_t count;
    Raftogram__V1__AdminEvent *events[PAGE_LIMIT_MAX]; /* each is a struct row */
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
    work->request.kind = NODE_REQUEST_READ;
    return accounts_check_enabled(work) &&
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

/* Returns the copy, and moves `*at` past its NUL. */
static char *put_text(char **at, struct bytes text)
{
    char *copy = *at;
    if (text.size > 0) {
        memcpy(copy, text.data, text.size);
    }
    copy[text.size] = '\0';
    *at += text.size + 1;
    return copy;
}

static int add_event(void *context, const struct admin_event *event)
{
    struct page *page = context;
    bool is_hidden = false;
    int rc = event->is_of_channel && !page->shows_private
                 ? is_private(page->chat, event->target, &is_hidden)
                 : 0;
    if (rc != 0) {
        return rc;
    }
    struct row *row =
        malloc(sizeof(*row) + event->actor_id.size + event->method.size + event->target.size + 3);
    if (row == NULL) {
        return ERR_NOMEM;
    }
    char *at = row->texts;
    raftogram__v1__admin_event__init(&row->event);
    row->event.unix_ms = (int64_t)event->unix_ms;
    row->event.actor_id = put_text(&at, event->actor_id);
    row->event.method = put_text(&at, event->method);
    row->event.target = put_text(&at, is_hidden ? (struct bytes){0} : event->target);
    page->events[page->count++] = &row->event;
    return 0;
}

static void list_read(struct work *work)
{
    const Raftogram__V1__ListAdminEventsRequest *request = (const void *)work->call->request;
    struct page page = {
        .chat = work->dispatch->chat,
        .shows_private = channel_access_manages_private(work),
    };
    struct admin_event_cursor cursor;
    bool has_more = false;
    (void)read_token(request->page_token, &cursor);
    int rc = chat_walk_admin_events(page.chat, &cursor, work_clamp_limit(request->limit), add_event,
                                    &page, &has_more);
    if (rc != 0) {
        work_finish_with_error(work, rc);
    } else {
        char token[2 * TOKEN_BYTES + 1] = "";
        if (has_more) {
            write_token(&cursor, token);
        }
        Raftogram__V1__ListAdminEventsResponse response =
            RAFTOGRAM__V1__LIST_ADMIN_EVENTS_RESPONSE__INIT;
        response.n_events = page.count;
        response.events = page.events;
        response.next_page_token = token;
        dispatch_finish_work(work, &response.base);
    }
    for (size_t i = 0; i < page.count; i++) {
        free(page.events[i]);
    }
}

static const struct method_row methods[] = {
    METHOD(LIST_ADMIN_EVENTS, "ListAdminEvents", AUTH_USERS, 0, list_prepare,
           work_finish_with_outcome, list_read),
    {0},
};

const struct service admin_events_service = {.methods = {methods}};
