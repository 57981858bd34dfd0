/* SetChannelPolicy. */
#include "chat/policy/policy.h"
#include "dispatch/access/sender_claims.h"
#include "dispatch/subscriptions/channel_rows.h"

/* Returns NULL, or one line that says why the policy is refused. */
static const char *read_policy(const Raftogram__V1__ChannelPolicy *policy, uint64_t *rules,
                               struct buf *posters)
{
    const struct {
        unsigned given;
        enum policy_rule rule;
    } fields[] = {{policy->posting, RULE_POSTING},
                  {policy->replying, RULE_REPLYING},
                  {policy->mentioning_everyone, RULE_EVERYONE},
                  {policy->curating, RULE_CURATING}};
    *rules = RULES_ARE_SET;
    for (size_t i = 0; i < sizeof(fields) / sizeof(fields[0]); i++) {
        if (fields[i].given > RAFTOGRAM__V1__CHANNEL_POLICY__RULE__RESTRICTED) {
            return "policy: each rule must be ANYONE or RESTRICTED";
        }
        *rules |= fields[i].given != 0 ? fields[i].rule : 0;
    }
    if (policy->n_poster_ids > CONVERSATION_POSTERS_MAX) {
        return "policy has at most 100 poster_ids";
    }
    for (size_t i = 0; i < policy->n_poster_ids; i++) {
        const struct bytes id = bytes_of_text(policy->poster_ids[i]);
        if (!auth_is_subject(id)) {
            return "poster_ids: an id must be 1 to 256 bytes without control characters";
        }
        if (!account_list_has(buf_bytes(posters), id)) {
            account_list_add(posters, id);
        }
    }
    return NULL;
}

/* It is not repeated: a second one could undo what came in between. */
static bool set_prepare(struct work *work)
{
    const Raftogram__V1__SetChannelPolicyRequest *request = (const void *)work->call->request;
    struct policy_change change = {.channel_id = bytes_of_text(request->channel_id)};
    SCOPED(buf) posters = {};
    const char *fault = dispatch_channel_id_fault(request->channel_id);
    if (fault == NULL && request->policy != NULL) {
        fault = read_policy(request->policy, &change.rules, &posters);
    }
    if (fault != NULL) {
        return work_refuse_field(work, "INVALID_FIELD", fault);
    }
    struct command command = {.kind = COMMAND_SET_POLICY};
    SCOPED(buf) value = {};
    change.claims = claims_pack(sender_claims_on(work, change.channel_id));
    work_name_sender(work, &command);
    change.posters = buf_bytes(&posters);
    policy_change_encode(&change, &value);
    command.value = buf_bytes(&value);
    work->command.failed |= buf_failed(&posters) || buf_failed(&value);
    return work_prepare_command(work, &command);
}

static bool set_event(const struct command *command, struct admin_event *out)
{
    struct policy_change change;
    return command->kind == COMMAND_SET_POLICY &&
           policy_change_decode(command->value, &change) == 0 &&
           admin_event_of_channel(out, change.channel_id);
}

const struct method_row policy_methods[] = {
    METHOD(SET_CHANNEL_POLICY, "SetChannelPolicy", AUTH_MANAGE | AUTH_CREATE,
           METHOD_WRITES | METHOD_AUDITED, set_prepare, channel_row_respond,
           .forbidden = "only a private channel's owner or a holder of conversations: [manage] may "
                        "set its policy; a public one needs manage, but its creator may, unless it "
                        "is a default or a holder of manage has set one",
           .request_size = DISPATCH_REQUEST_LARGE, .event = set_event, .action = CHANNEL_SET_POLICY,
           .activity = "Changing a channel"),
    {0},
};
