/* What the deliveries of channels' hooks and of global hooks share: the connections, the making of
 * a request, and the counting and logging of its result. For the leader's `hooks` thread. */
#ifndef RAFTOGRAM_SERVICES_HOOK_OUTLET_H
#define RAFTOGRAM_SERVICES_HOOK_OUTLET_H

#include "base/log_limit.h"
#include "chat/chat.h"
#include "fetch/poster.h"
#include "services/hooks/hook_deliveries.h"
#include "services/hooks/hook_progress.h"
#include "services/hooks/hook_request.h"

#define HOOK_RECHECK_NS NS_PER_S /* of a paused hook, and of what could not be read */

struct hook_outlet {
    struct deliveries_options options;
    struct chat *chat;
    struct poster *poster;
    struct outbound_targets *targets;
    char cluster_id[CLUSTER_ID_HEX_BYTES + 1];
    struct log_limit log_limit;
};

/* A copy of an outgoing hook. Zeroed but for the id, it is yet to be read. */
struct hook_copy {
    uint8_t id[HOOK_ID_BYTES];
    struct hook hook;
    struct buf record; /* the memory of `hook` */
    struct buf url;
    struct fetch_origin origin;
    uint64_t seen_index; /* it is up to date as of this log index */
};
/* Reads the hook if it may have changed: an adoption changes the creator and the URL.
 * Errors: ERR_NOT_FOUND, ERR_INVALID, those of the store. */
[[nodiscard]] int hook_copy_refresh(struct hook_copy *copy, struct chat *chat);
void hook_copy_finish(struct hook_copy *copy);

/* Makes the request for the page's one message. `out` has views of `memory`, whose signed_content
 * the caller finishes. Returns NULL, or why the attempt has failed. */
const char *hook_outlet_make_request(const struct hook_outlet *outlet, struct hook_copy *copy,
                                     const struct channel_info *channel,
                                     const struct message_page *page, struct hook_request *memory,
                                     struct fetch_request *out);
enum hook_verdict hook_outlet_judge(struct hook_progress *progress,
                                    const struct fetch_response *response, bool can_end);
/* Counts an attempt, and logs one that has failed. `channel_id` is as it is stored. */
void hook_outlet_count(struct hook_outlet *outlet, const struct hook_copy *copy,
                       struct bytes channel_id, const struct hook_progress *progress,
                       enum hook_verdict verdict);
/* Moves the position to `sequence`, past messages that were trimmed, and counts and logs them. */
void hook_outlet_pass_trimmed(struct hook_outlet *outlet, const struct hook_copy *copy,
                              struct bytes channel_id, struct hook_progress *progress,
                              uint64_t sequence);

/* The sums that become the gauges of struct delivery_counts. */
struct hook_gauges {
    uint64_t hooks;
    uint64_t failing;
    uint64_t lag_max;
};

#endif
