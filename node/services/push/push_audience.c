/* An array that is sorted, and rid of duplicates, whenever it has doubled. */
#include "services/push/push_audience.h"

#include "base/array.h"
#include "base/table_hash.h"
#include "chat/channels/conversation_queries.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

static uint32_t owner_of_channel(struct chat *chat, const struct channel_info *channel)
{
    SCOPED(buf) value = {};
    struct conversation conversation = {0};
    const bool has_owner =
        chat_find_conversation(chat, channel, &value) == 0 &&
        RECORD_DECODE(conversation_record, buf_bytes(&value), &conversation) == 0 &&
        conversation.owner.size > 0;
    return has_owner ? table_hash(conversation.owner.data, conversation.owner.size) : 0;
}

/* A post to a hook can have any author, and does not name the hook's creator. A member creates
 * hooks only in their own channels, so the channel's owner is charged. */
static uint32_t owner_of_message(struct chat *chat, const struct channel_info *channel,
                                 const struct message *message)
{
    if (message->is_from_hook) {
        return owner_of_channel(chat, channel);
    }
    uint8_t key[ACCOUNT_KEY_BYTES];
    account_subject_key(
        message->sender_size > 0 ? message_sender_id(message) : message_author_id(message), key);
    return table_hash(key, sizeof(key));
}

uint32_t push_owner_of(struct chat *chat, const struct channel_info *channel, uint64_t sequence)
{
    const struct channel_key key = channel_whole_key_of(channel);
    struct message_page *page = NULL;
    const bool exists = chat_read_page(chat, &key, sequence - 1, 1, &page) == 0 && page->count > 0;
    const uint32_t owner = exists ? owner_of_message(chat, channel, page->messages[0]) : 0;
    page_unref(page);
    return owner;
}

struct step {
    struct push_audience *audience;
    struct chat *chat;
    const struct channel_info *channel;
    uint64_t sequence; /* of the last message */
    uint32_t owner;
};

static int add_recipient(void *context, const struct reader_key *reader, uint64_t sequence)
{
    struct step *step = context;
    struct push_audience *audience = step->audience;
    if (sequence != step->sequence) {
        step->sequence = sequence;
        step->owner = push_owner_of(step->chat, step->channel, sequence);
    }
    int rc = ARRAY_RESERVE(&audience->recipients, audience->count, &audience->capacity);
    if (rc == 0) {
        audience->recipients[audience->count++] =
            (struct push_recipient){.owner = step->owner, .reader = *reader};
    }
    return rc;
}

static int add_keyword_hit(void *context, const struct reader_key *reader,
                           const struct message *entry)
{
    struct push_audience *audience = ((struct step *)context)->audience;
    const int rc = add_recipient(context, reader, entry->sequence);
    if (rc == 0) {
        audience->recipients[audience->count - 1].keyword_end = entry->sequence;
    }
    return rc;
}

static int compare_recipients(const void *a, const void *b)
{
    const struct push_recipient *first = a;
    const struct push_recipient *second = b;
    if (first->owner != second->owner) {
        return first->owner < second->owner ? -1 : 1;
    }
    return memcmp(&first->reader, &second->reader, sizeof(first->reader));
}

static void remove_duplicates(struct push_audience *audience)
{
    struct push_recipient *recipients = audience->recipients;
    size_t kept = 1;
    qsort(recipients, audience->count, sizeof(*recipients), compare_recipients);
    for (size_t i = 1; i < audience->count; i++) {
        struct push_recipient *last = &recipients[kept - 1];
        if (compare_recipients(last, &recipients[i]) != 0) {
            recipients[kept++] = recipients[i];
        } else {
            last->keyword_end = MAX(last->keyword_end, recipients[i].keyword_end);
        }
    }
    audience->count = audience->sorted_count = kept;
}

int push_audience_collect(struct push_audience *audience, struct chat *chat,
                          const struct channel_info *channel, struct keyword_table *keywords,
                          struct push_range *range)
{
    struct step step = {.audience = audience, .chat = chat, .channel = channel};
    int rc = 0;
    audience->matched_end = MAX(audience->matched_end, range->after);
    if (audience->matched_end < range->end) {
        rc = keyword_table_refresh(keywords, chat);
    }
    if (rc == 0) {
        rc = keyword_table_scan(keywords, chat, channel, &audience->matched_end, range->end,
                                add_keyword_hit, &step);
    }
    if (rc == 0 && audience->matched_end == range->end) {
        rc = chat_walk_push_audience(chat, channel, range, &audience->walk, add_recipient, &step);
    }
    if (audience->count > (audience->walk.is_done ? 1 : 2) * audience->sorted_count) {
        remove_duplicates(audience);
    }
    return rc;
}

void push_audience_finish(struct push_audience *audience)
{
    free(audience->recipients);
}
