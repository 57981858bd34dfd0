/* LIST and NAMES, and the walk over all channels. */
#include "queries.h"
#include "text.h"

#include <stdio.h>
#include <string.h>

/* ---- the walk ---- */

static void finish_walk(void *state)
{
    struct irc_walk *walk = state;
    irc_kept_finish(&walk->page);
}

void *irc_walk_state(struct irc_request *request, size_t size)
{
    void *state = irc_state(request, size);
    request->finish_state = state != NULL ? finish_walk : NULL;
    request->channel_id[0] = '\0';
    return state;
}

static void on_channels(struct irc_request *request, const struct dispatch_status *status,
                        const void *response)
{
    struct irc_walk *walk = request->state;
    const struct dispatch_status *failure = irc_keep(request, &walk->page, status, response);
    walk->next = 0;
    if (failure != NULL) {
        walk->end(request, failure);
    } else {
        irc_walk_on(request);
    }
}

void irc_walk_on(struct irc_request *request)
{
    struct irc_walk *walk = request->state;
    const Raftogram__V1__ListChannelsResponse *page = walk->page.response;
    if (irc_is_backlogged(request->client)) {
        irc_wait_drained(request, irc_walk_on);
        return;
    }
    while (page != NULL && walk->next < page->n_channels) {
        const Raftogram__V1__Channel *channel = page->channels[walk->next++];
        (void)snprintf(request->channel_id, sizeof(request->channel_id), "%s", channel->channel_id);
        irc_name_of_channel(bytes_of_text(channel->channel_id), request->target);
        if (walk->visit(request, channel)) {
            return;
        }
    }
    if (page != NULL && (!page->has_more || page->n_channels == 0)) {
        walk->end(request, NULL);
        return;
    }
    Raftogram__V1__ListChannelsRequest list = RAFTOGRAM__V1__LIST_CHANNELS_REQUEST__INIT;
    list.after_channel_id = request->channel_id;
    list.prefix = walk->prefix;
    irc_call(request, DISPATCH_LIST_CHANNELS, &list.base, on_channels);
}

/* ---- LIST ---- */

/* The id of a private channel says nothing, so its name, or its people, come before the topic. */
static void describe(const Raftogram__V1__Channel *channel, struct buf *out)
{
    struct buf text = {0};
    if (channel->is_direct) {
        for (size_t i = 0; i < channel->n_member_ids; i++) {
            buf_printf(&text, "%s%s", i == 0 ? "[" : ", ", channel->member_ids[i]);
        }
        buf_append_byte(&text, ']');
    } else if (channel->is_private && channel->name[0] != '\0') {
        buf_printf(&text, "[%s]", channel->name);
    }
    buf_printf(&text, "%s%s", text.size > 0 && channel->topic[0] != '\0' ? " " : "",
               channel->topic);
    irc_text_append_short(out, buf_bytes(&text), IRC_TOPIC_BYTES_MAX);
    buf_finish(&text);
}

static void reply_row(struct irc_request *request, const Raftogram__V1__Channel *channel,
                      unsigned count)
{
    struct buf text = {0};
    describe(channel, &text);
    irc_numeric(request, 322, "%s %u :%s", request->target, count, buf_text(&text));
    buf_finish(&text);
}

static void on_row_presence(struct irc_request *request, const struct dispatch_status *status,
                            const void *response)
{
    const struct irc_walk *walk = request->state;
    const Raftogram__V1__ListChannelsResponse *page = walk->page.response;
    const Raftogram__V1__GetPresenceResponse *presence = response;
    if (irc_is_transient(status)) {
        walk->end(request, status);
        return;
    }
    if (presence != NULL) {
        reply_row(request, page->channels[walk->next - 1], presence->count);
    }
    irc_walk_on(request);
}

static bool matches_any(const char *masks, const char *name)
{
    for (const char *mask = masks;; mask++) {
        size_t size = strcspn(mask, ",");
        if (irc_mask_matches((struct bytes){mask, size}, name)) {
            return true;
        }
        mask += size;
        if (*mask == '\0') {
            return masks[0] == '\0';
        }
    }
}

/* A direct channel of two people is a nick in IRC, not a channel. */
static bool list_channel(struct irc_request *request, const Raftogram__V1__Channel *channel)
{
    if ((channel->is_direct && channel->n_member_ids <= 2) ||
        !matches_any(request->line->params[0], request->target)) {
        return false;
    }
    if (channel->is_private) { /* an admin sees it, but may not ask who is present */
        reply_row(request, channel, channel->member_count);
        return false;
    }
    irc_get_presence(request, channel->channel_id, on_row_presence);
    return true;
}

static void end_list(struct irc_request *request, const struct dispatch_status *failure)
{
    if (failure != NULL) {
        irc_reply_status(request, failure, 0);
    }
    irc_numeric(request, 323, ":End of /LIST");
}

void irc_run_list(struct irc_request *request)
{
    struct irc_walk *walk = irc_walk_state(request, sizeof(*walk));
    if (walk == NULL) {
        return;
    }
    const char *masks = request->line->params[0];
    if (strpbrk(masks, "*?,") != NULL || irc_name_to_channel(masks, walk->prefix) != 0) {
        walk->prefix[0] = '\0';
    }
    walk->visit = list_channel;
    walk->end = end_list;
    irc_numeric(request, 321, "Channel :Users  Name");
    irc_walk_on(request);
}

/* ---- NAMES ---- */

/* Modern IRC: a channel that is invalid, missing or secret gets only the 366. */
static void on_names(struct irc_request *request, const struct dispatch_status *status,
                     const void *response)
{
    const Raftogram__V1__GetPresenceResponse *presence = response;
    if (presence != NULL) {
        irc_reply_names(request, presence->user_ids, presence->n_user_ids);
        return;
    }
    if (irc_is_transient(status)) {
        irc_reply_status(request, status, 0);
    }
    irc_reply_names(request, NULL, 0);
}

void irc_run_names(struct irc_request *request)
{
    const char *name = request->line->params[0];
    if (name[0] == '#' && irc_resolve(request, name) == 0) {
        irc_get_presence(request, request->channel_id, on_names);
    } else {
        irc_numeric(request, 366, "%s :End of /NAMES list", irc_word(name));
    }
}
