/* Decides when the next chunk of any of a node's uploads may enter the log.
 *
 * A message shares its commit, the disk and the CPU with the chunks beside it, so it takes about as
 * long as they do. Beside messages, the window therefore grows only while chunks commit almost as
 * fast as a single one does, as in LEDBAT (RFC 6817). A slow commit halves it, and is followed by a
 * pause. All nodes see the same slow commits, so their uploads share one budget too.
 *
 * Zeroed memory is the initial state. The caller has the clock and the lock. */
#ifndef RAFTOGRAM_SERVICES_UPLOAD_PACE_H
#define RAFTOGRAM_SERVICES_UPLOAD_PACE_H

#include "base/clock.h"

#include <stddef.h>
#include <stdint.h>

/* Chunks of all uploads between this node and the log. */
#define UPLOAD_WINDOW_CHUNKS 14
/* Uploads yield for so long after a message or a failed command. */
#define UPLOAD_YIELD_NS (250 * NS_PER_MS)
/* A commit is slow if it takes longer than twice the fastest one, plus this. */
#define UPLOAD_SLACK_NS (3 * NS_PER_MS)
/* The fastest commit is measured again after this, because the leader or the load may change. */
#define UPLOAD_FASTEST_AGE_NS (5 * NS_PER_S)
/* One chunk may follow the last after this, so that one which is stuck does not stop the others. */
#define UPLOAD_PAUSE_NS_MAX (100 * NS_PER_MS)

struct upload_pace {
    size_t in_flight;
    size_t extra_chunks; /* the window beside messages, minus 1 */
    size_t fast_count;   /* these two: since it has changed */
    bool was_full;
    uint64_t reduced_ns; /* chunks that began earlier say nothing about the present window */
    uint64_t started_ns; /* of the last chunk */
    uint64_t resume_ns;
    uint64_t fastest_ns;
    uint64_t fastest_until_ns;
    uint64_t yield_until_ns;
    uint64_t message_count;
    uint64_t counted_until_ns; /* a later count may include old messages */
};

/* Takes the number of messages that the node has applied so far. */
void upload_pace_count_messages(struct upload_pace *pace, uint64_t count, uint64_t now_ns);
/* Reports that a command has failed and will be repeated. */
void upload_pace_yield(struct upload_pace *pace, uint64_t now_ns);
/* Returns when a chunk may start, unless one ends earlier. UINT64_MAX: only after one has ended. */
[[nodiscard]] uint64_t upload_pace_next_ns(const struct upload_pace *pace, uint64_t now_ns);
void upload_pace_start(struct upload_pace *pace, uint64_t now_ns);
/* Reports that the chunk which started at `begin_ns` is committed. */
void upload_pace_measure(struct upload_pace *pace, uint64_t begin_ns, uint64_t now_ns);
/* Frees a chunk's place in the window, whatever became of it. */
void upload_pace_end(struct upload_pace *pace);

#endif
