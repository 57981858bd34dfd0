/* Writes the claims and the positions of all this node's bots into the log, one command at a time.
 * A claim goes at once. Positions go in rounds, one a second, with the cursors that have changed.
 */
#include "services/slack/relay_internal.h"

#define ROUND_NS NS_PER_S
#define PAUSE_NS (250 * NS_PER_MS)
#define APPLY_POLL_NS (2 * NS_PER_MS) /* while this node has not applied its own command */

void reports_init(struct reports *reports)
{
    list_init(&reports->claims);
    list_init(&reports->claimed);
    list_init(&reports->changed);
    list_init(&reports->due);
}

void reports_hurry(struct bot *bot)
{
    BOT_EACH_CURSOR (bot, cursor) {
        if (!list_is_empty(&cursor->report_link)) {
            list_remove(&cursor->report_link);
            list_push_back(&bot->relay->reports.due, &cursor->report_link);
        }
    }
}

bool reports_are_open(const struct bot *bot)
{
    BOT_EACH_CURSOR (bot, cursor) {
        if (!list_is_empty(&cursor->report_link) || cursor->report > bot->relay->reports.settled) {
            return true;
        }
    }
    return false;
}

/* ---- results ---- */

static void note_end(struct node_request *request)
{
    struct relay *relay = CONTAINER_OF(request, struct relay, reports.request);
    atomic_store(&relay->reports.state, REPORT_ENDED);
    mailbox_wake(&relay->bell);
}

static void repeat_positions(struct relay *relay)
{
    RELAY_EACH_BOT (relay, bot) {
        BOT_EACH_CURSOR (bot, cursor) {
            if (cursor->report == relay->reports.number) {
                cursor_note_change(cursor);
            }
        }
    }
}

static void settle(struct relay *relay, bool is_applied)
{
    struct reports *reports = &relay->reports;
    atomic_store(&reports->state, REPORT_NONE);
    reports->settled = reports->number;
    if (!is_applied) {
        reports->pause_ns = relay->now_ns + PAUSE_NS;
        repeat_positions(relay);
    }
    for (struct list *link; (link = list_pop_front(&reports->claimed)) != NULL;) {
        struct bot *bot = LIST_ENTRY(link, struct bot, claim_link);
        lease_follow(bot, true);
        /* A claim that has had no effect is not repeated at once. */
        reports->pause_ns =
            list_is_empty(&bot->claim_link) ? reports->pause_ns : relay->now_ns + PAUSE_NS;
    }
}

/* ---- commands ---- */

static void add_claim(struct bot *bot, struct buf *items)
{
    slack_items_add(items,
                    &(struct slack_item){.operation = SLACK_ACQUIRE,
                                         .bot_id = bytes_of_text(bot->id),
                                         .holder = bot->holder,
                                         .previous = bot->seen_holder,
                                         .node_id = bytes_of_text(bot->relay->node.node_id)});
    list_push_back(&bot->relay->reports.claimed, &bot->claim_link);
}

static void add_position(struct cursor *cursor, struct buf *items)
{
    SCOPED(buf) list = {};
    for (size_t i = 0; i < cursor->pending_count; i++) {
        slack_list_add(&list, i > 0 ? cursor->pending[i - 1].sequence : 0,
                       cursor->pending[i].sequence);
    }
    slack_items_add(items, &(struct slack_item){.operation = SLACK_ADVANCE,
                                                .bot_id = bytes_of_text(cursor->bot->id),
                                                .holder = cursor->bot->holder,
                                                .stored_id = bytes_of_text(cursor->stored_id),
                                                .life = cursor->life,
                                                .lane = cursor->lane,
                                                .sequence = cursor->after,
                                                .unacknowledged = buf_bytes(&list)});
    items->failed |= buf_failed(&list);
    cursor->report = cursor->bot->relay->reports.number;
}

static void submit(struct relay *relay)
{
    struct reports *reports = &relay->reports;
    SCOPED(buf) items = {};
    reports->number++;
    for (size_t count = 0; count < SLACK_CHANGE_ITEMS_MAX &&
                           items.size + SLACK_ITEM_BYTES_MAX <= SLACK_CHANGE_BYTES_MAX;
         count++) {
        if (!list_is_empty(&reports->claims)) {
            struct list *link = list_pop_front(&reports->claims);
            add_claim(LIST_ENTRY(link, struct bot, claim_link), &items);
        } else if (!list_is_empty(&reports->due)) {
            struct list *link = list_pop_front(&reports->due);
            add_position(LIST_ENTRY(link, struct cursor, report_link), &items);
        } else {
            break;
        }
    }
    buf_reset(&reports->command);
    command_encode(&(struct command){.kind = COMMAND_SLACK, .value = buf_bytes(&items)},
                   &reports->command);
    reports->request = (struct node_request){.kind = NODE_REQUEST_COMMAND,
                                             .deadline_ns = UINT64_MAX,
                                             .may_forward = true,
                                             .command = reports->command.data,
                                             .command_size = (uint32_t)reports->command.size,
                                             .done = note_end};
    atomic_store(&reports->state, REPORT_SUBMITTED);
    if (buf_failed(&items) || buf_failed(&reports->command) ||
        node_submit(relay->dispatch->node, &reports->request) != 0) {
        settle(relay, false);
    }
}

uint64_t reports_serve(struct relay *relay)
{
    struct reports *reports = &relay->reports;
    const enum report_state state = atomic_load(&reports->state);
    if (state == REPORT_SUBMITTED) {
        return UINT64_MAX;
    }
    if (state == REPORT_ENDED) {
        const struct node_request *request = &reports->request;
        const bool is_applied =
            request->outcome == NODE_OK && request->result.outcome == COMMAND_OK;
        if (is_applied && chat_applied(relay->dispatch->chat) < request->result.sequence) {
            return relay->now_ns + APPLY_POLL_NS;
        }
        settle(relay, is_applied);
    }
    if (list_is_empty(&reports->due) && !list_is_empty(&reports->changed) &&
        relay->now_ns >= reports->round_ns) {
        list_splice_back(&reports->due, &reports->changed);
        reports->round_ns = relay->now_ns + ROUND_NS;
    }
    if (list_is_empty(&reports->claims) && list_is_empty(&reports->due)) {
        return list_is_empty(&reports->changed) ? UINT64_MAX : reports->round_ns;
    }
    if (relay->now_ns >= reports->pause_ns) {
        submit(relay);
    }
    return atomic_load(&reports->state) == REPORT_NONE ? reports->pause_ns : UINT64_MAX;
}
