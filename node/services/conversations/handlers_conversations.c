/* ListConversations. */
#include "auth/guest.h"
#include "base/decimal.h"
#include "base/errors.h"
#include "chat/channels/channel_walk.h"
#include "chat/conversations/order.h"
#include "chat/messages/records.h"
#include "dispatch/subscriptions/channel_rows.h"
#include "services/attention/attention.h"
#include "services/conversations/conversations.h"
#include "services/metadata/metadata.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

/* A page ends early at either size: its own, or that of the messages that it keeps in memory. */
static constexpr size_t RESPONSE_BYTES_MAX = 1u << 20;
static constexpr size_t HELD_BYTES_MAX = 8u << 20;
static constexpr size_t TEXT_BYTES_MAX = 8u << 10;
static constexpr size_t COUNT_COST = (size_t)4 * WALK_LOOKUP_COST;
static constexpr size_t ROW_COST = (size_t)4 * WALK_LOOKUP_COST;
/* After the first, a call responds with the rows that it has. After the second it fails. */
static constexpr uint64_t LISTING_NS = 2 * NS_PER_S;
static constexpr uint64_t LISTING_NS_MAX = 9 * NS_PER_S;

/* What a conversation of the response points to. It outlives the arena, to be finished. */
struct row {
    struct row *next;
    struct channel_info info;
    struct channel_row channel;
    Raftogram__V1__UnreadRow unread;
};

/* A response between its slices. */
struct listing {
    uint64_t begin_ns;
    struct conversation_order order;
    struct unread_progress progress;
    const struct conversation_entry *retried; /* its last message was gone once */
    struct conversation_position last;        /* of the last row */
    struct row *rows;
    size_t bytes;
    size_t held_bytes;
    Raftogram__V1__ListConversationsResponse response;
};

/* ---- the request ---- */

/* A token is the time of a position, a dot, and its id. `out` has a view of it. */
static bool parse_token(const char *token, struct conversation_position *out)
{
    const char *dot = strchr(token, '.');
    uint64_t time_ms;
    if (dot == NULL || !conversation_may_be_private(bytes_of_text(dot + 1)) ||
        !decimal_parse((struct bytes){token, (size_t)(dot - token)}, INT64_MAX, &time_ms)) {
        return false;
    }
    *out = (struct conversation_position){(int64_t)time_ms, dot + 1};
    return true;
}

static bool list_prepare(struct work *work)
{
    const Raftogram__V1__ListConversationsRequest *request = (const void *)work->call->request;
    if (request->reader_id[0] == '\0' || strlen(request->reader_id) > COMMAND_ID_BYTES_MAX) {
        return work_refuse_field(work, "INVALID_FIELD",
                                 "reader_id is required, and at most 256 bytes");
    }
    struct conversation_position position;
    if (request->page_token[0] != '\0' && !parse_token(request->page_token, &position)) {
        return work_refuse_field(work, "INVALID_FIELD",
                                 "page_token is not the next_page_token of a response");
    }
    return metadata_prepare(work, &request->base, &work->command) && work_prepare_read(work);
}

/* ---- rows ---- */

/* Everything that is read once for a slice. */
struct slice {
    struct work *work;
    struct listing *listing;
    struct channel_lister lister;
    struct chat_reader reader;
    size_t budget;
};

static bool is_full(const struct slice *slice)
{
    const Raftogram__V1__ListConversationsRequest *request =
        (const void *)slice->work->call->request;
    const struct listing *listing = slice->listing;
    return listing->response.n_conversations == work_clamp_limit(request->limit) ||
           listing->bytes >= RESPONSE_BYTES_MAX || listing->held_bytes >= HELD_BYTES_MAX;
}

/* Checks access, and counts. Errors: ERR_NOT_FOUND (the channel is left out), ERR_BUSY. */
static int find_row(struct slice *slice, const struct conversation_entry *entry, struct row *out)
{
    struct dispatch *dispatch = slice->work->dispatch;
    struct private_id memory;
    const struct bytes id = conversation_mark_id(bytes_of_text(entry->summary.id), &memory);
    walk_charge(&slice->budget, COUNT_COST);
    int rc = channel_lister_find(dispatch->chat, &slice->lister, id, &out->info);
    if (rc != 0 || channel_info_life(&out->info) != entry->summary.life) {
        return rc != 0 ? rc : ERR_NOT_FOUND;
    }
    rc = unread_row_load(dispatch, &out->info, &slice->reader, NULL, NULL,
                         &slice->listing->progress, &slice->budget, &out->unread);
    return rc == 0 && slice->listing->order.skips_read && out->unread.unread == 0 ? ERR_NOT_FOUND
                                                                                  : rc;
}

/* Leaves `out` zeroed if there is none. If the message has gone since it was found, the search goes
 * on from there. Errors: ERR_BUSY (the entry may have another position now). */
static int load_message(struct slice *slice, struct conversation_entry *entry,
                        const struct channel_info *info, struct current_message *out)
{
    const int rc =
        entry->time_ms != 0
            ? current_message_load(slice->work, info, entry->summary.sequence, TEXT_BYTES_MAX, out)
            : 0;
    if (rc == ERR_NOT_FOUND && slice->listing->retried != entry) {
        slice->listing->retried = entry;
        entry->summary.is_found = false;
        entry->floor = info->floor;
        return ERR_BUSY;
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

static void set_message(struct arena *arena, const struct current_message *current,
                        Raftogram__V1__Conversation *conversation)
{
    Raftogram__V1__LastMessage *last = PROTO_SET(arena, conversation, last_message);
    last->message = current->message;
    last->text = current->text;
    if (current->editor_id != NULL) {
        last->editor_case = RAFTOGRAM__V1__LAST_MESSAGE__EDITOR_EDITOR_ID;
        last->editor_id = current->editor_id;
    }
}

/* Errors: as find_row(). */
static int add_row(struct slice *slice, struct conversation_entry *entry, const struct row *found)
{
    struct listing *listing = slice->listing;
    struct arena *arena = &slice->work->arena;
    struct current_message current = {0};
    int rc = load_message(slice, entry, &found->info, &current);
    if (rc != 0) {
        return rc;
    }
    struct row *row = NEW(struct row);
    row->info = found->info;
    row->unread = found->unread;
    rc = channel_row_load(slice->work->dispatch->chat, &row->info,
                          &(struct channel_viewer){.view = &slice->lister.view}, &row->channel);
    if (rc != 0) {
        free(row);
        return rc;
    }
    row->unread.channel_id = row->channel.channel.channel_id;
    row->next = listing->rows;
    listing->rows = row;
    Raftogram__V1__Conversation *conversation = PROTO_ADD(arena, &listing->response, conversations);
    conversation->channel = &row->channel.channel;
    conversation->unread = &row->unread;
    if (current.message != NULL) {
        set_message(arena, &current, conversation);
    }
    listing->last = conversation_position_of(entry);
    listing->bytes += row->channel.bytes + current.bytes;
    listing->held_bytes += current.held_bytes;
    walk_charge(&slice->budget, ROW_COST + current.held_bytes / WALK_UNIT_BYTES);
    return 0;
}

/* Returns 0 if the page is full and another conversation follows.
 * Errors: ERR_NOT_FOUND (none follows), ERR_BUSY (another slice must follow). */
static int add_rows(struct slice *slice)
{
    struct conversation_order *order = &slice->listing->order;
    for (;;) {
        struct conversation_entry *entry;
        int rc = conversation_order_peek(order, &slice->budget, &entry);
        if (rc != 0) {
            return rc;
        }
        struct row found;
        rc = find_row(slice, entry, &found);
        if (rc == 0 && is_full(slice)) {
            return 0;
        }
        if (rc == 0) {
            rc = add_row(slice, entry, &found);
        }
        if (rc != 0 && rc != ERR_NOT_FOUND) {
            return rc;
        }
        conversation_order_pop(order);
    }
}

/* ---- slices ---- */

/* The caller's permissions are read again for each slice. Errors: as add_rows(). */
static int list_slice(struct work *work)
{
    const Raftogram__V1__ListConversationsRequest *request = (const void *)work->call->request;
    struct slice slice = {.work = work, .listing = work->progress, .budget = UNREAD_SLICE_COST};
    struct channel_lister *lister = &slice.lister;
    channel_lister_open(work->dispatch, &work->call->caller, request->reader_id, lister);
    lister->sees_all = false; /* even a holder of `access` gets the member's view */
    work->is_privileged |= lister->is_privileged && lister->is_for_other;
    int rc = lister->sees_own
                 ? chat_find_reader(work->dispatch->chat, bytes_of_text(request->reader_id),
                                    lister->is_limited, &slice.reader)
                 : ERR_NOT_FOUND;
    if (rc == 0) {
        rc = add_rows(&slice);
    }
    channel_lister_close(lister);
    return rc;
}

static void destroy_rows(struct row *row)
{
    while (row != NULL) {
        struct row *next = row->next;
        channel_row_finish(&row->channel);
        free(row);
        row = next;
    }
}

/* `rc` is a result of add_rows(). */
static void respond(struct work *work, int rc)
{
    struct listing *listing = work->progress;
    struct row *rows = listing->rows;
    unread_progress_finish(&listing->progress);
    if (rc == ERR_BUSY && rows == NULL) {
        work_fail(work, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED",
                  "long channels are still being read: ask again");
        return;
    }
    if (rc == 0 || rc == ERR_BUSY) {
        listing->response.next_page_token =
            arena_printf(&work->arena, "%" PRId64 ".%s", listing->last.time_ms, listing->last.id);
    }
    work_respond(work, rc == ERR_BUSY || rc == ERR_NOT_FOUND ? 0 : rc, &listing->response.base);
    destroy_rows(rows);
}

static void run_slice(struct reader_job *job, struct reader *reader)
{
    struct work *work = CONTAINER_OF(job, struct work, job);
    const struct listing *listing = work->progress;
    const int rc = list_slice(work);
    const uint64_t taken_ns = clock_monotonic_ns(clock_system()) - listing->begin_ns;
    if (rc == ERR_BUSY && taken_ns < (listing->rows != NULL ? LISTING_NS : LISTING_NS_MAX)) {
        work_post(work, run_slice);
    } else {
        respond(work, rc);
    }
}

static void list_read(struct work *work)
{
    const Raftogram__V1__ListConversationsRequest *request = (const void *)work->call->request;
    if (request->n_metadata > 0 && principal_is_guest(work->call->caller.principal)) {
        dispatch_status_set(&work->call->status, DISPATCH_PERMISSION_DENIED, "FORBIDDEN",
                            "guests and end users cannot filter by metadata");
        work_finish_denied(work);
        return;
    }
    const struct conversations *state = dispatch_state_of(work->dispatch, &conversations_service);
    struct listing *listing = work->progress = ARENA_NEW(&work->arena, *listing);
    raftogram__v1__list_conversations_response__init(&listing->response);
    listing->begin_ns = clock_monotonic_ns(clock_system());
    listing->order = (struct conversation_order){
        .chat = work->dispatch->chat,
        .summaries = state->summaries,
        .arena = &work->arena,
        .reader_id = bytes_of_text(request->reader_id),
        .metadata = buf_bytes(&work->command),
        .needs_end_users = request->end_users_only != 0,
        .skips_read = request->unread_only != 0,
    };
    account_subject_key(listing->order.reader_id, listing->order.subject);
    (void)parse_token(request->page_token, &listing->order.after);
    run_slice(&work->job, NULL);
}

/* It is not compressed, because a response has messages of several channels. */
const struct method_row conversation_methods[] = {
    METHOD(LIST_CONVERSATIONS, "ListConversations", AUTH_READ, METHOD_LISTS | METHOD_FOR_END_USERS,
           list_prepare, work_finish_with_outcome, list_read, .action = CHANNEL_READ),
    {0},
};
