/* The window and the pauses of a node's uploads. */
#include "services/files/upload_pace.h"

#include <sys/param.h>

void upload_pace_yield(struct upload_pace *pace, uint64_t now_ns)
{
    pace->yield_until_ns = now_ns + UPLOAD_YIELD_NS;
}

void upload_pace_count_messages(struct upload_pace *pace, uint64_t count, uint64_t now_ns)
{
    if (count != pace->message_count && now_ns < pace->counted_until_ns) {
        upload_pace_yield(pace, now_ns);
    }
    pace->message_count = count;
    pace->counted_until_ns = now_ns + UPLOAD_YIELD_NS;
}

uint64_t upload_pace_next_ns(const struct upload_pace *pace, uint64_t now_ns)
{
    if (pace->in_flight >= UPLOAD_WINDOW_CHUNKS) {
        return UINT64_MAX;
    }
    if (now_ns >= pace->yield_until_ns) {
        return now_ns;
    }
    const uint64_t latest_ns = pace->started_ns + UPLOAD_PAUSE_NS_MAX;
    return pace->in_flight > pace->extra_chunks ? latest_ns : MIN(pace->resume_ns, latest_ns);
}

void upload_pace_start(struct upload_pace *pace, uint64_t now_ns)
{
    pace->in_flight++;
    pace->started_ns = now_ns;
    pace->was_full |= pace->in_flight > pace->extra_chunks;
}

static void resize(struct upload_pace *pace, size_t extra_chunks)
{
    pace->extra_chunks = extra_chunks;
    pace->fast_count = 0;
    pace->was_full = false;
}

static void reduce(struct upload_pace *pace, size_t extra_chunks, uint64_t now_ns)
{
    resize(pace, extra_chunks);
    pace->reduced_ns = now_ns;
}

void upload_pace_measure(struct upload_pace *pace, uint64_t begin_ns, uint64_t now_ns)
{
    const uint64_t took_ns = now_ns - begin_ns;
    /* With a full window, even the fastest commit is slow. */
    if (now_ns >= pace->fastest_until_ns || now_ns >= pace->yield_until_ns) {
        pace->fastest_until_ns = now_ns + UPLOAD_FASTEST_AGE_NS;
        pace->fastest_ns = took_ns;
        reduce(pace, 0, now_ns);
    }
    pace->fastest_ns = MIN(pace->fastest_ns, took_ns);
    const uint64_t target_ns = 2 * pace->fastest_ns + UPLOAD_SLACK_NS;
    const bool is_slow = took_ns > target_ns;
    if (is_slow) {
        pace->resume_ns = MAX(pace->resume_ns, now_ns + took_ns - target_ns);
    }
    if (begin_ns < pace->reduced_ns) {
        return;
    }
    if (is_slow) {
        reduce(pace, pace->extra_chunks / 2, now_ns);
    } else if (pace->was_full && ++pace->fast_count > pace->extra_chunks) {
        resize(pace, MIN(pace->extra_chunks + 1, UPLOAD_WINDOW_CHUNKS - 1));
    }
}

void upload_pace_end(struct upload_pace *pace)
{
    pace->in_flight--;
}
