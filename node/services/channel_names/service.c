/* BindChannelName, the leader's check of its command, and the statuses of its refusals. */
#include "base/errors.h"
#include "chat/channel_names/name_queries.h"
#include "chat/channel_names/names.h"
#include "dispatch/command_rows.h"
#include "raftogram/v1/apps.pb-c.h"
#include "services/accounts/accounts.h"
#include "services/channel_names/channel_names.h"

extern const struct method_row find_name_methods[];

static bool may_use_public(struct work *work, struct bytes id)
{
    struct access_view view;
    (void)access_open_view(work->dispatch, &work->call->caller, AUTH_READ, &view);
    const bool is_allowed = names_may_use_public(&view, id);
    access_close_view(&view);
    return is_allowed;
}

static bool bind_prepare(struct work *work)
{
    const Raftogram__V1__BindChannelNameRequest *request = (const void *)work->call->request;
    if (!accounts_check_enabled(work)) {
        return false;
    }
    const struct principal *caller = work->call->caller.principal;
    const bool is_admin = request->bot_id[0] != '\0';
    struct name_change change = {
        .bot_id = bytes_of_text(is_admin ? request->bot_id : caller->subject),
        .name = bytes_of_text(request->name),
        .channel_id = bytes_of_text(request->channel_id),
        .is_admin = is_admin,
    };
    if (change.name.size == 0 || change.name.size > COMMAND_ID_BYTES_MAX ||
        change.channel_id.size > COMMAND_ID_BYTES_MAX || !account_is_id(change.bot_id)) {
        return work_refuse_field(work, "INVALID_FIELD",
                                 "name must have 1 to 256 bytes, channel_id at most 256, and "
                                 "bot_id must be the id of an account");
    }
    change.is_not_public = !is_admin && !may_use_public(work, change.channel_id);
    if (change.is_not_public != 0 && !conversation_may_be_private(change.channel_id)) {
        work_finish_with_error(work, ERR_NOT_FOUND);
        return false;
    }
    work->further_right = is_admin || !caller->standing.has_account ? AUTH_USERS : 0;
    SCOPED(buf) value = {};
    name_change_encode(&change, &value);
    buf_reset(&work->command);
    command_encode(&(struct command){.kind = COMMAND_CHANNEL_NAME, .value = buf_bytes(&value)},
                   &work->command);
    work->command.failed |= buf_failed(&value);
    return work_prepare_encoded(work);
}

static const struct method_row methods[] = {
    METHOD(BIND_CHANNEL_NAME, "BindChannelName", ANY_CALLER,
           METHOD_WRITES | METHOD_AUDITED | METHOD_NO_GUESTS, bind_prepare, work_respond_empty,
           .forbidden = "a bot may bind a name once; only an admin may change that"),
    {0},
};

static enum node_outcome check(const struct leader_check *leader, const struct command *command)
{
    struct name_change change;
    if (!name_change_decode(command->value, &change)) {
        return NODE_FORBIDDEN;
    }
    const bool is_allowed = change.is_admin != 0 ? leader_check_has_rights(leader, AUTH_USERS)
                                                 : leader_check_is_caller(leader, change.bot_id);
    return is_allowed ? NODE_OK : NODE_FORBIDDEN;
}

static const struct command_rule rules[] = {{COMMAND_CHANNEL_NAME, .check = check}, {0}};

static const struct refusal_row refusals[] = {
    {COMMAND_TOO_MANY_CHANNEL_NAMES, DISPATCH_RESOURCE_EXHAUSTED, "TOO_MANY_CHANNEL_NAMES",
     "a bot can bind about 10,000 names: use the channel's id, or ask an admin"},
    {0},
};

const struct service channel_names_service = {
    .methods = {find_name_methods, methods},
    .rules = rules,
    .refusals = refusals,
};
