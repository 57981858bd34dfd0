/* Keeps a feed for each global hook, and divides the requests and the report among them. */
#include "services/hooks/global_deliveries.h"

#include "base/errors.h"
#include "chat/channels/channel_news.h"
#include "chat/hooks/hook_queries.h"

static void remove_feeds(struct global_deliveries *globals, struct bytes kept_ids)
{
    size_t count = 0;
    for (size_t i = 0; i < globals->count; i++) {
        if (hook_list_has(kept_ids, global_feed_id(globals->feeds[i]))) {
            globals->feeds[count++] = globals->feeds[i];
        } else {
            global_feed_destroy(globals->feeds[i]);
        }
    }
    globals->count = count;
}

static bool has_feed(const struct global_deliveries *globals, const uint8_t *id)
{
    for (size_t i = 0; i < globals->count; i++) {
        if (hook_list_has((struct bytes){id, HOOK_ID_BYTES}, global_feed_id(globals->feeds[i]))) {
            return true;
        }
    }
    return false;
}

/* Traffic that is left over would keep the chat from announcing more, so it is taken too. */
static void record_traffic(struct global_deliveries *globals)
{
    chat_record_traffic(globals->outlet->chat, globals->count > 0);
    global_deliveries_take_traffic(globals);
}

void global_deliveries_finish(struct global_deliveries *globals)
{
    remove_feeds(globals, (struct bytes){});
    record_traffic(globals);
}

bool global_deliveries_reconcile(struct global_deliveries *globals)
{
    SCOPED(buf) ids = {};
    if (chat_list_global_hooks(globals->outlet->chat, &ids) != 0) {
        return false;
    }
    remove_feeds(globals, buf_bytes(&ids));
    bool is_complete = true;
    for (size_t at = 0; at < ids.size && globals->count < GLOBAL_HOOKS_MAX; at += HOOK_ID_BYTES) {
        const uint8_t *id = (const uint8_t *)ids.data + at;
        if (!has_feed(globals, id)) {
            const int rc = global_feed_create(globals->outlet, id, &globals->feeds[globals->count]);
            globals->count += rc == 0;
            is_complete &= rc == 0 || rc == ERR_NOT_FOUND; /* a restore has voided it */
        }
    }
    record_traffic(globals);
    return is_complete;
}

void global_deliveries_take_traffic(struct global_deliveries *globals)
{
    SCOPED(buf) traffic = {};
    const bool is_whole = chat_take_traffic(globals->outlet->chat, &traffic);
    for (size_t i = 0; i < globals->count; i++) {
        global_feed_take_traffic(globals->feeds[i], buf_bytes(&traffic), is_whole);
    }
}

uint64_t global_deliveries_serve(struct global_deliveries *globals, uint64_t now_ns)
{
    size_t free_count = globals->requests_max;
    for (size_t i = 0; i < globals->count; i++) {
        free_count -= global_feed_request_count(globals->feeds[i]);
    }
    uint64_t first_ns = UINT64_MAX;
    for (size_t i = 0; i < globals->count; i++) {
        struct global_feed *feed = globals->feeds[i];
        /* Right after a hook is added, the others may still have more than their share. */
        const size_t available = free_count + global_feed_request_count(feed);
        const size_t share = (globals->requests_max + globals->count - 1) / globals->count;
        const uint64_t due_ns =
            global_feed_serve(feed, share < available ? share : available, now_ns);
        free_count = available - global_feed_request_count(feed);
        first_ns = due_ns < first_ns ? due_ns : first_ns;
    }
    return first_ns;
}

void global_deliveries_retry_now(struct global_deliveries *globals)
{
    for (size_t i = 0; i < globals->count; i++) {
        global_feed_retry_now(globals->feeds[i]);
    }
}

bool global_deliveries_have_news(const struct global_deliveries *globals)
{
    for (size_t i = 0; i < globals->count; i++) {
        if (global_feed_has_news(globals->feeds[i])) {
            return true;
        }
    }
    return false;
}

void global_deliveries_report(struct global_deliveries *globals, struct buf *reports,
                              struct buf *positions, struct hook_gauges *gauges)
{
    size_t left = GLOBAL_POSITIONS_MAX;
    for (size_t i = 0; i < globals->count; i++) {
        left -=
            global_feed_report_positions(globals->feeds[i], left / (globals->count - i), positions);
        global_feed_report(globals->feeds[i], reports, gauges);
    }
}

void global_deliveries_repeat_report(struct global_deliveries *globals)
{
    for (size_t i = 0; i < globals->count; i++) {
        global_feed_repeat_report(globals->feeds[i]);
    }
}
