/* Fields, commands and results of raftogram.v1.Accounts. */
#include "services/accounts/account_calls.h"

#include "base/cluster_time.h"
#include "base/errors.h"
#include "base/hex.h"
#include "base/text_file.h"
#include "chat/accounts/account_command.h"
#include "chat/mail/mail.h"
#include "dispatch/access/grants.h"
#include "dispatch/handler.h"
#include "dispatch/login/account_status.h"
#include "services/accounts/accounts.h"
#include "services/accounts/skeleton.h"
#include "services/mail/mail.h"
#include "services/profiles/profiles.h"

#include <string.h>

/* ---- requests ---- */

static void finish_work(void *kept)
{
    struct account_work *task = kept;
    auth_release(task->rules);
    principal_drop(task->caller);
    buf_finish(&task->roles);
    buf_finish(&task->admin_roles);
    buf_finish(&task->folded);
    buf_finish(&task->previous);
    buf_finish(&task->channels);
    mail_destroy(task->notice);
    explicit_bzero(task, sizeof(*task));
}

struct account_work *accounts_begin(struct work *work, enum account_operation operation)
{
    if (!accounts_check_enabled(work)) {
        return NULL;
    }
    struct account_work *task = ARENA_NEW(&work->arena, struct account_work);
    work_keep(work, task, finish_work);
    struct principal *caller = work->call->caller.principal;
    task->work = work;
    task->caller = caller != NULL ? principal_keep(caller) : NULL;
    task->rules = auth_acquire(work->dispatch->options.auth);
    task->change.operation = operation;
    task->change.actor = bytes_of_text(caller != NULL ? caller->subject : "");
    task->change.is_extended = operation > ACCOUNT_REVOKE;
    if (operation == ACCOUNT_SET_ROLES || operation == ACCOUNT_SET_DISABLED ||
        operation == ACCOUNT_LINK || operation == ACCOUNT_CREATE_TICKET ||
        operation == ACCOUNT_SET_GUEST) {
        accounts_list_roles(task->rules, auth_roles_with(task->rules, AUTH_USERS),
                            &task->admin_roles);
    }
    return task;
}

bool accounts_take_id(struct account_work *task, const char *user_id)
{
    task->change.user_id = bytes_of_text(user_id);
    return account_is_id(task->change.user_id) ||
           work_refuse_field(task->work, "INVALID_FIELD",
                             "user_id must be 1 to 32 lower-case letters, digits, - and _, and "
                             "start with a letter");
}

bool accounts_take_subject(struct account_work *task, const char *subject)
{
    task->change.user_id = bytes_of_text(subject);
    return auth_is_subject(task->change.user_id) ||
           work_refuse_field(task->work, "INVALID_FIELD",
                             "user_id must be 1 to 256 bytes without control characters");
}

bool accounts_take_name(struct account_work *task, const char *field, const char *name)
{
    struct bytes text = text_trim(bytes_of_text(name));
    if (text.size > 0 && (text.size > ACCOUNT_NAME_BYTES_MAX || !auth_is_subject(text))) {
        return work_fail(task->work, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD",
                         "%s must be at most %d bytes, without control characters", field,
                         ACCOUNT_NAME_BYTES_MAX);
    }
    task->change.name = text;
    return true;
}

bool accounts_take_display_name(struct account_work *task, const char *name)
{
    if (!accounts_take_name(task, "display_name", name)) {
        return false;
    }
    accounts_fold(task->change.name, ACCOUNT_FOLDED_BYTES_MAX, &task->folded);
    return true;
}

bool accounts_has_powerful_roles(const struct work *work, struct bytes subject)
{
    struct auth_rules *rules = auth_acquire(work->dispatch->options.auth);
    SCOPED(buf) memory = {};
    struct account account;
    uint64_t bits = UINT64_MAX;
    int rc = chat_find_account(work->dispatch->chat, subject, &memory, &account);
    if (rc == 0) {
        bits = account_status_role_bits(rules, account.roles);
    } else if (rc == ERR_NOT_FOUND) {
        (void)auth_find_name(rules, subject, &bits);
    }
    const bool is_powerful = grants_are_powerful(rules, bits);
    auth_release(rules);
    return is_powerful;
}

bool accounts_take_roles(struct account_work *task, char *const *roles, size_t count)
{
    uint64_t bits = 0;
    for (size_t i = 0; i < count; i++) {
        struct bytes role = bytes_of_text(roles[i]);
        uint64_t bit = auth_role_bit(task->rules, role);
        /* Others are denied later, and must not learn which roles exist. */
        if (bit == 0 && accounts_is_admin(task->work)) {
            bool is_shown = role.size <= AUTH_ROLE_BYTES_MAX && auth_is_subject(role);
            return work_fail(task->work, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD",
                             "roles: auth.roles has no role \"%s\"", is_shown ? roles[i] : "...");
        }
        bits |= bit;
    }
    accounts_list_roles(task->rules, bits, &task->roles);
    task->work->waives_recent_login = !grants_are_powerful(task->rules, bits);
    return true;
}

bool accounts_take_ttl(struct account_work *task, uint64_t ttl_ms)
{
    task->change.ttl_ms = ttl_ms;
    return ttl_ms <= ACCOUNT_TTL_MS_MAX ||
           work_refuse_field(task->work, "INVALID_FIELD", "ttl_ms must be at most 100 years");
}

bool accounts_take_secret(struct account_work *task, const char *prefix)
{
    if (auth_create_secret(prefix, &task->secret) != 0) {
        work_finish_with_error(task->work, ERR_NOMEM);
        return false;
    }
    task->change.token = (struct bytes){task->secret.digest, sizeof(task->secret.digest)};
    return true;
}

bool accounts_check_free(struct account_work *task)
{
    uint64_t roles;
    if (accounts_is_reserved(task->change.user_id)) {
        return work_refuse(task->work, COMMAND_USER_EXISTS);
    }
    return !auth_find_name(task->rules, task->change.user_id, &roles) ||
           work_refuse(task->work, COMMAND_USER_EXISTS);
}

bool accounts_check_sign_on(struct account_work *task)
{
    if (auth_accounts_of(task->rules)->oidc.issuer[0] != '\0') {
        return true;
    }
    return work_fail(task->work, DISPATCH_FAILED_PRECONDITION, "SIGN_ON_DISABLED",
                     "single sign-on is off: see auth.oidc.issuer");
}

bool accounts_take_caller(struct account_work *task)
{
    task->change.user_id = task->change.actor;
    return task->caller->standing.has_account || work_refuse(task->work, COMMAND_USER_NOT_FOUND);
}

bool accounts_encode(struct account_work *task)
{
    struct buf *command = &task->work->command;
    task->change.roles = buf_bytes(&task->roles);
    task->change.admin_roles = buf_bytes(&task->admin_roles);
    task->change.folded = buf_bytes(&task->folded);
    task->change.previous = buf_bytes(&task->previous);
    task->change.channels = buf_bytes(&task->channels);
    task->work->request.lifetime_ms = task->change.ttl_ms;
    account_change_append_command(&task->change, command);
    command->failed |= buf_failed(&task->roles) || buf_failed(&task->admin_roles) ||
                       buf_failed(&task->folded) || buf_failed(&task->previous) ||
                       buf_failed(&task->channels);
    return work_prepare_encoded(task->work);
}

/* ---- results ---- */

void accounts_respond_empty(struct work *work)
{
    if (!accounts_refuse_result(work)) {
        work_respond_empty(work);
    }
}

bool accounts_forbid(struct work *work, const char *text)
{
    return work_fail(work, DISPATCH_PERMISSION_DENIED, "FORBIDDEN", "%s", text);
}

bool accounts_is_admin(const struct work *work)
{
    return access_is_granted(work->dispatch, &work->call->caller, AUTH_USERS, (struct bytes){0});
}

char *accounts_avatar_url(struct arena *arena, struct bytes id,
                          const uint8_t version[ACCOUNT_AVATAR_VERSION_BYTES])
{
    char digits[2 * ACCOUNT_AVATAR_VERSION_BYTES + 1];
    hex_write(version, ACCOUNT_AVATAR_VERSION_BYTES, digits);
    return arena_printf(arena, ACCOUNTS_AVATARS_PATH "%.*s/%s", (int)id.size, (const char *)id.data,
                        digits);
}

static Raftogram__V1__User *create_named_user(struct arena *arena, const struct account *account)
{
    Raftogram__V1__User *user = proto_new(arena, &raftogram__v1__user__descriptor);
    user->user_id = arena_text(arena, account->id);
    user->display_name = account->name.size > 0 ? arena_text(arena, account->name) : user->user_id;
    return user;
}

static void fill_profile(struct arena *arena, const struct account *account,
                         Raftogram__V1__User *user)
{
    bool is_quiet = (account->flags & ACCOUNT_IS_QUIET) != 0;
    if ((account->status.size > 0 || is_quiet) &&
        account_is_status_current(account, (uint64_t)cluster_time_ms())) {
        Raftogram__V1__UserStatus *status = PROTO_SET(arena, user, status);
        status->text = arena_text(arena, account->status);
        status->until_unix_ms = (int64_t)account->status_until_ms;
        status->is_quiet = is_quiet;
    }
    if (account->avatar_version.size == ACCOUNT_AVATAR_VERSION_BYTES) {
        user->avatar_url = accounts_avatar_url(arena, account->id, account->avatar_version.data);
    }
}

/* Only the user and admins see these fields. */
static void fill_private(struct work *work, const struct account *account,
                         Raftogram__V1__User *user)
{
    PROTO_ADD_TEXTS(&work->arena, user, roles, account->roles);
    user->is_erasing = (account->flags & ACCOUNT_IS_ERASING) != 0;
    if ((account->flags & ACCOUNT_IS_UNCLAIMED) != 0) {
        user->claim_case = RAFTOGRAM__V1__USER__CLAIM_IS_UNCLAIMED;
        user->is_unclaimed = true;
    }
    if ((account->flags & ACCOUNT_IS_PROVISIONED) != 0) {
        user->provisioning_case = RAFTOGRAM__V1__USER__PROVISIONING_IS_PROVISIONED;
        user->is_provisioned = true;
    }
    user->has_second_factor = account_has_second_factor(account);
    user->guest_until_unix_ms = (int64_t)account->guest_until_ms;
    user->is_external = (account->flags & ACCOUNT_IS_EXTERNAL) != 0;
    user->email = arena_text(&work->arena, account->email);
    user->is_email_confirmed = account_has_proven_email(account);
    struct auth_rules *rules = auth_acquire(work->dispatch->options.auth);
    user->needs_second_factor = account_status_needs_factor(rules, account);
    if (account_status_needs_sign_on(rules, account)) {
        user->sign_on_case = RAFTOGRAM__V1__USER__SIGN_ON_NEEDS_SIGN_ON;
        user->needs_sign_on = true;
    }
    auth_release(rules);
}

Raftogram__V1__User *accounts_create_user(struct work *work, const struct account *account,
                                          bool is_whole)
{
    Raftogram__V1__User *user = create_named_user(&work->arena, account);
    user->is_bot = (account->flags & ACCOUNT_IS_BOT) != 0;
    user->is_disabled = (account->flags & ACCOUNT_IS_DISABLED) != 0;
    user->is_erased = (account->flags & ACCOUNT_IS_ERASED) != 0;
    user->is_guest = account_is_guest(account);
    if (account_is_end_user(account)) {
        user->end_user_case = RAFTOGRAM__V1__USER__END_USER_IS_END_USER;
        user->is_end_user = true;
    }
    fill_profile(&work->arena, account, user);
    if (is_whole) {
        fill_private(work, account, user);
    }
    return user;
}

bool accounts_needs_id(struct dispatch *dispatch, const struct account *account)
{
    struct account_indexes *indexes = dispatch_state_of(dispatch, &accounts_service);
    SCOPED(arena) arena = {};
    Raftogram__V1__User *user = create_named_user(&arena, account);
    namesakes_mark(&indexes->namesakes, &user, 1);
    return user->is_name_shared || skeleton_is_misleading(bytes_of_text(user->display_name));
}

Raftogram__V1__User *accounts_user_of_result(struct work *work)
{
    if (accounts_refuse_result(work)) {
        return NULL;
    }
    struct account account;
    const struct bytes items = work->request.result.items;
    if (items.size == 0 || RECORD_DECODE(account_record, items, &account) != 0) {
        work_fail(work, DISPATCH_ABORTED, "COMMIT_UNKNOWN",
                  "out of memory after the change was proposed");
        return NULL;
    }
    return accounts_create_user(work, &account, true);
}

static void mark_and_respond(struct reader_job *job, struct reader *reader)
{
    struct work *work = CONTAINER_OF(job, struct work, job);
    struct account_work *task = accounts_work_of(work);
    namesakes_mark(&accounts_indexes_of(work)->namesakes, &task->user, 1);
    (void)profiles_show(work, task->user); /* the change has succeeded, so no error fits */
    task->respond(work, task->user);
}

/* The node's thread must not wait for the index, which may have to be built. */
void accounts_respond_with(struct work *work,
                           void (*respond)(struct work *work, Raftogram__V1__User *user))
{
    Raftogram__V1__User *user = accounts_user_of_result(work);
    if (user != NULL) {
        accounts_work_of(work)->user = user;
        accounts_work_of(work)->respond = respond;
        work_post(work, mark_and_respond);
    }
}

static void respond_user(struct work *work, Raftogram__V1__User *user)
{
    Raftogram__V1__UserResponse response = RAFTOGRAM__V1__USER_RESPONSE__INIT;
    response.user = user;
    dispatch_finish_work(work, &response.base);
}

void accounts_respond_user(struct work *work)
{
    accounts_respond_with(work, respond_user);
}

void accounts_respond_result(struct work *work)
{
    if (accounts_begin(work, ACCOUNT_LOGIN) != NULL) {
        accounts_respond_user(work);
    }
}

bool accounts_find_event(const struct command *command, enum account_operation operation,
                         struct admin_event *out)
{
    struct account_change change;
    if ((command->kind != COMMAND_ACCOUNT && command->kind != COMMAND_ACCOUNT_EXTENDED &&
         command->kind != COMMAND_GUEST) ||
        command_read_account(command, &change) != 0 || change.operation != operation) {
        return false;
    }
    out->target = change.user_id;
    return change.user_id.size > 0 || admin_event_defer(out);
}
