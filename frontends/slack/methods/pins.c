/* The pins methods. SetPinned succeeds if nothing changes, so the list is read first. */
#include "slack/target.h"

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

static void list_pins(struct slack_call *call)
{
    Raftogram__V1__ListPinsRequest request = RAFTOGRAM__V1__LIST_PINS_REQUEST__INIT;
    request.channel_id = slack_target(call)->channel->channel_id;
    slack_request(call, DISPATCH_LIST_PINS, &request.base, on_pins);
}

static void start(struct slack_call *call)
{
    slack_find_item(call, list_pins);
}

const struct slack_method slack_pins_methods[] = {
    {"pins.add", start, .required = {"channel"}},
    {"pins.remove", start, .required = {"channel"}},
    {0},
};
