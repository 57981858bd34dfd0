/* chat.scheduleMessage, chat.scheduledMessages.list and chat.deleteScheduledMessage. */
#include "base/cluster_time.h"
#include "base/unconst.h"
#include "slack/message_json.h"
#include "slack/objects.h"
#include "slack/send.h"
#include "slack/target.h"

#define AHEAD_S_MAX (UINT64_C(365) * 86400)
#define LIMIT_MAX 100
#define TREE_BYTES_PER_BYTE 8

/* Programs also pass fractions of a second. */
static uint64_t read_second(const struct slack_call *call, const char *name, uint64_t absent)
{
    struct slack_moment moment;
    return slack_read_ts(slack_text(call, name), &moment) && moment.second > 0 ? moment.second
                                                                               : absent;
}

/* ---- scheduleMessage ---- */

static void on_scheduled(struct slack_call *call)
{
    static const char *const members[] = {"text", "blocks", "attachments", "metadata"};
    const Raftogram__V1__ScheduleMessageResponse *response = call->exchange.response;
    const char *caller = slack_caller_id(call);
    slack_put_text(call, call->result, "channel",
                   slack_channel_id(slack_target(call)->channel).text);
    slack_put_text(call, call->result, "scheduled_message_id",
                   slack_id('Q', response->scheduled->scheduled_id).text);
    (void)slack_put(call, call->result, "post_at",
                    json_integer(response->scheduled->send_unix_ms / 1000));
    json_t *message =
        slack_put(call, call->result, "message",
                  json_pack("{ss,ss,ss,ss,ss}", "type", "message", "user",
                            slack_id('U', caller).text, "bot_id", slack_id('B', caller).text,
                            "app_id", slack_id('A', caller).text, "team", SLACK_TEAM_ID));
    slack_put_text(call, message, "text", slack_text(call, "markdown_text"));
    const json_t *sent =
        slack_sent_members(call) != NULL ? slack_sent_members(call) : call->arguments;
    for (size_t i = 0; i < sizeof(members) / sizeof(members[0]); i++) {
        json_t *value = json_object_get(sent, members[i]);
        if (value != NULL) {
            (void)slack_put(call, message, members[i], json_incref(value));
        }
    }
    slack_ok(call);
}

static void submit(struct slack_call *call)
{
    const struct slack_place *place = slack_target(call);
    const struct slack_send send = {
        .channel_id = place->channel->channel_id,
        .target_sequence = place->message != NULL ? place->message->sequence : place->sequence,
        .is_broadcast = slack_flag(call, "reply_broadcast", false),
        .send_unix_ms = (int64_t)read_second(call, "post_at", 0) * 1000,
    };
    slack_send(call, &send, on_scheduled);
}

static void on_destination(struct slack_call *call)
{
    const char *thread_ts = slack_text(call, "thread_ts");
    if (thread_ts[0] == '\0') {
        submit(call);
    } else {
        slack_find_root(slack_then(call, submit), slack_target(call), thread_ts);
    }
}

static void schedule(struct slack_call *call)
{
    const uint64_t second = read_second(call, "post_at", 0);
    const uint64_t now_s = (uint64_t)cluster_time_ms() / 1000;
    if (second == 0) {
        slack_fail(call, "invalid_time", "post_at is a Unix time in seconds");
    } else if (second <= now_s) {
        slack_fail(call, "time_in_past", NULL);
    } else if (second > now_s + AHEAD_S_MAX) {
        slack_fail(call, "time_too_far", "post_at is a Unix time in seconds, within a year");
    } else {
        slack_find_destination(slack_then(call, on_destination), slack_target(call),
                               slack_text(call, "channel"));
    }
}

/* ---- scheduledMessages.list ---- */

struct listing {
    Raftogram__V1__ListScheduledResponse *page;
    const Raftogram__V1__Scheduled *chosen[LIMIT_MAX];
    size_t count;
    json_t *list;             /* of the chosen; shorter without memory */
    size_t named_count;       /* of those that have their channel_id */
    struct slack_place place; /* of the latest of those */
};

static void finish_listing(void *state)
{
    struct listing *listing = state;
    protobuf_c_message_free_unpacked((ProtobufCMessage *)listing->page, NULL);
    json_decref(listing->list);
    slack_place_finish(&listing->place);
}

static const struct slack_state_kind listing_kind =
    SLACK_STATE_KIND(struct listing, finish_listing);

static json_t *text_json(const Raftogram__V1__SendMessageRequest *message)
{
    json_auto_t *layout = NULL;
    struct json_error error;
    if (json_parse(bytes_of_text(message->layout), &layout, &error) == 0 &&
        json_object_get(layout, "text") != NULL) {
        return json_incref(json_object_get(layout, "text"));
    }
    Raftogram__V1__StoredMessage entry = RAFTOGRAM__V1__STORED_MESSAGE__INIT;
    struct buf text = {0};
    entry.payload = message->payload;
    entry.decision_case = RAFTOGRAM__V1__STORED_MESSAGE__DECISION_MENTIONED;
    entry.mentioned = message->mentioned;
    slack_append_text(&entry, NULL, &text);
    return slack_take_string(&text);
}

static void describe(struct slack_call *call)
{
    struct listing *listing = slack_state(call, &listing_kind);
    listing->list = json_array();
    for (size_t i = 0; i < listing->count; i++) {
        const Raftogram__V1__Scheduled *each = listing->chosen[i];
        (void)json_array_append_new(
            listing->list,
            json_pack("{ss,sI,si,so,ss*}", "id", slack_id('Q', each->scheduled_id).text, "post_at",
                      (json_int_t)(each->send_unix_ms / 1000), "date_created", 0, "text",
                      text_json(each->message), "failure",
                      each->failure[0] != '\0' ? each->failure : NULL));
    }
}

static void name_channels(struct slack_call *call);

static void put_channel_id(struct slack_call *call, struct listing *listing)
{
    const Raftogram__V1__Channel *channel = listing->place.channel;
    const struct slack_id id =
        channel != NULL ? slack_channel_id(channel)
                        : slack_id('C', listing->chosen[listing->named_count]->message->channel_id);
    slack_put_text(call, json_array_get(listing->list, listing->named_count++), "channel_id",
                   id.text);
}

/* A message stays listed when its channel is gone or hidden. */
static void on_channel(struct slack_call *call)
{
    const int code = call->exchange.status.code;
    if (code != DISPATCH_OK && code != DISPATCH_NOT_FOUND && code != DISPATCH_PERMISSION_DENIED) {
        slack_fail_status(call);
        return;
    }
    put_channel_id(call, slack_state(call, &listing_kind));
    name_channels(call);
}

/* The letter of a channel's id depends on its kind. */
static void name_channels(struct slack_call *call)
{
    struct listing *listing = slack_state(call, &listing_kind);
    while (listing->named_count < listing->count) {
        const char *id = listing->chosen[listing->named_count]->message->channel_id;
        if (listing->place.channel == NULL || strcmp(listing->place.channel->channel_id, id) != 0) {
            slack_place_finish(&listing->place);
            listing->place = (struct slack_place){0};
            slack_find_channel(slack_finally(call, on_channel), &listing->place,
                               slack_id('C', id).text);
            return;
        }
        put_channel_id(call, listing);
    }
    (void)slack_put(call, call->result, "scheduled_messages", json_incref(listing->list));
    slack_ok(call);
}

static bool is_wanted(struct slack_call *call, const Raftogram__V1__Scheduled *scheduled)
{
    const Raftogram__V1__Channel *channel = slack_target(call)->channel;
    const uint64_t second = (uint64_t)scheduled->send_unix_ms / 1000;
    const bool is_in_range = second >= read_second(call, "oldest", 0) &&
                             second <= read_second(call, "latest", UINT64_MAX);
    return is_in_range && !scheduled->is_reminder &&
           (channel == NULL || strcmp(channel->channel_id, scheduled->message->channel_id) == 0);
}

static void on_page(struct slack_call *call)
{
    struct listing *listing = slack_state(call, &listing_kind);
    const size_t size_bytes =
        protobuf_c_message_get_packed_size(call->exchange.response) * TREE_BYTES_PER_BYTE;
    if (!slack_has_room(call, size_bytes)) {
        return;
    }
    slack_charge(call, size_bytes);
    const Raftogram__V1__ListScheduledResponse *page = listing->page =
        (void *)client_copy_message(call->exchange.response);
    if (page == NULL) {
        call->lacks_memory = true;
        slack_ok(call);
        return;
    }
    const size_t limit = slack_number(call, "limit", LIMIT_MAX, LIMIT_MAX);
    size_t at = 0;
    for (; at < page->n_scheduled && listing->count < limit; at++) {
        if (is_wanted(call, page->scheduled[at])) {
            listing->chosen[listing->count++] = page->scheduled[at];
        }
    }
    const bool has_more = at > 0 && (page->has_more || at < page->n_scheduled);
    slack_put_cursor(call, has_more ? page->scheduled[at - 1]->scheduled_id : "");
    call->is_large = true;
    slack_work(call, describe, name_channels);
}

static void read_page(struct slack_call *call)
{
    Raftogram__V1__ListScheduledRequest request = RAFTOGRAM__V1__LIST_SCHEDULED_REQUEST__INIT;
    request.after_scheduled_id = unconst(slack_cursor(call));
    if (request.after_scheduled_id == NULL) {
        slack_fail(call, "invalid_cursor", NULL);
    } else {
        slack_request(call, DISPATCH_LIST_SCHEDULED, &request.base, on_page);
    }
}

static void list(struct slack_call *call)
{
    if (slack_text(call, "channel")[0] == '\0') {
        read_page(call);
    } else {
        slack_find_channel(slack_then(call, read_page), slack_target(call),
                           slack_text(call, "channel"));
    }
}

/* ---- deleteScheduledMessage ---- */

/* The id alone names it, so one whose channel is gone can be deleted too. */
static void cancel(struct slack_call *call)
{
    char id[LOOKUP_ID_BYTES_MAX + 1];
    Raftogram__V1__CancelScheduledRequest request = RAFTOGRAM__V1__CANCEL_SCHEDULED_REQUEST__INIT;
    request.scheduled_id = id;
    if (slack_read_id(bytes_of_text(slack_text(call, "scheduled_message_id")), "Q", id)) {
        slack_request(call, DISPATCH_CANCEL_SCHEDULED, &request.base, slack_ok);
    } else {
        slack_fail(call, "invalid_scheduled_message_id", NULL);
    }
}

static const struct slack_error errors[] = {
    {"SCHEDULED_NOT_FOUND", "invalid_scheduled_message_id"},
    {"TARGET_NOT_FOUND", "thread_not_found"},
    {"TOO_MANY_SCHEDULED", "restricted_too_many"},
    {0},
};

static const struct slack_error list_errors[] = {
    {"CHANNEL_NOT_FOUND", "invalid_channel"},
    {"INVALID_FIELD", "invalid_cursor"},
    {0},
};

const struct slack_method slack_scheduled_methods[] = {
    {"chat.scheduleMessage", schedule, .required = {"channel", "post_at"}, .errors = errors},
    {"chat.scheduledMessages.list", list, .errors = list_errors},
    {"chat.deleteScheduledMessage", cancel, .required = {"scheduled_message_id"}, .errors = errors},
    {0},
};
