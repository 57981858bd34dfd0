/* The views methods, and the acknowledgement of a submission. Each is one SetView. */
#include "slack/views.h"

#include "base/errors.h"
#include "base/unconst.h"
#include "blocks/blocks.h"
#include "slack/ids.h"
#include "slack/send.h"
#include "slack/tickets.h"

#define OPERATION(name) RAFTOGRAM__V1__SET_VIEW_REQUEST__OPERATION__##name
/* Bolt for Python sends an acknowledgement from another thread, so a later views.update often
 * overtakes it. The update of a submitted modal therefore waits for it, for this long. */
#define ACKNOWLEDGEMENT_WAIT_MS 500

struct setting {
    Raftogram__V1__SetViewRequest request;
    Raftogram__V1__InteractionResponse trigger;
    char request_id[SLACK_MESSAGE_ID_BYTES];
    char user_id[LOOKUP_ID_BYTES_MAX + 1];
    struct buf json;
    const Raftogram__V1__View *submitted; /* the view that an update has waited for */
    const Raftogram__V1__View *result;
    json_t *described;
};

static void finish(void *state)
{
    struct setting *setting = state;
    buf_finish(&setting->json);
    json_decref(setting->described);
}

static const struct slack_state_kind setting_kind = SLACK_STATE_KIND(struct setting, finish);

static struct setting *begin(struct slack_call *call,
                             Raftogram__V1__SetViewRequest__Operation operation)
{
    struct setting *setting = slack_state(call, &setting_kind);
    raftogram__v1__set_view_request__init(&setting->request);
    slack_new_message_id(setting->request_id);
    setting->request.operation = operation;
    setting->request.request_id = setting->request_id;
    setting->request.hash = unconst(slack_text(call, "hash"));
    return setting;
}

/* ---- SetView, from the last step upward ---- */

static void describe(struct slack_call *call)
{
    struct setting *setting = slack_state(call, &setting_kind);
    setting->described = slack_view_json(setting->result, NULL);
}

static void respond(struct slack_call *call)
{
    const struct setting *setting = slack_state(call, &setting_kind);
    (void)slack_put(call, call->result, "view", json_incref(setting->described));
    slack_ok(call);
}

/* A modal that was open when the update came must not fail it by having closed during the wait. */
static void on_set(struct slack_call *call)
{
    struct setting *setting = slack_state(call, &setting_kind);
    const Raftogram__V1__SetViewResponse *response = call->exchange.response;
    const bool has_closed =
        setting->submitted != NULL && client_has_reason(&call->exchange.status, "VIEW_NOT_FOUND");
    if (response == NULL && !has_closed) {
        slack_fail_status(call);
    } else if (call->method == NULL) {
        slack_ok(call);
    } else {
        setting->result = response != NULL ? response->view : setting->submitted;
        call->is_large |= strlen(setting->result->content) >= ERRAND_MARKUP_BYTES_MIN;
        slack_work(call, describe, respond);
    }
}

static void submit(struct slack_call *call)
{
    struct setting *setting = slack_state(call, &setting_kind);
    Raftogram__V1__SetViewRequest *request = &setting->request;
    *(request->operation == OPERATION(REJECT) ? &request->errors : &request->content) =
        unconst(buf_text(&setting->json));
    if (buf_failed(&setting->json)) {
        call->lacks_memory = true;
        slack_ok(call);
    } else {
        slack_charge(call, setting->json.size);
        slack_try(call, DISPATCH_SET_VIEW, &request->base, on_set);
    }
}

/* SetView refuses what is no object, or too deep. */
static void encode(struct slack_call *call)
{
    struct setting *setting = slack_state(call, &setting_kind);
    json_t *given =
        slack_json(call, setting->request.operation == OPERATION(REJECT) ? "errors" : "view");
    const int rc = json_is_object(given) ? blocks_restore_numbers(given) : ERR_INVALID;
    json_append_value(&setting->json, rc == 0 ? given : json_null());
    setting->json.failed |= rc == ERR_NOMEM;
}

static void set_view(struct slack_call *call)
{
    slack_work(call, encode, submit);
}

/* ---- the methods ---- */

static void open_or_push(struct slack_call *call)
{
    struct setting *setting = begin(
        call, strcmp(call->method->name, "views.open") == 0 ? OPERATION(OPEN) : OPERATION(PUSH));
    setting->request.trigger = &setting->trigger;
    setting->request.keeps_submission = true;
    if (slack_read_trigger(slack_text(call, "trigger_id"), &setting->trigger)) {
        set_view(call);
    } else {
        slack_fail(call, "invalid_trigger_id", NULL);
    }
}

static void publish(struct slack_call *call)
{
    struct setting *setting = begin(call, OPERATION(PUBLISH));
    setting->request.user_id = setting->user_id;
    if (slack_read_user(bytes_of_text(slack_text(call, "user_id")), setting->user_id)) {
        set_view(call);
    } else {
        slack_fail(call, "user_not_found", NULL);
    }
}

static void on_found(struct slack_call *call)
{
    const Raftogram__V1__GetViewsResponse *found = exchange_keep(&call->exchange);
    if (found->n_views == 0) {
        slack_fail(call, "not_found", NULL);
        return;
    }
    struct setting *setting = begin(call, OPERATION(UPDATE));
    setting->request.view_id = found->views[0]->view_id;
    if (!found->views[0]->is_submitted) {
        set_view(call);
        return;
    }
    Raftogram__V1__GetViewsRequest wait = RAFTOGRAM__V1__GET_VIEWS_REQUEST__INIT;
    setting->submitted = found->views[0];
    wait.view_id = setting->request.view_id;
    wait.wait_ms = ACKNOWLEDGEMENT_WAIT_MS;
    call->exchange.needs_capacity = true;
    slack_try(call, DISPATCH_GET_VIEWS, &wait.base, set_view);
}

static void update(struct slack_call *call)
{
    Raftogram__V1__GetViewsRequest get = RAFTOGRAM__V1__GET_VIEWS_REQUEST__INIT;
    get.view_id = unconst(slack_text(call, "view_id"));
    get.external_id = unconst(slack_text(call, "external_id"));
    if (get.view_id[0] == '\0' && get.external_id[0] == '\0') {
        slack_fail(call, "invalid_arguments", "view_id or external_id is required");
    } else {
        slack_request(call, DISPATCH_GET_VIEWS, &get.base, on_found);
    }
}

void slack_respond_to_submission(struct slack_call *call, const struct ticket_response *interaction)
{
    static const struct {
        const char *name;
        Raftogram__V1__SetViewRequest__Operation operation;
    } actions[] = {
        {"", OPERATION(CLOSE)},    {"clear", OPERATION(CLEAR)},   {"errors", OPERATION(REJECT)},
        {"push", OPERATION(PUSH)}, {"update", OPERATION(UPDATE)},
    };
    for (size_t i = 0; i < sizeof(actions) / sizeof(actions[0]); i++) {
        if (strcmp(actions[i].name, slack_text(call, "response_action")) != 0) {
            continue;
        }
        struct setting *setting = begin(call, actions[i].operation);
        raftogram__v1__interaction_response__init(&setting->trigger);
        setting->trigger.channel_id =
            unconst(slack_copy(call, bytes_of_text(interaction->direct_channel_id)));
        setting->trigger.sequence = interaction->direct_sequence;
        setting->request.trigger = &setting->trigger;
        set_view(call);
        return;
    }
    slack_fail(call, "invalid_response_action", NULL);
}

static const struct slack_error errors[] = {
    {"EXTERNAL_ID_TAKEN", "duplicate_external_id"},
    {"NO_HOME", "not_enabled"},
    {"PAYLOAD_TOO_LARGE", "view_too_large"},
    {"TOO_MANY_VIEWS", "push_limit_reached"},
    {"TRIGGER_EXPIRED", "expired_trigger_id"},
    {"TRIGGER_INVALID", "invalid_trigger_id"},
    {"TRIGGER_USED", "exchanged_trigger_id"},
    {"VIEW_CHANGED", "hash_conflict"},
    {0},
};

const struct slack_method slack_views_methods[] = {
    {"views.open", open_or_push, .required = {"trigger_id", "view"}, .errors = errors},
    {"views.publish", publish, .required = {"user_id", "view"}, .errors = errors},
    {"views.push", open_or_push, .required = {"trigger_id", "view"}, .errors = errors},
    {"views.update", update, .required = {"view"}, .errors = errors},
    {0},
};
