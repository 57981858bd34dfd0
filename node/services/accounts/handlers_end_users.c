/* SetEndUser and GetEndUser. */
#include "base/errors.h"
#include "chat/end_users/end_user_queries.h"
#include "dispatch/login/end_user_login.h"
#include "services/accounts/account_calls.h"
#include "services/end_users/end_users.h"
#include "services/metadata/metadata.h"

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
        end_users_show(work, response.user,
                       &(struct end_user){bytes_of_text(request->subject), metadata});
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

const struct method_row end_user_methods[] = {
    METHOD(SET_END_USER, "SetEndUser", END_USERS_SET_RIGHT, METHOD_WRITES, set_prepare, set_applied,
           .format = COMMAND_END_USERS_FORMAT, .activity = "Changing an account"),
    METHOD(GET_END_USER, "GetEndUser", END_USERS_RIGHTS, 0, get_prepare, work_finish_with_outcome,
           get_read),
    {0},
};
