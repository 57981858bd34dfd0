/* Puts the result of a GetOrganization into the embedded manifest. */
#include "manifest.h"

#include "raftogram/v1/accounts.pb-c.h"
#include "static_files.h"
#include "json/json.h"

#include <string.h>

#define READ_NS NS_PER_S /* then the node responds with what it has applied */
#define WAIT_NS (DISPATCH_DEADLINE_MAX_MS * NS_PER_MS)
#define PRODUCT "\"raftogram\""
#define UNAVAILABLE "the organization's name cannot be read: try again later"

struct manifest_call {
    struct client_call call; /* first */
    struct http1_responder responder;
    struct session *session;
    struct answer answer;
};

static void append_manifest(const char *name, struct buf *out)
{
    const struct static_file *file = static_find(MANIFEST_PATH);
    const unsigned char *at = file->data;
    const unsigned char *end = at + file->size;
    const unsigned char *found;
    while (name[0] != '\0' &&
           (found = memmem(at, (size_t)(end - at), PRODUCT, strlen(PRODUCT))) != NULL) {
        buf_append(out, at, (size_t)(found - at));
        json_append_string(out, bytes_of_text(name));
        at = found + strlen(PRODUCT);
    }
    buf_append(out, at, (size_t)(end - at));
}

/* After an error, the product's name would rename the installed app. */
static size_t encode(struct client_call *call)
{
    struct answer *answer = &CONTAINER_OF(call, struct manifest_call, call)->answer;
    const Raftogram__V1__OrganizationResponse *response = (const void *)call->dispatch.response;
    if (call->dispatch.status.code == DISPATCH_OK) {
        *answer = (struct answer){
            .status = 200, .content_type = static_type(MANIFEST_PATH), .has_etag = true};
        append_manifest(response->name, &answer->body);
        static_etag(buf_bytes(&answer->body), answer->etag);
    } else {
        answer_error(answer, 503, UNAVAILABLE);
    }
    return answer->body.capacity;
}

static void finish(struct client_call *call)
{
    struct manifest_call *self = CONTAINER_OF(call, struct manifest_call, call);
    struct answer *answer = &self->answer;
    if (self->session->http.responder == &self->responder) {
        if (answer->has_etag) {
            answer->status =
                http_head_evaluate_conditions(&self->session->http.filter.head, answer->etag);
            if (answer->status != 200) {
                buf_finish(&answer->body);
            }
        }
        session_answer(self->session, answer);
    }
    answer_finish(answer);
}

static void on_late(struct http1_responder *responder)
{
    struct answer answer = {0};
    answer_error(&answer, 503, UNAVAILABLE);
    session_answer(CONTAINER_OF(responder, struct manifest_call, responder)->session, &answer);
}

bool serve_manifest(const struct request *request, struct answer *answer)
{
    static struct pool calls = POOL(struct manifest_call);
    static const struct client_call_kind kind = {
        .pool = &calls, .encode = encode, .finish = finish};
    struct session *session = request->session;
    struct http_frontend *frontend = session->frontend;
    const char *root = frontend->options.web_root;
    const bool is_embedded =
        (root == NULL || root[0] == '\0') && static_find(MANIFEST_PATH) != NULL;
    if (!is_embedded || !dispatch_has_accounts(frontend->dispatch)) {
        serve_page(frontend, request, answer);
        return false;
    }
    struct client_call *call =
        client_call_create(&session->client, &kind, dispatch_method(DISPATCH_GET_ORGANIZATION),
                           client_new_request(DISPATCH_GET_ORGANIZATION), false);
    if (call == NULL) {
        answer_error(answer, 503, UNAVAILABLE);
        return false;
    }
    struct manifest_call *self = CONTAINER_OF(call, struct manifest_call, call);
    self->session = session;
    self->responder.late = on_late;
    call->dispatch.deadline_ns = session_now_ns(session) + READ_NS;
    http1_defer(&session->http, &self->responder, session_now_ns(session) + WAIT_NS);
    dispatch_submit(frontend->dispatch, &call->dispatch);
    return true;
}
