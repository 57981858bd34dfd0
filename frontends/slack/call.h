/* One call of a Slack method. Its steps run one after the other on the session's loop, with at most
 * one call to dispatch pending. Each step ends by starting the next one or by ending the call:
 *
 *   static void on_pinned(struct slack_call *call) { slack_ok(call); }
 *   static void pin(struct slack_call *call) { ...; slack_request(call, ID, &r.base, on_pinned); }
 *   const struct slack_method slack_pins_methods[] = {{.name = "pins.add", .start = pin}, {0}};
 *
 * Nothing here checks a permission: dispatch does. */
#ifndef RAFTOGRAM_SLACK_CALL_H
#define RAFTOGRAM_SLACK_CALL_H

#include "base/memory.h"
#include "common/errand.h"
#include "common/lookups.h"
#include "slack/slack.h"
#include "json/json.h"

#define SLACK_PAGES_MAX 1000 /* of dispatch's lists, for one call */

struct slack_call;

typedef void slack_step(struct slack_call *call);

/* One of our reasons, and Slack's name for it. A list ends with a zeroed row. */
struct slack_error {
    const char *reason;
    const char *name;
};

struct slack_method {
    const char *name;
    slack_step *start;
    const char *required[4];          /* arguments; without one, the error is invalid_arguments */
    const struct slack_error *errors; /* take precedence over those of errors.c; may be NULL */
    bool is_open;                     /* it needs no token */
};

/* Each file methods/NAME.c defines `const struct slack_method slack_NAME_methods[]`, which ends
 * with a zeroed row. The build lists them here, and ends the list with NULL. */
extern const struct slack_method *const slack_method_tables[];

struct slack_call {
    struct slack_service *service;
    struct client_session *session;    /* its principal is the caller */
    const struct slack_method *method; /* NULL outside /slack/api/ */
    struct http1 *http;                /* NULL without a request; stale once is_abandoned is set */
    const char *base_url;              /* "http(s)://HOST/"; "" after slack_open() */
    void *owner;                       /* for whoever has opened the call */
    json_t *arguments;                 /* an object; see slack_set_arguments() */
    json_t *result;                    /* the response's members, apart from `ok` */
    const char *error;                 /* Slack's name, once the call has failed */
    bool is_abandoned;                 /* nobody waits for the response */
    bool lacks_memory;                 /* something is missing from the result */
    bool is_large;                     /* work on its arguments would hold the loop up */

    struct exchange exchange;
    slack_step *next;
    bool may_fail; /* see slack_finally() */

    /* Private to call.c. */
    slack_step *ended;
    slack_step *work;
    struct errand errand;
    struct slack_state *states;
    json_t *held;
    unsigned page_count;
    size_t charged_bytes;
    struct budget_claim claim;
};

/* ---- beginning: call.c, slack.c ---- */

/* Opens a call that has no HTTP request, for a session that has logged in. `ended` runs once, just
 * before the call is freed. It may read `error`, `result` and the exchange's status. Returns NULL
 * without memory. */
[[nodiscard]] struct slack_call *slack_open(struct slack_service *service,
                                            struct client_session *session, slack_step *ended);
/* Opens a call that responds to the present request of `http`, and takes its body. It does not log
 * anybody in. Returns NULL without memory. */
[[nodiscard]] struct slack_call *slack_open_http(struct slack_service *service,
                                                 struct client_session *session, struct http1 *http,
                                                 const char *base_url, slack_responder *respond);
/* For such a call: parses the query and the body into `arguments`. */
void slack_read_arguments(struct slack_call *call, slack_step *next);

/* ---- arguments: arguments.c ---- */

/* Takes ownership of an object. Its numbers and booleans become strings, as in a form. The members
 * that hold JSON in a form (request.h) are parsed. False: the call has failed, and is freed. */
[[nodiscard]] bool slack_set_arguments(struct slack_call *call, json_t *arguments);
/* True if the argument is there, even if it is empty. */
bool slack_has(const struct slack_call *call, const char *name);
/* Returns "" if it is absent, a list or an object. Valid until the call ends. */
const char *slack_text(const struct slack_call *call, const char *name);
bool slack_flag(const struct slack_call *call, const char *name, bool absent);
/* Returns `absent` also for 0 and for what is no number, and at most `max`. */
uint64_t slack_number(const struct slack_call *call, const char *name, uint64_t absent,
                      uint64_t max);
/* Returns the value, or NULL. JSON that a form's field did not hold properly is still a string. */
json_t *slack_json(const struct slack_call *call, const char *name);
/* Returns the strings of a comma-separated text or of a list, as an array that the call owns. */
json_t *slack_list(struct slack_call *call, const char *name);
/* Returns the position that slack_put_cursor() has put into `cursor`; "" if there is none. NULL: it
 * is malformed, so fail with invalid_cursor. */
[[nodiscard]] const char *slack_cursor(struct slack_call *call);
/* The caller's id as we have it. */
const char *slack_caller_id(const struct slack_call *call);

/* ---- steps: call.c ---- */

/* Returns the exchange, on which a chain of lookups.h must then be started. `next` follows its
 * success. If the chain fails, so does the call. */
[[nodiscard]] struct exchange *slack_then(struct slack_call *call, slack_step *next);
/* The same, but `next` also follows a failure: exchange.response is NULL, and the status is set. */
[[nodiscard]] struct exchange *slack_finally(struct slack_call *call, slack_step *next);
/* Calls a method as the caller. `next` finds the response in call->exchange.response. If the method
 * fails, so does the call. */
void slack_request(struct slack_call *call, enum dispatch_method_id method,
                   const ProtobufCMessage *message, slack_step *next);
/* The same, but `next` also follows a failure. */
void slack_try(struct slack_call *call, enum dispatch_method_id method,
               const ProtobufCMessage *message, slack_step *next);
/* Runs `work`, on the parser's thread if the call is_large, and then `next`. `work` may only read
 * the arguments and fill a state that exists already. */
void slack_work(struct slack_call *call, slack_step *work, slack_step *next);
/* Runs `next` in the caller's next turn on the loop. The exchange keeps its responses. */
void slack_yield(struct slack_call *call, slack_step *next);
/* Counts a page. False: it is one too many, so the call has failed, and is freed. */
[[nodiscard]] bool slack_count_page(struct slack_call *call);

/* What a file keeps between its steps. Its address is the key, so define it as static. */
struct slack_state_kind {
    size_t size_bytes;
    void (*finish)(void *state); /* when the call ends; may be NULL */
};
#define SLACK_STATE_KIND(type, finish) {SIZE_WITHIN(type, MEMORY_SMALL_BYTES_MAX / 2), (finish)}
/* Returns the call's state of this kind, which begins zeroed. */
[[gnu::returns_nonnull]] void *slack_state(struct slack_call *call,
                                           const struct slack_state_kind *kind);
/* Takes ownership of `value` until the call ends, and returns it. NULL sets lacks_memory. */
json_t *slack_hold(struct slack_call *call, json_t *value);
/* Returns a copy that lasts until the call ends; "" without memory. */
const char *slack_copy(struct slack_call *call, struct bytes text);
/* Takes from the caller's share of the node's memory until the call ends. */
void slack_charge(struct slack_call *call, size_t size_bytes);
/* For a call without effects, before it turns a page into JSON of this size: dispatch has admitted
 * only the page. False: the caller's share has no room, and the call has ended. */
[[nodiscard]] bool slack_has_room(struct slack_call *call, size_t size_bytes);

/* ---- the result: response.c ---- */

/* These take ownership of `value`, and set lacks_memory if anything is NULL. They return `value`,
 * or NULL. */
json_t *slack_put(struct slack_call *call, json_t *object, const char *name, json_t *value);
json_t *slack_append(struct slack_call *call, json_t *list, json_t *value);
void slack_put_text(struct slack_call *call, json_t *object, const char *name, const char *text);
/* Adds to `warning` and response_metadata.warnings, once. */
void slack_warn(struct slack_call *call, const char *warning);
/* Sets response_metadata.next_cursor. `position` is "" on the last page. */
void slack_put_cursor(struct slack_call *call, const char *position);

/* ---- ends: call.c ---- */

/* Each of these ends the call, and frees it. */
void slack_ok(struct slack_call *call); /* with call->result; without memory, with ratelimited */
/* `error` lasts as long as the call. `message`, which may be NULL, goes into
 * response_metadata.messages. */
void slack_fail(struct slack_call *call, const char *error, const char *message);
void slack_fail_status(struct slack_call *call); /* with Slack's name for exchange.status */

/* For the files of the call itself. */
void slack_end(struct slack_call *call);
struct slack_response slack_response_of(struct slack_call *call);
const char *slack_error_name(const struct slack_error *own, const struct dispatch_status *status);

#endif
