/* Spreads the slices of a verification over backups.verify_every. */
#ifndef RAFTOGRAM_SERVICES_BACKUPS_VERIFICATION_H
#define RAFTOGRAM_SERVICES_BACKUPS_VERIFICATION_H

#include <stdint.h>

/* It is stored, so a pass goes on after a restart, and on another node. */
struct verification {
    uint64_t slice;       /* the next one */
    int64_t planned_ms;   /* when the one before it was due; 0: none is planned yet */
    int64_t completed_ms; /* the end of the last pass; 0: there was none */
};

/* Returns how many slices to read now. `every_ms` may be 0. */
unsigned verification_count_due(const struct verification *verification, uint64_t every_ms,
                                int64_t now_ms);
void verification_advance(struct verification *verification, unsigned count, uint64_t every_ms,
                          int64_t now_ms);

#endif
