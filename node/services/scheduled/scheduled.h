/* The service `scheduled`: messages that are sent later, and reminders. */
#ifndef RAFTOGRAM_SERVICES_SCHEDULED_H
#define RAFTOGRAM_SERVICES_SCHEDULED_H

#include <stdint.h>

struct dispatch;
struct principal;
struct scheduled;
struct scheduled_claims;

extern const struct service scheduled_service;

/* The find_claims of a struct job_settings, whose context is the dispatch. */
[[nodiscard]] int scheduled_find_claims(void *context, const struct scheduled *scheduled,
                                        struct scheduled_claims *out);

/* The permission on the cluster that this caller needs for a reminder, or 0. A reminder opens a
 * channel in which its member can write, so one who may send nowhere needs that of OpenDirect. */
uint32_t scheduled_reminder_right(struct dispatch *dispatch, const struct principal *caller);

#endif
