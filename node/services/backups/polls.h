/* When to read the notes again. A store charges for each request, so a bucket is polled seldom. */
#ifndef RAFTOGRAM_SERVICES_BACKUPS_POLLS_H
#define RAFTOGRAM_SERVICES_BACKUPS_POLLS_H

#include <stdint.h>

struct polls {
    uint64_t busy_ns;   /* between two polls while a change is to be expected, */
    uint64_t idle_ns;   /* otherwise, */
    uint64_t extra_ns;  /* and on average between those that Status adds */
    uint64_t last_ns;   /* 0: there was none */
    uint64_t repaid_ns; /* when the added ones so far are within that average */
};

struct polls polls_of(uint64_t every_ns, bool is_bucket);
bool polls_allow_extra(const struct polls *polls, uint64_t now_ns);
/* `is_wanted`: Status was called since the last poll. */
bool polls_is_due(const struct polls *polls, bool is_idle, bool is_wanted, uint64_t now_ns);
void polls_count(struct polls *polls, bool is_wanted, uint64_t now_ns);

#endif
