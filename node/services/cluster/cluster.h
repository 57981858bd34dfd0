/* The service `cluster`: status, members, compaction, backups and the comparison of contents. */
#ifndef RAFTOGRAM_SERVICES_CLUSTER_H
#define RAFTOGRAM_SERVICES_CLUSTER_H

#include "dispatch/dispatch.h"

extern const struct service cluster_service;

/* Takes a note if it is about the comparison of contents. Returns false for any other. Any thread;
 * does not block. */
bool dispatch_verify_take_note(struct dispatch *dispatch, int from, struct bytes note);
/* Reports the hash of this node's contents at an index where an entry of the log has asked for it.
 */
void dispatch_report_state(struct dispatch *dispatch, uint64_t index, uint64_t hash);
/* Reports that all rows of the store are intact, and has the contents of all nodes compared. */
void dispatch_note_scrub(struct dispatch *dispatch);
/* Asks for that comparison until it was made: there may be no leader, and notes may be lost. Called
 * every second or so. */
void dispatch_compare_if_due(struct dispatch *dispatch, uint64_t now_ns);

/* Tells the other nodes about this one's health. The main thread, a few times a second. */
void cluster_report_if_due(struct dispatch *dispatch, uint64_t now_ns);
/* Takes a note if it is such a report. Returns false for any other. Any thread. */
bool cluster_take_report(struct dispatch *dispatch, int from, struct bytes note);

/* Sets defaults.erase_within. Call it before the first request. */
void cluster_set_erase_within(struct dispatch *dispatch, uint64_t within_ms);
/* Returns that setting, or 0 until the upgrade is finalized. Any thread. */
uint64_t cluster_erase_within_ms(const struct dispatch *dispatch);
/* Goes on removing deleted data from this node's disk. The main thread, a few times a second. */
void cluster_erase_if_due(struct dispatch *dispatch, uint64_t now_ns);
/* Takes a note if it is about whose turn that is. Returns false for any other. Any thread. */
bool cluster_take_erasure_note(struct dispatch *dispatch, int from, struct bytes note);

#endif
