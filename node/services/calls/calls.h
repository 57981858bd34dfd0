/* The service `calls`: who takes part in each conversation's call, and their signals. */
#ifndef RAFTOGRAM_SERVICES_CALLS_H
#define RAFTOGRAM_SERVICES_CALLS_H

#include "dispatch/dispatch.h"

extern const struct service calls_service;

struct call_review;

/* True if calls.enabled is on, and the upgrade is finalized. Any thread. */
bool calls_are_available(const struct dispatch *dispatch);

/* ---- for the daemon ---- */

/* These three do not block. Sends the relay's settings on a stream that has just come up. */
void calls_greet(struct dispatch *dispatch, int member);
/* Returns false for a note that is about something else. */
bool calls_take_note(struct dispatch *dispatch, int from, struct bytes note);
/* Called a few times a second, by one thread. */
void calls_tidy_if_due(struct dispatch *dispatch, uint64_t now_ns);
/* For job_settings, with dispatch as context. */
[[nodiscard]] int calls_review_participant(void *context, const struct call_review *review,
                                           bool *may_stay);

/* ---- for the relay. Any thread ---- */

#define CALLS_USERNAME_BYTES_MAX 128
#define CALLS_PASSWORD_BYTES_MAX 64
#define CALLS_ID_BYTES 16
#define CALLS_PASSWORDS_MAX 4

/* What a relay's credential stands for. */
struct calls_grant {
    uint8_t call[CALLS_ID_BYTES]; /* packets pass only between grants with the same one */
    uint8_t participant[CALLS_ID_BYTES];
    /* Any of them is valid, since the node that issued the credential may have had another key. */
    char passwords[CALLS_PASSWORDS_MAX][CALLS_PASSWORD_BYTES_MAX + 1];
    size_t password_count;
};

/* Looks a username up, which reads one record of this node's state. False: it is malformed, its
 * place in the call has ended, or this node has not applied the join yet. */
[[nodiscard]] bool calls_find_grant(struct dispatch *dispatch, struct bytes username,
                                    struct calls_grant *out);

/* Tells the other nodes, for TestCalls, that the relay has no UDP port. The text is copied. */
void calls_report_udp_error(struct dispatch *dispatch, const char *text);

#endif
