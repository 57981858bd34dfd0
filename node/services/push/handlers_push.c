/* raftogram.v1.Push: the cluster's key, and the caller's subscriptions. */
#include "auth/guest.h"
#include "auth/web_push.h"
#include "base/base64.h"
#include "base/errors.h"
#include "base/unconst.h"
#include "raftogram/v1/push.pb-c.h"
#include "services/agreement/agreement.h"
#include "services/push/push_request.h"
#include "services/push/push_sender.h"

#include <string.h>

static bool fail(struct work *work, int rc)
{
    work_finish_with_error(work, rc);
    return false;
}

static struct outbound_targets *hold_targets(const struct work *work)
{
    return outbound_sender_hold_targets(push_sender_of(work->dispatch)->outbound);
}

static bool check_caller(struct work *work)
{
    const struct principal *principal = work->call->caller.principal;
    struct outbound_targets *targets = hold_targets(work);
    const bool is_on = targets != NULL;
    outbound_targets_release(targets);
    if (!is_on) {
        return work_fail(work, DISPATCH_FAILED_PRECONDITION, "PUSH_DISABLED",
                         "Web Push is off: set push.contact");
    }
    const bool has_session = principal != NULL && principal->standing.token_kind == ACCOUNT_SESSION;
    if (!has_session && !principal_is_end_user(principal)) {
        return work_fail(work, DISPATCH_PERMISSION_DENIED, "FORBIDDEN",
                         "Web Push needs a session of an account: log in");
    }
    /* It may not have started yet, and a TestPush needs it. */
    dispatch_start_push_if_needed(work->dispatch);
    return true;
}

static bool prepare_change(struct work *work, struct push_change change)
{
    SCOPED(buf) value = {};
    change.user_id = bytes_of_text(work->call->caller.principal->subject);
    push_change_encode(&change, &value);
    work->request.may_repeat = change.operation != PUSH_TEST;
    work->command.failed |= buf_failed(&value);
    return work_prepare_command(
        work, &(struct command){.kind = COMMAND_PUSH, .value = buf_bytes(&value)});
}

/* Reads the cluster's key, or creates one to offer it. Apply keeps the first that it is offered. */
static int find_or_create_key(struct work *work, struct web_push_key *out, bool *is_new)
{
    int rc = chat_find_push_key(work->dispatch->chat, (void *)out);
    *is_new = rc == ERR_NOT_FOUND;
    return *is_new ? web_push_create_key(out) : rc;
}

/* ---- GetPushKey ---- */

static bool key_prepare(struct work *work)
{
    struct web_push_key key;
    bool is_new;
    if (!check_caller(work)) {
        return false;
    }
    int rc = find_or_create_key(work, &key, &is_new);
    if (rc != 0) {
        return fail(work, rc);
    }
    work->is_local = !is_new;
    if (work->is_local) {
        buf_reset(&work->command);
        buf_append(&work->command, key.point, sizeof(key.point));
        return true;
    }
    return prepare_change(
        work, (struct push_change){.operation = PUSH_CREATE_KEY, .key = {&key, sizeof(key)}});
}

static void key_applied(struct work *work)
{
    if (!work->is_local && work_refuse_result(work)) {
        return;
    }
    const struct bytes point =
        work->is_local ? buf_bytes(&work->command) : work->request.result.items;
    Raftogram__V1__GetPushKeyResponse response = RAFTOGRAM__V1__GET_PUSH_KEY_RESPONSE__INIT;
    SCOPED(buf) text = {};
    base64_append(&text, point, BASE64_URL);
    response.public_key = unconst(buf_text(&text));
    const bool is_whole = point.size == PUSH_POINT_BYTES && !buf_failed(&text);
    work_respond(work, is_whole ? 0 : ERR_NOMEM, &response.base);
}

/* ---- RegisterPush ---- */

static bool check_endpoint(struct work *work, const char *endpoint)
{
    struct fetch_origin origin;
    const char *problem = fetch_find_origin(endpoint, &origin);
    struct outbound_targets *targets = hold_targets(work);
    const bool is_allowed = problem == NULL && push_endpoint_is_allowed(targets, endpoint, &origin);
    outbound_targets_release(targets);
    if (problem != NULL) {
        return work_fail(work, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD", "endpoint %s", problem);
    }
    return is_allowed || work_fail(work, DISPATCH_PERMISSION_DENIED, "HOST_NOT_ALLOWED",
                                   "%s is not HTTPS to a host of push.allowed_hosts", origin.text);
}

static bool decode(const char *text, uint8_t *out, size_t size)
{
    return base64_decoded_size(bytes_of_text(text)) == size &&
           base64_decode(bytes_of_text(text), BASE64_ANY, out);
}

static bool register_prepare(struct work *work)
{
    const Raftogram__V1__RegisterPushRequest *request = (const void *)work->call->request;
    uint8_t point[PUSH_POINT_BYTES];
    uint8_t auth[PUSH_AUTH_BYTES];
    struct web_push_key key;
    bool is_new;
    if (!check_caller(work) || !check_endpoint(work, request->endpoint)) {
        return false;
    }
    if (!decode(request->p256dh, point, sizeof(point)) ||
        !web_push_is_point((struct bytes){point, sizeof(point)})) {
        return work_refuse_field(work, "INVALID_FIELD",
                                 "p256dh must be an uncompressed P-256 point in base64url");
    }
    if (!decode(request->auth, auth, sizeof(auth))) {
        return work_refuse_field(work, "INVALID_FIELD", "auth must be 16 bytes in base64url");
    }
    int rc = find_or_create_key(work, &key, &is_new);
    const struct push_change change = {
        .operation = PUSH_REGISTER,
        .key = {&key, is_new ? sizeof(key) : 0},
        .endpoint = bytes_of_text(request->endpoint),
        .point = {point, sizeof(point)},
        .auth = {auth, sizeof(auth)},
        .session = {work->call->caller.principal->token, ACCOUNT_KEY_BYTES},
    };
    return rc == 0 ? prepare_change(work, change) : fail(work, rc);
}

/* ---- UnregisterPush and TestPush ---- */

static bool prepare_for_endpoint(struct work *work, enum push_operation operation,
                                 const char *endpoint)
{
    const struct push_change change = {.operation = operation, .endpoint = bytes_of_text(endpoint)};
    if (!check_caller(work)) {
        return false;
    }
    if (change.endpoint.size > PUSH_ENDPOINT_BYTES_MAX) {
        return work_refuse_field(work, "INVALID_FIELD", "endpoint is too long");
    }
    if (change.endpoint.size == 0 && operation != PUSH_TEST) {
        return work_refuse_field(work, "INVALID_FIELD", "endpoint is required");
    }
    return prepare_change(work, change);
}

static bool unregister_prepare(struct work *work)
{
    const Raftogram__V1__UnregisterPushRequest *request = (const void *)work->call->request;
    return prepare_for_endpoint(work, PUSH_UNREGISTER, request->endpoint);
}

static bool test_prepare(struct work *work)
{
    const Raftogram__V1__TestPushRequest *request = (const void *)work->call->request;
    struct agreement_gaps off;
    agreement_find_gaps(work->dispatch, "push.contact", &off);
    if (off.has_leader) {
        return work_fail(
            work, DISPATCH_FAILED_PRECONDITION, "PUSH_DISABLED",
            "Web Push is off on the leader, which sends it: set push.contact on every node");
    }
    return prepare_for_endpoint(work, PUSH_TEST, request->endpoint);
}

const struct method_row push_methods[] = {
    METHOD(GET_PUSH_KEY, "GetPushKey", ANY_CALLER, METHOD_WRITES | METHOD_FOR_END_USERS,
           key_prepare, key_applied),
    METHOD(REGISTER_PUSH, "RegisterPush", ANY_CALLER, METHOD_WRITES | METHOD_FOR_END_USERS,
           register_prepare, work_respond_empty),
    METHOD(UNREGISTER_PUSH, "UnregisterPush", ANY_CALLER,
           METHOD_WRITES | METHOD_NO_ALLOWANCE | METHOD_FOR_END_USERS, unregister_prepare,
           work_respond_empty),
    METHOD(TEST_PUSH, "TestPush", ANY_CALLER, METHOD_WRITES | METHOD_FOR_END_USERS, test_prepare,
           work_respond_empty, .activity = "Sending a test"),
    {0},
};
