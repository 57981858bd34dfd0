/* SetChannelMetadata, and the leader's check of its command. */
#include "chat/metadata/metadata_change.h"
#include "dispatch/access/sender_claims.h"
#include "dispatch/subscriptions/channel_rows.h"
#include "services/metadata/metadata.h"

/* It is not repeated: a second one could undo what came in between. */
static bool set_prepare(struct work *work)
{
    const Raftogram__V1__SetChannelMetadataRequest *request = (const void *)work->call->request;
    const char *error = dispatch_channel_id_fault(request->channel_id);
    if (error != NULL) {
        return work_refuse_field(work, "INVALID_FIELD", error);
    }
    SCOPED(buf) entries = {};
    if (!metadata_prepare(work, &request->base, &entries)) {
        return false;
    }
    const struct bytes id = bytes_of_text(request->channel_id);
    const struct metadata_change change = {claims_pack(sender_claims_on(work, id)), id,
                                           buf_bytes(&entries)};
    SCOPED(buf) value = {};
    metadata_change_encode(&change, &value);
    struct command command = {.kind = COMMAND_METADATA, .value = buf_bytes(&value)};
    work_name_sender(work, &command);
    work->command.failed |= buf_failed(&value);
    return work_prepare_command(work, &command);
}

static enum node_outcome check(const struct leader_check *leader, const struct command *command)
{
    struct metadata_change change;
    return metadata_change_decode(command->value, &change) == 0
               ? leader_check_claims(leader, change.channel_id, claims_unpack(change.claims))
               : NODE_FORBIDDEN;
}

static const struct method_row methods[] = {
    METHOD(SET_CHANNEL_METADATA, "SetChannelMetadata", AUTH_READ, METHOD_WRITES, set_prepare,
           channel_row_respond,
           .forbidden = "only a private channel's owner or a holder of conversations: [access] may "
                        "set its metadata",
           .request_size = DISPATCH_REQUEST_LARGE, .action = CHANNEL_SET_METADATA,
           .format = COMMAND_END_USERS_FORMAT),
    {0},
};

static const struct command_rule rules[] = {{COMMAND_METADATA, .check = check}, {0}};

static const struct refusal_row refusals[] = {
    {COMMAND_METADATA_TOO_LARGE, DISPATCH_INVALID_ARGUMENT, "METADATA_TOO_LARGE",
     METADATA_LIMIT_ERROR ", also after a change: remove entries by giving them empty values"},
    {0},
};

const struct service metadata_service = {
    .methods = {methods},
    .rules = rules,
    .refusals = refusals,
};
