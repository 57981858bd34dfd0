/* Which conversation's messages are imported next: a heap, with the earliest entry first. */
#ifndef RAFTOGRAM_CTL_IMPORT_AGENDA_H
#define RAFTOGRAM_CTL_IMPORT_AGENDA_H

#include <stddef.h>
#include <stdint.h>

struct agenda_entry {
    uint64_t unix_ms;
    size_t index; /* of the conversation; it decides between equal times */
};

struct agenda {
    struct agenda_entry *entries; /* the caller's, with room for all conversations */
    size_t count;
};

void agenda_add(struct agenda *agenda, struct agenda_entry entry);
/* Removes the earliest entry, which must exist, and returns its index. */
size_t agenda_take(struct agenda *agenda);

#endif
