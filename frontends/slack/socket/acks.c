/* Acknowledgements, and the answers in their payloads. */
#include "base/log.h"
#include "base/log_limit.h"
#include "base/memory.h"
#include "common/jsonrpc.h"
#include "slack/respond.h"
#include "slack/socket/socket_internal.h"
#include "slack/views.h"
#include "json/json_repair.h"

#include <stdlib.h>
#include <string.h>

struct interaction {
    struct list link;
    struct slack_event_key key;
    uint64_t sent_ns;
    unsigned traits; /* enum interaction_trait */
    struct ticket_response response;
};

static struct interaction *find(struct socket *socket, const struct slack_event_key *key)
{
    LIST_FOR_EACH (link, &socket->interactions) {
        struct interaction *interaction = LIST_ENTRY(link, struct interaction, link);
        if (memcmp(&interaction->key, key, sizeof(*key)) == 0) {
            return interaction;
        }
    }
    return NULL;
}

static void forget(struct socket *socket, struct interaction *interaction)
{
    if (interaction != NULL) {
        list_remove(&interaction->link);
        socket->interaction_count--;
        free(interaction);
    }
}

void acks_forget(struct socket *socket, uint64_t before_ns)
{
    for (struct list *link = socket->interactions.next; link != &socket->interactions;) {
        struct interaction *interaction = LIST_ENTRY(link, struct interaction, link);
        link = link->next;
        if (interaction->sent_ns < before_ns) {
            forget(socket, interaction);
        }
    }
}

void acks_expect(struct socket *socket, const struct slack_batch *batch)
{
    forget(socket, find(socket, &batch->events[0].key));
    if (socket->interaction_count == SOCKET_OPEN_INTERACTIONS_MAX) {
        forget(socket, LIST_ENTRY(list_pop_front(&socket->interactions), struct interaction, link));
    }
    struct interaction *interaction = NEW(*interaction);
    interaction->key = batch->events[0].key;
    interaction->sent_ns = net_now_ns(socket->session.loop);
    interaction->traits = envelope_traits_of(&batch->events[0]);
    envelope_describe_interaction(batch, &interaction->response);
    list_push_back(&socket->interactions, &interaction->link);
    socket->interaction_count++;
}

/* ---- answers ---- */

/* The protocol has no way to tell the program. */
static void complain(struct socket *socket, const char *error)
{
    static _Thread_local struct log_limit limit;
    uint64_t suppressed;
    if (log_limit_passes(&limit, net_now_ns(socket->session.loop), error, &suppressed)) {
        log_warn("slack", "a bot's acknowledgement cannot be used",
                 LOG_STR("event", "slack_acknowledgement_failed"),
                 LOG_STR("bot", socket_bot_id(socket)), LOG_STR("error", error),
                 LOG_U64("suppressed", suppressed));
    }
}

static void on_answered(struct slack_call *call)
{
    struct socket *socket = CONTAINER_OF(call->session, struct socket, session);
    if (call->error != NULL) {
        complain(socket, call->error);
    }
    if (socket->answer_count-- >= SOCKET_ANSWERS_MAX && socket->net != NULL) {
        net_resume(socket->net);
    }
}

/* Bolt for JavaScript sends {} where there is no answer, and slack-go may send a bare text. */
static bool is_answer(const json_t *payload)
{
    return json_object_size(payload) > 0 ||
           (jsonrpc_is_string(payload) && json_string_length(payload) > 0);
}

/* False: there is no memory for it. */
static bool answer(struct socket *socket, const struct interaction *interaction, json_t *payload,
                   size_t size_bytes)
{
    json_t *arguments =
        json_is_object(payload) ? json_incref(payload) : json_pack("{s:O*}", "text", payload);
    struct slack_call *call =
        arguments != NULL ? slack_open(socket->service, &socket->session, on_answered) : NULL;
    if (call == NULL) {
        json_decref(arguments);
        return false;
    }
    socket->answer_count++;
    call->is_large = size_bytes >= ERRAND_MARKUP_BYTES_MIN;
    if (slack_set_arguments(call, arguments)) {
        ((interaction->traits & TRAIT_ACK_SETS_VIEW) != 0
             ? slack_respond_to_submission
             : slack_respond)(call, &interaction->response);
    }
    return true;
}

/* The program has acted, so an interaction is acknowledged even if its answer cannot be sent. */
void acks_take(struct socket *socket, struct bytes text)
{
    json_auto_t *ack = NULL;
    struct slack_event_key key;
    const char *id = json_parse_repaired(text, &ack) == 0
                         ? json_string_value(json_object_get(ack, "envelope_id"))
                         : NULL;
    if (id == NULL || !envelope_read_id(id, &key)) {
        complain(socket, "not a JSON object with the envelope_id of an event");
        return;
    }
    json_t *payload = json_object_get(ack, "payload");
    struct interaction *interaction = find(socket, &key);
    const unsigned traits = interaction != NULL          ? interaction->traits
                            : slack_is_interaction(&key) ? TRAIT_ACK_ANSWERS
                                                         : 0u;
    const bool has_answer = (traits & TRAIT_ACK_SETS_VIEW) != 0 ||
                            ((traits & TRAIT_ACK_ANSWERS) != 0 && is_answer(payload));
    if (has_answer && (interaction == NULL || !answer(socket, interaction, payload, text.size))) {
        complain(socket, interaction == NULL ? "its interaction is too old, or was answered"
                                             : "out of memory");
    }
    slack_stream_acknowledge(socket->stream, &key);
    forget(socket, interaction);
}
