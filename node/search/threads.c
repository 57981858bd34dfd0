/* Reads the replies of threads, and the people of direct channels. */
#include "search/threads.h"

#include "base/errors.h"
#include "chat/attention/attention_queries.h"
#include "chat/messages/records.h"
#include "search/documents.h"
#include "search/words.h"

#include <stdlib.h>

#define REPLY_COST_BYTES 64 /* to look at a reply's record costs as much as to read this text */
#define LISTED_MESSAGES_MAX 65536

struct thread_message {
    const struct view *view;
    uint64_t sequence;
};

struct reading {
    struct threads *threads;
    struct thread_facts facts;
    size_t cost_bytes;
};

static uint64_t life_of(const struct view *view)
{
    return channel_life(view->key.number, view->key.created_index);
}

/* For a message of the person. Sets has_person if a search can find it. */
static int take_own(struct reading *reading, uint64_t sequence)
{
    struct content content;
    const int rc =
        content_read(reading->threads->chat, &reading->facts.view->key, sequence, &content);
    if (rc != 0) {
        return rc == ERR_NOT_FOUND ? 0 : rc;
    }
    reading->cost_bytes += message_page_bytes(content.original);
    reading->facts.has_person = words_is_searchable(&content);
    content_finish(&content);
    return 0;
}

/* Errors: ERR_CLOSED (the rest changes nothing), ERR_NOMEM, those of the store. */
static int take_reply(void *context, struct bytes key, struct bytes value)
{
    struct reading *reading = context;
    struct thread_facts *facts = &reading->facts;
    const struct bytes person = reading->threads->request->with_user_id;
    struct thread_reply reply;
    if (RECORD_DECODE(thread_reply_record, value, &reply) != 0) {
        return ERR_CORRUPT;
    }
    reading->cost_bytes += REPLY_COST_BYTES;
    const uint64_t sequence = ~attention_key_number(key, 0);
    if (!view_shows(facts->view, sequence)) {
        return 0;
    }
    facts->has_replies = true;
    if (person.size == 0) {
        return ERR_CLOSED;
    }
    const int rc = bytes_equal(reply.author_id, person) ? take_own(reading, sequence) : 0;
    return facts->has_person ? ERR_CLOSED : rc;
}

static int read_thread(struct reading *reading)
{
    struct chat *chat = reading->threads->chat;
    struct thread_facts *facts = &reading->facts;
    const struct bytes person = reading->threads->request->with_user_id;
    int rc = chat_walk_records(
        chat, NULL, RECORD_PREFIX(thread_reply_record, life_of(facts->view), facts->root),
        THREAD_SCANNED_MAX, take_reply, reading);
    if (rc != 0 || !facts->has_replies || !view_shows(facts->view, facts->root)) {
        return rc == ERR_CLOSED ? 0 : rc;
    }
    struct message *root = NULL;
    rc = content_read_original(chat, &facts->view->key, facts->root, &root);
    if (rc == 0) {
        reading->cost_bytes += message_page_bytes(root);
        rc = bytes_equal(message_author_id(root), person) ? take_own(reading, facts->root) : 0;
        message_unref(root);
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

static int read_direct(struct reading *reading)
{
    SCOPED(buf) memory = {};
    struct conversation conversation;
    const int rc = CHAT_READ(reading->threads->chat, &memory, &conversation, conversation_record,
                             life_of(reading->facts.view));
    for (struct bytes id; rc == 0 && account_list_next(&conversation.people, &id);) {
        reading->facts.has_person |= bytes_equal(id, reading->threads->request->with_user_id);
    }
    return rc;
}

static int find_facts(struct threads *threads, const struct view *view, uint64_t root,
                      size_t *cost_bytes, struct thread_facts *out)
{
    struct thread_facts *cached = &threads->cache[(view->ordinal * 31 + root) % THREADS_CACHED];
    struct reading reading = {.threads = threads, .facts = {.view = view, .root = root}};
    if (cached->view == view && cached->root == root) {
        *out = *cached;
        return 0;
    }
    const int rc = root != 0 ? read_thread(&reading) : read_direct(&reading);
    *cost_bytes += reading.cost_bytes;
    if (rc == 0) {
        *out = reading.facts;
        /* Most messages have no thread, and would evict those that were costly to read. */
        *cached = root == 0 || out->has_replies ? *out : *cached;
    }
    return rc;
}

static int check_message(struct threads *threads, const struct view *view,
                         const struct message *message, size_t *cost_bytes)
{
    const struct search_request *request = threads->request;
    struct thread_facts direct = {0};
    struct thread_facts thread;
    bool needs_person = request->with_user_id.size > 0;
    int rc =
        needs_person && view->is_own_direct ? find_facts(threads, view, 0, cost_bytes, &direct) : 0;
    needs_person &= !direct.has_person;
    const bool is_reply = message->thread_sequence != 0;
    if (rc != 0 || (!needs_person && (!request->in_thread || is_reply))) {
        return rc;
    }
    rc = find_facts(threads, view, is_reply ? message->thread_sequence : message->sequence,
                    cost_bytes, &thread);
    if (rc != 0) {
        return rc;
    }
    return (needs_person ? thread.has_person : thread.has_replies) ? 0 : ERR_NOT_FOUND;
}

int threads_check(struct threads *threads, const struct view *view, uint64_t sequence,
                  size_t *cost_bytes)
{
    if (!threads->request->in_thread && threads->request->with_user_id.size == 0) {
        return 0;
    }
    struct message *message = NULL;
    int rc = content_read_original(threads->chat, &view->key, sequence, &message);
    if (rc != 0) {
        return rc;
    }
    rc = check_message(threads, view, message, cost_bytes);
    *cost_bytes += rc != 0 ? message_page_bytes(message) : 0;
    message_unref(message);
    return rc;
}

/* ---- the list ---- */

static int compare_messages(const void *a, const void *b)
{
    const struct thread_message *first = a;
    const struct thread_message *second = b;
    if (first->view != second->view) {
        return first->view->ordinal < second->view->ordinal ? -1 : 1;
    }
    return (first->sequence > second->sequence) - (first->sequence < second->sequence);
}

static size_t count_of(const struct buf *list)
{
    return list->size / sizeof(struct thread_message);
}

static const struct thread_message *message_at(const struct buf *list, size_t position)
{
    const struct thread_message *messages = (const void *)list->data;
    return &messages[position];
}

static int add_message(struct buf *list, const struct view *view, uint64_t sequence)
{
    buf_append(list, &(struct thread_message){view, sequence}, sizeof(struct thread_message));
    return buf_failed(list) ? ERR_NOMEM : 0;
}

static void sort_messages(struct buf *list)
{
    if (list->size > 0) {
        qsort(list->data, count_of(list), sizeof(struct thread_message), compare_messages);
    }
}

int threads_note(struct threads *threads, const struct view *view, uint64_t sequence,
                 size_t *cost_bytes)
{
    struct message *message = NULL;
    const int rc = content_read_original(threads->chat, &view->key, sequence, &message);
    if (rc != 0) {
        return rc == ERR_NOT_FOUND ? 0 : rc;
    }
    const uint64_t root = message->thread_sequence != 0 ? message->thread_sequence : sequence;
    *cost_bytes += message_page_bytes(message);
    message_unref(message);
    return add_message(&threads->roots, view, root);
}

static int list_reply(void *context, struct bytes key, [[maybe_unused]] struct bytes value)
{
    struct reading *reading = context;
    return add_message(&reading->threads->messages, reading->facts.view,
                       ~attention_key_number(key, 0));
}

static int list_thread(struct threads *threads, struct thread_message root, size_t *cost_bytes)
{
    struct reading reading = {.threads = threads, .facts = {.view = root.view}};
    const size_t earlier_count = count_of(&threads->messages);
    const int rc = chat_walk_records(
        threads->chat, NULL, RECORD_PREFIX(thread_reply_record, life_of(root.view), root.sequence),
        THREAD_SCANNED_MAX, list_reply, &reading);
    const size_t reply_count = count_of(&threads->messages) - earlier_count;
    *cost_bytes += reply_count * REPLY_COST_BYTES;
    if (rc != 0 || reply_count == 0) {
        return rc;
    }
    if (reply_count >= THREAD_SCANNED_MAX || earlier_count > LISTED_MESSAGES_MAX) {
        return ERR_FULL;
    }
    return add_message(&threads->messages, root.view, root.sequence);
}

int threads_list_next(struct threads *threads, size_t *cost_bytes)
{
    const size_t position = threads->listed_root_count++;
    if (position == 0) {
        sort_messages(&threads->roots);
    }
    if (position == count_of(&threads->roots)) {
        sort_messages(&threads->messages);
        threads->is_listed = true;
        return 0;
    }
    const struct thread_message *root = message_at(&threads->roots, position);
    const bool is_repeated = position > 0 && compare_messages(root - 1, root) == 0;
    return is_repeated ? 0 : list_thread(threads, *root, cost_bytes);
}

bool threads_may_pass(const struct threads *threads, const struct view *view, uint64_t sequence)
{
    if (!threads->is_listed || view->is_own_direct) {
        return true;
    }
    const struct thread_message message = {view, sequence};
    const struct buf *list = &threads->messages;
    return list->size > 0 &&
           bsearch(&message, list->data, count_of(list), sizeof(message), compare_messages) != NULL;
}

int threads_add_channel_terms(struct threads *threads, const struct view *readable, struct buf *out)
{
    for (size_t i = 0; i < count_of(&threads->messages); i++) {
        const struct thread_message *message = message_at(&threads->messages, i);
        if (i == 0 || message[-1].view != message->view) {
            document_add_channel_term(out, message->view->ordinal);
        }
    }
    for (const struct view *view = readable; view != NULL; view = view->next) {
        struct reading reading = {.threads = threads, .facts = {.view = view}};
        const int rc = view->is_own_direct ? read_direct(&reading) : 0;
        if (rc != 0 && rc != ERR_NOT_FOUND) {
            return rc;
        }
        if (reading.facts.has_person) {
            document_add_channel_term(out, view->ordinal);
        }
    }
    return buf_failed(out) ? ERR_NOMEM : 0;
}

void threads_finish(struct threads *threads)
{
    buf_finish(&threads->roots);
    buf_finish(&threads->messages);
}
