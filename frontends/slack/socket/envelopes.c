/* Slack's JSON of events, commands and presses, and the envelopes around it. */
#include "base/checksum.h"
#include "slack/actions.h"
#include "slack/objects.h"
#include "slack/socket/socket_internal.h"
#include "slack/views.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- ids ---- */

struct name {
    char text[80];
};

/* The time tells apart two messages that have had one sequence, before and after a restore. */
static struct name event_id_of(const struct socket *socket, const struct slack_event *event)
{
    const char *bot_id = socket_bot_id(socket);
    const uint64_t parts[] = {checksum64(bot_id, strlen(bot_id)), event->key.life,
                              event->key.sequence, event->key.lane,
                              (uint64_t)event->entry->timestamp_unix_ms};
    const struct hash128 hash = hash128(parts, sizeof(parts));
    struct name id;
    (void)snprintf(id.text, sizeof(id.text), "Ev%016" PRIX64 "%08" PRIX32, hash.high,
                   (uint32_t)hash.low);
    return id;
}

/* It begins with the event's key, so an acknowledgement needs no table. */
static struct name envelope_id_of(struct socket *socket, const struct slack_event_key *key)
{
    struct name id;
    (void)snprintf(id.text, sizeof(id.text), "%08" PRIx64 "-%08" PRIx64 "-%" PRIx64 "-%016" PRIx64,
                   key->life, key->sequence, key->lane, ++socket->envelope_count);
    return id;
}

bool envelope_read_id(const char *id, struct slack_event_key *out)
{
    uint64_t *parts[] = {&out->life, &out->sequence, &out->lane};
    for (size_t i = 0; i < sizeof(parts) / sizeof(parts[0]); i++) {
        char *end;
        errno = 0;
        *parts[i] = strtoull(id, &end, 16);
        if (errno != 0 || end == id || *end != '-') {
            return false;
        }
        id = end + 1;
    }
    return true;
}

/* ---- events ---- */

static json_t *reaction_json(const struct slack_batch *batch, const struct slack_event *event)
{
    char reactor_id[LOOKUP_ID_BYTES_MAX + 1];
    (void)snprintf(reactor_id, sizeof(reactor_id), "%.*s", (int)event->reactor_id.size,
                   (const char *)event->reactor_id.data);
    const char *type = event->type == SLACK_EVENT_REACTION ? "reaction_added" : "reaction_removed";
    json_t *json =
        json_pack("{s:s, s:s, s:o, s:{s:s, s:s, s:s}, s:s, s:s}", "type", type, "user",
                  slack_id('U', reactor_id).text, "reaction", slack_reaction_json(event->reaction),
                  "item", "type", "message", "channel", slack_channel_id(batch->channel).text, "ts",
                  slack_ts_of(batch->ts_offset, event->target).text, "item_user",
                  slack_id('U', event->target->author_id).text, "event_ts",
                  slack_ts_of(batch->ts_offset, event->entry).text);
    if (event->target->is_from_hook) {
        (void)json_object_del(json, "item_user");
    }
    return json;
}

static json_t *member_json(const struct slack_batch *batch, const struct slack_event *event)
{
    const struct slack_id inviter = slack_id('U', event->inviter_id);
    return json_pack("{s:s, s:s, s:s, s:s, s:s, s:s*, s:s}", "type",
                     event->type == SLACK_EVENT_JOINED ? "member_joined_channel"
                                                       : "member_left_channel",
                     "user", slack_id('U', event->entry->author_id).text, "channel",
                     slack_channel_id(batch->channel).text, "channel_type",
                     batch->channel->is_private ? "G" : "C", "team", SLACK_TEAM_ID, "inviter",
                     event->inviter_id[0] != '\0' ? inviter.text : NULL, "event_ts",
                     slack_ts_of(0, event->entry).text);
}

static json_t *channel_json(const struct slack_batch *batch, const struct slack_event *event)
{
    const char *name = batch->origin_name;
    const struct slack_id id = slack_channel_id(batch->channel);
    const struct slack_id user = slack_id('U', event->entry->author_id);
    const char *actor = event->entry->author_id[0] != '\0' ? user.text : NULL;
    const bool is_new = strcmp(event->name, "channel_created") == 0;
    json_t *json =
        json_pack("{s:s, s:s}", "type", event->name, "event_ts", slack_ts_of(0, event->entry).text);
    if (!is_new && strstr(event->name, "_rename") == NULL) {
        return slack_merge(json, json_pack("{s:s, s:s*, s:s*}", "channel", id.text, "user", actor,
                                           "actor_id", actor));
    }
    return slack_merge(json,
                       json_pack("{s:{s:s, s:b, s:o, s:o, s:I, s:s*}}", "channel", "id", id.text,
                                 "is_channel", true, "name", slack_name_json(name),
                                 "name_normalized", slack_name_json(name), "created",
                                 (json_int_t)(is_new ? event->entry->timestamp_unix_ms / 1000 : 0),
                                 "creator", is_new ? actor : NULL));
}

static json_t *account_json(const struct slack_event *event, json_t *user)
{
    return json_pack("{s:s, s:O, s:I, s:s}", "type",
                     event->type == SLACK_EVENT_NEW_PERSON ? "team_join" : "user_change", "user",
                     user, "cache_ts", (json_int_t)(event->entry->timestamp_unix_ms / 1000),
                     "event_ts", slack_ts_of(0, event->entry).text);
}

/* The text of a deleted message is erased. */
static json_t *deletion_json(const struct slack_batch *batch, const struct slack_event *event)
{
    const struct slack_ts ts = slack_ts_of(batch->ts_offset, event->target);
    return json_pack("{s:s, s:b, s:s, s:{s:s, s:s, s:s, s:s}}", "subtype", "message_deleted",
                     "hidden", true, "deleted_ts", ts.text, "previous_message", "type", "message",
                     "user", slack_id('U', event->target->author_id).text, "text", "", "ts",
                     ts.text);
}

static json_t *message_json(const struct slack_batch *batch, const struct slack_event *event,
                            json_t *message, json_t *previous)
{
    if (event->type == SLACK_EVENT_DELETION) {
        return deletion_json(batch, event);
    }
    if (event->type == SLACK_EVENT_CHANGE) {
        return json_pack("{s:s, s:b, s:O, s:O}", "subtype", "message_changed", "hidden", true,
                         "message", message, "previous_message", previous);
    }
    if (event->type == SLACK_EVENT_MENTION && json_object_get(message, "files") != NULL) {
        (void)json_object_del(message, "subtype"); /* only a `message` is a file_share */
    }
    return json_incref(message);
}

static json_t *event_json(const struct slack_batch *batch, const struct slack_event *event,
                          json_t *message, json_t *previous)
{
    if (event->type == SLACK_EVENT_REACTION || event->type == SLACK_EVENT_REMOVED_REACTION) {
        return reaction_json(batch, event);
    }
    if (event->type == SLACK_EVENT_JOINED || event->type == SLACK_EVENT_LEFT) {
        return member_json(batch, event);
    }
    if (event->type == SLACK_EVENT_CHANNEL) {
        return channel_json(batch, event);
    }
    if (event->type == SLACK_EVENT_NEW_PERSON || event->type == SLACK_EVENT_ACCOUNT) {
        return account_json(event, message);
    }
    const bool is_mention = event->type == SLACK_EVENT_MENTION;
    const struct slack_ts ts = slack_ts_of(batch->ts_offset, event->entry);
    if (event->type == SLACK_EVENT_THREAD_START) {
        json_t *context =
            event->context == NULL
                ? json_object()
                : json_pack("{s:s, s:s, s:n}", "channel_id", slack_channel_id(event->context).text,
                            "team_id", SLACK_TEAM_ID, "enterprise_id");
        return json_pack("{s:s, s:{s:s, s:o, s:s, s:s}, s:s}", "type", "assistant_thread_started",
                         "assistant_thread", "user_id", slack_id('U', event->entry->author_id).text,
                         "context", context, "channel_id", slack_channel_id(batch->channel).text,
                         "thread_ts", ts.text, "event_ts", ts.text);
    }
    if (event->is_to_assistant && event->entry->thread_sequence != 0 &&
        event->entry->n_files == 0) {
        (void)json_object_del(message, "subtype"); /* Bolt's Assistant ignores a thread_broadcast */
    }
    if (event->is_to_assistant && event->entry->thread_sequence == 0 &&
        json_object_set_new(message, "thread_ts", json_string(ts.text)) != 0) {
        return NULL;
    }
    const struct slack_ts message_ts =
        is_mention && event->target != NULL ? slack_ts_of(batch->ts_offset, event->target) : ts;
    return slack_merge(message_json(batch, event, message, previous),
                       json_pack("{s:s, s:s, s:s*, s:s, s:s}", "type",
                                 is_mention ? "app_mention" : "message", "channel",
                                 slack_channel_id(batch->channel).text, "channel_type",
                                 is_mention ? NULL : slack_channel_type(batch->channel), "ts",
                                 message_ts.text, "event_ts", ts.text));
}

/* Takes ownership of `json`. */
static json_t *callback_json(const struct socket *socket, const struct slack_event *event,
                             json_t *json)
{
    return json_pack("{s:s, s:s, s:s, s:n, s:o, s:I, s:s, s:b, s:[{s:n, s:s, s:s, s:b, s:b}]}",
                     "type", "event_callback", "team_id", SLACK_TEAM_ID, "context_team_id",
                     SLACK_TEAM_ID, "context_enterprise_id", "event", json, "event_time",
                     (json_int_t)(event->entry->timestamp_unix_ms / 1000), "event_context",
                     event_id_of(socket, event).text, "is_ext_shared_channel", false,
                     "authorizations", "enterprise_id", "team_id", SLACK_TEAM_ID, "user_id",
                     slack_id('U', socket_bot_id(socket)).text, "is_bot", true,
                     "is_enterprise_install", false);
}

/* ---- commands and presses ---- */

static bool is_on_private_answer(const struct slack_event *event)
{
    return event->target != NULL &&
           event->target->subject_case == RAFTOGRAM__V1__STORED_MESSAGE__SUBJECT_ABOUT_CHANNEL_ID;
}

void envelope_describe_interaction(const struct slack_batch *batch, struct ticket_response *out)
{
    const struct slack_event *event = &batch->events[0];
    /* A shortcut's message is not the bot's to replace. */
    *out = (struct ticket_response){
        .direct_sequence = event->entry->sequence,
        .sequence = event->type == SLACK_EVENT_PRESS ? event->entry->interaction->sequence : 0};
    (void)snprintf(out->direct_channel_id, sizeof(out->direct_channel_id), "%s",
                   batch->channel->channel_id);
    (void)snprintf(out->channel_id, sizeof(out->channel_id), "%s",
                   event->entry->interaction->channel_id);
    if (is_on_private_answer(event)) {
        (void)snprintf(out->about_channel_id, sizeof(out->about_channel_id), "%s",
                       event->target->about_channel_id);
    }
}

/* A repeat has the same one. */
json_t *envelope_url_json(const struct socket *socket, const struct slack_batch *batch,
                          const char *channel_id)
{
    struct ticket ticket = {.purpose = TICKET_RESPONSE,
                            .expires_ms = (uint64_t)batch->events[0].entry->timestamp_unix_ms +
                                          TICKET_RESPONSE_MS};
    struct buf url = {0};
    envelope_describe_interaction(batch, &ticket.response);
    if (channel_id != NULL) {
        (void)snprintf(ticket.response.channel_id, sizeof(ticket.response.channel_id), "%s",
                       channel_id);
    }
    slack_ticket_append_url(&socket->signer, &ticket, socket->base_url, &url);
    return slack_take_string(&url);
}

static json_t *interaction_json(const struct socket *socket, const struct slack_batch *batch,
                                unsigned traits)
{
    json_t *json = json_pack("{s:b}", "is_enterprise_install", false);
    if ((traits & TRAIT_URL) != 0) {
        json = slack_merge(
            json, json_pack("{s:o}", "response_url", envelope_url_json(socket, batch, NULL)));
    }
    if ((traits & TRAIT_TRIGGER) != 0) {
        json = slack_merge(json, json_pack("{s:o}", "trigger_id",
                                           slack_trigger_json(batch->channel->channel_id,
                                                              batch->events[0].entry)));
    }
    return json;
}

/* Slack has these two words for a channel whose name an app may not know. */
static const char *origin_name(const struct slack_batch *batch)
{
    return batch->origin->is_direct    ? "directmessage"
           : batch->is_origin_readable ? batch->origin_name
           : batch->origin->is_private ? "privategroup"
                                       : batch->origin->channel_id;
}

/* As in team.info. */
static json_t *domain_json(const struct socket *socket)
{
    const char *host = strstr(socket->base_url, "://") + strlen("://");
    return slack_string_json((struct bytes){host, strcspn(host, ".:/")});
}

static json_t *command_json(const struct socket *socket, const struct slack_batch *batch,
                            json_t *message)
{
    const Raftogram__V1__StoredMessage *entry = batch->events[0].entry;
    const uint64_t root = entry->interaction->thread_sequence;
    const struct slack_ts thread_ts = slack_ts(batch->origin_ts_offset, batch->root_ms, root);
    return json_pack(
        "{s:s, s:o, s:s, s:o, s:s, s:s, s:s+, s:o, s:s, s:s*}", "team_id", SLACK_TEAM_ID,
        "team_domain", domain_json(socket), "channel_id", slack_channel_id(batch->origin).text,
        "channel_name", slack_name_json(origin_name(batch)), "user_id",
        slack_id('U', entry->author_id).text, "user_name", entry->author_id, "command", "/",
        entry->interaction->command, "text", slack_plain_json(entry->interaction->text),
        "is_enterprise_install", "false", "thread_ts", root != 0 ? thread_ts.text : NULL);
}

static json_t *actor_json(const struct socket *socket, const struct slack_batch *batch)
{
    const char *user_id = batch->events[0].entry->author_id;
    return json_pack("{s:{s:s, s:s, s:s, s:s}, s:{s:s, s:o}, s:n}", "user", "id",
                     slack_id('U', user_id).text, "username", user_id, "name", user_id, "team_id",
                     SLACK_TEAM_ID, "team", "id", SLACK_TEAM_ID, "domain", domain_json(socket),
                     "enterprise");
}

/* `message` is NULL if the bot may not read it. Slack leaves a private answer out too. */
static json_t *press_json(const struct socket *socket, const struct slack_batch *batch,
                          json_t *message)
{
    const struct slack_event *event = &batch->events[0];
    const Raftogram__V1__Interaction *press = event->entry->interaction;
    const bool is_ephemeral = is_on_private_answer(event);
    const struct slack_id channel = slack_channel_id(batch->origin);
    json_auto_t *use = slack_use_json(press, message, batch->buttons, batch->button_count);
    json_t *state = json_incref(json_object_get(use, "state"));
    json_t *action = slack_merge(
        json_incref(json_object_get(use, "action")),
        json_pack("{s:s}", "action_ts", slack_ts_of(batch->ts_offset, event->entry).text));
    json_t *container =
        json_pack("{s:s, s:s, s:b, s:O*}", "message_ts",
                  slack_ts(batch->pressed_ts_offset, batch->pressed_ms, press->sequence).text,
                  "channel_id", channel.text, "is_ephemeral", is_ephemeral, "thread_ts",
                  json_object_get(message, "thread_ts"));
    container = slack_merge(slack_container_json(use), container);
    if (is_ephemeral && event->target->about_thread_sequence != 0) {
        container = slack_merge(
            container, json_pack("{s:s}", "thread_ts",
                                 slack_ts(0, 0, event->target->about_thread_sequence).text));
    }
    json_t *json = json_pack("{s:s, s:{s:s, s:o}, s:o, s:O*, s:o, s:[o]}", "type", "block_actions",
                             "channel", "id", channel.text, "name",
                             slack_name_json(origin_name(batch)), "container", container, "message",
                             is_ephemeral ? NULL : message, "state", state, "actions", action);
    return slack_merge(json, actor_json(socket, batch));
}

/* ---- shortcuts and views ---- */

static json_t *shortcut_json(const struct socket *socket, const struct slack_batch *batch,
                             json_t *message)
{
    const Raftogram__V1__StoredMessage *entry = batch->events[0].entry;
    json_t *json = json_pack(
        "{s:s, s:s, s:s}", "type", message != NULL ? "message_action" : "shortcut", "callback_id",
        entry->interaction->action_id, "action_ts", slack_ts_of(batch->ts_offset, entry).text);
    if (message != NULL) {
        json = slack_merge(json, json_pack("{s:{s:s, s:o}, s:O, s:O}", "channel", "id",
                                           slack_channel_id(batch->origin).text, "name",
                                           slack_name_json(origin_name(batch)), "message_ts",
                                           json_object_get(message, "ts"), "message", message));
    }
    return slack_merge(json, actor_json(socket, batch));
}

static json_t *view_json(const struct socket *socket, const struct slack_batch *batch,
                         json_t *members)
{
    return slack_merge(actor_json(socket, batch), json_incref(members));
}

/* `home` is NULL for the messages. */
static json_t *opening_json(const struct socket *socket, const struct slack_batch *batch,
                            json_t *home)
{
    const Raftogram__V1__StoredMessage *entry = batch->events[0].entry;
    return json_pack("{s:s, s:s, s:s, s:s, s:O*, s:s}", "type", "app_home_opened", "user",
                     slack_id('U', entry->author_id).text, "channel",
                     slack_channel_id(batch->channel).text, "tab",
                     home != NULL ? "home" : "messages", "view", json_object_get(home, "view"),
                     "event_ts", slack_ts_of(batch->ts_offset, entry).text);
}

/* ---- envelopes ---- */

struct interaction_row {
    const char *type;     /* Interaction.type */
    const char *envelope; /* NULL: the payload is an event of the Events API */
    json_t *(*payload)(const struct socket *socket, const struct slack_batch *batch,
                       json_t *message);
    unsigned traits; /* enum interaction_trait */
};

static const struct interaction_row interaction_rows[] = {
    {"command", "slash_commands", command_json, TRAIT_TRIGGER | TRAIT_URL | TRAIT_ACK_ANSWERS},
    {"press", "interactive", press_json, TRAIT_TRIGGER | TRAIT_URL | TRAIT_ACK_ANSWERS},
    {"element", "interactive", press_json, TRAIT_TRIGGER | TRAIT_URL | TRAIT_ACK_ANSWERS},
    {"shortcut", "interactive", shortcut_json, TRAIT_TRIGGER},
    {"message_shortcut", "interactive", shortcut_json, TRAIT_TRIGGER | TRAIT_URL | TRAIT_REFERENCE},
    {"view_element", "interactive", view_json, TRAIT_TRIGGER | TRAIT_REFERENCE},
    {"view_submission", "interactive", view_json,
     TRAIT_TRIGGER | TRAIT_REFERENCE | TRAIT_ACK_SETS_VIEW},
    {"view_closed", "interactive", view_json, TRAIT_REFERENCE},
    {"home_opened", NULL, opening_json, TRAIT_REFERENCE},
    {"messages_opened", NULL, opening_json, 0},
};

/* NULL: the event is no interaction. */
static const struct interaction_row *find_row(const struct slack_event *event)
{
    if (!slack_is_interaction(&event->key)) {
        return NULL;
    }
    const Raftogram__V1__Interaction *interaction = event->entry->interaction;
    const char *type = interaction->kind_case == RAFTOGRAM__V1__INTERACTION__KIND_TYPE
                           ? interaction->type
                       : event->type == SLACK_EVENT_COMMAND ? "command"
                                                            : "press";
    for (size_t i = 0; i < sizeof(interaction_rows) / sizeof(interaction_rows[0]); i++) {
        if (strcmp(interaction_rows[i].type, type) == 0) {
            return &interaction_rows[i];
        }
    }
    return NULL;
}

unsigned envelope_traits_of(const struct slack_event *event)
{
    const struct interaction_row *row = find_row(event);
    return row != NULL ? row->traits : 0;
}

json_t *envelope_of_event(struct socket *socket, const struct slack_batch *batch,
                          const struct slack_event *event, json_t *message, json_t *previous)
{
    const char *type = "events_api";
    json_t *payload;
    const struct interaction_row *row = find_row(event);
    if (row != NULL && row->envelope != NULL) {
        type = row->envelope;
        payload = slack_merge(interaction_json(socket, batch, row->traits),
                              row->payload(socket, batch, message));
    } else if (row != NULL) {
        payload = callback_json(socket, event, row->payload(socket, batch, message));
    } else {
        payload = callback_json(socket, event, event_json(batch, event, message, previous));
    }
    payload = slack_merge(payload, json_pack("{s:s, s:s, s:s}", "token", "", "api_app_id",
                                             slack_id('A', socket_bot_id(socket)).text, "event_id",
                                             event_id_of(socket, event).text));
    return json_pack("{s:s, s:s, s:o, s:b, s:I, s:s}", "envelope_id",
                     envelope_id_of(socket, &event->key).text, "type", type, "payload", payload,
                     "accepts_response_payload",
                     (envelope_traits_of(event) & (TRAIT_ACK_ANSWERS | TRAIT_ACK_SETS_VIEW)) != 0,
                     "retry_attempt", (json_int_t)event->attempt, "retry_reason",
                     event->attempt > 0 ? "timeout" : "");
}

json_t *envelope_of_hello(const struct socket *socket, uint32_t socket_count)
{
    struct dispatch_node_status node;
    dispatch_get_node_status(socket->session.host->dispatch, &node);
    return json_pack("{s:s, s:I, s:{s:s}, s:{s:s}}", "type", "hello", "num_connections",
                     (json_int_t)socket_count, "debug_info", "host", node.node_id,
                     "connection_info", "app_id", slack_id('A', socket_bot_id(socket)).text);
}
