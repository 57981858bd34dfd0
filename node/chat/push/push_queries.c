/* Queries about subscriptions, and about whom messages concern. */
#include "chat/push/push_queries.h"

#include "base/errors.h"
#include "chat/attention/attention_queries.h"
#include "chat/channels/conversation_queries.h"
#include "chat/messages/history.h"
#include "chat/messages/records.h"
#include "chat/scheduled/reminder.h"
#include "chat/streams/stream.h"

#include <string.h>

int chat_find_push_key(struct chat *chat, uint8_t out[PUSH_KEY_BYTES])
{
    const struct record_key key = RECORD_KEY(push_key_record);
    SCOPED(buf) value = {};
    int rc = chat_get_value(chat, record_key_bytes(&key), &value);
    rc = rc == 0 && value.size != PUSH_KEY_BYTES ? ERR_CORRUPT : rc;
    if (rc == 0) {
        memcpy(out, value.data, PUSH_KEY_BYTES);
    }
    return rc;
}

int chat_find_push_position(struct chat *chat, uint64_t *out_ms, struct buf *backlog)
{
    const struct record_key key = RECORD_KEY(push_position_record);
    SCOPED(buf) value = {};
    int rc = chat_get_value(chat, record_key_bytes(&key), &value);
    rc = rc == 0 && value.size < sizeof(*out_ms) ? ERR_CORRUPT : rc;
    if (rc == 0) {
        buf_append(backlog, value.data + sizeof(*out_ms), value.size - sizeof(*out_ms));
        rc = buf_failed(backlog) ? ERR_NOMEM : 0;
    }
    if (rc == 0) {
        *out_ms = load_u64(value.data);
    }
    return rc;
}

static int find_any(struct chat *chat, struct record_key prefix)
{
    return chat_next_record(chat, &prefix, &(struct record_key){0}, NULL);
}

int chat_find_any_push_account(struct chat *chat)
{
    return find_any(chat, RECORD_PREFIX(push_account_record));
}

int chat_find_push_account(struct chat *chat, const struct reader_key *reader, struct buf *memory,
                           struct push_account *out)
{
    return CHAT_READ(chat, memory, out, push_account_record, reader);
}

static bool is_news(const struct message *message, struct bytes user_id)
{
    return stream_is_whole_message(message) && !message->is_deleted && !message->is_thread_only &&
           !message_is_imported(message) && !message_is_aside(message) &&
           (user_id.size == 0 || message->is_from_hook || message_is_reminder(message) ||
            (!bytes_equal(message_author_id(message), user_id) &&
             !bytes_equal(message_sender_id(message), user_id)));
}

int chat_find_push_message(struct chat *chat, const struct channel_info *channel, uint64_t after,
                           uint64_t end, struct bytes user_id, size_t scanned_max, uint64_t *out)
{
    enum { PAGE_MESSAGES = 100 };
    *out = 0;
    /* The newest one is the usual result, so it is read alone. */
    for (size_t scanned = 0, limit = 1; *out == 0 && end > after && scanned < scanned_max;
         limit = PAGE_MESSAGES) {
        struct message_page *page = NULL;
        bool has_more;
        int rc = history_read_before(chat, channel, end + 1,
                                     limit < end - after ? limit : end - after, &page, &has_more);
        if (rc != 0 || page == NULL || page->count == 0) {
            page_unref(page);
            return rc == ERR_TRIMMED ? 0 : rc;
        }
        for (size_t i = 0; i < page->count; i++) {
            const struct message *message = page->messages[i];
            *out =
                message->sequence > after && is_news(message, user_id) ? message->sequence : *out;
        }
        scanned += page->count;
        end = page->messages[0]->sequence - 1;
        page_unref(page);
    }
    return 0;
}

/* ---- the audience ---- */

#define STEP_RECORDS 64 /* or messages */

struct audience {
    struct chat *chat;
    const struct channel_info *channel;
    struct push_range *range;
    chat_audience_fn each;
    void *context;
    struct push_audience_walk *walk;
    uint64_t sequence; /* of the message whose readers are being walked */
    size_t record_count;
    struct {
        uint64_t root;
        uint64_t sequence;
    } replies[STEP_RECORDS]; /* the newest of each thread */
    size_t reply_count;
};

static int take_reader(void *context, struct bytes key, struct bytes value)
{
    const struct audience *audience = context;
    struct reader_key reader;
    if (key.size < sizeof(reader)) {
        return ERR_CORRUPT;
    }
    memcpy(&reader, (const uint8_t *)key.data + key.size - sizeof(reader), sizeof(reader));
    return audience->each(audience->context, &reader, audience->sequence);
}

/* For records whose keys end with a reader. */
static int walk_readers(struct audience *audience, struct record_key prefix)
{
    return chat_walk_records(audience->chat, NULL, prefix, SIZE_MAX, take_reader, audience);
}

static int take_member(void *context, const uint8_t key[ACCOUNT_KEY_BYTES],
                       const struct channel_member *member)
{
    const struct audience *audience = context;
    const struct reader_key reader = reader_key_of(member->subject);
    return audience->each(audience->context, &reader, audience->sequence);
}

static int walk_joined(struct audience *audience)
{
    const uint64_t life = channel_info_life(audience->channel);
    return channel_is_private(audience->channel)
               ? chat_walk_members(audience->chat, audience->channel, take_member, audience)
               : walk_readers(audience, RECORD_PREFIX(channel_settings_record, life));
}

static void note_reply(struct audience *audience, uint64_t root, uint64_t sequence)
{
    size_t at = 0;
    while (at < audience->reply_count && audience->replies[at].root != root) {
        at++;
    }
    audience->reply_count += at == audience->reply_count;
    audience->replies[at].root = root;
    audience->replies[at].sequence = sequence;
}

static int add_recipients(struct audience *audience, uint64_t sequence, struct bytes value)
{
    struct recipients recipients;
    int rc = RECORD_DECODE(recipients_record, value, &recipients);
    if (rc != 0) {
        return rc;
    }
    const struct recipient *readers = recipients.readers.data;
    for (size_t i = 0; rc == 0 && i < recipients.readers.size / sizeof(*readers); i++) {
        rc = audience->each(audience->context, &readers[i].key, sequence);
    }
    if ((recipients.flags & RECIPIENTS_EVERYONE) != 0) {
        audience->walk->everyone_sequence = sequence;
    }
    if (recipients.root != 0) {
        note_reply(audience, recipients.root, sequence);
    }
    return rc;
}

static int take_stream_end(struct audience *audience, uint64_t sequence, struct bytes value)
{
    struct push_range *range = audience->range;
    struct stream_number answer;
    SCOPED(buf) memory = {};
    int rc = RECORD_DECODE(stream_end_record, value, &answer);
    if (rc != 0 || answer.value == 0) {
        return rc;
    }
    if (answer.value + range->look_back <= range->after) {
        range->look_back = range->after + 1 - answer.value;
    }
    rc = chat_read_record(
        audience->chat,
        RECORD_KEY(recipients_record, channel_info_life(audience->channel), answer.value), &memory);
    return rc == 0 ? add_recipients(audience, sequence, buf_bytes(&memory)) : rc;
}

/* Other records about messages lie between those of recipients. */
static int take_recipients(void *context, struct bytes key, struct bytes value)
{
    struct audience *audience = context;
    const uint64_t sequence = record_target(key);
    const struct record_key wanted = RECORD_KEY(recipients_record, record_life(key), sequence);
    const struct record_key end = RECORD_KEY(stream_end_record, record_life(key), sequence);
    if (sequence > audience->range->end) {
        return ERR_CLOSED;
    }
    if (key.size > sizeof(audience->walk->key.data)) {
        return ERR_CORRUPT;
    }
    audience->record_count++;
    audience->walk->key.size = key.size;
    memcpy(audience->walk->key.data, key.data, key.size);
    if (bytes_equal(key, record_key_bytes(&end))) {
        return take_stream_end(audience, sequence, value);
    }
    return bytes_equal(key, record_key_bytes(&wanted)) ? add_recipients(audience, sequence, value)
                                                       : 0;
}

static int walk_recipients(struct audience *audience, uint64_t life)
{
    const struct record_key prefix = records_of_messages(life);
    struct record_key from = audience->walk->key;
    if (from.size == 0) {
        uint8_t first[sizeof(uint64_t)];
        store_u64_be(first, audience->range->after + 1);
        from = prefix;
        record_key_extend(&from, first, sizeof(first));
    }
    int rc =
        chat_walk_records(audience->chat, &from, prefix, STEP_RECORDS, take_recipients, audience);
    audience->walk->is_done = audience->record_count < STEP_RECORDS;
    record_skip_redundant_reactions(&audience->walk->key);
    return rc == ERR_CLOSED ? 0 : rc;
}

/* The followers of a thread that is not crowded are among the recipients. */
static int walk_crowd(struct audience *audience, uint64_t life, uint64_t root)
{
    struct thread thread;
    int rc = CHAT_READ(audience->chat, NULL, &thread, thread_record, life, root);
    return rc == 0 && thread.is_crowded != 0
               ? walk_readers(audience, RECORD_PREFIX(follower_record, life, root))
               : rc;
}

int chat_find_push_flags(struct chat *chat, const struct channel_info *channel, uint32_t *out)
{
    SCOPED(buf) value = {};
    struct conversation conversation = {0};
    int rc = channel_is_private(channel) ? chat_find_conversation(chat, channel, &value) : 0;
    rc = rc == 0 ? RECORD_DECODE(conversation_record, buf_bytes(&value), &conversation) : rc;
    *out = conversation.flags & (CONVERSATION_IS_DIRECT | CONVERSATION_HAS_END_USERS);
    return rc;
}

static bool is_searching(const struct push_range *range, const struct push_audience_walk *walk)
{
    return range->plain_end == 0 && walk->searched_count < range->end - range->after;
}

static int search_plain_end(struct audience *audience, struct push_range *range, bool is_for_all)
{
    const uint64_t life = channel_info_life(audience->channel);
    const uint64_t end = range->end - audience->walk->searched_count;
    const uint64_t after = end - range->after > STEP_RECORDS ? end - STEP_RECORDS : range->after;
    int rc = is_for_all ? 0 : find_any(audience->chat, RECORD_PREFIX(notify_all_record, life));
    if (rc == 0) {
        rc = chat_find_push_message(audience->chat, audience->channel, after, end,
                                    (struct bytes){0}, SIZE_MAX, &range->plain_end);
    }
    audience->walk->searched_count = range->end - (rc == 0 ? after : range->after);
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

int chat_walk_push_audience(struct chat *chat, const struct channel_info *channel,
                            struct push_range *range, struct push_audience_walk *walk,
                            chat_audience_fn each, void *context)
{
    struct audience audience = {.chat = chat,
                                .channel = channel,
                                .range = range,
                                .each = each,
                                .context = context,
                                .walk = walk};
    const uint64_t life = channel_info_life(channel);
    uint32_t flags;
    int rc = chat_find_push_flags(chat, channel, &flags);
    const bool is_for_all = flags != 0;
    if (rc == 0 && is_searching(range, walk)) {
        rc = search_plain_end(&audience, range, is_for_all);
    }
    if (rc != 0 || is_searching(range, walk)) {
        return rc;
    }
    rc = walk_recipients(&audience, life);
    for (size_t i = 0; rc == 0 && i < audience.reply_count; i++) {
        audience.sequence = audience.replies[i].sequence;
        rc = walk_crowd(&audience, life, audience.replies[i].root);
    }
    if (rc == 0 && walk->is_done && walk->everyone_sequence != 0) {
        audience.sequence = walk->everyone_sequence;
        rc = walk_joined(&audience);
    }
    if (rc == 0 && walk->is_done && range->plain_end != 0) {
        audience.sequence = range->plain_end;
        rc = is_for_all ? walk_joined(&audience)
                        : walk_readers(&audience, RECORD_PREFIX(notify_all_record, life));
    }
    return rc;
}
