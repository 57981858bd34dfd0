/* Messages that may deserve a notification, as they pass from one step of Web Push to the next. */
#ifndef RAFTOGRAM_SERVICES_PUSH_WISH_H
#define RAFTOGRAM_SERVICES_PUSH_WISH_H

#include "chat/push/push_queries.h"

struct push_wish {
    const char *stored_id;
    uint64_t life; /* 0: a TestPush */
    struct push_range range;
    uint64_t since_ms;    /* all of it is later than this log time; 0: there is no wish */
    uint64_t until_ms;    /* none of it is later */
    uint64_t keyword_end; /* the newest entry with a keyword of the recipient; 0: none */
    uint32_t owner;       /* who is charged for it */
    bool is_ring;    /* it is about the call that `range.end` has announced: see push_rings.h */
    bool is_resumed; /* it may begin before the position that the log had */
    bool is_overdue; /* it is from the backlog of an earlier leader */
};

/* Widens `wish` to cover `more`, which is of the same channel. It keeps its `stored_id`. */
void push_wish_merge(struct push_wish *wish, const struct push_wish *more);
/* Leaves out the entries up to `sequence`. An answer that begins among them may still end in it. */
void push_wish_skip(struct push_wish *wish, uint64_t sequence);
/* Returns the position, moved back to before the wish. A resumed wish does not move it, since the
 * log's backlog covers that. */
uint64_t push_wish_hold_back(const struct push_wish *wish, uint64_t position_ms);

#endif
