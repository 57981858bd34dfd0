/* bookmarks.add. A channel keeps its links in its pins, so a bookmark is a pinned message. */
#include "slack/send.h"
#include "slack/target.h"

#define FIELD_BYTES_MAX 3000

struct bookmark {
    uint64_t sequence;
    struct dispatch_status refusal; /* of its pin */
};

static const struct slack_state_kind bookmark_kind = SLACK_STATE_KIND(struct bookmark, NULL);

static void on_withdrawn(struct slack_call *call)
{
    const struct bookmark *bookmark = slack_state(call, &bookmark_kind);
    call->exchange.status = bookmark->refusal;
    slack_fail_status(call);
}

static void on_pinned(struct slack_call *call)
{
    struct bookmark *bookmark = slack_state(call, &bookmark_kind);
    const Raftogram__V1__Channel *channel = slack_target(call)->channel;
    if (call->exchange.response == NULL) {
        const struct slack_send deletion = {.kind = RAFTOGRAM__V1__MESSAGE_KIND__DELETE,
                                            .channel_id = channel->channel_id,
                                            .target_sequence = bookmark->sequence,
                                            .may_fail = true};
        bookmark->refusal = call->exchange.status;
        slack_send(call, &deletion, on_withdrawn);
        return;
    }
    json_t *result = json_object_get(call->result, "bookmark");
    (void)slack_put(call, result, "id",
                    json_sprintf("Bk%llu", (unsigned long long)bookmark->sequence));
    slack_put_text(call, result, "channel_id", slack_channel_id(channel).text);
    slack_ok(call);
}

static void on_posted(struct slack_call *call)
{
    const Raftogram__V1__SendMessageResponse *sent = call->exchange.response;
    struct bookmark *bookmark = slack_state(call, &bookmark_kind);
    Raftogram__V1__SetPinnedRequest request = RAFTOGRAM__V1__SET_PINNED_REQUEST__INIT;
    request.channel_id = slack_target(call)->channel->channel_id;
    request.sequence = bookmark->sequence = sent->sequence;
    request.is_pinned = true;
    slack_try(call, DISPATCH_SET_PINNED, &request.base, on_pinned);
}

/* In rich text, no sign of the title or the link is markup. */
static void on_channel(struct slack_call *call)
{
    const char *title = slack_text(call, "title");
    const char *link = slack_text(call, "link");
    json_t *blocks = json_pack("[{ss,s[{ss,s[{ss,ss},{ss,ss,ss}]}]}]", "type", "rich_text",
                               "elements", "type", "rich_text_section", "elements", "type", "text",
                               "text", "🔖 ", "type", "link", "url", link, "text", title);
    (void)slack_put(call, call->result, "bookmark",
                    json_pack("{ss,ss,ss}", "type", "link", "title", title, "link", link));
    (void)json_object_clear(call->arguments);
    (void)slack_put(call, call->arguments, "blocks", blocks);
    if (call->lacks_memory) {
        slack_ok(call);
    } else {
        slack_send(call,
                   &(struct slack_send){.channel_id = slack_target(call)->channel->channel_id},
                   on_posted);
    }
}

static void add(struct slack_call *call)
{
    const struct bytes link = bytes_of_text(slack_text(call, "link"));
    if (link.size > FIELD_BYTES_MAX || !(bytes_has_prefix(link, bytes_of_text("https://")) ||
                                         bytes_has_prefix(link, bytes_of_text("http://")))) {
        slack_fail(call, "invalid_link", "link must be an HTTP address of at most 3000 bytes");
    } else if (strlen(slack_text(call, "title")) > FIELD_BYTES_MAX) {
        slack_fail(call, "invalid_arguments", "title has at most 3000 bytes");
    } else {
        slack_find_channel(slack_then(call, on_channel), slack_target(call),
                           slack_text(call, "channel_id"));
    }
}

static const struct slack_error errors[] = {{"TOO_MANY_PINS", "too_many_bookmarks"}, {0}};

const struct slack_method slack_bookmarks_methods[] = {
    {"bookmarks.add", add, .required = {"channel_id", "title", "link"}, .errors = errors},
    {0},
};
