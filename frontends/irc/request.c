/* The steps of a request: calls and waits. */
#include "base/check.h"
#include "base/memory.h"
#include "client.h"

#include <stdlib.h>

static exchange_step on_called;
static void on_timer(struct net_timer *timer);

struct irc_request *irc_request_create(struct irc_client *client)
{
    struct irc_request *request = NEW(struct irc_request);
    request->client = client;
    request->call = (struct exchange){
        .patience_ns = IRC_RETRY_NS, .reads_addressee = true, .reads_here = !client->is_bot};
    exchange_init(&request->call, &client->session, &client->is_closing, on_called);
    net_timer_init(&request->timer, client->session.loop, on_timer);
    client_session_ref(&client->session);
    return request;
}

static void end_command(struct irc_client *client)
{
    client->command = NULL;
    if (client->is_closing) {
        return;
    }
    if (client->farewell != NULL) {
        irc_tick_within(client, 0);
    } else if (client->is_paused) {
        client->is_paused = false;
        net_wake(client->net);
    }
    net_resume(client->net);
}

static void end_unless_pending(struct irc_request *request)
{
    struct irc_client *client = request->client;
    if (request->is_pending) {
        return;
    }
    irc_reply_end(request);
    if (request->finish_state != NULL) {
        request->finish_state(request->state);
    }
    net_timer_set(&request->timer, NET_NEVER);
    exchange_finish(&request->call);
    free(request->state);
    free(request->line);
    if (client->command == request) {
        end_command(client);
    }
    free(request);
    client_session_unref(&client->session);
}

void irc_run(struct irc_request *request, irc_step *step)
{
    request->is_pending = false;
    if (step != NULL && !request->client->is_closing) {
        step(request);
    }
    end_unless_pending(request);
}

void irc_set_line(struct irc_request *request, struct irc_line *line)
{
    const char *label = irc_line_tag(line, "label");
    bool is_labeled = (request->client->caps & IRC_CAP_LABELED_RESPONSE) != 0 && label != NULL;
    free(request->line);
    request->line = line;
    request->label = is_labeled && label[0] != '\0' ? label : NULL;
}

void *irc_state(struct irc_request *request, size_t size)
{
    CHECK(request->state == NULL);
    request->state = memory_new(size);
    return request->state;
}

/* ---- calls ---- */

static void on_called(struct exchange *call)
{
    struct irc_request *request = CONTAINER_OF(call, struct irc_request, call);
    irc_run(request, call->response != NULL ? request->then : request->failed);
}

struct exchange *irc_then(struct irc_request *request, irc_step *then, irc_step *failed)
{
    CHECK(!request->is_pending);
    request->is_pending = true;
    request->then = then;
    request->failed = failed;
    return &request->call;
}

void irc_call(struct irc_request *request, enum dispatch_method_id method,
              const ProtobufCMessage *message, irc_step *then, irc_step *failed)
{
    exchange_call(irc_then(request, then, failed), method, message, NULL);
}

/* ---- waits ---- */

static bool is_drained(const struct irc_request *request)
{
    return net_unsent(request->client->net) == 0;
}

static void run_turn(struct net_task *task)
{
    struct irc_request *request = CONTAINER_OF(task, struct irc_request, turn);
    irc_run(request, request->then);
}

static void end_wait(struct irc_request *request)
{
    request->is_waiting = false;
    net_timer_set(&request->timer, NET_NEVER);
    if (request->condition == is_drained && !request->client->is_closing) {
        struct client_session *session = &request->client->session;
        request->turn.run = run_turn;
        (void)net_post_in_turn(session->loop, client_owner(session), &request->turn);
    } else {
        irc_run(request, request->then);
    }
}

static void on_timer(struct net_timer *timer)
{
    end_wait(CONTAINER_OF(timer, struct irc_request, timer));
}

void irc_wait(struct irc_request *request, irc_condition *condition, uint64_t until_ns,
              irc_step *then)
{
    CHECK(!request->is_pending);
    CHECK(request->client->command == request);
    request->is_pending = request->is_waiting = true;
    request->condition = condition;
    request->then = then;
    net_timer_set(&request->timer, until_ns);
    if (!request->client->is_closing) {
        net_wake(request->client->net); /* the condition may hold already */
    }
}

void irc_poll(struct irc_client *client)
{
    struct irc_request *request = client->command;
    if (request != NULL && request->is_waiting &&
        (client->is_closing || (request->condition != NULL && request->condition(request)))) {
        end_wait(request);
    }
}

void irc_wait_drained(struct irc_request *request, irc_step *then)
{
    irc_wait(request, is_drained, NET_NEVER, then);
}
