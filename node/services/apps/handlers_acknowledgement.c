/* GetInteraction: whether a bot has acknowledged a command or a press. It has no record of its own,
 * but follows from the position that the bot keeps in the direct channel. */
#include "base/clock.h"
#include "base/cluster_time.h"
#include "base/errors.h"
#include "chat/accounts/account.h"
#include "chat/apps/extras.h"
#include "chat/messages/content.h"
#include "chat/messages/records.h"
#include "chat/records/record_queries.h"
#include "chat/slack/slack.h"
#include "dispatch/handler.h"
#include "driver/requests/clocks.h"
#include "services/apps/apps.h"

/* Errors: also ERR_NOT_FOUND, unless that message is an interaction of this person. Nobody can thus
 * ask how far another person has read. */
static int find_own(struct chat *chat, const struct channel_info *channel, uint64_t sequence,
                    struct bytes user_id, uint64_t *time_ms)
{
    const struct channel_key key = channel_key_of(channel);
    struct content content;
    const int rc = sequence < channel->first_sequence || sequence > channel->last_sequence
                       ? ERR_NOT_FOUND
                       : content_read(chat, &key, sequence, &content);
    if (rc != 0) {
        return rc;
    }
    const bool is_own =
        message_extras_begin_with(message_extras(content.original), EXTRA_INTERACTION) &&
        bytes_equal(message_author_id(content.original), user_id);
    *time_ms = (uint64_t)content.original->timestamp_ms;
    content_finish(&content);
    return is_own ? 0 : ERR_NOT_FOUND;
}

/* `*out` is a view of `memory`. */
static int find_bot(struct chat *chat, const struct channel_info *channel, struct bytes user_id,
                    struct buf *memory, struct bytes *out)
{
    struct conversation conversation;
    const int rc =
        CHAT_READ(chat, memory, &conversation, conversation_record, channel_info_life(channel));
    while (rc == 0 && account_list_next(&conversation.people, out)) {
        if (!bytes_equal(*out, user_id)) {
            return 0;
        }
    }
    return rc == 0 ? ERR_NOT_FOUND : rc;
}

static bool has_passed(const struct slack_position *position, uint64_t sequence)
{
    struct bytes list = position->unacknowledged;
    for (uint64_t listed = 0; slack_list_next(&list, &listed);) {
        if (listed == sequence) {
            return false;
        }
    }
    return sequence <= position->sequence;
}

/* By the clock of Socket Mode. */
static bool may_have_expired(const struct dispatch *dispatch, uint64_t time_ms)
{
    struct node_status node;
    node_get_status(dispatch->node, &node);
    const int64_t now_ms = node.log_time_ms != 0 ? node.log_time_ms : cluster_time_ms();
    return time_ms + SLACK_INTERACTION_MS < (uint64_t)now_ms + NODE_CLOCK_REPORT_NS / NS_PER_MS;
}

/* A library moves the bot's read mark, and Socket Mode its position. That also passes what has
 * expired, and what is from before the bot's first connection. */
static int ask_positions(const struct dispatch *dispatch, uint64_t life, struct bytes bot_id,
                         uint64_t sequence, uint64_t time_ms, bool *is_acknowledged)
{
    struct chat *chat = dispatch->chat;
    const struct reader_key bot = reader_key_of(bot_id);
    SCOPED(buf) memory = {};
    struct slack_lease lease;
    struct slack_position position;
    int rc = chat_read_record(chat, record_of_reader(life, bot_id), &memory);
    *is_acknowledged =
        rc == 0 && memory.size == sizeof(uint64_t) && load_u64(memory.data) >= sequence;
    if (rc == 0 && !*is_acknowledged && !may_have_expired(dispatch, time_ms)) {
        rc = CHAT_READ(chat, &memory, &lease, slack_lease_record, &bot);
        if (rc == 0 && time_ms >= lease.first_ms) {
            rc = CHAT_READ(chat, &memory, &position, slack_position_record, life, &bot,
                           SLACK_LANE_INTERACTIONS);
            *is_acknowledged = rc == 0 && has_passed(&position, sequence);
        }
    }
    return rc;
}

static bool get_prepare(struct work *work)
{
    const Raftogram__V1__GetInteractionRequest *request = (const void *)work->call->request;
    const char *fault = dispatch_channel_id_fault(request->channel_id);
    work->request.kind = NODE_REQUEST_READ;
    return fault == NULL || work_refuse_field(work, "INVALID_FIELD", fault);
}

static void get_read(struct work *work)
{
    const Raftogram__V1__GetInteractionRequest *request = (const void *)work->call->request;
    const struct principal *caller = work->call->caller.principal;
    const struct bytes user_id = bytes_of_text(caller != NULL ? caller->subject : "");
    struct chat *chat = work->dispatch->chat;
    struct channel_info channel;
    if (!work_find_channel(work, request->channel_id, &channel)) {
        return;
    }
    SCOPED(buf) memory = {};
    struct bytes bot_id = {0};
    bool is_acknowledged = false;
    uint64_t time_ms = 0;
    int rc = find_own(chat, &channel, request->sequence, user_id, &time_ms);
    rc = rc == 0 ? find_bot(chat, &channel, user_id, &memory, &bot_id) : rc;
    if (rc == 0) {
        rc = ask_positions(work->dispatch, channel_info_life(&channel), bot_id, request->sequence,
                           time_ms, &is_acknowledged);
    }
    if (rc == ERR_NOT_FOUND || rc == ERR_TRIMMED) {
        work_fail(work, DISPATCH_NOT_FOUND, "TARGET_NOT_FOUND",
                  "that message is no command or press of yours");
    } else {
        Raftogram__V1__GetInteractionResponse response =
            RAFTOGRAM__V1__GET_INTERACTION_RESPONSE__INIT;
        response.is_acknowledged = is_acknowledged;
        work_respond(work, rc, &response.base);
    }
}

const struct method_row apps_acknowledgement_methods[] = {
    METHOD(GET_INTERACTION, "GetInteraction", AUTH_READ, METHOD_FOR_END_USERS, get_prepare,
           work_finish_with_outcome, get_read, .action = CHANNEL_READ),
    {0},
};
