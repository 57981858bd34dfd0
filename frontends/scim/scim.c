/* From a request to its calls of dispatch, and to its response. At most one write
 * succeeds: that of the whole request, or else that of what it takes away. */
#include "scim/scim.h"

#include "base/ascii.h"
#include "base/clock.h"
#include "base/errors.h"
#include "base/memory.h"
#include "common/errand.h"
#include "common/exchange.h"
#include "raftogram/v1/accounts.pb-c.h"
#include "scim/changes.h"
#include "scim/discovery.h"
#include "scim/query.h"
#include "scim/resources.h"
#include "services/provisioning/provisioning.h"
#include "json/json.h"

#include <stdio.h>
#include <stdlib.h>

#define USER_BODY_BYTES_MAX (256u << 10)
#define GROUP_BODY_BYTES_MAX (4u << 20) /* 10,000 members, each with a name and a URL */
#define PATIENCE_NS (DISPATCH_DEADLINE_MAX_MS * NS_PER_MS) /* of each call */
#define LATE_NS (3 * PATIENCE_NS)
#define RETRY_AFTER_S 5

struct call {
    struct exchange exchange;
    struct http1_responder responder;
    struct errand errand;
    scim_responder *respond;
    bool is_abandoned;
    enum http_method method;
    char label[PROVISIONING_REQUEST_BYTES]; /* the method and the path */
    struct buf base_url;
    const struct scim_type *type;
    char id[SCIM_ID_BYTES_MAX + 1]; /* "": the endpoint itself */
    struct scim_query query;
    struct buf text; /* the body, until it is parsed */
    size_t arriving_bytes;
    size_t charged_bytes;
    json_t *body;
    struct scim_change change;
    ProtobufCMessage *request; /* of the latest call */
    struct scim_error error;
    struct scim_error refusal; /* the response, once what the request takes away is done */
    json_t *revocation;        /* the request for that */
    struct buf skipped;        /* for the report: the members that a success has left out */
    struct scim_response response;
};

/* ---- responses ---- */

static struct scim_response response_of(const struct scim_error *error)
{
    struct scim_response response = {.http_status = error->http_status};
    if (error->http_status == SCIM_TRY_AGAIN) {
        response.retry_after_s = error->retry_after_s > 0 ? error->retry_after_s : RETRY_AFTER_S;
    }
    scim_append_error(&response.body, error);
    return response;
}

/* Anybody can cause these, so the report has nothing of the request. */
static struct scim_response refuse(struct dispatch *dispatch, const struct scim_error *error)
{
    provisioning_report(dispatch, &(struct provisioning_outcome){.request = SCIM_PATH "/",
                                                                 .http_status = error->http_status,
                                                                 .detail = error->detail});
    return response_of(error);
}

struct scim_response scim_refuse(struct dispatch *dispatch, int http_status, const char *detail)
{
    const bool may_pass = http_status == 408 || http_status == 503;
    struct scim_error error;
    (void)scim_fail(&error, may_pass ? SCIM_TRY_AGAIN : http_status, NULL, "%s", detail);
    return refuse(dispatch, &error);
}

struct scim_response scim_refuse_caller(struct dispatch *dispatch,
                                        const struct dispatch_status *status)
{
    struct scim_error error;
    scim_error_of_status(status, false, &error);
    return refuse(dispatch, &error);
}

/* Providers ask for resources that do not exist, so that is no error for an admin. */
static void report(struct call *call, const struct scim_error *error)
{
    const bool is_probe =
        error->http_status == 404 && call->method == HTTP_METHOD_GET && call->type != NULL;
    struct provisioning_outcome outcome = {.request = call->label,
                                           .http_status = error->http_status,
                                           .detail = is_probe ? NULL : error->detail,
                                           .is_authorized = true};
    if (error->http_status == 0) {
        outcome.http_status = call->response.http_status;
        outcome.detail = call->skipped.size > 0 ? buf_text(&call->skipped) : NULL;
    }
    provisioning_report(call->exchange.session->host->dispatch, &outcome);
}

/* Responds with call->error, or else with call->response, and frees the call. */
static void finish(struct call *call)
{
    struct client_session *session = call->exchange.session;
    struct scim_response response = call->response;
    if (buf_failed(&response.body) || buf_failed(&response.location)) {
        (void)scim_fail_for_memory(&call->error);
    }
    if (call->error.http_status != 0 || call->is_abandoned) {
        buf_finish(&response.body);
        buf_finish(&response.location);
    }
    if (!call->is_abandoned) {
        response = call->error.http_status != 0 ? response_of(&call->error) : response;
        response.allow = call->response.allow;
        report(call, &call->error);
        call->respond(session, response);
    }
    exchange_finish(&call->exchange);
    protobuf_c_message_free_unpacked(call->request, NULL);
    json_decref(call->body);
    json_decref(call->revocation);
    buf_finish(&call->skipped);
    json_decref(call->query.filter);
    buf_finish(&call->base_url);
    buf_finish(&call->text);
    net_give_arriving(session->host->port, NET_BODIES, call->arriving_bytes);
    budget_give(session->host->memory, call->charged_bytes);
    free(call);
    client_session_unref(session);
}

static void finish_with_resource(struct call *call, const void *message)
{
    const char *base_url = buf_text(&call->base_url);
    scim_append_resource(&call->response.body, call->type, message, call->query.shown, base_url);
    if (call->method == HTTP_METHOD_POST) {
        call->response.http_status = 201;
        buf_printf(&call->response.location, "%s%s/%s", base_url, call->type->endpoint,
                   scim_id_of(call->type, message));
    }
    finish(call);
}

static void finish_not_found(struct call *call)
{
    (void)scim_fail(&call->error, 404, NULL, "id: there is no such %s", call->type->name);
    finish(call);
}

/* ---- calls ---- */

/* True: the last call has failed, and the request is finished. */
static bool has_failed(struct call *call)
{
    if (call->exchange.response != NULL) {
        return false;
    }
    scim_error_of_status(&call->exchange.status, call->type == &scim_groups, &call->error);
    finish(call);
    return true;
}

/* Takes ownership of `request`. If that is NULL, call->error is set, or memory is lacking. */
static void set_request(struct call *call, enum dispatch_method_id method, json_t *request)
{
    protobuf_c_message_free_unpacked(call->request, NULL);
    call->request = NULL;
    if (call->error.http_status == 0 &&
        (request == NULL ||
         json_decode_value(dispatch_method(method)->input, request, &call->request, NULL) != 0)) {
        (void)scim_fail_for_memory(&call->error);
    }
    json_decref(request);
}

static void submit(struct call *call, enum dispatch_method_id method, exchange_step *next)
{
    if (call->error.http_status != 0 || call->is_abandoned) {
        finish(call);
    } else {
        exchange_call(&call->exchange, method, call->request, next);
    }
}

static void list(struct call *call, exchange_step *next)
{
    set_request(call, call->type->list, scim_request_list(call->type, call->id, &call->query));
    submit(call, call->type->list, next);
}

static void on_listed(struct exchange *exchange)
{
    struct call *call = CONTAINER_OF(exchange, struct call, exchange);
    if (has_failed(call)) {
        return;
    }
    const Raftogram__V1__ListProvisionedUsersResponse *users = exchange->response;
    const Raftogram__V1__ListProvisionedGroupsResponse *groups = exchange->response;
    const bool is_of_users = call->type == &scim_users;
    const size_t count = is_of_users ? users->n_users : groups->n_groups;
    if (call->id[0] != '\0' && count == 0) {
        finish_not_found(call);
        return;
    }
    if (call->id[0] != '\0') {
        finish_with_resource(call, is_of_users ? (void *)users->users[0] : groups->groups[0]);
        return;
    }
    struct buf *out = &call->response.body;
    scim_open_list(out, is_of_users ? users->total_count : groups->total_count, call->query.offset,
                   count);
    for (size_t i = 0; i < count; i++) {
        buf_append_text(out, i > 0 ? "," : "");
        scim_append_resource(out, call->type,
                             is_of_users ? (void *)users->users[i] : groups->groups[i],
                             call->query.shown, buf_text(&call->base_url));
    }
    buf_append_text(out, "]}");
    finish(call);
}

static void on_removed(struct exchange *exchange)
{
    struct call *call = CONTAINER_OF(exchange, struct call, exchange);
    if (!has_failed(call)) {
        call->response.http_status = 204;
        finish(call);
    }
}

/* ---- a refused change still takes access away ---- */

static void on_revoked(struct exchange *exchange)
{
    struct call *call = CONTAINER_OF(exchange, struct call, exchange);
    if (!has_failed(call)) {
        call->error = call->refusal;
        finish(call);
    }
}

/* Turns the list of those who stay into a removal of the others. */
static void on_members_read(struct exchange *exchange)
{
    struct call *call = CONTAINER_OF(exchange, struct call, exchange);
    const Raftogram__V1__ListProvisionedGroupsResponse *response = exchange->response;
    if (has_failed(call)) {
        return;
    }
    if (response->n_groups == 0) {
        finish_not_found(call);
        return;
    }
    set_request(call, call->type->write,
                scim_request_removal(call->revocation, response->groups[0]->member_ids,
                                     response->groups[0]->n_member_ids, call->id));
    submit(call, call->type->write, on_revoked);
}

/* `is_full`: the cluster has no room for additions, but may have some for removals. */
static void refuse_change(struct call *call, bool is_full)
{
    const int http_status = call->error.http_status;
    if ((http_status == 400 || http_status == 409 || is_full) && call->id[0] != '\0' &&
        call->body != NULL) {
        call->revocation = scim_request_revocation(&call->change, call->body);
    }
    if (call->revocation == NULL) {
        finish(call);
        return;
    }
    call->refusal = call->error;
    call->error = (struct scim_error){0};
    if (scim_replaces_members(call->revocation)) {
        call->query.shown = UINT32_MAX;
        list(call, on_members_read);
    } else {
        set_request(call, call->type->write, json_incref(call->revocation));
        submit(call, call->type->write, on_revoked);
    }
}

/* ---- changes ---- */

static void note_skipped(struct call *call, const Raftogram__V1__ProvisionGroupResponse *response)
{
    const size_t count = call->change.skipped_count + response->skipped_member_count;
    if (count == 0) {
        return;
    }
    buf_printf(&call->skipped,
               "members: skipped %zu who are unknown, erased, guests or groups:", count);
    if (call->change.skipped_count > 0) {
        buf_printf(&call->skipped, " %s", call->change.skipped_id);
    }
    for (size_t i = 0; i < response->n_skipped_member_ids; i++) {
        buf_printf(&call->skipped, " %s", response->skipped_member_ids[i]);
    }
}

static void on_written(struct exchange *exchange)
{
    struct call *call = CONTAINER_OF(exchange, struct call, exchange);
    if (exchange->response == NULL) {
        scim_error_of_status(&exchange->status, call->type == &scim_groups, &call->error);
        refuse_change(call, exchange->status.code == DISPATCH_RESOURCE_EXHAUSTED);
        return;
    }
    if (call->type == &scim_users) {
        const Raftogram__V1__ProvisionUserResponse *response = exchange->response;
        finish_with_resource(call, response->user);
        return;
    }
    const Raftogram__V1__ProvisionGroupResponse *response = exchange->response;
    note_skipped(call, response);
    if (!call->change.is_patch && response->skipped_member_count == 0) {
        const Raftogram__V1__ProvisionGroupRequest *request = (const void *)call->request;
        Raftogram__V1__ProvisionedGroup group = *response->group;
        group.member_ids = request->group->member_ids;
        group.n_member_ids = request->group->n_member_ids;
        finish_with_resource(call, &group);
    } else if (!call->change.is_patch || call->query.has_attributes) { /* RFC 7644, 3.5.2 */
        (void)snprintf(call->id, sizeof(call->id), "%s", response->group->group_id);
        list(call, on_listed);
    } else {
        call->response.http_status = 204;
        finish(call);
    }
}

static void prepare_change(struct call *call)
{
    set_request(call, call->type->write,
                scim_request_change(&call->change, call->body, &call->error));
}

static void write_change(struct call *call)
{
    if (call->error.http_status != 0) {
        refuse_change(call, false);
    } else {
        submit(call, call->type->write, on_written);
    }
}

static void on_email_read(struct exchange *exchange)
{
    struct call *call = CONTAINER_OF(exchange, struct call, exchange);
    const Raftogram__V1__ListProvisionedUsersResponse *response = exchange->response;
    if (has_failed(call)) {
        return;
    }
    if (response->n_users > 0) {
        call->change.email = response->users[0]->email;
        call->change.email_type = response->users[0]->email_type;
    }
    prepare_change(call);
    call->change.email = call->change.email_type = NULL; /* the response does not outlast this */
    write_change(call);
}

/* On the parser's thread if the body is large. */
static void parse_body(struct errand *errand)
{
    struct call *call = CONTAINER_OF(errand, struct call, errand);
    call->body = scim_parse_body(buf_bytes(&call->text), &call->error);
    if (call->error.http_status == 0) {
        prepare_change(call);
    }
}

static void on_parsed(struct errand *errand)
{
    struct call *call = CONTAINER_OF(errand, struct call, errand);
    if (call->change.uses_email && call->error.http_status == 0) {
        list(call, on_email_read);
    } else {
        write_change(call);
    }
}

static void change(struct call *call)
{
    struct client_session *session = call->exchange.session;
    call->change = (struct scim_change){
        .type = call->type, .id = call->id, .is_patch = call->method == HTTP_METHOD_PATCH};
    call->errand = (struct errand){.run = parse_body, .done = on_parsed};
    if (call->text.size >= ERRAND_TEXT_BYTES_MIN) {
        errand_start(&call->errand, session->host->dispatch, session->loop, client_owner(session));
    } else {
        parse_body(&call->errand);
        on_parsed(&call->errand);
    }
}

/* ---- routes ---- */

/* Providers append "/Users" to a URL that may end with a slash. */
static struct bytes take_segment(const char **path)
{
    const char *start = *path + strspn(*path, "/");
    const size_t size = strcspn(start, "/");
    *path = start + size;
    return (struct bytes){start, size};
}

static const struct scim_type *type_of(struct bytes endpoint)
{
    return ascii_equal(endpoint, scim_users.endpoint)    ? &scim_users
           : ascii_equal(endpoint, scim_groups.endpoint) ? &scim_groups
                                                         : NULL;
}

size_t scim_body_bytes_max(const char *path)
{
    return type_of(take_segment(&path)) == &scim_groups ? GROUP_BODY_BYTES_MAX
                                                        : USER_BODY_BYTES_MAX;
}

static void refuse_method(struct call *call, const char *allow)
{
    call->response.allow = allow;
    (void)scim_fail(&call->error, 405, NULL, "this path takes %s", allow);
    finish(call);
}

static void serve_resources(struct call *call, struct bytes query)
{
    const struct scim_type *type = call->type;
    const enum http_method method = call->method;
    const bool has_id = call->id[0] != '\0';
    if (method != HTTP_METHOD_DELETE) { /* the next step responds with its error */
        (void)scim_parse_query(type, query, &call->query, &call->error);
    }
    if (method == HTTP_METHOD_GET) {
        list(call, on_listed);
    } else if (has_id && method == HTTP_METHOD_DELETE) {
        set_request(call, type->remove, json_pack("{ss}", type->id_field, call->id));
        submit(call, type->remove, on_removed);
    } else if (has_id ? method == HTTP_METHOD_PUT || method == HTTP_METHOD_PATCH
                      : method == HTTP_METHOD_POST) {
        change(call);
    } else {
        refuse_method(call, has_id ? "GET, PUT, PATCH, DELETE" : "GET, POST");
    }
}

static void route(struct call *call, const char *path, struct bytes query)
{
    const struct bytes endpoint = take_segment(&path);
    const struct bytes id = take_segment(&path);
    const bool has_more = take_segment(&path).size > 0;
    call->type = has_more ? NULL : type_of(endpoint);
    if (ascii_equal(endpoint, "Me") || ascii_equal(endpoint, "Bulk") ||
        ascii_equal(endpoint, ".search") || ascii_equal(id, ".search")) {
        (void)scim_fail(&call->error, 501, NULL, "Me, Bulk and .search are not served");
        finish(call);
    } else if (call->type != NULL && id.size > 0 && !scim_is_id(id)) {
        finish_not_found(call);
    } else if (call->type != NULL) {
        memcpy(call->id, id.data, id.size);
        serve_resources(call, query);
    } else if (has_more || !scim_append_discovery(&call->response.body, endpoint, id,
                                                  buf_text(&call->base_url))) {
        (void)scim_fail(&call->error, 404, NULL,
                        "there is no such path: the endpoints are Users, Groups, "
                        "ServiceProviderConfig, ResourceTypes and Schemas");
        finish(call);
    } else if (call->method != HTTP_METHOD_GET) {
        refuse_method(call, "GET");
    } else {
        finish(call);
    }
}

/* ---- lifetime ---- */

/* Every call has its own next step, so this runs only after the request was abandoned. */
static void on_abandoned(struct exchange *exchange)
{
    finish(CONTAINER_OF(exchange, struct call, exchange));
}

static void on_gone(struct http1_responder *responder)
{
    CONTAINER_OF(responder, struct call, responder)->is_abandoned = true;
}

static void on_late(struct http1_responder *responder)
{
    struct call *call = CONTAINER_OF(responder, struct call, responder);
    struct scim_error error;
    (void)scim_fail(&error, SCIM_TRY_AGAIN, NULL, "the deadline has passed: repeat the request");
    call->is_abandoned = true;
    report(call, &error);
    call->respond(call->exchange.session, response_of(&error));
}

/* An id that has no valid form could be anything, also a secret. */
static void write_label(struct call *call, const char *path)
{
    static const char *const names[HTTP_METHOD_UNSERVED + 1] = {[HTTP_METHOD_GET] = "GET ",
                                                                [HTTP_METHOD_POST] = "POST ",
                                                                [HTTP_METHOD_PUT] = "PUT ",
                                                                [HTTP_METHOD_PATCH] = "PATCH ",
                                                                [HTTP_METHOD_DELETE] = "DELETE "};
    const struct scim_type *type = type_of(take_segment(&path));
    const struct bytes id = take_segment(&path);
    const bool shows_id = type != NULL && scim_is_id(id);
    (void)snprintf(call->label, sizeof(call->label), "%s" SCIM_PATH "/%s%s%.*s",
                   names[call->method] != NULL ? names[call->method] : "",
                   type != NULL ? type->endpoint : "", shows_id ? "/" : "",
                   shows_id ? (int)id.size : 0, (const char *)id.data);
}

int scim_serve(struct client_session *session, struct http1 *http, const char *base_url,
               const char *path, scim_responder *respond)
{
    const struct http_head *head = &http->filter.head;
    const size_t bytes =
        sizeof(struct call) + client_tree_bytes(session->host, http->filter.content.size);
    struct call *call = NEW(struct call);
    buf_printf(&call->base_url, "%s%s/", base_url, &SCIM_PATH[1]);
    if (buf_text(&call->base_url)[0] == '\0' || !budget_take(session->host->memory, bytes)) {
        buf_finish(&call->base_url);
        free(call);
        return ERR_NOMEM;
    }
    call->charged_bytes = bytes;
    call->respond = respond;
    call->method = head->method == HTTP_METHOD_HEAD ? HTTP_METHOD_GET : head->method;
    call->response.http_status = 200;
    call->responder = (struct http1_responder){.late = on_late, .gone = on_gone};
    call->text = http1_take_body(http, &call->arriving_bytes);
    call->exchange.patience_ns = PATIENCE_NS;
    write_label(call, path);
    exchange_init(&call->exchange, session, &call->is_abandoned, on_abandoned);
    client_session_ref(session);
    http1_defer(http, &call->responder, net_now_ns(session->loop) + LATE_NS);
    route(call, path, head->query);
    return 0;
}
