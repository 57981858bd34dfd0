/* The notifications whose delay is over. A *delivery* is one subscription in one channel: it merges
 * a burst, and decides anew before each attempt. Each push service has a *lane* with a queue and a
 * limit of its own, so a dead one delays no other. In a lane, the owners of the wishes take turns.
 * For the `push` thread. */
#ifndef RAFTOGRAM_SERVICES_PUSH_DELIVERIES_H
#define RAFTOGRAM_SERVICES_PUSH_DELIVERIES_H

#include "chat/push/backlog.h"
#include "services/push/push_choice.h"

/* An owner gets no more of them than are free, so the heaviest is the first to be refused. */
#define PUSH_DELIVERIES_MAX 200000

struct push_deliveries;

/* `term` and `bell` must outlive them. Errors: ERR_NOMEM. */
[[nodiscard]] int push_deliveries_create(struct push_term *term, struct mailbox *bell,
                                         struct push_deliveries **out);
/* Abandons the requests in flight. */
void push_deliveries_destroy(struct push_deliveries *deliveries);
/* After the settings have changed: tokens are signed again, and no lane pauses. */
void push_deliveries_reconfigure(struct push_deliveries *deliveries);

/* Writes what one subscription should get. An empty range adds nothing. */
typedef int (*push_wish_fn)(void *context, const struct push_route *route, struct push_wish *out);
/* Adds a wish for each of the reader's subscriptions. Beyond its owner's share it is dropped, and
 * that is reported. Errors: those of the store. */
[[nodiscard]] int push_deliveries_add(struct push_deliveries *deliveries,
                                      const struct reader_key *reader, push_wish_fn find_wish,
                                      void *context);
[[nodiscard]] int push_deliveries_add_test(struct push_deliveries *deliveries,
                                           const struct push_id *id);
/* True if the owner's share may not suffice for another person's subscriptions. */
bool push_deliveries_are_full(const struct push_deliveries *deliveries, uint32_t owner);
/* Counts and logs notifications that were lost before they had a delivery. Ignores 0 and
 * ERR_NOT_FOUND. */
void push_deliveries_note_error(struct push_deliveries *deliveries, int rc);

/* Starts some of what is due. Returns the monotonic time at which more is; UINT64_MAX: none. */
uint64_t push_deliveries_serve(struct push_deliveries *deliveries, uint64_t now_ns);
/* Takes responses. Waits for one, or for the bell, at most `timeout_ns`. */
void push_deliveries_wait(struct push_deliveries *deliveries, uint64_t timeout_ns);

/* Does push_backlog_make() for the wishes that are not sent yet. Also updates the gauge. */
uint64_t push_deliveries_position(struct push_deliveries *deliveries, uint64_t position_ms,
                                  struct buf *backlog);
/* Returns subscriptions that have ended, as struct push_id, until the next call of any function. */
struct bytes push_deliveries_report(struct push_deliveries *deliveries);
/* The last report may not be in the log: the next one repeats it. */
void push_deliveries_repeat_report(struct push_deliveries *deliveries);

#endif
