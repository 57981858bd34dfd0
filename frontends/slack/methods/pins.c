/* The pins methods. SetPinned succeeds if nothing changes, so the list is read first. */
#include "slack/messages.h"
#include "slack/objects.h"
#include "slack/target.h"

#define PINS_MAX 100
#define LISTED_BYTES_MAX (1u << 20)

static void list_pins(struct slack_call *call, slack_step *next)
{
    Raftogram__V1__ListPinsRequest request = RAFTOGRAM__V1__LIST_PINS_REQUEST__INIT;
    request.channel_id = slack_target(call)->channel->channel_id;
    slack_request(call, DISPATCH_LIST_PINS, &request.base, next);
}

/* ---- add and remove ---- */

static void set_pinned(struct slack_call *call, bool is_pinned)
{
    const Raftogram__V1__ListPinsResponse *list = call->exchange.response;
    const struct slack_place *place = slack_target(call);
    bool was_pinned = false;
    for (size_t i = 0; i < list->n_pins; i++) {
        was_pinned |= list->pins[i]->message->sequence == place->sequence;
    }
    if (was_pinned == is_pinned) {
        slack_fail(call, is_pinned ? "already_pinned" : "no_pin", NULL);
        return;
    }
    Raftogram__V1__SetPinnedRequest request = RAFTOGRAM__V1__SET_PINNED_REQUEST__INIT;
    request.channel_id = place->channel->channel_id;
    request.sequence = place->sequence;
    request.is_pinned = is_pinned;
    slack_request(call, DISPATCH_SET_PINNED, &request.base, slack_ok);
}

static void on_pins(struct slack_call *call)
{
    set_pinned(call, strcmp(call->method->name, "pins.add") == 0);
}

static void on_item(struct slack_call *call)
{
    list_pins(call, on_pins);
}

static void start(struct slack_call *call)
{
    slack_find_item(call, on_item);
}

/* ---- list. ListPins shortens messages, so each is read again ---- */

struct listing {
    struct {
        uint64_t sequence;
        const char *user_id;
    } pins[PINS_MAX];
    size_t pin_count;
    Raftogram__V1__StoredMessage *entries[PINS_MAX]; /* of the first pins */
    size_t entry_count;
    size_t size_bytes;
    struct slack_messages messages;
};

static void finish_listing(void *state)
{
    struct listing *listing = state;
    for (size_t i = 0; i < listing->entry_count; i++) {
        protobuf_c_message_free_unpacked((ProtobufCMessage *)listing->entries[i], NULL);
    }
    slack_messages_finish(&listing->messages);
}

static const struct slack_state_kind listing_kind =
    SLACK_STATE_KIND(struct listing, finish_listing);

static void end_list(struct slack_call *call)
{
    const struct listing *listing = slack_state(call, &listing_kind);
    const struct slack_id channel = slack_channel_id(slack_target(call)->channel);
    json_t *items = slack_put(call, call->result, "items", json_array());
    for (size_t i = 0; i < json_array_size(listing->messages.list); i++) {
        json_t *message = json_array_get(listing->messages.list, i);
        (void)slack_put(call, message, "pinned_to", json_pack("[s]", channel.text));
        slack_put_permalink_of(call, listing->entries[i], message);
        (void)slack_append(
            call, items,
            json_pack("{ss,ss,sI,ss,sO}", "type", "message", "channel", channel.text, "created",
                      (json_int_t)(listing->entries[i]->timestamp_unix_ms / 1000), "created_by",
                      slack_id('U', listing->pins[i].user_id).text, "message", message));
    }
    if (json_array_size(items) < listing->pin_count) {
        slack_warn(call, "pins_truncated");
    }
    slack_ok(call);
}

static void on_entry(struct slack_call *call);

static void read_entries(struct slack_call *call)
{
    struct listing *listing = slack_state(call, &listing_kind);
    const struct slack_place *place = slack_target(call);
    const size_t count = listing->entry_count;
    if (listing->pin_count == 0 || call->lacks_memory) {
        end_list(call);
    } else if (count < listing->pin_count && listing->size_bytes <= LISTED_BYTES_MAX) {
        lookup_before(slack_then(call, on_entry), place->channel->channel_id,
                      listing->pins[count].sequence + 1, 1, NULL);
    } else if (slack_has_room(call, count * SLACK_OBJECT_BYTES + 4 * listing->size_bytes)) {
        listing->messages = (struct slack_messages){
            .base_url = call->base_url, .channel = place->channel, .as_of = UINT64_MAX};
        slack_describe_messages(slack_then(call, end_list), &listing->messages, place->ts_offset,
                                listing->entries, count);
    }
}

static void on_entry(struct slack_call *call)
{
    const Raftogram__V1__ReadHistoryResponse *page = call->exchange.response;
    struct listing *listing = slack_state(call, &listing_kind);
    const size_t at = listing->entry_count;
    if (page->n_messages == 1 && page->messages[0]->sequence == listing->pins[at].sequence) {
        const size_t size_bytes = protobuf_c_message_get_packed_size(&page->base);
        listing->entries[listing->entry_count++] =
            (void *)client_copy_message(&page->messages[0]->base);
        call->lacks_memory |= listing->entries[at] == NULL;
        listing->size_bytes += size_bytes;
        slack_charge(call, size_bytes);
    } else { /* it has just been trimmed */
        listing->pin_count--;
        memmove(&listing->pins[at], &listing->pins[at + 1],
                (listing->pin_count - at) * sizeof(listing->pins[0]));
    }
    read_entries(call);
}

static void on_listed(struct slack_call *call)
{
    const Raftogram__V1__ListPinsResponse *list = call->exchange.response;
    struct listing *listing = slack_state(call, &listing_kind);
    listing->pin_count = list->n_pins < PINS_MAX ? list->n_pins : PINS_MAX;
    for (size_t i = 0; i < listing->pin_count; i++) {
        listing->pins[i].sequence = list->pins[i]->message->sequence;
        listing->pins[i].user_id = slack_copy(call, bytes_of_text(list->pins[i]->pinned_by));
    }
    read_entries(call);
}

static void on_channel(struct slack_call *call)
{
    list_pins(call, on_listed);
}

static void start_list(struct slack_call *call)
{
    slack_find_channel(slack_then(call, on_channel), slack_target(call),
                       slack_text(call, "channel"));
}

const struct slack_method slack_pins_methods[] = {
    {"pins.add", start, .required = {"channel"}},
    {"pins.remove", start, .required = {"channel"}},
    {"pins.list", start_list, .required = {"channel"}},
    {0},
};
