/* raftogram.v1.Import: ImportUser, which takes its fields as CreateUser does. */
#include "base/errors.h"
#include "base/unconst.h"
#include "chat/accounts/account_command.h"
#include "chat/import/import_queries.h"
#include "raftogram/v1/import.pb-c.h"
#include "services/accounts/account_calls.h"

static bool import_prepare(struct work *work)
{
    const Raftogram__V1__ImportUserRequest *request = (const void *)work->call->request;
    const struct bytes key = bytes_of_text(request->source_key);
    const struct bytes email = bytes_of_text(request->is_bot ? "" : request->email);
    if (key.size == 0 || key.size > IMPORT_KEY_BYTES_MAX) {
        return work_refuse_field(work, "INVALID_FIELD", "source_key must be 1 to 1024 bytes");
    }
    if (email.size > 0 && !accounts_is_email(email)) {
        return work_refuse_field(work, "INVALID_FIELD",
                                 "email must be an address with an @, of at most 254 bytes");
    }
    struct account_work *task = accounts_begin(work, ACCOUNT_IMPORT);
    if (task == NULL || !accounts_take_id(task, request->user_id) ||
        !accounts_take_display_name(task, request->display_name) ||
        !accounts_take_roles(task, request->roles, request->n_roles)) {
        return false;
    }
    SCOPED(buf) reserved = {};
    accounts_list_reserved(task->rules, task->change.user_id, &reserved);
    import_hash_source(key, task->proof);
    task->change.proof = (struct bytes){task->proof, sizeof(task->proof)};
    task->change.email = email;
    task->change.reserved = buf_bytes(&reserved);
    task->change.options = (request->is_bot ? ACCOUNT_WITH_BOT : 0u) |
                           (request->is_disabled ? ACCOUNT_WITH_DISABLED : 0u) |
                           (request->use_existing ? ACCOUNT_WITH_EXISTING : 0u);
    task->change.is_of_guests = request->is_guest && !request->use_existing;
    task->change.options |= task->change.is_of_guests ? ACCOUNT_WITH_GUEST : 0u;
    work->command.failed = buf_failed(&reserved);
    if (!accounts_encode(task)) {
        return false;
    }
    work->request.may_repeat = true;
    work->request.kind = request->dry_run ? NODE_REQUEST_READ : NODE_REQUEST_COMMAND;
    return true;
}

static void respond(struct work *work, const char *user_id, bool is_created, bool is_erased)
{
    Raftogram__V1__ImportUserResponse response = RAFTOGRAM__V1__IMPORT_USER_RESPONSE__INIT;
    response.user_id = unconst(user_id);
    response.created = is_created;
    response.is_erased = is_erased;
    dispatch_finish_work(work, &response.base);
}

static void run_dry(struct reader_job *job, struct reader *reader)
{
    struct work *work = CONTAINER_OF(job, struct work, job);
    struct command command;
    struct account_change change;
    struct import_user_preview preview;
    int rc = command_decode(buf_bytes(&work->command), &command);
    rc = rc == 0 ? command_read_account(&command, &change) : rc;
    rc = rc == 0 ? chat_preview_import_user(work->dispatch->chat, &change, &preview) : rc;
    if (rc == 0) {
        respond(work, preview.id, preview.is_created, preview.is_erased);
    } else if (rc == ERR_NOT_FOUND) {
        (void)work_refuse(work, COMMAND_USER_NOT_FOUND);
    } else {
        work_finish_with_error(work, rc);
    }
}

static void import_applied(struct work *work)
{
    if (work->request.kind == NODE_REQUEST_READ && work->request.outcome == NODE_OK) {
        work_post(work, run_dry);
        return;
    }
    const Raftogram__V1__User *user = accounts_user_of_result(work);
    if (user != NULL) {
        respond(work, user->user_id, work->request.result.created, user->is_erased);
    }
}

static bool import_event(const struct command *command, struct admin_event *out)
{
    return accounts_find_event(command, ACCOUNT_IMPORT, out) && admin_event_defer(out);
}

const struct method_row import_user_methods[] = {
    METHOD(IMPORT_USER, "ImportUser", AUTH_USERS,
           METHOD_WRITES | METHOD_AUDITED | METHOD_RECENT_LOGIN, import_prepare, import_applied,
           .event = import_event),
    {0},
};
