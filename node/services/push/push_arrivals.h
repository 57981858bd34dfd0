/* New messages during their delay. Each *window* has those that one channel got between two takes
 * of the chat's arrivals (chat/channels/channel_news.h). When its delay is over, it is released.
 * For the `push` thread. */
#ifndef RAFTOGRAM_SERVICES_PUSH_ARRIVALS_H
#define RAFTOGRAM_SERVICES_PUSH_ARRIVALS_H

#include "services/push/push_releases.h"
#include "services/push/push_rings.h"

/* Beyond it, arrivals stay in the chat's list, which has each channel once. */
#define PUSH_WINDOWS_MAX 100000

struct push_arrivals {
    struct push_term *term;
    struct push_deliveries *deliveries;
    struct list windows; /* oldest first */
    size_t window_count;
    uint64_t take_ns;
    bool has_taken;   /* the first survey is over */
    uint64_t seen_ms; /* the time of the newest message that has had a window */
    /* The survey looks at every channel for messages that are not among the arrivals. */
    uint64_t survey_ms; /* it looks for later ones; 0: none is running */
    bool is_survey_private;
    char surveyed_id[COMMAND_ID_BYTES_MAX + 1];
    /* The log's position and backlog hold until the first survey's windows are released. */
    bool is_resuming;
    struct push_releases releases;
    struct push_rings rings;
};

/* Resumes from the position in the log. Errors: those of the store. */
[[nodiscard]] int push_arrivals_init(struct push_arrivals *arrivals, struct push_term *term,
                                     struct push_deliveries *deliveries);
void push_arrivals_finish(struct push_arrivals *arrivals);
/* Does a bounded part of what is due. Returns the monotonic time at which more is. */
uint64_t push_arrivals_serve(struct push_arrivals *arrivals, uint64_t now_ns);
/* Returns the position for the log, and appends its backlog to the empty `backlog`. */
uint64_t push_arrivals_position(const struct push_arrivals *arrivals, struct buf *backlog);

#endif
