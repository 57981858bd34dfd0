/* ListInbox. Hidden messages must not end a page, so finding its items may take several slices.
 * Only the last one loads messages: a waiting call holds none, and none is outdated. */
#include "base/array.h"
#include "base/errors.h"
#include "chat/messages/records.h"
#include "dispatch/access/joined.h"
#include "services/attention/attend.h"

#include <stdlib.h>
#include <string.h>

struct found_item {
    struct inbox_item item; /* without its channel */
    size_t id_offset;       /* in `stored_ids` */
};

struct listing {
    struct inbox_walk walk;
    size_t limit;
    struct found_item *found;
    size_t count;
    size_t capacity;
    struct buf stored_ids; /* each ends with a zero byte */
};

struct item_row {
    Raftogram__V1__InboxItem message;
    struct current_message current;
    char channel_id[COMMAND_ID_BYTES_MAX + 1];
};

struct item_rows {
    struct chat *chat;
    size_t bytes;
    size_t count;
    struct item_row *rows;
    Raftogram__V1__InboxItem *list[PAGE_LIMIT_MAX];
};

static bool list_prepare(struct work *work)
{
    const Raftogram__V1__ListInboxRequest *request = (const void *)work->call->request;
    return attend_prepare_list(work, request->reader_id, request->page_token);
}

static int take(void *context, const struct inbox_item *item)
{
    struct listing *listing = context;
    if (listing->count == listing->limit) {
        return ERR_FULL;
    }
    int rc = ARRAY_RESERVE(&listing->found, listing->count, &listing->capacity);
    if (rc != 0) {
        return rc;
    }
    struct found_item *found = &listing->found[listing->count++];
    *found = (struct found_item){*item, listing->stored_ids.size};
    found->item.channel = NULL;
    buf_append(&listing->stored_ids, item->channel->id, strlen(item->channel->id) + 1);
    return buf_failed(&listing->stored_ids) ? ERR_NOMEM : 0;
}

/* Errors: also ERR_NOT_FOUND; ERR_FULL, but not for the first row. */
static int add_row(struct item_rows *rows, const struct inbox_item *item)
{
    struct item_row *row = &rows->rows[rows->count];
    int rc = current_message_load(rows->chat, item->channel, item->position.sequence,
                                  PAGE_BYTES_MAX / 4, &row->current);
    if (rc != 0) {
        return rc;
    }
    rows->bytes += row->current.bytes;
    if (rows->count > 0 && rows->bytes > PAGE_BYTES_MAX) {
        current_message_finish(&row->current);
        return ERR_FULL;
    }
    const char *id = channel_plain_id(item->channel);
    raftogram__v1__inbox_item__init(&row->message);
    row->message.channel_id = memcpy(row->channel_id, id, strlen(id) + 1);
    row->message.message = row->current.message;
    row->message.text = row->current.text;
    row->message.reason = (Raftogram__V1__InboxItem__Reason)item->reason;
    row->message.is_read = item->is_read;
    if (row->current.editor_id != NULL) {
        row->message.editor_case = RAFTOGRAM__V1__INBOX_ITEM__EDITOR_EDITOR_ID;
        row->message.editor_id = row->current.editor_id;
    }
    rows->list[rows->count++] = &row->message;
    return 0;
}

/* Moves the end of the walk back if its items do not fit into a page. */
static int load_rows(struct listing *listing, struct item_rows *rows)
{
    struct inbox_walk *walk = &listing->walk;
    struct channel_info channel = {0};
    uint64_t life = 0; /* of `channel` */
    rows->rows = malloc((listing->count + 1) * sizeof(*rows->rows));
    int rc = rows->rows == NULL ? ERR_NOMEM : 0;
    for (size_t i = 0; rc == 0 && i < listing->count; i++) {
        struct inbox_item item = listing->found[i].item;
        if (item.position.life != life) {
            const char *id = (const char *)listing->stored_ids.data + listing->found[i].id_offset;
            rc = walk->find(walk, bytes_of_text(id), &channel);
            life = rc == 0 ? channel_info_life(&channel) : 0;
        }
        if (rc == 0 && item.position.life == life &&
            item.position.sequence >= channel.first_sequence) {
            item.channel = &channel;
            rc = add_row(rows, &item);
        }
        if (rc == ERR_FULL && i > 0) {
            walk->position = listing->found[i - 1].item.position;
            walk->has_more = true;
            return 0;
        }
        rc = rc == ERR_NOT_FOUND ? 0 : rc;
    }
    return rc;
}

static void respond(struct work *work, struct item_rows *rows, const struct inbox_walk *walk)
{
    struct page_token token =
        walk->has_more ? page_token_of(&walk->position) : (struct page_token){0};
    Raftogram__V1__ListInboxResponse response = RAFTOGRAM__V1__LIST_INBOX_RESPONSE__INIT;
    response.n_items = rows->count;
    response.items = rows->list;
    response.next_page_token = token.text;
    dispatch_finish_work(work, &response.base);
}

static void run_slice(struct reader_job *job, struct reader *thread)
{
    struct work *work = CONTAINER_OF(job, struct work, job);
    const Raftogram__V1__ListInboxRequest *request = (const void *)work->call->request;
    struct listing *listing = work->progress;
    struct item_rows rows = {.chat = work->dispatch->chat};
    struct channel_lister lister;
    struct chat_reader reader;
    channel_lister_open(work->dispatch, &work->call->caller, request->reader_id, &lister);
    work->is_privileged = lister.is_privileged && lister.is_for_other;
    int rc =
        chat_find_reader(rows.chat, bytes_of_text(request->reader_id), lister.is_limited, &reader);
    rc = rc == 0 ? joined_walk_inbox(rows.chat, &lister, &reader, &listing->walk) : rc;
    const bool is_paused = rc == 0 && listing->walk.is_paused;
    rc = rc == 0 && !is_paused ? load_rows(listing, &rows) : rc;
    channel_lister_close(&lister);
    if (is_paused && clock_monotonic_ns(clock_system()) < work->request.deadline_ns) {
        work_post(work, run_slice);
        return;
    }
    if (is_paused) {
        dispatch_status_set(&work->call->status, DISPATCH_DEADLINE_EXCEEDED, NULL,
                            "the deadline passed");
        dispatch_finish_work(work, NULL);
    } else if (rc == 0) {
        respond(work, &rows, &listing->walk);
    } else {
        work_finish_with_error(work, rc);
    }
    for (size_t i = 0; i < rows.count; i++) {
        current_message_finish(&rows.rows[i].current);
    }
    free(rows.rows);
    free(listing->found);
    buf_finish(&listing->stored_ids);
    free(listing);
}

static void list_read(struct work *work)
{
    const Raftogram__V1__ListInboxRequest *request = (const void *)work->call->request;
    struct listing *listing = work->progress = malloc(sizeof(*listing));
    if (listing == NULL) {
        work_finish_with_error(work, ERR_NOMEM);
        return;
    }
    *listing = (struct listing){
        .walk = {.scope = request->unread_only ? INBOX_UNREAD : INBOX_ALL,
                 .take = take,
                 .context = listing},
        .limit = work_clamp_limit(request->limit),
    };
    (void)page_token_parse(request->page_token, &listing->walk.position);
    run_slice(&work->job, NULL);
}

const struct method_row inbox_methods[] = {
    METHOD(LIST_INBOX, "ListInbox", AUTH_READ, METHOD_LISTS, list_prepare, work_finish_with_outcome,
           list_read, .action = CHANNEL_READ),
    {0},
};
