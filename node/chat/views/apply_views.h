/* The parts of applying a COMMAND_VIEW. With the chat's lock held. */
#ifndef RAFTOGRAM_CHAT_APPLY_VIEWS_H
#define RAFTOGRAM_CHAT_APPLY_VIEWS_H

#include "chat/apply_record_access.h"
#include "chat/views/ledger.h"

/* The views of one pair, during one command. */
struct pair_views {
    struct record_access *records;
    struct view_pair pair;
    struct ledger ledger; /* without what has expired */
};

/* ---- apply_pair.c ---- */

void pair_views_load(struct record_access *records, struct view_pair pair, struct pair_views *out);
/* Writes the ledger, removes the records of the entries that it has lost, and wakes the readers. */
void pair_views_store(struct pair_views *views);
/* Finds the Home or an open modal. */
bool pair_views_find(struct pair_views *views, uint64_t id, struct view *out);
/* Writes one together with the index of its external id. NULL removes it. */
void pair_views_put(struct pair_views *views, uint64_t id, const struct view *view);
/* Closes a modal, or its whole stack. It need not be open. */
void pair_views_close(struct pair_views *views, uint64_t id, bool clears);
void views_sweep(struct record_access *records, struct bytes pairs);

/* ---- apply_set.c, apply_use.c: an operation of the app, and one of the person ---- */

enum command_outcome views_set(struct record_access *records, const struct view_change *change);
void views_use(struct record_access *records, const struct command *command,
               const struct view_change *change, struct command_result *out);

#endif
