#include "slack/target.h"

#include "base/percent.h"

#include <inttypes.h>

struct target {
    struct slack_place place;
    const char *ts;
    slack_step *next;
};

static void finish_target(void *state)
{
    slack_place_finish(&((struct target *)state)->place);
}

static const struct slack_state_kind target_kind = SLACK_STATE_KIND(struct target, finish_target);

struct slack_place *slack_target(struct slack_call *call)
{
    struct target *target = slack_state(call, &target_kind);
    return &target->place;
}

static void on_channel(struct slack_call *call)
{
    struct target *target = slack_state(call, &target_kind);
    slack_find_message(slack_then(call, target->next), &target->place, target->ts);
}

void slack_find_target(struct slack_call *call, const char *ts_name, slack_step *next)
{
    struct target *target = slack_state(call, &target_kind);
    target->ts = slack_text(call, ts_name);
    target->next = next;
    slack_find_channel(slack_then(call, on_channel), &target->place, slack_text(call, "channel"));
}

void slack_find_item(struct slack_call *call, slack_step *next)
{
    const char *ts = slack_text(call, "timestamp");
    struct slack_moment moment;
    if (ts[0] == '\0' || slack_text(call, "channel")[0] == '\0') {
        slack_fail(call, "no_item_specified", "name a message by channel and timestamp");
    } else if (!slack_read_ts(ts, &moment)) {
        slack_fail(call, "bad_timestamp", NULL);
    } else {
        slack_find_target(call, "timestamp", next);
    }
}

void slack_put_permalink(struct slack_call *call, json_t *object)
{
    slack_put_permalink_of(call, slack_target(call)->message, object);
}

void slack_put_permalink_of(struct slack_call *call, const Raftogram__V1__StoredMessage *message,
                            json_t *object)
{
    const struct slack_place *place = slack_target(call);
    SCOPED(buf) url = {};
    buf_printf(&url, "%s#", call->base_url);
    percent_append(&url, bytes_of_text(place->channel->channel_id));
    if (message->place_case == RAFTOGRAM__V1__STORED_MESSAGE__PLACE_IS_THREAD_ONLY) {
        buf_printf(&url, "/%" PRIu64 "/thread", message->thread_sequence);
    }
    buf_printf(&url, "/%" PRIu64, message->sequence);
    slack_put_text(call, object, "permalink", buf_text(&url));
    call->lacks_memory |= buf_failed(&url);
}
