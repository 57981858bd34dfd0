/* Collects who has made a request at this node, and with which token, and reports those whose day
 * is not stored yet (chat/activity/activity.h). What a node has not reported when it stops is lost.
 */
#ifndef RAFTOGRAM_DISPATCH_ACTIVE_PEOPLE_H
#define RAFTOGRAM_DISPATCH_ACTIVE_PEOPLE_H

#include "auth/auth.h"

#define ACTIVE_PEOPLE_MAX 16384      /* who wait; others are noted at a later request */
#define ACTIVE_PEOPLE_DELAY_MS 60000 /* so that many share a command */

struct active_people;
struct dispatch;

/* Errors: ERR_NOMEM. */
[[nodiscard]] int active_people_create(struct dispatch *dispatch, struct active_people **out);
/* The node's requests must have ended. Accepts NULL. */
void active_people_destroy(struct active_people *people);

/* For each request. It takes a lock only at a credential's first one of the day. Any thread. */
void active_people_note(struct active_people *people, struct principal *principal);
/* Proposes a report if one is due, and does not wait for it. May read the store. One thread. */
void active_people_report(struct active_people *people);

#endif
