/* ListThreads. */
#include "base/errors.h"
#include "dispatch/access/joined.h"
#include "services/attention/attend.h"

#define ROOT_TEXT_BYTES_MAX 8192

struct followed_page {
    struct work *work;
    struct followed_list all;
    size_t limit;
    size_t scanned; /* replies */
    size_t bytes;
    struct inbox_position end; /* of the last row */
    Raftogram__V1__ListThreadsResponse response;
};

static bool list_prepare(struct work *work)
{
    const Raftogram__V1__ListThreadsRequest *request = (const void *)work->call->request;
    return attend_prepare_list(work, request->reader_id, request->page_token);
}

/* Errors: also ERR_NOT_FOUND (it is not for this list), and ERR_FULL (it begins the next page). */
static int add_row(struct followed_page *page, const struct followed_thread *thread)
{
    const uint64_t root = thread->position.sequence;
    struct thread_summary summary;
    const struct channel_info *channel = NULL;
    int rc = followed_find_channel(&page->all, thread, &channel);
    if (rc == 0) {
        rc = chat_summarize_thread(page->all.chat, channel, root, page->all.reader, &page->scanned,
                                   &summary);
    }
    if (rc != 0 || !summary.exists || (page->all.is_unread_only && summary.unread == 0)) {
        return rc != 0 ? rc : ERR_NOT_FOUND;
    }
    if (page->response.n_threads == page->limit) {
        return ERR_FULL;
    }
    struct current_message current = {};
    if (root >= channel->first_sequence) {
        rc = current_message_load(page->work, channel, root, ROOT_TEXT_BYTES_MAX, &current);
    }
    if (rc != 0 && rc != ERR_NOT_FOUND) { /* a thread outlasts its root */
        return rc;
    }
    page->bytes += current.bytes + (size_t)(THREAD_AUTHORS_MAX + 1) * COMMAND_ID_BYTES_MAX;
    if (page->response.n_threads > 0 && page->bytes > PAGE_BYTES_MAX) {
        return ERR_FULL;
    }
    struct arena *arena = &page->work->arena;
    Raftogram__V1__FollowedThread *row = PROTO_ADD(arena, &page->response, threads);
    row->channel_id = arena_text(arena, bytes_of_text(channel_plain_id(channel)));
    thread_fill(arena, &summary, root, PROTO_SET(arena, row, thread));
    if (current.message != NULL) {
        row->root = current.message;
        row->text = current.text;
    }
    if (current.editor_id != NULL) {
        row->editor_case = RAFTOGRAM__V1__FOLLOWED_THREAD__EDITOR_EDITOR_ID;
        row->editor_id = current.editor_id;
    }
    page->end = thread->position;
    return 0;
}

static int fill_page(struct followed_page *page, const struct inbox_position *after)
{
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < page->all.count; i++) {
        const struct followed_thread *thread = &page->all.threads[i];
        if (after->life == 0 || inbox_position_compare(&thread->position, after) < 0) {
            rc = add_row(page, thread);
            rc = rc == ERR_NOT_FOUND ? 0 : rc;
        }
    }
    if (rc == ERR_FULL) {
        page->response.next_page_token = page_token_of(&page->work->arena, &page->end);
    }
    page->response.is_partial = page->all.is_partial;
    return rc == ERR_FULL ? 0 : rc;
}

static void list_read(struct work *work)
{
    const Raftogram__V1__ListThreadsRequest *request = (const void *)work->call->request;
    struct chat *chat = work->dispatch->chat;
    struct followed_page page = {.work = work,
                                 .all.is_unread_only = request->unread_only,
                                 .limit = work_clamp_limit(request->limit),
                                 .response = RAFTOGRAM__V1__LIST_THREADS_RESPONSE__INIT};
    struct inbox_position after;
    struct channel_lister lister;
    struct chat_reader reader;
    (void)page_token_parse(request->page_token, &after);
    channel_lister_open(work->dispatch, &work->call->caller, request->reader_id, &lister);
    work->is_privileged = lister.is_privileged && lister.is_for_other;
    int rc = chat_find_reader(chat, bytes_of_text(request->reader_id), false, &reader);
    rc = rc == 0 ? joined_load_followed(chat, &lister, &reader, &page.all) : rc;
    rc = rc == 0 ? fill_page(&page, &after) : rc;
    channel_lister_close(&lister);
    work_respond(work, rc, &page.response.base);
    followed_list_finish(&page.all);
}

const struct method_row followed_methods[] = {
    METHOD(LIST_THREADS, "ListThreads", AUTH_READ, METHOD_LISTS | METHOD_FOR_END_USERS,
           list_prepare, work_finish_with_outcome, list_read, .action = CHANNEL_READ),
    {0},
};
