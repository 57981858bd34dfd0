/* When the next slice is due. */
#include "services/backups/verification.h"

#include "backups/backups.h"

#define SPARE_SLICES 4    /* of time, so that a late slice is still within the interval */
#define STEP_MS_MIN 250   /* shorter slices are read together, */
#define STEP_MS_MAX 10000 /* and late ones too, so that backups get their turn in between */

static int64_t slice_ms_of(uint64_t every_ms)
{
    return (int64_t)(every_ms / (BACKUPS_SLICES + SPARE_SLICES)) + 1;
}

/* After a pause, one pass makes up for all that were missed. A time in the future comes from a
 * wrong clock, which must not put the verification off. */
static int64_t delay_ms_of(const struct verification *verification, int64_t slice_ms,
                           int64_t now_ms)
{
    const int64_t delay_ms = now_ms - verification->planned_ms;
    if (delay_ms < -slice_ms) {
        return slice_ms > STEP_MS_MIN ? slice_ms : STEP_MS_MIN;
    }
    return delay_ms < BACKUPS_SLICES * slice_ms ? delay_ms : BACKUPS_SLICES * slice_ms;
}

unsigned verification_count_due(const struct verification *verification, uint64_t every_ms,
                                int64_t now_ms)
{
    const int64_t slice_ms = slice_ms_of(every_ms);
    const int64_t delay_ms = delay_ms_of(verification, slice_ms, now_ms);
    if (every_ms == 0 || verification->planned_ms == 0 || delay_ms < slice_ms ||
        delay_ms < STEP_MS_MIN) {
        return 0;
    }
    const int64_t count = (delay_ms < STEP_MS_MAX ? delay_ms : STEP_MS_MAX) / slice_ms;
    const int64_t left = BACKUPS_SLICES - (int64_t)verification->slice;
    return (unsigned)(count == 0 ? 1 : count < left ? count : left);
}

void verification_advance(struct verification *verification, unsigned count, uint64_t every_ms,
                          int64_t now_ms)
{
    const int64_t slice_ms = slice_ms_of(every_ms);
    verification->planned_ms =
        now_ms - delay_ms_of(verification, slice_ms, now_ms) + count * slice_ms;
    verification->slice = (verification->slice + count) % BACKUPS_SLICES;
    if (verification->slice == 0) {
        verification->completed_ms = now_ms;
    }
}
