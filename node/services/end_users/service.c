/* Who sees what of an end user, and the leader's checks. */
#include "base/errors.h"
#include "chat/accounts/account_queries.h"
#include "chat/end_users/end_user_queries.h"
#include "chat/metadata/metadata_map.h"
#include "chat/records/record_queries.h"
#include "dispatch/login/end_user_login.h"
#include "services/end_users/end_users.h"

/* Of one call. An end user with one conversation takes at most three. */
#define SHARED_CHANNEL_STEPS_MAX 20000

/* ---- what others see ---- */

void end_users_show(struct work *work, Raftogram__V1__User *user, const struct end_user *end_user)
{
    if (end_user->subject.size > 0) {
        user->login_case = RAFTOGRAM__V1__USER__LOGIN_SUBJECT;
        user->subject = arena_text(&work->arena, end_user->subject);
    }
    metadata_map_set(&work->arena, &user->base, end_user->metadata);
}

int end_users_add_details(struct work *work, Raftogram__V1__User *const *users, size_t count)
{
    const struct principal *caller = work->call->caller.principal;
    if (principal_is_guest(caller)) {
        return 0;
    }
    struct chat *chat = work->dispatch->chat;
    /* NOLINTNEXTLINE(clang-analyzer-optin.core.EnumCastOutOfRange): the rights are bits */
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
        if (rc == 0 && !sees_all && end_user.metadata.size > 0) {
            rc = chat_find_shared_channel(chat, id, bytes_of_text(caller->subject), &budget);
        }
        if (rc == 0) {
            end_user.subject = sees_all ? end_user.subject : (struct bytes){0};
            end_users_show(work, users[i], &end_user);
        } else if (rc != ERR_NOT_FOUND && rc != ERR_FULL) {
            return rc;
        }
    }
    return 0;
}

/* ---- commands ---- */

/* A node that lags may not know a new end user, but it knows every older account of that form. */
uint32_t end_users_rights_over(struct chat *chat, struct bytes subject)
{
    if (!end_user_is_id(subject)) {
        return AUTH_USERS;
    }
    SCOPED(buf) memory = {};
    struct account account;
    const int rc = chat_find_account(chat, subject, &memory, &account);
    const bool is_end_user = rc == 0 ? account_is_end_user(&account) : rc == ERR_NOT_FOUND;
    return is_end_user ? END_USERS_RIGHTS : AUTH_USERS;
}

bool end_users_may_administer(const struct leader_check *leader, struct bytes subject)
{
    return (auth_cluster_rights(leader->rules, leader->principal) &
            end_users_rights_over(leader->dispatch->chat, subject)) != 0;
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
        (leader->principal != NULL && leader_check_has_rights(leader, END_USERS_SET_RIGHT));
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

const struct service end_users_service = {.rules = rules, .refusals = refusals};
