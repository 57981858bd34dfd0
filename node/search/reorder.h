/* Restores the order of time after an import, which brings one conversation after another.
 *
 * All messages are indexed again into hidden shards, while searches read the old ones and new
 * messages are indexed as usual. One commit then exchanges the two sets, and the old one is
 * removed. A restart discards an unfinished copy.
 *
 * It takes a share of the whole index to be late (writer.h), and neither a send nor an edit is. */
#ifndef RAFTOGRAM_SEARCH_REORDER_H
#define RAFTOGRAM_SEARCH_REORDER_H

#include "search/channels.h"
#include "search/writer.h"

/* Set the first two, and zero the rest. */
struct reorder {
    uint64_t late_min; /* fewer late documents are never worth it */
    uint64_t quiet_ns; /* it begins once none has been added for so long */
    enum { REORDER_CLEANING, REORDER_IDLE, REORDER_DUE, REORDER_COPYING } state;
    struct channels *replay; /* while it is copying */
    uint64_t late_count;     /* at the last step */
    uint64_t begin_ns;       /* of the copy: when it began, or when it may */
};

/* Does a bounded part of the work, if any is due. `has_space`: a second index would fit.
 * Errors: as batch_index(). */
[[nodiscard]] int reorder_step(struct reorder *reorder, struct channels *channels,
                               struct writer *writer, bool has_space, bool *has_more,
                               int *read_error);
/* Ends an unfinished copy, and removes a part of it. It is made again after a rest. */
[[nodiscard]] int reorder_give_up(struct reorder *reorder, struct writer *writer);
void reorder_finish(struct reorder *reorder);

#endif
