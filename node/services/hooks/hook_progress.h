/* How far an outgoing hook has come, what went wrong, and when to try again. Pure: no clock and no
 * I/O. */
#ifndef RAFTOGRAM_SERVICES_HOOK_PROGRESS_H
#define RAFTOGRAM_SERVICES_HOOK_PROGRESS_H

#include "base/clock.h"
#include "chat/hooks/hook.h"

#define HOOK_RETRY_FIRST_NS NS_PER_S
#define HOOK_RETRY_MAX_NS (300 * NS_PER_S)
#define HOOK_RETRY_AFTER_S_MAX 3600
#define HOOK_REJECTIONS_MAX 5 /* responses of 400, 413 or 422, after which a message is skipped */
#define HOOK_LOSS_BYTES_MAX 110
#define HOOK_FAILURE_BYTES_MAX 140

struct hook_progress {
    uint64_t sequence;   /* messages up to it need no delivery any more */
    uint64_t retry_ns;   /* the backoff after the last attempt; 0: it did not fail */
    uint64_t wait_ns;    /* that, or longer if the receiver has asked for it */
    unsigned rejections; /* of the next message */
    bool is_ended;
    bool is_changed;                          /* since the last report */
    char loss[HOOK_LOSS_BYTES_MAX + 1];       /* the last messages that were skipped; stays */
    char failure[HOOK_FAILURE_BYTES_MAX + 1]; /* of the last attempt */
};

enum hook_verdict { HOOK_DELIVERED, HOOK_RETRY, HOOK_SKIPPED, HOOK_ENDED };

/* Continues from what the log has. */
void hook_progress_init(struct hook_progress *progress, const struct hook_position *position);
/* Writes the hook's lastError. */
void hook_progress_error(const struct hook_progress *progress, char out[HOOK_ERROR_BYTES_MAX + 1]);
/* Appends a report (chat/hooks/hook.h) if it has changed since the last one, and returns that. */
bool hook_progress_report(struct hook_progress *progress, const uint8_t *id, struct buf *list);

/* Takes the HTTP status of an attempt at the next message, and its Retry-After or 0. Unless
 * `can_end`, a 410 is a rejection like 400. */
enum hook_verdict hook_progress_respond(struct hook_progress *progress, int status,
                                        uint64_t retry_after_s, bool can_end);
/* Takes an attempt without a response, which is always retried. */
void hook_progress_fail(struct hook_progress *progress, const char *reason);
/* Passes over the messages up to `sequence`, which the hook is not meant to get. */
void hook_progress_pass(struct hook_progress *progress, uint64_t sequence);
/* The same for messages that were trimmed before their delivery. */
void hook_progress_trim(struct hook_progress *progress, uint64_t sequence);

#endif
