/* SearchMessages. After the read barrier each search gets a thread, because it may wait for the
 * index, and must not hold up the readers. */
#include "base/base64.h"
#include "base/errors.h"
#include "base/unconst.h"
#include "dispatch/handler.h"
#include "dispatch/subscriptions/extras_rows.h"
#include "search/search.h"
#include "services/search/search.h"
#include "services/search/workers.h"

#include <string.h>

/* At a time. The places beyond the shared ones go only to a client's first few searches. */
#define SEARCHES_MAX 256
#define SHARED_SEARCHES_MAX (2 * CLIENT_SEARCHES_MAX)
#define RESERVED_CLIENT_SEARCHES 2
#define SEARCH_WAIT_NS (2 * NS_PER_S) /* for the index */
#define SEARCH_NS_MAX (10 * NS_PER_S)
#define TOKEN_VERSION 1
#define TOKEN_BYTES 25

/* ---- page tokens ---- */

static char *encode_token(struct arena *arena, const struct search_place *place)
{
    SCOPED(buf) text = {};
    uint8_t token[TOKEN_BYTES] = {TOKEN_VERSION};
    store_u64(token + 1, (uint64_t)place->timestamp_ms);
    store_u64(token + 9, place->channel_number);
    store_u64(token + 17, place->sequence);
    base64_append(&text, (struct bytes){token, sizeof(token)}, BASE64_URL);
    arena->has_failed |= buf_failed(&text);
    return arena_text(arena, buf_bytes(&text));
}

static bool decode_token(const char *text, struct search_place *out)
{
    uint8_t token[TOKEN_BYTES];
    const struct bytes encoded = bytes_of_text(text);
    if (base64_decoded_size(encoded) != sizeof(token) ||
        !base64_decode(encoded, BASE64_URL, token) || token[0] != TOKEN_VERSION) {
        return false;
    }
    *out = (struct search_place){(int64_t)load_u64(token + 1), load_u64(token + 9),
                                 load_u64(token + 17)};
    return true;
}

/* ---- the request ---- */

static bool is_filtered(const Raftogram__V1__SearchMessagesRequest *request)
{
    return request->has_link || request->file_type[0] != '\0';
}

static const char *find_invalid_field(const Raftogram__V1__SearchMessagesRequest *request)
{
    struct search_place place;
    if (request->query[0] == '\0' && request->author_id[0] == '\0' && !request->has_file &&
        !is_filtered(request) && !request->in_thread && request->with_user_id[0] == '\0') {
        return "query is required, unless author_id, has_file, has_link, file_type, in_thread or "
               "with_user_id is given";
    }
    if (strlen(request->file_type) > SEARCH_FILE_TYPE_BYTES_MAX) {
        return "file_type is too long: at most 32 bytes are allowed";
    }
    if (strlen(request->excluded) > SEARCH_QUERY_BYTES_MAX) {
        return "excluded is too long: at most 1024 bytes are allowed";
    }
    if (strlen(request->query) > SEARCH_QUERY_BYTES_MAX) {
        return "query is too long: at most 1024 bytes are allowed";
    }
    if (strlen(request->author_id) > COMMAND_ID_BYTES_MAX) {
        return "author_id is too long: at most 256 bytes are allowed";
    }
    if (strlen(request->with_user_id) > COMMAND_ID_BYTES_MAX) {
        return "with_user_id is too long: at most 256 bytes are allowed";
    }
    if (request->page_token[0] != '\0' && !decode_token(request->page_token, &place)) {
        return "page_token is not the next_page_token of a search";
    }
    return request->channel_id[0] != '\0' ? dispatch_channel_id_fault(request->channel_id) : NULL;
}

static bool search_prepare(struct work *work)
{
    const char *problem = find_invalid_field((const void *)work->call->request);
    if (problem != NULL) {
        return work_refuse_field(work, "INVALID_FIELD", problem);
    }
    work->request.kind = NODE_REQUEST_READ;
    work->is_local = work->dispatch->options.search == NULL;
    return true;
}

static void search_applied(struct work *work)
{
    if (!work->is_local) {
        work_finish_with_outcome(work);
        return;
    }
    work_fail(work, DISPATCH_FAILED_PRECONDITION, "SEARCH_DISABLED",
              "search is off on this node: set search.enabled");
}

/* ---- the response ---- */

struct hit_rows {
    struct message_page *originals;
    struct stored_messages *messages;
    struct message_page *latest; /* the edit of each, if it has one: for its mentions */
    struct stored_messages *latest_messages;
};

static void hit_rows_finish(struct hit_rows *rows)
{
    stored_messages_destroy(rows->messages);
    page_unref(rows->originals);
    stored_messages_destroy(rows->latest_messages);
    page_unref(rows->latest);
}

/* Returns false without memory. */
static bool load_rows(const struct search_result *result, struct hit_rows *out)
{
    out->originals = page_create(result->count);
    out->latest = page_create(result->count);
    if (out->originals == NULL || out->latest == NULL) {
        return false;
    }
    for (size_t i = 0; i < result->count; i++) {
        const struct content *content = &result->hits[i].content;
        out->originals->messages[out->originals->count++] = message_ref(content->original);
        out->latest->messages[out->latest->count++] =
            message_ref(content->edit != NULL ? content->edit : content->original);
    }
    out->messages = stored_messages_create(out->originals);
    out->latest_messages = stored_messages_create(out->latest);
    return out->messages != NULL && out->latest_messages != NULL;
}

/* A string of protobuf-c ends at a NUL, so those in a text become spaces. */
static char *copy_text(struct arena *arena, struct bytes text)
{
    const struct bytes copy = arena_copy(arena, text);
    char *out = unconst(copy.data);
    for (size_t i = 0; i < copy.size; i++) {
        out[i] = out[i] != '\0' ? out[i] : ' ';
    }
    return out;
}

static void fill_hit(struct arena *arena, const struct search_hit *hit,
                     const Raftogram__V1__StoredMessage *latest, Raftogram__V1__SearchHit *out)
{
    if (hit->content.edit != NULL) {
        out->message->payload.len = 0;
        extras_rows_take_edit(out->message, latest);
    }
    extras_rows_omit_images(out->message);
    out->channel_id = copy_text(arena, conversation_plain_id(bytes_of_text(hit->channel_id)));
    out->text = copy_text(arena, content_text(&hit->content));
    const struct bytes editor_id = content_editor_id(&hit->content);
    if (editor_id.size > 0) {
        out->editor_case = RAFTOGRAM__V1__SEARCH_HIT__EDITOR_EDITOR_ID;
        out->editor_id = copy_text(arena, editor_id);
    }
}

static void respond(struct work *work, const struct search_result *result)
{
    const Raftogram__V1__SearchMessagesRequest *request = (const void *)work->call->request;
    Raftogram__V1__SearchMessagesResponse response = RAFTOGRAM__V1__SEARCH_MESSAGES_RESPONSE__INIT;
    struct arena *arena = &work->arena;
    SCOPED(hit_rows) rows = {};
    if (!load_rows(result, &rows)) {
        work_finish_with_error(work, ERR_NOMEM);
        return;
    }
    for (size_t i = 0; i < result->count; i++) {
        Raftogram__V1__SearchHit *hit = PROTO_ADD(arena, &response, hits);
        hit->message = rows.messages->list[i];
        fill_hit(arena, &result->hits[i], rows.latest_messages->list[i], hit);
    }
    if (result->has_more) {
        response.next_page_token = encode_token(arena, &result->end);
    }
    response.is_partial = result->is_partial;
    if (result->forms.size > 0) {
        response.forms_case = RAFTOGRAM__V1__SEARCH_MESSAGES_RESPONSE__FORMS_MATCHED_FORMS;
        response.matched_forms = arena_printf(arena, "%.*s", (int)result->forms.size - 2,
                                              (const char *)result->forms.data + 1);
    }
    if (request->with_count) {
        response.total_case = RAFTOGRAM__V1__SEARCH_MESSAGES_RESPONSE__TOTAL_COUNT;
        response.count = (uint32_t)result->total;
    }
    if (is_filtered(request)) {
        response.filter_case = RAFTOGRAM__V1__SEARCH_MESSAGES_RESPONSE__FILTER_IS_FILTERED;
        response.is_filtered = true;
    }
    dispatch_finish_work(work, &response.base);
}

/* ---- the search ---- */

/* What a search's thread owns. */
struct search_job {
    struct work *work;
    struct client *client;
};

struct searcher {
    struct chat *chat;
    struct channel_lister lister;
};

/* Most private channels that a search meets are other people's. A reader's memberships lie side by
 * side in the store, so they rule those out much faster than the channels' own rows. */
static int find_channel(void *context, struct bytes stored_id, struct channel_info *out)
{
    const struct searcher *searcher = context;
    const struct channel_lister *lister = &searcher->lister;
    const int rc =
        conversation_is_marked(stored_id) && !lister->sees_all
            ? chat_find_membership(searcher->chat, lister->reader, conversation_plain_id(stored_id))
            : 0;
    return rc == 0 ? channel_lister_find(searcher->chat, lister, stored_id, out) : rc;
}

static int list_private(void *context, size_t limit, struct buf *out)
{
    const struct searcher *searcher = context;
    const struct channel_lister *lister = &searcher->lister;
    const struct bytes none = bytes_of_text("");
    return chat_list_private(searcher->chat, lister->sees_all ? NULL : lister->reader, none, none,
                             limit, out);
}

/* "pdf" may be written ".pdf". */
static struct bytes file_type_of(const char *text)
{
    return bytes_of_text(text + (text[0] == '.' && text[1] != '\0'));
}

/* A channel that the request names is decided as for ReadHistory. False: the call has been ended.
 */
static bool find_named_channel(struct work *work, const char *channel_id, struct channel_info *out)
{
    struct dispatch_call *call = work->call;
    struct dispatch_method method = *call->method;
    method.is_listing = false;
    if (access_allow(work->dispatch, &call->caller, &method, call->request, (struct bytes){0},
                     &call->status) &&
        channel_access_find_for_call(work->dispatch, &call->caller, &method, channel_id, NULL, out,
                                     &work->is_privileged, &call->status)) {
        return true;
    }
    work->is_denied = true;
    dispatch_finish_work(work, NULL);
    return false;
}

static int find(const struct search_job *job, struct bytes stored_id, struct search_result *out)
{
    struct work *work = job->work;
    const Raftogram__V1__SearchMessagesRequest *request = (const void *)work->call->request;
    const struct dispatch_caller *caller = &work->call->caller;
    struct searcher searcher = {.chat = work->dispatch->chat};
    struct search_place after;
    uint64_t now_ns = clock_monotonic_ns(clock_system());
    uint64_t call_ns = work->call->deadline_ns > now_ns ? work->call->deadline_ns - now_ns : 0;
    const struct search_request search = {
        .query = bytes_of_text(request->query),
        .excluded = bytes_of_text(request->excluded),
        .matches_forms = request->match_forms,
        .has_file = request->has_file,
        .has_link = request->has_link,
        .in_thread = request->in_thread,
        .wants_count = request->with_count,
        .with_user_id = bytes_of_text(request->with_user_id),
        .file_type = file_type_of(request->file_type),
        .channel_id = stored_id,
        .author_id = bytes_of_text(request->author_id),
        .before_ms = request->before_unix_ms,
        .after_ms = request->after_unix_ms,
        .after = decode_token(request->page_token, &after) ? &after : NULL,
        .limit = work_clamp_limit(request->limit),
        /* A short deadline leaves time for a partial response. */
        .wait_until_ns = now_ns + (call_ns / 2 < SEARCH_WAIT_NS ? call_ns / 2 : SEARCH_WAIT_NS),
        .deadline_ns = now_ns + (call_ns < SEARCH_NS_MAX ? call_ns : SEARCH_NS_MAX),
        .is_abandoned = work->call->is_abandoned,
        .client = job->client,
        .find_channel = find_channel,
        .list_private = list_private,
        .context = &searcher,
    };
    /* As a reader: `manage` lists private channels, but does not read them. */
    channel_lister_open(work->dispatch, caller,
                        caller->principal != NULL ? caller->principal->subject : NULL,
                        &searcher.lister);
    work->is_privileged |= searcher.lister.is_privileged && stored_id.size == 0;
    int rc = search_find(work->dispatch->options.search, &search, out);
    channel_lister_close(&searcher.lister);
    return rc;
}

/* A gRPC call is also closed at its deadline. */
static bool is_cancelled(const struct dispatch_call *call)
{
    return call->is_abandoned != NULL && atomic_load(call->is_abandoned) &&
           clock_monotonic_ns(clock_system()) < call->deadline_ns;
}

static void serve(const struct search_job *job)
{
    struct work *work = job->work;
    const Raftogram__V1__SearchMessagesRequest *request = (const void *)work->call->request;
    struct channel_info channel = {0};
    if (request->channel_id[0] != '\0' &&
        !find_named_channel(work, request->channel_id, &channel)) {
        return;
    }
    SCOPED(search_result) result = {};
    int rc = find(job, bytes_of_text(channel.id), &result);
    if (rc == 0) {
        respond(work, &result);
    } else if (rc == ERR_TIMEOUT && is_cancelled(work->call)) {
        work_fail(work, DISPATCH_CANCELLED, NULL, "the client has gone");
    } else if (rc == ERR_TIMEOUT) {
        work_fail(work, DISPATCH_DEADLINE_EXCEEDED, NULL,
                  "the search took too long: add a word, a channel or a time range");
    } else {
        work_finish_with_error(work, rc);
    }
}

static void run_search(void *context)
{
    const struct search_job job = *(struct search_job *)context; /* the copy outlasts the call */
    struct dispatch *dispatch = job.work->dispatch;
    serve(&job);
    clients_leave(dispatch->clients, job.client, CLIENT_SEARCH);
}

static bool start_thread(struct work *work, struct client *client)
{
    struct dispatch *dispatch = work->dispatch;
    struct search_job *job = ARENA_NEW(&work->arena, *job);
    *job = (struct search_job){work, client};
    const bool has_few =
        clients_count(dispatch->clients, client, CLIENT_SEARCH) <= RESERVED_CLIENT_SEARCHES;
    return search_workers_run(dispatch_state_of(dispatch, &search_service),
                              has_few ? SEARCHES_MAX : SHARED_SEARCHES_MAX, run_search, job) == 0;
}

static void search_read(struct work *work)
{
    struct clients *clients = work->dispatch->clients;
    struct dispatch_call *call = work->call;
    struct client *client = NULL;
    if (!clients_enter(clients, &call->caller, CLIENT_SEARCH, &client, &call->status)) {
        dispatch_finish_work(work, NULL);
    } else if (!start_thread(work, client)) {
        clients_leave(clients, client, CLIENT_SEARCH);
        work_fail(work, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED",
                  "too many searches are running: try again later");
    }
}

/* Starting a thread would hold up the node's, so that is left to a reader. */
static bool search_hand_off(struct work *work)
{
    if (!search_workers_have_idle(dispatch_state_of(work->dispatch, &search_service))) {
        return false;
    }
    search_read(work);
    return true;
}

const struct method_row search_methods[] = {
    METHOD(SEARCH_MESSAGES, "SearchMessages", AUTH_READ,
           METHOD_LISTS | METHOD_NAMES_OTHERS | METHOD_CANCELLABLE | METHOD_FOR_END_USERS,
           search_prepare, search_applied, search_read, .hand_off = search_hand_off,
           .action = CHANNEL_READ),
    {0},
};
