/* Relieves memory: asks again for pages, ends connections that hold memory without progress, and
 * returns freed memory to the system. */
#include "../stream/feed.h"
#include "base/budget.h"
#include "base/clock.h"
#include "ws.h"

#include <malloc.h>

#define LOOK_US (LWS_US_PER_SEC / 10)
#define CALM_LOOK_US LWS_US_PER_SEC /* while memory is plenty: each wake-up polls all sockets */
/* Time without progress of the client after which it may be disconnected. */
#define STALL_NS (10 * NS_PER_S)
#define STALLED_BYTES_MIN 16384 /* bytes held below which a connection is left alone */
#define LATE_BYTES_MIN 1024     /* the same for a message, while memory is not short */
#define TRIM_BYTES (32u << 20)  /* bytes freed since the last check that justify a trim */

/* Returns freed memory to the system; malloc would keep it. */
static void trim(struct http_frontend *frontend)
{
    uint64_t used = budget_used(frontend->options.memory);
    uint64_t peak = atomic_load(&frontend->memory_peak);
    if (peak < TRIM_BYTES || used > peak / 4) {
        return;
    }
    atomic_store(&frontend->memory_peak, used);
    (void)malloc_trim(0);
}

/* True if the client has not taken written bytes for STALL_NS. */
static bool is_stalled(const struct ws *ws, uint64_t now_ns)
{
    return ws->outbox_bytes + ws->unsent_bytes >= STALLED_BYTES_MIN &&
           now_ns > ws->last_sent_ns + STALL_NS;
}

/* True if a message is unfinished after STALL_NS. Unless memory is short, progress earns more time,
 * and the time does not count in which the connection is not read from. */
static bool is_late(const struct ws *ws, uint64_t now_ns)
{
    if (ws->message.size == 0) {
        return false;
    }
    if (memory_is_short_for(ws->frontend, MEMORY_MESSAGES)) {
        return now_ns > ws->message_since_ns + STALL_NS;
    }
    return ws->message.size >= LATE_BYTES_MIN && !ws->is_paused &&
           now_ns > ws->message_progress_ns + STALL_NS;
}

void ws_relieve_memory(struct http_frontend *frontend, bool is_wanted)
{
    uint64_t now_ns = clock_monotonic_ns(clock_system());
    bool is_short = budget_is_short(frontend->options.memory);
    if (is_short) {
        feed_end_stalled(frontend, now_ns);
        session_end_stalled(frontend, now_ns > STALL_NS ? now_ns - STALL_NS : 0);
    }
    if (!is_short && !is_wanted && frontend->arriving_bytes[MEMORY_MESSAGES] == 0) {
        return;
    }
    LIST_FOR_EACH (link, &frontend->sockets) {
        struct ws *ws = LIST_ENTRY(link, struct ws, link);
        if (ws->wsi == NULL || ws->is_killed) {
            continue;
        }
        if ((is_short || is_wanted) && is_stalled(ws, now_ns)) {
            ws->is_killed = true;
            ws_hang_up(ws);
        } else if (is_late(ws, now_ns)) {
            ws_close(ws, WS_CLOSE_OVERLOADED, "the message arrives too slowly", true);
            ws_drop_message(ws);
        }
    }
}

static void look(lws_sorted_usec_list_t *timer)
{
    struct http_frontend *frontend = CONTAINER_OF(timer, struct http_frontend, memory_timer);
    bool is_wanted = atomic_exchange(&frontend->is_memory_wanted, false);
    ws_relieve_memory(frontend, is_wanted);
    if (is_wanted) {
        LIST_FOR_EACH (link, &frontend->sockets) {
            ws_ask_for_page(LIST_ENTRY(link, struct ws, link));
        }
        feed_ask_all(frontend);
    }
    trim(frontend);
    bool is_calm = !is_wanted && atomic_load(&frontend->memory_peak) < TRIM_BYTES / 4;
    lws_sul_schedule(frontend->context, 0, timer, look, is_calm ? CALM_LOOK_US : LOOK_US);
}

void ws_watch_memory(struct http_frontend *frontend)
{
    if (frontend->options.memory != NULL) {
        lws_sul_schedule(frontend->context, 0, &frontend->memory_timer, look, LOOK_US);
    }
}
