/* SetGroupChannels. */
#include "chat/groups/group_queries.h"
#include "chat/records/record_queries.h"
#include "dispatch/access/adding.h"
#include "services/groups/group_rows.h"

static void list_if_allowed(const struct access_view *view, struct bytes id, struct buf *out)
{
    if (grants_add_to_public(channel_access_describe(view, id).grants)) {
        account_list_add(out, id);
    }
}

/* Roles are about ids, and apply does not know them. So the command says what they allow for each
 * channel that it may add or take away. */
static void encode(struct work *work, struct bytes former)
{
    const Raftogram__V1__SetGroupChannelsRequest *request = (const void *)work->call->request;
    struct access_view view = {0};
    SCOPED(buf) ids = {}, public_ids = {}, value = {};
    uint64_t life;
    (void)access_open_view(work->dispatch, &work->call->caller, AUTH_READ, &view);
    for (size_t i = 0; i < request->n_channel_ids; i++) {
        account_list_add(&ids, bytes_of_text(request->channel_ids[i]));
        list_if_allowed(&view, bytes_of_text(request->channel_ids[i]), &public_ids);
    }
    for (struct bytes id; account_list_next_numbered(&former, &life, &id);) {
        if (!conversation_is_marked(id)) {
            list_if_allowed(&view, id, &public_ids);
        }
    }
    const uint32_t grants = channel_access_describe(&view, (struct bytes){0}).grants;
    const struct group_channels_change change = {
        .operation = GROUP_CHANNELS_SET,
        .group_id = bytes_of_text(request->group_id),
        .channel_ids = buf_bytes(&ids),
        .grants = grants_for_private(grants),
        .public_ids = buf_bytes(&public_ids),
    };
    access_close_view(&view);
    group_channels_encode(&change, &value);
    struct command command = {.kind = COMMAND_GROUP_CHANNELS, .value = buf_bytes(&value)};
    work_name_sender(work, &command);
    command_encode(&command, &work->command);
    work->command.failed |= buf_failed(&ids) || buf_failed(&public_ids) || buf_failed(&value);
}

static bool is_listed(struct bytes former, struct bytes id)
{
    uint64_t life;
    for (struct bytes stored_id; account_list_next_numbered(&former, &life, &stored_id);) {
        if (bytes_equal(conversation_plain_id(stored_id), id)) {
            return true;
        }
    }
    return false;
}

/* A channel that stays needs no permission. False: the call has been ended. */
static bool check_new_channels(struct work *work, struct bytes former)
{
    const Raftogram__V1__SetGroupChannelsRequest *request = (const void *)work->call->request;
    for (size_t i = 0; i < request->n_channel_ids; i++) {
        const struct bytes id = bytes_of_text(request->channel_ids[i]);
        if (!is_listed(former, id) && !adding_check(work, id)) {
            return false;
        }
    }
    return true;
}

static void propose(struct work *work)
{
    const Raftogram__V1__SetGroupChannelsRequest *request = (const void *)work->call->request;
    SCOPED(buf) former = {};
    const struct record_key key =
        RECORD_KEY(group_channels_record, bytes_of_text(request->group_id));
    const int rc = chat_read_record(work->dispatch->chat, key, &former);
    buf_reset(&work->command);
    encode(work, buf_bytes(&former));
    if (rc != 0) {
        work_finish_with_error(work, rc);
    } else if (check_new_channels(work, buf_bytes(&former)) && work_prepare_encoded(work)) {
        work_submit(work);
    }
}

static void start(struct work *work)
{
    work_catch_up(work, propose);
}

static bool prepare(struct work *work)
{
    const Raftogram__V1__SetGroupChannelsRequest *request = (const void *)work->call->request;
    if (!groups_check_id(work, request->group_id)) {
        return false;
    }
    if (request->n_channel_ids > GROUP_CHANNELS_MAX) {
        return work_refuse_field(work, "INVALID_FIELD", "a group has at most 50 channel_ids");
    }
    for (size_t i = 0; i < request->n_channel_ids; i++) {
        const struct bytes id = bytes_of_text(request->channel_ids[i]);
        if (id.size == 0 || id.size > ACCOUNT_CHANNEL_ID_BYTES_MAX || !bytes_is_utf8(id)) {
            return work_refuse_field(work, "INVALID_FIELD", "channel_ids must be ids of channels");
        }
    }
    work->start = start;
    encode(work, (struct bytes){0}); /* for the caller's allowance */
    return work_prepare_encoded(work);
}

static void applied(struct work *work)
{
    const struct command_result *result = &work->request.result;
    const enum command_outcome outcome =
        work->request.outcome == NODE_OK ? result->outcome : COMMAND_OK;
    const bool is_printable = result->items.size <= 100 && auth_is_subject(result->items);
    const struct bytes id = is_printable ? result->items : bytes_of_text("one of these");
    if (outcome == COMMAND_CHANNEL_NOT_FOUND) {
        work_fail(work, DISPATCH_NOT_FOUND, "CHANNEL_NOT_FOUND",
                  "channel_ids: you have no channel %.*s", (int)id.size, (const char *)id.data);
    } else if (outcome == COMMAND_FORBIDDEN) {
        work_fail(work, DISPATCH_PERMISSION_DENIED, "FORBIDDEN",
                  "only an admin who may add members to %.*s can change that channel", (int)id.size,
                  (const char *)id.data);
    } else {
        groups_respond(work);
    }
}

static bool describe_event(const struct command *command, struct admin_event *out)
{
    struct group_channels_change change;
    if (command->kind != COMMAND_GROUP_CHANNELS ||
        group_channels_decode(command->value, &change) != 0) {
        return false;
    }
    out->target = change.group_id;
    return change.operation == GROUP_CHANNELS_SET;
}

const struct method_row group_channels_methods[] = {
    METHOD(SET_GROUP_CHANNELS, "SetGroupChannels", AUTH_USERS, METHOD_WRITES | METHOD_AUDITED,
           prepare, applied, .event = describe_event, .activity = "Changing a group"),
    {0},
};
