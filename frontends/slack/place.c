/* The calls that find a channel by its id, and a message by its ts. */
#include "slack/place.h"

#include "base/unconst.h"
#include "raftogram/v1/apps.pb-c.h"
#include "slack/objects.h"

#include <stdio.h>
#include <strings.h>

#define REPLIES_READ_MAX 20 /* in search of one that is not deleted */
#define PAST_THE_END ((uint64_t)INT64_MAX)

static void fail(struct exchange *exchange, const char *reason)
{
    exchange->status = (struct dispatch_status){0};
    dispatch_status_set(&exchange->status, DISPATCH_NOT_FOUND, reason, "it does not exist");
    exchange_end(exchange);
}

/* Ends the chain after a copy of what it has found was made. */
static void succeed(struct exchange *exchange, const void *copy)
{
    exchange->status = (struct dispatch_status){0};
    if (copy == NULL) {
        client_set_overloaded(&exchange->status, "out of memory");
    }
    exchange_end(exchange);
}

static void drop_message(struct slack_place *place)
{
    protobuf_c_message_free_unpacked((ProtobufCMessage *)place->message, NULL);
    place->message = NULL;
}

void slack_place_finish(struct slack_place *place)
{
    drop_message(place);
    protobuf_c_message_free_unpacked((ProtobufCMessage *)place->channel, NULL);
    place->channel = NULL;
}

/* ---- channels ---- */

static void take_channel(struct exchange *exchange, const Raftogram__V1__Channel *channel)
{
    struct slack_place *place = exchange->owner;
    place->channel = (Raftogram__V1__Channel *)client_copy_message(&channel->base);
    succeed(exchange, place->channel);
}

void slack_set_no_channel(struct dispatch_status *status)
{
    *status = (struct dispatch_status){0};
    dispatch_status_set(
        status, DISPATCH_NOT_FOUND, "CHANNEL_NOT_FOUND",
        "the caller has no channel with this id or name. A #name needs exactly one channel that an "
        "admin has named so, imported, or added the bot to: otherwise pass the id from "
        "conversations.list");
}

/* Without the binding, the name is looked up again at its next use. */
static void on_bound(struct exchange *exchange)
{
    succeed(exchange, ((struct slack_place *)exchange->owner)->channel);
}

/* A bot may be allowed to send where it may not read. The send then decides. */
static void on_found(struct exchange *exchange)
{
    struct slack_place *place = exchange->owner;
    const Raftogram__V1__FindChannelNameResponse *found = exchange->response;
    if (found == NULL) {
        exchange_end(exchange);
        return;
    }
    place->is_reserved = found->channel == NULL && found->send_to[0] == '\0';
    Raftogram__V1__Channel unseen = RAFTOGRAM__V1__CHANNEL__INIT;
    unseen.channel_id = place->id[0] != '\0' ? place->id : found->send_to;
    if (found->channel == NULL && (!place->is_destination || unseen.channel_id[0] == '\0')) {
        slack_set_no_channel(&exchange->status);
        exchange_end(exchange);
        return;
    }
    const Raftogram__V1__Channel *channel = found->channel != NULL ? found->channel : &unseen;
    place->channel = (Raftogram__V1__Channel *)client_copy_message(&channel->base);
    place->ts_offset = found->ts_offset;
    if (!found->needs_binding || place->is_namesake) {
        on_bound(exchange);
        return;
    }
    Raftogram__V1__BindChannelNameRequest bind = RAFTOGRAM__V1__BIND_CHANNEL_NAME_REQUEST__INIT;
    bind.name = place->name;
    bind.channel_id = found->send_to;
    exchange_call(exchange, DISPATCH_BIND_CHANNEL_NAME, &bind.base, on_bound);
}

static void look_up(struct exchange *exchange, const char *id, const char *name,
                    exchange_step *next)
{
    Raftogram__V1__FindChannelNameRequest find = RAFTOGRAM__V1__FIND_CHANNEL_NAME_REQUEST__INIT;
    find.channel_id = unconst(id);
    find.name = unconst(name);
    exchange_call(exchange, DISPATCH_FIND_CHANNEL_NAME, &find.base, next);
}

static void begin_channel(struct exchange *exchange, struct slack_place *place)
{
    slack_place_finish(place);
    *place = (struct slack_place){0};
    exchange->owner = place;
}

/* One of our ids may look like one of Slack's, so both readings are tried. */
static void find_channel(struct exchange *exchange, struct slack_place *place, const char *text)
{
    (void)slack_read_id(bytes_of_text(text), "CGD", place->id);
    text += text[0] == '#';
    if (strlen(text) < sizeof(place->name) && bytes_is_utf8(bytes_of_text(text))) {
        (void)snprintf(place->name, sizeof(place->name), "%s", text);
    }
    look_up(exchange, place->id, place->name, on_found);
}

void slack_find_channel(struct exchange *exchange, struct slack_place *place, const char *text)
{
    begin_channel(exchange, place);
    find_channel(exchange, place, text != NULL ? text : "");
}

static exchange_step on_own;

static void search_own(struct exchange *exchange, const char *after_id)
{
    struct slack_place *place = exchange->owner;
    Raftogram__V1__ListChannelsRequest search = RAFTOGRAM__V1__LIST_CHANNELS_REQUEST__INIT;
    search.joined_only = true;
    search.query = place->name;
    search.after_channel_id = unconst(after_id);
    exchange_call(exchange, DISPATCH_LIST_CHANNELS, &search.base, on_own);
}

static void on_own(struct exchange *exchange)
{
    const struct slack_place *place = exchange->owner;
    const Raftogram__V1__ListChannelsResponse *list = exchange->response;
    if (list == NULL) {
        exchange_end(exchange);
        return;
    }
    for (size_t i = 0; i < list->n_channels; i++) {
        if (!list->channels[i]->is_direct &&
            strcasecmp(slack_channel_name(list->channels[i]), place->name) == 0) {
            take_channel(exchange, list->channels[i]);
            return;
        }
    }
    if (list->has_more && list->n_channels > 0) {
        search_own(exchange, list->channels[list->n_channels - 1]->channel_id);
    } else {
        fail(exchange, "CHANNEL_NOT_FOUND");
    }
}

static void on_namesake_id(struct exchange *exchange)
{
    if (exchange->status.code == DISPATCH_NOT_FOUND) {
        search_own(exchange, "");
    } else {
        exchange_end(exchange);
    }
}

void slack_find_namesake(struct exchange *exchange, struct slack_place *place, const char *name)
{
    exchange_then(exchange, on_namesake_id);
    begin_channel(exchange, place);
    place->is_namesake = true;
    find_channel(exchange, place, name);
}

static void on_direct(struct exchange *exchange)
{
    const Raftogram__V1__OpenDirectResponse *direct = exchange->response;
    if (direct != NULL) {
        ((struct slack_place *)exchange->owner)->lacks_offset = true;
        take_channel(exchange, direct->channel);
    } else if (client_has_reason(&exchange->status, "USER_NOT_FOUND")) {
        fail(exchange, "CHANNEL_NOT_FOUND");
    } else {
        exchange_end(exchange);
    }
}

bool slack_may_open_direct(struct exchange *exchange)
{
    const Raftogram__V1__GetUsersResponse *found = exchange->response;
    for (size_t i = 0; found != NULL && i < found->n_users; i++) {
        if (found->users[i]->is_disabled) {
            dispatch_status_set(&exchange->status, DISPATCH_FAILED_PRECONDITION, "MEMBER_DISABLED",
                                "the user %s is disabled", found->users[i]->user_id);
            return false;
        }
    }
    return !client_is_transient(&exchange->status);
}

static void on_partner(struct exchange *exchange)
{
    struct slack_place *place = exchange->owner;
    Raftogram__V1__OpenDirectRequest open = RAFTOGRAM__V1__OPEN_DIRECT_REQUEST__INIT;
    open.user_ids = (char *[]){place->id};
    open.n_user_ids = 1;
    if (slack_may_open_direct(exchange)) {
        exchange_call(exchange, DISPATCH_OPEN_DIRECT, &open.base, on_direct);
    } else {
        exchange_end(exchange);
    }
}

void slack_find_destination(struct exchange *exchange, struct slack_place *place, const char *text)
{
    begin_channel(exchange, place);
    place->is_destination = true;
    text = text != NULL ? text : "";
    if (text[0] == '@' ? slack_read_user(bytes_of_text(text), place->id)
                       : slack_read_id(bytes_of_text(text), "U", place->id)) {
        exchange_then(exchange, on_partner);
        lookup_users(exchange, (char *[]){place->id}, 1);
    } else {
        find_channel(exchange, place, text);
    }
}

/* ---- entries ---- */

static void read_from_second(struct exchange *exchange, uint64_t second, exchange_step *next)
{
    const struct slack_place *place = exchange->owner;
    Raftogram__V1__ReadHistoryRequest read = RAFTOGRAM__V1__READ_HISTORY_REQUEST__INIT;
    read.channel_id = place->channel->channel_id;
    read.from_time_unix_ms = (int64_t)second * 1000;
    read.limit = 1;
    exchange_call(exchange, DISPATCH_READ_HISTORY, &read.base, next);
}

static void read_sequence(struct exchange *exchange, uint64_t sequence, exchange_step *next)
{
    struct slack_place *place = exchange->owner;
    place->sequence = sequence;
    lookup_before(exchange, place->channel->channel_id, sequence + 1, 1, next);
}

/* False: the chain has ended. `out` is NULL if the page is empty. */
static bool take_entry(struct exchange *exchange, const Raftogram__V1__StoredMessage **out)
{
    const Raftogram__V1__ReadHistoryResponse *page = exchange->response;
    if (page == NULL) {
        exchange_end(exchange);
        return false;
    }
    *out = page->n_messages > 0 ? page->messages[0] : NULL;
    return true;
}

static bool is_of_second(const struct slack_place *place, const Raftogram__V1__StoredMessage *entry)
{
    return entry != NULL && (uint64_t)(entry->timestamp_unix_ms / 1000) == place->moment.second;
}

/* ---- messages ---- */

static bool has_time(const struct slack_place *place)
{
    return place->moment.second >= SLACK_TS_MODULUS;
}

static void take_message(struct exchange *exchange, const Raftogram__V1__StoredMessage *message)
{
    struct slack_place *place = exchange->owner;
    const bool is_reply =
        message->thread_case == RAFTOGRAM__V1__STORED_MESSAGE__THREAD_THREAD_SEQUENCE;
    place->sequence = place->is_root && is_reply ? message->thread_sequence : message->sequence;
    place->message = (Raftogram__V1__StoredMessage *)client_copy_message(&message->base);
    succeed(exchange, place->message);
}

static void on_replies(struct exchange *exchange)
{
    const Raftogram__V1__ReadThreadResponse *thread = exchange->response;
    if (thread == NULL) {
        exchange_end(exchange);
        return;
    }
    size_t at = 0;
    while (at + 1 < thread->n_messages && thread->messages[at]->is_deleted) {
        at++;
    }
    if (thread->n_messages > 0) {
        take_message(exchange, thread->messages[at]);
    } else {
        fail(exchange, "TARGET_NOT_FOUND");
    }
}

/* Returns the sequence of a root that would lie before all that can be read, or 0. */
static uint64_t guess_trimmed(const struct slack_place *place)
{
    const uint64_t oldest = place->channel->first_sequence;
    if (!has_time(place)) {
        return place->sequence < oldest ? place->sequence : 0;
    }
    const uint64_t next = slack_sequence_from(place->ts_offset, oldest, place->moment.digits);
    return place->first == oldest && next > SLACK_TS_MODULUS ? next - SLACK_TS_MODULUS : 0;
}

static void miss_message(struct exchange *exchange)
{
    const struct slack_place *place = exchange->owner;
    Raftogram__V1__ReadThreadRequest read = RAFTOGRAM__V1__READ_THREAD_REQUEST__INIT;
    read.channel_id = place->channel->channel_id;
    read.root_sequence = place->is_root ? guess_trimmed(place) : 0;
    read.limit = REPLIES_READ_MAX;
    if (read.root_sequence != 0) {
        exchange_call(exchange, DISPATCH_READ_THREAD, &read.base, on_replies);
    } else {
        fail(exchange, "TARGET_NOT_FOUND");
    }
}

static void on_candidate(struct exchange *exchange)
{
    const struct slack_place *place = exchange->owner;
    const Raftogram__V1__StoredMessage *entry = NULL;
    if (!take_entry(exchange, &entry)) {
        return;
    }
    if (entry != NULL && entry->sequence == place->sequence &&
        (!has_time(place) || is_of_second(place, entry)) &&
        entry->kind == RAFTOGRAM__V1__MESSAGE_KIND__MESSAGE &&
        (place->is_root || !entry->is_deleted)) {
        take_message(exchange, entry);
    } else {
        miss_message(exchange);
    }
}

static void on_first(struct exchange *exchange)
{
    struct slack_place *place = exchange->owner;
    const Raftogram__V1__StoredMessage *first = NULL;
    if (!take_entry(exchange, &first)) {
        return;
    }
    place->first = first != NULL ? first->sequence : PAST_THE_END;
    place->sequence = slack_sequence_from(place->ts_offset, place->first, place->moment.digits);
    if (!is_of_second(place, first)) {
        miss_message(exchange);
    } else if (place->sequence == place->first) {
        on_candidate(exchange);
    } else {
        read_sequence(exchange, place->sequence, on_candidate);
    }
}

static void read_moment(struct exchange *exchange)
{
    const struct slack_place *place = exchange->owner;
    if (has_time(place)) {
        read_from_second(exchange, place->moment.second, on_first);
    } else {
        read_sequence(exchange, place->moment.second * SLACK_TS_MODULUS + place->moment.digits,
                      on_candidate);
    }
}

static void on_offset(struct exchange *exchange)
{
    struct slack_place *place = exchange->owner;
    const Raftogram__V1__FindChannelNameResponse *found = exchange->response;
    if (found == NULL) {
        exchange_end(exchange);
        return;
    }
    place->ts_offset = found->ts_offset;
    place->lacks_offset = false;
    read_moment(exchange);
}

/* A malformed ts reads as the sequence 0, so an absent channel is still reported as such. */
static void find_message(struct exchange *exchange, struct slack_place *place, const char *ts)
{
    drop_message(place);
    exchange->owner = place;
    place->moment = (struct slack_moment){0};
    (void)slack_read_ts(ts, &place->moment);
    if (place->lacks_offset) {
        look_up(exchange, place->channel->channel_id, "", on_offset);
    } else {
        read_moment(exchange);
    }
}

void slack_find_ts(struct exchange *exchange, const char *channel_id, uint64_t sequence)
{
    Raftogram__V1__FindChannelNameRequest find = RAFTOGRAM__V1__FIND_CHANNEL_NAME_REQUEST__INIT;
    find.channel_id = unconst(channel_id);
    find.sequence = exchange->sequence = sequence;
    exchange_call(exchange, DISPATCH_FIND_CHANNEL_NAME, &find.base, NULL);
}

struct slack_ts slack_found_ts(const struct exchange *exchange)
{
    const Raftogram__V1__FindChannelNameResponse *found = exchange->response;
    return found != NULL ? slack_ts(found->ts_offset, found->unix_ms, exchange->sequence)
                         : slack_ts(0, 0, exchange->sequence);
}

void slack_find_message(struct exchange *exchange, struct slack_place *place, const char *ts)
{
    place->is_root = false;
    find_message(exchange, place, ts);
}

void slack_find_root(struct exchange *exchange, struct slack_place *place, const char *ts)
{
    place->is_root = true;
    find_message(exchange, place, ts);
}

/* ---- the ends of a range ---- */

static void end_at(struct exchange *exchange, uint64_t sequence)
{
    struct slack_place *place = exchange->owner;
    place->sequence = sequence;
    exchange_end(exchange);
}

static void on_next_second(struct exchange *exchange)
{
    const Raftogram__V1__StoredMessage *first = NULL;
    if (take_entry(exchange, &first)) {
        end_at(exchange, first != NULL ? first->sequence : PAST_THE_END);
    }
}

static void on_bound_candidate(struct exchange *exchange)
{
    const struct slack_place *place = exchange->owner;
    const Raftogram__V1__StoredMessage *entry = NULL;
    if (!take_entry(exchange, &entry)) {
        return;
    }
    if (is_of_second(place, entry) && entry->sequence == place->sequence) {
        end_at(exchange, entry->sequence + !place->includes_equal);
    } else if (place->moment.digits < (place->first + place->ts_offset) % SLACK_TS_MODULUS) {
        end_at(exchange, place->first);
    } else {
        read_from_second(exchange, place->moment.second + 1, on_next_second);
    }
}

static void on_bound_first(struct exchange *exchange)
{
    struct slack_place *place = exchange->owner;
    const Raftogram__V1__StoredMessage *first = NULL;
    if (!take_entry(exchange, &first)) {
        return;
    }
    place->first = first != NULL ? first->sequence : PAST_THE_END;
    if (is_of_second(place, first)) {
        read_sequence(exchange,
                      slack_sequence_from(place->ts_offset, place->first, place->moment.digits),
                      on_bound_candidate);
    } else {
        end_at(exchange, place->first);
    }
}

void slack_find_bound(struct exchange *exchange, struct slack_place *place,
                      struct slack_moment moment, bool includes_equal)
{
    exchange->owner = place;
    place->moment = moment;
    place->includes_equal = includes_equal;
    read_from_second(exchange, moment.second, on_bound_first);
}
