/* The chat methods. */
#include "slack/send.h"
#include "slack/target.h"
#include "slack/update_queue.h"

#define CONFLICTS_MAX 16

struct post {
    char channel_id[LOOKUP_ID_BYTES_MAX + 1];
    char user_id[LOOKUP_ID_BYTES_MAX + 1]; /* of postEphemeral */
    struct slack_ts thread_ts;             /* "": none */
    uint64_t sequence;
    struct slack_ts ts; /* of the entry that was sent */
    slack_step *dated;
    slack_step *found; /* of update and delete */
    unsigned conflict_count;
    struct lookup_member member;
};

static const struct slack_state_kind post_kind = SLACK_STATE_KIND(struct post, NULL);

static struct post *post_of(struct slack_call *call)
{
    return slack_state(call, &post_kind);
}

/* A bot that may send but not read gets a ts without a time, which names the whole sequence. */
static bool is_timeless(const char *ts)
{
    struct slack_moment moment;
    return slack_read_ts(ts, &moment) && moment.second < SLACK_TS_MODULUS &&
           moment.second + moment.digits > 0;
}

/* After a search for this ts. If the caller may not read, the target has only its sequence, and the
 * send decides. False: the call has ended. */
static bool has_sequence(struct slack_call *call, const char *ts)
{
    const int code = call->exchange.status.code;
    if (code != DISPATCH_OK && !(code == DISPATCH_PERMISSION_DENIED && is_timeless(ts))) {
        slack_fail_status(call);
        return false;
    }
    return true;
}

/* ---- responses ---- */

static struct slack_ts target_ts(struct slack_call *call)
{
    const struct slack_place *place = slack_target(call);
    return place->message != NULL ? slack_ts_of(place->ts_offset, place->message)
                                  : slack_ts(0, 0, place->sequence);
}

static void on_read_back(struct slack_call *call)
{
    struct post *post = post_of(call);
    post->ts = slack_found_ts(&call->exchange);
    post->dated(call);
}

/* Only the stored entry has its time. It is stored, so the call succeeds even if the caller may not
 * read it. */
static void date_sent(struct slack_call *call, slack_step *next)
{
    const Raftogram__V1__SendMessageResponse *sent = call->exchange.response;
    struct post *post = post_of(call);
    post->sequence = sent->sequence;
    post->dated = next;
    slack_find_ts(slack_finally(call, on_read_back), slack_sent_channel_id(call), post->sequence);
}

static void put_channel(struct slack_call *call)
{
    const Raftogram__V1__Channel *channel = slack_target(call)->channel;
    if (channel != NULL) {
        slack_put_text(call, call->result, "channel", slack_channel_id(channel).text);
    } else {
        slack_put_text(call, call->result, "channel", slack_text(call, "channel"));
    }
}

/* As in Slack, the response has the program's own text and blocks, so it may change them and pass
 * them to chat.update. That also needs no further call. */
static json_t *put_message(struct slack_call *call, const char *author_id, const char *ts)
{
    static const char *const lists[] = {"blocks", "attachments"};
    json_t *message = slack_put(call, call->result, "message", json_object());
    put_channel(call);
    slack_put_text(call, call->result, "ts", ts);
    slack_put_text(call, message, "type", "message");
    slack_put_text(call, message, "ts", ts);
    slack_put_text(call, message, "user", slack_id('U', author_id).text);
    if (strcmp(author_id, slack_caller_id(call)) == 0) {
        slack_put_text(call, message, "bot_id", slack_id('B', author_id).text);
        slack_put_text(call, message, "app_id", slack_id('A', author_id).text);
    }
    slack_put_text(call, message, "team", SLACK_TEAM_ID);
    slack_put_text(call, message, "text",
                   slack_text(call, slack_has(call, "text") ? "text" : "markdown_text"));
    for (size_t i = 0; i < sizeof(lists) / sizeof(lists[0]); i++) {
        if (json_array_size(slack_json(call, lists[i])) > 0) {
            (void)slack_put(call, message, lists[i], json_incref(slack_json(call, lists[i])));
        }
    }
    if (slack_sent_members(call) != NULL) {
        call->lacks_memory |= json_object_update(message, slack_sent_members(call)) != 0;
        (void)json_object_del(message, "mrkdwn");
    }
    return message;
}

/* ---- chat.postMessage ---- */

static void end_post(struct slack_call *call)
{
    const struct post *post = post_of(call);
    json_t *message = put_message(call, slack_caller_id(call), post->ts.text);
    if (post->thread_ts.text[0] != '\0') {
        slack_put_text(call, message, "thread_ts", post->thread_ts.text);
        if (slack_flag(call, "reply_broadcast", false)) {
            slack_put_text(call, message, "subtype", "thread_broadcast");
        }
    }
    slack_ok(call);
}

static void find_destination(struct slack_call *call);

static void on_posted(struct slack_call *call)
{
    const Raftogram__V1__Channel *channel = slack_target(call)->channel;
    if (call->exchange.response != NULL) {
        date_sent(call, end_post);
    } else if (channel == NULL && call->exchange.status.code == DISPATCH_NOT_FOUND) {
        find_destination(call); /* a name may look like an id */
    } else {
        if (client_has_reason(&call->exchange.status, "CHANNEL_NOT_FOUND")) {
            slack_set_no_channel(&call->exchange.status);
        }
        slack_fail_status(call);
    }
}

/* Ids are deduplicated for the whole channel, so each caller gets its own. */
static const char *client_message_id(struct slack_call *call)
{
    const char *id = slack_text(call, "client_msg_id");
    if (id[0] == '\0') {
        return NULL;
    }
    return json_string_value(
        slack_hold(call, json_pack("s+++", "slack:", slack_caller_id(call), ":", id)));
}

static void send_post(struct slack_call *call)
{
    const struct slack_place *place = slack_target(call);
    const struct slack_send send = {
        .channel_id =
            place->channel != NULL ? place->channel->channel_id : post_of(call)->channel_id,
        .target_sequence = place->message != NULL ? place->message->sequence : place->sequence,
        .is_broadcast = slack_flag(call, "reply_broadcast", false),
        .client_message_id = client_message_id(call),
        .may_fail = true,
    };
    slack_send(call, &send, on_posted);
}

static void on_root_dated(struct slack_call *call)
{
    post_of(call)->thread_ts = slack_found_ts(&call->exchange);
    send_post(call);
}

static void on_root(struct slack_call *call)
{
    const struct slack_place *place = slack_target(call);
    if (!has_sequence(call, slack_text(call, "thread_ts"))) {
        return;
    }
    if (place->message == NULL || place->message->sequence == place->sequence) {
        post_of(call)->thread_ts = target_ts(call);
        send_post(call);
        return;
    }
    slack_find_ts(slack_then(call, on_root_dated), place->channel->channel_id, place->sequence);
}

static void on_destination(struct slack_call *call)
{
    const char *thread_ts = slack_text(call, "thread_ts");
    if (thread_ts[0] == '\0') {
        send_post(call);
        return;
    }
    slack_find_root(slack_finally(call, on_root), slack_target(call), thread_ts);
}

static void find_destination(struct slack_call *call)
{
    slack_find_destination(slack_then(call, on_destination), slack_target(call),
                           slack_text(call, "channel"));
}

static bool read_channel_id(struct slack_call *call)
{
    return slack_read_id(bytes_of_text(slack_text(call, "channel")), "CGD",
                         post_of(call)->channel_id);
}

/* A post to a channel's Slack id needs no lookup: it is one write and one read. */
static void post_message(struct slack_call *call)
{
    const char *thread_ts = slack_text(call, "thread_ts");
    struct slack_moment moment;
    if (thread_ts[0] != '\0' && !slack_read_ts(thread_ts, &moment)) {
        slack_fail(call, "invalid_thread_ts", NULL);
    } else if (thread_ts[0] == '\0' && read_channel_id(call)) {
        send_post(call);
    } else {
        find_destination(call);
    }
}

/* ---- chat.postEphemeral ---- */

static void end_ephemeral(struct slack_call *call)
{
    slack_put_text(call, call->result, "message_ts", post_of(call)->ts.text);
    slack_ok(call);
}

static void on_told(struct slack_call *call)
{
    const struct dispatch_status *status = &call->exchange.status;
    if (status->code == DISPATCH_OK) {
        date_sent(call, end_ephemeral);
    } else if (slack_target(call)->channel == NULL && client_has_reason(status, "FORBIDDEN")) {
        slack_fail(call, "channel_not_found", NULL);
    } else {
        slack_fail_status(call);
    }
}

static void tell_in(struct slack_call *call, uint64_t root_sequence)
{
    const Raftogram__V1__Channel *channel = slack_target(call)->channel;
    const struct post *post = post_of(call);
    const struct slack_send send = {
        .channel_id = channel != NULL ? channel->channel_id : post->channel_id,
        .only_for = post->user_id,
        .target_sequence = root_sequence,
        .may_fail = true,
    };
    slack_send(call, &send, on_told);
}

/* Without its thread, the message is shown in the channel, and the response has a warning. */
static void on_ephemeral_root(struct slack_call *call)
{
    tell_in(call, call->exchange.status.code == DISPATCH_OK ? slack_target(call)->sequence : 0);
}

static void tell(struct slack_call *call)
{
    const char *thread_ts = slack_text(call, "thread_ts");
    if (thread_ts[0] == '\0' || slack_target(call)->channel == NULL) {
        tell_in(call, 0);
        return;
    }
    slack_find_root(slack_finally(call, on_ephemeral_root), slack_target(call), thread_ts);
}

static bool is_addressee(const struct lookup_member *search,
                         const Raftogram__V1__ChannelMember *member)
{
    return strcmp(member->user_id, CONTAINER_OF(search, struct post, member)->user_id) == 0;
}

/* The web UI could not show the message to somebody outside a private channel. */
static void on_member(struct slack_call *call)
{
    if (lookup_found_member(&call->exchange)[0] != '\0') {
        tell(call);
    } else {
        slack_fail(call, "user_not_in_channel", NULL);
    }
}

/* A bot may answer a recent command in a channel that it cannot see. */
static void on_ephemeral_channel(struct slack_call *call)
{
    const Raftogram__V1__Channel *channel = slack_target(call)->channel;
    const int code = call->exchange.status.code;
    if (code != DISPATCH_OK && !(code == DISPATCH_NOT_FOUND && read_channel_id(call))) {
        slack_fail_status(call);
    } else if (channel != NULL && channel->is_private) {
        post_of(call)->member.matches = is_addressee;
        lookup_member(slack_then(call, on_member), channel->channel_id, &post_of(call)->member);
    } else {
        tell(call);
    }
}

static void post_ephemeral(struct slack_call *call)
{
    if (!slack_read_user(bytes_of_text(slack_text(call, "user")), post_of(call)->user_id)) {
        slack_fail(call, "user_not_found", NULL);
        return;
    }
    slack_find_channel(slack_finally(call, on_ephemeral_channel), slack_target(call),
                       slack_text(call, "channel"));
}

/* ---- chat.update and chat.delete ---- */

static void on_timeless(struct slack_call *call)
{
    if (has_sequence(call, slack_text(call, "ts"))) {
        post_of(call)->found(call);
    }
}

static void find_timeless(struct slack_call *call)
{
    slack_find_message(slack_finally(call, on_timeless), slack_target(call),
                       slack_text(call, "ts"));
}

static void find_changed(struct slack_call *call, slack_step *next)
{
    if (is_timeless(slack_text(call, "ts"))) {
        post_of(call)->found = next;
        slack_find_destination(slack_then(call, find_timeless), slack_target(call),
                               slack_text(call, "channel"));
    } else {
        slack_find_target(call, "ts", next);
    }
}

static void change(struct slack_call *call, Raftogram__V1__MessageKind kind, slack_step *next)
{
    const struct slack_place *place = slack_target(call);
    const struct slack_send send = {.kind = kind,
                                    .channel_id = place->channel->channel_id,
                                    .target_sequence = place->sequence,
                                    .retains = true,
                                    .may_fail = kind == RAFTOGRAM__V1__MESSAGE_KIND__EDIT};
    slack_send(call, &send, next);
}

static void end_update(struct slack_call *call)
{
    const Raftogram__V1__StoredMessage *stored = slack_target(call)->message;
    json_t *message = put_message(call, stored != NULL ? stored->author_id : slack_caller_id(call),
                                  target_ts(call).text);
    json_t *edited = slack_put(call, message, "edited", json_object());
    slack_put_text(call, edited, "user", slack_id('U', slack_caller_id(call)).text);
    slack_put_text(call, edited, "ts", post_of(call)->ts.text);
    (void)slack_put(call, call->result, "text", json_incref(json_object_get(message, "text")));
    slack_ok(call);
}

/* Slack keeps the attachments that an update omits, and the blocks if it has no text either.
 * Without a layout they have become a part of the text. Only the original's id tells that it has no
 * attachments, so an update that adds the first ones is warned in place of a later one that drops
 * them. */
static void warn_of_omissions(struct slack_call *call)
{
    const Raftogram__V1__StoredMessage *original = slack_target(call)->message;
    const json_t *attachments = slack_json(call, "attachments");
    if (slack_sent_members(call) != NULL) {
        if (original != NULL && attachments == NULL && slack_has_flat_attachments(original)) {
            slack_warn(call, "attachments_not_retained");
        }
        return;
    }
    if (original != NULL && slack_lacks_attachments(original) ? json_array_size(attachments) > 0
                                                              : attachments == NULL) {
        slack_warn(call, "attachments_not_retained");
    }
    if (slack_json(call, "text") == NULL && slack_json(call, "markdown_text") == NULL &&
        slack_json(call, "blocks") == NULL) {
        slack_warn(call, "blocks_not_retained");
    }
}

static void send_edit(struct slack_call *call);

/* After an update through another node, a read brings this node up to date. */
static void on_updated(struct slack_call *call)
{
    const struct slack_place *place = slack_target(call);
    if (call->exchange.response != NULL) {
        warn_of_omissions(call);
        date_sent(call, end_update);
    } else if (client_has_reason(&call->exchange.status, "MESSAGE_CHANGED") &&
               ++post_of(call)->conflict_count < CONFLICTS_MAX) {
        slack_find_ts(slack_then(call, send_edit), place->channel->channel_id, place->sequence);
    } else {
        slack_fail_status(call);
    }
}

static void send_edit(struct slack_call *call)
{
    change(call, RAFTOGRAM__V1__MESSAGE_KIND__EDIT, on_updated);
}

static void queue_edit(struct slack_call *call)
{
    slack_queue_update(call, send_edit);
}

static void update(struct slack_call *call)
{
    find_changed(call, queue_edit);
}

static void on_deleted(struct slack_call *call)
{
    put_channel(call);
    slack_put_text(call, call->result, "ts", target_ts(call).text);
    slack_ok(call);
}

static void send_deletion(struct slack_call *call)
{
    change(call, RAFTOGRAM__V1__MESSAGE_KIND__DELETE, on_deleted);
}

static void delete_message(struct slack_call *call)
{
    find_changed(call, send_deletion);
}

/* ---- chat.getPermalink ---- */

static void end_permalink(struct slack_call *call)
{
    put_channel(call);
    slack_put_permalink(call, call->result);
    slack_ok(call);
}

static void get_permalink(struct slack_call *call)
{
    slack_find_target(call, "message_ts", end_permalink);
}

static const struct slack_error post_errors[] = {
    {"TARGET_NOT_FOUND", "thread_not_found"},
    {"USER_NOT_FOUND", "channel_not_found"},
    {0},
};
static const struct slack_error update_errors[] = {
    {"MESSAGE_CHANGED", "ratelimited"},
    {"NOT_AUTHOR", "cant_update_message"},
    {"NOT_EDITABLE", "cant_update_message"},
    {0},
};
static const struct slack_error delete_errors[] = {{"NOT_AUTHOR", "cant_delete_message"}, {0}};

const struct slack_method slack_chat_methods[] = {
    {"chat.postMessage", post_message, .required = {"channel"}, .errors = post_errors},
    {"chat.postEphemeral", post_ephemeral, .required = {"channel", "user"}},
    {"chat.update", update, .required = {"channel", "ts"}, .errors = update_errors},
    {"chat.delete", delete_message, .required = {"channel", "ts"}, .errors = delete_errors},
    {"chat.getPermalink", get_permalink, .required = {"channel", "message_ts"}},
    {0},
};
