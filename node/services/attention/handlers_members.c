/* The members of a public channel: those who have joined it. */
#include "base/errors.h"
#include "base/unconst.h"
#include "chat/attention/join_change.h"
#include "chat/attention/joined_readers.h"
#include "chat/messages/records.h"
#include "dispatch/access/sender_claims.h"
#include "dispatch/login/account_status.h"
#include "services/attention/attend.h"
#include "services/attention/attention.h"

#include <string.h>

/* ---- changes. They depend on accounts, so the node catches up before it decides ---- */

static bool deny(struct work *work, struct bytes channel_id, const char *rule)
{
    struct dispatch_call *call = work->call;
    dispatch_status_set(&call->status, DISPATCH_PERMISSION_DENIED, "FORBIDDEN", "%s", rule);
    trail_note_refusal(work->dispatch, &call->caller, NULL, call->method->name, channel_id,
                       call->status.reason);
    work_finish_denied(work);
    return false;
}

/* Apply reports an id without an account. False: the call has been ended. */
static bool check_readers(struct work *work, const struct join_change *change)
{
    bool has_guests = false;
    struct dispatch_status *status = &work->call->status;
    struct auth_rules *rules = auth_acquire(work->dispatch->options.auth);
    struct bytes list = change->user_ids;
    for (struct bytes id; status->code == DISPATCH_OK && account_list_next(&list, &id);) {
        struct principal *person = NULL;
        const enum auth_result result =
            account_is_id(id) ? account_status_find_subject(work->dispatch, rules, id, true,
                                                            (struct bytes){0}, &person)
                              : AUTH_TOKEN_INVALID;
        if (result == AUTH_NO_MEMORY) {
            dispatch_status_of_error(ERR_NOMEM, status);
        } else if (result == AUTH_USER_DISABLED ||
                   (result == AUTH_OK && !principal_is_guest(person) &&
                    auth_authorize(rules, person, AUTH_READ, change->channel_id) != AUTH_ALLOWED)) {
            dispatch_status_set(status, DISPATCH_FAILED_PRECONDITION, "CANNOT_READ",
                                "nobody was added: %s %s", (const char *)id.data,
                                result == AUTH_OK ? "has no role that allows reading this channel"
                                                  : "is disabled");
        }
        has_guests |= principal_is_guest(person);
        principal_drop(person);
    }
    auth_release(rules);
    if (has_guests &&
        !channel_access_allows_creator(work, change->channel_id, CHANNEL_ADD_GUESTS)) {
        return deny(work, change->channel_id,
                    "adding a guest to a public channel needs the permissions read and manage");
    }
    if (status->code != DISPATCH_OK) {
        dispatch_finish_work(work, NULL);
        return false;
    }
    return true;
}

/* False: the call has been ended. */
static bool prepare_change(struct work *work, struct join_change *change)
{
    struct channel_info channel;
    int rc = chat_find_channel(work->dispatch->chat, change->channel_id, &channel);
    if (rc != 0) {
        work_finish_with_error(work, rc);
        return false;
    }
    if ((change->options & JOINS_OF_ACCOUNTS) != 0 && !check_readers(work, change)) {
        return false;
    }
    SCOPED(buf) value = {};
    claims_write_joins(sender_claims_on(work, change->channel_id), change);
    join_change_encode(change, &value);
    struct command command = {.kind = COMMAND_CHANGE_JOINS, .value = buf_bytes(&value)};
    work_name_sender(work, &command);
    work->command.failed |= buf_failed(&value);
    return work_prepare_command(work, &command);
}

static bool prepare_addition(struct work *work)
{
    const Raftogram__V1__AddChannelMembersRequest *request = (const void *)work->call->request;
    struct join_change change = {
        .operation = JOINS_ADD,
        .options = dispatch_has_accounts(work->dispatch) ? JOINS_OF_ACCOUNTS : 0,
        .channel_id = bytes_of_text(request->channel_id),
    };
    if (!channel_access_allows_creator(work, change.channel_id, CHANNEL_ADD_MEMBERS)) {
        return deny(work, change.channel_id,
                    "adding people to a public channel needs the permission send");
    }
    SCOPED(buf) ids = {};
    for (size_t i = 0; i < request->n_user_ids; i++) {
        account_list_add(&ids, bytes_of_text(request->user_ids[i]));
    }
    change.user_ids = buf_bytes(&ids);
    work->command.failed |= buf_failed(&ids);
    return prepare_change(work, &change) && work_take_channel(work);
}

static bool prepare_removal(struct work *work)
{
    const Raftogram__V1__RemoveChannelMemberRequest *request = (const void *)work->call->request;
    const struct bytes channel_id = bytes_of_text(request->channel_id);
    if (!channel_access_allows_creator(work, channel_id, CHANNEL_REMOVE_MEMBERS)) {
        return deny(work, channel_id, work->call->method->row->forbidden);
    }
    return prepare_change(work, &(struct join_change){
                                    .operation = JOINS_REMOVE,
                                    .channel_id = channel_id,
                                    .user_ids = {request->user_id, strlen(request->user_id) + 1},
                                });
}

static void on_caught_up(struct work *work)
{
    const bool is_addition = work->call->method->id == DISPATCH_ADD_CHANNEL_MEMBERS;
    if (is_addition ? prepare_addition(work) : prepare_removal(work)) {
        work_submit(work);
    }
}

static void start_change(struct work *work)
{
    work_catch_up(work, on_caught_up);
}

bool attention_prepare_addition(struct work *work)
{
    work->start = start_change;
    return true;
}

/* Leaving needs no new format. */
bool attention_prepare_removal(struct work *work)
{
    const Raftogram__V1__RemoveChannelMemberRequest *request = (const void *)work->call->request;
    const struct principal *caller = work->call->caller.principal;
    if (caller != NULL &&
        (request->user_id[0] == '\0' || strcmp(request->user_id, caller->subject) == 0)) {
        return attend_prepare(work, request->channel_id, caller->subject,
                              (struct command){.operation = ATTENTION_LEAVE});
    }
    work->start = start_change;
    return true;
}

/* ---- the list ---- */

/* The list has room for one more than a page. */
static void respond(struct work *work, const struct joined_readers *list)
{
    Raftogram__V1__ListChannelMembersResponse response =
        RAFTOGRAM__V1__LIST_CHANNEL_MEMBERS_RESPONSE__INIT;
    struct bytes ids = buf_bytes(&list->ids);
    for (struct bytes id; response.n_members + 1 < list->limit && account_list_next(&ids, &id);) {
        Raftogram__V1__ChannelMember *row = PROTO_ADD(&work->arena, &response, members);
        row->user_id = unconst(id.data);
        row->first_sequence = 1;
    }
    response.has_more = list->count == list->limit;
    dispatch_finish_work(work, &response.base);
}

static void run_slice(struct reader_job *job, struct reader *thread)
{
    struct work *work = CONTAINER_OF(job, struct work, job);
    struct joined_readers *list = work->kept;
    const int rc = joined_readers_load(work->dispatch->chat, list);
    if (rc != 0) {
        work_finish_with_error(work, rc);
    } else if (list->is_paused) {
        work_post(work, run_slice);
    } else {
        respond(work, list);
    }
}

static void finish_list(void *kept)
{
    buf_finish(&((struct joined_readers *)kept)->ids);
}

void attention_list_members(struct work *work, const struct channel_info *channel)
{
    const Raftogram__V1__ListChannelMembersRequest *request = (const void *)work->call->request;
    struct joined_readers *list = ARENA_NEW(&work->arena, struct joined_readers);
    work_keep(work, list, finish_list);
    *list = (struct joined_readers){.life = channel_info_life(channel),
                                    .after = bytes_of_text(request->after_user_id),
                                    .limit = work_clamp_limit(request->limit) + 1};
    run_slice(&work->job, NULL);
}
