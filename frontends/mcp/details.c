/* Adds what the web UI shows around a message: the message that it quotes, its reactions, the
 * summary of its thread and its pin. It takes the result's channels one after the other. */
#include "call.h"

#include "base/memory.h"
#include "base/unconst.h"

#define QUOTE_BYTES_MAX 256
#define RELATED_PAGES_MAX 20 /* for one call, besides the first of each further channel */
/* A message lists at least so many reactions, and people for each. In a short list it has more. */
#define REACTIONS_MIN 20
#define PEOPLE_MIN 5
#define REACTION_BYTES 1024 /* the charge for one */

/* A message of the result, or a quote in one. */
struct subject {
    json_t *object;
    bool is_quote;
};

struct mcp_details {
    bool is_taken[MCP_ITEMS_MAX]; /* the item's channel is done, or is the present one */
    const char *channel_id;
    size_t item_count;   /* the first subjects; the quotes follow */
    size_t quoted_count; /* items whose quote has been looked for */
    size_t count;
    unsigned page_count;
    struct subject subjects[2 * MCP_ITEMS_MAX];
    uint64_t sequences[2 * MCP_ITEMS_MAX]; /* of the subjects; none is there twice */
};

static void take_next_channel(struct mcp_call *call);

/* Returns NULL unless it is a subject. */
static const struct subject *find_subject(const struct mcp_details *details, uint64_t sequence)
{
    for (size_t i = 0; i < details->count; i++) {
        if (details->sequences[i] == sequence) {
            return &details->subjects[i];
        }
    }
    return NULL;
}

static void add_subject(struct mcp_details *details, uint64_t sequence, struct subject subject)
{
    details->sequences[details->count] = sequence;
    details->subjects[details->count++] = subject;
}

/* The messages are of use without their details, as when a channel has just been deleted. */
static void ask(struct mcp_call *call, enum dispatch_method_id method,
                const ProtobufCMessage *request, mcp_step *next)
{
    call->next = next;
    call->may_fail = true;
    exchange_call(&call->exchange, method, request, NULL);
}

/* Returns false if the call has failed. The other details are then left out too. */
static bool check_response(struct mcp_call *call)
{
    if (call->exchange.response != NULL && !call->lacks_memory) {
        return true;
    }
    mcp_show_flag(call, call->result, "lacksDetails", true);
    call->then(call);
    return false;
}

/* ---- pins and threads ---- */

static void on_pins(struct mcp_call *call)
{
    const Raftogram__V1__ListPinsResponse *page = call->exchange.response;
    if (!check_response(call)) {
        return;
    }
    for (size_t i = 0; i < page->n_pins; i++) {
        const struct subject *subject =
            find_subject(call->details, page->pins[i]->message->sequence);
        if (subject != NULL && !subject->is_quote) {
            mcp_show_flag(call, subject->object, "isPinned", true);
        }
    }
    take_next_channel(call);
}

static void on_threads(struct mcp_call *call)
{
    const Raftogram__V1__GetThreadsResponse *page = call->exchange.response;
    if (!check_response(call)) {
        return;
    }
    for (size_t i = 0; i < page->n_threads; i++) {
        const Raftogram__V1__Thread *thread = page->threads[i];
        const struct subject *subject = find_subject(call->details, thread->root_sequence);
        if (subject != NULL && thread->reply_count > 0) {
            mcp_put_number(call, subject->object, "replyCount", thread->reply_count);
            mcp_show_time(call, subject->object, "lastReplyTime", thread->last_unix_ms);
            mcp_show_number(call, subject->object, "unreadReplies", thread->unread);
        }
    }
    Raftogram__V1__ListPinsRequest list = RAFTOGRAM__V1__LIST_PINS_REQUEST__INIT;
    list.channel_id = unconst(call->details->channel_id);
    ask(call, DISPATCH_LIST_PINS, &list.base, on_pins);
}

static void get_threads(struct mcp_call *call)
{
    Raftogram__V1__GetThreadsRequest get = RAFTOGRAM__V1__GET_THREADS_REQUEST__INIT;
    get.channel_id = unconst(call->details->channel_id);
    get.root_sequences = call->details->sequences;
    get.n_root_sequences = call->details->item_count;
    get.reader_id = unconst(mcp_caller_id(call));
    ask(call, DISPATCH_GET_THREADS, &get.base, on_threads);
}

/* ---- edits and reactions ---- */

static size_t share_of(const struct mcp_call *call, size_t least)
{
    size_t share = MCP_ITEMS_MAX / json_array_size(call->items);
    return share > least ? share : least;
}

/* Returns the item's reaction with this text, which may be new; NULL if it has too many. */
static json_t *find_reaction(struct mcp_call *call, json_t *item, struct bytes text)
{
    if (!mcp_has(item, "reactions")) {
        mcp_put(call, item, "reactions", json_array());
    }
    json_t *reactions = json_object_get(item, "reactions");
    for (size_t i = 0; i < json_array_size(reactions); i++) {
        const json_t *other = json_object_get(json_array_get(reactions, i), "text");
        if (bytes_equal(text,
                        (struct bytes){json_string_value(other), json_string_length(other)})) {
            return json_array_get(reactions, i);
        }
    }
    if (json_array_size(reactions) == share_of(call, REACTIONS_MIN)) {
        mcp_show_flag(call, item, "hasMoreReactions", true);
        return NULL;
    }
    mcp_charge(call, REACTION_BYTES);
    return mcp_append(
        call, reactions,
        json_pack("{ss%,si,s[]}", "text", text.data, text.size, "count", 0, "userIds"));
}

static void take_reaction(struct mcp_call *call, json_t *item,
                          const Raftogram__V1__StoredMessage *entry)
{
    struct bytes text = {entry->payload.data, entry->payload.len};
    json_t *reaction =
        text.size > 0 && bytes_is_utf8(text) ? find_reaction(call, item, text) : NULL;
    if (reaction == NULL) {
        return;
    }
    json_t *people = json_object_get(reaction, "userIds");
    mcp_put_number(call, reaction, "count", mcp_number(reaction, "count", 0) + 1);
    mcp_show_flag(call, reaction, "isMine", strcmp(entry->author_id, mcp_caller_id(call)) == 0);
    if (json_array_size(people) < share_of(call, PEOPLE_MIN)) {
        (void)mcp_append(call, people, json_string(entry->author_id));
        mcp_note_user(call, entry->author_id);
        mcp_charge(call, strlen(entry->author_id));
    }
}

/* An item has its current text already, but the lists name its editor only if that is not its
 * author. This edit may be newer than that text, so it replaces no editor. */
static void take_edit(struct mcp_call *call, const struct subject *subject,
                      const Raftogram__V1__StoredMessage *entry)
{
    json_t *object = subject->object;
    const char *editor_id = transcript_writer(entry);
    if (subject->is_quote) {
        (void)json_object_del(object, "isTruncated");
        (void)json_object_del(object, "isBinary");
        mcp_put_text(call, object, (struct bytes){entry->payload.data, entry->payload.len},
                     QUOTE_BYTES_MAX);
    }
    if (subject->is_quote || (!mcp_has(object, "editorId") &&
                              strcmp(editor_id, jsonrpc_text(object, "authorId")) == 0)) {
        mcp_show_string(call, object, "editorId", editor_id);
    }
}

static bool is_last_edit(const Raftogram__V1__ReadRelatedResponse *page, size_t at)
{
    Raftogram__V1__StoredMessage *const *entries = page->messages;
    return entries[at]->kind == RAFTOGRAM__V1__MESSAGE_KIND__EDIT &&
           (at + 1 == page->n_messages || entries[at + 1]->kind != entries[at]->kind ||
            entries[at + 1]->target_sequence != entries[at]->target_sequence);
}

static void read_related(struct mcp_call *call, const char *page_token);

static void on_related(struct mcp_call *call)
{
    const Raftogram__V1__ReadRelatedResponse *page = call->exchange.response;
    if (!check_response(call)) {
        return;
    }
    for (size_t i = 0; i < page->n_messages; i++) {
        const Raftogram__V1__StoredMessage *entry = page->messages[i];
        const struct subject *subject = find_subject(call->details, entry->target_sequence);
        if (subject == NULL || entry->is_deleted || mcp_has(subject->object, "isGone")) {
            continue;
        }
        if (entry->kind == RAFTOGRAM__V1__MESSAGE_KIND__REACTION && !subject->is_quote) {
            take_reaction(call, subject->object, entry);
        } else if (is_last_edit(page, i)) {
            take_edit(call, subject, entry);
        }
    }
    if (page->has_more && ++call->details->page_count < RELATED_PAGES_MAX) {
        read_related(call, page->next_page_token);
    } else {
        mcp_show_flag(call, call->result, "lacksDetails", page->has_more);
        get_threads(call);
    }
}

static void read_related(struct mcp_call *call, const char *page_token)
{
    Raftogram__V1__ReadRelatedRequest read = RAFTOGRAM__V1__READ_RELATED_REQUEST__INIT;
    read.channel_id = unconst(call->details->channel_id);
    read.target_sequences = call->details->sequences;
    read.n_target_sequences = call->details->count;
    read.page_token = unconst(page_token);
    ask(call, DISPATCH_READ_RELATED, &read.base, on_related);
}

/* ---- quotes ---- */

static void find_quotes(struct mcp_call *call);

static void on_quoted(struct mcp_call *call)
{
    struct mcp_details *details = call->details;
    if (!check_response(call)) {
        return;
    }
    const Raftogram__V1__StoredMessage *found = lookup_found_target(&call->exchange);
    json_t *quote = json_object();
    if (found != NULL && transcript_counts(found)) {
        mcp_show_origin(call, quote, found);
        mcp_put_text(call, quote, (struct bytes){found->payload.data, found->payload.len},
                     QUOTE_BYTES_MAX);
        mcp_note_user(call, found->is_from_hook ? "" : found->author_id);
    } else {
        mcp_put_number(call, quote, "sequence", call->exchange.sequence);
        mcp_show_flag(call, quote, "isGone", true);
    }
    mcp_put(call, details->subjects[details->quoted_count++].object, "quote", quote);
    if (!call->lacks_memory) {
        add_subject(details, call->exchange.sequence, (struct subject){quote, .is_quote = true});
    }
    find_quotes(call);
}

/* A message that is in the result is not quoted, nor is the root for each reply of read_thread. */
static void find_quotes(struct mcp_call *call)
{
    struct mcp_details *details = call->details;
    for (; details->quoted_count < details->item_count; details->quoted_count++) {
        json_t *item = details->subjects[details->quoted_count].object;
        uint64_t target = mcp_number(item, "targetSequence", 0);
        const struct subject *known = find_subject(details, target);
        if (known != NULL && known->is_quote) {
            mcp_put(call, item, "quote", json_incref(known->object));
        } else if (known == NULL && target != 0 && target != call->transcript.root_sequence) {
            call->exchange.sequence = target;
            call->next = on_quoted;
            call->may_fail = true;
            lookup_before(&call->exchange, details->channel_id, target + 1, 1, NULL);
            return;
        }
    }
    if (call->is_fresh && details->count == details->item_count) {
        call->then(call);
    } else {
        read_related(call, "");
    }
}

/* ---- channels ---- */

static void take_next_channel(struct mcp_call *call)
{
    struct mcp_details *details = call->details;
    details->count = details->quoted_count = 0;
    for (size_t i = 0; i < json_array_size(call->items); i++) {
        json_t *item = json_array_get(call->items, i);
        const char *id =
            jsonrpc_text(mcp_has(item, "channelId") ? item : call->arguments, "channelId");
        if (!details->is_taken[i] &&
            (details->count == 0 || strcmp(id, details->channel_id) == 0)) {
            details->is_taken[i] = true;
            details->channel_id = id;
            add_subject(details, mcp_number(item, "sequence", 0), (struct subject){.object = item});
        }
    }
    details->item_count = details->count;
    if (details->count > 0) {
        find_quotes(call);
    } else {
        call->then(call);
    }
}

void mcp_add_details(struct mcp_call *call, mcp_step *then)
{
    if (!mcp_has(json_array_get(call->items, 0), "sequence")) {
        then(call);
        return;
    }
    call->then = then;
    call->details = NEW(*call->details);
    mcp_charge(call, sizeof(*call->details));
    take_next_channel(call);
}
