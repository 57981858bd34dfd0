/* SetView. It finds the person and the view, and apply decides. */
#include "base/errors.h"
#include "base/random.h"
#include "chat/apps/app.h"
#include "services/accounts/accounts.h"
#include "services/views/views_internal.h"

static const Raftogram__V1__SetViewRequest *request_of(const struct work *work)
{
    return (const void *)work->call->request;
}

/* The person expects no modal after the others. */
static bool is_trigger(enum interaction_type type)
{
    return type <= INTERACTION_MESSAGE_SHORTCUT || type == INTERACTION_VIEW_ELEMENT ||
           type == INTERACTION_VIEW_SUBMISSION;
}

static void place_new_modal(struct view_write *write)
{
    struct view_change *change = &write->change;
    uint64_t ids[LEDGER_DEPTH_MAX];
    /* A response leaves the trigger free for another modal. */
    change->view_id = change->view.root_id =
        change->is_response != 0 ? ~change->trigger : change->trigger;
    const size_t depth =
        change->operation == VIEW_PUSH
            ? ledger_list_stack(&write->ledger,
                                ledger_stack_to_push(&write->ledger, change->trigger), ids)
            : 0;
    for (size_t i = 0; i < depth && ids[i] != change->view_id; i++) {
        change->view.root_id = ids[0];
        change->view.previous_id = ids[i];
    }
}

static int find_existing(struct view_write *write)
{
    struct view stored;
    const int rc = views_find(write->work->dispatch->chat, &write->pair, write->change.view_id,
                              &write->record, &stored);
    if (rc == 0) {
        write->change.view = (struct view){.user_id = stored.user_id,
                                           .root_id = stored.root_id,
                                           .previous_id = stored.previous_id,
                                           .external_id = stored.external_id};
    }
    return rc == ERR_NOT_FOUND && write->change.is_response != 0 ? 0 : rc;
}

static bool find_by_trigger(struct view_write *write)
{
    struct work *work = write->work;
    const Raftogram__V1__SetViewRequest *request = request_of(work);
    struct view_change *change = &write->change;
    const struct trigger *trigger = &write->trigger;
    int rc = views_find_trigger(work, request->trigger->channel_id, request->trigger->sequence,
                                VIEW_FOR_APP, &write->trigger);
    if (rc == 0) {
        rc = is_trigger(trigger->type)
                 ? views_read_ledger(work->dispatch->chat, &trigger->pair, &write->ledger)
                 : ERR_NOT_FOUND;
    }
    if (rc != 0) {
        return views_fail(work, rc, COMMAND_TRIGGER_INVALID);
    }
    write->pair = trigger->pair;
    change->trigger = trigger->id;
    change->trigger_ms = (uint64_t)trigger->message->timestamp_ms;
    change->is_response = trigger->type == INTERACTION_VIEW_SUBMISSION &&
                          change->operation != VIEW_OPEN && !request->keeps_submission;
    change->view.user_id = message_author_id(trigger->message);
    if (change->operation <= VIEW_PUSH) {
        place_new_modal(write);
        return true;
    }
    const struct ledger_entry *use = ledger_find(&write->ledger, LEDGER_USE, trigger->id);
    if (use == NULL) {
        return work_refuse(work, COMMAND_VIEW_NOT_FOUND);
    }
    change->view_id = use->view_id;
    rc = find_existing(write);
    return rc == 0 || views_fail(work, rc, COMMAND_VIEW_NOT_FOUND);
}

static bool find_target(struct view_write *write)
{
    struct work *work = write->work;
    const Raftogram__V1__SetViewRequest *request = request_of(work);
    if (write->change.operation == VIEW_PUBLISH) {
        const int rc = chat_find_app(work->dispatch->chat, views_caller_id(work));
        write->change.view.user_id = bytes_of_text(request->user_id);
        if (rc != 0) {
            return views_fail(work, rc, COMMAND_NO_HOME);
        }
        return account_is_id(write->change.view.user_id) ||
               work_refuse(work, COMMAND_USER_NOT_FOUND);
    }
    if (request->trigger != NULL) {
        return find_by_trigger(write);
    }
    const int rc = view_id_read(request->view_id, views_caller_id(work), VIEW_FOR_APP, &write->pair,
                                &write->change.view_id)
                       ? find_existing(write)
                       : ERR_NOT_FOUND;
    return rc == 0 || views_fail(work, rc, COMMAND_VIEW_NOT_FOUND);
}

static bool plan(struct view_write *write)
{
    struct work *work = write->work;
    const Raftogram__V1__SetViewRequest *request = request_of(work);
    struct view_change *change = &write->change;
    struct view *view = &change->view;
    change->operation = request->operation;
    change->expected_hash = view_hash_read(request->hash);
    if (!find_target(write)) {
        return false;
    }
    const struct bytes external_id = view->external_id;
    int rc = 0;
    if (change->operation <= VIEW_PUBLISH) {
        rc = view_read_content(request->content, change->view_id == VIEW_HOME_ID, &write->texts,
                               view, &work->call->status);
    } else if (change->view_id == VIEW_HOME_ID) {
        return work_refuse_field(work, "INVALID_FIELD", "a Home can only be updated");
    } else if (change->operation == VIEW_REJECT) {
        rc = view_read_errors(request->errors, &write->texts, view, &work->call->status);
    }
    if (rc == ERR_INVALID) {
        dispatch_finish_work(work, NULL);
        return false;
    }
    view->external_id = view->external_id.size > 0 ? view->external_id : external_id;
    view->bot_id = views_caller_id(work);
    view->id = change->view_id;
    work->request.may_repeat = request->request_id[0] != '\0';
    if (work->request.may_repeat) {
        view->hash = view_digest_of(bytes_of_text(request->request_id));
    } else {
        random_bytes(&view->hash, sizeof(view->hash));
    }
    return rc == 0 || views_fail(work, rc, COMMAND_VIEW_NOT_FOUND);
}

static void start(struct work *work)
{
    views_start_write(work, plan);
}

static bool prepare(struct work *work)
{
    const Raftogram__V1__SetViewRequest *request = request_of(work);
    const unsigned operation = request->operation;
    if (!accounts_check_enabled(work)) {
        return false;
    }
    if (operation > VIEW_REJECT) {
        return work_refuse_field(work, "INVALID_FIELD", "operation is unknown");
    }
    if (operation <= VIEW_PUSH && request->trigger == NULL) {
        return work_refuse_field(work, "INVALID_FIELD", "OPEN and PUSH need a trigger");
    }
    work->start = start;
    return true;
}

static void respond(struct work *work)
{
    if (work_refuse_result(work)) {
        return;
    }
    const struct view_write *write = work->kept;
    Raftogram__V1__SetViewResponse response = RAFTOGRAM__V1__SET_VIEW_RESPONSE__INIT;
    if (write->change.operation <= VIEW_PUBLISH) {
        view_row_fill(&work->arena, &write->change.view, VIEW_FOR_APP,
                      PROTO_SET(&work->arena, &response, view));
    }
    dispatch_finish_work(work, &response.base);
}

const struct method_row views_set_methods[] = {
    METHOD(SET_VIEW, "SetView", ANY_CALLER, METHOD_WRITES | METHOD_NAMES_OTHERS, prepare, respond,
           .request_size = DISPATCH_REQUEST_LARGE),
    {0},
};
