/* LIST and NAMES. */
#include "client.h"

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
    struct buf title = {0};
    struct buf text = {0};
    if (owner[0] != '\0') {
        buf_printf(&text, "(owner %s) ", IRC_NICK(owner));
    } else if (!channel->is_private && (irc_name_looks_private(channel->channel_id) ||
                                        strpbrk(channel->topic, "[(") != NULL)) {
        buf_append_text(&text, "(public) ");
    }
    irc_render_title(&title, channel);
    if (title.size > 0) {
        buf_printf(&text, "[%s]%s", buf_text(&title), channel->topic[0] != '\0' ? " " : "");
    }
    buf_append_text(&text, channel->topic);
    irc_numeric(request, 322, "%s %u :%s", request->target, count,
                IRC_SHORT(buf_text(&text), IRC_TOPIC_BYTES_MAX));
    buf_finish(&text);
    buf_finish(&title);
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

static void on_row_presence(struct irc_request *request)
{
    const struct listing *listing = request->state;
    const Raftogram__V1__ListChannelsResponse *page = request->kept;
    const Raftogram__V1__GetPresenceResponse *presence = request->response;
    if (irc_is_transient(&request->status)) {
        fail_list(request);
        return;
    }
    if (presence != NULL) {
        reply_row(request, page->channels[listing->next - 1], presence->count, "");
    }
    list_on(request);
}

static void on_row_owner(struct irc_request *request)
{
    const struct listing *listing = request->state;
    const Raftogram__V1__ListChannelsResponse *page = request->kept;
    const Raftogram__V1__Channel *channel = page->channels[listing->next - 1];
    if (irc_is_transient(&request->status)) {
        fail_list(request);
        return;
    }
    const char *owner = irc_found_owner(request, channel->channel_id, on_row_owner);
    if (owner != NULL) {
        reply_row(request, channel, channel->member_count, owner);
        list_on(request);
    }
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

static void list_channel(struct irc_request *request, const Raftogram__V1__Channel *channel)
{
    snprintf(request->channel_id, sizeof(request->channel_id), "%s", channel->channel_id);
    irc_name_of_channel(bytes_of_text(channel->channel_id), request->target);
    bool is_nick = channel->is_direct && channel->n_member_ids <= 2;
    if (is_nick || !matches_any(request->line->params[0], request->target)) {
        return;
    }
    if (channel->is_direct) {
        reply_row(request, channel, channel->member_count, "");
    } else if (channel->is_private) { /* an admin sees it, but may not ask who is present */
        irc_look_up_owner(request, channel->channel_id, on_row_owner);
    } else {
        irc_get_presence(request, on_row_presence);
    }
}

static void on_channels(struct irc_request *request)
{
    ((struct listing *)request->state)->next = 0;
    (void)irc_keep_response(request);
    list_on(request);
}

static void list_on(struct irc_request *request)
{
    struct listing *listing = request->state;
    const Raftogram__V1__ListChannelsResponse *page = request->kept;
    while (!request->is_pending) {
        if (irc_is_backlogged(request->client)) {
            irc_wait_drained(request, list_on);
        } else if (page != NULL && listing->next < page->n_channels) {
            list_channel(request, page->channels[listing->next++]);
        } else if (page == NULL || (page->has_more && page->n_channels > 0)) {
            irc_list_channels(request, listing->prefix, request->channel_id, LISTED_AT_ONCE,
                              on_channels, fail_list);
        } else {
            end_list(request);
            return;
        }
    }
}

void irc_list(struct irc_request *request)
{
    const char *masks = request->line->params[0];
    struct listing *listing = irc_state(request, sizeof(*listing));
    if (listing == NULL) {
        return;
    }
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
    const Raftogram__V1__GetPresenceResponse *presence = request->response;
    struct irc_channel *channel = irc_find_channel(request->client, request->channel_id);
    if (irc_is_transient(&request->status)) {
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
    if (name[0] == '#' && irc_resolve(request, name) == 0) {
        irc_get_presence(request, on_names);
    } else {
        irc_numeric(request, 366, "%s :End of /NAMES list", irc_word(name));
    }
}
