/* UseView. It checks the values against the view that it reads, and puts both into the command. */
#include "base/errors.h"
#include "services/accounts/accounts.h"
#include "services/apps/apps.h"
#include "services/blocks/blocks.h"
#include "services/guests/guests.h"
#include "services/views/views_internal.h"

static const Raftogram__V1__UseViewRequest *request_of(const struct work *work)
{
    return (const void *)work->call->request;
}

/* `used` may be NULL. */
static void add_interaction(struct view_write *write, enum interaction_type type,
                            const struct blocks_element *used)
{
    const struct view_change *change = &write->change;
    SCOPED(buf) details = {};
    buf_printf(&details, "{\"view_id\":\"%s\"", view_id_of(&write->pair, change->view.id).text);
    if (used != NULL) {
        buf_append_text(&details, ",\"block_id\":");
        json_append_string(&details, bytes_of_text(used->block_id));
    } else if (type == INTERACTION_VIEW_CLOSED) {
        buf_printf(&details, ",\"is_cleared\":%s",
                   change->operation == VIEW_USE_CLEAR ? "true" : "false");
    }
    buf_append_byte(&details, '}');
    char id[PRIVATE_ID_BYTES + 1];
    struct interaction interaction = {
        .type = type,
        .bot_id = change->view.bot_id,
        .action_id = bytes_of_text(used != NULL ? used->action_id : ""),
        .details = buf_bytes(&details),
        .client_message_id = bytes_of_text(request_of(write->work)->client_message_id),
    };
    interactions_complete(write->work, &interaction, id);
    app_event_encode(&interaction, &write->interaction);
    write->interaction.failed |= buf_failed(&details);
    write->change.interaction = buf_bytes(&write->interaction);
}

static void forget_content(struct view_write *write)
{
    write->change.view =
        (struct view){.bot_id = write->change.view.bot_id, .user_id = views_caller_id(write->work)};
}

/* ---- values ---- */

struct answer_channels {
    const json_t *values;
    struct buf *list;
    size_t count;
};

static int add_answer_channel(void *context, const struct blocks_element *element)
{
    struct answer_channels *channels = context;
    const char *id = blocks_response_channel(channels->values, element);
    if (id != NULL) {
        account_list_add(channels->list, bytes_of_text(id));
        channels->count++;
    }
    return channels->count == VIEW_ANSWER_CHANNELS_MAX;
}

static bool add_values(struct view_write *write, const json_t *root,
                       const struct blocks_element *used)
{
    struct view_change *change = &write->change;
    const bool is_submission = change->operation == VIEW_USE_SUBMIT;
    const char *given = change->view.id == change->view_id ? request_of(write->work)->values : "";
    json_auto_t *values = NULL;
    if (!choices_check_values(write->work, root, given, used, is_submission, &values)) {
        return false;
    }
    json_append_value(&write->values, values);
    if (is_submission) {
        (void)blocks_walk(root, add_answer_channel,
                          &(struct answer_channels){values, &write->texts, 0});
    }
    change->view.errors = (struct bytes){0};
    change->view.values = buf_bytes(&write->values);
    change->answer_channel_ids = buf_bytes(&write->texts);
    return write->values.size <= VIEW_VALUES_BYTES_MAX ||
           work_refuse_field(write->work, "PAYLOAD_TOO_LARGE", "the view's values are too large");
}

static bool plan_with_root(struct view_write *write, const json_t *root)
{
    const Raftogram__V1__UseViewRequest *request = request_of(write->work);
    struct blocks_element element;
    if (write->change.operation == VIEW_USE_ELEMENT) {
        if (!blocks_find(root, request->block_id, request->action_id, &element) ||
            !blocks_is_dispatched(&element)) {
            return work_refuse(write->work, COMMAND_ELEMENT_NOT_FOUND);
        }
        add_interaction(write, INTERACTION_VIEW_ELEMENT, &element);
        return add_values(write, root, &element);
    }
    const bool is_submission = write->change.operation == VIEW_USE_SUBMIT;
    if (is_submission && json_object_get(root, "submit") == NULL) {
        return work_refuse_field(write->work, "INVALID_FIELD", "this modal cannot be submitted");
    }
    add_interaction(write, is_submission ? INTERACTION_VIEW_SUBMISSION : INTERACTION_VIEW_CLOSED,
                    NULL);
    return add_values(write, root, NULL);
}

/* ---- the view ---- */

static int load_view(struct view_write *write, uint64_t id)
{
    return views_find(write->work->dispatch->chat, &write->pair, id, &write->record,
                      &write->change.view);
}

/* Of a whole stack, the app is told about the lowest modal that asks for it. */
static int load_closed_view(struct view_write *write)
{
    struct view_change *change = &write->change;
    const struct ledger_entry *modal = ledger_find(&write->ledger, LEDGER_MODAL, change->view_id);
    if ((change->view.flags & VIEW_CLEARS_ON_CLOSE) != 0) {
        change->operation = VIEW_USE_CLEAR;
    }
    uint64_t ids[LEDGER_DEPTH_MAX];
    const size_t depth = modal != NULL && change->operation == VIEW_USE_CLEAR
                             ? ledger_list_stack(&write->ledger, modal->stack, ids)
                             : 0;
    for (size_t i = 0; i < depth; i++) {
        const int rc = load_view(write, ids[i]);
        if (rc != 0 || (change->view.flags & VIEW_NOTIFIES_ON_CLOSE) != 0) {
            return rc;
        }
    }
    return 0;
}

/* The app's response to the first attempt may have changed or closed the view. */
static bool is_repeat(const struct view_write *write)
{
    for (size_t i = 0; write->change.request != 0 && i < write->ledger.count; i++) {
        if (write->ledger.entries[i].request == write->change.request) {
            return true;
        }
    }
    return false;
}

static int check_modal(struct view_write *write)
{
    const struct ledger_entry *modal =
        ledger_find(&write->ledger, LEDGER_MODAL, write->change.view_id);
    return modal != NULL ? views_check_stack(write->work, &write->ledger, modal->stack) : 0;
}

static bool plan(struct view_write *write)
{
    struct work *work = write->work;
    const Raftogram__V1__UseViewRequest *request = request_of(work);
    struct view_change *change = &write->change;
    change->operation = VIEW_USE_ELEMENT + (uint64_t)request->operation;
    work->request.may_repeat = request->client_message_id[0] != '\0';
    change->request =
        work->request.may_repeat ? view_digest_of(bytes_of_text(request->client_message_id)) : 0;
    if (!view_id_read(request->view_id, views_caller_id(work), VIEW_FOR_PERSON, &write->pair,
                      &change->view_id) ||
        (change->view_id == VIEW_HOME_ID && change->operation != VIEW_USE_ELEMENT)) {
        return work_refuse(work, COMMAND_VIEW_NOT_FOUND);
    }
    if (change->view_id == VIEW_HOME_ID) {
        contacts_expect_search(work);
    }
    int rc = views_read_ledger(work->dispatch->chat, &write->pair, &write->ledger);
    if (rc == 0 && is_repeat(write)) {
        /* Apply finds the earlier interaction. */
        change->view = (struct view){.bot_id = bytes_of_text(write->ledger.bot_id),
                                     .user_id = views_caller_id(work)};
        add_interaction(write, INTERACTION_VIEW_ELEMENT, NULL);
        return true;
    }
    const bool is_closing =
        change->operation == VIEW_USE_CLOSE || change->operation == VIEW_USE_CLEAR;
    if (rc == 0) {
        rc = check_modal(write);
    }
    if (rc == 0) {
        rc = load_view(write, change->view_id);
    }
    if (rc == 0 && is_closing) {
        rc = load_closed_view(write);
    }
    if (rc == ERR_NOT_FOUND && is_closing) {
        Raftogram__V1__InteractionResponse none = RAFTOGRAM__V1__INTERACTION_RESPONSE__INIT;
        dispatch_finish_work(work, &none.base);
        return false;
    }
    if (rc != 0) {
        return views_fail(work, rc, COMMAND_VIEW_NOT_FOUND);
    }
    if (change->operation == VIEW_USE_KEEP ||
        (is_closing && (change->view.flags & VIEW_NOTIFIES_ON_CLOSE) == 0)) {
        forget_content(write);
        return true;
    }
    json_auto_t *root = NULL;
    rc = blocks_parse(change->view.content, &root);
    return rc == 0 ? plan_with_root(write, root) : views_fail(work, rc, COMMAND_VIEW_NOT_FOUND);
}

static void start(struct work *work)
{
    views_start_write(work, plan);
}

static bool prepare(struct work *work)
{
    const Raftogram__V1__UseViewRequest *request = request_of(work);
    if (!accounts_check_enabled(work) ||
        !interactions_check_request(work, NULL, request->client_message_id)) {
        return false;
    }
    work->start = start;
    return (unsigned)request->operation <= VIEW_USE_KEEP - VIEW_USE_ELEMENT ||
           work_refuse_field(work, "INVALID_FIELD", "operation is unknown");
}

const struct method_row views_use_methods[] = {
    METHOD(USE_VIEW, "UseView", ANY_CALLER, METHOD_WRITES | METHOD_ASKS_APP, prepare,
           interactions_respond, .request_size = DISPATCH_REQUEST_LARGE,
           .activity = "Using an app"),
    {0},
};
