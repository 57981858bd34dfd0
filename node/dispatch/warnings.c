/* What an operator has to attend to on this node, for Cluster.Status. */
#include "dispatch/warnings.h"

#include "base/errors.h"
#include "chat/holds/coverage.h"
#include "dispatch/dispatch_internal.h"

#include <string.h>

static void describe_node(const struct node_status *node, struct buf *lines)
{
    if (node->is_log_full) {
        buf_append_text(lines, "DISK FULL: free or add space for its data_dir\n");
    } else if (node->is_store_full) {
        buf_append_text(lines, "DISK FULL: free or add space, or raise limits.store_size\n");
    }
    if (node->is_diverged) {
        buf_append_text(lines, "DIVERGED from the leader: run raftogramctl verify\n");
    }
    if (node->is_standing_still) {
        buf_append_text(
            lines, "BEHIND: it receives a snapshot, or is stuck; see apply_stalled in its log\n");
    }
}

static void describe_clocks(const struct node_status *node, raft_member self, struct buf *lines)
{
    if (node->is_expiry_held) {
        buf_append_text(lines, "CLOCK JUMPED, or nothing was written for a week: retention and the "
                               "trash wait a day; correct the clock if it is wrong\n");
    } else if (raft_has(node->wrong_clocks, self)) {
        buf_append_text(lines,
                        "CLOCK JUMPED ahead: correct it, or restart the node if it is right\n");
    }
    size_t count = 0;
    RAFT_FOR_EACH (member, node->wrong_clocks) {
        if (member != self && node->who[member] != NULL) {
            buf_printf(lines, "%s%s", count++ == 0 ? "CLOCK DIFFERS from that of " : ", ",
                       node->who[member]->node_id);
        }
    }
    buf_append_text(lines, count > 0 ? ": check the time synchronization\n" : "");
}

static void describe_holds(struct chat *chat, struct buf *lines)
{
    bool is_paused;
    if (chat_holds_pause_expiry(chat, &is_paused) == 0 && is_paused) {
        buf_append_text(lines, "RETENTION PAUSED for legal holds until you finalize the upgrade, "
                               "and so is the trash's expiry; sends still apply a channel's own "
                               "limits, and a leader of 0.4.0 pauses nothing\n");
    }
}

int dispatch_list_warnings(struct dispatch *dispatch, struct dispatch_warnings *out)
{
    *out = (struct dispatch_warnings){0};
    struct node_status node;
    node_get_status(dispatch->node, &node);
    describe_node(&node, &out->text);
    describe_clocks(&node, dispatch->options.self, &out->text);
    describe_holds(dispatch->chat, &out->text);
    pthread_mutex_lock(&dispatch->core->watch_lock);
    LIST_FOR_EACH (link, &dispatch->core->metric_sources) {
        const struct metric_source *source = LIST_ENTRY(link, struct metric_source, link);
        if (source->warn != NULL) {
            source->warn(source->context, &out->text);
        }
    }
    pthread_mutex_unlock(&dispatch->core->watch_lock);
    buf_append_byte(&out->text, '\0');
    if (buf_failed(&out->text)) {
        return ERR_NOMEM;
    }
    char *rest = (char *)out->text.data;
    while (out->count < DISPATCH_WARNINGS_MAX &&
           (out->lines[out->count] = strtok_r(rest, "\n", &rest)) != NULL) {
        out->count++;
    }
    return 0;
}
