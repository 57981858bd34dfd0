/* The EDIT that ends an answer. Pure, and without dispatch, since a job uses it.
 *
 * A piece can end inside a mention or a block of code, and apply parses neither markup nor JSON.
 * So the EDIT is composed here, and proposed with the size of the log that it was made from. If
 * a piece came in between, apply refuses it with STREAM_CHANGED. */
#ifndef RAFTOGRAM_SERVICES_STREAMS_FINAL_EDIT_H
#define RAFTOGRAM_SERVICES_STREAMS_FINAL_EDIT_H

#include "services/streams/answer.h"

struct final_edit {
    /* In. */
    struct bytes layout; /* of the StopStream */
    size_t payload_bytes_max;
    bool may_mention_everyone;
    /* Out; zeroed at first. */
    struct buf payload;
    struct buf mentions;
    struct buf extras;
    const char *error; /* with ERR_INVALID */
};

/* Fills in the EDIT of `change`, with views of `edit`, which needs a finish in every case. If the
 * answer's own tasks or blocks make no valid layout, they are left out.
 * Errors: ERR_INVALID (only because of `layout`), ERR_NOMEM. */
[[nodiscard]] int final_edit_make(struct final_edit *edit, struct stream_answer *answer,
                                  struct stream_change *change);
void final_edit_finish(struct final_edit *edit);

#endif
