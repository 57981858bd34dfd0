/* The recipients of messages, and the inboxes that are derived from them. */
#include "chat/attention/reader_records.h"
#include "chat/messages/records.h"

#include <string.h>

/* ---- recipients ---- */

struct draft {
    struct checker *checker;
    const struct checked_channel *channel;
    const struct message *message;
    uint64_t flags;
    size_t count;
    struct recipient readers[ATTENTION_RECIPIENTS_MAX];
};

/* Whether a reader could see the message when it was sent is known only from their inbox. */
static void add_if_indexed(struct draft *draft, struct reader_key reader, unsigned cause)
{
    const struct message *message = draft->message;
    if (!checker_has(draft->checker,
                     RECORD_KEY(inbox_item_record, &reader, (uint64_t)message->timestamp_ms,
                                draft->channel->life, message->sequence))) {
        return;
    }
    size_t i = 0;
    while (i < draft->count && memcmp(&draft->readers[i].key, &reader, sizeof(reader)) != 0) {
        i++;
    }
    if (i < ATTENTION_RECIPIENTS_MAX) {
        draft->readers[i].key = reader;
        draft->readers[i].causes |= (uint8_t)cause;
        draft->count += i == draft->count;
    }
}

/* `text` is the message or its latest edit. */
static void add_mentions(struct draft *draft, const struct message *text)
{
    struct message_mentions mentions = message_mentions(text);
    draft->flags |= text->mentions_everyone ? RECIPIENTS_EVERYONE : 0;
    for (struct bytes id; account_list_next(&mentions.user_ids, &id) ||
                          account_list_next(&mentions.member_ids, &id);) {
        add_if_indexed(draft, reader_key_of(id), RECIPIENT_MENTIONED);
    }
}

static void add_latest_mentions(struct draft *draft)
{
    const struct record_key key =
        RECORD_KEY(edit_list_record, draft->channel->life, draft->message->sequence);
    const struct bytes edits = checker_get(draft->checker, key);
    struct message *edit = edits.size == 0
                               ? NULL
                               : checker_message(draft->checker, draft->channel,
                                                 load_u64((const uint8_t *)edits.data + edits.size -
                                                          sizeof(uint64_t)));
    add_mentions(draft, edit != NULL ? edit : draft->message);
    message_unref(edit);
}

static void add_replied_to(struct draft *draft)
{
    const struct message *message = draft->message;
    struct message *target =
        message->target_sequence != message->thread_sequence && message->has_mentioned
            ? checker_message(draft->checker, draft->channel, message->target_sequence)
            : NULL;
    if (target != NULL) {
        add_if_indexed(draft, reader_key_of(message_author_id(target)), RECIPIENT_REPLIED_TO);
    }
    message_unref(target);
}

static void add_followers(struct draft *draft)
{
    const struct message *message = draft->message;
    CHECKER_EACH (draft->checker, record, follower_record, draft->channel->life,
                  message->thread_sequence) {
        add_if_indexed(draft, *attention_reader_of(record), RECIPIENT_FOLLOWING);
    }
}

static void require_deleted(struct checker *checker, uint64_t life, uint64_t sequence,
                            uint64_t root)
{
    const struct recipients deleted = {.root = root, .flags = RECIPIENTS_DELETED};
    CHECKER_REQUIRE(checker, &deleted, recipients_record, life, sequence);
}

static void require_recipients(struct checker *checker, const struct checked_channel *channel,
                               const struct message *message)
{
    const uint64_t root = message->thread_sequence;
    if (message->kind != MESSAGE_PLAIN ||
        checker_has(checker, RECORD_KEY(recipients_record, channel->life, message->sequence))) {
        return;
    }
    if (message->is_deleted) {
        if (root != 0) {
            require_deleted(checker, channel->life, message->sequence, root);
        }
        return;
    }
    struct draft draft = {checker, channel, message,
                          .flags = message->is_thread_only ? RECIPIENTS_THREAD_ONLY : 0};
    if (!message_is_imported(message) && !message_is_aside(message)) {
        add_latest_mentions(&draft);
        add_replied_to(&draft);
        if (root != 0) {
            add_followers(&draft);
        }
    } else if (root != 0) {
        draft.flags |= RECIPIENTS_IMPORTED;
    }
    if (draft.count > 0 || draft.flags != 0 || root != 0) {
        const struct reader_key author = reader_key_of(message_author_id(message));
        const struct recipients recipients = {
            .time_ms = (uint64_t)message->timestamp_ms,
            .root = root,
            .flags = draft.flags,
            .author = {&author, sizeof(author)},
            .stored_id = channel->id,
            .readers = {draft.readers, draft.count * sizeof(*draft.readers)},
        };
        CHECKER_REQUIRE(checker, &recipients, recipients_record, channel->life, message->sequence);
    }
}

/* Most messages concern nobody, and cost no look-up. */
static void look_at_message(struct checker *checker, const struct checked_channel *channel,
                            const struct message *message)
{
    const bool has_mentions = message->mentions_size > 0 || message->mentions_everyone;
    if (message->kind == MESSAGE_EDIT && has_mentions) {
        struct message *target = checker_message(checker, channel, message->target_sequence);
        if (target != NULL) {
            require_recipients(checker, channel, target);
        }
        message_unref(target);
    } else if (has_mentions || message->target_sequence != 0) {
        require_recipients(checker, channel, message);
    }
}

/* A message that salvage has lost counts as deleted. */
static void withdraw_if_deleted(struct checker *checker, const struct record *record)
{
    const struct checked_channel *channel = checker_channel(checker, record->parts.life);
    struct message *message =
        channel != NULL ? checker_message(checker, channel, record->parts.sequence) : NULL;
    if (message != NULL && message->is_deleted) {
        struct recipients recipients;
        CHECKER_DECODE(recipients_record, record, &recipients);
        require_deleted(checker, channel->life, message->sequence, recipients.root);
    }
    message_unref(message);
}

static void reconcile_recipients(struct checker *checker)
{
    CHECKER_EACH (checker, record, recipients_record) {
        withdraw_if_deleted(checker, record);
    }
    messages_check_each(checker, look_at_message);
}

static const struct record_field recipients_fields[] = {
    RECORD_NUMBER(recipients, time_ms),
    RECORD_NUMBER(recipients, root),
    RECORD_NUMBER(recipients, flags),
    RECORD_FIELD(recipients, author, sizeof(struct reader_key), MEANS_READER),
    RECORD_FIELD(recipients, stored_id, STORE_ID_BYTES_MAX, MEANS_CHANNEL_ID),
    RECORD_BYTES(recipients, readers, ATTENTION_RECIPIENTS_MAX * sizeof(struct recipient)),
};

const struct record_type recipients_record = {
    .name = "recipients",
    .format = 10,
    .key = {KEY_TAG("m"), KEY_LIFE, KEY_SEQUENCE, KEY_TAG("n")},
    .value = {VALUE_STRUCT(recipients, recipients_fields)},
    .on_export = NOT_EXPORTED,
    .if_lost = "rebuilt from the message, for those who have it in their inbox",
    .reconcile = reconcile_recipients,
    .on_erasure = POLICY_CHANGED("cleared for an erased message; others keep a hash of the id"),
    .on_channel_deletion = POLICY_REMOVED,
    .on_restore = RESTORE_KEEPS,
    .is_stale = messages_is_gone,
};

/* ---- mentions of everyone ---- */

static void expect_mentions(struct checker *checker, uint64_t thread_flag)
{
    CHECKER_EACH (checker, record, recipients_record) {
        const struct key_parts *at = &record->parts;
        struct recipients of;
        CHECKER_DECODE(recipients_record, record, &of);
        if ((of.flags & (RECIPIENTS_EVERYONE | RECIPIENTS_THREAD_ONLY)) ==
            (RECIPIENTS_EVERYONE | thread_flag)) {
            checker_expect(
                checker,
                thread_flag != 0
                    ? RECORD_KEY(thread_mention_record, at->life, of.time_ms, at->sequence)
                    : RECORD_KEY(everyone_mention_record, at->life, of.time_ms, at->sequence),
                of.stored_id);
        }
    }
}

static void derive_everyone_mentions(struct checker *checker)
{
    expect_mentions(checker, 0);
}

const struct record_type everyone_mention_record = {
    .name = "mention of everyone",
    .format = 10,
    .key = {KEY_TAG("C"), KEY_LIFE, KEY_TAG("e"), KEY_NEWEST_TIME, KEY_NEWEST_SEQUENCE},
    .value = {VALUE_CHANNEL},
    .on_export = NOT_EXPORTED,
    .derive = derive_everyone_mentions,
    .on_erasure = FOLLOWS_MESSAGES,
    .on_channel_deletion = POLICY_REMOVED,
    .on_restore = RESTORE_KEEPS,
};

static void derive_thread_mentions(struct checker *checker)
{
    expect_mentions(checker, RECIPIENTS_THREAD_ONLY);
}

const struct record_type thread_mention_record = {
    .name = "mention of everyone in a thread",
    .format = 10,
    .key = {KEY_TAG("C"), KEY_LIFE, KEY_TAG("o"), KEY_NEWEST_TIME, KEY_NEWEST_SEQUENCE},
    .value = {VALUE_CHANNEL},
    .on_export = NOT_EXPORTED,
    .derive = derive_thread_mentions,
    .on_erasure = FOLLOWS_MESSAGES,
    .on_channel_deletion = POLICY_REMOVED,
    .on_restore = RESTORE_KEEPS,
};

/* ---- items ---- */

/* One reader's item of one message. */
struct item {
    const struct key_parts *at;
    const struct recipients *of;
    const struct recipient *reader;
    bool is_needed;
};

static void for_each_item(struct checker *checker,
                          void (*expect)(struct checker *checker, const struct item *item))
{
    CHECKER_EACH (checker, record, recipients_record) {
        struct recipients recipients;
        CHECKER_DECODE(recipients_record, record, &recipients);
        const struct recipient *readers = recipients.readers.data;
        for (size_t i = 0; i < recipients.readers.size / sizeof(*readers); i++) {
            const bool is_mentioned = (readers[i].causes & RECIPIENT_MENTIONED) != 0;
            expect(checker,
                   &(struct item){&record->parts, &recipients, &readers[i],
                                  attention_needs_entry(checker, &readers[i].key, is_mentioned)});
        }
    }
}

static void expect_item(struct checker *checker, const struct item *item)
{
    attention_expect(checker,
                     RECORD_KEY(inbox_item_record, &item->reader->key, item->of->time_ms,
                                item->at->life, item->at->sequence),
                     item->of->stored_id, item->is_needed);
}

static void derive_inbox_items(struct checker *checker)
{
    for_each_item(checker, expect_item);
}

const struct record_type inbox_item_record = {
    .name = "inbox item",
    .format = 10,
    .key = {KEY_TAG("I"), KEY_READER, KEY_NEWEST_TIME, KEY_NEWEST_LIFE, KEY_NEWEST_SEQUENCE},
    .value = {VALUE_CHANNEL},
    .on_export = NOT_EXPORTED,
    .derive = derive_inbox_items,
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_REMOVED,
    .on_restore = RESTORE_KEEPS,
};

/* `root` is 0 unless the message is thread-only. */
static bool is_unread(struct checker *checker, const struct item *item, uint64_t root)
{
    const struct key_parts *at = item->at;
    if (root == 0) {
        const struct bytes mark =
            checker_get(checker, RECORD_KEY(read_mark_record, at->life, &item->reader->key));
        return mark.size == 0 || at->sequence > load_u64(mark.data);
    }
    struct follower follower;
    (void)CHECKER_FIND(checker, &follower, follower_record, at->life, root, &item->reader->key);
    const bool is_followed = follower.state == FOLLOWER_FOLLOWING && at->sequence > follower.floor;
    return at->sequence > follower.mark &&
           (is_followed || item->reader->causes != RECIPIENT_FOLLOWING);
}

/* An item that was read may still be in this index, since readers stop at their mark. */
static void expect_unread(struct checker *checker, const struct item *item)
{
    const uint64_t root = (item->of->flags & RECIPIENTS_THREAD_ONLY) != 0 ? item->of->root : 0;
    attention_expect(checker,
                     RECORD_KEY(unread_item_record, &item->reader->key, item->at->life, root,
                                item->of->time_ms, item->at->sequence),
                     item->of->stored_id, item->is_needed && is_unread(checker, item, root));
}

static void derive_unread_items(struct checker *checker)
{
    for_each_item(checker, expect_unread);
}

const struct record_type unread_item_record = {
    .name = "unread item",
    .format = 10,
    .key = {KEY_TAG("U"), KEY_READER, KEY_LIFE, KEY_ROOT, KEY_NEWEST_TIME, KEY_NEWEST_SEQUENCE},
    .value = {VALUE_CHANNEL},
    .on_export = NOT_EXPORTED,
    .derive = derive_unread_items,
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_REMOVED,
    .on_restore = RESTORE_KEEPS,
};

const struct record_type *const inbox_records[] = {
    &recipients_record, &everyone_mention_record, &thread_mention_record,
    &inbox_item_record, &unread_item_record,      NULL,
};
