/* Proposes the command of an end user's first login. */
#include "dispatch/login/end_user_login.h"

#include "base/errors.h"
#include "base/memory.h"
#include "base/random.h"
#include "chat/end_users/end_user_queries.h"
#include "dispatch/dispatch_internal.h"
#include "dispatch/login/account_fields.h"

#include <stdlib.h>

struct enrol_request {
    struct node_request request;
    struct dispatch *dispatch;
    struct end_user_enrolment *enrolment;
    struct buf command;
    struct buf caller;
};

bool end_user_is_reserved(const struct auth_rules *rules, struct bytes subject)
{
    uint64_t roles;
    return auth_find_name(rules, subject, &roles) ||
           bytes_has_prefix(subject, bytes_of_text(AUTH_HOOK_PREFIX));
}

void end_user_append_command(struct end_user_change change, struct buf *out)
{
    uint8_t random[END_USER_ID_RANDOM_BYTES];
    char id[END_USER_ID_BYTES + 1];
    random_bytes(random, sizeof(random));
    end_user_make_id(random, id);
    change.new_id = bytes_of_text(id);
    end_user_change_append_command(&change, out);
}

bool end_user_may_be_unknown(struct dispatch *dispatch, const struct principal *token)
{
    if (token->kind != PRINCIPAL_TOKEN || token->standing.has_account ||
        atomic_load(&token->standing.as_of) != 0 || !chat_has_accounts(dispatch->chat)) {
        return false;
    }
    struct node_status node;
    node_get_status(dispatch->node, &node);
    if (node.raft.role == RAFT_LEADER || node.raft.leader == RAFT_NO_MEMBER) {
        return false;
    }
    SCOPED(buf) memory = {};
    struct account account;
    return chat_has_end_users(dispatch->chat) &&
           chat_find_end_user(dispatch->chat, token->standing.key, &memory, &account) != 0;
}

static void on_done(struct node_request *request)
{
    struct enrol_request *own = CONTAINER_OF(request, struct enrol_request, request);
    struct end_user_enrolment *enrolment = own->enrolment;
    enrolment->status = (struct dispatch_status){0};
    if (request->outcome != NODE_OK) {
        dispatch_status_of_outcome(own->dispatch, request, &enrolment->status);
    } else if (request->result.outcome == COMMAND_USER_EXISTS) {
        dispatch_status_of_login(own->dispatch, AUTH_TOKEN_INVALID,
                                 "it has end_user, but its subject is an account, a configured "
                                 "name or a member of a private channel",
                                 &enrolment->status);
    } else if (request->result.outcome != COMMAND_OK) {
        dispatch_status_of_refusal(request->result.outcome, &enrolment->status);
    }
    buf_finish(&own->command);
    buf_finish(&own->caller);
    free(own);
    enrolment->done(enrolment);
}

void end_user_enrol(struct dispatch *dispatch, struct end_user_enrolment *enrolment)
{
    const struct bytes subject = bytes_of_text(enrolment->token->subject);
    struct enrol_request *own = NEW(struct enrol_request);
    SCOPED(buf) name = {};
    accounts_clean_name(enrolment->token->profile.end_user_name, &name);
    end_user_append_command((struct end_user_change){.operation = END_USER_ENROL,
                                                     .subject = subject,
                                                     .name = buf_bytes(&name)},
                            &own->command);
    access_describe(dispatch, &(struct dispatch_caller){0}, dispatch_method(DISPATCH_LOGIN),
                    &own->caller);
    own->dispatch = dispatch;
    own->enrolment = enrolment;
    own->request = (struct node_request){
        .kind = NODE_REQUEST_COMMAND,
        .deadline_ns = UINT64_MAX,
        .may_forward = true,
        .may_repeat = true,
        .command = own->command.data,
        .command_size = (uint32_t)own->command.size,
        .caller = buf_bytes(&own->caller),
        .done = on_done,
    };
    struct auth_rules *rules = auth_acquire(dispatch->options.auth);
    const bool is_reserved = end_user_is_reserved(rules, subject);
    auth_release(rules);
    if (is_reserved) {
        own->request.result.outcome = COMMAND_USER_EXISTS;
        on_done(&own->request);
        return;
    }
    const bool has_failed =
        buf_failed(&name) || buf_failed(&own->command) || buf_failed(&own->caller);
    const int rc = has_failed ? ERR_NOMEM : node_submit(dispatch->node, &own->request);
    if (rc != 0) {
        own->request.outcome = rc == ERR_CLOSED ? NODE_DRAINING : NODE_OVERLOADED;
        on_done(&own->request);
    }
}
