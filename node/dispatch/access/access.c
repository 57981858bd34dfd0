/* The decisions about callers. */
#include "dispatch/access/access.h"
#include "auth/guest.h"
#include "auth/ranges.h"
#include "base/errors.h"
#include "base/text.h"
#include "dispatch/access/apps.h"
#include "dispatch/dispatch_internal.h"
#include "dispatch/fields.h"
#include "dispatch/login/account_status.h"
#include "dispatch/login/active_people.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

bool access_is_on(const struct dispatch *dispatch)
{
    return dispatch->options.auth != NULL && auth_is_on(dispatch->options.auth);
}

bool dispatch_has_accounts(const struct dispatch *dispatch)
{
    return access_is_on(dispatch) && auth_has_accounts(dispatch->options.auth);
}

void access_keep_caller(struct kept_caller *kept, const struct dispatch_caller *caller)
{
    snprintf(kept->address, sizeof(kept->address), "%s",
             caller->address == NULL ? "" : caller->address);
    kept->caller.address = kept->address;
    kept->caller.is_private = caller->is_private;
    kept->caller.principal = caller->principal;
    if (caller->principal != NULL) {
        principal_keep(caller->principal);
    }
}

void access_drop_caller(struct kept_caller *kept)
{
    principal_drop(kept->caller.principal);
    kept->caller.principal = NULL;
}

void access_renew_caller(struct kept_caller *kept, struct principal *principal)
{
    struct principal *before = kept->caller.principal;
    kept->caller.principal = principal == NULL ? NULL : principal_keep(principal);
    principal_drop(before);
}

/* ---- one decision ---- */

/* The rules as of now, and the caller as they see it. */
struct question {
    struct dispatch *dispatch;
    const struct dispatch_caller *caller;
    const struct dispatch_method *method;
    struct dispatch_status *status;
    struct auth_rules *rules; /* NULL: everything is allowed */
    struct principal *principal;
    bool is_provisional; /* a denial is not recorded */
    bool is_public;      /* every channel is taken for a public one */
};

static void close_question(struct question *question)
{
    principal_drop(question->principal);
    auth_release(question->rules);
}

/* A credential that was verified by earlier rules is looked at again. */
static enum auth_result find_principal(struct question *question)
{
    struct principal *principal = question->caller->principal;
    if (principal == NULL) {
        return AUTH_TOKEN_MISSING;
    }
    return account_status_recheck(question->dispatch, question->rules, principal,
                                  &question->principal);
}

/* False: the caller is not known, and `status` says why. Owes close_question() in both cases. */
static bool find_caller(struct question *question)
{
    if (!access_is_on(question->dispatch)) {
        return true;
    }
    question->rules = auth_acquire(question->dispatch->options.auth);
    if (!auth_is_required(question->rules)) {
        auth_release(question->rules);
        question->rules = NULL;
        return true;
    }
    enum auth_result result = find_principal(question);
    if (result != AUTH_OK) {
        dispatch_status_of_login(question->dispatch, result, NULL, question->status);
    }
    if (result != AUTH_OK && question->status->code != DISPATCH_UNAVAILABLE) {
        trail_note_refusal(question->dispatch, question->caller, NULL, question->method->name,
                           (struct bytes){0}, question->status->reason);
    }
    return result == AUTH_OK;
}

bool access_has_login(struct dispatch *dispatch, const struct dispatch_caller *caller)
{
    if (!access_is_on(dispatch)) {
        return false;
    }
    struct question question = {
        .dispatch = dispatch, .caller = caller, .rules = auth_acquire(dispatch->options.auth)};
    const bool has_login = find_principal(&question) == AUTH_OK &&
                           !question.principal->standing.is_restricted &&
                           !principal_is_end_user(question.principal);
    close_question(&question);
    return has_login;
}

bool access_is_restricted(const struct principal *principal, const struct dispatch_method *method)
{
    if (principal_is_end_user(principal)) {
        return (method->row->flags & (METHOD_FOR_END_USERS | METHOD_OPEN)) == 0;
    }
    if (principal == NULL || !principal->standing.is_restricted) {
        return false;
    }
    const unsigned flag =
        principal->standing.needs_sign_on ? METHOD_BEFORE_SIGN_ON : METHOD_BEFORE_FACTOR;
    return (method->row->flags & flag) == 0;
}

/* As find_caller(), and refuses a restricted session, or an end user. */
static bool open_question(struct question *question)
{
    if (!find_caller(question)) {
        return false;
    }
    if (!access_is_restricted(question->principal, question->method)) {
        return true;
    }
    if (principal_is_end_user(question->principal)) {
        dispatch_status_set(question->status, DISPATCH_PERMISSION_DENIED, "FORBIDDEN",
                            "an end user may not call %s", question->method->name);
    } else if (question->principal->standing.needs_sign_on) {
        dispatch_status_of_login(question->dispatch, AUTH_PASSWORDS_DISABLED, NULL,
                                 question->status);
    } else {
        dispatch_status_set(
            question->status, DISPATCH_UNAUTHENTICATED, "SECOND_FACTOR_REQUIRED",
            "this account needs a second factor: set one up first, in the web UI or "
            "with raftogramctl totp setup");
    }
    trail_note_refusal(question->dispatch, question->caller, NULL, question->method->name,
                       (struct bytes){0}, question->status->reason);
    return false;
}

/* ---- identity ---- */

bool access_identify(struct dispatch *dispatch, const struct dispatch_caller *caller,
                     const struct dispatch_method *method, struct dispatch_status *status)
{
    struct question question = {dispatch, caller, method, status, NULL, NULL, false, false};
    bool is_known = open_question(&question);
    close_question(&question);
    return is_known;
}

/* A node that lagged may have filled in an end user's plain subject. */
static bool is_unnamed(const char *person, const struct principal *principal)
{
    return person[0] == '\0' || (principal_is_end_user(principal) &&
                                 strcmp(person, principal->guest->credential->subject) == 0);
}

/* False without memory. */
static bool name_person(ProtobufCMessage *message, const struct principal *principal)
{
    char **person = fields_find_person(message);
    if (person == NULL || !is_unnamed(*person, principal)) {
        return true;
    }
    char *subject = strdup(principal->subject);
    if (subject == NULL) {
        return false;
    }
    if (*person != protobuf_c_empty_string) {
        free(*person);
    }
    *person = subject;
    return true;
}

static bool name_persons(ProtobufCMessage *request, const struct principal *principal)
{
    bool is_named = name_person(fields_unwrap(request), principal);
    struct field_items items = fields_items_of(request);
    for (size_t i = 0; i < items.count && is_named; i++) {
        is_named = name_person(items.list[i], principal);
    }
    return is_named;
}

bool access_begin(struct dispatch *dispatch, const struct dispatch_caller *caller,
                  const struct dispatch_method *method, ProtobufCMessage *request,
                  struct dispatch_status *status)
{
    struct question question = {dispatch, caller, method, status, NULL, NULL, false, false};
    bool is_known = find_caller(&question);
    active_people_note(dispatch->core->active_people, question.principal);
    if (is_known && question.principal != NULL && !name_persons(request, question.principal)) {
        dispatch_status_of_error(ERR_NOMEM, status);
        is_known = false;
    }
    close_question(&question);
    return is_known;
}

bool access_begin_call(struct dispatch *dispatch, struct dispatch_call *call,
                       struct auth_rules **rules)
{
    struct question question = {dispatch, &call->caller, call->method, &call->status,
                                NULL,     NULL,          false,        false};
    if (!call->method->is_open && !find_caller(&question)) {
        close_question(&question);
        return false;
    }
    struct principal *current = question.principal;
    active_people_note(dispatch->core->active_people, current);
    bool is_named =
        current == NULL || call->method->names_others || name_persons(call->request, current);
    if (!is_named) {
        dispatch_status_of_error(ERR_NOMEM, &call->status);
    }
    if (rules != NULL && current != NULL && !current->standing.is_restricted) {
        *rules = question.rules;
        question.rules = NULL;
    }
    question.principal = call->caller.principal;
    call->caller.principal = current;
    close_question(&question);
    return is_named;
}

bool access_may_lag(const struct dispatch_caller *caller)
{
    return caller->principal != NULL &&
           (caller->principal->kind == PRINCIPAL_ACCOUNT || caller->principal->guest != NULL);
}

/* ---- rights ---- */

static bool has_right(const struct question *question, enum auth_right right, struct bytes target)
{
    return auth_authorize(question->rules, question->principal, right, target) == AUTH_ALLOWED;
}

static bool refuse(const struct question *question, struct bytes target, const char *reason)
{
    if (!question->is_provisional) {
        trail_note_refusal(question->dispatch, question->caller, NULL, question->method->name,
                           target, reason);
    }
    return false;
}

static bool decide_right(const struct question *question, uint32_t right, struct bytes target)
{
    const struct dispatch_method *method = question->method;
    if (right == 0) {
        return true;
    }
    switch (auth_authorize(question->rules, question->principal, right, target)) {
    case AUTH_ALLOWED:
        return true;
    case AUTH_HIDDEN:
        dispatch_status_of_error(ERR_NOT_FOUND, question->status);
        break;
    case AUTH_FORBIDDEN:
        dispatch_status_set(question->status, DISPATCH_PERMISSION_DENIED, "FORBIDDEN",
                            question->principal->guest != NULL ? "the guest %s may not call %s here"
                                                               : "no role of %s allows %s here",
                            question->principal->subject, method->name);
        break;
    }
    return refuse(question, target, "FORBIDDEN");
}

static bool decide(const struct question *question, struct bytes target)
{
    return access_admits_app(question->dispatch, question->rules, question->principal,
                             question->method) ||
           decide_right(question, question->method->right, target);
}

bool access_is_deferred(const struct dispatch_method *method, struct bytes channel_id)
{
    return (method->right & AUTH_CHANNEL_RIGHTS & ~(uint32_t)AUTH_CREATE) != 0 &&
           conversation_may_be_private(channel_id);
}

/* A list has no channel of its own. It leaves out those in which the caller may not name others
 * (channel_lister_sees_public()), so the permission on any channel is enough to ask. */
static bool may_name_others(const struct question *question, struct bytes target)
{
    if (!question->method->is_listing) {
        return has_right(question, AUTH_SEND_AS, target);
    }
    const struct bytes all = bytes_of_text("");
    struct auth_range range;
    return has_right(question, AUTH_PRIVATE_ACCESS, target) ||
           auth_next_range(question->rules, question->principal, AUTH_SEND_AS, all, all, &range);
}

/* `message` may be NULL. */
static bool decide_target(const struct question *question, const ProtobufCMessage *message,
                          struct bytes target)
{
    if (!question->method->is_listing && !decide(question, target)) {
        return false;
    }
    char **person =
        message == NULL || question->method->names_others ? NULL : fields_find_person(message);
    if (person == NULL || strcmp(*person, question->principal->subject) == 0 ||
        may_name_others(question, target)) {
        return true;
    }
    dispatch_status_set(question->status, DISPATCH_PERMISSION_DENIED, "AUTHOR_MISMATCH",
                        "%s may not name others than itself: that needs the right send_as",
                        question->principal->subject);
    return refuse(question, target, "AUTHOR_MISMATCH");
}

/* Decides about a request, or about one message of a batch. */
static bool decide_message(const struct question *question, const ProtobufCMessage *message,
                           struct bytes key)
{
    char **channel_id = fields_find_channel(message);
    char **named_key = fields_find_key(message);
    struct bytes target = key;
    if (channel_id != NULL) {
        target = bytes_of_text(*channel_id);
    } else if (named_key != NULL) {
        target = bytes_of_text(*named_key);
    }
    if ((question->method->row->flags & METHOD_CHANNEL_OPTIONAL) != 0 && target.size == 0) {
        return true;
    }
    return (!question->is_public && access_is_deferred(question->method, target)) ||
           decide_target(question, message, target);
}

static bool decide_request(const struct question *question, const ProtobufCMessage *request,
                           struct bytes key)
{
    if (question->method->is_of_accounts) {
        return decide(question, key);
    }
    struct field_items items = fields_items_of(request);
    if (items.list == NULL) {
        return decide_message(question, fields_unwrap(request), key);
    }
    for (size_t i = 0; i < items.count; i++) {
        if (!decide_message(question, items.list[i], key)) {
            question->status->has_item = true;
            question->status->item = (uint32_t)i;
            return false;
        }
    }
    return true;
}

/* It comes last, so that a hidden channel stays hidden. */
static bool decide_guest(const struct question *question)
{
    if (question->principal->guest == NULL || !method_refuses_guests(question->method->row)) {
        return true;
    }
    dispatch_status_set(question->status, DISPATCH_PERMISSION_DENIED, "FORBIDDEN",
                        "a guest may not call %s", question->method->name);
    return refuse(question, (struct bytes){0}, "FORBIDDEN");
}

bool access_allow(struct dispatch *dispatch, const struct dispatch_caller *caller,
                  const struct dispatch_method *method, const ProtobufCMessage *request,
                  struct bytes key, struct dispatch_status *status)
{
    struct question question = {dispatch, caller, method, status, NULL, NULL, false, false};
    bool is_allowed = open_question(&question) &&
                      (question.rules == NULL ||
                       (decide_request(&question, request, key) && decide_guest(&question)));
    close_question(&question);
    return is_allowed;
}

static bool decide_call(const struct question *question, const struct dispatch_call *call,
                        struct bytes key, uint32_t further_right)
{
    return decide_request(question, call->request, key) &&
           decide_right(question, further_right, key) && decide_guest(question);
}

bool access_allow_call(struct dispatch *dispatch, struct auth_rules *rules,
                       struct dispatch_call *call, struct bytes key, uint32_t further_right,
                       bool is_public, bool is_final)
{
    struct question question = {dispatch, &call->caller, call->method, &call->status,
                                NULL,     NULL,          !is_final,    is_public};
    if (rules != NULL) {
        question.rules = rules;
        question.principal = call->caller.principal;
        return decide_call(&question, call, key, further_right);
    }
    bool is_allowed =
        call->method->is_open ||
        (open_question(&question) &&
         (question.rules == NULL || decide_call(&question, call, key, further_right)));
    close_question(&question);
    return is_allowed;
}

bool access_allow_public(struct dispatch *dispatch, const struct dispatch_caller *caller,
                         const struct dispatch_method *method, const ProtobufCMessage *message,
                         struct bytes channel_id, struct dispatch_status *status)
{
    struct question question = {dispatch, caller, method, status, NULL, NULL, false, false};
    bool is_allowed = open_question(&question) &&
                      (question.rules == NULL || decide_target(&question, message, channel_id));
    close_question(&question);
    return is_allowed;
}

bool dispatch_authorize(struct dispatch *dispatch, const struct dispatch_caller *caller,
                        const struct dispatch_method *method, struct bytes target,
                        struct dispatch_status *status)
{
    struct question question = {dispatch, caller, method, status, NULL, NULL, false, false};
    bool is_allowed =
        open_question(&question) && (question.rules == NULL || decide(&question, target));
    close_question(&question);
    return is_allowed;
}

bool access_is_granted(struct dispatch *dispatch, const struct dispatch_caller *caller,
                       enum auth_right right, struct bytes target)
{
    if (!access_is_on(dispatch) || caller->principal == NULL) {
        return false;
    }
    struct auth_rules *rules = auth_acquire(dispatch->options.auth);
    struct principal *principal = NULL;
    bool is_granted =
        auth_is_required(rules) &&
        account_status_recheck(dispatch, rules, caller->principal, &principal) == AUTH_OK &&
        !principal->standing.is_restricted &&
        auth_authorize(rules, principal, right, target) == AUTH_ALLOWED;
    principal_drop(principal);
    auth_release(rules);
    return is_granted;
}

bool access_open_view(struct dispatch *dispatch, const struct dispatch_caller *caller,
                      enum auth_right right, struct access_view *out)
{
    *out = (struct access_view){.right = right, .chat = dispatch->chat};
    if (!access_is_on(dispatch)) {
        return false;
    }
    out->rules = auth_acquire(dispatch->options.auth);
    if (!auth_is_required(out->rules)) {
        return false;
    }
    if (caller->principal != NULL) {
        (void)account_status_recheck(dispatch, out->rules, caller->principal, &out->principal);
    }
    if (out->principal != NULL && out->principal->standing.is_restricted) {
        principal_drop(out->principal);
        out->principal = NULL;
    }
    return true;
}

void access_close_view(struct access_view *view)
{
    principal_drop(view->principal);
    auth_release(view->rules);
}

bool access_sees(const struct access_view *view, struct bytes target)
{
    return view->principal != NULL &&
           auth_authorize(view->rules, view->principal, view->right, target) == AUTH_ALLOWED;
}

bool work_is_granted(const struct work *work, enum auth_right right)
{
    const struct dispatch_caller *caller = &work->call->caller;
    if (work->admission_rules == NULL) {
        return access_is_granted(work->dispatch, caller, right, (struct bytes){0});
    }
    return auth_authorize(work->admission_rules, caller->principal, right, (struct bytes){0}) ==
           AUTH_ALLOWED;
}
