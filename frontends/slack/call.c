/* The life of a call, and the chain of its steps. */
#include "slack/call.h"

#include "base/clock.h"
#include "base/memory.h"

#include <stdio.h>
#include <stdlib.h>

#define PATIENCE_NS (DISPATCH_DEADLINE_MAX_MS * NS_PER_MS) /* of each call to dispatch */
#define SMALL_BYTES_MAX (64u << 10)
#define ROOM_PART 8 /* of limits.memory, at most: even the largest page must fit */

struct slack_state {
    struct slack_state *next;
    const struct slack_state_kind *kind;
    alignas(max_align_t) char data[];
};

/* ---- steps ---- */

static void on_exchanged(struct exchange *exchange)
{
    struct slack_call *call = CONTAINER_OF(exchange, struct slack_call, exchange);
    const bool has_failed = exchange->status.code != DISPATCH_OK && !call->may_fail;
    call->may_fail = false;
    budget_attribute(call->session->host->memory, &call->claim, client_owner(call->session),
                     call->charged_bytes);
    if (call->is_abandoned) {
        slack_fail(call, "request_timeout", NULL);
    } else if (has_failed) {
        slack_fail_status(call);
    } else {
        call->next(call);
    }
}

struct exchange *slack_then(struct slack_call *call, slack_step *next)
{
    call->next = next;
    return &call->exchange;
}

struct exchange *slack_finally(struct slack_call *call, slack_step *next)
{
    call->may_fail = true;
    return slack_then(call, next);
}

void slack_request(struct slack_call *call, enum dispatch_method_id method,
                   const ProtobufCMessage *message, slack_step *next)
{
    /* A request may lack a part, and must not be carried out without it. */
    if (call->lacks_memory) {
        slack_ok(call);
        return;
    }
    exchange_call(slack_then(call, next), method, message, NULL);
}

void slack_try(struct slack_call *call, enum dispatch_method_id method,
               const ProtobufCMessage *message, slack_step *next)
{
    call->may_fail = true;
    slack_request(call, method, message, next);
}

static void run_work(struct errand *errand)
{
    struct slack_call *call = CONTAINER_OF(errand, struct slack_call, errand);
    call->work(call);
}

static void on_worked(struct errand *errand)
{
    struct slack_call *call = CONTAINER_OF(errand, struct slack_call, errand);
    if (call->is_abandoned) {
        slack_fail(call, "request_timeout", NULL);
    } else {
        call->next(call);
    }
}

void slack_work(struct slack_call *call, slack_step *work, slack_step *next)
{
    struct client_session *session = call->session;
    if (!call->is_large) {
        work(call);
        next(call);
        return;
    }
    call->work = work;
    call->next = next;
    call->errand = (struct errand){.run = run_work, .done = on_worked};
    budget_attribute(session->host->memory, &call->claim, client_owner(session),
                     call->charged_bytes);
    errand_start(&call->errand, session->host->dispatch, session->loop, client_owner(session));
}

void slack_yield(struct slack_call *call, slack_step *next)
{
    struct client_session *session = call->session;
    call->next = next;
    call->errand = (struct errand){.done = on_worked};
    budget_attribute(session->host->memory, &call->claim, client_owner(session),
                     call->charged_bytes);
    errand_yield(&call->errand, session->loop, client_owner(session));
}

bool slack_count_page(struct slack_call *call)
{
    if (++call->page_count <= SLACK_PAGES_MAX) {
        return true;
    }
    slack_fail(call, "request_timeout", "this call would have to read too much: ask for less");
    return false;
}

/* ---- memory ---- */

void slack_charge(struct slack_call *call, size_t size_bytes)
{
    budget_take_over(call->session->host->memory, size_bytes);
    call->charged_bytes += size_bytes;
}

bool slack_has_room(struct slack_call *call, size_t size_bytes)
{
    struct budget *memory = call->session->host->memory;
    const uint64_t bytes_max = memory->limit_bytes / ROOM_PART;
    const uint64_t bytes = size_bytes < bytes_max ? size_bytes : bytes_max;
    if (bytes <= SMALL_BYTES_MAX) {
        return true;
    }
    if (!budget_take_for(memory, client_owner(call->session), BUDGET_BULK, bytes)) {
        slack_fail(call, "ratelimited", "this node has no memory left for this caller");
        return false;
    }
    budget_give(memory, bytes);
    return true;
}

void *slack_state(struct slack_call *call, const struct slack_state_kind *kind)
{
    for (struct slack_state *state = call->states; state != NULL; state = state->next) {
        if (state->kind == kind) {
            return state->data;
        }
    }
    struct slack_state *state = memory_new(sizeof(*state) + kind->size_bytes);
    slack_charge(call, kind->size_bytes);
    state->kind = kind;
    state->next = call->states;
    call->states = state;
    return state->data;
}

json_t *slack_hold(struct slack_call *call, json_t *value)
{
    if (call->held == NULL) {
        call->held = json_array();
    }
    return slack_append(call, call->held, value);
}

const char *slack_copy(struct slack_call *call, struct bytes text)
{
    const json_t *copy =
        slack_hold(call, json_stringn_nocheck(text.size > 0 ? text.data : "", text.size));
    return copy != NULL ? json_string_value(copy) : "";
}

/* ---- life ---- */

struct slack_call *slack_open(struct slack_service *service, struct client_session *session,
                              slack_step *ended)
{
    if (!budget_take_for(session->host->memory, client_owner(session), BUDGET_CALL,
                         sizeof(struct slack_call))) {
        return NULL;
    }
    struct slack_call *call = NEW(*call);
    call->service = service;
    call->session = session;
    call->ended = ended;
    call->base_url = "";
    call->charged_bytes = sizeof(*call);
    call->result = json_object();
    call->lacks_memory = call->result == NULL;
    call->exchange.patience_ns = PATIENCE_NS;
    exchange_init(&call->exchange, session, &call->is_abandoned, on_exchanged);
    client_session_ref(session);
    return call;
}

void slack_end(struct slack_call *call)
{
    struct client_session *session = call->session;
    call->ended(call);
    while (call->states != NULL) {
        struct slack_state *state = call->states;
        call->states = state->next;
        if (state->kind->finish != NULL) {
            state->kind->finish(state->data);
        }
        free(state);
    }
    exchange_finish(&call->exchange);
    json_decref(call->arguments);
    json_decref(call->result);
    json_decref(call->held);
    budget_attribute(session->host->memory, &call->claim, 0, 0);
    budget_give(session->host->memory, call->charged_bytes);
    free(call);
    client_session_unref(session);
}

void slack_ok(struct slack_call *call)
{
    if (call->lacks_memory) {
        slack_fail(call, "ratelimited", "this node is short of memory");
    } else {
        slack_end(call);
    }
}

void slack_fail(struct slack_call *call, const char *error, const char *message)
{
    struct dispatch_status *status = &call->exchange.status;
    call->error = error;
    if (message != status->message) {
        (void)snprintf(status->message, sizeof(status->message), "%s",
                       message != NULL ? message : "");
    }
    slack_end(call);
}

void slack_fail_status(struct slack_call *call)
{
    const struct dispatch_status *status = &call->exchange.status;
    slack_fail(call, slack_error_name(call->method != NULL ? call->method->errors : NULL, status),
               status->message);
}
