/* ListInbox. Hidden messages must not end a page, so finding its items may take several slices.
 * Only the last one loads messages: a waiting call holds none, and none is outdated. */
#include "base/errors.h"
#include "chat/messages/records.h"
#include "dispatch/access/joined.h"
#include "services/attention/attend.h"

struct found_item {
    struct inbox_item item; /* without its channel */
    struct bytes stored_id; /* of that channel */
};

struct listing {
    struct work *work;
    struct inbox_walk walk;
    size_t limit;
    struct found_item **found;
    size_t n_found;
    size_t bytes; /* of the response */
    Raftogram__V1__ListInboxResponse response;
};

static bool list_prepare(struct work *work)
{
    const Raftogram__V1__ListInboxRequest *request = (const void *)work->call->request;
    return attend_prepare_list(work, request->reader_id, request->page_token);
}

static int take(void *context, const struct inbox_item *item)
{
    struct listing *listing = context;
    struct arena *arena = &listing->work->arena;
    if (listing->n_found == listing->limit) {
        return ERR_FULL;
    }
    struct found_item *found = ARENA_NEW(arena, struct found_item);
    *found = (struct found_item){*item, arena_copy(arena, bytes_of_text(item->channel->id))};
    found->item.channel = NULL;
    PROTO_ADD_VALUE(arena, listing, found, found);
    return 0;
}

/* Errors: also ERR_NOT_FOUND; ERR_FULL, but not for the first row. */
static int add_row(struct listing *listing, const struct channel_info *channel,
                   const struct inbox_item *item)
{
    struct work *work = listing->work;
    struct current_message current;
    int rc =
        current_message_load(work, channel, item->position.sequence, PAGE_BYTES_MAX / 4, &current);
    if (rc != 0) {
        return rc;
    }
    listing->bytes += current.bytes;
    if (listing->response.n_items > 0 && listing->bytes > PAGE_BYTES_MAX) {
        return ERR_FULL;
    }
    Raftogram__V1__InboxItem *row = PROTO_ADD(&work->arena, &listing->response, items);
    row->channel_id = arena_text(&work->arena, bytes_of_text(channel_plain_id(channel)));
    row->message = current.message;
    row->text = current.text;
    row->reason = (Raftogram__V1__InboxItem__Reason)item->reason;
    row->is_read = item->is_read;
    if (current.editor_id != NULL) {
        row->editor_case = RAFTOGRAM__V1__INBOX_ITEM__EDITOR_EDITOR_ID;
        row->editor_id = current.editor_id;
    }
    return 0;
}

/* Moves the end of the walk back if its items do not fit into a page. */
static int load_rows(struct listing *listing)
{
    struct inbox_walk *walk = &listing->walk;
    struct channel_info channel = {0};
    uint64_t life = 0; /* of `channel` */
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < listing->n_found && !listing->work->arena.has_failed; i++) {
        const struct inbox_item *item = &listing->found[i]->item;
        if (item->position.life != life) {
            rc = walk->find(walk, listing->found[i]->stored_id, &channel);
            life = rc == 0 ? channel_info_life(&channel) : 0;
        }
        if (rc == 0 && item->position.life == life &&
            item->position.sequence >= channel.first_sequence) {
            rc = add_row(listing, &channel, item);
        }
        if (rc == ERR_FULL && i > 0) {
            walk->position = listing->found[i - 1]->item.position;
            walk->has_more = true;
            return 0;
        }
        rc = rc == ERR_NOT_FOUND ? 0 : rc;
    }
    return rc;
}

static void run_slice(struct reader_job *job, struct reader *thread)
{
    struct work *work = CONTAINER_OF(job, struct work, job);
    const Raftogram__V1__ListInboxRequest *request = (const void *)work->call->request;
    struct listing *listing = work->progress;
    struct chat *chat = work->dispatch->chat;
    struct channel_lister lister;
    struct chat_reader reader;
    channel_lister_open(work->dispatch, &work->call->caller, request->reader_id, &lister);
    work->is_privileged = lister.is_privileged && lister.is_for_other;
    int rc = chat_find_reader(chat, bytes_of_text(request->reader_id), lister.is_limited, &reader);
    rc = rc == 0 ? joined_walk_inbox(chat, &lister, &reader, &listing->walk) : rc;
    const bool is_paused = rc == 0 && listing->walk.is_paused;
    rc = rc == 0 && !is_paused ? load_rows(listing) : rc;
    channel_lister_close(&lister);
    if (!is_paused) {
        if (listing->walk.has_more) {
            listing->response.next_page_token =
                page_token_of(&work->arena, &listing->walk.position);
        }
        work_respond(work, rc, &listing->response.base);
    } else if (clock_monotonic_ns(clock_system()) < work->request.deadline_ns) {
        work_post(work, run_slice);
    } else {
        work_fail(work, DISPATCH_DEADLINE_EXCEEDED, NULL, "the deadline passed");
    }
}

static void list_read(struct work *work)
{
    const Raftogram__V1__ListInboxRequest *request = (const void *)work->call->request;
    struct listing *listing = work->progress = ARENA_NEW(&work->arena, struct listing);
    *listing = (struct listing){
        .work = work,
        .walk = {.scope = request->unread_only ? INBOX_UNREAD : INBOX_ALL,
                 .take = take,
                 .context = listing},
        .limit = work_clamp_limit(request->limit),
        .response = RAFTOGRAM__V1__LIST_INBOX_RESPONSE__INIT,
    };
    (void)page_token_parse(request->page_token, &listing->walk.position);
    run_slice(&work->job, NULL);
}

const struct method_row inbox_methods[] = {
    METHOD(LIST_INBOX, "ListInbox", AUTH_READ, METHOD_LISTS | METHOD_FOR_END_USERS, list_prepare,
           work_finish_with_outcome, list_read, .action = CHANNEL_READ),
    {0},
};
