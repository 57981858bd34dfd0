/* ListTrash. It reads only the parts of the index in which the caller could restore something:
 * their own channels, the ranges of ids that they manage, and all private ones if they manage
 * those. */
#include "auth/ranges.h"
#include "base/array.h"
#include "base/errors.h"
#include "chat/messages/records.h"
#include "chat/records/record_queries.h"
#include "chat/trash/trash.h"
#include "dispatch/handler.h"
#include "dispatch/subscriptions/channel_rows.h"

#include <stdlib.h>
#include <string.h>

#define SLICE_RECORDS 512 /* before other callers get their turn */

enum source { OWN_PUBLIC, OWN_PRIVATE, ALL_PUBLIC, ALL_PRIVATE, SOURCE_COUNT };

/* work->kept */
struct listing {
    Raftogram__V1__ListTrashResponse response;
    struct arena *arena;
    struct chat *chat;
    struct access_view view;
    bool is_limited;
    size_t limit;
    char after[1 + COMMAND_ID_BYTES_MAX + 1]; /* PRIVATE_MARK, then the id */
    enum source source;
    struct record_key key; /* the last one of that source; empty: it has not begun */
    size_t source_count;   /* of the ids that it has given */
    struct buf value;
    char **ids; /* as they are stored; the first of each source */
    size_t count;
    size_t capacity;
};

struct item {
    Raftogram__V1__TrashedChannel message;
    struct channel_info info;
    struct channel_row row;
};

static void destroy(void *kept)
{
    struct listing *list = kept;
    for (size_t i = 0; i < list->response.n_channels; i++) {
        channel_row_finish(&CONTAINER_OF(list->response.channels[i], struct item, message)->row);
    }
    free((void *)list->ids);
    access_close_view(&list->view);
    buf_finish(&list->value);
}

/* ---- sources ---- */

static bool is_private(const struct listing *list)
{
    return list->source == OWN_PRIVATE || list->source == ALL_PRIVATE;
}

static bool may_restore(const struct listing *list, struct bytes id, bool is_keeper)
{
    const struct channel_facts channel = {is_private(list), .is_trashed = true};
    struct caller_facts caller = channel_access_describe(&list->view, id);
    caller.is_member = caller.is_owner = is_keeper;
    return channel_allows(&channel, &caller, CHANNEL_RESTORE);
}

/* Returns NULL if the source has nothing for the caller. */
static const uint8_t *keeper_of(const struct listing *list)
{
    static const uint8_t all[ACCOUNT_KEY_BYTES];
    const struct principal *caller = list->is_limited ? list->view.principal : NULL;
    if (is_private(list) &&
        may_restore(list, bytes_of_text(""), false) != (list->source == ALL_PRIVATE)) {
        return NULL;
    }
    if (list->source == ALL_PUBLIC || list->source == ALL_PRIVATE) {
        return all;
    }
    return caller != NULL ? caller->standing.key : NULL;
}

/* No channel comes from two sources. */
static bool is_wanted(const struct listing *list, struct bytes id)
{
    if (is_private(list)) {
        return true;
    }
    return may_restore(list, id, true) &&
           may_restore(list, id, false) == (list->source == ALL_PUBLIC);
}

/* Moves past what others have trashed outside the caller's patterns. False: nothing is left. */
static bool skip_unmanaged(struct listing *list, struct bytes after)
{
    struct auth_range range;
    if (list->source != ALL_PUBLIC || !list->is_limited) {
        return true;
    }
    /* Ids with one start are in no order. */
    after.size = after.size < TRASH_INDEXED_ID_BYTES ? after.size : TRASH_INDEXED_ID_BYTES - 1;
    if (list->view.principal == NULL ||
        !auth_next_range(list->view.rules, list->view.principal, AUTH_MANAGE, (struct bytes){0},
                         after, &range)) {
        return false;
    }
    const struct record_key start = RECORD_PREFIX(trash_index_record, TRASH_ALL, range.prefix);
    if (bytes_compare(record_key_bytes(&start), record_key_bytes(&list->key)) > 0) {
        list->key = start;
    }
    return true;
}

static bool have_same_start(const struct record_key *a, const struct record_key *b)
{
    return a->size == b->size && memcmp(a->data, b->data, a->size - sizeof(uint64_t)) == 0;
}

static int add_id(struct listing *list, struct bytes id)
{
    if (ARRAY_RESERVE(&list->ids, list->count, &list->capacity) != 0) {
        return ERR_NOMEM;
    }
    list->ids[list->count++] = arena_text(list->arena, id);
    list->source_count++;
    return 0;
}

/* Reads one record. The index orders ids only by their start, so all with one start are taken
 * together. Errors: also ERR_NOT_FOUND, when the source has given enough or has no more. */
static int read_source(struct listing *list)
{
    const uint8_t *keeper = keeper_of(list);
    const struct bytes after = bytes_of_text(list->after + !is_private(list));
    if (keeper == NULL) {
        return ERR_NOT_FOUND;
    }
    if (list->key.size == 0) {
        list->key = RECORD_PREFIX(trash_index_record, keeper, after);
        return skip_unmanaged(list, after) ? 0 : ERR_NOT_FOUND;
    }
    const struct record_key prefix = RECORD_PREFIX(trash_index_record, keeper);
    const struct record_key before = list->key;
    const int rc = chat_next_record(list->chat, &prefix, &list->key, &list->value);
    const struct bytes id = buf_bytes(&list->value);
    if (rc != 0) {
        return rc;
    }
    if (conversation_is_marked(id) != is_private(list) ||
        (list->source_count > list->limit && !have_same_start(&list->key, &before))) {
        return ERR_NOT_FOUND;
    }
    if (!is_wanted(list, id)) {
        return skip_unmanaged(list, id) ? 0 : ERR_NOT_FOUND;
    }
    return bytes_compare(id, after) > 0 ? add_id(list, id) : 0;
}

/* ---- the response ---- */

/* Errors: also ERR_NOT_FOUND (it has left the trash meanwhile). */
static int load_item(struct listing *list, struct bytes id, const struct node_status *node,
                     struct item *item)
{
    struct channel_info *info = &item->info;
    struct trashed trashed;
    const struct channel_viewer viewer = {.view = &list->view};
    int rc = channel_access_load(list->chat, &list->view, id, info);
    rc = rc == 0 ? CHAT_FIND(list->chat, &list->value, &trashed, trashed_record,
                             channel_info_life(info))
                 : rc;
    rc = rc == 0 ? channel_row_load(list->chat, info, &viewer, &item->row) : rc;
    if (rc != 0) {
        return rc;
    }
    raftogram__v1__trashed_channel__init(&item->message);
    item->message.channel = &item->row.channel;
    item->message.trashed_by = arena_text(list->arena, trashed.trashed_by);
    trash_restart_time(&trashed, cluster_id_restored_ms(node->cluster_id));
    item->message.delete_unix_ms = trash_delete_ms(&trashed, node->trash_ms);
    return 0;
}

static int compare_ids(const void *a, const void *b)
{
    return bytes_compare(conversation_plain_id(bytes_of_text(*(const char *const *)a)),
                         conversation_plain_id(bytes_of_text(*(const char *const *)b)));
}

/* Errors: also ERR_BUSY (the whole page has left the trash). */
static int fill_response(struct work *work, struct listing *list)
{
    Raftogram__V1__ListTrashResponse *response = &list->response;
    const size_t count = list->count < list->limit ? list->count : list->limit;
    struct node_status node;
    size_t done = 0;
    node_get_status(work->dispatch->node, &node);
    if (count > 0) {
        qsort((void *)list->ids, list->count, sizeof(*list->ids), compare_ids);
    }
    for (size_t bytes = 0; done < count && bytes < PAGE_BYTES_MAX; done++) {
        struct item *item = ARENA_NEW(list->arena, struct item);
        const int rc = load_item(list, bytes_of_text(list->ids[done]), &node, item);
        if (rc == 0) {
            bytes += item->row.bytes + strlen(item->message.trashed_by);
            PROTO_ADD_VALUE(list->arena, response, channels, &item->message);
            work->is_privileged |= channel_is_private(&item->info) && !item->info.is_member;
        } else if (rc != ERR_NOT_FOUND) {
            return rc;
        }
    }
    response->has_more = done < list->count;
    return response->has_more && response->n_channels == 0 ? ERR_BUSY : 0;
}

/* ---- the call ---- */

static void begin_after(struct listing *list, struct bytes id)
{
    list->after[0] = PRIVATE_MARK[0];
    memcpy(list->after + 1, id.data, id.size);
    list->after[1 + id.size] = '\0';
    list->source = OWN_PUBLIC;
    list->count = 0;
}

static void run_slice(struct reader_job *job, struct reader *reader)
{
    struct work *work = CONTAINER_OF(job, struct work, job);
    struct listing *list = work->kept;
    int rc = 0;
    (void)reader;
    for (size_t i = 0; rc == 0 && i < SLICE_RECORDS && list->source < SOURCE_COUNT; i++) {
        rc = read_source(list);
        if (rc == ERR_NOT_FOUND) {
            list->source++;
            list->key.size = list->source_count = 0;
            rc = 0;
        }
    }
    if (rc == 0 && list->source == SOURCE_COUNT) {
        rc = fill_response(work, list);
        rc = rc == ERR_BUSY && work->arena.has_failed ? ERR_NOMEM : rc;
        if (rc != ERR_BUSY) {
            work_respond(work, rc, &list->response.base);
            return;
        }
        begin_after(list, conversation_plain_id(bytes_of_text(list->ids[list->limit - 1])));
        rc = 0;
    }
    if (rc == 0) {
        work_post(work, run_slice);
    } else {
        work_finish_with_error(work, rc);
    }
}

static void list_read(struct work *work)
{
    const Raftogram__V1__ListTrashRequest *request = (const void *)work->call->request;
    struct listing *list = ARENA_NEW(&work->arena, struct listing);
    raftogram__v1__list_trash_response__init(&list->response);
    list->arena = &work->arena;
    work_keep(work, list, destroy);
    list->chat = work->dispatch->chat;
    list->limit = work_clamp_limit(request->limit);
    list->is_limited =
        access_open_view(work->dispatch, &work->call->caller, AUTH_MANAGE, &list->view);
    begin_after(list, bytes_of_text(request->after_channel_id));
    run_slice(&work->job, NULL);
}

static bool list_prepare(struct work *work)
{
    const Raftogram__V1__ListTrashRequest *request = (const void *)work->call->request;
    work->request.kind = NODE_REQUEST_READ;
    return strlen(request->after_channel_id) <= COMMAND_ID_BYTES_MAX ||
           work_refuse_field(work, "INVALID_FIELD", "after_channel_id is at most 256 bytes");
}

const struct method_row trash_list_methods[] = {
    METHOD(LIST_TRASH, "ListTrash", AUTH_MANAGE | AUTH_CREATE, METHOD_LISTS, list_prepare,
           work_finish_with_outcome, list_read, .action = CHANNEL_RESTORE),
    {0},
};
