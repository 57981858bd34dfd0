/* The service `scheduled`: messages that are sent later, and reminders. */
#ifndef RAFTOGRAM_SERVICES_SCHEDULED_H
#define RAFTOGRAM_SERVICES_SCHEDULED_H

struct scheduled;
struct scheduled_claims;

extern const struct service scheduled_service;

/* The find_claims of a struct job_settings, whose context is the dispatch. */
int scheduled_find_claims(void *context, const struct scheduled *scheduled,
                          struct scheduled_claims *out);

#endif
