/* conversations.history, newest first, and conversations.replies, oldest first. Edits, reactions
 * and deleted messages have sequences too, so entries are read until the page is full and one more
 * message is seen. A cursor is the last sequence that was dealt with, and so new messages do not
 * move it. */
#include "slack/call.h"
#include "slack/messages.h"
#include "slack/objects.h"
#include "slack/place.h"
#include "slack/send.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define HISTORY_DEFAULT 100
#define READ_MAX 1000             /* entries at once */
#define READS_MAX 50              /* after these, a page is short, and has a cursor */
#define PAGE_BYTES_MAX (1u << 20) /* likewise */
#define NO_END ((uint64_t)INT64_MAX)
#define CURSOR_DIGITS_MAX 18
#define FORWARD_MARK "+" /* begins such a cursor */

struct history {
    struct slack_place place;
    struct slack_messages messages;
    uint64_t root;  /* 0: the channel */
    uint64_t first; /* the range */
    uint64_t end;
    uint64_t cursor;
    size_t limit;
    unsigned read_count;
    /* As in Slack, with `oldest` alone a channel's pages begin there. Each is still newest first.
     */
    bool is_forward;
    bool is_done; /* no further entry is needed */
    bool has_more;
    size_t size_bytes;
    size_t count;
    Raftogram__V1__StoredMessage *entries[SLACK_MESSAGES_MAX];
};

static void finish_history(void *state)
{
    struct history *history = state;
    for (size_t i = 0; i < history->count; i++) {
        protobuf_c_message_free_unpacked(&history->entries[i]->base, NULL);
    }
    slack_messages_finish(&history->messages);
    slack_place_finish(&history->place);
}

static const struct slack_state_kind kind = SLACK_STATE_KIND(struct history, finish_history);

/* ---- the page ---- */

static void end_page(struct slack_call *call)
{
    struct history *history = slack_state(call, &kind);
    const json_t *described = history->messages.list;
    const size_t count = json_array_size(described);
    json_t *list = slack_put(call, call->result, "messages", json_array());
    for (size_t k = 0; k < count; k++) {
        const size_t i = history->is_forward ? count - 1 - k : k;
        json_t *message = json_array_get(described, i);
        if (json_object_get(message, "hidden") == NULL ||
            json_object_get(message, "reply_count") != NULL) {
            (void)slack_append(call, list, json_incref(message));
        } else if (history->entries[i]->sequence == history->root) {
            slack_fail(call, "thread_not_found", NULL);
            return;
        }
    }
    if (count < history->count) {
        history->has_more = true;
        history->cursor = history->entries[count - 1]->sequence;
    }
    char cursor[32];
    (void)snprintf(cursor, sizeof(cursor), "%s%" PRIu64, history->is_forward ? FORWARD_MARK : "",
                   history->cursor);
    (void)slack_put(call, call->result, "has_more", json_boolean(history->has_more));
    slack_put_cursor(call, history->has_more ? cursor : "");
    slack_ok(call);
}

static void describe(struct slack_call *call)
{
    struct history *history = slack_state(call, &kind);
    if (history->count == 0) {
        end_page(call);
        return;
    }
    if (!slack_has_room(call, history->count * SLACK_OBJECT_BYTES + 4 * history->size_bytes)) {
        return;
    }
    history->messages.base_url = call->base_url;
    history->messages.channel = history->place.channel;
    history->messages.as_of = UINT64_MAX;
    slack_describe_messages(slack_then(call, end_page), &history->messages,
                            history->place.ts_offset, history->entries, history->count);
}

static void add(struct slack_call *call, struct history *history,
                const Raftogram__V1__StoredMessage *entry)
{
    ProtobufCMessage *copy = client_copy_message(&entry->base);
    const size_t size_bytes = protobuf_c_message_get_packed_size(&entry->base);
    call->lacks_memory |= copy == NULL;
    if (copy != NULL) {
        history->entries[history->count++] = (Raftogram__V1__StoredMessage *)copy;
        history->size_bytes += size_bytes;
        slack_charge(call, sizeof(*entry) + size_bytes);
    }
}

static bool is_aside(const Raftogram__V1__StoredMessage *entry)
{
    return entry->cause_case == RAFTOGRAM__V1__STORED_MESSAGE__CAUSE_INTERACTION ||
           slack_is_private_answer(entry);
}

static void take(struct slack_call *call, const Raftogram__V1__StoredMessage *entry, bool is_shown)
{
    struct history *history = slack_state(call, &kind);
    is_shown = is_shown && !is_aside(entry);
    if (entry->sequence < history->first || entry->sequence >= history->end) {
        history->is_done = true;
    } else if (is_shown &&
               (history->count == history->limit || history->size_bytes > PAGE_BYTES_MAX)) {
        history->is_done = history->has_more = true;
    } else {
        history->cursor = entry->sequence;
        if (is_shown) {
            add(call, history, entry);
        }
    }
}

/* Most pages need few more entries than messages. */
static uint32_t count_read(struct history *history)
{
    const size_t wanted = history->read_count++ == 0 ? 2 * history->limit + 8 : READ_MAX;
    return (uint32_t)(wanted < READ_MAX ? wanted : READ_MAX);
}

/* A read after a trimmed message would fail. */
static uint64_t after_cursor(const struct history *history)
{
    return history->cursor >= history->place.channel->first_sequence ? history->cursor : 0;
}

static void go_on(struct slack_call *call, bool has_more, slack_step *read)
{
    struct history *history = slack_state(call, &kind);
    if (!history->is_done && has_more && history->read_count < READS_MAX) {
        read(call);
        return;
    }
    history->has_more |= !history->is_done && has_more;
    describe(call);
}

/* ---- a channel ---- */

static slack_step read_channel;

static bool is_deleted_message(const Raftogram__V1__StoredMessage *entry)
{
    return entry->kind == RAFTOGRAM__V1__MESSAGE_KIND__MESSAGE && entry->is_deleted;
}

/* A deleted message stays as a tombstone while it has replies. `threads` may be NULL. */
static bool is_in_channel(const Raftogram__V1__StoredMessage *entry,
                          const Raftogram__V1__GetThreadsResponse *threads)
{
    for (size_t i = 0; threads != NULL && is_deleted_message(entry) && i < threads->n_threads;
         i++) {
        if (threads->threads[i]->root_sequence == entry->sequence) {
            return threads->threads[i]->reply_count > 0;
        }
    }
    return !entry->is_deleted && (entry->kind == RAFTOGRAM__V1__MESSAGE_KIND__MESSAGE ||
                                  entry->kind == RAFTOGRAM__V1__MESSAGE_KIND__JOINED ||
                                  entry->kind == RAFTOGRAM__V1__MESSAGE_KIND__LEFT);
}

static void take_kept(struct slack_call *call)
{
    struct history *history = slack_state(call, &kind);
    const Raftogram__V1__ReadHistoryResponse *page = call->exchange.kept;
    for (size_t i = 0; i < page->n_messages && !history->is_done; i++) {
        const Raftogram__V1__StoredMessage *entry =
            page->messages[history->is_forward ? i : page->n_messages - 1 - i];
        take(call, entry, is_in_channel(entry, call->exchange.response));
    }
    if (!history->is_done &&
        page->scan_case == RAFTOGRAM__V1__READ_HISTORY_RESPONSE__SCAN_SCANNED_SEQUENCE) {
        history->cursor = page->scanned_sequence;
    }
    go_on(call, page->has_more && (history->is_forward || history->cursor > history->first),
          read_channel);
}

static void on_channel_page(struct slack_call *call)
{
    const struct history *history = slack_state(call, &kind);
    const Raftogram__V1__ReadHistoryResponse *page = exchange_keep(&call->exchange);
    uint64_t deleted[READ_MAX];
    Raftogram__V1__GetThreadsRequest get = RAFTOGRAM__V1__GET_THREADS_REQUEST__INIT;
    get.channel_id = history->place.channel->channel_id;
    get.root_sequences = deleted;
    for (size_t i = 0; i < page->n_messages && i < READ_MAX; i++) {
        if (is_deleted_message(page->messages[i])) {
            deleted[get.n_root_sequences++] = page->messages[i]->sequence;
        }
    }
    if (get.n_root_sequences > 0) {
        slack_request(call, DISPATCH_GET_THREADS, &get.base, take_kept);
    } else {
        take_kept(call);
    }
}

static void read_channel(struct slack_call *call)
{
    struct history *history = slack_state(call, &kind);
    Raftogram__V1__ReadHistoryRequest read = RAFTOGRAM__V1__READ_HISTORY_REQUEST__INIT;
    read.channel_id = history->place.channel->channel_id;
    read.before_sequence = history->is_forward ? 0 : history->cursor;
    read.after_sequence = history->is_forward ? after_cursor(history) : 0;
    read.limit = count_read(history);
    read.skip_threads = true;
    slack_request(call, DISPATCH_READ_HISTORY, &read.base, on_channel_page);
}

/* ---- a thread ---- */

static slack_step read_thread;

static void on_thread_page(struct slack_call *call)
{
    const struct history *history = slack_state(call, &kind);
    const Raftogram__V1__ReadThreadResponse *page = call->exchange.response;
    for (size_t i = 0; i < page->n_messages && !history->is_done; i++) {
        take(call, page->messages[i], !page->messages[i]->is_deleted);
    }
    go_on(call, page->has_more, read_thread);
}

static void read_thread(struct slack_call *call)
{
    struct history *history = slack_state(call, &kind);
    Raftogram__V1__ReadThreadRequest read = RAFTOGRAM__V1__READ_THREAD_REQUEST__INIT;
    read.channel_id = history->place.channel->channel_id;
    read.root_sequence = history->root;
    read.after_sequence = after_cursor(history);
    read.limit = count_read(history);
    if (history->cursor + 1 < history->end) {
        slack_request(call, DISPATCH_READ_THREAD, &read.base, on_thread_page);
    } else {
        describe(call);
    }
}

/* A root before the range does not count, so that `limit=1` can fetch one reply. */
static void on_root_entry(struct slack_call *call)
{
    struct history *history = slack_state(call, &kind);
    const Raftogram__V1__StoredMessage *root = lookup_found_target(&call->exchange);
    if (root != NULL && !is_aside(root)) {
        add(call, history, root);
        history->limit += root->sequence < history->first && history->limit < SLACK_MESSAGES_MAX;
    }
    read_thread(call);
}

/* ---- the range ---- */

/* As in Slack, a thread's first page begins with its root, whatever the range. */
static void begin(struct slack_call *call)
{
    struct history *history = slack_state(call, &kind);
    const bool is_first_page = history->cursor == 0;
    if (history->root == 0 && !history->is_forward) {
        history->cursor =
            is_first_page || history->cursor > history->end ? history->end : history->cursor;
        read_channel(call);
        return;
    }
    history->cursor = history->cursor >= history->first ? history->cursor : history->first - 1;
    history->cursor = history->cursor >= history->root ? history->cursor : history->root;
    if (history->root == 0) {
        (history->cursor < history->place.channel->last_sequence ? read_channel : describe)(call);
    } else if (is_first_page) {
        lookup_target(slack_then(call, on_root_entry), history->place.channel->channel_id,
                      history->root);
    } else {
        read_thread(call);
    }
}

/* Runs `next` with the sequence in the place, or `absent`. Clients send 0 for "no limit". */
static void find_bound(struct slack_call *call, const char *name, const char *error,
                       bool includes_equal, uint64_t absent, slack_step *next)
{
    struct history *history = slack_state(call, &kind);
    const char *text = slack_text(call, name);
    struct slack_moment moment = {0};
    if (text[0] != '\0' && !slack_read_ts(text, &moment)) {
        slack_fail(call, error, NULL);
    } else if (moment.second == 0) {
        history->place.sequence = absent;
        next(call);
    } else {
        slack_find_bound(slack_then(call, next), &history->place, moment, includes_equal);
    }
}

static void on_latest(struct slack_call *call)
{
    struct history *history = slack_state(call, &kind);
    history->end = history->place.sequence;
    begin(call);
}

static void on_oldest(struct slack_call *call)
{
    struct history *history = slack_state(call, &kind);
    history->first = history->place.sequence;
    find_bound(call, "latest", "invalid_ts_latest", !slack_flag(call, "inclusive", false), NO_END,
               on_latest);
}

static bool has_bound(const struct slack_call *call, const char *name)
{
    struct slack_moment moment;
    return slack_read_ts(slack_text(call, name), &moment) && moment.second != 0;
}

static void find_range(struct slack_call *call)
{
    struct history *history = slack_state(call, &kind);
    history->is_forward |=
        history->cursor == 0 && has_bound(call, "oldest") && !has_bound(call, "latest");
    history->is_forward &= history->root == 0;
    find_bound(call, "oldest", "invalid_ts_oldest", slack_flag(call, "inclusive", false), 1,
               on_oldest);
}

/* As in Slack, a reply's ts gives that reply alone. Programs fetch a reaction's message this way.
 */
static void on_root(struct slack_call *call)
{
    struct history *history = slack_state(call, &kind);
    const struct slack_place *place = &history->place;
    const uint32_t offset = place->moment.second >= SLACK_TS_MODULUS ? place->ts_offset : 0;
    if (place->message != NULL && place->message->sequence != place->sequence &&
        (place->message->sequence + offset) % SLACK_TS_MODULUS == place->moment.digits) {
        history->root = place->message->sequence;
        if (!is_aside(place->message)) {
            add(call, history, place->message);
        }
        describe(call);
        return;
    }
    history->root = place->sequence;
    find_range(call);
}

static void find_root(struct slack_call *call)
{
    struct history *history = slack_state(call, &kind);
    slack_find_root(slack_then(call, on_root), &history->place, slack_text(call, "ts"));
}

static void start(struct slack_call *call, uint64_t default_limit, slack_step *next)
{
    struct history *history = slack_state(call, &kind);
    const char *cursor = slack_cursor(call);
    const bool is_forward = cursor != NULL && cursor[0] == FORWARD_MARK[0];
    cursor = is_forward ? cursor + 1 : cursor;
    if (cursor == NULL || cursor[strspn(cursor, "0123456789")] != '\0' || cursor[0] == '0' ||
        strlen(cursor) > CURSOR_DIGITS_MAX) {
        slack_fail(call, "invalid_cursor", NULL);
    } else {
        history->is_forward = is_forward;
        history->cursor = strtoull(cursor, NULL, 10);
        history->limit = slack_number(call, "limit", default_limit, SLACK_MESSAGES_MAX);
        slack_find_channel(slack_then(call, next), &history->place, slack_text(call, "channel"));
    }
}

static void start_history(struct slack_call *call)
{
    start(call, HISTORY_DEFAULT, find_range);
}

static void start_replies(struct slack_call *call)
{
    start(call, SLACK_MESSAGES_MAX, find_root);
}

static const struct slack_error replies_errors[] = {{"TARGET_NOT_FOUND", "thread_not_found"}, {0}};

const struct slack_method slack_history_methods[] = {
    {.name = "conversations.history", .start = start_history, .required = {"channel"}},
    {.name = "conversations.replies",
     .start = start_replies,
     .required = {"channel", "ts"},
     .errors = replies_errors},
    {0},
};
