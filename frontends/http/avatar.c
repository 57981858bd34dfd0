/* GET and HEAD of a User.avatar_url, a logo_url or an Emoji.url: a GetAvatar, GetLogo or GetEmoji,
 * with the headers of a file. */
#include "base/percent.h"
#include "connect/connect.h"
#include "files.h"
#include "raftogram/v1/accounts.pb-c.h"
#include "raftogram/v1/messaging.pb-c.h"

#include <stdio.h>

/* Dispatch responds sooner, unless the node's thread hangs. */
#define WAIT_NS (DISPATCH_DEADLINE_MAX_MS * NS_PER_MS + 2 * NS_PER_S)
#define VERSION_BYTES_MAX 32

struct avatar_call {
    struct client_call call; /* first */
    struct http1_responder responder;
    struct session *session;
    char version[VERSION_BYTES_MAX + 1];
    char content_type[16];
    struct answer answer;
};

struct picture {
    ProtobufCBinaryData image;
    const char *content_type;
    const char *url;
    const char *if_replaced;
};

static struct picture picture_of(const ProtobufCMessage *response)
{
    if (response->descriptor == &raftogram__v1__get_logo_response__descriptor) {
        const Raftogram__V1__GetLogoResponse *logo = (const void *)response;
        return (struct picture){logo->image, logo->content_type, logo->logo_url,
                                "the organization has another logo now: see logoUrl"};
    }
    if (response->descriptor == &raftogram__v1__get_emoji_response__descriptor) {
        const Raftogram__V1__GetEmojiResponse *emoji = (const void *)response;
        return (struct picture){emoji->image, emoji->content_type, emoji->url,
                                "this emoji has another image now: see its url"};
    }
    const Raftogram__V1__GetAvatarResponse *avatar = (const void *)response;
    return (struct picture){avatar->image, avatar->content_type, avatar->avatar_url,
                            "this user has another picture now: see avatarUrl"};
}

/* A picture that was replaced or removed is gone, also for those who kept its URL. */
static size_t encode(struct client_call *call)
{
    struct avatar_call *self = CONTAINER_OF(call, struct avatar_call, call);
    struct dispatch_status *status = &call->dispatch.status;
    struct picture picture = {0};
    if (status->code == DISPATCH_OK) {
        picture = picture_of(call->dispatch.response);
        if (strcmp(strrchr(picture.url, '/') + 1, self->version) != 0) {
            dispatch_status_set(status, DISPATCH_NOT_FOUND, "AVATAR_NOT_FOUND", "%s",
                                picture.if_replaced);
        }
    }
    if (status->code != DISPATCH_OK) {
        connect_answer_status(status, &self->answer);
        return self->answer.body.capacity;
    }
    (void)snprintf(self->content_type, sizeof(self->content_type), "%s", picture.content_type);
    self->answer =
        (struct answer){.status = 200, .content_type = self->content_type, .is_file = true};
    buf_append(&self->answer.body, picture.image.data, picture.image.len);
    return self->answer.body.capacity;
}

static void describe(struct avatar_call *self)
{
    struct answer *answer = &self->answer;
    char etag[VERSION_BYTES_MAX + 3];
    (void)snprintf(etag, sizeof(etag), "\"%s\"", self->version);
    answer->status = http_head_evaluate_conditions(&self->session->http.filter.head, etag);
    buf_printf(&answer->fields, "etag: %s\r\n", etag);
    if (answer->status == 200) {
        buf_append_text(&answer->fields, "content-disposition: inline\r\n");
    } else {
        buf_finish(&answer->body);
    }
}

static void finish(struct client_call *call)
{
    struct avatar_call *self = CONTAINER_OF(call, struct avatar_call, call);
    if (self->session->http.responder == &self->responder) {
        if (self->answer.is_file) {
            describe(self);
        }
        session_answer(self->session, &self->answer);
    }
    answer_finish(&self->answer);
}

static void on_late(struct http1_responder *responder)
{
    struct answer answer = {0};
    connect_refuse(504, DISPATCH_DEADLINE_EXCEEDED,
                   "the picture could not be read in time: try another node", &answer);
    session_answer(CONTAINER_OF(responder, struct avatar_call, responder)->session, &answer);
}

/* Returns NULL without memory. */
static ProtobufCMessage *make_request(const char *user_id, size_t size)
{
    char *copy = strndup(user_id, size);
    if (copy == NULL) {
        return NULL;
    }
    Raftogram__V1__GetAvatarRequest *request = client_new_request(DISPATCH_GET_AVATAR);
    request->user_id = copy;
    return &request->base;
}

static bool is_servable(const struct request *request, const char *version, struct answer *answer)
{
    if (request->head->method != HTTP_METHOD_GET && request->head->method != HTTP_METHOD_HEAD) {
        connect_refuse(405, DISPATCH_UNIMPLEMENTED,
                       "set a picture with SetAvatar, SetOrganization or SetEmoji", answer);
        answer->allow = "GET, HEAD";
        return false;
    }
    if (version == NULL || strlen(version) > VERSION_BYTES_MAX) {
        connect_refuse(404, DISPATCH_NOT_FOUND, "this is no avatarUrl, logoUrl or url of an emoji",
                       answer);
        return false;
    }
    return true;
}

/* Takes ownership of `message`, which is NULL without memory. */
static bool submit(const struct request *request, enum dispatch_method_id method,
                   ProtobufCMessage *message, const char *version, struct answer *answer)
{
    static struct pool calls = POOL(struct avatar_call);
    static const struct client_call_kind kind = {
        .pool = &calls, .encode = encode, .finish = finish};
    struct session *session = request->session;
    struct client_call *call =
        message == NULL
            ? NULL
            : client_call_create(&session->client, &kind, dispatch_method(method), message, false);
    if (call == NULL) {
        connect_refuse(503, DISPATCH_UNAVAILABLE, "too many calls are in flight: try again later",
                       answer);
        return false;
    }
    struct avatar_call *self = CONTAINER_OF(call, struct avatar_call, call);
    self->session = session;
    self->responder.late = on_late;
    (void)snprintf(self->version, sizeof(self->version), "%s", version);
    call->dispatch.deadline_ns = session_now_ns(session) + DISPATCH_DEADLINE_MAX_MS * NS_PER_MS;
    dispatch_call_set_trace(&call->dispatch, request->head->traceparent);
    http1_defer(&session->http, &self->responder, session_now_ns(session) + WAIT_NS);
    dispatch_submit(session->frontend->dispatch, &call->dispatch);
    return true;
}

bool avatar_serve(const struct request *request, const char *rest, struct answer *answer)
{
    const char *slash = strchr(rest, '/');
    const char *version = slash != NULL ? slash + 1 : NULL;
    return is_servable(request, version, answer) &&
           submit(request, DISPATCH_GET_AVATAR, make_request(rest, (size_t)(slash - rest)), version,
                  answer);
}

/* Returns NULL without memory. */
static ProtobufCMessage *make_emoji_request(const char *name, size_t size)
{
    char *copy = strndup(name, size);
    if (copy == NULL) {
        return NULL;
    }
    size_t used = 0;
    for (size_t at = 0; at < size; at++) {
        const int escaped = percent_escape_at((struct bytes){name, size}, at);
        const bool is_decoded = escaped > 0;
        copy[used++] = (char)(is_decoded ? escaped : name[at]);
        at += is_decoded ? PERCENT_ESCAPE_BYTES - 1 : 0;
    }
    copy[used] = '\0';
    Raftogram__V1__GetEmojiRequest *request = client_new_request(DISPATCH_GET_EMOJI);
    request->name = copy;
    return &request->base;
}

bool emoji_serve(const struct request *request, const char *rest, struct answer *answer)
{
    const char *slash = strchr(rest, '/');
    const char *version = slash != NULL ? slash + 1 : NULL;
    return is_servable(request, version, answer) &&
           submit(request, DISPATCH_GET_EMOJI, make_emoji_request(rest, (size_t)(slash - rest)),
                  version, answer);
}

bool logo_serve(const struct request *request, const char *version, struct answer *answer)
{
    return is_servable(request, version, answer) &&
           submit(request, DISPATCH_GET_LOGO, client_new_request(DISPATCH_GET_LOGO), version,
                  answer);
}
