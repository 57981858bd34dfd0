/* Decides which node serves a bot. A lease is never renewed, so an idle bot writes nothing. Its
 * holder shows a sign of life through presence instead, and a node that misses the sign takes the
 * lease. If it is mistaken, events are repeated until the former holder has applied that entry. */
#include "base/log.h"
#include "base/random.h"
#include "chat/channels/channel_news.h"
#include "chat/records/record_queries.h"
#include "services/presence/presence.h"
#include "services/slack/relay_internal.h"

#include <stdio.h>

#define READ_INTERVAL_NS NS_PER_S
#define SIGN_WAIT_MS 1000 /* for the sign of a new holder to reach this node */
/* Two nodes that reach the leader, but not each other, take turns no faster than this. */
#define PATIENCE_NS (5 * NS_PER_S)

struct sign {
    char name[sizeof("slack/") + 2 * sizeof(uint64_t)];
};

static struct sign sign_of(uint64_t holder)
{
    struct sign sign;
    (void)snprintf(sign.name, sizeof(sign.name), "slack/%016llx", (unsigned long long)holder);
    return sign;
}

static void show_sign(struct bot *bot)
{
    const struct sign sign = sign_of(bot->holder);
    dispatch_show_name(bot->relay->dispatch, bytes_of_text(sign.name), &bot->sign);
}

void lease_begin(struct bot *bot)
{
    random_bytes(&bot->holder, sizeof(bot->holder));
    bot->holder |= 1;
    show_sign(bot);
}

/* The activity is recorded before the survey begins, so no message falls between the two. */
static void set_held(struct bot *bot, bool is_held)
{
    struct relay *relay = bot->relay;
    bot->has_lease = is_held;
    bot->survey = (struct survey){.is_needed = is_held};
    relay->counts.leases += is_held ? 1 : UINT64_MAX;
    chat_record_activity(relay->dispatch->chat, relay->counts.leases > 0);
    cursors_drop_all(bot);
    survey_begin(bot);
}

void lease_end(struct bot *bot)
{
    if (bot->has_lease) {
        set_held(bot, false);
    }
    list_remove(&bot->claim_link);
    dispatch_show_name(bot->relay->dispatch, (struct bytes){0}, &bot->sign);
}

static int read_lease(struct bot *bot)
{
    struct relay *relay = bot->relay;
    const uint64_t index = chat_applied(bot_chat(bot));
    SCOPED(buf) memory = {};
    struct slack_lease lease;
    const int rc = CHAT_READ(bot_chat(bot), &memory, &lease, slack_lease_record, &bot->key);
    if (rc == 0) {
        bot->seen_ns = lease.holder != bot->seen_holder ? relay->now_ns : bot->seen_ns;
        bot->seen_holder = lease.holder;
        bot->first_ms = lease.first_ms;
        bot->acquired_ms = lease.acquired_ms;
        (void)snprintf(bot->seen_node_id, sizeof(bot->seen_node_id), "%.*s",
                       (int)lease.node_id.size,
                       lease.node_id.size > 0 ? (const char *)lease.node_id.data : "");
        bot->read_index = index;
        bot->read_ns = relay->now_ns;
    } else {
        slack_relay_note_error(relay, rc);
    }
    if (rc == 0 && bot->has_lease != (bot->seen_holder == bot->holder)) {
        bot->patient_until_ns = bot->has_lease ? relay->now_ns + PATIENCE_NS : 0;
        set_held(bot, !bot->has_lease);
        log_debug("slack", bot->has_lease ? "serving a bot" : "another node serves a bot",
                  LOG_STR("bot", bot->id), LOG_STR("holder", bot->seen_node_id));
    }
    return rc;
}

static bool is_connected(const struct dispatch_node_status *node, const char *node_id)
{
    for (size_t i = 0; i < node->member_count; i++) {
        if (strcmp(node->members[i].node_id, node_id) == 0) {
            return node->members[i].is_connected;
        }
    }
    return false;
}

static bool is_abandoned(const struct bot *bot)
{
    const struct relay *relay = bot->relay;
    if (bot->seen_holder == 0 || strcmp(bot->seen_node_id, relay->node.node_id) == 0) {
        return true;
    }
    const bool is_new = relay->now_ms < bot->acquired_ms + SIGN_WAIT_MS &&
                        relay->now_ns < bot->seen_ns + SIGN_WAIT_MS * NS_PER_MS;
    const struct sign sign = sign_of(bot->seen_holder);
    return !is_new && relay->now_ns >= bot->patient_until_ns &&
           (!is_connected(&relay->node, bot->seen_node_id) ||
            !dispatch_is_online(relay->dispatch, bytes_of_text(sign.name)));
}

static bool wants_lease(const struct bot *bot)
{
    return !bot->has_lease && bot->stream_count > 0 && list_is_empty(&bot->claim_link) &&
           is_abandoned(bot);
}

void lease_follow(struct bot *bot, bool must_read)
{
    struct relay *relay = bot->relay;
    if (bot->sign == NULL) {
        show_sign(bot);
    }
    const bool is_stale = bot->read_index != chat_applied(bot_chat(bot)) &&
                          relay->now_ns >= bot->read_ns + READ_INTERVAL_NS;
    if ((must_read || is_stale || wants_lease(bot)) && read_lease(bot) != 0) {
        return;
    }
    if (wants_lease(bot)) {
        list_push_back(&relay->reports.claims, &bot->claim_link);
    }
    /* New streams are at the front. */
    for (struct list *link = bot->streams.next; bot->seen_holder != 0 && link != &bot->streams;
         link = link->next) {
        struct slack_stream *stream = LIST_ENTRY(link, struct slack_stream, link);
        if (stream->is_ready) {
            break;
        }
        stream_tell_ready(stream);
    }
}
