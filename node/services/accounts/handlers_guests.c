/* SetGuest, and the fields of CreateInvite that are about guests and channels. */
#include "base/cluster_time.h"
#include "base/errors.h"
#include "chat/attention/attention_queries.h"
#include "chat/guests/guest.h"
#include "dispatch/login/account_status.h"
#include "services/accounts/account_calls.h"

#include <stdio.h>

#define LISTED_AT_ONCE 256

static bool take_guest(struct account_work *task, bool is_guest, const char *field,
                       int64_t until_ms)
{
    task->change.is_extended = task->change.is_of_guests = true;
    task->change.options |= is_guest ? ACCOUNT_WITH_GUEST : 0;
    task->change.until_ms = (uint64_t)until_ms;
    if (until_ms == 0 || (until_ms > 0 && is_guest)) {
        return true;
    }
    return work_fail(task->work, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD", "%s %s", field,
                     is_guest ? "must not be negative" : "needs is_guest");
}

/* ---- CreateInvite ---- */

static const char *find_fault(const Raftogram__V1__CreateInviteRequest *request)
{
    if (request->user_id[0] != '\0') {
        return "an invite with user_id is for an existing account: use SetGuest and "
               "AddChannelMembers instead of is_guest and channel_ids";
    }
    if (request->guest_until_unix_ms > 0 && request->guest_until_unix_ms <= cluster_time_ms()) {
        return "guest_until_unix_ms must be in the future";
    }
    const char *fault = request->n_channel_ids > ACCOUNT_INVITE_CHANNELS_MAX
                            ? "channel_ids must have at most 50 ids"
                            : NULL;
    for (size_t i = 0; fault == NULL && i < request->n_channel_ids; i++) {
        fault = dispatch_channel_id_fault(request->channel_ids[i]);
    }
    return fault;
}

bool accounts_take_invited_channels(struct account_work *task,
                                    const Raftogram__V1__CreateInviteRequest *request)
{
    if (!request->is_guest && request->n_channel_ids == 0 && request->guest_until_unix_ms == 0) {
        return true;
    }
    const char *fault = find_fault(request);
    if (fault != NULL) {
        return work_refuse_field(task->work, "INVALID_FIELD", fault);
    }
    for (size_t i = 0; i < request->n_channel_ids; i++) {
        account_list_add(&task->channels, bytes_of_text(request->channel_ids[i]));
    }
    return take_guest(task, request->is_guest, "guest_until_unix_ms", request->guest_until_unix_ms);
}

/* ---- SetGuest ---- */

/* The search for the joined channels that the person's roles allow them to read. */
struct survey {
    struct principal *person;
    struct chat_reader reader;
    size_t count;
    char after[COMMAND_ID_BYTES_MAX + 1];
};

/* Errors: ERR_FULL (there are too many), those of the store. */
static int consider(struct account_work *task, struct survey *survey, struct bytes id)
{
    struct chat *chat = task->work->dispatch->chat;
    struct channel_info channel;
    struct reader_state state = {0};
    if (auth_authorize(task->rules, survey->person, AUTH_READ, id) != AUTH_ALLOWED) {
        return 0;
    }
    int rc = chat_find_kept_channel(chat, id, &channel);
    rc = rc == 0 ? chat_find_reader_state(chat, &channel, &survey->reader, &state) : rc;
    if (rc == 0 && state.is_joined) {
        account_list_add(&task->channels, id);
        rc = ++survey->count > ACCOUNT_GUEST_CHANNELS_MAX ? ERR_FULL : 0;
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

static void end_survey(struct work *work, int rc)
{
    struct survey *survey = work->progress;
    if (survey != NULL) {
        principal_drop(survey->person);
    }
    work->progress = NULL;
    if (rc == ERR_FULL) {
        (void)work_refuse(work, COMMAND_TOO_MANY_GUEST_CHANNELS);
    } else if (rc != 0) {
        work_finish_with_error(work, rc);
    } else if (accounts_encode(work->kept)) {
        work_submit(work);
    }
}

static void run_slice(struct reader_job *job, struct reader *reader)
{
    struct work *work = CONTAINER_OF(job, struct work, job);
    struct survey *survey = work->progress;
    SCOPED(buf) ids = {};
    int rc = chat_list_joined(work->dispatch->chat, &survey->reader, bytes_of_text(survey->after),
                              (struct bytes){0}, LISTED_AT_ONCE, &ids);
    const bool has_more = ids.size > 0;
    struct bytes rest = buf_bytes(&ids);
    for (struct bytes id; rc == 0 && account_list_next(&rest, &id);) {
        (void)snprintf(survey->after, sizeof(survey->after), "%s", (const char *)id.data);
        rc = consider(work->kept, survey, id);
    }
    if (rc == 0 && has_more) {
        work_post(work, run_slice);
    } else {
        end_survey(work, rc);
    }
}

/* Leaves `person` NULL if there is nothing to find. Apply reports a missing account. */
static int open_survey(struct account_work *task, struct survey *survey)
{
    struct chat *chat = task->work->dispatch->chat;
    const struct bytes id = task->change.user_id;
    SCOPED(buf) memory = {};
    struct account account;
    int rc = chat_find_account(chat, id, &memory, &account);
    if (rc == 0 && !account_is_guest(&account)) {
        rc =
            auth_from_account(task->rules, id, account_status_role_bits(task->rules, account.roles),
                              PRINCIPAL_NEVER, &survey->person);
        rc = rc == 0 ? chat_find_reader(chat, id, true, &survey->reader) : rc;
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

/* Returns the roles that a guest will have as a member. One who has none gets those of a newcomer,
 * which the command then names. */
static uint64_t choose_roles(struct account_work *task, const struct account *guest)
{
    if (guest->roles.size > 0 || (guest->flags & ACCOUNT_IS_BOT) != 0) {
        return account_status_role_bits(task->rules, guest->roles);
    }
    const uint64_t bits = auth_newcomer_roles(task->rules);
    const char *name;
    for (size_t i = 0; (name = auth_role_name(task->rules, i)) != NULL; i++) {
        if ((bits & auth_role_bit(task->rules, bytes_of_text(name))) != 0) {
            account_list_add(&task->roles, bytes_of_text(name));
        }
    }
    return bits;
}

/* Errors: ERR_ACCESS (the roles do not allow reading one of them), those of the store. */
static int check_kept_channels(struct account_work *task, const struct account *guest)
{
    struct chat *chat = task->work->dispatch->chat;
    struct principal *member = NULL;
    SCOPED(buf) channels = {};
    int rc = auth_from_account(task->rules, task->change.user_id, choose_roles(task, guest),
                               PRINCIPAL_NEVER, &member);
    rc = rc == 0 ? chat_list_guest_channels(chat, member->standing.key, &channels) : rc;
    struct bytes rest = buf_bytes(&channels);
    for (struct bytes id; rc == 0 && account_list_next(&rest, &id);) {
        rc = auth_authorize(task->rules, member, AUTH_READ, id) == AUTH_ALLOWED ? 0 : ERR_ACCESS;
    }
    principal_drop(member);
    return rc;
}

/* A guest who becomes a member keeps their channels. Apply reports a missing account. */
static void submit_membership(struct account_work *task)
{
    struct work *work = task->work;
    struct chat *chat = work->dispatch->chat;
    SCOPED(buf) memory = {};
    struct account account;
    int rc = chat_find_account(chat, task->change.user_id, &memory, &account);
    if (rc == 0 && account_is_guest(&account)) {
        rc = check_kept_channels(task, &account);
    }
    if (rc == ERR_ACCESS) {
        work_fail(work, DISPATCH_FAILED_PRECONDITION, "CANNOT_READ",
                  "as a member, this guest could not read all of their channels: first "
                  "give them a role that allows it, or remove them from those channels");
    } else {
        end_survey(work, rc == ERR_NOT_FOUND ? 0 : rc);
    }
}

static void begin_survey(struct work *work)
{
    struct account_work *task = accounts_work_of(work);
    if ((task->change.options & ACCOUNT_WITH_GUEST) == 0) {
        submit_membership(task);
        return;
    }
    struct survey *survey = work->progress = ARENA_NEW(&work->arena, struct survey);
    int rc = open_survey(task, survey);
    if (rc == 0 && survey->person != NULL) {
        work_post(work, run_slice);
    } else {
        end_survey(work, rc);
    }
}

/* Apply knows no roles, so the command names the channels that a new guest may read. */
static void set_guest_start(struct work *work)
{
    work_catch_up(work, begin_survey);
}

static bool set_guest_prepare(struct work *work)
{
    const Raftogram__V1__SetGuestRequest *request = (const void *)work->call->request;
    struct account_work *task = accounts_begin(work, ACCOUNT_SET_GUEST);
    if (task == NULL || !accounts_take_subject(task, request->user_id) ||
        !take_guest(task, request->is_guest, "until_unix_ms", request->until_unix_ms)) {
        return false;
    }
    work->waives_recent_login =
        request->is_guest || !accounts_has_powerful_roles(work, task->change.user_id);
    work->start = set_guest_start;
    return true;
}

static bool set_guest_event(const struct command *command, struct admin_event *out)
{
    return accounts_find_event(command, ACCOUNT_SET_GUEST, out);
}

const struct method_row guest_methods[] = {
    METHOD(SET_GUEST, "SetGuest", AUTH_USERS, METHOD_WRITES | METHOD_AUDITED | METHOD_RECENT_LOGIN,
           set_guest_prepare, accounts_respond_user, .event = set_guest_event,
           .activity = "Changing an account"),
    {0},
};
