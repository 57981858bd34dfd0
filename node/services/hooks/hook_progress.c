/* The rules for retrying and skipping. lastError is the loss, "; " and the failure. */
#include "services/hooks/hook_progress.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define LOSS_PREFIX "skipped "
#define SEPARATOR "; "

static_assert(HOOK_LOSS_BYTES_MAX + sizeof(SEPARATOR) + HOOK_FAILURE_BYTES_MAX <=
                  HOOK_ERROR_BYTES_MAX,
              "lastError holds both");

void hook_progress_init(struct hook_progress *progress, const struct hook_position *position)
{
    *progress = (struct hook_progress){.sequence = position->sequence};
    char error[HOOK_ERROR_BYTES_MAX + 1] = "";
    if (position->error.size > 0) {
        snprintf(error, sizeof(error), "%.*s", (int)position->error.size,
                 (const char *)position->error.data);
    }
    const char *failure = error;
    if (bytes_has_prefix(position->error, bytes_of_text(LOSS_PREFIX))) {
        size_t size = strcspn(error, ";");
        snprintf(progress->loss, sizeof(progress->loss), "%.*s", (int)size, error);
        failure += size + strspn(error + size, SEPARATOR);
    }
    snprintf(progress->failure, sizeof(progress->failure), "%.*s", HOOK_FAILURE_BYTES_MAX, failure);
}

void hook_progress_error(const struct hook_progress *progress, char out[HOOK_ERROR_BYTES_MAX + 1])
{
    bool has_both = progress->loss[0] != '\0' && progress->failure[0] != '\0';
    snprintf(out, HOOK_ERROR_BYTES_MAX + 1, "%s%s%s", progress->loss, has_both ? SEPARATOR : "",
             progress->failure);
}

bool hook_progress_report(struct hook_progress *progress, const uint8_t *id, struct buf *list)
{
    if (!progress->is_changed) {
        return false;
    }
    char error[HOOK_ERROR_BYTES_MAX + 1];
    hook_progress_error(progress, error);
    const struct hook_position position = {progress->sequence, bytes_of_text(error)};
    hook_reports_add(list, &(struct hook_report){id, progress->is_ended, position});
    progress->is_changed = false;
    return true;
}

void hook_progress_fail(struct hook_progress *progress, const char *reason)
{
    uint64_t doubled_ns = progress->retry_ns == 0 ? HOOK_RETRY_FIRST_NS : 2 * progress->retry_ns;
    progress->retry_ns = doubled_ns < HOOK_RETRY_MAX_NS ? doubled_ns : HOOK_RETRY_MAX_NS;
    progress->wait_ns = progress->retry_ns;
    progress->is_changed |= strncmp(progress->failure, reason, HOOK_FAILURE_BYTES_MAX) != 0;
    snprintf(progress->failure, sizeof(progress->failure), "%.*s", HOOK_FAILURE_BYTES_MAX, reason);
}

void hook_progress_pass(struct hook_progress *progress, uint64_t sequence)
{
    progress->sequence = sequence;
    progress->retry_ns = 0;
    progress->rejections = 0;
    progress->failure[0] = '\0';
    progress->is_changed = true;
}

void hook_progress_trim(struct hook_progress *progress, uint64_t sequence)
{
    snprintf(progress->loss, sizeof(progress->loss),
             LOSS_PREFIX "messages %" PRIu64 " to %" PRIu64 ", which were trimmed before delivery",
             progress->sequence + 1, sequence);
    /* The receiver is no better for it, so the backoff goes on. */
    progress->sequence = sequence;
    progress->rejections = 0;
    progress->is_changed = true;
}

enum hook_verdict hook_progress_respond(struct hook_progress *progress, int status,
                                        uint64_t retry_after_s, bool can_end)
{
    uint64_t next = progress->sequence + 1;
    if (status >= 200 && status <= 299) {
        hook_progress_pass(progress, next);
        return HOOK_DELIVERED;
    }
    if (status == 410 && can_end) {
        progress->is_ended = true;
        progress->is_changed = true;
        return HOOK_ENDED;
    }
    bool is_rejection = status == 400 || status == 410 || status == 413 || status == 422;
    if (is_rejection && ++progress->rejections == HOOK_REJECTIONS_MAX) {
        snprintf(progress->loss, sizeof(progress->loss),
                 LOSS_PREFIX "message %" PRIu64 ", which was rejected %d times (HTTP %d)", next,
                 HOOK_REJECTIONS_MAX, status);
        hook_progress_pass(progress, next);
        return HOOK_SKIPPED;
    }
    char reason[HOOK_FAILURE_BYTES_MAX + 1];
    snprintf(reason, sizeof(reason), "the receiver responded with HTTP %d%s", status,
             status / 100 == 3 ? ", and redirects are not followed" : "");
    hook_progress_fail(progress, reason);
    uint64_t asked_s =
        retry_after_s < HOOK_RETRY_AFTER_S_MAX ? retry_after_s : HOOK_RETRY_AFTER_S_MAX;
    if (asked_s * NS_PER_S > progress->wait_ns) {
        progress->wait_ns = asked_s * NS_PER_S;
    }
    return HOOK_RETRY;
}
