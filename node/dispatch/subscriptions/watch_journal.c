/* An index of the items, and a list of them by age. */
#include "dispatch/subscriptions/watch_journal.h"

#include "chat/chat.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

void watch_journal_init(struct watch_journal *journal)
{
    *journal = (struct watch_journal){.floor = UINT64_MAX};
    list_init(&journal->entries);
}

void watch_journal_finish(struct watch_journal *journal)
{
    for (struct list *link; (link = list_pop_front(&journal->entries)) != NULL;) {
        free(LIST_ENTRY(link, struct watch_journal_entry, link));
    }
}

void watch_journal_start(struct watch_journal *journal, struct chat *chat)
{
    if (!journal->is_started) {
        journal->is_started = true;
        chat_record_news(chat);
        journal->floor = chat_applied(chat);
    }
}

void watch_journal_advance(struct watch_journal *journal, const struct channel_news_marks *marks)
{
    journal->marks = *marks;
    journal->floor = MAX(journal->floor, marks->unknown);
}

void watch_journal_forget(struct watch_journal *journal)
{
    journal->floor = MAX(journal->floor, journal->marks.applied);
}

static void drop_oldest(struct watch_journal *journal)
{
    struct watch_journal_entry *oldest =
        LIST_ENTRY(journal->entries.prev, struct watch_journal_entry, link);
    journal->floor = MAX(journal->floor, oldest->index);
    ordered_remove(&journal->by_item, &oldest->by_item);
    list_remove(&oldest->link);
    journal->count--;
    free(oldest);
}

/* Returns NULL without memory. */
static struct watch_journal_entry *create_entry(struct watch_journal *journal, struct bytes encoded)
{
    struct watch_journal_entry *entry = calloc(1, sizeof(*entry) + encoded.size);
    if (entry == NULL) {
        return NULL;
    }
    encoded.data = memcpy(entry->encoded, encoded.data, encoded.size);
    entry->by_item.key = encoded;
    (void)channel_news_next(&encoded, &entry->item);
    list_init(&entry->link);
    ordered_insert(&journal->by_item, &entry->by_item);
    if (++journal->count > WATCH_JOURNAL_ITEMS_MAX) {
        drop_oldest(journal);
    }
    return entry;
}

void watch_journal_add(struct watch_journal *journal, struct bytes encoded_item)
{
    struct ordered_node *known = ordered_find(&journal->by_item, encoded_item);
    struct watch_journal_entry *entry =
        known != NULL ? CONTAINER_OF(known, struct watch_journal_entry, by_item)
                      : create_entry(journal, encoded_item);
    if (entry == NULL) {
        watch_journal_forget(journal);
        return;
    }
    entry->index = journal->marks.applied;
    list_remove(&entry->link);
    list_push_front(&journal->entries, &entry->link);
}
