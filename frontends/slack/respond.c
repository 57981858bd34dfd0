/* The steps of a response: delete or replace the original, then send in the channel or privately.
 */
#include "slack/respond.h"

#include "slack/place.h"
#include "slack/send.h"
#include "slack/tickets.h"

#include <inttypes.h>
#include <stdio.h>

struct response {
    struct slack_call *call;
    struct slack_tickets tickets;
    struct ticket_response interaction;
    struct slack_place place;
    const char *user_id;
    uint64_t thread_sequence; /* in which a private answer is shown; 0: none */
    char client_message_id[TICKET_CHANNEL_ID_BYTES_MAX + 32]; /* empty: a random one */
};

static void finish(void *state)
{
    slack_place_finish(&((struct response *)state)->place);
}

static const struct slack_state_kind response_kind = SLACK_STATE_KIND(struct response, finish);

/* Where the person has seen the button, or typed the command. */
static const char *shown_in(const struct ticket_response *interaction)
{
    return interaction->about_channel_id[0] != '\0' ? interaction->about_channel_id
                                                    : interaction->channel_id;
}

static struct slack_send new_message(const struct response *response)
{
    const char *id = response->client_message_id;
    return (struct slack_send){.kind = RAFTOGRAM__V1__MESSAGE_KIND__MESSAGE,
                               .channel_id = shown_in(&response->interaction),
                               .client_message_id = id[0] != '\0' ? id : NULL};
}

/* ---- privately ---- */

static void tell(struct slack_call *call)
{
    struct response *response = slack_state(call, &response_kind);
    struct slack_send send = new_message(response);
    send.target_sequence = response->thread_sequence;
    send.is_private = strcmp(send.channel_id, response->interaction.direct_channel_id) == 0;
    send.only_for = send.is_private ? NULL : response->user_id;
    if (send.is_private && send.client_message_id != NULL) {
        response->client_message_id[strlen(send.client_message_id)] = SLACK_PRIVATE_MARK;
    }
    slack_send(call, &send, slack_ok);
}

static void on_pressed(struct slack_call *call)
{
    struct response *response = slack_state(call, &response_kind);
    const Raftogram__V1__StoredMessage *pressed = lookup_found_target(&call->exchange);
    if (pressed != NULL) {
        response->thread_sequence =
            pressed->is_thread_only ? pressed->thread_sequence : pressed->about_thread_sequence;
    }
    tell(call);
}

/* Returns the thread in which a command was typed; 0: none. */
static uint64_t typed_in(const Raftogram__V1__StoredMessage *message)
{
    return message != NULL && message->interaction != NULL ? message->interaction->thread_sequence
                                                           : 0;
}

/* Without a thread_ts, the answer is shown where the person has acted. */
static void on_interaction(struct slack_call *call)
{
    struct response *response = slack_state(call, &response_kind);
    const Raftogram__V1__StoredMessage *message = lookup_found_target(&call->exchange);
    if (message == NULL) {
        slack_fail(call, "expired_url", "the interaction was deleted");
        return;
    }
    response->user_id = slack_copy(call, bytes_of_text(message->author_id));
    if (response->thread_sequence == 0) {
        response->thread_sequence = typed_in(message);
    }
    if (response->thread_sequence != 0 || response->interaction.sequence == 0) {
        tell(call);
        return;
    }
    lookup_target(slack_finally(call, on_pressed), response->interaction.channel_id,
                  response->interaction.sequence);
}

static void send_privately(struct slack_call *call)
{
    const struct response *response = slack_state(call, &response_kind);
    lookup_target(slack_then(call, on_interaction), response->interaction.direct_channel_id,
                  response->interaction.direct_sequence);
}

/* After a failed step: the bot may not read or write there, or the message is gone. */
static void fall_back(struct slack_call *call)
{
    const struct dispatch_status *status = &call->exchange.status;
    if (status->code == DISPATCH_PERMISSION_DENIED || status->code == DISPATCH_NOT_FOUND ||
        client_has_reason(status, "CHANNEL_ARCHIVED")) {
        send_privately(call);
    } else {
        slack_fail_status(call);
    }
}

static void on_sent(struct slack_call *call)
{
    if (call->exchange.status.code == DISPATCH_OK) {
        slack_ok(call);
    } else {
        fall_back(call);
    }
}

/* ---- in the channel ---- */

static bool is_in_channel(const struct slack_call *call)
{
    return strcmp(slack_text(call, "response_type"), "in_channel") == 0;
}

static void send_in_channel(struct slack_call *call, uint64_t target_sequence)
{
    struct slack_send send = new_message(slack_state(call, &response_kind));
    send.target_sequence = target_sequence;
    send.is_broadcast = slack_flag(call, "reply_broadcast", false);
    send.may_fail = true;
    slack_send(call, &send, on_sent);
}

static void on_command(struct slack_call *call)
{
    send_in_channel(call, typed_in(lookup_found_target(&call->exchange)));
}

static void on_thread(struct slack_call *call)
{
    struct response *response = slack_state(call, &response_kind);
    if (call->exchange.status.code != DISPATCH_OK) {
        fall_back(call);
        return;
    }
    response->thread_sequence = response->place.sequence;
    if (is_in_channel(call)) {
        send_in_channel(call,
                        response->place.message != NULL ? response->place.message->sequence : 0);
    } else {
        send_privately(call);
    }
}

static void find_thread(struct slack_call *call)
{
    struct response *response = slack_state(call, &response_kind);
    if (call->exchange.status.code != DISPATCH_OK) {
        fall_back(call);
        return;
    }
    slack_find_root(slack_finally(call, on_thread), &response->place,
                    slack_text(call, "thread_ts"));
}

static void send_new(struct slack_call *call)
{
    struct response *response = slack_state(call, &response_kind);
    const bool has_thread = slack_text(call, "thread_ts")[0] != '\0';
    if (!is_in_channel(call) && !has_thread) {
        send_privately(call);
    } else if (!has_thread && response->interaction.sequence != 0) {
        send_in_channel(call, 0);
    } else if (!has_thread) {
        lookup_target(slack_then(call, on_command), response->interaction.direct_channel_id,
                      response->interaction.direct_sequence);
    } else {
        slack_find_channel(slack_finally(call, find_thread), &response->place,
                           slack_id('C', shown_in(&response->interaction)).text);
    }
}

/* ---- the original ---- */

static bool has_content(const struct slack_call *call)
{
    return slack_text(call, "text")[0] != '\0' || slack_text(call, "markdown_text")[0] != '\0' ||
           json_array_size(slack_json(call, "blocks")) > 0 ||
           json_array_size(slack_json(call, "attachments")) > 0;
}

static void send_any_content(struct slack_call *call)
{
    if (has_content(call)) {
        send_new(call);
    } else {
        slack_ok(call);
    }
}

static void on_deleted(struct slack_call *call)
{
    if (call->exchange.status.code == DISPATCH_OK) {
        send_any_content(call);
    } else if (has_content(call)) {
        fall_back(call);
    } else {
        slack_fail_status(call);
    }
}

/* Slack replaces the original by default, and its programs rely on that. But a text that names its
 * readers never goes to others, and neither does an acknowledgement, which Slack does not show. */
static bool replaces(const struct slack_call *call)
{
    return slack_flag(call, "replace_original",
                      call->http != NULL && slack_text(call, "response_type")[0] == '\0' &&
                          slack_text(call, "thread_ts")[0] == '\0');
}

/* A command has no original: its text is no message of the bot. */
static void start(struct slack_call *call)
{
    const struct response *response = slack_state(call, &response_kind);
    const bool deletes = slack_flag(call, "delete_original", false);
    struct slack_send send = {.channel_id = response->interaction.channel_id,
                              .target_sequence = response->interaction.sequence};
    if (deletes && send.target_sequence == 0) {
        send_any_content(call);
    } else if (deletes) {
        send.kind = RAFTOGRAM__V1__MESSAGE_KIND__DELETE;
        send.may_fail = true;
        slack_send(call, &send, on_deleted);
    } else if (send.target_sequence != 0 && replaces(call)) {
        send.kind = RAFTOGRAM__V1__MESSAGE_KIND__EDIT;
        send.may_fail = true;
        slack_send(call, &send, on_sent);
    } else {
        send_new(call);
    }
}

void slack_respond(struct slack_call *call, const struct ticket_response *interaction)
{
    struct response *response = slack_state(call, &response_kind);
    response->interaction = *interaction;
    (void)snprintf(response->client_message_id, sizeof(response->client_message_id),
                   SLACK_ACK_ID_PREFIX "%s-%" PRIu64, interaction->direct_channel_id,
                   interaction->direct_sequence);
    start(call);
}

/* ---- a response_url ---- */

/* NULL: the call has ended. */
static struct slack_call *call_after(struct slack_tickets *tickets)
{
    static const struct slack_error errors[] = {{"TICKET_USED", "used_url"},
                                                {"TOKEN_EXPIRED", "expired_url"},
                                                {"TOKEN_INVALID", "invalid_token"},
                                                {0}};
    struct slack_call *call = CONTAINER_OF(tickets, struct response, tickets)->call;
    call->exchange.status = tickets->status;
    if (call->is_abandoned) {
        slack_fail(call, "request_timeout", NULL);
    } else if (tickets->status.code != DISPATCH_OK) {
        slack_fail(call, slack_error_name(errors, &tickets->status), tickets->status.message);
    } else {
        return call;
    }
    return NULL;
}

static void on_counted(struct slack_tickets *tickets)
{
    struct slack_call *call = call_after(tickets);
    if (call != NULL) {
        start(call);
    }
}

static void count_use(struct slack_call *call)
{
    struct response *response = slack_state(call, &response_kind);
    response->tickets.done = on_counted;
    slack_tickets_count_use(&response->tickets, call->session, &response->interaction);
}

/* Counting is a write that no limit of the bot applies to. So a call of the bot comes first: beyond
 * its rate, a post then writes nothing, and does not use the URL up. */
static void on_arguments(struct slack_call *call)
{
    const struct response *response = slack_state(call, &response_kind);
    if (!has_content(call) && !slack_flag(call, "delete_original", false)) {
        slack_fail(call, "no_text", NULL);
        return;
    }
    lookup_channel(slack_then(call, count_use), response->interaction.direct_channel_id);
}

static void on_redeemed(struct slack_tickets *tickets)
{
    struct slack_call *call = call_after(tickets);
    if (call == NULL) {
        return;
    }
    struct client_session *session = call->session;
    /* No client repeats this post, and people decide how many come at once. So it is served without
     * a seat too, and the route then closes the connection. */
    struct dispatch_status refusal = {0};
    (void)dispatch_take_seat(session->host->dispatch, &session->caller, &session->seat, &refusal);
    net_set_owner(call->http->net, client_owner(session));
    CONTAINER_OF(tickets, struct response, tickets)->interaction = tickets->ticket.response;
    slack_read_arguments(call, on_arguments);
}

void slack_respond_to_url(struct slack_call *call, const char *ticket)
{
    struct response *response = slack_state(call, &response_kind);
    response->call = call;
    response->tickets.done = on_redeemed;
    slack_tickets_redeem(&response->tickets, call->session, TICKET_RESPONSE, bytes_of_text(ticket));
}
