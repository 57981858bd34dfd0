/* Reads a bot's channels forward, and repeats what is not acknowledged. An event is never kept: it
 * is read again for each attempt, as the bot may see it then. */
#include "base/array.h"
#include "base/errors.h"
#include "base/memory.h"
#include "chat/make_private/move_queries.h"
#include "chat/messages/history.h"
#include "chat/messages/records.h"
#include "chat/records/record_type.h"
#include "chat/slack/members.h"
#include "dispatch/access/moved.h"
#include "services/slack/relay_internal.h"

#include <sys/param.h>

#define DOUBLINGS_MAX 6        /* of RELAY_RETRY_NS, for an event */
#define RETURN_DOUBLINGS_MAX 5 /* of a second, for an interaction that could not be sent */
#define MEMBER_CHANGES_AT_ONCE 64
/* Changes of members that are no events have the position stored only once in so many. So that
 * lane's cursor is kept. */
#define MEMBER_CHANGES_UNSTORED 1024
/* Of the entries that are too old, so many are read to count their events. */
#define COUNTED_MAX 100000

/* ---- life ---- */

static void write_key(uint8_t key[sizeof(uint64_t) + 1], uint64_t life, uint64_t lane)
{
    store_u64_be(key, life);
    key[sizeof(uint64_t)] = (uint8_t)lane;
}

static struct cursor *find(const struct bot *bot, uint64_t life, uint64_t lane)
{
    uint8_t key[sizeof(uint64_t) + 1];
    write_key(key, life, lane);
    return cursor_of(ordered_find(&bot->cursors, (struct bytes){key, sizeof(key)}));
}

static bool is_full(const struct cursor *cursor)
{
    return cursor->pending_count >= (cursor->bot->pending_count < RELAY_PENDING_MAX
                                         ? SLACK_UNACKNOWLEDGED_MAX
                                         : RELAY_WINDOW_MAX);
}

/* A program may never acknowledge what it ignores. So a repeated event leaves the window, and after
 * a timeout only the list limits a lane. Interactions have no window. */
static bool has_capacity(const struct cursor *cursor)
{
    return !is_full(cursor) &&
           (cursor->fresh_count < RELAY_WINDOW_MAX || cursor->lane == SLACK_LANE_INTERACTIONS ||
            cursor->pending[0].timeouts > 0);
}

static void queue_if_ready(struct cursor *cursor)
{
    struct bot *bot = cursor->bot;
    const bool is_ready =
        (!cursor->is_at_end && has_capacity(cursor)) || cursor->due_ns <= bot->relay->now_ns;
    if (is_ready && list_is_empty(&cursor->ready_link)) {
        list_push_back(&bot->ready[cursor->lane], &cursor->ready_link);
        bot_make_busy(bot);
    }
}

void cursor_note_change(struct cursor *cursor)
{
    if (list_is_empty(&cursor->report_link) && cursor->parked.count == 0) {
        list_push_back(&cursor->bot->relay->reports.changed, &cursor->report_link);
    }
}

static void destroy(struct cursor *cursor)
{
    ordered_remove(&cursor->bot->cursors, &cursor->node);
    cursor->bot->cursor_counts[cursor->lane]--;
    cursor->bot->pending_count -= cursor->pending_count;
    list_remove(&cursor->ready_link);
    list_remove(&cursor->report_link);
    free(cursor->pending);
    free(cursor);
}

static int create(struct bot *bot, const struct channel_info *channel, enum slack_lane lane,
                  const struct slack_position *position, struct cursor **out)
{
    if (bot->cursor_counts[lane] == RELAY_CURSORS_MAX) {
        return ERR_FULL;
    }
    const size_t count = slack_list_count(position->unacknowledged);
    struct pending *pending = count > 0 ? calloc(count, sizeof(*pending)) : NULL;
    if (count > 0 && pending == NULL) {
        return ERR_NOMEM;
    }
    struct bytes list = position->unacknowledged;
    uint64_t sequence = 0;
    for (size_t i = 0; i < count && slack_list_next(&list, &sequence); i++) {
        pending[i] = (struct pending){.sequence = sequence, .attempts = 1};
    }
    struct cursor *cursor = NEW(struct cursor);
    *cursor = (struct cursor){.node.key = {cursor->key, sizeof(cursor->key)},
                              .bot = bot,
                              .life = channel_info_life(channel),
                              .lane = lane,
                              .after = position->sequence,
                              .pending = pending,
                              .pending_count = count,
                              .pending_capacity = count,
                              .fresh_count = count,
                              .due_ns = count > 0 ? 0 : UINT64_MAX,
                              .is_at_end = true};
    write_key(cursor->key, cursor->life, lane);
    list_init(&cursor->ready_link);
    list_init(&cursor->report_link);
    ordered_insert(&bot->cursors, &cursor->node);
    bot->cursor_counts[lane]++;
    bot->pending_count += count;
    *out = cursor;
    return 0;
}

/* `*out` stays NULL if the stored position leaves nothing to do. */
static int load(struct bot *bot, const struct channel_info *channel, enum slack_lane lane,
                uint64_t needed, struct cursor **out)
{
    SCOPED(buf) memory = {};
    struct slack_position position;
    int rc =
        lane == SLACK_LANE_MEMBERS
            ? CHAT_READ(bot_chat(bot), &memory, &position, slack_member_position_record, &bot->key)
            : CHAT_READ(bot_chat(bot), &memory, &position, slack_position_record,
                        channel_info_life(channel), &bot->key, lane);
    if (rc == 0 && (position.sequence < needed || position.unacknowledged.size > 0)) {
        rc = create(bot, channel, lane, &position, out);
    }
    return rc;
}

int cursors_open(struct bot *bot, const struct channel_info *channel, enum slack_lane lane,
                 uint64_t needed, uint64_t skipped)
{
    struct cursor *cursor = find(bot, channel_info_life(channel), lane);
    const int rc = cursor == NULL ? load(bot, channel, lane, needed, &cursor) : 0;
    if (cursor == NULL) {
        return rc;
    }
    /* One that is behind has its own reasons to read what lies in between. */
    if (cursor->is_at_end && skipped > cursor->after) {
        cursor->after = skipped;
        cursor->has_begun = true;
    }
    memcpy(cursor->stored_id, channel->id, sizeof(cursor->stored_id));
    cursor->is_at_end = false;
    queue_if_ready(cursor);
    return 0;
}

void cursors_drop_all(struct bot *bot)
{
    for (struct cursor *cursor; (cursor = cursor_of(ordered_first(&bot->cursors))) != NULL;) {
        destroy(cursor);
    }
}

/* ---- full lists ---- */

static void count_expired(struct bot *bot, uint64_t count)
{
    bot->expired.count += count;
    bot->relay->counts.expired += count;
}

static void count_ignored(struct bot *bot, uint64_t count)
{
    bot->ignored.count += count;
    bot->relay->counts.ignored += count;
}

static void remove_oldest(struct cursor *cursor, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        cursor->fresh_count -= cursor->pending[i].attempts == 1;
    }
    cursor->pending_count -= count;
    cursor->bot->pending_count -= count;
    if (count > 0) {
        memmove(cursor->pending, cursor->pending + count,
                cursor->pending_count * sizeof(*cursor->pending));
        cursor_note_change(cursor);
    }
}

static void end_parking(struct cursor *cursor)
{
    cursor->parked.count = 0;
    cursor_note_change(cursor);
}

/* The stored position stays where it is, so it still covers this event. */
static void park(struct cursor *cursor, uint64_t sequence)
{
    struct parked *parked = &cursor->parked;
    if (parked->count++ == 0) {
        parked->after = sequence - 1;
        list_remove(&cursor->report_link);
    }
    parked->last = sequence;
    parked->last_ms = cursor->bot->relay->now_ms;
}

/* The bot had only stalled, or is gone. So all is read again, from the first parked event. */
static void rewind_parked(struct cursor *cursor)
{
    remove_oldest(cursor, cursor->pending_count);
    cursor->after = cursor->parked.after;
    cursor->has_begun = false;
    cursor->is_at_end = false;
    end_parking(cursor);
}

/* Otherwise anybody could hold up a channel, with events that the bot ignores. Only its
 * acknowledgement of a later event shows that it does, so the others are parked. */
static void make_space(struct cursor *cursor)
{
    struct bot *bot = cursor->bot;
    if (cursor->parked.count > 0 && bot->relay->now_ms > cursor->parked.last_ms + SLACK_EVENT_MS) {
        count_expired(bot, cursor->parked.count);
        end_parking(cursor);
    }
    if (!is_full(cursor)) {
        return;
    }
    size_t count = 0;
    for (; count < cursor->pending_count && cursor->pending[count].timeouts >= RELAY_TIMEOUTS_MAX;
         count++) {
        if (cursor->pending[count].sequence < cursor->acked) {
            count_ignored(bot, 1);
        } else {
            park(cursor, cursor->pending[count].sequence);
        }
    }
    remove_oldest(cursor, count);
}

/* An interaction is listed only in case its socket closes. So a full list gives up those that were
 * sent first, and holds up no later one. */
static void drop_interactions(struct cursor *cursor)
{
    const size_t excess = is_full(cursor) ? cursor->pending_count / 4 : 0;
    size_t count = 0;
    for (; count < cursor->pending_count; count++) {
        const struct pending *pending = &cursor->pending[count];
        const bool is_expired =
            pending->sent_ms + SLACK_INTERACTION_MS < cursor->bot->relay->now_ms;
        if (pending->sent_ms == 0 || (!is_expired && count >= excess)) {
            break;
        }
        (is_expired ? count_expired : count_ignored)(cursor->bot, 1);
    }
    remove_oldest(cursor, count);
}

/* Even the acknowledgement of a later event may only mean that a failing bot has recovered. So what
 * it passes over is sent again before it can be dropped. */
static void note_acked(struct cursor *cursor, size_t index)
{
    for (size_t i = index; i > 0 && cursor->pending[i - 1].sequence > cursor->acked; i--) {
        struct pending *passed = &cursor->pending[i - 1];
        if (passed->timeouts >= RELAY_TIMEOUTS_MAX) {
            passed->timeouts = RELAY_TIMEOUTS_MAX - 1;
            passed->due_ns = cursor->due_ns = 0;
        }
    }
    cursor->acked = MAX(cursor->acked, cursor->pending[index].sequence);
}

/* A cursor stays until this node has applied its position, from which its successor begins. */
void cursors_tick(struct bot *bot)
{
    struct cursor *next;
    for (struct cursor *cursor = cursor_of(ordered_first(&bot->cursors)); cursor != NULL;
         cursor = next) {
        next = cursor_of(ordered_next(&cursor->node));
        (cursor->lane == SLACK_LANE_INTERACTIONS ? drop_interactions : make_space)(cursor);
        if (cursor->lane != SLACK_LANE_MEMBERS && cursor->is_at_end && cursor->pending_count == 0 &&
            cursor->parked.count == 0 && list_is_empty(&cursor->report_link) &&
            cursor->report <= bot->relay->reports.settled) {
            destroy(cursor);
        } else {
            queue_if_ready(cursor);
        }
    }
}

/* ---- the window ---- */

static void remove_pending(struct cursor *cursor, size_t index)
{
    cursor->fresh_count -= cursor->pending[index].attempts == 1;
    cursor->pending_count--;
    cursor->bot->pending_count--;
    memmove(&cursor->pending[index], &cursor->pending[index + 1],
            (cursor->pending_count - index) * sizeof(*cursor->pending));
    cursor_note_change(cursor);
}

/* Nothing up to this sequence is an event any more. */
static void pass(struct cursor *cursor, uint64_t sequence)
{
    size_t count = 0;
    while (count < cursor->pending_count && cursor->pending[count].sequence <= sequence) {
        count++;
    }
    remove_oldest(cursor, count);
    cursor->parked.after = MAX(cursor->parked.after, sequence);
    if (cursor->parked.count > 0 && sequence >= cursor->parked.last) {
        end_parking(cursor);
    }
    if (sequence > cursor->after) {
        cursor->after = sequence;
        cursor_note_change(cursor);
    }
}

void cursors_acknowledge(struct slack_stream *stream, const struct slack_event_key *key)
{
    struct cursor *cursor =
        key->lane < SLACK_LANES ? find(stream->bot, key->life, key->lane) : NULL;
    if (cursor == NULL) {
        return;
    }
    for (size_t i = 0; i < cursor->pending_count; i++) {
        const struct pending *pending = &cursor->pending[i];
        if (pending->sequence != key->sequence) {
            continue;
        }
        if (pending->stream == stream && pending->serial > stream->acked_serial) {
            stream->acked_serial = pending->serial;
            stream->acked_ns = stream->relay->now_ns;
        }
        stream->relay->counts.acknowledged++;
        note_acked(cursor, i);
        remove_pending(cursor, i);
        break;
    }
    if (cursor->parked.count > 0 && key->sequence > cursor->parked.after) {
        rewind_parked(cursor);
    }
    queue_if_ready(cursor);
}

static void note_unsent(struct cursor *cursor, struct pending *pending)
{
    pending->stream = NULL;
    pending->due_ns =
        cursor->bot->relay->now_ns + (NS_PER_S << MIN(pending->attempts - 1, RETURN_DOUBLINGS_MAX));
    cursor->due_ns = MIN(cursor->due_ns, pending->due_ns);
}

void cursors_return(struct slack_stream *stream, const struct slack_event_key *key)
{
    struct cursor *cursor = find(stream->bot, key->life, key->lane);
    for (size_t i = 0; cursor != NULL && i < cursor->pending_count; i++) {
        if (cursor->pending[i].sequence == key->sequence && cursor->pending[i].stream == stream) {
            note_unsent(cursor, &cursor->pending[i]);
        }
    }
}

void cursors_take_back(struct slack_stream *stream)
{
    BOT_EACH_CURSOR (stream->bot, cursor) {
        if (cursor->parked.count > 0) {
            rewind_parked(cursor);
        }
        for (size_t i = 0; i < cursor->pending_count; i++) {
            if (cursor->pending[i].stream == stream) {
                cursor->pending[i].stream = NULL;
                cursor->pending[i].timeouts = 0;
                cursor->pending[i].sent_ms = 0;
                cursor->pending[i].due_ns = cursor->due_ns = 0;
            }
        }
        queue_if_ready(cursor);
    }
}

static void note_sent(struct cursor *cursor, struct pending *pending, struct slack_stream *stream)
{
    struct relay *relay = stream->relay;
    relay->counts.sent++;
    relay->counts.repeated += pending->attempts > 0;
    /* A slow handler would run again for each repeat of an interaction. */
    pending->due_ns =
        cursor->lane == SLACK_LANE_INTERACTIONS
            ? UINT64_MAX
            : relay->now_ns + (RELAY_RETRY_NS << MIN(pending->attempts, DOUBLINGS_MAX));
    pending->sent_ms = relay->now_ms;
    pending->timeouts += pending->stream != NULL;
    pending->stream = stream;
    pending->serial = ++stream->serial;
    cursor->fresh_count -= pending->attempts == 1;
    pending->attempts++;
}

/* ---- where a lane begins ---- */

/* Errors: ERR_NOT_FOUND (the bot may not read it, or has not joined), those of the store. */
static int reach(struct cursor *cursor, struct reading *reading)
{
    struct chat *chat = bot_chat(cursor->bot);
    const struct chat_reader reader = bot_reader(cursor->bot);
    struct reader_state state = {.is_joined = true};
    int rc = moved_find_listed(chat, reading->lister, bytes_of_text(cursor->stored_id),
                               &reading->channel);
    if (rc == 0 && cursor->lane == SLACK_LANE_MESSAGES) {
        rc = chat_find_reader_state(chat, &reading->channel, &reader, &state);
    }
    if (rc != 0 || !state.is_joined || channel_info_life(&reading->channel) != cursor->life) {
        return rc != 0 ? rc : ERR_NOT_FOUND;
    }
    const uint64_t first = MAX(reading->channel.first_sequence, reading->channel.floor);
    pass(cursor, MAX(state.floor, first > 0 ? first - 1 : 0));
    return 0;
}

/* Skips what is from before the first connection, and most of a long absence. */
static int begin(struct cursor *cursor, const struct channel_info *channel)
{
    struct bot *bot = cursor->bot;
    uint64_t before = 0;
    int rc = history_find_time(bot_chat(bot), channel, (int64_t)bot->first_ms, &before);
    if (rc != 0) {
        return rc;
    }
    pass(cursor, before);
    if (channel->last_sequence > cursor->after + COUNTED_MAX) {
        rc = history_find_time(bot_chat(bot), channel,
                               (int64_t)(bot->relay->now_ms - SLACK_EVENT_MS), &before);
    }
    if (rc == 0 && before > cursor->after + COUNTED_MAX) {
        const uint64_t skipped = before - COUNTED_MAX - cursor->after;
        count_expired(bot,
                      cursor->pending_count + (cursor->lane == SLACK_LANE_MESSAGES ? skipped : 0));
        pass(cursor, before - COUNTED_MAX);
    }
    cursor->has_begun = rc == 0;
    return rc;
}

/* A private channel records a member's joining only as a message, so that is looked for before
 * anything is sent. Errors: also ERR_BUSY (there is more to search). */
static int pass_joining(struct cursor *cursor, const struct channel_info *channel)
{
    cursor->checked = MAX(cursor->checked, cursor->after);
    if (cursor->lane != SLACK_LANE_MESSAGES || !channel_is_private(channel) || channel->is_direct ||
        cursor->checked >= channel->last_sequence) {
        return 0;
    }
    const struct channel_key key = channel_key_of(channel);
    struct message_page *page = NULL;
    const int rc =
        chat_read_page(bot_chat(cursor->bot), &key, cursor->checked, PAGE_MESSAGES_MAX, &page);
    if (rc != 0) {
        return rc;
    }
    for (size_t i = 0; i < page->count; i++) {
        const struct message *message = page->messages[i];
        if (message->kind == MESSAGE_JOINED &&
            bytes_equal(message_payload(message), bytes_of_text(cursor->bot->id))) {
            pass(cursor, message->sequence);
        }
    }
    cursor->checked = page->last_sequence;
    page_unref(page);
    return cursor->checked < channel->last_sequence ? ERR_BUSY : 0;
}

/* ---- reading ---- */

/* A program that acknowledges in order, and is making progress, has not come to it yet. */
static bool is_due(struct pending *pending, uint64_t now_ns)
{
    const struct slack_stream *stream = pending->stream;
    if (stream != NULL && stream->acked_serial != 0 && pending->serial > stream->acked_serial) {
        pending->due_ns = MAX(pending->due_ns, stream->acked_ns + RELAY_RETRY_NS);
    }
    return pending->due_ns <= now_ns;
}

static int consider_again(struct reading *reading, const struct pending *pending, enum verdict *out)
{
    if (reading->lane == SLACK_LANE_MEMBERS) {
        return reading_consider_member(reading, pending->sequence, pending->attempts, out);
    }
    const struct channel_key key = channel_key_of(&reading->channel);
    struct message_page *page = NULL;
    int rc = chat_read_page(bot_chat(reading->bot), &key, pending->sequence - 1, 1, &page);
    if (rc == 0 && page->count > 0) {
        rc = reading_consider(reading, page->messages[0], pending->attempts, out);
    }
    page_unref(page);
    return rc;
}

static int read_repeats(struct cursor *cursor, struct reading *reading, struct slack_stream *stream)
{
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < cursor->pending_count && !reading_is_full(reading);) {
        struct pending *pending = &cursor->pending[i];
        if (!is_due(pending, stream->relay->now_ns)) {
            i++;
            continue;
        }
        enum verdict verdict = VERDICT_NO_EVENT;
        rc = consider_again(reading, pending, &verdict);
        if (rc == 0 && verdict == VERDICT_ADDED) {
            note_sent(cursor, pending, stream);
            i++;
        } else if (rc == 0) {
            count_expired(cursor->bot, verdict == VERDICT_EXPIRED);
            remove_pending(cursor, i);
        }
    }
    return rc;
}

/* A change of members has no `entry`. */
static int take_entry(struct cursor *cursor, struct reading *reading, struct slack_stream *stream,
                      uint64_t sequence, struct message *entry)
{
    enum verdict verdict = VERDICT_NO_EVENT;
    int rc = ARRAY_RESERVE(&cursor->pending, cursor->pending_count, &cursor->pending_capacity);
    if (rc == 0 && sequence != cursor->acked) {
        rc = entry != NULL ? reading_consider(reading, entry, 0, &verdict)
                           : reading_consider_member(reading, sequence, 0, &verdict);
    }
    if (rc != 0) {
        return rc;
    }
    if (verdict == VERDICT_ADDED) {
        struct pending *pending = &cursor->pending[cursor->pending_count++];
        /* What is read again after a rewind has had its repeats, and gets one more. */
        *pending =
            (struct pending){.sequence = sequence,
                             .timeouts = sequence < cursor->acked ? RELAY_TIMEOUTS_MAX - 1 : 0};
        cursor->fresh_count++;
        cursor->bot->pending_count++;
        note_sent(cursor, pending, stream);
    }
    count_expired(cursor->bot, verdict == VERDICT_EXPIRED);
    cursor->after = sequence;
    if (entry != NULL || verdict != VERDICT_NO_EVENT || sequence % MEMBER_CHANGES_UNSTORED == 0) {
        cursor_note_change(cursor);
    }
    return 0;
}

static int read_new(struct cursor *cursor, struct reading *reading, struct slack_stream *stream)
{
    /* What has come since the lookup is beyond the search for a JOINED. */
    const uint64_t last = reading->channel.last_sequence;
    const struct channel_key key = channel_key_of(&reading->channel);
    const size_t limit =
        cursor->lane == SLACK_LANE_MESSAGES ? 2 * SLACK_BATCH_EVENTS_MAX : PAGE_MESSAGES_MAX / 4;
    struct message_page *page = NULL;
    int rc = 0;
    if (cursor->after < last && has_capacity(cursor) && !reading_is_full(reading)) {
        rc = chat_read_page(bot_chat(cursor->bot), &key, cursor->after, limit, &page);
    }
    for (size_t i = 0; rc == 0 && page != NULL && i < page->count && cursor->after < last &&
                       has_capacity(cursor) && !reading_is_full(reading);
         i++) {
        rc = take_entry(cursor, reading, stream, page->messages[i]->sequence, page->messages[i]);
    }
    page_unref(page);
    cursor->is_at_end = cursor->after >= last;
    return rc;
}

/* The channel's end is looked up before the bot's access, so that the bot cannot have gained access
 * to anything that is skipped for the lack of it. */
static int read_lane(struct cursor *cursor, struct reading *reading, struct slack_stream *stream)
{
    int rc = chat_find_recorded_channel(bot_chat(cursor->bot), bytes_of_text(cursor->stored_id),
                                        &reading->channel);
    const bool exists = rc == 0 && channel_info_life(&reading->channel) == cursor->life;
    const uint64_t last =
        exists ? MAX(reading->channel.last_sequence, cursor->after) : cursor->after;
    rc = rc == 0 ? reach(cursor, reading) : rc;
    if (rc == ERR_NOT_FOUND) {
        pass(cursor, last);
        cursor->is_at_end = true;
        return 0;
    }
    rc = rc == 0 && !cursor->has_begun ? begin(cursor, &reading->channel) : rc;
    rc = rc == 0 ? pass_joining(cursor, &reading->channel) : rc;
    rc = rc == 0 ? read_repeats(cursor, reading, stream) : rc;
    return rc == 0 ? read_new(cursor, reading, stream) : rc;
}

static int read_members(struct cursor *cursor, struct reading *reading, struct slack_stream *stream)
{
    const struct record_key all = RECORD_PREFIX(slack_member_change_record);
    struct record_key key = RECORD_KEY(slack_member_change_record, cursor->after);
    int rc = read_repeats(cursor, reading, stream);
    for (size_t i = 0;
         rc == 0 && i < MEMBER_CHANGES_AT_ONCE && has_capacity(cursor) && !reading_is_full(reading);
         i++) {
        struct key_parts parts;
        rc = chat_next_record(bot_chat(cursor->bot), &all, &key, NULL);
        cursor->is_at_end = rc == ERR_NOT_FOUND;
        if (rc == 0 &&
            record_key_parse(&slack_member_change_record, record_key_bytes(&key), &parts)) {
            rc = take_entry(cursor, reading, stream, parts.sequence, NULL);
        }
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

static void step(struct cursor *cursor, struct slack_stream *stream)
{
    struct relay *relay = stream->relay;
    struct channel_lister lister;
    channel_lister_open(relay->dispatch, &stream->caller.caller, cursor->bot->id, &lister);
    lister.sees_all = false; /* even with `access`, a private channel is for its members */
    struct reading reading = {.bot = cursor->bot, .lane = cursor->lane, .lister = &lister};
    struct slack_batch *batch = NULL;
    const uint64_t serial = stream->serial;
    int rc =
        (cursor->lane == SLACK_LANE_MEMBERS ? read_members : read_lane)(cursor, &reading, stream);
    const int completed = reading_complete(&reading, &batch);
    rc = rc == 0 ? completed : rc;
    channel_lister_close(&lister);
    if (batch != NULL) {
        stream_give(stream, batch);
    }
    cursor->due_ns = UINT64_MAX;
    for (size_t i = 0; i < cursor->pending_count; i++) {
        struct pending *pending = &cursor->pending[i];
        if (batch == NULL && pending->stream == stream && pending->serial > serial) {
            note_unsent(cursor, pending);
        }
        cursor->due_ns = MIN(cursor->due_ns, pending->due_ns);
    }
    /* After an error, the next tick tries again. A trim or a deletion has only overtaken it. */
    if (rc == 0 || rc == ERR_BUSY) {
        queue_if_ready(cursor);
    } else if (rc != ERR_TRIMMED && rc != ERR_NOT_FOUND) {
        slack_relay_note_error(relay, rc);
    }
}

bool cursors_serve(struct bot *bot)
{
    if (list_is_empty(&bot->hungry)) {
        return false;
    }
    struct slack_stream *stream = LIST_ENTRY(bot->hungry.next, struct slack_stream, hungry_link);
    for (size_t i = 0; i < SLACK_LANES; i++) {
        bot->lane = (bot->lane + 1) % SLACK_LANES;
        if (list_is_empty(&bot->ready[bot->lane])) {
            continue;
        }
        if (dispatch_refresh_principal(bot->relay->dispatch, &stream->caller.caller.principal)) {
            struct list *link = list_pop_front(&bot->ready[bot->lane]);
            step(LIST_ENTRY(link, struct cursor, ready_link), stream);
        } else {
            struct dispatch_status status;
            dispatch_status_set(&status, DISPATCH_UNAUTHENTICATED, NULL, "the token has ended");
            stream_end(stream, &status);
        }
        return true;
    }
    return false;
}
