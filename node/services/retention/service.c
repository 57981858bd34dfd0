/* SetRetentionPolicy, GetRetentionPolicy and PreviewRetentionPolicy. The job `retention` of
 * services/channels/ carries the policy out. */
#include "base/cluster_time.h"
#include "base/errors.h"
#include "chat/channels/channel_walk.h"
#include "chat/holds/coverage.h"
#include "chat/messages/history.h"
#include "chat/messages/records.h"
#include "chat/records/record_queries.h"
#include "chat/retention/retention_queries.h"
#include "dispatch/command_rows.h"
#include "raftogram/v1/accounts.pb-c.h"
#include "services/accounts/accounts.h"
#include "services/backups/backups.h"
#include "services/cluster/cluster.h"
#include "services/retention/retention.h"

#include <stdlib.h>

static int64_t now_ms(void)
{
    return clock_wall_ms(clock_system());
}

static Raftogram__V1__RetentionPolicy message_of(struct retention_ages ages)
{
    Raftogram__V1__RetentionPolicy message = RAFTOGRAM__V1__RETENTION_POLICY__INIT;
    message.public_max_age_ms = ages.public_ms;
    message.private_max_age_ms = ages.private_ms;
    message.direct_max_age_ms = ages.direct_ms;
    return message;
}

static void respond(struct work *work, int rc, const struct retention_policy *policy, int64_t at_ms)
{
    if (rc != 0) {
        work_finish_with_error(work, rc);
        return;
    }
    Raftogram__V1__RetentionPolicy present = message_of(retention_at(policy, at_ms));
    Raftogram__V1__RetentionPolicy pending = message_of(retention_at(policy, INT64_MAX));
    Raftogram__V1__RetentionPolicyResponse response =
        RAFTOGRAM__V1__RETENTION_POLICY_RESPONSE__INIT;
    struct node_status node;
    node_get_status(work->dispatch->node, &node);
    response.policy = &present;
    response.paused_until_unix_ms =
        (int64_t)retention_pause_end(node.cluster_id, cluster_time_ms());
    if (retention_is_pending(policy, at_ms)) {
        response.pending = &pending;
        response.effective_unix_ms = (int64_t)policy->effective_unix_ms;
    }
    if (work_is_granted(work, AUTH_USERS)) {
        response.erase_within_ms = cluster_erase_within_ms(work->dispatch);
        response.backups_kept_ms = backups_kept_ms(work->dispatch);
    }
    dispatch_finish_work(work, &response.base);
}

/* ---- SetRetentionPolicy ---- */

static struct retention_change change_of(const struct work *work)
{
    const Raftogram__V1__SetRetentionPolicyRequest *request = (const void *)work->call->request;
    return (struct retention_change){
        request->public_max_age_ms, request->private_max_age_ms, request->direct_max_age_ms,
        request->delay_ms != 0 ? request->delay_ms : RETENTION_DELAY_MS};
}

static bool check_change(struct work *work)
{
    const struct retention_change change = change_of(work);
    return accounts_check_enabled(work) &&
           (retention_change_is_valid(&change) ||
            work_refuse_field(work, "INVALID_FIELD",
                              "an age must be at most 100 years, and delay_ms at most a year"));
}

static bool set_prepare(struct work *work)
{
    const struct retention_change change = change_of(work);
    if (!check_change(work)) {
        return false;
    }
    retention_append_command(&change, &work->command);
    return work_prepare_encoded(work);
}

/* As of the command, when whatever it has delayed was still pending. */
static void set_applied(struct work *work)
{
    struct retention_policy policy;
    if (!work_refuse_result(work)) {
        respond(work, RECORD_DECODE(retention_record, work->request.result.items, &policy), &policy,
                0);
    }
}

static bool set_event(const struct command *command, struct admin_event *out)
{
    return command->kind == COMMAND_RETENTION;
}

/* ---- GetRetentionPolicy ---- */

static bool get_prepare(struct work *work)
{
    work->request.kind = NODE_REQUEST_READ;
    return accounts_check_enabled(work);
}

static void get_read(struct work *work)
{
    struct retention_policy policy;
    respond(work, chat_get_retention(work->dispatch->chat, &policy), &policy, now_ms());
}

/* ---- PreviewRetentionPolicy ---- */

struct preview {
    Raftogram__V1__PreviewRetentionPolicyResponse response;
    struct retention_ages ages;
    struct channel_info channel;
    struct walk_range expired; /* what is left to count of that channel */
    struct retention_kinds kinds;
};

static int count_pins(struct chat *chat, struct preview *preview)
{
    SCOPED(buf) value = {};
    const int rc = chat_read_record(
        chat, RECORD_KEY(pin_list_record, channel_info_life(&preview->channel)), &value);
    struct bytes list = buf_bytes(&value);
    for (struct pin pin; rc == 0 && pin_list_next(&list, &pin);) {
        preview->response.pin_count +=
            pin.sequence > preview->expired.after && pin.sequence <= preview->expired.last;
    }
    return rc;
}

static int begin_channel(struct chat *chat, struct preview *preview, size_t *budget)
{
    Raftogram__V1__PreviewRetentionPolicyResponse *response = &preview->response;
    const struct channel_info *channel = &preview->channel;
    const int64_t at_ms = response->effective_unix_ms;
    uint64_t age_ms;
    bool is_covered = false;
    int rc = chat_find_exceeded_age(chat, &preview->ages, channel, at_ms, &preview->kinds, &age_ms);
    if (rc != 0 || age_ms == 0) {
        return rc;
    }
    walk_charge(budget, (size_t)8 * WALK_LOOKUP_COST);
    rc = chat_is_covered(chat, channel_info_life(channel), &is_covered);
    response->held_conversation_count += is_covered;
    if (rc != 0) {
        return rc;
    }
    /* The whole channel also counts if it has gone meanwhile. */
    preview->expired = (struct walk_range){channel->first_sequence - 1, channel->last_sequence};
    rc = history_find_time(chat, channel, at_ms - (int64_t)age_ms + 1, &preview->expired.last);
    response->conversation_count++;
    return rc == 0 || rc == ERR_NOT_FOUND || rc == ERR_TRIMMED ? count_pins(chat, preview) : rc;
}

static int count_message(void *context, const struct message *message)
{
    struct preview *preview = context;
    preview->response.message_count += message->kind == MESSAGE_PLAIN && !message->is_deleted;
    return 0;
}

static void continue_preview(struct reader_job *job, struct reader *reader)
{
    struct work *work = CONTAINER_OF(job, struct work, job);
    struct chat *chat = work->dispatch->chat;
    struct preview *preview = work->kept;
    int rc = 0;
    for (size_t budget = WALK_STEP_BUDGET; rc == 0 && budget > 0;) {
        if (walk_is_done(&preview->expired)) {
            rc = walk_next_channel(chat, &preview->channel, &budget);
            rc = rc == 0 ? begin_channel(chat, preview, &budget) : rc;
        } else {
            rc = walk_messages(chat, &preview->channel, &preview->expired, &budget, count_message,
                               preview);
        }
    }
    if (rc == 0) {
        work_post(work, continue_preview);
    } else {
        work_respond(work, rc == ERR_NOT_FOUND ? 0 : rc, &preview->response.base);
    }
}

static bool preview_prepare(struct work *work)
{
    work->request.kind = NODE_REQUEST_READ;
    return check_change(work);
}

static void preview_read(struct work *work)
{
    const struct retention_change change = change_of(work);
    const int64_t at_ms = now_ms();
    struct retention_policy policy;
    const int rc = chat_get_retention(work->dispatch->chat, &policy);
    struct preview *preview = rc == 0 ? calloc(1, sizeof(*preview)) : NULL;
    if (preview == NULL) {
        work_finish_with_error(work, rc != 0 ? rc : ERR_NOMEM);
        return;
    }
    work_keep(work, preview, free);
    policy = retention_after(&policy, &change, at_ms);
    raftogram__v1__preview_retention_policy_response__init(&preview->response);
    preview->response.effective_unix_ms =
        policy.effective_unix_ms != 0 ? (int64_t)policy.effective_unix_ms : at_ms;
    preview->ages = retention_at(&policy, INT64_MAX);
    work_post(work, continue_preview);
}

/* ---- the service ---- */

static const struct method_row methods[] = {
    METHOD(SET_RETENTION_POLICY, "SetRetentionPolicy", AUTH_USERS,
           METHOD_WRITES | METHOD_AUDITED | METHOD_RECENT_LOGIN | METHOD_TARGET_OPTIONAL,
           set_prepare, set_applied, .event = set_event, .activity = "Changing the organization"),
    METHOD(GET_RETENTION_POLICY, "GetRetentionPolicy", ANY_CALLER, 0, get_prepare,
           work_finish_with_outcome, get_read),
    METHOD(PREVIEW_RETENTION_POLICY, "PreviewRetentionPolicy", AUTH_USERS, 0, preview_prepare,
           work_finish_with_outcome, preview_read),
    {0},
};

static enum node_outcome check(const struct leader_check *leader, const struct command *command)
{
    return auth_accounts_of(leader->rules)->is_enabled &&
                   leader_check_has_rights(leader, AUTH_USERS)
               ? NODE_OK
               : NODE_FORBIDDEN;
}

static const struct command_rule rules[] = {
    {COMMAND_RETENTION, .check = check, .is_of_accounts = true},
    {0},
};

const struct service retention_service = {.methods = {methods}, .rules = rules};
