/* Subscriptions that also tell who is in the channel, and signals: Subscribe {presence: true}. */
#include "base/errors.h"
#include "base/memory.h"
#include "services/presence/presence.h"
#include "ws_internal.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define USER_ID_BYTES_MAX 256
/* Unsent texts at which signals are dropped. A notice about users ends the subscription instead,
 * since the client would keep users who have left. */
#define NOTICES_BYTES_MAX (256u << 10)

struct delivery {
    struct net_task task;
    struct ws_subscription *subscription;
    struct presence_notice *notice;
};

int ws_read_presence(const json_t *params, const char **user_id, struct json_error *fault)
{
    const json_t *presence = json_object_get(params, "presence");
    const json_t *id = json_object_get(params, "userId");
    id = id != NULL ? id : json_object_get(params, "user_id");
    *user_id = NULL;
    if (presence == NULL || json_is_null(presence) || json_is_false(presence)) {
        return 0;
    }
    const char *text = "";
    if (!json_is_true(presence)) {
        snprintf(fault->text, sizeof(fault->text), "presence: not a boolean");
        return ERR_INVALID;
    }
    if (id != NULL && !json_is_null(id)) {
        text = jsonrpc_is_string(id) ? json_string_value(id) : NULL;
        if (text == NULL || json_string_length(id) > USER_ID_BYTES_MAX ||
            strlen(text) != json_string_length(id)) {
            snprintf(fault->text, sizeof(fault->text),
                     "userId: a string of at most %d bytes without NUL", USER_ID_BYTES_MAX);
            return ERR_INVALID;
        }
    }
    *user_id = text;
    return 0;
}

static void deliver(struct ws_subscription *subscription, const struct presence_notice *notice)
{
    struct ws *ws = subscription->ws;
    const char *method = dispatch_notice_method(notice);
    if (ws_backlog(ws) > NOTICES_BYTES_MAX) {
        if (strcmp(method, "presence") == 0) {
            struct dispatch_status status;
            dispatch_status_set(&status, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED",
                                "notices are not read: subscribe again");
            ws_subscription_end(subscription, &status);
        }
        return;
    }
    struct bytes members = dispatch_notice_members(notice);
    struct buf text = {0};
    ws_begin_text(&text);
    jsonrpc_open_notification(&text, method);
    buf_printf(&text, "{\"subscription\":\"%" PRIu64 "\",", subscription->id);
    buf_append(&text, members.data, members.size);
    buf_append_text(&text, "}}");
    ws_send(ws, &text);
}

static void run_delivery(struct net_task *task)
{
    struct delivery *delivery = CONTAINER_OF(task, struct delivery, task);
    if (!delivery->subscription->source.is_removed) {
        deliver(delivery->subscription, delivery->notice);
    }
    ws_subscription_unref(delivery->subscription);
    dispatch_notice_unref(delivery->notice);
    free(delivery);
}

/* Any thread. */
static void on_notice(void *context, struct presence_notice *notice)
{
    struct ws_subscription *subscription = context;
    struct delivery *delivery = NEW(struct delivery);
    delivery->task.run = run_delivery;
    delivery->subscription = subscription;
    subscription->references++;
    delivery->notice = dispatch_notice_ref(notice);
    net_post(subscription->ws->session.loop, &delivery->task);
}

bool ws_check_presence(struct ws_subscription *subscription)
{
    struct ws *ws = subscription->ws;
    struct dispatch_status status;
    char *name = NULL;
    if (subscription->user_id == NULL || subscription->user_id[0] == '\0') {
        return true;
    }
    if (!dispatch_presence_allow(ws->session.host->dispatch, &ws->session.caller,
                                 subscription->channel_id, subscription->user_id, &name, &status)) {
        ws_subscription_end(subscription, &status);
        return false;
    }
    free(name);
    return true;
}

void ws_open_presence(struct ws_subscription *subscription)
{
    if (subscription->user_id == NULL || !ws_check_presence(subscription)) {
        return;
    }
    struct ws *ws = subscription->ws;
    const struct dispatch_presence_events events = {
        .notice = on_notice, .context = subscription, .connection = ws};
    if (dispatch_presence_open(ws->session.host->dispatch, &ws->session.caller,
                               subscription->channel_id, subscription->user_id, &events,
                               &subscription->presence) != 0) {
        struct dispatch_status status;
        dispatch_status_set(&status, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED",
                            "too many users are present on this node");
        ws_subscription_end(subscription, &status);
    }
}

void ws_close_presence(struct ws_subscription *subscription)
{
    dispatch_presence_close(subscription->presence);
    subscription->presence = NULL;
}
