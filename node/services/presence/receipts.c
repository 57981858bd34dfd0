/* Keeps the read marks of watched channels up to date, and hands them to the watchers. */
#include "services/presence/receipts.h"

#include "base/clock.h"
#include "base/errors.h"
#include "base/mailbox.h"
#include "base/memory.h"
#include "base/table_hash.h"
#include "base/thread.h"
#include "chat/channels/conversation_queries.h"
#include "chat/messages/records.h"
#include "chat/presence/receipts.h"
#include "chat/records/record_queries.h"
#include "json/json.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define HASH_NONFATAL_OOM 1
#define HASH_FUNCTION(key, size, hash) ((hash) = table_hash((key), (size)))
#include <uthash.h>

/* The pause between two scans of a channel grows with its members and watchers, so that a large
 * channel takes no more CPU time than a small one. */
constexpr uint64_t PAUSE_NS = 20 * NS_PER_MS;
constexpr uint64_t PAUSE_EACH_NS = NS_PER_MS / 4;
constexpr uint64_t RETRY_NS = NS_PER_S; /* after a scan has failed */

struct mark {
    UT_hash_handle hh; /* in receipts_channel.marks */
    struct list link;  /* in receipts_channel.by_version */
    uint64_t sequence;
    uint64_t version;
    uint64_t scan; /* the last one that found it */
    char user_id[];
};

struct receipts_channel {
    UT_hash_handle hh; /* in receipts.channels */
    uint64_t life;
    char id[PRIVATE_ID_BYTES + 1];
    struct hub_subscription topic;
    struct list due_link; /* in receipts.due while it needs a scan */
    uint64_t paused_until_ns;
    struct list watchers;
    size_t watcher_count;
    uint64_t begun_scan; /* scans are numbered from 1 */
    uint64_t merged_scan;
    bool is_scanning;
    struct mark *marks; /* at most CONVERSATION_MEMBERS_MAX after a scan */
    struct list by_version;
    uint64_t version;
};

struct receipts {
    struct chat *chat;
    pthread_t thread;
    struct mailbox mailbox; /* only wakes the thread */
    atomic_bool is_stopping;
    struct hub_listener listener;
    pthread_mutex_t lock; /* guards the channels and their watchers */
    struct receipts_channel *channels;
    struct list due;
};

/* ---- channels: under the lock ---- */

static void make_due(struct receipts *receipts, struct receipts_channel *channel)
{
    if (list_is_empty(&channel->due_link)) {
        list_push_back(&receipts->due, &channel->due_link);
    }
}

/* Returns NULL without memory. */
static struct receipts_channel *find_or_create(struct receipts *receipts,
                                               const struct channel_info *info)
{
    const uint64_t life = channel_info_life(info);
    struct receipts_channel *channel;
    HASH_FIND(hh, receipts->channels, &life, sizeof(life), channel);
    if (channel != NULL) {
        return channel;
    }
    channel = NEW(struct receipts_channel);
    channel->life = life;
    memcpy(channel->id, channel_plain_id(info), PRIVATE_ID_BYTES);
    list_init(&channel->due_link);
    list_init(&channel->watchers);
    list_init(&channel->by_version);
    if (hub_add(&receipts->listener, &channel->topic, receipts_topic(life), 0) != 0) {
        free(channel);
        return NULL;
    }
    HASH_ADD(hh, receipts->channels, life, sizeof(life), channel);
    if (channel->hh.tbl == NULL) {
        hub_remove(&channel->topic);
        free(channel);
        return NULL;
    }
    hub_wait(&channel->topic);
    return channel;
}

static void drop_marks_before(struct receipts_channel *channel, uint64_t scan)
{
    struct mark *mark;
    struct mark *next;
    HASH_ITER (hh, channel->marks, mark, next) {
        if (mark->scan < scan) {
            /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): uthash frees only an empty table */
            HASH_DEL(channel->marks, mark);
            list_remove(&mark->link);
            free(mark);
        }
    }
}

static void destroy_if_unused(struct receipts *receipts, struct receipts_channel *channel)
{
    if (channel->watcher_count > 0 || channel->is_scanning) {
        return;
    }
    drop_marks_before(channel, UINT64_MAX);
    hub_remove(&channel->topic);
    list_remove(&channel->due_link);
    HASH_DEL(receipts->channels, channel);
    free(channel);
}

/* Errors: ERR_NOMEM. */
static int merge_mark(struct receipts_channel *channel, const char *user_id, uint64_t sequence)
{
    const size_t size = strlen(user_id);
    struct mark *mark;
    HASH_FIND(hh, channel->marks, user_id, size, mark);
    if (mark == NULL) {
        mark = memory_new(sizeof(*mark) + size + 1);
        memcpy(mark->user_id, user_id, size + 1);
        list_init(&mark->link);
        HASH_ADD_KEYPTR(hh, channel->marks, mark->user_id, size, mark);
        if (mark->hh.tbl == NULL) {
            free(mark);
            return ERR_NOMEM;
        }
    }
    mark->scan = channel->begun_scan;
    if (sequence > mark->sequence) {
        mark->sequence = sequence;
        mark->version = ++channel->version;
        list_remove(&mark->link);
        list_push_back(&channel->by_version, &mark->link);
    }
    return 0;
}

static bool has_news(const struct receipts_watcher *watcher)
{
    return watcher->channel->merged_scan >= watcher->first_scan &&
           watcher->channel->version > watcher->taken_version;
}

/* ---- scans ---- */

struct scan {
    struct chat *chat;
    struct channel_info channel;
    size_t member_count;
    struct buf marks; /* for each one that is not 0: its sequence, then the user's id and a NUL */
};

static int read_member(void *context, const uint8_t key[ACCOUNT_KEY_BYTES],
                       const struct channel_member *member)
{
    struct scan *scan = context;
    uint64_t sequence = 0;
    int rc = chat_read_mark(scan->chat, &scan->channel, member->subject, &sequence);
    scan->member_count++;
    if (sequence > 0) {
        buf_append_u64(&scan->marks, sequence);
        buf_append(&scan->marks, member->subject.data, member->subject.size);
        buf_append_byte(&scan->marks, 0);
    }
    return buf_failed(&scan->marks) ? ERR_NOMEM : rc;
}

/* Errors: ERR_NOMEM. */
static int merge_scan(struct receipts_channel *channel, const struct buf *marks)
{
    for (size_t at = 0; at < marks->size;) {
        const char *user_id = (const char *)marks->data + at + sizeof(uint64_t);
        int rc = merge_mark(channel, user_id, load_u64(marks->data + at));
        if (rc != 0) {
            return rc;
        }
        at += sizeof(uint64_t) + strlen(user_id) + 1;
    }
    drop_marks_before(channel, channel->begun_scan);
    channel->merged_scan = channel->begun_scan;
    LIST_FOR_EACH (link, &channel->watchers) {
        struct receipts_watcher *watcher = LIST_ENTRY(link, struct receipts_watcher, link);
        if (has_news(watcher)) {
            watcher->moved(watcher);
        }
    }
    return 0;
}

/* Releases the lock while it reads the store. May free the channel. */
static void scan_channel(struct receipts *receipts, struct receipts_channel *channel,
                         uint64_t now_ns)
{
    struct scan scan = {.chat = receipts->chat};
    list_remove(&channel->due_link);
    channel->begun_scan++;
    channel->is_scanning = true;
    pthread_mutex_unlock(&receipts->lock);
    int rc = chat_find_private(scan.chat, bytes_of_text(channel->id), NULL, &scan.channel);
    if (rc == 0) {
        rc = chat_walk_members(scan.chat, &scan.channel, read_member, &scan);
    }
    pthread_mutex_lock(&receipts->lock);
    channel->is_scanning = false;
    if (rc == 0) {
        rc = merge_scan(channel, &scan.marks);
    }
    buf_finish(&scan.marks);
    channel->paused_until_ns =
        now_ns + PAUSE_NS + (scan.member_count + channel->watcher_count) * PAUSE_EACH_NS;
    if (rc != 0) {
        channel->paused_until_ns += RETRY_NS;
        make_due(receipts, channel);
    }
    destroy_if_unused(receipts, channel);
}

/* A channel waits again before its scan, so a mark that moves during the scan causes another. */
static void take_woken(struct receipts *receipts)
{
    struct list woken;
    list_init(&woken);
    (void)hub_take_ready(&receipts->listener, &woken, SIZE_MAX);
    for (struct list *link; (link = list_pop_front(&woken)) != NULL;) {
        struct receipts_channel *channel =
            LIST_ENTRY(link, struct receipts_channel, topic.ready_link);
        hub_wait(&channel->topic);
        make_due(receipts, channel);
    }
}

/* Scans the channels that are due and not paused. Returns when the first pause ends. */
static uint64_t scan_due(struct receipts *receipts, uint64_t now_ns)
{
    uint64_t next_ns = UINT64_MAX;
    struct list round;
    list_init(&round);
    list_splice_back(&round, &receipts->due);
    while (!list_is_empty(&round)) {
        struct receipts_channel *channel =
            LIST_ENTRY(round.next, struct receipts_channel, due_link);
        if (now_ns >= channel->paused_until_ns) {
            scan_channel(receipts, channel, now_ns);
        } else {
            list_push_back(&receipts->due, list_pop_front(&round));
        }
    }
    LIST_FOR_EACH (link, &receipts->due) {
        const struct receipts_channel *channel =
            LIST_ENTRY(link, struct receipts_channel, due_link);
        next_ns = MIN(next_ns, channel->paused_until_ns);
    }
    return next_ns;
}

static void *run(void *context)
{
    struct receipts *receipts = context;
    struct list none;
    list_init(&none);
    for (;;) {
        (void)mailbox_drain(&receipts->mailbox, &none);
        if (atomic_load(&receipts->is_stopping)) {
            return NULL;
        }
        const uint64_t now_ns = clock_monotonic_ns(clock_system());
        pthread_mutex_lock(&receipts->lock);
        take_woken(receipts);
        const uint64_t next_ns = scan_due(receipts, now_ns);
        pthread_mutex_unlock(&receipts->lock);
        if (next_ns > now_ns) {
            mailbox_wait(&receipts->mailbox, next_ns == UINT64_MAX ? UINT64_MAX : next_ns - now_ns);
        }
    }
}

static void on_woken(struct hub_listener *listener)
{
    mailbox_wake(&CONTAINER_OF(listener, struct receipts, listener)->mailbox);
}

int receipts_create(struct chat *chat, struct receipts **out)
{
    struct receipts *receipts = NEW(struct receipts);
    int rc = mailbox_init(&receipts->mailbox);
    if (rc != 0) {
        free(receipts);
        return rc;
    }
    receipts->chat = chat;
    hub_listener_init(chat_hub(chat), &receipts->listener, on_woken);
    receipts->listener.is_internal = true;
    list_init(&receipts->due);
    pthread_mutex_init(&receipts->lock, NULL);
    if (thread_start(&receipts->thread, "receipts", run, receipts) != 0) {
        pthread_mutex_destroy(&receipts->lock);
        mailbox_finish(&receipts->mailbox);
        free(receipts);
        return ERR_NOMEM;
    }
    *out = receipts;
    return 0;
}

void receipts_destroy(struct receipts *receipts)
{
    atomic_store(&receipts->is_stopping, true);
    mailbox_wake(&receipts->mailbox);
    pthread_join(receipts->thread, NULL);
    pthread_mutex_destroy(&receipts->lock);
    mailbox_finish(&receipts->mailbox);
    free(receipts);
}

/* ---- watchers ---- */

int receipts_watch(struct receipts *receipts, const struct channel_info *channel,
                   struct receipts_watcher *watcher)
{
    SCOPED(buf) memory = {};
    struct conversation conversation;
    int rc = CHAT_READ(receipts->chat, &memory, &conversation, conversation_record,
                       channel_info_life(channel));
    if (rc != 0 || (conversation.flags & CONVERSATION_SHARES_READS) == 0) {
        return rc;
    }
    pthread_mutex_lock(&receipts->lock);
    struct receipts_channel *watched = find_or_create(receipts, channel);
    if (watched != NULL) {
        watcher->channel = watched;
        watcher->first_scan = watched->begun_scan + 1;
        list_push_back(&watched->watchers, &watcher->link);
        watched->watcher_count++;
        make_due(receipts, watched);
    }
    pthread_mutex_unlock(&receipts->lock);
    mailbox_wake(&receipts->mailbox);
    return watched != NULL ? 0 : ERR_NOMEM;
}

void receipts_unwatch(struct receipts *receipts, struct receipts_watcher *watcher)
{
    if (watcher->channel == NULL) {
        return;
    }
    pthread_mutex_lock(&receipts->lock);
    list_remove(&watcher->link);
    watcher->channel->watcher_count--;
    destroy_if_unused(receipts, watcher->channel);
    watcher->channel = NULL;
    pthread_mutex_unlock(&receipts->lock);
}

static const struct mark *mark_of(const struct list *link)
{
    return LIST_ENTRY(link, const struct mark, link);
}

static void append_news(struct receipts_watcher *watcher, struct buf *out)
{
    const struct list *head = &watcher->channel->by_version;
    const struct list *link = head;
    while (link->prev != head && mark_of(link->prev)->version > watcher->taken_version) {
        link = link->prev;
    }
    for (size_t count = 0; link != head && count < RECEIPTS_TAKEN_MAX; link = link->next) {
        buf_append_text(out, count++ > 0 ? ",{\"userId\":" : "{\"userId\":");
        json_append_string(out, bytes_of_text(mark_of(link)->user_id));
        buf_printf(out, ",\"sequence\":\"%" PRIu64 "\"}", mark_of(link)->sequence);
    }
    watcher->taken_version = link == head ? watcher->channel->version : mark_of(link)->version - 1;
}

void receipts_take(struct receipts *receipts, struct receipts_watcher *watcher, struct buf *out)
{
    pthread_mutex_lock(&receipts->lock);
    if (has_news(watcher)) {
        append_news(watcher, out);
    }
    if (has_news(watcher)) {
        watcher->moved(watcher);
    }
    pthread_mutex_unlock(&receipts->lock);
}
