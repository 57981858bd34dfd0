/* The global hooks (chat/hooks/global_hook.h) during one term of this node as the leader. They are
 * a part of hook_deliveries.h, whose functions these follow.
 *
 * A hook learns of new messages from the chat's traffic, and holds only the channels that have
 * something to deliver or to report. It scans all channels when it begins, and after it has missed
 * any traffic. */
#ifndef RAFTOGRAM_SERVICES_GLOBAL_DELIVERIES_H
#define RAFTOGRAM_SERVICES_GLOBAL_DELIVERIES_H

#include "services/hooks/global_feed.h"

#define GLOBAL_REQUESTS_MAX 256 /* of all hooks together */

/* Zeroed but for its first two members, it has no hooks. */
struct global_deliveries {
    struct hook_outlet *outlet;
    size_t requests_max;
    struct global_feed *feeds[GLOBAL_HOOKS_MAX];
    size_t count;
};

/* Abandons the requests in flight. */
void global_deliveries_finish(struct global_deliveries *globals);
/* Follows the set of hooks. False: it has to be repeated. */
bool global_deliveries_reconcile(struct global_deliveries *globals);
void global_deliveries_take_traffic(struct global_deliveries *globals);
uint64_t global_deliveries_serve(struct global_deliveries *globals, uint64_t now_ns);
void global_deliveries_retry_now(struct global_deliveries *globals);

bool global_deliveries_have_news(const struct global_deliveries *globals);
/* Appends hook reports and up to GLOBAL_POSITIONS_MAX positions, and adds to the gauges. */
void global_deliveries_report(struct global_deliveries *globals, struct buf *reports,
                              struct buf *positions, struct hook_gauges *gauges);
void global_deliveries_repeat_report(struct global_deliveries *globals);

#endif
