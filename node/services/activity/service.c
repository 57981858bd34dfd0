/* GetActivity, and the rule for the nodes' reports of who is active. */
#include "base/cluster_time.h"
#include "chat/activity/activity_queries.h"
#include "chat/channels/conversation.h"
#include "dispatch/command_rows.h"
#include "dispatch/login/account_fields.h"
#include "raftogram/v1/accounts.pb-c.h"
#include "services/activity/activity.h"

#include <stdlib.h>
#include <string.h>

#define SLICE_CHANNELS 16

struct counting {
    struct activity_weeks weeks;
    bool is_at_private;
    char after[COMMAND_ID_BYTES_MAX + 1];
    struct channel_info channels[SLICE_CHANNELS];
};

static int count_some(struct chat *chat, struct counting *counting, bool *has_more)
{
    const struct bytes prefix = bytes_of_text(counting->is_at_private ? PRIVATE_MARK : "");
    size_t count = 0;
    int rc = chat_list_channels(chat, bytes_of_text(counting->after), prefix, SLICE_CHANNELS,
                                counting->channels, &count, has_more);
    for (size_t i = 0; rc == 0 && i < count; i++) {
        rc = chat_count_weeks(chat, &counting->channels[i], &counting->weeks);
        memcpy(counting->after, counting->channels[i].id, sizeof(counting->after));
    }
    if (rc == 0 && !*has_more && !counting->is_at_private) {
        memcpy(counting->after, PRIVATE_MARK, sizeof(PRIVATE_MARK));
        counting->is_at_private = true;
        *has_more = true;
    }
    return rc;
}

static void respond(struct work *work, const struct activity_weeks *counted)
{
    Raftogram__V1__GetActivityResponse response = RAFTOGRAM__V1__GET_ACTIVITY_RESPONSE__INIT;
    for (int i = 0; i < ACTIVITY_WEEKS; i++) {
        Raftogram__V1__ActivityWeek *week = PROTO_ADD(&work->arena, &response, weeks);
        week->start_unix_ms = counted->start_ms + i * ACTIVITY_WEEK_MS;
        week->message_count = counted->counts[i];
    }
    dispatch_finish_work(work, &response.base);
}

static void run_slice(struct reader_job *job, struct reader *reader)
{
    struct work *work = CONTAINER_OF(job, struct work, job);
    struct counting *counting = work->kept;
    bool has_more = false;
    const int rc = count_some(work->dispatch->chat, counting, &has_more);
    if (rc != 0) {
        work_finish_with_error(work, rc);
    } else if (!has_more) {
        respond(work, &counting->weeks);
    } else if (clock_monotonic_ns(clock_system()) < work->request.deadline_ns) {
        work_post(work, run_slice);
    } else {
        work->request.outcome = NODE_DEADLINE;
        work_finish_with_outcome(work);
    }
}

static void get_activity_read(struct work *work)
{
    struct counting *counting = NEW(struct counting);
    work_keep(work, counting, free);
    counting->weeks = activity_weeks_until(cluster_time_ms());
    run_slice(&work->job, NULL);
}

static const struct method_row methods[] = {
    METHOD(GET_ACTIVITY, "GetActivity", AUTH_USERS, 0, accounts_prepare_read,
           work_finish_with_outcome, get_activity_read),
    {0},
};

static enum node_outcome refuse(const struct leader_check *leader, const struct command *command)
{
    return NODE_FORBIDDEN;
}

static bool is_report(const struct command *command)
{
    return activity_report_count(command->value) > 0;
}

static const struct command_rule rules[] = {
    {COMMAND_ACTIVITY, .check = refuse, .needs_no_caller = is_report},
    {0},
};

const struct service activity_service = {.methods = {methods}, .rules = rules};
