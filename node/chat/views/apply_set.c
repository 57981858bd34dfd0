/* What an app does to a view. */
#include "chat/app_features/features.h"
#include "chat/apps/app.h"
#include "chat/guests/apply_contacts.h"
#include "chat/views/apply_views.h"

#include <string.h>

/* A person's modal takes the id over from one in another stack, whose tab was probably closed. */
static bool claim_external_id(struct pair_views *views, const struct view *view)
{
    const struct record_key prefix =
        RECORD_PREFIX(view_name_record, views->pair.bot, view_digest_of(view->external_id));
    struct record_key key = {0};
    struct bytes value;
    if (view->external_id.size == 0 || !records_next(views->records, prefix, &key, &value)) {
        return true;
    }
    if (memcmp(key.data + prefix.size, views->pair.person, ACCOUNT_KEY_BYTES) != 0 ||
        value.size != sizeof(uint64_t)) {
        return false;
    }
    const uint64_t id = load_u64(value.data);
    if (id == view->id || id == VIEW_HOME_ID) {
        return id == view->id;
    }
    const struct ledger_entry *holder = ledger_find(&views->ledger, LEDGER_MODAL, id);
    const struct ledger_entry *own = ledger_find(&views->ledger, LEDGER_MODAL, view->id);
    if (holder != NULL && (own == NULL || own->stack == holder->stack)) {
        return false;
    }
    pair_views_close(views, id, true);
    return true;
}

static enum command_outcome write_view(struct pair_views *views, const struct view_change *change)
{
    struct view view = change->view;
    view.id = change->view_id;
    view.version = views->records->index;
    if (!claim_external_id(views, &view)) {
        return COMMAND_EXTERNAL_ID_TAKEN;
    }
    pair_views_put(views, view.id, &view);
    const struct ledger_entry *modal = ledger_find(&views->ledger, LEDGER_MODAL, view.id);
    if (modal != NULL) {
        ledger_set_version(&views->ledger, modal->stack, view.version);
    }
    return COMMAND_OK;
}

static enum command_outcome use_trigger(struct pair_views *views, const struct view_change *change)
{
    const uint64_t now_ms = views->records->now_ms;
    if (ledger_find(&views->ledger, LEDGER_TRIGGER, change->trigger) != NULL) {
        return COMMAND_TRIGGER_USED;
    }
    if (now_ms > change->trigger_ms + VIEW_TRIGGER_MS) {
        return COMMAND_TRIGGER_EXPIRED;
    }
    const struct ledger_entry entry = {LEDGER_TRIGGER, change->trigger, change->trigger,
                                       .time_ms = now_ms};
    return ledger_add(&views->ledger, entry, now_ms) ? COMMAND_OK : COMMAND_VIEW_SHARE_FULL;
}

static enum command_outcome add_modal(struct pair_views *views, const struct view_change *change)
{
    struct ledger *ledger = &views->ledger;
    const uint64_t now_ms = views->records->now_ms;
    const uint64_t stack = change->operation == VIEW_OPEN
                               ? change->trigger
                               : ledger_stack_to_push(ledger, change->trigger);
    const enum command_outcome outcome =
        change->is_response != 0 ? COMMAND_OK : use_trigger(views, change);
    uint64_t ids[LEDGER_DEPTH_MAX];
    const size_t depth = ledger_list_stack(ledger, stack, ids);
    if (outcome != COMMAND_OK) {
        return outcome;
    }
    if (stack == 0) {
        return COMMAND_VIEW_NOT_FOUND;
    }
    if (depth == LEDGER_DEPTH_MAX) {
        return COMMAND_TOO_MANY_VIEWS;
    }
    if (depth == 0) {
        ledger_limit_stacks(ledger, views->records->index);
    }
    /* Only the person extends the lifetime of a stack. */
    const struct ledger_entry *opener = ledger_find(ledger, LEDGER_TRIGGER, stack);
    const struct ledger_entry entry = {LEDGER_MODAL, change->view_id, stack,
                                       .time_ms = opener != NULL ? opener->time_ms : now_ms};
    return ledger_add(ledger, entry, now_ms) ? write_view(views, change) : COMMAND_VIEW_SHARE_FULL;
}

/* An app that was set up without features gets a Home by publishing one. */
static enum command_outcome publish(struct pair_views *views, const struct view_change *change)
{
    struct record_access *records = views->records;
    const struct view *view = &change->view;
    struct app app;
    struct account person;
    struct app_features features = {.has_home = 1};
    if (!RECORDS_FIND(records, &app, app_record, view->bot_id)) {
        return COMMAND_NO_HOME;
    }
    if (!account_is_id(view->user_id) || !records_get_account(records, view->user_id, &person) ||
        !guests_may_use_app(records, view->user_id, view->bot_id)) {
        return COMMAND_USER_NOT_FOUND;
    }
    const enum command_outcome outcome = write_view(views, change);
    if (outcome == COMMAND_OK &&
        !RECORDS_FIND(records, &features, app_features_record, view->bot_id)) {
        RECORDS_PUT(records, &features, app_features_record, view->bot_id);
    }
    return outcome;
}

static void set_state(struct pair_views *views, uint64_t id, enum ledger_state state)
{
    struct ledger_entry *modal = ledger_find(&views->ledger, LEDGER_MODAL, id);
    if (modal != NULL) {
        modal->state = state;
        ledger_set_version(&views->ledger, modal->stack, views->records->index);
    }
}

/* False: the response has no effect, because it is not the first or the modal has closed. */
static bool take_response(struct pair_views *views, uint64_t trigger)
{
    struct ledger_entry *use = ledger_find(&views->ledger, LEDGER_USE, trigger);
    if (use == NULL || use->state != LEDGER_SUBMITTED) {
        return false;
    }
    use->state = LEDGER_IDLE;
    set_state(views, use->view_id, LEDGER_IDLE);
    return ledger_find(&views->ledger, LEDGER_MODAL, use->view_id) != NULL;
}

/* An app may respond by the modal's id. A submission that still counted as unanswered could not be
 * evicted, and would fill the person's share. */
static void close_modal(struct pair_views *views, uint64_t id, bool clears)
{
    const struct ledger_entry *modal = ledger_find(&views->ledger, LEDGER_MODAL, id);
    for (size_t i = 0; modal != NULL && i < views->ledger.count; i++) {
        struct ledger_entry *use = &views->ledger.entries[i];
        if (use->kind == LEDGER_USE && (clears ? use->stack == modal->stack : use->view_id == id)) {
            use->state = LEDGER_IDLE;
        }
    }
    pair_views_close(views, id, clears);
}

static enum command_outcome change_view(struct pair_views *views, const struct view_change *change)
{
    struct view view = {0};
    const bool exists = pair_views_find(views, change->view_id, &view);
    if (exists && change->operation <= VIEW_PUBLISH && view.hash == change->view.hash) {
        return COMMAND_OK; /* a repeat */
    }
    if (change->operation <= VIEW_PUSH) {
        return exists ? COMMAND_TRIGGER_USED : add_modal(views, change);
    }
    if (exists && change->expected_hash != 0 && change->expected_hash != view.hash) {
        return COMMAND_VIEW_CHANGED;
    }
    if (change->operation == VIEW_PUBLISH) {
        return publish(views, change);
    }
    if (!exists) {
        return COMMAND_VIEW_NOT_FOUND;
    }
    if (change->operation == VIEW_UPDATE) {
        return write_view(views, change);
    }
    if (change->operation == VIEW_REJECT) {
        view.errors = change->view.errors;
        pair_views_put(views, view.id, &view);
        set_state(views, view.id, LEDGER_REJECTED);
    } else {
        close_modal(views, view.id, change->operation == VIEW_CLEAR);
    }
    return COMMAND_OK;
}

enum command_outcome views_set(struct record_access *records, const struct view_change *change)
{
    const struct view *view = &change->view;
    if (records_is_erased(records, view->user_id) || records_is_erased(records, view->bot_id)) {
        return COMMAND_USER_NOT_FOUND;
    }
    struct pair_views views;
    pair_views_load(records, view_pair_of(view->bot_id, view->user_id), &views);
    memcpy(views.ledger.bot_id, view->bot_id.data, view->bot_id.size);
    const bool has_effect = change->is_response == 0 || take_response(&views, change->trigger);
    const enum command_outcome outcome = has_effect ? change_view(&views, change) : COMMAND_OK;
    if (outcome == COMMAND_OK) {
        pair_views_store(&views);
    }
    return outcome;
}
