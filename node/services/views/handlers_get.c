/* GetViews. Every change of a pair wakes its waiting reads. */
#include "base/errors.h"
#include "chat/records/record_queries.h"
#include "dispatch/waits.h"
#include "services/accounts/accounts.h"
#include "services/views/views_internal.h"

#include <string.h>

struct selection {
    enum view_side side;
    struct view_pair pair;
    struct ledger ledger;
    uint64_t version;
    size_t count;
    uint64_t ids[LEDGER_DEPTH_MAX];
    bool should_wait;
};

static int select_stack(struct work *work, const Raftogram__V1__InteractionResponse *given,
                        struct selection *out)
{
    struct trigger trigger;
    int rc =
        views_find_trigger(work, given->channel_id, given->sequence, VIEW_FOR_PERSON, &trigger);
    message_unref(trigger.message);
    if (rc == 0) {
        out->pair = trigger.pair;
        rc = views_read_ledger(work->dispatch->chat, &out->pair, &out->ledger);
    }
    const struct ledger_entry *stack = ledger_find(&out->ledger, LEDGER_TRIGGER, trigger.id);
    out->version = stack != NULL ? stack->version : 0;
    out->count = ledger_list_stack(&out->ledger, trigger.id, out->ids);
    if (rc == 0 && out->count > 0) {
        rc = views_check_stack(work, &out->ledger, trigger.id);
        if (rc == ERR_NOT_FOUND) { /* as if it had expired */
            out->version = out->count = 0;
            return 0;
        }
    }
    return rc;
}

/* A disabled app has no Home, nor has one outside a guest's channels. */
static int select_home(struct work *work, char *id, struct selection *out)
{
    const struct bytes bot_id = bytes_of_text(id);
    struct chat *chat = work->dispatch->chat;
    struct view home;
    struct account bot;
    out->pair = view_pair_of(bot_id, views_caller_id(work));
    int rc = views_find(chat, &out->pair, VIEW_HOME_ID, NULL, &home);
    if (rc == 0) {
        rc = views_check_app(work, id);
    }
    if (rc == 0) {
        rc = CHAT_FIND(chat, NULL, &bot, account_record, bot_id);
    }
    if (rc == 0 && (bot.flags & (ACCOUNT_IS_DISABLED | ACCOUNT_IS_ERASED)) == 0) {
        out->version = home.version;
        out->ids[out->count++] = VIEW_HOME_ID;
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

static int find_external_id(struct work *work, struct bytes external_id, struct selection *out)
{
    account_subject_key(views_caller_id(work), out->pair.bot);
    const struct record_key prefix =
        RECORD_PREFIX(view_name_record, out->pair.bot, view_digest_of(external_id));
    struct record_key key = {0};
    SCOPED(buf) value = {};
    int rc = chat_next_record(work->dispatch->chat, &prefix, &key, &value);
    if (rc == 0 && value.size != sizeof(uint64_t)) {
        rc = ERR_CORRUPT;
    } else if (rc == 0) {
        memcpy(out->pair.person, key.data + prefix.size, ACCOUNT_KEY_BYTES);
        out->ids[0] = load_u64(value.data);
    }
    return rc;
}

static enum ledger_state state_of(struct selection *selection, uint64_t id)
{
    const struct ledger_entry *modal = ledger_find(&selection->ledger, LEDGER_MODAL, id);
    return modal != NULL ? (enum ledger_state)modal->state : LEDGER_IDLE;
}

static int select_own(struct work *work, const Raftogram__V1__GetViewsRequest *request,
                      struct selection *out)
{
    int rc = 0;
    if (request->view_id[0] == '\0') {
        rc = find_external_id(work, bytes_of_text(request->external_id), out);
    } else if (!view_id_read(request->view_id, views_caller_id(work), VIEW_FOR_APP, &out->pair,
                             &out->ids[0])) {
        rc = ERR_NOT_FOUND;
    }
    if (rc != 0) {
        return rc == ERR_NOT_FOUND ? 0 : rc;
    }
    rc = views_read_ledger(work->dispatch->chat, &out->pair, &out->ledger);
    out->count = 1;
    out->should_wait = state_of(out, out->ids[0]) == LEDGER_SUBMITTED;
    return rc;
}

/* The views are read after their version, so they are never older than it says. */
static void respond(struct work *work, struct selection *selection)
{
    Raftogram__V1__GetViewsResponse response = RAFTOGRAM__V1__GET_VIEWS_RESPONSE__INIT;
    SCOPED(buf) memory = {};
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < selection->count; i++) {
        const enum ledger_state state = state_of(selection, selection->ids[i]);
        struct view view;
        rc = views_find(work->dispatch->chat, &selection->pair, selection->ids[i], &memory, &view);
        if (rc == 0) {
            view.errors.size = state == LEDGER_REJECTED ? view.errors.size : 0;
            Raftogram__V1__View *row = PROTO_ADD(&work->arena, &response, views);
            view_row_fill(&work->arena, &view, selection->side, row);
            row->is_submitted = state == LEDGER_SUBMITTED;
        }
        rc = rc == ERR_NOT_FOUND ? 0 : rc;
    }
    response.version = selection->version;
    work_respond(work, rc, &response.base);
}

static bool is_for_app(const Raftogram__V1__GetViewsRequest *request)
{
    return request->view_id[0] != '\0' || request->external_id[0] != '\0';
}

static void read_views(struct work *work)
{
    const Raftogram__V1__GetViewsRequest *request = (const void *)work->call->request;
    struct selection selection = {.side = is_for_app(request) ? VIEW_FOR_APP : VIEW_FOR_PERSON};
    int rc;
    if (selection.side == VIEW_FOR_APP) {
        rc = select_own(work, request, &selection);
    } else {
        rc = request->trigger != NULL ? select_stack(work, request->trigger, &selection)
                                      : select_home(work, request->bot_id, &selection);
        selection.should_wait = selection.version == request->after_version;
    }
    const uint64_t topic =
        hub_topic_of(RECORD_KEY(view_ledger_record, selection.pair.bot, selection.pair.person));
    if (rc != 0) {
        (void)views_fail(work, rc, COMMAND_TRIGGER_INVALID);
    } else if (!selection.should_wait || !work_wait(work, topic, request->wait_ms)) {
        respond(work, &selection);
    }
}

static bool prepare(struct work *work)
{
    const Raftogram__V1__GetViewsRequest *request = (const void *)work->call->request;
    const bool names_any = request->trigger != NULL || is_for_app(request) ||
                           account_is_id(bytes_of_text(request->bot_id));
    work->request.kind = NODE_REQUEST_READ;
    return accounts_check_enabled(work) &&
           (names_any || work_refuse_field(work, "INVALID_FIELD",
                                           "trigger, bot_id, view_id or external_id is required"));
}

const struct method_row views_get_methods[] = {
    METHOD(GET_VIEWS, "GetViews", ANY_CALLER, 0, prepare, work_finish_with_outcome, read_views),
    {0},
};
