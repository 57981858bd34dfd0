/* The calls for what entries do not say. The steps run from the end of the file upward. Each may
 * cut the list short, so that the number of calls and the memory are bounded. */
#include "slack/messages.h"

#include "base/proto_builder.h"
#include "base/unconst.h"
#include "common/errand.h"
#include "common/transcript.h"
#include "markup/markup.h"
#include "markup/plain.h"
#include "raftogram/v1/apps.pb-c.h"
#include "slack/message_json.h"
#include "slack/objects.h"

#include <stdlib.h>

#define CONTENT_BYTES_MAX (1u << 20) /* of all messages and their edits, encoded */
#define RELATED_PAGES_MAX 20         /* of edits and reactions */
#define FIRST_RELATED_PAGES_MAX 1000 /* for the first message, which cannot be left out */
#define ROOTS_MAX 100                /* that are not in the list */
#define STREAMS_MAX 100              /* older answers that still grow have their first text */
#define CHANNELS_MAX 32              /* further words after a "#" stay text */
#define ITEM_BYTES 2048              /* the memory of a message's JSON, apart from its content */
#define REACTION_BYTES 512
#define VALUE_BYTES 40          /* content is charged three times */
#define ITEM_COST_BYTES 128     /* a message without text costs as much time as so much markup */
#define SLICE_BYTES (16u << 10) /* of markup, after which the parser's thread serves others */

typedef void draft_step(struct exchange *exchange, struct slack_draft *draft);

struct slack_drafts {
    struct exchange *exchange;
    struct budget *memory;
    struct budget_claim claim;
    size_t charged_bytes;
    struct errand errand;
    draft_step *work;
    exchange_step *next;
    bool lacks_memory;
    size_t at; /* the present step's position */
    size_t call_count;
    size_t content_bytes; /* of the items before `at`, while edits are read */
    json_t *channels;     /* by id: a reference, or null */
    void *channel_at;
    size_t target_count;
    uint64_t targets[SLACK_MESSAGES_MAX];
    size_t count;
    struct slack_draft items[];
};

static struct slack_drafts *drafts_of(const struct exchange *exchange)
{
    return ((struct slack_messages *)exchange->owner)->drafts;
}

/* The tree of a layout takes memory for each of its values. */
static size_t size_of(const Raftogram__V1__StoredMessage *entry)
{
    if (entry == NULL) {
        return 0;
    }
    size_t value_count = 0;
    for (const char *at = slack_layout_of(entry); *at != '\0'; at++) {
        value_count += *at == ',' || *at == '{' || *at == '[';
    }
    return protobuf_c_message_get_packed_size(&entry->base) + value_count * VALUE_BYTES;
}

static void charge(struct slack_drafts *drafts, size_t size_bytes)
{
    drafts->charged_bytes += size_bytes;
    budget_charge(drafts->memory, &drafts->claim, client_owner(drafts->exchange->session),
                  drafts->charged_bytes);
}

static void cut(struct slack_drafts *drafts, size_t count)
{
    while (drafts->count > count) {
        struct slack_draft *draft = &drafts->items[--drafts->count];
        protobuf_c_message_free_unpacked((ProtobufCMessage *)draft->message, NULL);
        protobuf_c_message_free_unpacked((ProtobufCMessage *)draft->edit, NULL);
        json_decref(draft->reactions);
        json_decref(draft->members);
    }
}

static struct slack_draft *find_draft(struct slack_drafts *drafts, uint64_t sequence)
{
    for (size_t i = 0; i < drafts->count; i++) {
        if (drafts->items[i].message->sequence == sequence) {
            return &drafts->items[i];
        }
    }
    return NULL;
}

static void add_members(struct slack_drafts *drafts, struct slack_draft *draft, json_t *members)
{
    draft->members = draft->members != NULL ? slack_merge(draft->members, members) : members;
    drafts->lacks_memory |= draft->members == NULL;
}

static uint64_t root_of(const Raftogram__V1__StoredMessage *message)
{
    return message->thread_case == RAFTOGRAM__V1__STORED_MESSAGE__THREAD_THREAD_SEQUENCE
               ? message->thread_sequence
               : 0;
}

/* False: the call has failed, and the chain has ended. */
static bool has_response(struct exchange *exchange)
{
    const bool has_succeeded = exchange->response != NULL;
    if (!has_succeeded) {
        exchange_end(exchange);
    }
    return has_succeeded;
}

/* ---- texts, in slices ---- */

static struct bytes text_of(const struct slack_draft *draft)
{
    const ProtobufCBinaryData text = (draft->edit != NULL ? draft->edit : draft->message)->payload;
    return (struct bytes){text.data, text.len};
}

static size_t cost_of(const struct slack_draft *draft)
{
    return ITEM_COST_BYTES + text_of(draft).size +
           strlen(slack_layout_of(draft->edit != NULL ? draft->edit : draft->message));
}

static void run_slice(struct errand *errand)
{
    struct slack_drafts *drafts = CONTAINER_OF(errand, struct slack_drafts, errand);
    for (size_t bytes = 0; bytes < SLICE_BYTES && drafts->at < drafts->count; drafts->at++) {
        drafts->work(drafts->exchange, &drafts->items[drafts->at]);
        bytes += cost_of(&drafts->items[drafts->at]);
    }
}

static void continue_work(struct errand *errand)
{
    const struct slack_drafts *drafts = CONTAINER_OF(errand, struct slack_drafts, errand);
    struct client_session *session = drafts->exchange->session;
    if (drafts->at == drafts->count) {
        drafts->next(drafts->exchange);
    } else if (*drafts->exchange->is_abandoned) {
        exchange_end(drafts->exchange);
    } else {
        errand_start(errand, session->host->dispatch, session->loop, client_owner(session));
    }
}

/* Runs `work`, which makes no call, for each draft: on the parser's thread unless all is short. */
static void work_on_texts(struct exchange *exchange, draft_step *work, exchange_step *next)
{
    struct slack_drafts *drafts = drafts_of(exchange);
    size_t bytes = 0;
    for (size_t i = 0; i < drafts->count; i++) {
        bytes += cost_of(&drafts->items[i]);
    }
    drafts->at = 0;
    drafts->work = work;
    drafts->next = next;
    drafts->errand = (struct errand){.run = run_slice, .done = continue_work};
    if (bytes < ERRAND_MARKUP_BYTES_MIN) {
        run_slice(&drafts->errand);
    }
    continue_work(&drafts->errand);
}

/* ---- authors, and the end ---- */

static void end_without_memory(struct exchange *exchange)
{
    client_set_overloaded(&exchange->status, "out of memory");
    exchange_end(exchange);
}

static void end(struct exchange *exchange)
{
    (drafts_of(exchange)->lacks_memory ? end_without_memory : exchange_end)(exchange);
}

static void add_to_list(struct exchange *exchange, struct slack_draft *draft)
{
    struct slack_messages *messages = exchange->owner;
    struct slack_drafts *drafts = messages->drafts;
    const Raftogram__V1__GetUsersResponse *found = exchange->response;
    for (size_t k = 0; found != NULL && k < found->n_users && !draft->is_from_bot; k++) {
        draft->is_from_bot =
            found->users[k]->is_bot &&
            strcmp(found->users[k]->user_id, transcript_writer(draft->message)) == 0;
    }
    json_t *object = slack_message_json(draft, drafts->channels, messages->base_url);
    if (messages->as_of == 0 && json_object_get(object, "files") != NULL &&
        json_object_get(object, "subtype") == NULL) {
        object = slack_merge(object, json_pack("{ss}", "subtype", "file_share"));
    }
    drafts->lacks_memory |= json_array_append_new(messages->list, object) != 0;
}

static void on_authors(struct exchange *exchange)
{
    if (client_has_reason(&exchange->status, "ACCOUNTS_DISABLED")) {
        exchange->status = (struct dispatch_status){0}; /* then nobody is a bot */
    } else if (!has_response(exchange)) {
        return;
    }
    struct slack_messages *messages = exchange->owner;
    messages->list = json_array();
    work_on_texts(exchange, add_to_list, end);
}

static void read_authors(struct exchange *exchange)
{
    const struct slack_drafts *drafts = drafts_of(exchange);
    char *ids[SLACK_MESSAGES_MAX];
    for (size_t i = 0; i < drafts->count; i++) {
        ids[i] = unconst(transcript_writer(drafts->items[i].message));
    }
    Raftogram__V1__GetUsersRequest get = RAFTOGRAM__V1__GET_USERS_REQUEST__INIT;
    get.user_ids = ids;
    get.n_user_ids = drafts->count;
    exchange_call(exchange, DISPATCH_GET_USERS, &get.base, on_authors);
}

/* ---- the channels that texts name ---- */

static void read_channel(struct exchange *exchange);

static void on_channel(struct exchange *exchange)
{
    struct slack_drafts *drafts = drafts_of(exchange);
    if (!has_response(exchange)) {
        return;
    }
    const Raftogram__V1__Channel *channel = lookup_found_channel(exchange);
    if (channel != NULL && !channel->is_direct) {
        const char *name = slack_channel_name(channel);
        struct buf reference = {0};
        buf_printf(&reference, "#%s|", slack_channel_id(channel).text);
        mrkdwn_escape(bytes_of_text(strchr(name, '\n') == NULL ? name : ""), &reference);
        drafts->lacks_memory |= json_object_iter_set_new(drafts->channels, drafts->channel_at,
                                                         slack_take_string(&reference)) != 0;
    }
    drafts->channel_at = json_object_iter_next(drafts->channels, drafts->channel_at);
    read_channel(exchange);
}

static void read_channel(struct exchange *exchange)
{
    const struct slack_drafts *drafts = drafts_of(exchange);
    if (drafts->channel_at == NULL) {
        read_authors(exchange);
        return;
    }
    Raftogram__V1__ListChannelsRequest list = RAFTOGRAM__V1__LIST_CHANNELS_REQUEST__INIT;
    exchange->channel_id = json_object_iter_key(drafts->channel_at);
    list.prefix = unconst(exchange->channel_id);
    list.limit = 1;
    exchange_call(exchange, DISPATCH_LIST_CHANNELS, &list.base, on_channel);
}

/* A number is that of a ticket. */
static bool note_channel(void *context, struct bytes id, struct buf *out)
{
    struct slack_drafts *drafts = context;
    (void)out;
    if (json_object_size(drafts->channels) < CHANNELS_MAX &&
        strspn(id.data, "0123456789") < id.size) {
        drafts->lacks_memory |=
            json_object_setn_new(drafts->channels, id.data, id.size, json_null()) != 0;
    }
    return false;
}

static bool may_name_channel(const struct slack_draft *draft)
{
    const struct bytes text = text_of(draft);
    return text.size > 0 && memchr(text.data, '#', text.size) != NULL;
}

static void note_channels(struct exchange *exchange, struct slack_draft *draft)
{
    struct slack_drafts *drafts = drafts_of(exchange);
    if (json_object_size(drafts->channels) >= CHANNELS_MAX || !may_name_channel(draft)) {
        return;
    }
    const struct plain_options options = {.append_channel = note_channel, .context = drafts};
    SCOPED(buf) tokens = {};
    plain_append_tokens(text_of(draft), &options, &tokens);
    drafts->lacks_memory |= buf_failed(&tokens);
    drafts->channel_at = json_object_iter(drafts->channels);
}

static void find_channels(struct exchange *exchange)
{
    const struct slack_drafts *drafts = drafts_of(exchange);
    for (size_t i = 0; i < drafts->count; i++) {
        if (may_name_channel(&drafts->items[i])) {
            work_on_texts(exchange, note_channels, read_channel);
            return;
        }
    }
    read_authors(exchange);
}

/* ---- the roots of replies ---- */

/* `root` is NULL if it is trimmed or hidden. */
static void take_root(struct slack_drafts *drafts, uint64_t sequence,
                      const Raftogram__V1__StoredMessage *root)
{
    const struct slack_ts ts =
        slack_ts(drafts->items[0].ts_offset, root != NULL ? root->timestamp_unix_ms : 0, sequence);
    const struct slack_id author = slack_id('U', root != NULL ? root->author_id : "");
    for (size_t i = drafts->at; i < drafts->count; i++) {
        struct slack_draft *draft = &drafts->items[i];
        if (root_of(draft->message) == sequence) {
            const bool is_thread_only =
                draft->message->place_case == RAFTOGRAM__V1__STORED_MESSAGE__PLACE_IS_THREAD_ONLY;
            add_members(drafts, draft,
                        json_pack("{ss,ss*,ss*}", "thread_ts", ts.text, "parent_user_id",
                                  root != NULL ? author.text : NULL, "subtype",
                                  is_thread_only ? NULL : "thread_broadcast"));
        }
    }
}

static void read_roots(struct exchange *exchange);

static void on_root(struct exchange *exchange)
{
    struct slack_drafts *drafts = drafts_of(exchange);
    if (has_response(exchange)) {
        take_root(drafts, exchange->sequence, lookup_found_target(exchange));
        drafts->at++;
        read_roots(exchange);
    }
}

static void read_roots(struct exchange *exchange)
{
    const struct slack_messages *messages = exchange->owner;
    struct slack_drafts *drafts = messages->drafts;
    for (; drafts->at < drafts->count; drafts->at++) {
        const struct slack_draft *draft = &drafts->items[drafts->at];
        const uint64_t sequence = root_of(draft->message);
        if (sequence == 0 || json_object_get(draft->members, "thread_ts") != NULL) {
            continue;
        }
        const struct slack_draft *root = find_draft(drafts, sequence);
        if (root != NULL) {
            take_root(drafts, sequence, root->message);
        } else if (drafts->call_count++ == ROOTS_MAX) {
            cut(drafts, drafts->at);
        } else {
            exchange->sequence = sequence;
            lookup_before(exchange, messages->channel->channel_id, sequence + 1, 1, on_root);
            return;
        }
    }
    find_channels(exchange);
}

static void begin_roots(struct exchange *exchange)
{
    struct slack_drafts *drafts = drafts_of(exchange);
    drafts->at = drafts->call_count = 0;
    read_roots(exchange);
}

/* ---- threads and pins ---- */

static void on_pins(struct exchange *exchange)
{
    const struct slack_messages *messages = exchange->owner;
    if (!has_response(exchange)) {
        return;
    }
    const Raftogram__V1__ListPinsResponse *list = exchange->response;
    for (size_t i = 0; i < list->n_pins; i++) {
        struct slack_draft *draft = find_draft(messages->drafts, list->pins[i]->message->sequence);
        if (draft != NULL) {
            add_members(messages->drafts, draft,
                        json_pack("{s[s]}", "pinned_to", slack_channel_id(messages->channel).text));
        }
    }
    begin_roots(exchange);
}

static json_t *thread_json(const struct slack_draft *root, const Raftogram__V1__Thread *thread)
{
    json_auto_t *users = json_array();
    for (size_t i = 0; i < thread->n_author_ids; i++) {
        if (json_array_append_new(users, json_string(slack_id('U', thread->author_ids[i]).text)) !=
            0) {
            return NULL;
        }
    }
    return json_pack("{ss,sI,sO,sI,ss,sb}", "thread_ts",
                     slack_ts_of(root->ts_offset, root->message).text, "reply_count",
                     (json_int_t)thread->reply_count, "reply_users", users, "reply_users_count",
                     (json_int_t)thread->n_author_ids, "latest_reply",
                     slack_ts(root->ts_offset, thread->last_unix_ms, thread->last_sequence).text,
                     "subscribed", thread->is_followed);
}

static void on_threads(struct exchange *exchange)
{
    const struct slack_messages *messages = exchange->owner;
    if (!has_response(exchange)) {
        return;
    }
    const Raftogram__V1__GetThreadsResponse *found = exchange->response;
    for (size_t i = 0; i < found->n_threads; i++) {
        const Raftogram__V1__Thread *thread = found->threads[i];
        struct slack_draft *draft = find_draft(messages->drafts, thread->root_sequence);
        if (draft != NULL && thread->reply_count > 0) {
            add_members(messages->drafts, draft, thread_json(draft, thread));
        }
    }
    if (messages->as_of != UINT64_MAX) {
        begin_roots(exchange);
        return;
    }
    Raftogram__V1__ListPinsRequest list = RAFTOGRAM__V1__LIST_PINS_REQUEST__INIT;
    list.channel_id = messages->channel->channel_id;
    exchange_call(exchange, DISPATCH_LIST_PINS, &list.base, on_pins);
}

static void read_threads(struct exchange *exchange)
{
    const struct slack_messages *messages = exchange->owner;
    Raftogram__V1__GetThreadsRequest get = RAFTOGRAM__V1__GET_THREADS_REQUEST__INIT;
    get.channel_id = messages->channel->channel_id;
    get.root_sequences = messages->drafts->targets;
    get.n_root_sequences = messages->drafts->count;
    exchange_call(exchange, DISPATCH_GET_THREADS, &get.base, on_threads);
}

/* ---- answers that still grow ---- */

static void read_related(struct exchange *exchange, const char *page_token);

static void on_streams(struct exchange *exchange)
{
    struct slack_drafts *drafts = drafts_of(exchange);
    if (!has_response(exchange)) {
        return;
    }
    const Raftogram__V1__ReadStreamsResponse *found = exchange->response;
    for (size_t i = 0; i < found->n_updates; i++) {
        struct slack_draft *draft = find_draft(drafts, found->updates[i]->sequence);
        if (draft != NULL && !found->updates[i]->has_ended) {
            add_members(drafts, draft, json_pack("{ss}", "text", found->updates[i]->text));
            charge(drafts, 2 * strlen(found->updates[i]->text));
        }
    }
    read_related(exchange, "");
}

/* This comes before the edits, so that an answer which ends in between has its final text. */
static void read_streams(struct exchange *exchange)
{
    const struct slack_messages *messages = exchange->owner;
    const struct slack_drafts *drafts = messages->drafts;
    const bool is_ascending = drafts->targets[0] < drafts->targets[drafts->count - 1];
    SCOPED(arena) arena = {};
    Raftogram__V1__ReadStreamsRequest read = RAFTOGRAM__V1__READ_STREAMS_REQUEST__INIT;
    read.channel_id = messages->channel->channel_id;
    for (size_t i = 0; i < drafts->count && read.n_cursors < STREAMS_MAX; i++) {
        const struct slack_draft *draft = &drafts->items[is_ascending ? drafts->count - 1 - i : i];
        if (slack_is_streaming(draft)) {
            PROTO_ADD(&arena, &read, cursors)->sequence = draft->message->sequence;
        }
    }
    if (read.n_cursors > 0 && messages->as_of == UINT64_MAX) {
        exchange_call(exchange, DISPATCH_READ_STREAMS, &read.base, on_streams);
    } else {
        read_related(exchange, "");
    }
}

/* ---- edits and reactions ---- */

static void take_reaction(struct slack_drafts *drafts, struct slack_draft *draft,
                          const Raftogram__V1__StoredMessage *entry)
{
    json_auto_t *name =
        slack_reaction_json((struct bytes){entry->payload.data, entry->payload.len});
    const char *key = name != NULL ? json_string_value(name) : "";
    draft->reactions = draft->reactions != NULL ? draft->reactions : json_object();
    if (json_object_get(draft->reactions, key) == NULL) {
        (void)json_object_set_new(draft->reactions, key,
                                  json_pack("{sO,s[]}", "name", name, "users"));
    }
    json_t *reaction = json_object_get(draft->reactions, key);
    json_t *users = json_object_get(reaction, "users");
    drafts->lacks_memory |=
        json_array_append_new(users, json_string(slack_id('U', entry->author_id).text)) != 0 ||
        json_object_set_new(reaction, "count", json_integer((json_int_t)json_array_size(users))) !=
            0;
    charge(drafts, REACTION_BYTES);
}

static void take_edit(struct slack_drafts *drafts, struct slack_draft *draft,
                      const Raftogram__V1__StoredMessage *entry)
{
    const size_t before = size_of(draft->edit);
    const size_t after = size_of(entry);
    protobuf_c_message_free_unpacked((ProtobufCMessage *)draft->edit, NULL);
    draft->edit = (Raftogram__V1__StoredMessage *)client_copy_message(&entry->base);
    draft->message->is_deleted |= entry->is_deleted; /* since it was read */
    drafts->lacks_memory |= draft->edit == NULL;
    charge(drafts, after > before ? 3 * (after - before) : 0);
}

/* Moves on to the item with this sequence. False: the list has ended before it. */
static bool advance(struct slack_drafts *drafts, uint64_t sequence)
{
    while (drafts->at < drafts->count && drafts->targets[drafts->at] != sequence) {
        drafts->content_bytes += size_of(drafts->items[drafts->at++].edit);
        if (drafts->content_bytes > CONTENT_BYTES_MAX) {
            cut(drafts, drafts->at);
        }
    }
    return drafts->at < drafts->count;
}

/* They come in the order of the targets. */
static void on_related(struct exchange *exchange)
{
    const struct slack_messages *messages = exchange->owner;
    struct slack_drafts *drafts = messages->drafts;
    if (!has_response(exchange)) {
        return;
    }
    const Raftogram__V1__ReadRelatedResponse *page = exchange->response;
    for (size_t i = 0; i < page->n_messages && advance(drafts, page->messages[i]->target_sequence);
         i++) {
        const Raftogram__V1__StoredMessage *entry = page->messages[i];
        if (entry->sequence > messages->as_of) {
            continue;
        }
        if (entry->kind == RAFTOGRAM__V1__MESSAGE_KIND__EDIT) {
            take_edit(drafts, &drafts->items[drafts->at], entry);
        } else if (entry->kind == RAFTOGRAM__V1__MESSAGE_KIND__REACTION && !entry->is_deleted) {
            take_reaction(drafts, &drafts->items[drafts->at], entry);
        }
    }
    if (page->has_more && ++drafts->call_count >= RELATED_PAGES_MAX && drafts->at > 0) {
        cut(drafts, drafts->at);
    }
    if (!page->has_more || drafts->at == drafts->count) {
        read_threads(exchange);
    } else if (drafts->call_count < FIRST_RELATED_PAGES_MAX) {
        read_related(exchange, page->next_page_token);
    } else {
        client_set_overloaded(&exchange->status, "this message has too many edits");
        exchange_end(exchange);
    }
}

static void read_related(struct exchange *exchange, const char *page_token)
{
    const struct slack_messages *messages = exchange->owner;
    Raftogram__V1__ReadRelatedRequest read = RAFTOGRAM__V1__READ_RELATED_REQUEST__INIT;
    read.channel_id = messages->channel->channel_id;
    read.target_sequences = messages->drafts->targets;
    read.n_target_sequences = messages->drafts->target_count;
    read.page_token = unconst(page_token);
    exchange_call(exchange, DISPATCH_READ_RELATED, &read.base, on_related);
}

/* ---- the beginning ---- */

static struct slack_drafts *create_drafts(struct exchange *exchange, uint32_t ts_offset,
                                          Raftogram__V1__StoredMessage *const *entries,
                                          size_t count)
{
    struct slack_drafts *drafts = calloc(1, sizeof(*drafts) + count * sizeof(drafts->items[0]));
    if (drafts == NULL) {
        return NULL;
    }
    drafts->exchange = exchange;
    drafts->memory = exchange->session->host->memory;
    drafts->channels = json_object();
    for (size_t size = 0; drafts->count < count && size <= CONTENT_BYTES_MAX; drafts->count++) {
        const Raftogram__V1__StoredMessage *entry = entries[drafts->count];
        ProtobufCMessage *copy = client_copy_message(&entry->base);
        if (copy == NULL) {
            break;
        }
        drafts->items[drafts->count].message = (Raftogram__V1__StoredMessage *)copy;
        drafts->items[drafts->count].ts_offset = ts_offset;
        drafts->targets[drafts->target_count++] = entry->sequence;
        size += size_of(entry);
        charge(drafts, ITEM_BYTES + 3 * size_of(entry));
    }
    return drafts;
}

void slack_describe_messages(struct exchange *exchange, struct slack_messages *messages,
                             uint32_t ts_offset, Raftogram__V1__StoredMessage *const *entries,
                             size_t count)
{
    slack_messages_finish(messages);
    exchange->owner = messages;
    messages->drafts = create_drafts(exchange, ts_offset, entries,
                                     count < SLACK_MESSAGES_MAX ? count : SLACK_MESSAGES_MAX);
    if (messages->drafts == NULL || messages->drafts->count == 0) {
        /* A chain never ends inside the function that starts it. */
        lookup_before(exchange, messages->channel->channel_id, 1, 1, end_without_memory);
    } else if (messages->as_of != 0) {
        read_streams(exchange);
    } else {
        begin_roots(exchange);
    }
}

void slack_messages_finish(struct slack_messages *messages)
{
    struct slack_drafts *drafts = messages->drafts;
    if (drafts != NULL) {
        budget_release(drafts->memory, &drafts->claim);
        cut(drafts, 0);
        json_decref(drafts->channels);
        free(drafts);
    }
    json_decref(messages->list);
    messages->drafts = NULL;
    messages->list = NULL;
}
