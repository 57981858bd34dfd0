/* Reads what an event refers to, at each delivery, and makes members of its payload of that. */
#include "blocks/blocks.h"
#include "services/notices/notices.h"
#include "slack/objects.h"
#include "slack/socket/socket_internal.h"
#include "slack/views.h"

#define RESPONSE_URLS_MAX 4

static struct socket *socket_of(struct exchange *exchange)
{
    return CONTAINER_OF(exchange, struct socket, delivery.exchange);
}

static void end(struct exchange *exchange)
{
    if (exchange->status.code == DISPATCH_OK &&
        socket_of(exchange)->delivery.messages.list == NULL) {
        client_set_overloaded(&exchange->status, "out of memory");
    }
    exchange_end(exchange);
}

/* ---- a view, on the parser's thread ---- */

struct urls {
    const struct socket *socket;
    const json_t *values;
    json_t *list;
};

static int add_url(void *context, const struct blocks_element *element)
{
    const struct urls *urls = context;
    const char *channel_id = blocks_response_channel(urls->values, element);
    if (channel_id == NULL || json_array_size(urls->list) == RESPONSE_URLS_MAX) {
        return 0;
    }
    json_auto_t *action = blocks_action_json(element, urls->values);
    json_t *chosen = json_object_get(action, "selected_channel");
    json_t *item = json_pack(
        "{ss,ss,sO,so}", "block_id", element->block_id, "action_id", element->action_id,
        "channel_id", chosen != NULL ? chosen : json_object_get(action, "selected_conversation"),
        "response_url", envelope_url_json(urls->socket, urls->socket->delivery.batch, channel_id));
    return json_array_append_new(urls->list, item);
}

static json_t *submission_json(const struct socket *socket, const json_t *view,
                               const json_t *values)
{
    json_auto_t *list = json_array();
    return blocks_walk(view, add_url, &(struct urls){socket, values, list}) == 0
               ? json_pack("{ss,sO}", "type", "view_submission", "response_urls", list)
               : NULL;
}

static json_t *element_json(const struct slack_batch *batch, const json_t *view,
                            const json_t *values, const json_t *details)
{
    const Raftogram__V1__StoredMessage *entry = batch->events[0].entry;
    const char *block_id = json_string_value(json_object_get(details, "block_id"));
    struct blocks_element element;
    if (block_id == NULL || !blocks_find(view, block_id, entry->interaction->action_id, &element)) {
        return NULL;
    }
    json_t *action =
        slack_merge(blocks_action_json(&element, values),
                    json_pack("{ss}", "action_ts", slack_ts_of(batch->ts_offset, entry).text));
    return json_pack("{ss,s{ss,sO},s[o]}", "type", "block_actions", "container", "type", "view",
                     "view_id", json_object_get(view, "id"), "actions", action);
}

static json_t *use_json(const struct socket *socket, const json_t *view, const json_t *values,
                        const json_t *details)
{
    const struct slack_batch *batch = socket->delivery.batch;
    const char *type = batch->events[0].entry->interaction->type;
    if (strcmp(type, "view_submission") == 0) {
        return submission_json(socket, view, values);
    }
    if (strcmp(type, "view_closed") == 0) {
        return json_pack("{ss,sb}", "type", type, "is_cleared",
                         json_is_true(json_object_get(details, "is_cleared")));
    }
    return strcmp(type, "view_element") == 0 ? element_json(batch, view, values, details)
                                             : json_object();
}

static void describe_view(struct errand *errand)
{
    struct socket *socket = CONTAINER_OF(errand, struct socket, delivery.errand);
    struct delivery *delivery = &socket->delivery;
    const Raftogram__V1__ReadInteractionResponse *found = delivery->exchange.response;
    json_auto_t *values = NULL;
    json_auto_t *details = NULL;
    if (blocks_parse(bytes_of_text(found->values), &values) == 0 &&
        blocks_parse(bytes_of_text(delivery->batch->events[0].entry->interaction->details),
                     &details) == 0) {
        json_t *view = slack_view_json(found->view, values);
        json_t *use = use_json(socket, view, values, details);
        delivery->messages.list =
            json_pack("[o]", slack_merge(use, json_pack("{so}", "view", view)));
    }
}

static void on_errand_done(struct errand *errand)
{
    end(&CONTAINER_OF(errand, struct delivery, errand)->exchange);
}

/* ---- a shortcut's message. The bot may be unable to read its channel ---- */

static void on_message(struct exchange *exchange)
{
    const struct delivery *delivery = &socket_of(exchange)->delivery;
    if (exchange->status.code == DISPATCH_OK && delivery->thread_ts.text[0] != '\0' &&
        json_object_set_new(json_array_get(delivery->messages.list, 0), "thread_ts",
                            json_string(delivery->thread_ts.text)) != 0) {
        client_set_overloaded(&exchange->status, "out of memory");
    }
    end(exchange);
}

static void describe_message(struct socket *socket,
                             const Raftogram__V1__ReadInteractionResponse *found)
{
    struct delivery *delivery = &socket->delivery;
    const uint32_t offset = delivery->batch->origin_ts_offset;
    Raftogram__V1__StoredMessage *message = found->message;
    delivery->thread_ts =
        message->thread_case == RAFTOGRAM__V1__STORED_MESSAGE__THREAD_THREAD_SEQUENCE
            ? slack_ts(offset, found->thread_unix_ms, message->thread_sequence)
            : (struct slack_ts){0};
    message->thread_case = RAFTOGRAM__V1__STORED_MESSAGE__THREAD__NOT_SET;
    delivery->messages.base_url = socket->base_url;
    delivery->messages.channel = delivery->batch->origin;
    exchange_then(&delivery->exchange, on_message);
    slack_describe_messages(&delivery->exchange, &delivery->messages, offset, &message, 1);
}

/* ---- a user ---- */

/* Off the event loop, since a time zone is read from a file. */
static void describe_user(struct errand *errand)
{
    struct socket *socket = CONTAINER_OF(errand, struct socket, delivery.errand);
    struct delivery *delivery = &socket->delivery;
    const Raftogram__V1__GetUsersResponse *found = delivery->exchange.response;
    const Raftogram__V1__User *user = found->users[0];
    int32_t offset_s = 0;
    if (user->zone_case == RAFTOGRAM__V1__USER__ZONE_TIME_ZONE) {
        (void)zone_find_offset(bytes_of_text(user->time_zone),
                               delivery->batch->events[0].entry->timestamp_unix_ms / 1000,
                               &offset_s);
    }
    delivery->messages.list = json_pack("[o]", slack_user_json(user, offset_s, socket->base_url));
}

static void on_user(struct exchange *exchange)
{
    struct socket *socket = socket_of(exchange);
    struct delivery *delivery = &socket->delivery;
    const Raftogram__V1__GetUsersResponse *found = exchange->response;
    if (found != NULL && found->n_users > 0) {
        delivery->errand = (struct errand){.run = describe_user, .done = on_errand_done};
        errand_start(&delivery->errand, socket->session.host->dispatch, socket->session.loop,
                     client_owner(&socket->session));
        return;
    }
    if (found != NULL) { /* The bot may not see this user. */
        if (socket->stream != NULL) {
            slack_stream_acknowledge(socket->stream, &delivery->batch->events[0].key);
        }
        exchange->status.code = DISPATCH_NOT_FOUND;
    }
    exchange_end(exchange);
}

void references_describe_user(struct socket *socket)
{
    struct delivery *delivery = &socket->delivery;
    Raftogram__V1__GetUsersRequest get = RAFTOGRAM__V1__GET_USERS_REQUEST__INIT;
    get.user_ids = &delivery->batch->events[0].entry->author_id;
    get.n_user_ids = 1;
    get.with_time_zones = true;
    exchange_call(&delivery->exchange, DISPATCH_GET_USERS, &get.base, on_user);
}

/* ---- an interaction ---- */

static void on_read(struct exchange *exchange)
{
    struct socket *socket = socket_of(exchange);
    struct delivery *delivery = &socket->delivery;
    const Raftogram__V1__ReadInteractionResponse *found = exchange->response;
    if (found == NULL) {
        /* There is nothing to deliver any more. */
        if (exchange->status.code == DISPATCH_NOT_FOUND && socket->stream != NULL) {
            slack_stream_acknowledge(socket->stream, &delivery->batch->events[0].key);
        }
        exchange_end(exchange);
    } else if (found->message != NULL) {
        describe_message(socket, found);
    } else if (found->view != NULL) {
        delivery->errand = (struct errand){.run = describe_view, .done = on_errand_done};
        errand_start(&delivery->errand, socket->session.host->dispatch, socket->session.loop,
                     client_owner(&socket->session));
    } else {
        delivery->messages.list = json_pack("[{}]");
        end(exchange);
    }
}

void references_describe(struct socket *socket)
{
    struct delivery *delivery = &socket->delivery;
    Raftogram__V1__ReadInteractionRequest read = RAFTOGRAM__V1__READ_INTERACTION_REQUEST__INIT;
    read.channel_id = delivery->batch->channel->channel_id;
    read.sequence = delivery->batch->events[0].entry->sequence;
    exchange_call(&delivery->exchange, DISPATCH_READ_INTERACTION, &read.base, on_read);
}
