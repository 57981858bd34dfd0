/* A post to an incoming webhook, from its body to its response. */
#include "services/hooks/hooks.h"
#include "hooks.h"

#include "../connect/connect.h"
#include "base/errors.h"
#include "common/errand.h"
#include "common/exchange.h"
#include "convert.h"
#include "raftogram/v1/hooks.pb-c.h"

#define LATE_NS (2 * NS_PER_S) /* after the deadline of the call: the node's thread may hang */
#define NO_MEMORY "this node has no memory left for the post: try again later"

struct hook_work {
    struct client_call call; /* first */
    struct http1_responder responder;
    struct session *session;
    enum hook_source source;
    const char *refusal; /* of the body; reported only if the hook exists */
    bool is_unread;      /* the body was ignored, because the hook was unknown or paused */
    bool is_large;
    bool has_no_memory;
    /* A small unread post waits here, in case this node lags and its hook works after all. */
    ProtobufCMessage *kept_message;
    struct buf kept_body;
    struct answer answer;
};

bool hooks_has_path(const char *path)
{
    return strncmp(path, HOOKS_PATH, strlen(HOOKS_PATH)) == 0;
}

/* Returns the secret, and what its suffix says of the sender. */
static struct bytes read_path(const char *path, enum hook_source *source)
{
    const char *secret = path + strlen(HOOKS_PATH);
    const size_t size = strcspn(secret, "/");
    *source = strcmp(secret + size, "/github") == 0   ? HOOK_SOURCE_GITHUB
              : strcmp(secret + size, "/gitlab") == 0 ? HOOK_SOURCE_GITLAB
                                                      : HOOK_SOURCE_ANY;
    return (struct bytes){secret, *source != HOOK_SOURCE_ANY ? size : strlen(secret)};
}

/* ---- responses ---- */

/* Senders retry after 429 and 503, and give up at any other 4xx. */
static void refuse(const struct dispatch_status *status, struct answer *answer)
{
    connect_answer_status(status, answer);
    answer->status = connect_route_status(status);
    if (client_has_reason(status, "CHANNEL_ARCHIVED")) {
        answer->status = 410; /* as in Slack */
    } else if (answer->status == 401) {
        answer->status = 403; /* the credential is the creator's, so the hook is paused */
    } else if (answer->status == 429 || answer->status == 503) {
        buf_printf(&answer->fields, "retry-after: %u\r\n",
                   status->retry_after_s > 0 ? status->retry_after_s : 1);
    }
}

static void refuse_overloaded(const char *message, struct answer *answer)
{
    struct dispatch_status status;
    client_set_overloaded(&status, message);
    refuse(&status, answer);
    answer->status = 503;
}

static size_t encode_answer(struct client_call *call)
{
    struct hook_work *work = CONTAINER_OF(call, struct hook_work, call);
    struct dispatch_status *status = &call->dispatch.status;
    if (work->has_no_memory) {
        refuse_overloaded(NO_MEMORY, &work->answer);
        return work->answer.body.capacity;
    }
    if (status->code == DISPATCH_INVALID_ARGUMENT && work->is_unread) {
        refuse_overloaded("this node has only just learned of the hook: try again", &work->answer);
        return work->answer.body.capacity;
    }
    if (status->code == DISPATCH_INVALID_ARGUMENT && work->refusal != NULL) {
        dispatch_status_set(status, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD", "%s",
                            work->refusal);
    }
    if (status->code != DISPATCH_OK) {
        refuse(status, &work->answer);
        return work->answer.body.capacity;
    }
    /* Slack's clients compare the body with this. */
    work->answer = (struct answer){
        .status = 200, .content_type = "text/plain; charset=utf-8", .shared = bytes_of_text("ok")};
    return 0;
}

static bool submit_kept(struct hook_work *unread);

static void send_answer(struct client_call *call)
{
    struct hook_work *work = CONTAINER_OF(call, struct hook_work, call);
    bool is_hook_working = call->dispatch.status.code == DISPATCH_INVALID_ARGUMENT;
    if (work->session->http.responder == &work->responder &&
        !(is_hook_working && work->kept_message != NULL && submit_kept(work))) {
        session_answer(work->session, &work->answer);
    }
    protobuf_c_message_free_unpacked(work->kept_message, NULL);
    buf_finish(&work->kept_body);
    answer_finish(&work->answer);
}

/* The work ends when dispatch is done with it. */
static void answer_late(struct http1_responder *responder)
{
    struct answer answer = {0};
    struct dispatch_status status;
    dispatch_status_set(&status, DISPATCH_DEADLINE_EXCEEDED, NULL,
                        "the deadline passed; whether the post was stored is unknown");
    refuse(&status, &answer);
    session_answer(CONTAINER_OF(responder, struct hook_work, responder)->session, &answer);
}

/* ---- bodies ---- */

static enum dispatch_hook_state check_hook(const struct request *request, uint32_t *owner,
                                           struct dispatch_status *status)
{
    enum hook_source source;
    return dispatch_check_hook(request->session->frontend->dispatch,
                               read_path(request->path, &source), owner, status);
}

/* A sender without the secret of a working hook gets no more memory than one who logs in. A few are
 * exempt, because a follower may not have learned of a new hook yet. */
size_t hooks_accept_body(const struct request *request)
{
    struct session *session = request->session;
    const struct http_head *head = request->head;
    uint32_t owner;
    if (request->is_over) {
        return 0;
    }
    if ((!head->is_chunked && head->body_size <= DISPATCH_OPEN_BYTES_MAX) ||
        check_hook(request, &owner, NULL) != DISPATCH_HOOK_REFUSED) {
        return HOOK_BODY_BYTES_MAX;
    }
    session->has_unknown_hook = true;
    bool has_room =
        atomic_fetch_add(&session->frontend->unknown_hook_bodies, 1) < HOOK_UNKNOWN_BODIES_MAX;
    if (!has_room) {
        hooks_end_request(session);
    }
    return has_room ? HOOK_BODY_BYTES_MAX : 0;
}

void hooks_end_request(struct session *session)
{
    if (session->has_unknown_hook) {
        session->has_unknown_hook = false;
        atomic_fetch_sub(&session->frontend->unknown_hook_bodies, 1);
    }
}

/* ---- requests ---- */

static struct bytes find_idempotency_key(const struct http_head *head)
{
    static const char *const names[] = {"idempotency-key", "webhook-id", "x-github-delivery"};
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        struct bytes fields = head->fields;
        struct bytes value;
        if (http_head_next_value(&fields, names[i], &value) && value.size > 0) {
            return value;
        }
    }
    return (struct bytes){0};
}

/* An empty text leaves the field's default. */
static bool set_field(char **field, struct bytes text)
{
    if (text.size > 0) {
        *field = strndup(text.data, text.size);
    }
    return *field != NULL;
}

static int convert_body(struct http_frontend *frontend, struct bytes body, enum hook_source source,
                        struct hook_post *out)
{
    size_t bytes = client_tree_bytes(&frontend->host, body.size);
    if (!budget_take(frontend->host.memory, bytes)) {
        return ERR_NOMEM;
    }
    atomic_fetch_add(&frontend->hook_bodies_parsed_total, 1);
    int rc = hook_convert(body, source, frontend->options.max_payload_bytes, out);
    budget_give(frontend->host.memory, bytes);
    /* PostToHook checks the secret of this cluster's own message, and stores nothing. */
    if (out->is_ignored) {
        dispatch_get_cluster_id(frontend->dispatch, out->cluster_id);
    }
    return rc;
}

/* A post that is refused is submitted without a text, so that an unknown path is 404 first. */
static bool parse_body(struct client_call *call, struct bytes body)
{
    struct hook_work *work = CONTAINER_OF(call, struct hook_work, call);
    struct http_frontend *frontend = work->session->frontend;
    Raftogram__V1__PostToHookRequest *message = (void *)call->dispatch.request;
    if (work->is_large && !work->is_unread) { /* it has waited for its turn */
        uint32_t owner;
        enum dispatch_hook_state state = dispatch_check_hook(
            frontend->dispatch, bytes_of_text(message->secret), &owner, &call->dispatch.status);
        if (state == DISPATCH_HOOK_RATE_LIMITED) {
            return false;
        }
        work->is_unread = state == DISPATCH_HOOK_REFUSED;
    }
    if (work->is_unread) {
        return true;
    }
    struct hook_post post = {0};
    work->has_no_memory = convert_body(frontend, body, work->source, &post) != 0 ||
                          !set_field(&message->content, buf_bytes(&post.text)) ||
                          !set_field(&message->cluster_id, bytes_of_text(post.cluster_id));
    message->may_mention = post.may_mention_everyone ? RAFTOGRAM__V1__HOOK_MENTIONS__ANYBODY
                           : post.is_quoted          ? RAFTOGRAM__V1__HOOK_MENTIONS__NOBODY
                                                     : RAFTOGRAM__V1__HOOK_MENTIONS__ONLY_PEOPLE;
    work->refusal = post.refusal;
    buf_finish(&post.text);
    return !work->has_no_memory;
}

static struct pool works = POOL(struct hook_work);
static const struct client_call_kind call_kind = {
    .pool = &works, .encode = encode_answer, .finish = send_answer, .parse = parse_body};

/* Returns NULL without memory. */
static ProtobufCMessage *make_message(const struct request *request)
{
    Raftogram__V1__PostToHookRequest *message = client_new_request(DISPATCH_POST_TO_HOOK);
    enum hook_source source;
    if (set_field(&message->secret, read_path(request->path, &source)) &&
        set_field(&message->idempotency_key, find_idempotency_key(request->head))) {
        return &message->base;
    }
    protobuf_c_message_free_unpacked(&message->base, NULL);
    return NULL;
}

/* Takes ownership of `message`, and of the session's response. NULL: too many calls. */
static struct hook_work *begin_work(struct session *session, ProtobufCMessage *message,
                                    uint64_t deadline_ns, struct bytes traceparent)
{
    struct client_call *call = client_call_create(
        &session->client, &call_kind, dispatch_method(DISPATCH_POST_TO_HOOK), message, false);
    if (call == NULL) {
        return NULL;
    }
    struct hook_work *work = CONTAINER_OF(call, struct hook_work, call);
    work->session = session;
    work->responder.late = answer_late;
    call->dispatch.deadline_ns = deadline_ns;
    dispatch_call_set_trace(&call->dispatch, traceparent);
    http1_defer(&session->http, &work->responder, deadline_ns + LATE_NS);
    return work;
}

/* Without memory nothing is kept, and a sender whose hook works is told to try again. */
static void keep_post(struct hook_work *work, const struct request *request, struct buf *body)
{
    if (client_call_take(&work->call, body->capacity)) {
        work->kept_message = make_message(request);
        work->kept_body = *body;
        *body = (struct buf){0};
    }
}

/* False: too many calls. */
static bool submit_kept(struct hook_work *unread)
{
    const struct dispatch_call *first = &unread->call.dispatch;
    struct hook_work *work = begin_work(unread->session, unread->kept_message, first->deadline_ns,
                                        bytes_of_text(first->trace));
    unread->kept_message = NULL;
    if (work != NULL) {
        work->source = unread->source;
        client_call_parse(&work->call, (struct client_body){.content = unread->kept_body});
        unread->kept_body = (struct buf){0};
    }
    return work != NULL;
}

static bool submit(const struct request *request, struct answer *answer)
{
    struct session *session = request->session;
    const struct http_filter *filter = &session->http.filter;
    struct dispatch_status status;
    struct client_body body = {
        .owner = dispatch_owner_of(&(struct dispatch_caller){.address = session->client.address})};
    enum dispatch_hook_state state = check_hook(request, &body.owner, &status);
    hooks_end_request(session);
    if (state == DISPATCH_HOOK_RATE_LIMITED) {
        refuse(&status, answer);
        return false;
    }
    ProtobufCMessage *message = make_message(request);
    if (message == NULL) {
        refuse_overloaded(NO_MEMORY, answer);
        return false;
    }
    struct hook_work *work =
        begin_work(session, message, session_now_ns(session) + DISPATCH_DEADLINE_MAX_MS * NS_PER_MS,
                   request->head->traceparent);
    if (work == NULL) {
        refuse_overloaded("too many calls are in flight: try again later", answer);
        return false;
    }
    (void)read_path(request->path, &work->source);
    work->is_large = filter->content.size > DISPATCH_OPEN_BYTES_MAX;
    work->is_unread = !filter->is_gathered || state == DISPATCH_HOOK_REFUSED;
    body.content = http1_take_body(&session->http, &body.arriving_bytes);
    if (work->is_unread && filter->is_gathered && !work->is_large) {
        keep_post(work, request, &body.content);
    }
    body.is_large = body.content.size >= ERRAND_MARKUP_BYTES_MIN && !work->is_unread;
    body.owner = ~body.owner; /* whoever has a hook's URL must not hold up its creator */
    client_call_parse(&work->call, body);
    return true;
}

bool hooks_serve(const struct request *request, struct answer *answer)
{
    if (request->head->method != HTTP_METHOD_POST) {
        connect_refuse(405, DISPATCH_UNIMPLEMENTED, "a hook accepts only POST", answer);
        answer->allow = "POST";
        return false;
    }
    if (request->is_over) {
        refuse_overloaded("too many connections: try again later", answer);
        return false;
    }
    return submit(request, answer);
}
