/* GetActivity, and the rule for the nodes' reports of who is active. */
#include "base/cluster_time.h"
#include "base/errors.h"
#include "chat/activity/activity_queries.h"
#include "chat/channels/conversation_queries.h"
#include "chat/messages/records.h"
#include "chat/records/record_queries.h"
#include "dispatch/command_rows.h"
#include "dispatch/login/account_fields.h"
#include "raftogram/v1/accounts.pb-c.h"
#include "services/activity/activity.h"
#include "services/channels/channels.h"

#include <stdlib.h>
#include <string.h>

#define SLICE_CHANNELS 16

struct counting {
    struct activity_weeks weeks;
    uint64_t private_index;
    bool is_at_private;
    char after[COMMAND_ID_BYTES_MAX + 1];
    struct channel_info channels[SLICE_CHANNELS];
};

static int count_public(struct chat *chat, struct counting *counting)
{
    size_t count = 0;
    bool has_more = false;
    int rc = chat_list_channels(chat, bytes_of_text(counting->after), bytes_of_text(""),
                                SLICE_CHANNELS, counting->channels, &count, &has_more);
    for (size_t i = 0; rc == 0 && i < count; i++) {
        rc = chat_count_weeks(chat, &counting->channels[i], &counting->weeks);
        memcpy(counting->after, counting->channels[i].id, sizeof(counting->after));
    }
    if (!has_more) {
        counting->after[0] = '\0';
        counting->is_at_private = true;
    }
    return rc;
}

static int count_unless_of_end_users(struct chat *chat, struct bytes id,
                                     struct activity_weeks *weeks)
{
    struct private_id memory;
    struct channel_info channel;
    struct conversation conversation;
    int rc = chat_find_channel(chat, conversation_mark_id(id, &memory), &channel);
    if (rc == 0) {
        rc = CHAT_READ(chat, NULL, &conversation, conversation_record, channel_info_life(&channel));
    }
    if (rc == 0 && (conversation.flags & CONVERSATION_HAS_END_USERS) == 0) {
        rc = chat_count_weeks(chat, &channel, weeks);
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

static int count_private(struct dispatch *dispatch, struct counting *counting, bool *has_more)
{
    SCOPED(buf) list = {};
    int rc = channels_list_of_team(dispatch, counting->private_index,
                                   bytes_of_text(counting->after), SLICE_CHANNELS, &list);
    struct bytes ids = buf_bytes(&list);
    size_t count = 0;
    for (struct bytes id; rc == 0 && account_list_next(&ids, &id); count++) {
        rc = count_unless_of_end_users(dispatch->chat, id, &counting->weeks);
        memcpy(counting->after, id.data, id.size);
        counting->after[id.size] = '\0';
    }
    *has_more = rc == ERR_BUSY || count == SLICE_CHANNELS;
    return rc == ERR_BUSY ? 0 : rc;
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
    bool has_more = true;
    const int rc = counting->is_at_private ? count_private(work->dispatch, counting, &has_more)
                                           : count_public(work->dispatch->chat, counting);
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
    counting->private_index = chat_private_index(work->dispatch->chat);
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
