/* Decides when the index is copied, and does that a batch at a time. */
#include "search/reorder.h"

#include "base/clock.h"
#include "base/errors.h"
#include "search/batch.h"

#include <sys/param.h>

#define LATE_SHARE 16 /* a copy is due when one document in so many is late */
#define REST_FACTOR 8 /* the next copy waits so many times as long as the last one took */

static uint64_t now(void)
{
    return clock_monotonic_ns(clock_system());
}

/* Puts off the next copy in proportion to this one's time, unless copies are wanted at once. */
static void rest(struct reorder *reorder)
{
    const uint64_t factor = reorder->quiet_ns > 0 ? REST_FACTOR : 0;
    reorder->begin_ns = now() + factor * (now() - reorder->begin_ns);
}

static int begin_if_due(struct reorder *reorder, struct channels *channels, struct writer *writer,
                        bool has_space)
{
    const uint64_t late_count = writer_late_count(writer);
    if (late_count > reorder->late_count) {
        reorder->begin_ns = MAX(reorder->begin_ns, now() + reorder->quiet_ns);
    }
    reorder->late_count = late_count;
    const bool is_due =
        late_count >= MAX(reorder->late_min, writer_document_count(writer) / LATE_SHARE);
    reorder->state = is_due ? REORDER_DUE : REORDER_IDLE;
    if (!is_due || !has_space || now() < reorder->begin_ns ||
        channels_create_replay(channels, &reorder->replay) != 0) {
        return 0;
    }
    reorder->state = REORDER_COPYING;
    reorder->begin_ns = now();
    return writer_begin_copy(writer);
}

static int copy_some(struct reorder *reorder, struct channels *channels, struct writer *writer,
                     bool *has_more, int *read_error)
{
    uint64_t count = 0;
    channels_update_replay(channels, reorder->replay);
    int rc = writer_switch(writer);
    rc = rc == 0 ? batch_index(reorder->replay, writer, &count, has_more, read_error) : rc;
    if (rc != 0 || atomic_load(&reorder->replay->lag) > 0) {
        return rc == 0 ? writer_switch(writer) : rc;
    }
    reorder_finish(reorder);
    reorder->state = REORDER_CLEANING;
    reorder->late_count = 0;
    rest(reorder);
    *has_more = true;
    return writer_end_copy(writer);
}

int reorder_step(struct reorder *reorder, struct channels *channels, struct writer *writer,
                 bool has_space, bool *has_more, int *read_error)
{
    if (reorder->state == REORDER_COPYING) {
        return copy_some(reorder, channels, writer, has_more, read_error);
    }
    int rc = reorder->state == REORDER_CLEANING ? writer_remove_hidden(writer) : ERR_NOT_FOUND;
    if (rc == ERR_NOT_FOUND) {
        rc = begin_if_due(reorder, channels, writer, has_space);
    }
    *has_more = reorder->state == REORDER_CLEANING || reorder->state == REORDER_COPYING;
    return rc;
}

int reorder_give_up(struct reorder *reorder, struct writer *writer)
{
    if (reorder->state == REORDER_COPYING) {
        reorder_finish(reorder);
        reorder->state = REORDER_CLEANING;
        rest(reorder);
    }
    const int rc = reorder->state == REORDER_CLEANING ? writer_remove_hidden(writer) : 0;
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

void reorder_finish(struct reorder *reorder)
{
    channels_destroy_replay(reorder->replay);
    reorder->replay = NULL;
}
