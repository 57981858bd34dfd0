/* conversations.list and users.conversations, by id. A page is filled from several of dispatch's,
 * since those have channels of all types. */
#include "base/unconst.h"
#include "slack/call.h"
#include "slack/channel_names.h"
#include "slack/objects.h"

#include <stdio.h>

#define LIMIT_DEFAULT 100
#define LIMIT_MAX 1000
#define READS_MAX 10                /* after these, a page is short, and has a cursor */
#define PAGE_BYTES_MAX (512u << 10) /* of its channels, encoded; likewise */
#define PRIVATE_PREFIX "pv"         /* of the ids of private and direct channels */

/* The argument's names, and those of slack_channel_type(). */
static const char *const types[][2] = {
    {"public_channel", "channel"}, {"private_channel", "group"}, {"mpim", "mpim"}, {"im", "im"}};
#define TYPE_COUNT (sizeof(types) / sizeof(types[0]))

struct listing {
    bool wants[TYPE_COUNT];
    bool is_joined_only;
    size_t limit;
    size_t size_bytes;
    size_t at; /* in the page that is being converted */
    unsigned read_count;
    json_t *list;
    char user_id[LOOKUP_ID_BYTES_MAX + 1];
    char after[LOOKUP_ID_BYTES_MAX + 1];
};

static const struct slack_state_kind kind = SLACK_STATE_KIND(struct listing, NULL);

static bool is_wanted(struct slack_call *call, const struct listing *listing,
                      const Raftogram__V1__Channel *channel)
{
    bool has_type = false;
    for (size_t i = 0; i < TYPE_COUNT; i++) {
        has_type |= listing->wants[i] && strcmp(slack_channel_type(channel), types[i][1]) == 0;
    }
    return has_type && !(channel->is_archived && slack_flag(call, "exclude_archived", false));
}

static void read_page(struct slack_call *call, bool is_joined_only, slack_step *next)
{
    struct listing *listing = slack_state(call, &kind);
    Raftogram__V1__ListChannelsRequest list = RAFTOGRAM__V1__LIST_CHANNELS_REQUEST__INIT;
    listing->at = 0;
    list.after_channel_id = listing->after;
    list.prefix = unconst(listing->wants[0] ? "" : PRIVATE_PREFIX);
    list.limit = listing->read_count == 0 ? (uint32_t)listing->limit + 1 : LIMIT_MAX;
    list.joined_only = is_joined_only;
    list.reader_id = is_joined_only ? listing->user_id : list.reader_id;
    slack_request(call, DISPATCH_LIST_CHANNELS, &list.base, next);
}

static slack_step on_page;

/* The joined channels are among the others, so a page of them reaches at least as far. */
static void take_page(struct slack_call *call)
{
    struct listing *listing = slack_state(call, &kind);
    const Raftogram__V1__ListChannelsResponse *joined = call->exchange.response;
    const Raftogram__V1__ListChannelsResponse *page =
        listing->is_joined_only ? joined : call->exchange.kept;
    bool is_full = false;
    /* Checked for each slice, since the caller's other lists grow in between. */
    const size_t count = page->n_channels < listing->limit ? page->n_channels : listing->limit;
    const size_t left = count > listing->at ? count - listing->at : 0;
    const size_t page_bytes =
        listing->at == 0 ? protobuf_c_message_get_packed_size(&page->base) : 0;
    if (!slack_has_room(call, left * SLACK_OBJECT_BYTES + 2 * page_bytes)) {
        return;
    }
    const size_t slice_end = listing->size_bytes + ERRAND_MARKUP_BYTES_MIN;
    for (; listing->at < page->n_channels; listing->at++) {
        if (listing->size_bytes >= slice_end) {
            slack_yield(call, take_page);
            return;
        }
        const Raftogram__V1__Channel *channel = page->channels[listing->at];
        if (is_wanted(call, listing, channel)) {
            is_full = json_array_size(listing->list) == listing->limit ||
                      listing->size_bytes > PAGE_BYTES_MAX;
            if (is_full) {
                break;
            }
            (void)slack_append(
                call, listing->list,
                slack_conversation_json(channel, listing->user_id,
                                        slack_is_member(channel, listing->user_id, joined)));
            const size_t size_bytes = protobuf_c_message_get_packed_size(&channel->base);
            listing->size_bytes += size_bytes;
            slack_charge(call, SLACK_OBJECT_BYTES + 2 * size_bytes);
        }
        (void)snprintf(listing->after, sizeof(listing->after), "%s", channel->channel_id);
    }
    if (!is_full && page->has_more && ++listing->read_count < READS_MAX) {
        read_page(call, listing->is_joined_only, on_page);
        return;
    }
    slack_put_cursor(call, is_full || page->has_more ? listing->after : "");
    slack_end_with_names(call, listing->list);
}

static void on_page(struct slack_call *call)
{
    const struct listing *listing = slack_state(call, &kind);
    if (listing->is_joined_only) {
        take_page(call);
    } else {
        (void)exchange_keep(&call->exchange);
        read_page(call, true, take_page);
    }
}

static bool read_types(struct slack_call *call, struct listing *listing)
{
    const json_t *names = slack_list(call, "types");
    listing->wants[0] = json_array_size(names) == 0;
    for (size_t i = 0; i < json_array_size(names); i++) {
        size_t type = 0;
        while (type < TYPE_COUNT &&
               strcmp(json_string_value(json_array_get(names, i)), types[type][0]) != 0) {
            type++;
        }
        if (type == TYPE_COUNT) {
            return false;
        }
        listing->wants[type] = true;
    }
    return true;
}

static void start(struct slack_call *call, bool is_joined_only, const char *user)
{
    struct listing *listing = slack_state(call, &kind);
    const char *cursor = slack_cursor(call);
    if (cursor == NULL || strlen(cursor) >= sizeof(listing->after)) {
        slack_fail(call, "invalid_cursor", NULL);
    } else if (!read_types(call, listing)) {
        slack_fail(call, "invalid_types", NULL);
    } else if (user[0] != '\0' && !slack_read_user(bytes_of_text(user), listing->user_id)) {
        slack_fail(call, "user_not_found", NULL);
    } else {
        if (user[0] == '\0') {
            (void)snprintf(listing->user_id, sizeof(listing->user_id), "%s", slack_caller_id(call));
        }
        (void)snprintf(listing->after, sizeof(listing->after), "%s", cursor);
        listing->is_joined_only = is_joined_only;
        listing->limit = slack_number(call, "limit", LIMIT_DEFAULT, LIMIT_MAX);
        listing->list = slack_put(call, call->result, "channels", json_array());
        read_page(call, is_joined_only, on_page);
    }
}

static void start_all(struct slack_call *call)
{
    start(call, false, "");
}

static void start_joined(struct slack_call *call)
{
    start(call, true, slack_text(call, "user"));
}

static const struct slack_error joined_errors[] = {{"AUTHOR_MISMATCH", "missing_scope"}, {0}};

const struct slack_method slack_lists_methods[] = {
    {.name = "conversations.list", .start = start_all},
    {.name = "users.conversations", .start = start_joined, .errors = joined_errors},
    {0},
};
