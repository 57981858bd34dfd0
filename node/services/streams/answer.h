/* What the pieces of a stream add up to. Pure, and without dispatch, since a job uses it. */
#ifndef RAFTOGRAM_SERVICES_STREAMS_ANSWER_H
#define RAFTOGRAM_SERVICES_STREAMS_ANSWER_H

#include "chat/streams/stream.h"
#include "json/json.h"

#define ANSWER_TASKS_MAX 100 /* further ones are left out */

/* Zeroed at first. A failure to allocate marks `text` as failed. */
struct stream_answer {
    struct buf text;
    unsigned flags; /* enum piece_flag, of any piece */
    json_t *title;  /* of the plan; these three may be NULL */
    json_t *tasks;  /* Slack's task_card blocks, by id */
    json_t *blocks;
};

void stream_answer_add_piece(struct stream_answer *answer, const struct stream_piece *piece);
void stream_answer_add_log(struct stream_answer *answer, struct bytes log);
/* Returns a new `plan` block; NULL if there is neither a task nor a title. */
[[nodiscard]] json_t *stream_answer_make_plan(struct stream_answer *answer);
void stream_answer_finish(struct stream_answer *answer);

#endif
