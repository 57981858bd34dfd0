/* Sends the feed's page. A page is rendered once for each set of capabilities, and its readers
 * share those bytes. Only what differs for a reader is rendered for it alone. */
#include "client.h"
#include "common/rendering.h"

#include <string.h>

#define QUOTE_PATIENCE_NS NS_PER_S

static_assert(IRC_CAPS_OF_RENDERING < RENDERING_VARIANTS, "one for each set of capabilities");

/* A client would take an imported message for a new one. CHATHISTORY has it. */
static void render_shared(const void *view, const Raftogram__V1__StoredMessage *message,
                          struct buf *out)
{
    if (!message->is_imported) {
        irc_render(out, view, message);
    }
}

/* Returns NULL if nothing is shared. */
static const struct rendering *find_shared(const struct irc_channel *channel)
{
    struct irc_client *client = channel->client;
    const struct irc_view view = {.client = client,
                                  .channel_id = channel->id,
                                  .target = IRC_NAME(channel),
                                  .is_shared = true};
    return channel->peer != NULL || channel->alias != NULL
               ? NULL
               : rendering_share(&client->feed, client->caps & IRC_CAPS_OF_RENDERING, render_shared,
                                 &view);
}

/* ---- what differs for a reader ---- */

/* True if this connection has sent the message. */
static bool is_own(const struct irc_client *client, const Raftogram__V1__StoredMessage *message)
{
    /* Anybody can copy an id, to hide a message from its first sender. */
    return client->send_count > 0 &&
           strncmp(message->client_message_id, client->send_prefix, strlen(client->send_prefix)) ==
               0 &&
           (client->session.caller.principal == NULL ||
            strcmp(transcript_writer(message), client->user_id) == 0);
}

/* In a replay a removal is only a note: it may be the reader's own, from long ago. */
static bool is_removal(const struct irc_channel *channel,
                       const Raftogram__V1__StoredMessage *message)
{
    return message->kind == RAFTOGRAM__V1__MESSAGE_KIND__LEFT &&
           message->sequence > channel->joined_at;
}

/* Returns false if the member has left by itself, and is not the reader. */
static bool tell_removal(struct irc_channel *channel, const char *name,
                         const Raftogram__V1__StoredMessage *message)
{
    struct irc_client *client = channel->client;
    const struct bytes member = {message->payload.data, message->payload.len};
    const struct bytes author = bytes_of_text(message->author_id);
    bool is_reader = bytes_equal(member, bytes_of_text(client->user_id));
    char kicked[IRC_NAME_SIZE];
    if (!bytes_equal(member, author)) {
        irc_tell(client, IRC_NICK(message->author_id), "KICK %s %s :Removed from the channel", name,
                 irc_name_of_user(member, kicked));
    } else if (is_reader) {
        irc_tell(client, client->nick, "PART %s :Left the channel", name);
    } else {
        return false;
    }
    if (is_reader) {
        irc_room_leave(channel, bytes_equal(member, author) ? IRC_PARTED : IRC_KICKED, "");
    }
    return true;
}

static void on_quoted(struct irc_request *request)
{
    struct irc_client *client = request->client;
    /* What was deleted is a reaction, if the lookup has moved on to its message. */
    buf_append_text(&client->quote,
                    request->call.sequence != request->awaited ? "a reaction to " : "");
    irc_render_quote(&client->quote, lookup_found_target(&request->call), request->call.sequence);
    client->is_quoting = false;
    net_wake(client->net);
}

/* Returns false if the target must be read first. It is read as the client, which may not see all
 * of the channel. */
static bool find_quote(struct irc_channel *channel, const struct dispatch_rows *rows,
                       const Raftogram__V1__StoredMessage *message)
{
    struct irc_client *client = channel->client;
    uint64_t target = message->target_sequence;
    uint64_t index = target - rows->list[0]->sequence;
    if (!irc_needs_quote(client, message) || is_own(client, message) || client->quoted == target ||
        message->is_imported) {
        return true;
    }
    client->quoted = target;
    buf_reset(&client->quote);
    if (index < rows->count && rows->list[index]->kind != RAFTOGRAM__V1__MESSAGE_KIND__REACTION) {
        irc_render_quote(&client->quote, rows->list[index], target);
        return true;
    }
    struct irc_request *request = irc_request_create(client);
    client->is_quoting = true;
    irc_select(request, channel);
    request->awaited = target;
    request->call.patience_ns = QUOTE_PATIENCE_NS;
    lookup_target(irc_then(request, on_quoted, on_quoted), request->channel_id, target);
    return false;
}

static void deliver_one(struct irc_channel *channel, const Raftogram__V1__StoredMessage *message,
                        unsigned batch)
{
    struct irc_client *client = channel->client;
    bool is_echoed =
        is_own(client, message) && ((client->caps & IRC_CAP_ECHO_MESSAGE) != 0 ||
                                    message->kind == RAFTOGRAM__V1__MESSAGE_KIND__DELETE);
    bool is_to_self = channel->peer != NULL && strcmp(channel->peer, client->user_id) == 0 &&
                      message->kind != RAFTOGRAM__V1__MESSAGE_KIND__DELETE;
    if (message->is_imported || (is_own(client, message) && !is_echoed && !is_to_self)) {
        return;
    }
    const char *name = IRC_NAME(channel);
    if (is_removal(channel, message) && tell_removal(channel, name, message)) {
        return;
    }
    struct buf lines = {0};
    struct irc_view view = {
        .client = client, .channel_id = channel->id, .target = name, .batch = batch};
    if (irc_needs_quote(client, message) && !is_own(client, message)) {
        view.quote = buf_text(&client->quote);
    }
    irc_render(&lines, &view, message);
    struct irc_request *command = client->command;
    if (is_echoed && command != NULL && command->echo_id != NULL &&
        strcmp(command->echo_id, message->client_message_id) == 0) {
        bool is_batch = batch == 0 && strstr(buf_text(&lines), "\n@batch=") != NULL;
        (is_batch ? irc_reply_batch : irc_reply_lines)(command, buf_bytes(&lines));
        irc_reply_end(command);
    } else if (is_echoed) {
        net_write(client->net, buf_bytes(&lines));
    }
    if (is_echoed && !is_to_self) {
        buf_cut(&lines, 0);
    }
    irc_write(client, &lines);
}

/* ---- the page ---- */

static bool is_replayed(const struct irc_channel *channel, uint64_t sequence)
{
    return sequence <= channel->replay_end && (channel->client->caps & IRC_CAP_BATCH) != 0;
}

static bool is_shared(const struct irc_channel *channel,
                      const Raftogram__V1__StoredMessage *message)
{
    const struct irc_client *client = channel->client;
    return !is_replayed(channel, message->sequence) && !is_removal(channel, message) &&
           !is_own(client, message) && !irc_needs_quote(client, message) &&
           !irc_highlights(client, message);
}

/* A replay is inside a batch, or bots would execute old commands. None stays open between two calls
 * of irc_deliver(). Returns the batch that is open now. */
static unsigned set_batch(const struct irc_channel *channel, unsigned batch, bool is_wanted)
{
    struct irc_client *client = channel->client;
    if (batch == 0 && is_wanted) {
        batch = ++client->batch_count;
        irc_tell(client, NULL, "BATCH +%u chathistory %s", batch, IRC_NAME(channel));
    } else if (batch != 0 && !is_wanted) {
        irc_tell(client, NULL, "BATCH -%u", batch);
    }
    return is_wanted ? batch : 0;
}

void irc_deliver(struct irc_channel *channel)
{
    struct irc_client *client = channel->client;
    struct dispatch_rows *rows = dispatch_page_rows(client->feed.page);
    const struct rendering *shared = find_shared(channel);
    size_t unsent = net_unsent(client->net);
    size_t at = client->page_at;
    unsigned batch = 0;
    while (at < rows->count && net_unsent(client->net) - unsent < RENDERING_BYTES_MAX &&
           channel->room != NULL && !client->is_closing &&
           find_quote(channel, rows, rows->list[at])) {
        size_t end = at;
        batch = set_batch(channel, batch, is_replayed(channel, rows->list[at]->sequence));
        while (shared != NULL && end < shared->count && is_shared(channel, rows->list[end])) {
            end++;
        }
        if (end == at) {
            deliver_one(channel, rows->list[end++], batch);
        } else if (shared->begin[end] > shared->begin[at]) {
            net_lend(client->net, (struct bytes){shared->text.data + shared->begin[at],
                                                 shared->begin[end] - shared->begin[at]});
        }
        channel->cursor = rows->list[end - 1]->sequence;
        channel->cursor_ms = rows->list[end - 1]->timestamp_unix_ms;
        at = end;
    }
    (void)set_batch(channel, batch, false);
    client->service->messages_total += at - client->page_at;
    client->page_at = at;
    client->page_bytes += net_unsent(client->net) - unsent;
}
