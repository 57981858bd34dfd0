/* Resumes a watcher from its cursor. Instead of listing the reader's channels, it takes an interest
 * in them by id, and is then told the journal's news, as if it had never left. Whatever is in doubt
 * ends in a listing. */
#include "base/errors.h"
#include "chat/channels/conversation_queries.h"
#include "dispatch/subscriptions/watch.h"

#include <string.h>

/* Channels of one reader. They are adopted in a single turn, for which all other watchers wait. A
 * listing is not limited, because it takes many turns. */
#define ADOPTED_MAX 4096

/* The client may have this channel, and hears if it is gone. */
static struct watch_interest *assume_shown(struct watch *watch, struct bytes stored_id)
{
    struct watch_interest *interest = watch_add_interest(watch, stored_id, true);
    if (interest != NULL) {
        interest->is_shown = true;
    } else {
        watch->has_failed = true;
    }
    return interest;
}

static void adopt(struct watch *watch, struct chat *chat, struct bytes ids, bool is_private)
{
    for (struct bytes id; account_list_next(&ids, &id);) {
        struct private_id memory;
        if (is_private || channel_lister_sees_public(&watch->lister, id)) {
            struct watch_interest *interest =
                assume_shown(watch, is_private ? conversation_mark_id(id, &memory) : id);
            if (interest != NULL) {
                watch_keywords_adopt(interest, chat);
            }
        }
    }
}

/* Errors: ERR_FULL (the reader has too many channels), those of the store. */
static int adopt_all(struct watch *watch, const struct chat_reader *reader)
{
    struct chat *chat = watch->subscription->reader->dispatch->chat;
    const struct bytes prefix = bytes_of_text(watch_prefix(watch));
    SCOPED(buf) joined = {};
    SCOPED(buf) own = {};
    int rc = chat_list_joined(chat, reader, (struct bytes){0}, prefix, ADOPTED_MAX + 1, &joined);
    if (rc == 0 && watch->lister.sees_own) {
        rc = chat_list_private(chat, watch->lister.reader, (struct bytes){0}, prefix,
                               ADOPTED_MAX + 1, &own);
    }
    if (rc != 0) {
        return rc;
    }
    if (account_list_count(buf_bytes(&joined)) + account_list_count(buf_bytes(&own)) >
        ADOPTED_MAX) {
        return ERR_FULL;
    }
    adopt(watch, chat, buf_bytes(&joined), false);
    adopt(watch, chat, buf_bytes(&own), true);
    return 0;
}

static bool names_reader(const struct watch *watch, const struct channel_news_item *item)
{
    return memcmp(item->subject, watch->names[0].key, ACCOUNT_KEY_BYTES) == 0 ||
           memcmp(item->subject, watch->names[1].key, ACCOUNT_KEY_BYTES) == 0;
}

/* Nothing records who had joined a public channel that has been deleted. */
static void replay_item(struct watch *watch, struct channel_news_item item)
{
    const bool is_private = conversation_is_marked(item.stored_id);
    if (item.may_be_gone && item.inbox == 0 &&
        (is_private ? item.subject != NULL
                    : channel_lister_sees_public(&watch->lister, item.stored_id))) {
        (void)assume_shown(watch, item.stored_id);
    }
    if (item.subject != NULL || watch_find_interest(watch, item.stored_id) != NULL) {
        item.is_minor = false;
        watch_note(watch, &item);
    }
}

/* The earlier stream has not reported the rest, nor with badges_only any minor news. */
static void replay(struct watch *watch, const struct watch_journal *journal)
{
    struct watch_resume *resume = &watch->resume;
    const struct watch_position *from = &resume->from;
    const bool has_lagged = watch->subscription->is_badges_only;
    resume->has_rest_changed = from->begun < journal->floor || from->begun < journal->marks.rest;
    LIST_FOR_EACH (link, &journal->entries) {
        const struct watch_journal_entry *entry =
            LIST_ENTRY(link, const struct watch_journal_entry, link);
        const struct channel_news_item *item = &entry->item;
        if (entry->index <= from->begun && entry->index <= from->index) {
            break;
        }
        if (item->is_topic || (item->subject != NULL && !names_reader(watch, item))) {
            continue;
        }
        if (item->is_own_rest) {
            resume->has_rest_changed |= entry->index > from->begun;
        } else if (entry->index > from->index || (item->is_minor && has_lagged)) {
            replay_item(watch, *item);
        }
    }
}

/* Mentions of everyone take a look-up in each joined channel. They are counted only if there is
 * news for the inbox, or if the other items do not add up to the cursor's count. */
static int catch_up(struct watch *watch, const struct watch_journal *journal,
                    const struct chat_reader *reader)
{
    struct watch_resume *resume = &watch->resume;
    struct watch_inbox *inbox = &watch->inbox;
    bool has_changed;
    inbox->skips_everyone = true;
    const int rc = watch_count_inbox(watch, reader, &has_changed);
    const bool adds_up = inbox->unread == resume->from.inbox_unread;
    inbox->skips_everyone = false;
    inbox->rest_until_ns = 0;
    inbox->unread = resume->from.inbox_unread;
    replay(watch, journal);
    resume->has_inbox_changed = inbox->is_stale;
    inbox->is_stale |= !adds_up;
    return rc;
}

/* Leaves the watcher as a new one is. */
static void give_up(struct watch *watch)
{
    for (struct list *link; (link = list_pop_front(&watch->interests)) != NULL;) {
        watch_drop_interest(LIST_ENTRY(link, struct watch_interest, link));
    }
    buf_finish(&watch->changed);
    watch->merged_bytes = 0;
    watch->must_list = watch->has_failed = false;
    watch->inbox = (struct watch_inbox){.is_stale = true};
    watch->resume.state = RESUME_NONE;
}

void watch_resume_open(struct watch *watch)
{
    const struct dispatch_subscription *subscription = watch->subscription;
    struct watch_resume *resume = &watch->resume;
    resume->position.begun = chat_applied(subscription->reader->dispatch->chat);
    watch_resume_renew(watch);
    const char *prefix = watch_prefix(watch);
    if (resume->has_key &&
        watch_cursor_read(watch, bytes_of_text(prefix + strlen(prefix) + 1), &resume->from)) {
        resume->state = RESUME_ASKED;
    }
}

void watch_resume_renew(struct watch *watch)
{
    struct watch_resume *resume = &watch->resume;
    if (resume->state == RESUME_ASKED || resume->state == RESUME_ADOPTED) {
        give_up(watch);
    }
    resume->has_key = watch->subscription->wants_cursor && watch_cursor_derive_key(watch);
    resume->position.index = 0;
}

int watch_resume_step(struct watch *watch, const struct chat_reader *reader)
{
    struct watch_resume *resume = &watch->resume;
    const struct watch_journal *journal = watch_journal_of(watch);
    if (resume->state != RESUME_ASKED && resume->state != RESUME_ADOPTED) {
        return 0;
    }
    if (resume->from.index < journal->floor || reader->is_migrating) {
        give_up(watch);
        return 0;
    }
    if (resume->state == RESUME_ASKED) {
        const int rc = adopt_all(watch, reader);
        if (rc == ERR_FULL) {
            give_up(watch);
            return 0;
        }
        if (rc != 0) {
            return rc;
        }
        resume->state = RESUME_ADOPTED;
        resume->adopted_index = chat_applied(watch->subscription->reader->dispatch->chat);
    }
    /* Only the journal can tell of a channel that was lost just before the adoption. */
    if (journal->marks.applied < resume->adopted_index) {
        return ERR_BUSY;
    }
    const int rc = catch_up(watch, journal, reader);
    if (watch->has_failed || watch->must_list) {
        give_up(watch);
    } else {
        resume->state = RESUME_DONE;
        watch->phase = WATCH_CHANGES;
        watch->has_deferred = resume->from.has_deferred;
    }
    return rc;
}

bool watch_resume_advance(struct watch *watch)
{
    struct watch_position *position = &watch->resume.position;
    if (!watch->resume.has_key || !watch->is_complete || watch->phase != WATCH_CHANGES) {
        return false;
    }
    if (watch->changed.size == 0 && !watch->must_list && !watch->inbox.is_stale &&
        watch_has_heard_all(watch)) {
        position->index = watch_journal_of(watch)->marks.applied;
        position->inbox_unread = watch->inbox.unread;
        position->has_deferred = watch->has_deferred;
    }
    return position->index != 0;
}
