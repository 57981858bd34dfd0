/* The caller of a unary call: its permission, and how its command names it to the leader. */
#include "base/errors.h"
#include "chat/command_type.h"
#include "dispatch/access/events.h"
#include "dispatch/dispatch_internal.h"
#include "dispatch/login/account_status.h"

#include <string.h>
#include <sys/param.h>

static bool has_key(const struct command_type *type)
{
    for (size_t i = 0; type != NULL && i < COMMAND_FIELDS_MAX; i++) {
        if (type->fields[i].offset == offsetof(struct command, key)) {
            return true;
        }
    }
    return false;
}

/* The key that a command changes; the request itself may hold it in a form of its own. */
static struct bytes key_of_command(const struct work *work)
{
    struct command command;
    const struct bytes encoded = {work->request.command, work->request.command_size};
    if (work->request.kind != NODE_REQUEST_COMMAND || !has_key(command_type_of(encoded)) ||
        command_decode(encoded, &command) != 0) {
        return (struct bytes){0};
    }
    return command.key;
}

bool work_is_permitted(struct work *work, bool is_final)
{
    return !access_is_on(work->dispatch) ||
           access_allow_call(work->dispatch, work->admission_rules, work->call,
                             key_of_command(work), work->further_right, work->is_stranger,
                             is_final);
}

void work_finish_denied(struct work *work)
{
    work->is_denied = true;
    work->has_item = work->call->status.has_item;
    work->item = work->call->status.item;
    dispatch_finish_work(work, NULL);
}

static bool identify_caller(struct work *work, struct auth_rules **rules)
{
    work_end_admission(work);
    work->is_denied = !access_begin_call(work->dispatch, work->call, rules);
    if (work->is_denied) {
        dispatch_finish_work(work, NULL);
        return false;
    }
    return true;
}

bool work_identify_caller(struct work *work)
{
    return identify_caller(work, NULL);
}

bool work_begin_admission(struct work *work)
{
    if (work->call->method->sees_login && work->tries == 0) {
        work->has_login = access_has_login(work->dispatch, &work->call->caller);
    }
    return identify_caller(work, &work->admission_rules);
}

bool work_confirm_caller(struct work *work)
{
    if (!work_identify_caller(work)) {
        return false;
    }
    if (!work_is_permitted(work, true)) {
        work_finish_denied(work);
        return false;
    }
    return true;
}

/* Names the caller for the leader, which is this node or one that the command is forwarded to.
 * False: the call has been ended. */
static bool tell_leader(struct work *work, bool may_forward)
{
    buf_reset(&work->caller);
    if (may_forward) {
        access_describe(work->dispatch, &work->call->caller, work->call->method, &work->caller);
    }
    const size_t caller_size = work->caller.size;
    if (work->request.kind == NODE_REQUEST_COMMAND) {
        events_describe_call(work->dispatch, work->call,
                             (struct bytes){work->request.command, work->request.command_size},
                             &work->caller);
    }
    if (buf_failed(&work->caller)) {
        work_finish_with_error(work, ERR_NOMEM);
        return false;
    }
    work->request.caller = (struct bytes){work->caller.data, caller_size};
    if (work->caller.size > caller_size) {
        work->request.event =
            (struct bytes){work->caller.data + caller_size, work->caller.size - caller_size};
    }
    return true;
}

/* False: the call has been ended. */
static bool add_guard(struct work *work)
{
    struct command_guard guard;
    if (work->request.kind != NODE_REQUEST_COMMAND ||
        !account_status_make_guard(work->dispatch, work->call->caller.principal, &guard)) {
        return true;
    }
    if (work->chain_as_of != NULL) {
        guard.as_of = *work->chain_as_of != 0 ? *work->chain_as_of : guard.as_of;
        *work->chain_as_of = guard.as_of;
    }
    command_set_guard(&work->command, &guard);
    return work_prepare_encoded(work);
}

/* Unless its handler knows better, a command may name a record with every few of its bytes. */
static uint32_t estimate_weight(const struct work *work)
{
    enum { UNKNOWN_WEIGHT = 16, UNKNOWN_WEIGHT_BYTES = 2 };
    const uint32_t size = work->request.command_size;
    return work->expected_rows > 0 ? work->expected_rows + size / COST_WEIGHT_BYTES
                                   : UNKNOWN_WEIGHT + size / UNKNOWN_WEIGHT_BYTES;
}

/* Every command of a call passes here. False: the call has been ended. */
static bool charge_caller(struct work *work)
{
    const uint32_t owner = dispatch_owner_of(&work->call->caller);
    const bool is_limited = allowance_applies(work);
    work->request.charge = (struct node_charge){
        .owner = (work->call->method->row->flags & METHOD_OWN_WINDOW) != 0 ? ~owner : owner,
        /* prepare() may have set one, for look-ups that write no rows. */
        .estimate = MAX(work->request.charge.estimate, estimate_weight(work)),
        .may_pause = is_limited,
    };
    if (is_limited && !allowance_reserve_bytes(work)) {
        dispatch_finish_work(work, NULL);
        return false;
    }
    return true;
}

int64_t dispatch_valid_until_ms(const struct dispatch_caller *caller)
{
    const struct principal *principal = caller->principal;
    return principal == NULL || principal->expires_ms == PRINCIPAL_NEVER ? 0
                                                                         : principal->expires_ms;
}

void work_submit(struct work *work)
{
    bool may_forward = work->request.may_forward && work->call->method->is_mutation;
    if (!add_guard(work) || !tell_leader(work, may_forward)) {
        return;
    }
    if (work->request.kind != NODE_REQUEST_COMMAND) {
        work->request.charge.owner = dispatch_owner_of(&work->call->caller);
    } else if (!charge_caller(work)) {
        return;
    }
    if (!work->call->method->is_open) {
        work->request.valid_until_ms = dispatch_valid_until_ms(&work->call->caller);
    }
    work_end_admission(work);
    int rc = node_submit(work->dispatch->node, &work->request);
    if (rc != 0) {
        work->request.outcome = rc == ERR_CLOSED ? NODE_DRAINING : NODE_OVERLOADED;
        work_finish_with_outcome(work);
    }
}
