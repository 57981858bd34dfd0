/* Reads the replies of threads, and the people of direct channels. */
#include "search/threads.h"

#include "base/errors.h"
#include "chat/attention/attention_queries.h"
#include "chat/messages/records.h"

#define REPLY_COST_BYTES 64 /* to look at a reply's record costs as much as to read this text */

struct reading {
    struct threads *threads;
    struct thread_facts facts;
    size_t cost_bytes;
};

static uint64_t life_of(const struct view *view)
{
    return channel_life(view->key.number, view->key.created_index);
}

/* Errors: ERR_CLOSED (the rest changes nothing), ERR_CORRUPT. */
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
    if (!view_shows(facts->view, ~attention_key_number(key, 0))) {
        return 0;
    }
    facts->has_replies = true;
    facts->has_person = bytes_equal(reply.author_id, person);
    return facts->has_person || person.size == 0 ? ERR_CLOSED : 0;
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
        facts->has_person = bytes_equal(message_author_id(root), person);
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
