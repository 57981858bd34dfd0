/* LIST and NAMES. */
#include "client.h"
#include "common/wildcard.h"

#include <stdio.h>
#include <string.h>

#define LISTED_AT_ONCE 100

/* ---- LIST ---- */

struct listing {
    size_t next; /* in the kept page */
    char prefix[IRC_ID_SIZE];
};

static irc_step list_on;

/* The id of a private channel says nothing, so its name, or its people, come before the topic.
 * The owner, or the word that a lookalike is public, comes first, where no user's text can stand.
 */
static void reply_row(struct irc_request *request, const Raftogram__V1__Channel *channel,
                      unsigned count, const char *owner)
{
    SCOPED(buf) title = {}, text = {};
    if (owner[0] != '\0') {
        buf_printf(&text, "(owner %s) ", IRC_NICK(owner));
    } else if (!channel->is_private && (namesake_looks_private(channel->channel_id) ||
                                        strpbrk(channel->topic, "[(") != NULL)) {
        buf_append_text(&text, "(public) ");
    }
    buf_append_text(&text, channel->is_archived ? "(archived) " : "");
    irc_render_title(&title, channel);
    if (title.size > 0) {
        buf_printf(&text, "[%s]%s", buf_text(&title), channel->topic[0] != '\0' ? " " : "");
    }
    buf_append_text(&text, channel->topic);
    irc_numeric(request, 322, "%s %u :%s", request->target, count,
                IRC_SHORT(buf_text(&text), IRC_TOPIC_BYTES_MAX));
}

static void end_list(struct irc_request *request)
{
    irc_numeric(request, 323, ":End of /LIST");
}

static void fail_list(struct irc_request *request)
{
    irc_fail(request);
    end_list(request);
}

/* Follows the lookup of who is present in a public channel, or of who owns a private one. */
static void on_row(struct irc_request *request)
{
    const struct listing *listing = request->state;
    const Raftogram__V1__ListChannelsResponse *page = request->call.kept;
    const Raftogram__V1__Channel *channel = page->channels[listing->next - 1];
    if (client_is_transient(&request->call.status)) {
        fail_list(request);
        return;
    }
    if (channel->is_private) {
        reply_row(request, channel, channel->member_count, lookup_found_member(&request->call));
    } else if (request->call.response != NULL) {
        const Raftogram__V1__GetPresenceResponse *presence = request->call.response;
        reply_row(request, channel, presence->count, "");
    }
    list_on(request);
}

static bool matches_any(const char *masks, const char *name)
{
    for (const char *mask = masks;; mask++) {
        size_t size = strcspn(mask, ",");
        if (wildcard_matches((struct bytes){mask, size}, name)) {
            return true;
        }
        mask += size;
        if (*mask == '\0') {
            return masks[0] == '\0';
        }
    }
}

static void list_channel(struct irc_request *request, const Raftogram__V1__Channel *channel)
{
    snprintf(request->channel_id, sizeof(request->channel_id), "%s", channel->channel_id);
    irc_name_of_channel(bytes_of_text(channel->channel_id), request->target);
    bool is_nick = channel->is_direct && channel->n_member_ids <= 2;
    const char *masks = request->line->params[0];
    const struct irc_channel *own = irc_find_channel(request->client, channel->channel_id);
    if (own != NULL && (masks[0] != '#' || !matches_any(masks, request->target))) {
        irc_announced_name(own, request->target);
    }
    if (is_nick || !matches_any(masks, request->target)) {
        return;
    }
    if (channel->is_direct) {
        reply_row(request, channel, channel->member_count, "");
    } else if (channel->is_private) { /* an admin sees it, but may not ask who is present */
        lookup_owner(irc_then(request, on_row, on_row), request->channel_id);
    } else {
        lookup_presence(irc_then(request, on_row, on_row), request->channel_id);
    }
}

static void on_channels(struct irc_request *request)
{
    ((struct listing *)request->state)->next = 0;
    (void)exchange_keep(&request->call);
    list_on(request);
}

static void list_on(struct irc_request *request)
{
    struct listing *listing = request->state;
    const Raftogram__V1__ListChannelsResponse *page = request->call.kept;
    while (!request->is_pending) {
        if (irc_is_backlogged(request->client)) {
            irc_wait_drained(request, list_on);
        } else if (page != NULL && listing->next < page->n_channels) {
            list_channel(request, page->channels[listing->next++]);
        } else if (page == NULL || (page->has_more && page->n_channels > 0)) {
            lookup_channels(irc_then(request, on_channels, fail_list), listing->prefix,
                            request->channel_id, LISTED_AT_ONCE);
        } else {
            end_list(request);
            return;
        }
    }
}

void irc_list(struct irc_request *request)
{
    const char *masks = request->line->params[0];
    struct listing *listing = IRC_STATE(request, *listing);
    if (strpbrk(masks, "*?,") == NULL) {
        (void)irc_name_to_channel(masks, listing->prefix);
    }
    irc_numeric(request, 321, "Channel :Users  Name");
    list_on(request);
}

/* ---- NAMES ---- */

/* Modern IRC: a channel that is invalid, missing or secret gets only the 366. */
static void on_names(struct irc_request *request)
{
    const Raftogram__V1__GetPresenceResponse *presence = request->call.response;
    struct irc_channel *channel = irc_find_channel(request->client, request->channel_id);
    if (client_is_transient(&request->call.status)) {
        irc_fail(request);
    }
    if (presence == NULL) {
        irc_reply_names(request, NULL, 0);
    } else if (irc_is_joined(channel)) { /* a user whom the room has not noticed would never PART */
        irc_room_refresh(channel->room);
        irc_room_names(request, channel);
    } else {
        irc_reply_names(request, presence->user_ids, presence->n_user_ids);
    }
}

void irc_names(struct irc_request *request)
{
    const char *name = request->line->params[0];
    if (irc_is_channel(name) && irc_resolve(request, name) == 0) {
        lookup_presence(irc_then(request, on_names, on_names), request->channel_id);
    } else {
        irc_numeric(request, 366, "%s :End of /NAMES list", irc_word(name));
    }
}
