/* UseElement. After a read barrier it checks the values against the stored layout, and proposes an
 * interaction that has all that the app needs, since the message may change before its delivery. */
#include "base/cluster_time.h"
#include "base/errors.h"
#include "chat/apps/extras.h"
#include "raftogram/v1/apps.pb-c.h"
#include "services/apps/apps.h"
#include "services/blocks/blocks.h"
#include "services/blocks/choices.h"
#include "services/blocks/versions.h"

static struct interaction interaction_of(const struct work *work, uint64_t edit_sequence)
{
    const Raftogram__V1__UseElementRequest *request = (const void *)work->call->request;
    return (struct interaction){
        .type = INTERACTION_ELEMENT,
        .channel_id = bytes_of_text(request->channel_id),
        .sequence = request->sequence,
        .edit_sequence = edit_sequence,
        .action_id = bytes_of_text(request->action_id),
        .client_message_id = bytes_of_text(request->client_message_id),
    };
}

/* It may repeat a call in response to which the app has changed the message. Only apply knows that,
 * so it gets a command that succeeds only as a repeat. */
static void refuse_unless_repeated(struct work *work, const struct dispatch_status *status)
{
    const struct interaction probe = interaction_of(work, INTERACTION_NO_VERSION);
    if (probe.client_message_id.size == 0) {
        work->call->status = *status;
        dispatch_finish_work(work, NULL);
        return;
    }
    struct dispatch_status *refusal = work->progress =
        ARENA_NEW(&work->arena, struct dispatch_status);
    *refusal = *status;
    if (interactions_prepare(work, probe)) {
        work_submit(work);
    }
}

static void write_details(const struct element_search *search, json_t *values, struct buf *out)
{
    const struct blocks_element *element = &search->element;
    json_auto_t *details = json_pack("{ss,sI,sO,so,so}", "block_id", element->block_id,
                                     "attachment_id", (json_int_t)element->attachment_id, "values",
                                     values, "action", blocks_action_json(element, values), "state",
                                     blocks_state_json(search->layout, values));
    (void)json_object_del(values, "");
    json_append_value(out, details);
}

static void propose(struct work *work, const struct element_search *search, json_t *values)
{
    struct interaction interaction = interaction_of(work, search->edit_sequence);
    SCOPED(buf) details = {};
    write_details(search, values, &details);
    const json_t *value = blocks_value_of(values, &search->element);
    interaction.value = (struct bytes){json_string_value(value), json_string_length(value)};
    interaction.details = buf_bytes(&details);
    if (buf_failed(&details)) {
        work_finish_with_error(work, ERR_NOMEM);
    } else if (details.size > INTERACTION_DETAILS_BYTES_MAX ||
               interaction.value.size > INTERACTION_VALUE_BYTES_MAX) {
        (void)work_refuse_field(work, "PAYLOAD_TOO_LARGE",
                                "the values of the message's elements are too large");
    } else if (interactions_prepare(work, interaction)) {
        work_submit(work);
    }
}

static void check_element(struct reader_job *job, struct reader *reader)
{
    struct work *work = CONTAINER_OF(job, struct work, job);
    const Raftogram__V1__UseElementRequest *request = (const void *)work->call->request;
    struct channel_info channel;
    if (!work_confirm_caller(work) || !work_find_channel(work, request->channel_id, &channel)) {
        return;
    }
    struct element_search search = {.chat = work->dispatch->chat,
                                    .channel = channel_key_of(&channel),
                                    .sequence = request->sequence,
                                    .block_id = request->block_id,
                                    .action_id = request->action_id,
                                    .now_ms = cluster_time_ms()};
    struct dispatch_status status = {0};
    json_auto_t *values = NULL;
    const int rc = versions_find_element(&search);
    if (rc != 0 && rc != ERR_NOT_FOUND) {
        work_finish_with_error(work, rc);
    } else if (rc != 0 || !blocks_is_dispatched(&search.element)) {
        dispatch_status_set(&status, DISPATCH_NOT_FOUND, "BUTTON_NOT_FOUND",
                            "the message has no such element: its app may have changed it");
        refuse_unless_repeated(work, &status);
    } else if (!choices_read_values(work, search.layout, request->values, &search.element, false,
                                    &values, &status)) {
        refuse_unless_repeated(work, &status);
    } else {
        propose(work, &search, values);
    }
    json_decref(search.layout);
}

static void on_caught_up(struct work *work)
{
    work_post(work, check_element);
}

static void use_element_start(struct work *work)
{
    work->progress = NULL;
    work_catch_up(work, on_caught_up);
}

static bool use_element_prepare(struct work *work)
{
    const Raftogram__V1__UseElementRequest *request = (const void *)work->call->request;
    if (!interactions_check_request(work, request->channel_id, request->client_message_id)) {
        return false;
    }
    if (request->sequence == 0) {
        return work_refuse_field(work, "INVALID_FIELD", "sequence is required");
    }
    if (!extras_is_action_id(bytes_of_text(request->block_id)) ||
        !extras_is_action_id(bytes_of_text(request->action_id))) {
        return work_refuse_field(work, "INVALID_FIELD",
                                 "block_id and action_id must have 1 to 255 characters");
    }
    work->start = use_element_start;
    return true;
}

static void use_element_applied(struct work *work)
{
    const struct dispatch_status *refusal = work->progress;
    if (refusal != NULL && work->request.outcome == NODE_OK &&
        work->request.result.outcome == COMMAND_ELEMENT_NOT_FOUND) {
        work->call->status = *refusal;
        dispatch_finish_work(work, NULL);
    } else {
        interactions_respond(work);
    }
}

const struct method_row blocks_element_methods[] = {
    METHOD(USE_ELEMENT, "UseElement", AUTH_READ,
           METHOD_WRITES | METHOD_ASKS_APP | METHOD_FOR_END_USERS, use_element_prepare,
           use_element_applied, .action = CHANNEL_READ, .request_size = DISPATCH_REQUEST_LARGE,
           .activity = "Using an app"),
    {0},
};
