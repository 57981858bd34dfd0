/* SetEndUser and GetEndUser, and who sees what of an end user. */
#include "base/errors.h"
#include "chat/end_users/end_user_queries.h"
#include "chat/records/record_queries.h"
#include "dispatch/login/end_user_login.h"
#include "services/accounts/account_calls.h"
#include "services/end_users/end_users.h"
#include "services/metadata/metadata.h"

/* Of one call. An end user with one conversation takes at most three. */
#define SHARED_CHANNEL_STEPS_MAX 20000

/* ---- what others see ---- */

static void set_subject(struct work *work, Raftogram__V1__User *user, struct bytes subject)
{
    user->login_case = RAFTOGRAM__V1__USER__LOGIN_SUBJECT;
    user->subject = arena_text(&work->arena, subject);
}

int end_users_add_details(struct work *work, Raftogram__V1__User *const *users, size_t count)
{
    const struct principal *caller = work->call->caller.principal;
    if (principal_is_guest(caller)) {
        return 0;
    }
    struct chat *chat = work->dispatch->chat;
    const bool sees_all = work_is_granted(work, END_USERS_RIGHTS);
    size_t budget = SHARED_CHANNEL_STEPS_MAX;
    SCOPED(buf) memory = {};
    for (size_t i = 0; i < count; i++) {
        if (!users[i]->is_end_user) {
            continue;
        }
        const struct bytes id = bytes_of_text(users[i]->user_id);
        struct end_user end_user;
        int rc = CHAT_FIND(chat, &memory, &end_user, end_user_record, id);
        if (rc == 0 && sees_all) {
            set_subject(work, users[i], end_user.subject);
        } else if (rc == 0 && end_user.metadata.size > 0) {
            rc = chat_find_shared_channel(chat, id, bytes_of_text(caller->subject), &budget);
        }
        if (rc == 0) {
            metadata_map_set(&work->arena, &users[i]->base, end_user.metadata);
        } else if (rc != ERR_NOT_FOUND && rc != ERR_FULL) {
            return rc;
        }
    }
    return 0;
}

/* ---- methods ---- */

static bool check_subject(struct work *work, const char *subject)
{
    return accounts_check_enabled(work) &&
           (auth_is_subject(bytes_of_text(subject)) ||
            work_refuse_field(work, "INVALID_FIELD",
                              "subject must be 1 to 256 bytes without control characters"));
}

static bool refuse_subject(struct work *work)
{
    return work_fail(work, DISPATCH_ALREADY_EXISTS, "USER_EXISTS",
                     "this subject is an account's id, a configured name or a member of a private "
                     "channel: give end users subjects of their own, such as \"customer:17\"");
}

/* Only a caller with the permission may learn which names the configuration has. */
static void set_start(struct work *work)
{
    const Raftogram__V1__SetEndUserRequest *request = (const void *)work->call->request;
    if (end_user_is_reserved(accounts_work_of(work)->rules, bytes_of_text(request->subject))) {
        refuse_subject(work);
    } else {
        work_submit(work);
    }
}

static bool set_prepare(struct work *work)
{
    const Raftogram__V1__SetEndUserRequest *request = (const void *)work->call->request;
    struct account_work *task = accounts_begin(work, ACCOUNT_SET_NAME);
    SCOPED(buf) metadata = {};
    if (task == NULL || !check_subject(work, request->subject) ||
        !accounts_take_name(task, "display_name", request->display_name) ||
        !metadata_prepare(work, &request->base, &metadata)) {
        return false;
    }
    end_user_append_command((struct end_user_change){.operation = END_USER_SET,
                                                     .subject = bytes_of_text(request->subject),
                                                     .name = task->change.name,
                                                     .metadata = buf_bytes(&metadata)},
                            &work->command);
    work->start = set_start;
    return work_prepare_encoded(work);
}

static void set_applied(struct work *work)
{
    const Raftogram__V1__SetEndUserRequest *request = (const void *)work->call->request;
    if (work->request.outcome == NODE_OK && work->request.result.outcome == COMMAND_USER_EXISTS) {
        refuse_subject(work);
        return;
    }
    if (work_refuse_result(work)) {
        return;
    }
    Raftogram__V1__UserResponse response = RAFTOGRAM__V1__USER_RESPONSE__INIT;
    struct account account;
    struct bytes metadata;
    const int rc = end_user_result_decode(work->request.result.items, &account, &metadata);
    if (rc == 0) {
        response.user = accounts_create_user(work, &account, false);
        set_subject(work, response.user, bytes_of_text(request->subject));
        metadata_map_set(&work->arena, &response.user->base, metadata);
    }
    work_respond(work, rc, &response.base);
}

static bool get_prepare(struct work *work)
{
    const Raftogram__V1__GetEndUserRequest *request = (const void *)work->call->request;
    return check_subject(work, request->subject) && work_prepare_read(work);
}

static void get_read(struct work *work)
{
    const Raftogram__V1__GetEndUserRequest *request = (const void *)work->call->request;
    Raftogram__V1__UserResponse response = RAFTOGRAM__V1__USER_RESPONSE__INIT;
    uint8_t subject[ACCOUNT_KEY_BYTES];
    struct account account;
    account_subject_key(bytes_of_text(request->subject), subject);
    int rc = chat_find_end_user(work->dispatch->chat, subject, &work->command, &account);
    if (rc == ERR_NOT_FOUND) {
        work_refuse(work, COMMAND_USER_NOT_FOUND);
        return;
    }
    if (rc == 0) {
        response.user = accounts_create_user(work, &account, false);
        rc = end_users_add_details(work, &response.user, 1);
    }
    work_respond(work, rc, &response.base);
}

static const struct method_row methods[] = {
    METHOD(SET_END_USER, "SetEndUser", AUTH_PRIVATE_ACCESS, METHOD_WRITES, set_prepare, set_applied,
           .format = COMMAND_END_USERS_FORMAT, .activity = "Changing an account"),
    METHOD(GET_END_USER, "GetEndUser", END_USERS_RIGHTS, 0, get_prepare, work_finish_with_outcome,
           get_read),
    {0},
};

/* ---- commands ---- */

bool end_users_may_administer(const struct leader_check *leader, struct bytes subject)
{
    return (auth_cluster_rights(leader->rules, leader->principal) &
            end_users_rights_over(subject)) != 0;
}

/* For a first login, the follower has verified the token. */
static enum node_outcome check(const struct leader_check *leader, const struct command *command)
{
    struct end_user_change change;
    if (!auth_accounts_of(leader->rules)->is_enabled ||
        end_user_change_decode(command->value, &change) != 0 ||
        end_user_is_reserved(leader->rules, change.subject)) {
        return NODE_FORBIDDEN;
    }
    const bool is_allowed =
        change.operation == END_USER_ENROL ||
        (leader->principal != NULL && leader_check_has_rights(leader, AUTH_PRIVATE_ACCESS));
    return is_allowed ? NODE_OK : NODE_FORBIDDEN;
}

static const struct command_rule rules[] = {
    {COMMAND_END_USER, .check = check, .is_open = true, .is_of_accounts = true},
    {0},
};

static const struct refusal_row refusals[] = {
    {COMMAND_IS_END_USER, DISPATCH_FAILED_PRECONDITION, "IS_END_USER",
     "this account is an end user: it has no other login and no roles, is only in private "
     "channels, and is changed with SetEndUser"},
    {0},
};

const struct service end_users_service = {
    .methods = {methods}, .rules = rules, .refusals = refusals};
