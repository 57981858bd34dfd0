/* The reactions methods. */
#include "base/unconst.h"
#include "markup/markup.h"
#include "slack/messages.h"
#include "slack/objects.h"
#include "slack/send.h"
#include "slack/target.h"

#include <stdio.h>

#define NAME_BYTES_MAX 128

struct reacting {
    char client_message_id[SLACK_MESSAGE_ID_BYTES];
    char custom[NAME_BYTES_MAX + 3]; /* ":name:"; empty for a standard emoji */
    slack_step *after_lookup;
    struct slack_messages messages;
};

static void finish_reacting(void *state)
{
    slack_messages_finish(&((struct reacting *)state)->messages);
}

static const struct slack_state_kind reacting_kind =
    SLACK_STATE_KIND(struct reacting, finish_reacting);

static struct bytes emoji_of(const struct slack_call *call)
{
    const struct bytes name = bytes_of_text(slack_text(call, "name"));
    if (name.size > NAME_BYTES_MAX) {
        return (struct bytes){0};
    }
    const struct bytes emoji = markup_find_emoji(name);
    return emoji.size > 0 ? emoji : markup_guess_emoji(name);
}

static void on_custom(struct slack_call *call)
{
    struct reacting *reacting = slack_state(call, &reacting_kind);
    const Raftogram__V1__ListEmojiResponse *page = call->exchange.response;
    if (page == NULL && !client_has_reason(&call->exchange.status, "ACCOUNTS_DISABLED")) {
        slack_fail_status(call);
        return;
    }
    if (page != NULL && page->n_emoji > 0) {
        (void)snprintf(reacting->custom, sizeof(reacting->custom), ":%s:", page->emoji[0]->name);
    }
    reacting->after_lookup(call);
}

/* A custom name takes precedence over a guess, such as "thumbs-up". */
static void find_custom(struct slack_call *call, slack_step *next)
{
    struct reacting *reacting = slack_state(call, &reacting_kind);
    const char *given = slack_text(call, "name");
    if (strlen(given) > NAME_BYTES_MAX || markup_find_emoji(bytes_of_text(given)).size > 0) {
        next(call);
        return;
    }
    given += given[0] == ':';
    char *name = unconst(slack_copy(call, (struct bytes){given, strcspn(given, ":")}));
    Raftogram__V1__ListEmojiRequest request = RAFTOGRAM__V1__LIST_EMOJI_REQUEST__INIT;
    request.names = &name;
    request.n_names = 1;
    reacting->after_lookup = next;
    slack_try(call, DISPATCH_LIST_EMOJI, &request.base, on_custom);
}

/* After find_custom(). Empty if no emoji has the name. */
static struct bytes payload_of(struct slack_call *call)
{
    const struct reacting *reacting = slack_state(call, &reacting_kind);
    return reacting->custom[0] != '\0' ? bytes_of_text(reacting->custom) : emoji_of(call);
}

/* ---- reactions.add ---- */

/* The first one may be this call's own, whose attempt was repeated. */
static void on_first_found(struct slack_call *call)
{
    const struct reacting *reacting = slack_state(call, &reacting_kind);
    const Raftogram__V1__ReadHistoryResponse *page = call->exchange.response;
    if (page->n_messages == 1 &&
        strcmp(page->messages[0]->client_message_id, reacting->client_message_id) == 0) {
        slack_ok(call);
    } else {
        slack_fail(call, "already_reacted", NULL);
    }
}

static void on_added(struct slack_call *call)
{
    const Raftogram__V1__SendMessageResponse *sent = call->exchange.response;
    if (!sent->deduplicated) {
        slack_ok(call);
        return;
    }
    lookup_before(slack_then(call, on_first_found), slack_target(call)->channel->channel_id,
                  sent->sequence + 1, 1, NULL);
}

static void send_reaction(struct slack_call *call)
{
    const struct slack_place *place = slack_target(call);
    struct reacting *reacting = slack_state(call, &reacting_kind);
    const struct bytes emoji = payload_of(call);
    slack_new_message_id(reacting->client_message_id);
    Raftogram__V1__SendMessageRequest request = RAFTOGRAM__V1__SEND_MESSAGE_REQUEST__INIT;
    request.channel_id = place->channel->channel_id;
    request.kind = RAFTOGRAM__V1__MESSAGE_KIND__REACTION;
    request.target_sequence = place->sequence;
    request.payload = (ProtobufCBinaryData){emoji.size, (uint8_t *)unconst(emoji.data)};
    request.client_message_id = reacting->client_message_id;
    slack_request(call, DISPATCH_SEND_MESSAGE, &request.base, on_added);
}

static void add_known(struct slack_call *call)
{
    if (payload_of(call).size > 0) {
        slack_find_item(call, send_reaction);
    } else {
        slack_fail(call, "invalid_name", "no emoji has this name");
    }
}

static void add(struct slack_call *call)
{
    find_custom(call, add_known);
}

/* ---- reactions.remove ---- */

/* Another client may have stored a text that is no emoji, or another spelling of one. */
static bool is_to_remove(struct slack_call *call, const Raftogram__V1__StoredMessage *entry)
{
    if (entry->kind != RAFTOGRAM__V1__MESSAGE_KIND__REACTION || entry->is_deleted ||
        strcmp(entry->author_id, slack_caller_id(call)) != 0) {
        return false;
    }
    const struct bytes payload = {entry->payload.data, entry->payload.len};
    return bytes_equal(payload, payload_of(call)) ||
           json_equal(slack_hold(call, slack_reaction_json(payload)), slack_json(call, "name"));
}

static void read_related(struct slack_call *call, const char *page_token);

/* Another call may have removed the reaction meanwhile. */
static void on_removed(struct slack_call *call)
{
    if (call->exchange.status.code == DISPATCH_OK) {
        slack_ok(call);
    } else if (client_has_reason(&call->exchange.status, "TARGET_NOT_FOUND")) {
        slack_fail(call, "no_reaction", NULL);
    } else {
        slack_fail_status(call);
    }
}

static void on_related(struct slack_call *call)
{
    const Raftogram__V1__ReadRelatedResponse *page = call->exchange.response;
    for (size_t i = 0; i < page->n_messages; i++) {
        if (is_to_remove(call, page->messages[i])) {
            const struct slack_send send = {.kind = RAFTOGRAM__V1__MESSAGE_KIND__DELETE,
                                            .channel_id = slack_target(call)->channel->channel_id,
                                            .target_sequence = page->messages[i]->sequence,
                                            .may_fail = true};
            slack_send(call, &send, on_removed);
            return;
        }
    }
    if (!page->has_more) {
        slack_fail(call, payload_of(call).size > 0 ? "no_reaction" : "invalid_name", NULL);
    } else if (slack_count_page(call)) {
        read_related(call, page->next_page_token);
    }
}

static void read_related(struct slack_call *call, const char *page_token)
{
    struct slack_place *place = slack_target(call);
    Raftogram__V1__ReadRelatedRequest request = RAFTOGRAM__V1__READ_RELATED_REQUEST__INIT;
    request.channel_id = place->channel->channel_id;
    request.target_sequences = &place->sequence;
    request.n_target_sequences = 1;
    request.page_token = unconst(page_token);
    slack_request(call, DISPATCH_READ_RELATED, &request.base, on_related);
}

static void find_own(struct slack_call *call)
{
    read_related(call, "");
}

static void find_message(struct slack_call *call)
{
    slack_find_item(call, find_own);
}

static void remove_reaction(struct slack_call *call)
{
    find_custom(call, find_message);
}

/* ---- reactions.get ---- */

static void on_described(struct slack_call *call)
{
    const struct reacting *reacting = slack_state(call, &reacting_kind);
    json_t *message = json_array_get(reacting->messages.list, 0);
    slack_put_text(call, call->result, "type", "message");
    slack_put_text(call, call->result, "channel",
                   slack_channel_id(slack_target(call)->channel).text);
    (void)slack_put(call, call->result, "message", json_incref(message));
    slack_put_permalink(call, message);
    slack_ok(call);
}

static void describe(struct slack_call *call)
{
    const struct slack_place *place = slack_target(call);
    struct reacting *reacting = slack_state(call, &reacting_kind);
    reacting->messages.base_url = call->base_url;
    reacting->messages.channel = place->channel;
    reacting->messages.as_of = UINT64_MAX;
    slack_describe_messages(slack_then(call, on_described), &reacting->messages, place->ts_offset,
                            &place->message, 1);
}

static void get(struct slack_call *call)
{
    slack_find_item(call, describe);
}

const struct slack_method slack_reactions_methods[] = {
    {"reactions.add", add, .required = {"name"}},
    {"reactions.remove", remove_reaction, .required = {"name"}},
    {.name = "reactions.get", .start = get},
    {0},
};
