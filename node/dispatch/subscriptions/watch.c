/* Finds the watchers of each changed channel. */
#include "dispatch/subscriptions/watch.h"

#include "auth/guest.h"
#include "base/array.h"
#include "base/check.h"
#include "base/errors.h"
#include "base/memory.h"
#include "base/table_hash.h"
#include "chat/channels/channel_news.h"
#include "chat/retention/retention_queries.h"

#include <stdlib.h>
#include <string.h>

#define MERGE_BYTES_MIN 1024
/* Changes that are noted at all watchers of one subject in one sweep, which nothing interrupts.
 * Beyond it they list their channels again, in their owner's turns. */
#define OWNER_NOTES_MAX 50000
#define OWNER_SLOTS 1024
/* Members of one owner's private channels that one sweep visits. Further channels are deferred to
 * that owner's turns. */
#define OWNER_MEMBERS_MAX 10000

struct watches {
    struct ordered by_reader;
    struct watch_channel *by_channel;
    struct list wide;                  /* watchers that see every private channel */
    struct list personal;              /* see dispatch_subscription_events.is_personal */
    struct list narrow;                /* the others, except those of joined channels */
    struct list due;                   /* those that have something to send */
    uint32_t notes[OWNER_SLOTS];       /* of this sweep, by a hash of the owner */
    uint32_t visits[OWNER_SLOTS];      /* of members; the same */
    struct ordered deferred;           /* has each kind of item once for a channel */
    struct retention_policy retention; /* as of the last sweep that had watchers */
    struct watch_keywords keywords;
    struct watch_journal journal;
};

struct watches *watches_create(void)
{
    struct watches *watches = NEW(struct watches);
    list_init(&watches->wide);
    list_init(&watches->personal);
    list_init(&watches->narrow);
    list_init(&watches->due);
    watch_keywords_init(&watches->keywords, &watches->by_reader, watch_repeat);
    watch_journal_init(&watches->journal);
    return watches;
}

void watches_destroy(struct watches *watches)
{
    if (watches != NULL) {
        CHECK(ordered_first(&watches->by_reader) == NULL);
        keyword_table_finish(&watches->keywords.table);
        watch_journal_finish(&watches->journal);
        free(watches);
    }
}

static struct watches *watches_of(const struct watch *watch)
{
    return watch->subscription->reader->dispatch->core->watches;
}

const struct watch_journal *watch_journal_of(const struct watch *watch)
{
    return &watches_of(watch)->journal;
}

bool watch_has_heard_all(const struct watch *watch)
{
    return ordered_first(&watches_of(watch)->deferred) == NULL;
}

void watch_make_due(struct watch *watch)
{
    if (list_is_empty(&watch->due_link)) {
        list_push_back(&watches_of(watch)->due, &watch->due_link);
    }
}

static void fail(struct watch *watch)
{
    watch->has_failed = true;
    buf_finish(&watch->changed);
    watch->merged_bytes = 0;
    watch_make_due(watch);
}

/* ---- the set of one watcher ---- */

static int compare_texts(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

static bool is_same_channel(const char *a, const char *b)
{
    size_t size = strlen(a);
    return size == strlen(b) && memcmp(a, b, size - 1) == 0;
}

/* Of two entries for a channel, WATCH_MAY_BE_GONE sorts last, and stays. */
void watch_merge(struct watch *watch)
{
    const char **texts = NULL;
    size_t count = 0;
    size_t count_max = 0;
    struct buf merged = {0};
    struct bytes rest = buf_bytes(&watch->changed);
    struct bytes entry;
    while (account_list_next(&rest, &entry)) {
        if (ARRAY_RESERVE(&texts, count, &count_max) != 0) {
            watch->has_failed = true;
            break;
        }
        texts[count++] = entry.data;
    }
    if (count > 0) {
        qsort((void *)texts, count, sizeof(*texts), compare_texts);
    }
    for (size_t i = 0; i < count; i++) {
        if ((i + 1 == count || !is_same_channel(texts[i], texts[i + 1])) &&
            (!watch->must_list || texts[i][strlen(texts[i]) - 1] == WATCH_MAY_BE_GONE)) {
            account_list_add(&merged, bytes_of_text(texts[i]));
        }
    }
    watch->has_failed |= buf_failed(&watch->changed) || buf_failed(&merged);
    free((void *)texts);
    buf_finish(&watch->changed);
    watch->changed = merged;
    watch->merged_bytes = merged.size;
}

/* A listing finds every channel again, but not those that are gone. One that is under way goes on
 * first, or under load none would ever end. */
static void shrink(struct watch *watch)
{
    watch_merge(watch);
    if (watch->changed.size > WATCH_CHANGED_BYTES_MAX / 2) {
        watch->must_list = true;
        watch_merge(watch);
    }
    if (watch->changed.size > WATCH_CHANGED_BYTES_MAX / 2) {
        fail(watch);
    }
}

static bool may_know(const struct channel_lister *lister, struct bytes stored_id)
{
    return conversation_is_marked(stored_id) ? lister->sees_own
                                             : channel_lister_sees_public(lister, stored_id);
}

/* Without logins nothing is counted, since an address may be a proxy's. */
static bool is_over_share(struct watch *watch)
{
    uint32_t *notes = &watches_of(watch)->notes[watch->subscription->job.owner % OWNER_SLOTS];
    return watch->lister.view.principal != NULL && ++*notes > OWNER_NOTES_MAX;
}

static void note_inbox(struct watch *watch, enum channel_news_inbox news)
{
    bool is_concerned = news == NEWS_INBOX_THREAD ? watch->inbox.reads_crowded
                        : news == NEWS_INBOX_LOSS ? watch->inbox.unread > 0
                                                  : true;
    if (is_concerned && watch_reader_id(watch)[0] != '\0' && !watch->lister.is_personal) {
        watch->inbox.is_stale = true;
        watch_make_due(watch);
    }
}

/* A full inbox is sent after every count, which would show when people write in a hidden channel.
 * Whoever has lost a channel has counted again then, as have the members of a deleted one. */
static void note_inbox_of(struct watch *watch, struct bytes stored_id, enum channel_news_inbox news)
{
    struct chat *chat = watch->subscription->reader->dispatch->chat;
    struct channel_info channel;
    const bool may_change =
        conversation_is_marked(stored_id)
            ? !watch->inbox.is_stale &&
                  channel_lister_find(chat, &watch->lister, stored_id, &channel) != ERR_NOT_FOUND
            : stored_id.size == 0 || may_know(&watch->lister, stored_id);
    if (may_change) {
        note_inbox(watch, news);
    }
}

static bool ignores(const struct watch *watch, const struct channel_news_item *item)
{
    return item->is_minor && watch->subscription->is_badges_only;
}

/* A listing that replaces dropped changes must know which deferred channels it has to send. */
static void end_deferral(struct watch *watch, struct bytes stored_id)
{
    const struct dispatch_subscription *subscription = watch->subscription;
    if (subscription->defers_end_users && subscription->is_joined_only &&
        conversation_is_marked(stored_id)) {
        struct watch_interest *interest = watch_add_interest(watch, stored_id, true);
        if (interest != NULL) {
            interest->has_changed = true;
        } else {
            fail(watch);
        }
    }
}

void watch_note(struct watch *watch, const struct channel_news_item *item)
{
    const struct bytes id = conversation_plain_id(item->stored_id);
    if (ignores(watch, item)) {
        return;
    }
    if (item->inbox != 0) {
        /* An item without an id cannot be checked here: see items_tell_reader(). */
        if (!item->may_be_gone || !principal_is_guest(watch->lister.view.principal)) {
            note_inbox_of(watch, item->stored_id, item->inbox);
        }
        return;
    }
    if ((item->subject != NULL || item->may_be_gone) &&
        (conversation_is_marked(item->stored_id) || may_know(&watch->lister, item->stored_id))) {
        note_inbox(watch, item->subject != NULL ? NEWS_INBOX : NEWS_INBOX_LOSS);
    }
    end_deferral(watch, item->stored_id);
    if (watch->must_list && !item->may_be_gone) {
        return; /* the listing finds it */
    }
    if (watch->has_failed || !bytes_has_prefix(id, bytes_of_text(watch_prefix(watch)))) {
        return;
    }
    if (!may_know(&watch->lister, item->stored_id)) {
        /* While its rights change, the client may still hold this channel. But it may also be one
         * that was created after the change, and whose id the client must not learn. */
        if (watch->phase == WATCH_FORMER && item->may_be_gone &&
            may_know(&watch->former, item->stored_id)) {
            fail(watch);
        }
        return;
    }
    if (!item->may_be_gone && is_over_share(watch)) {
        watch->must_list = true;
        watch_make_due(watch);
        return;
    }
    buf_append(&watch->changed, item->stored_id.data, item->stored_id.size);
    buf_append_byte(&watch->changed, item->may_be_gone ? WATCH_MAY_BE_GONE : WATCH_CHANGED);
    buf_append_byte(&watch->changed, 0);
    watch->has_failed |= buf_failed(&watch->changed);
    if (watch->changed.size > MERGE_BYTES_MIN && watch->changed.size > 2 * watch->merged_bytes) {
        shrink(watch);
    }
    watch_make_due(watch);
}

void watch_repeat(struct watch *watch, struct bytes stored_id)
{
    watch_note(watch, &(struct channel_news_item){.stored_id = stored_id});
}

/* ---- news ---- */

struct telling {
    struct watches *watches;
    const struct channel_news_item *item;
};

static void note_at_all(struct list *watchers, const struct channel_news_item *item)
{
    LIST_FOR_EACH (link, watchers) {
        struct watch *watch = LIST_ENTRY(link, struct watch, link);
        if (ignores(watch, item)) {
            break;
        }
        watch_note(watch, item);
    }
}

static bool concerns_any(const struct list *watchers, const struct channel_news_item *item)
{
    return !list_is_empty(watchers) &&
           !ignores(LIST_ENTRY(watchers->next, struct watch, link), item);
}

static int note_at_reader(void *context, const uint8_t key[ACCOUNT_KEY_BYTES],
                          const struct channel_member *member)
{
    const struct telling *telling = context;
    const struct bytes reader = {key, ACCOUNT_KEY_BYTES};
    (void)member;
    for (struct ordered_node *node = ordered_seek(&telling->watches->by_reader, reader, false);
         node != NULL && bytes_has_prefix(node->key, reader); node = ordered_next(node)) {
        watch_note(CONTAINER_OF(node, struct watch_name, by_reader)->watch, telling->item);
    }
    return 0;
}

static void note_at_interests(struct dispatch *dispatch, const struct channel_news_item *item)
{
    struct watch_channel *const *by_channel = &dispatch->core->watches->by_channel;
    uint64_t first_sequence = 0;
    for (struct watch_interest *interest = NULL;
         (interest = watch_next_interest(by_channel, item->stored_id, interest)) != NULL &&
         !ignores(interest->watch, item);) {
        struct channel_info channel;
        if (interest->oldest_item != 0 && first_sequence == 0) {
            first_sequence = chat_find_channel(dispatch->chat, item->stored_id, &channel) == 0
                                 ? channel.first_sequence
                                 : UINT64_MAX;
        }
        if (interest->oldest_item != 0 && interest->oldest_item < first_sequence) {
            interest->oldest_item = 0;
            note_inbox_of(interest->watch, item->stored_id, NEWS_INBOX_LOSS);
        }
        if (interest->watch->subscription->is_joined_only &&
            (!conversation_is_marked(item->stored_id) || item->is_minor) &&
            (interest->is_joined || item->inbox != 0 || item->may_be_gone)) {
            watch_note(interest->watch, item);
        }
    }
}

static void fail_all(struct watches *watches)
{
    for (struct ordered_node *node = ordered_first(&watches->by_reader); node != NULL;
         node = ordered_next(node)) {
        fail(CONTAINER_OF(node, struct watch_name, by_reader)->watch);
    }
}

struct deferred_item {
    struct reader_job job;
    struct ordered_node node;
    struct channel_news_item item;
    uint8_t key[2 + COMMAND_ID_BYTES_MAX + 1]; /* `inbox`, its flags, and the id */
};

static void tell_deferred(struct reader_job *job, struct reader *reader)
{
    struct deferred_item *deferred = CONTAINER_OF(job, struct deferred_item, job);
    struct chat *chat = reader->dispatch->chat;
    struct telling telling = {reader->dispatch->core->watches, &deferred->item};
    struct channel_info channel;
    int rc = chat_find_kept_channel(chat, deferred->item.stored_id, &channel);
    rc = rc == 0 ? chat_walk_members(chat, &channel, note_at_reader, &telling) : rc;
    if (rc != 0 && rc != ERR_NOT_FOUND) {
        fail_all(telling.watches);
    }
    ordered_remove(&telling.watches->deferred, &deferred->node);
    free(deferred);
}

static void defer(struct dispatch *dispatch, const struct channel_news_item *item, uint32_t owner)
{
    struct ordered *all = &dispatch->core->watches->deferred;
    struct deferred_item *deferred = NEW(struct deferred_item);
    *deferred = (struct deferred_item){
        .job = {.run = tell_deferred, .owner = owner},
        .node.key = {deferred->key, 2 + item->stored_id.size},
        .item = *item,
        .key = {item->inbox, (uint8_t)(item->may_be_gone | item->is_minor << 1)}};
    deferred->item.stored_id.data =
        memcpy(deferred->key + 2, item->stored_id.data, item->stored_id.size);
    if (ordered_find(all, deferred->node.key) != NULL) {
        free(deferred);
        return;
    }
    ordered_insert(all, &deferred->node);
    reader_post(reader_of_watchers(dispatch), &deferred->job);
}

/* Errors: also ERR_NOT_FOUND. */
static int tell_members_or_defer(struct dispatch *dispatch, const struct channel_news_item *item)
{
    struct telling telling = {dispatch->core->watches, item};
    struct channel_info channel;
    struct conversation conversation = {0};
    SCOPED(buf) memory = {};
    int rc = chat_find_kept_channel(dispatch->chat, item->stored_id, &channel);
    rc = rc == 0 ? chat_find_conversation(dispatch->chat, &channel, &memory) : rc;
    rc = rc == 0 ? RECORD_DECODE(conversation_record, buf_bytes(&memory), &conversation) : rc;
    const struct bytes key = conversation.owner;
    const uint32_t owner = key.size > 0 ? table_hash(key.data, key.size) : 0;
    if (rc != 0) {
        return rc;
    }
    uint32_t *visits = &telling.watches->visits[owner % OWNER_SLOTS];
    if (*visits >= OWNER_MEMBERS_MAX) {
        defer(dispatch, item, owner);
        return 0;
    }
    *visits += (uint32_t)conversation.member_count;
    return chat_walk_members(dispatch->chat, &channel, note_at_reader, &telling);
}

/* A deleted private channel has no members left, but there is an item for each of them. */
static int tell(struct dispatch *dispatch, const struct channel_news_item *item)
{
    struct telling telling = {dispatch->core->watches, item};
    if (item->is_own_rest || ordered_first(&telling.watches->by_reader) == NULL) {
        return 0;
    }
    if (item->subject != NULL) {
        return note_at_reader(&telling, item->subject, NULL);
    }
    if (item->is_topic) {
        if (!conversation_is_marked(item->stored_id)) {
            note_at_all(&dispatch->core->watches->personal, item);
        }
        return 0;
    }
    const struct watch_interest *first =
        watch_next_interest(&dispatch->core->watches->by_channel, item->stored_id, NULL);
    if (first != NULL) {
        watch_keywords_note(&dispatch->core->watches->keywords, dispatch, watch_scan_of(first));
    }
    note_at_interests(dispatch, item);
    note_at_all(&dispatch->core->watches->wide, item);
    if (!conversation_is_marked(item->stored_id)) {
        note_at_all(&dispatch->core->watches->narrow, item);
        return 0;
    }
    if (item->is_minor && !concerns_any(&dispatch->core->watches->narrow, item) &&
        !concerns_any(&dispatch->core->watches->personal, item)) {
        return 0; /* the interests had all whom it concerns */
    }
    int rc = tell_members_or_defer(dispatch, item);
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

static int compare_items(const void *a, const void *b)
{
    return bytes_compare(*(const struct bytes *)a, *(const struct bytes *)b);
}

/* Watchers read the current state, so each item is told once, in any order. */
static bool tell_all(struct dispatch *dispatch, struct bytes news)
{
    struct bytes *items = NULL;
    size_t count = 0;
    size_t capacity = 0;
    struct channel_news_item item;
    bool is_whole = true;
    for (struct bytes rest = news; is_whole && channel_news_next(&rest, &item); news = rest) {
        is_whole = ARRAY_RESERVE(&items, count, &capacity) == 0;
        if (is_whole) {
            items[count++] = (struct bytes){news.data, news.size - rest.size};
        }
    }
    if (count > 0) {
        qsort(items, count, sizeof(*items), compare_items);
    }
    for (size_t i = 0; is_whole && i < count; i++) {
        struct bytes one = items[i];
        if ((i == 0 || !bytes_equal(one, items[i - 1])) && channel_news_next(&one, &item)) {
            watch_journal_add(&dispatch->core->watches->journal, items[i]);
            is_whole = tell(dispatch, &item) == 0;
        }
    }
    free(items);
    return is_whole;
}

static void take_news(struct dispatch *dispatch)
{
    SCOPED(buf) news = {};
    struct channel_news_marks marks;
    bool is_whole = chat_take_news(dispatch->chat, &news, &marks);
    watch_journal_advance(&dispatch->core->watches->journal, &marks);
    memset(dispatch->core->watches->notes, 0, sizeof(dispatch->core->watches->notes));
    memset(dispatch->core->watches->visits, 0, sizeof(dispatch->core->watches->visits));
    is_whole = is_whole && tell_all(dispatch, buf_bytes(&news));
    if (!is_whole) {
        watch_journal_forget(&dispatch->core->watches->journal);
        fail_all(dispatch->core->watches);
    }
}

/* Comparing the record also notices a policy that a snapshot has brought. After a failed read, the
 * next sweep tries again. */
static void check_retention(struct dispatch *dispatch)
{
    struct watches *watches = dispatch->core->watches;
    struct retention_policy policy;
    if (chat_get_retention(dispatch->chat, &policy) != 0 ||
        memcmp(&policy, &watches->retention, sizeof(policy)) == 0) {
        return;
    }
    watches->retention = policy;
    for (struct ordered_node *node = ordered_first(&watches->by_reader); node != NULL;
         node = ordered_next(node)) {
        struct watch *watch = CONTAINER_OF(node, struct watch_name, by_reader)->watch;
        watch->has_retention_changed = true;
        watch_make_due(watch);
    }
}

/* The journal begins behind the log that a node applies at its start, so that clients load
 * everything again after a restart, which may have changed the configuration. */
static bool has_caught_up(struct dispatch *dispatch)
{
    struct node_status node;
    struct store_meta meta;
    pthread_mutex_lock(&dispatch->core->watch_lock);
    const bool is_attached = dispatch->node != NULL;
    pthread_mutex_unlock(&dispatch->core->watch_lock);
    if (!is_attached) {
        return false;
    }
    node_get_status(dispatch->node, &node);
    chat_get_meta(dispatch->chat, &meta);
    return node.leaderless_since_ns == 0 && meta.applied_term == node.raft.term &&
           meta.applied_index >= node.known_commit;
}

void watches_sweep(struct reader *reader, uint64_t now_ns)
{
    struct list *due = &reader->dispatch->core->watches->due;
    struct watch_journal *journal = &reader->dispatch->core->watches->journal;
    if (!journal->is_started && has_caught_up(reader->dispatch)) {
        watch_journal_start(journal, reader->dispatch->chat);
    }
    take_news(reader->dispatch);
    if (ordered_first(&reader->dispatch->core->watches->by_reader) != NULL) {
        check_retention(reader->dispatch);
    }
    for (struct list *link = due->next; link != due;) {
        struct watch *watch = LIST_ENTRY(link, struct watch, due_link);
        link = link->next;
        if (now_ns >= watch->sent_ns + WATCH_INTERVAL_NS) {
            list_remove(&watch->due_link);
            subscription_wake_watcher(watch->subscription);
        }
    }
}

/* ---- the life of a watcher ---- */

static void file(struct watch *watch)
{
    struct watches *watches = watches_of(watch);
    list_remove(&watch->link);
    if (watch->subscription->is_joined_only) {
        return;
    }
    watch_enlist(watch,
                 watch->lister.is_personal ? &watches->personal
                 : watch->lister.sees_all  ? &watches->wide
                                           : &watches->narrow,
                 &watch->link);
}

static void open_lister(const struct watch *watch, const struct dispatch_caller *caller,
                        struct channel_lister *out)
{
    channel_lister_open(watch->subscription->reader->dispatch, caller, watch_reader_id(watch), out);
    if (watch->subscription->events.is_personal) {
        out->is_personal = true;
    }
    if (out->is_personal || watch->subscription->is_joined_only) {
        out->sees_all = false;
        out->is_privileged = out->is_privileged && out->is_for_other;
    }
}

void watch_open(struct dispatch_subscription *subscription, const struct dispatch_caller *caller)
{
    struct dispatch *dispatch = subscription->reader->dispatch;
    struct watch *watch = NEW(struct watch);
    if (ordered_first(&dispatch->core->watches->by_reader) == NULL) {
        watch_journal_start(&dispatch->core->watches->journal, dispatch->chat);
        take_news(dispatch); /* what was lost before the first watcher concerns nobody */
        check_retention(dispatch);
    }
    watch->subscription = subscription;
    watch->phase = WATCH_LISTING;
    list_init(&watch->link);
    list_init(&watch->due_link);
    open_lister(watch, caller, &watch->lister);
    const struct reader_key reader = reader_key_of(bytes_of_text(watch_reader_id(watch)));
    for (size_t i = 0; i < 2; i++) {
        struct watch_name *name = &watch->names[i];
        memcpy(name->key, i == 0 ? watch->lister.reader : reader.bytes, ACCOUNT_KEY_BYTES);
        store_u64_be(name->key + ACCOUNT_KEY_BYTES, (uintptr_t)name);
        name->watch = watch;
        name->by_reader.key = (struct bytes){name->key, sizeof(name->key)};
        ordered_insert(&dispatch->core->watches->by_reader, &name->by_reader);
    }
    watch->by_channel = &dispatch->core->watches->by_channel;
    list_init(&watch->interests);
    watch->inbox.is_stale = watch_reader_id(watch)[0] != '\0' && !watch->lister.is_personal;
    file(watch);
    subscription->watch = watch;
}

static bool have_same_rights(const struct channel_lister *a, const struct channel_lister *b)
{
    const struct principal *first = a->view.principal;
    const struct principal *second = b->view.principal;
    if (first == NULL || second == NULL) {
        return first == second && a->is_limited == b->is_limited;
    }
    return a->view.rules == b->view.rules && principal_has_same_rights(first, second) &&
           a->is_for_other == b->is_for_other;
}

/* Notes the channels of one guest that the other lacks, as the watch's lister sees them. */
static void note_difference(struct watch *watch, const struct principal_guest *guest,
                            const struct principal_guest *other, bool may_be_gone)
{
    for (size_t i = 0; i < guest->channel_count; i++) {
        if (!auth_guest_has(other, guest->channels[i])) {
            watch_note(watch, &(struct channel_news_item){.stored_id = guest->channels[i],
                                                          .may_be_gone = may_be_gone});
        }
    }
}

/* A guest's channels are known by name, so nothing has to be listed again. A listing would also
 * miss those that the guest has left, or that are deleted. */
static void renew_guest(struct watch *watch, struct channel_lister *now)
{
    struct channel_lister before = watch->lister;
    note_difference(watch, before.view.principal->guest, now->view.principal->guest, true);
    watch->lister = *now;
    note_difference(watch, now->view.principal->guest, before.view.principal->guest, false);
    note_inbox(watch, NEWS_INBOX);
    channel_lister_close(&before);
}

bool watch_renew(struct watch *watch, const struct dispatch_caller *caller)
{
    struct channel_lister now;
    open_lister(watch, caller, &now);
    if (have_same_rights(&watch->lister, &now)) {
        channel_lister_close(&now);
        return false;
    }
    if (watch->phase != WATCH_FORMER && principal_is_guest(watch->lister.view.principal) &&
        principal_is_guest(now.view.principal) && watch->lister.is_for_other == now.is_for_other &&
        memcmp(watch->lister.reader, now.reader, sizeof(now.reader)) == 0) {
        renew_guest(watch, &now);
        return true;
    }
    if (watch->phase == WATCH_FORMER) {
        channel_lister_close(&watch->lister); /* nothing was sent with it */
    } else {
        watch->former = watch->lister;
        watch->former_index = chat_applied(watch->subscription->reader->dispatch->chat);
    }
    watch->lister = now;
    file(watch);
    watch->phase = WATCH_FORMER;
    buf_finish(&watch->cursor);
    note_inbox(watch, NEWS_INBOX);
    watch_make_due(watch);
    return true;
}

void watch_close(struct watch *watch)
{
    if (watch == NULL) {
        return;
    }
    for (size_t i = 0; i < 2; i++) {
        ordered_remove(&watches_of(watch)->by_reader, &watch->names[i].by_reader);
    }
    for (struct list *link; (link = list_pop_front(&watch->interests)) != NULL;) {
        watch_drop_interest(LIST_ENTRY(link, struct watch_interest, link));
    }
    list_remove(&watch->link);
    list_remove(&watch->due_link);
    channel_lister_close(&watch->lister);
    channel_lister_close(&watch->former);
    buf_finish(&watch->cursor);
    buf_finish(&watch->changed);
    unread_progress_finish(&watch->progress);
    watch->subscription->watch = NULL;
    free(watch);
}
