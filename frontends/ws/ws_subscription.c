/* Subscribe, WatchChannels and Unsubscribe, and the notifications of a connection's feed. */
#include "base/errors.h"
#include "raftogram/v1/messaging.pb-c.h"
#include "services/presence/presence.h"
#include "ws_internal.h"
#include "json/json.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct ws_subscription *subscription_of(struct feed_source *source)
{
    return CONTAINER_OF(source, struct ws_subscription, source);
}

static void append_id(struct buf *out, const struct ws_subscription *subscription)
{
    buf_append_text(out, "{\"subscription\":\"");
    json_append_u64(out, subscription->id);
    buf_append_byte(out, '"');
}

/* ---- ending ---- */

/* An opening subscription counts as a call until here. Called after its reply. */
static void end_opening(struct ws_subscription *subscription)
{
    struct ws_batch *batch = subscription->reply.batch;
    subscription->is_opening = false;
    subscription->ws->calls--;
    ws_batch_release(batch);
}

static void close_subscription(struct ws_subscription *subscription)
{
    subscription->ws->subscription_count--;
    list_remove(&subscription->held_link);
    feed_remove(&subscription->source);
    if (subscription->is_opening) {
        end_opening(subscription);
    }
}

void ws_close_subscriptions(struct ws *ws)
{
    while (!list_is_empty(&ws->feed.sources)) {
        close_subscription(LIST_ENTRY(ws->feed.sources.next, struct ws_subscription, source.link));
    }
    feed_close(&ws->feed);
}

static void end_subscription(struct ws_subscription *subscription,
                             const struct dispatch_status *status)
{
    if (subscription->is_opening) {
        ws_reply_status(&subscription->reply, status);
    } else {
        struct buf text = {0};
        ws_begin_text(&text);
        jsonrpc_open_notification(&text, "ended");
        append_id(&text, subscription);
        buf_printf(&text, ",\"code\":%d,\"message\":", status->code);
        json_append_string(&text, bytes_of_text(status->message));
        buf_append_text(&text, ",\"data\":");
        ws_append_error_data(&text, status);
        buf_append_text(&text, "}}");
        ws_send(subscription->ws, &text);
    }
    close_subscription(subscription);
}

static void on_ended(struct feed_source *source, const struct dispatch_status *status)
{
    end_subscription(subscription_of(source), status);
    ws_regulate(subscription_of(source)->ws);
}

static void destroy(struct ws_subscription *subscription)
{
    free(subscription->reply.id);
    free(subscription);
}

static void on_closed(struct feed_source *source)
{
    destroy(subscription_of(source));
}

/* ---- opening, and pages ---- */

void ws_subscription_start(struct ws_subscription *subscription)
{
    feed_start(&subscription->source);
}

static void on_opened(struct feed_source *source)
{
    struct ws_subscription *subscription = subscription_of(source);
    struct ws_batch *batch = subscription->reply.batch;
    SCOPED(buf) result = {};
    append_id(&result, subscription);
    if (!subscription->is_watcher) {
        buf_append_text(&result, ",\"channelId\":");
        json_append_string(&result, bytes_of_text(subscription->channel_id));
        buf_printf(&result, ",\"lastSequence\":\"%" PRIu64 "\",\"clusterId\":\"%s\"",
                   source->last_sequence, source->cluster_id);
    }
    buf_append_byte(&result, '}');
    ws_reply_result(&subscription->reply, buf_bytes(&result));
    if (batch != NULL) {
        list_push_back(&batch->held, &subscription->held_link);
    }
    end_opening(subscription);
    if (batch == NULL) {
        ws_subscription_start(subscription);
    }
    ws_regulate(subscription->ws);
}

/* Appends the notification up to the part that all subscribers share. */
static void begin_page(struct buf *text, const struct ws_subscription *subscription)
{
    jsonrpc_open_notification(text, subscription->is_watcher ? "channels" : "messages");
    if (dispatch_is_sparse(subscription->source.format)) {
        buf_append_text(text, "[\"");
        json_append_u64(text, subscription->id);
        buf_append_text(text, "\",");
        return;
    }
    append_id(text, subscription);
    if (!subscription->is_watcher) {
        buf_append_text(text, ",\"channelId\":");
        json_append_string(text, bytes_of_text(subscription->channel_id));
    }
    buf_append_byte(text, ',');
}

static void on_page(struct feed_source *source, struct bytes encoded, size_t message_count)
{
    struct ws_subscription *subscription = subscription_of(source);
    struct buf text = {0};
    ws_begin_text(&text);
    begin_page(&text, subscription);
    subscription->ws->service->messages_sent_total += message_count;
    /* The page without its opening brace or bracket. */
    const struct bytes shared = {(const char *)encoded.data + 1, encoded.size - 1};
    /* Live messages stay shared: their author must not cause a compression for each reader. */
    bool is_backlog = subscription->sent_sequence < source->last_sequence;
    subscription->sent_sequence += is_backlog ? message_count : 0;
    if (subscription->reply.is_compressed && (is_backlog || subscription->is_watcher)) {
        ws_send_page_compressed(subscription->ws, &text, shared);
    } else {
        ws_send_page(subscription->ws, &text, shared);
    }
}

static void on_notice(struct feed_source *source, struct presence_notice *notice)
{
    const struct bytes members = dispatch_notice_members(notice);
    struct buf text = {0};
    ws_begin_text(&text);
    jsonrpc_open_notification(&text, dispatch_notice_method(notice));
    append_id(&text, subscription_of(source));
    buf_append_byte(&text, ',');
    buf_append(&text, members.data, members.size);
    buf_append_text(&text, "}}");
    ws_send(subscription_of(source)->ws, &text);
}

const struct feed_events ws_feed_events = {.opened = on_opened,
                                           .page = on_page,
                                           .notice = on_notice,
                                           .ended = on_ended,
                                           .closed = on_closed};

/* Returns NULL with `status`. */
static struct ws_subscription *create(struct ws *ws, const char *channel_id,
                                      struct dispatch_status *status)
{
    const struct client_host *host = ws->session.host;
    bool has_room = ws->subscription_count < host->options->max_subscriptions;
    client_set_overloaded(status,
                          has_room ? "out of memory" : "too many subscriptions on this connection");
    struct ws_subscription *subscription =
        has_room ? calloc(1, sizeof(*subscription) + strlen(channel_id) + 1) : NULL;
    if (subscription == NULL) {
        return NULL;
    }
    subscription->ws = ws;
    strcpy(subscription->channel_id, channel_id);
    list_init(&subscription->held_link);
    return subscription;
}

static enum dispatch_page_format choose_format(bool is_text, bool is_sparse)
{
    if (is_sparse) {
        return is_text ? DISPATCH_PAGE_SPARSE_TEXT : DISPATCH_PAGE_SPARSE;
    }
    return is_text ? DISPATCH_PAGE_JSON_TEXT : DISPATCH_PAGE_JSON;
}

void ws_subscribe(struct ws_reply *reply, ProtobufCMessage *request, bool is_text, bool is_sparse)
{
    struct ws *ws = reply->ws;
    struct dispatch_status status;
    bool is_watcher = request->descriptor != &raftogram__v1__subscribe_request__descriptor;
    const Raftogram__V1__SubscribeRequest *query = (const void *)request;
    struct ws_subscription *subscription = create(ws, is_watcher ? "" : query->channel_id, &status);
    if (subscription == NULL) {
        protobuf_c_message_free_unpacked(request, NULL);
        ws_reply_status(reply, &status);
        return;
    }
    subscription->sent_sequence =
        is_watcher || query->live_only ? UINT64_MAX : query->after_sequence;
    if (feed_add(&ws->feed, &subscription->source, request,
                 choose_format(is_text, is_sparse && !is_watcher)) != 0) {
        destroy(subscription);
        ws_reply_status(reply, &status);
        return;
    }
    subscription->is_watcher = is_watcher;
    subscription->id = ++ws->subscription_last_id;
    subscription->reply = *reply;
    subscription->is_opening = true;
    ws->subscription_count++;
    ws->calls++;
    if (reply->batch != NULL) {
        reply->batch->waiting++;
    }
}

/* ---- unsubscribing ---- */

static struct ws_subscription *find(const struct ws *ws, const json_t *id)
{
    LIST_FOR_EACH (link, &ws->feed.sources) {
        struct ws_subscription *subscription =
            LIST_ENTRY(link, struct ws_subscription, source.link);
        char text[24];
        snprintf(text, sizeof(text), "%" PRIu64, subscription->id);
        if (subscription->source.is_started && strcmp(text, json_string_value(id)) == 0) {
            return subscription;
        }
    }
    return NULL;
}

void ws_unsubscribe(struct ws_reply *reply, const json_t *params)
{
    const json_t *id = json_object_get(params, "subscription");
    struct dispatch_status status;
    if (!jsonrpc_is_string(id)) {
        dispatch_status_set(&status, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD",
                            "subscription: the string that Subscribe answered");
        ws_reply_error(reply, JSONRPC_INVALID_PARAMS, status.message, &status);
        return;
    }
    struct ws_subscription *subscription = find(reply->ws, id);
    if (subscription == NULL) {
        dispatch_status_set(&status, DISPATCH_NOT_FOUND, "SUBSCRIPTION_NOT_FOUND",
                            "no such subscription on this connection");
        ws_reply_status(reply, &status);
        return;
    }
    close_subscription(subscription);
    ws_reply_result(reply, bytes_of_text("{}"));
}
