/* Looks up whether a caller without a permission of `conversations` is a bot, or the owner. */
#include "dispatch/access/adding.h"

#include "base/errors.h"
#include "base/unconst.h"
#include "chat/accounts/account_queries.h"
#include "chat/messages/records.h"

#include <string.h>

static bool is_allowed_to_any_member(struct caller_facts caller)
{
    caller.is_member = true;
    caller.is_owner = false;
    return channel_allows(&(struct channel_facts){.is_private = true}, &caller, CHANNEL_ADD_OTHERS);
}

void adding_describe(const struct access_view *view, struct caller_facts *caller)
{
    const struct principal *principal = view->principal;
    if (principal == NULL || caller->is_guest || is_allowed_to_any_member(*caller) ||
        !auth_accounts_of(view->rules)->is_enabled) {
        return;
    }
    SCOPED(buf) memory = {};
    struct account account;
    caller->is_bot =
        chat_find_account(view->chat, bytes_of_text(principal->subject), &memory, &account) == 0 &&
        (account.flags & ACCOUNT_IS_BOT) != 0;
}

/* Errors: ERR_ACCESS, ERR_NOT_FOUND (the caller is in no such private channel), those of the store.
 */
static int decide(const struct access_view *view, struct bytes id)
{
    struct caller_facts caller = channel_access_describe(view, id);
    adding_describe(view, &caller);
    if (view->principal == NULL || !conversation_may_be_private(id) ||
        is_allowed_to_any_member(caller)) {
        return 0;
    }
    SCOPED(buf) memory = {};
    struct channel_info channel;
    struct conversation conversation;
    int rc = channel_access_find_own(view->chat, id, view->principal->standing.key, &channel);
    if (rc == 0) {
        rc = chat_find_conversation(view->chat, &channel, &memory);
    }
    if (rc == 0) {
        rc = RECORD_DECODE(conversation_record, buf_bytes(&memory), &conversation);
    }
    if (rc != 0) {
        return rc;
    }
    struct channel_facts facts = {0};
    caller = channel_access_describe_in(view, &channel, &conversation, &facts);
    return channel_check(&facts, &caller, CHANNEL_ADD_OTHERS) == COMMAND_FORBIDDEN ? ERR_ACCESS : 0;
}

static int decide_for_call(const struct work *work, struct bytes id)
{
    struct access_view view;
    (void)access_open_view(work->dispatch, &work->call->caller, AUTH_READ, &view);
    const int rc = decide(&view, id);
    access_close_view(&view);
    return rc;
}

bool adding_check(struct work *work, struct bytes channel_id)
{
    const int rc = decide_for_call(work, channel_id);
    if (rc == ERR_ACCESS) {
        work->is_denied = true;
        return work_fail(work, DISPATCH_PERMISSION_DENIED, "FORBIDDEN",
                         "adding others to the private channel %.*s needs the permission "
                         "conversations: [create], [manage] or [access]: ask its owner",
                         (int)channel_id.size, (const char *)channel_id.data);
    }
    if (rc != 0 && rc != ERR_NOT_FOUND) {
        work_finish_with_error(work, rc);
        return false;
    }
    return true;
}

static const char *channel_of(const struct work *work)
{
    const Raftogram__V1__AddChannelMembersRequest *request = (const void *)work->call->request;
    return request->channel_id;
}

/* An outsider is refused here too, since they might be a member by the time of apply. */
static void submit_if_allowed(struct work *work)
{
    struct channel_info channel;
    if (work_find_channel(work, channel_of(work), &channel) &&
        adding_check(work, bytes_of_text(channel_of(work)))) {
        work_submit(work);
    }
}

static void catch_up(struct work *work)
{
    work_catch_up(work, submit_if_allowed);
}

static bool names_others(const struct work *work)
{
    const Raftogram__V1__AddChannelMembersRequest *request = (const void *)work->call->request;
    const struct principal *caller = work->call->caller.principal;
    return caller != NULL &&
           (request->n_user_ids != 1 || strcmp(request->user_ids[0], caller->subject) != 0);
}

/* The caller may just have become the owner, so only a node that has caught up refuses. */
void adding_prepare(struct work *work)
{
    const bool is_allowed =
        !names_others(work) || decide_for_call(work, bytes_of_text(channel_of(work))) == 0;
    work->start = is_allowed ? NULL : catch_up;
}

enum node_outcome adding_check_forwarded(const struct leader_check *leader,
                                         const struct command *command)
{
    const struct access_view view = {.chat = leader->dispatch->chat,
                                     .rules = unconst(leader->rules),
                                     .principal = leader->principal};
    const bool is_own =
        account_list_count(command->payload) == 1 &&
        account_list_has(command->payload, bytes_of_text(leader->principal->subject));
    const int rc = is_own ? 0 : decide(&view, command->channel_id);
    return rc == 0 || rc == ERR_NOT_FOUND ? leader_check_target(leader, command) : NODE_FORBIDDEN;
}
