/* Whom each message concerns, from its sending to its deletion or trim. */
#include "base/errors.h"
#include "chat/assistants/apply_threads.h"
#include "chat/attention/apply_shared.h"
#include "chat/attention/mention_list.h"
#include "chat/calls/apply_call.h"
#include "chat/groups/apply_groups.h"
#include "chat/guests/apply_contacts.h"
#include "chat/messages/apply_message.h"
#include "chat/messages/records.h"
#include "chat/presence/receipts.h"
#include "chat/records/record_types.h"
#include "chat/streams/stream.h"
#include "store/message_extras.h"

#include <string.h>

/* The recipients of a message, while they are collected. */
struct draft {
    struct recipients recipients;
    uint64_t sequence;
    struct reader_key author;
    unsigned stream_flags; /* they alone need no record */
    size_t count;
    struct recipient readers[ATTENTION_RECIPIENTS_MAX];
};

static void add_reader(struct draft *draft, const struct reader_key *reader, unsigned causes)
{
    size_t i = 0;
    while (i < draft->count && memcmp(&draft->readers[i].key, reader, sizeof(*reader)) != 0) {
        i++;
    }
    if (i < draft->count) {
        draft->readers[i].causes |= (uint8_t)causes;
    } else if (memcmp(reader, &draft->author, sizeof(*reader)) != 0 &&
               i < sizeof(draft->readers) / sizeof(draft->readers[0])) {
        draft->readers[draft->count++] = (struct recipient){*reader, (uint8_t)causes};
    }
}

/* Makes the indexes follow a change of the recipients. Either may be empty. */
static void index_recipients(const struct attended *at, uint64_t sequence,
                             const struct recipients *before, const struct recipients *after)
{
    const struct recipients *versions[] = {before, after};
    for (size_t is_added = 0; is_added <= 1; is_added++) {
        const struct recipients *recipients = versions[is_added];
        const struct recipients *other = versions[!is_added];
        const struct recipient *readers = recipients->readers.data;
        for (size_t i = 0; i < recipients->readers.size / sizeof(*readers); i++) {
            unsigned causes = recipient_causes(other, &readers[i].key);
            if (causes == 0 || (is_added && causes != readers[i].causes)) {
                items_put(at, recipients, sequence, &readers[i].key, is_added);
            }
        }
        if ((recipients->flags & ~other->flags & RECIPIENTS_EVERYONE) != 0) {
            const struct record_key key =
                (recipients->flags & RECIPIENTS_THREAD_ONLY) != 0
                    ? RECORD_KEY(thread_mention_record, at->life, recipients->time_ms, sequence)
                    : RECORD_KEY(everyone_mention_record, at->life, recipients->time_ms, sequence);
            records_put(at->records, key, is_added ? at->stored_id : (struct bytes){0});
            items_tell_channel(at->records, at->stored_id, is_added ? NEWS_INBOX : NEWS_INBOX_LOSS);
        }
    }
}

static void store_draft(const struct attended *at, struct draft *draft,
                        const struct recipients *before)
{
    struct recipients *recipients = &draft->recipients;
    recipients->author = (struct bytes){&draft->author, sizeof(draft->author)};
    recipients->stored_id = at->stored_id;
    recipients->readers = (struct bytes){draft->readers, draft->count * sizeof(*draft->readers)};
    if (draft->count > 0 || recipients->flags != 0 || recipients->root != 0 ||
        before->author.size > 0) {
        recipients->flags |= draft->stream_flags;
        index_recipients(at, draft->sequence, before, recipients);
        RECORDS_PUT(at->records, recipients, recipients_record, at->life, draft->sequence);
    }
}

/* ---- new messages and edits ---- */

/* Leaves only accounts in the entry, and appends the groups. */
static void resolve_mentions(const struct attended *at, struct command *message, struct buf *memory)
{
    struct record_access *records = at->records;
    struct bytes list = message->mentions;
    struct mention_entry entry;
    if (!mention_list_next(&list, &entry) || entry.count == 0) {
        return;
    }
    struct buf ids = {0};
    struct buf others = {0};
    struct buf allowed = {0};
    struct account account;
    entry.ids = guests_limit_mentions(at, message, entry.ids, &allowed);
    entry.count = 0;
    for (struct bytes id; account_list_next(&entry.ids, &id);) {
        if (account_list_has(buf_bytes(&ids), id)) {
            continue;
        }
        if (!records_get_account(records, id, &account)) {
            account_list_add(&others, id);
        } else if ((account.flags & ACCOUNT_IS_ERASED) == 0) {
            account_list_add(&ids, id);
            entry.count++;
        }
    }
    entry.ids = buf_bytes(&ids);
    mention_list_add(memory, &entry);
    groups_add_mentions(at, message, buf_bytes(&others), memory);
    records_fail(records,
                 buf_failed(&ids) || buf_failed(&others) || buf_failed(memory) ? ERR_NOMEM : 0);
    message->mentions = buf_bytes(memory);
    buf_finish(&allowed);
    buf_finish(&others);
    buf_finish(&ids);
}

/* Those who are mentioned follow the thread of `root`, unless that is 0. */
static void add_mentions(const struct attended *at, struct draft *draft, struct bytes list,
                         uint64_t root)
{
    struct mention_entry entry = {0};
    (void)mention_list_next(&list, &entry);
    struct bytes members = message_split_mentions(list).member_ids;
    draft->recipients.flags |= entry.is_everyone ? RECIPIENTS_EVERYONE : 0;
    for (struct bytes id; account_list_next(&entry.ids, &id) || account_list_next(&members, &id);) {
        if (items_may_read(at, id)) {
            const struct reader_key reader = reader_key_of(id);
            add_reader(draft, &reader, RECIPIENT_MENTIONED);
            if (root != 0) {
                threads_follow(at, root, &reader, FOLLOW_MENTIONED);
            }
        }
    }
}

/* Those who are erased lose their place, and the others are copied to `kept`. */
static void add_followers(const struct attended *at, struct draft *draft, struct thread *thread,
                          struct reader_key kept[ATTENTION_PUSHED_MAX])
{
    const struct reader_key *pushed = thread->pushed.data;
    size_t count = 0;
    for (size_t i = 0; at->records->rc == 0 && i < thread->pushed.size / sizeof(*pushed); i++) {
        if (!items_is_erased(at->records, &pushed[i])) {
            if (!items_has_left(at, &pushed[i])) {
                add_reader(draft, &pushed[i], RECIPIENT_FOLLOWING);
            }
            kept[count++] = pushed[i];
        }
    }
    thread->pushed = (struct bytes){kept, count * sizeof(*kept)};
}

static void add_reply(const struct attended *at, struct draft *draft, const struct command *message)
{
    struct record_access *records = at->records;
    const uint64_t root = draft->recipients.root;
    const struct thread_reply reply = {draft->recipients.flags &
                                           (RECIPIENTS_THREAD_ONLY | RECIPIENTS_IMPORTED),
                                       message->author_id};
    threads_follow_author(at, root, message->author_id, FOLLOW_WROTE);
    struct thread thread;
    struct reader_key followers[ATTENTION_PUSHED_MAX];
    RECORDS_GET(records, &thread, thread_record, at->life, root);
    if ((reply.flags & RECIPIENTS_IMPORTED) == 0) {
        add_followers(at, draft, &thread, followers);
    }
    thread.holders++;
    thread.reply_count++;
    RECORDS_PUT(records, &thread, thread_record, at->life, root);
    records_put(records, RECORD_KEY(reply_index_record, at->life, root, draft->sequence),
                bytes_of_text("1"));
    RECORDS_PUT(records, &reply, thread_reply_record, at->life, root, draft->recipients.time_ms,
                draft->sequence);
    if (thread.is_crowded != 0) {
        items_tell_channel(records, at->stored_id, NEWS_INBOX_THREAD);
    }
    /* Any message brings a hidden direct channel back. */
    if (conversation_is_marked(at->stored_id) &&
        (records_get_conversation(records, at->life).flags & CONVERSATION_IS_DIRECT) != 0) {
        at->channel->has_major_change = true;
    }
}

static void note_new(const struct attended *at, struct command *message,
                     const struct message *target)
{
    struct draft draft = {.recipients.time_ms = (uint64_t)apply_time_in(at->channel, message),
                          .sequence = at->last_sequence + 1,
                          .author = reader_key_of(message->author_id)};
    if (target != NULL && (message->thread != THREAD_NONE || target->is_thread_only)) {
        message->thread_sequence =
            target->thread_sequence != 0 ? target->thread_sequence : target->sequence;
        message->is_thread_only = command_is_thread_only(message, target);
        draft.recipients.root = message->thread_sequence;
        draft.recipients.flags = message->is_thread_only ? RECIPIENTS_THREAD_ONLY : 0;
    }
    const bool is_to_root = target != NULL && draft.recipients.root == target->sequence;
    if (is_to_root) {
        threads_open(at, target);
    }
    /* An aside is in no thread. */
    const bool is_quiet = message_id_is_imported(message->client_message_id) ||
                          message_extras_are_of_aside(message->extras);
    if (!is_quiet) {
        add_mentions(at, &draft, message->mentions, draft.recipients.root);
    } else if (draft.recipients.root != 0) {
        draft.recipients.flags |= RECIPIENTS_IMPORTED;
    }
    /* The root's author gets its replies as a follower, and so can end that. */
    if (target != NULL && !is_to_root && !is_quiet && message->mentions.size > 0 &&
        target->author_size > 0 && !target->is_from_hook &&
        items_may_read(at, message_author_id(target))) {
        const struct reader_key reader = reader_key_of(message_author_id(target));
        if (!items_is_erased(at->records, &reader)) {
            add_reader(&draft, &reader, RECIPIENT_REPLIED_TO);
        }
    }
    if (draft.recipients.root != 0) {
        add_reply(at, &draft, message);
        assistants_note_reply(at, draft.recipients.root, message->author_id);
    }
    if (stream_part_of(message->extras) == STREAM_PART_START) {
        draft.stream_flags = RECIPIENTS_STREAMED | RECIPIENTS_STREAMING;
    }
    store_draft(at, &draft, &(struct recipients){0});
}

/* The items of a streamed answer are indexed from its start, and listed from its end. */
static void reveal(const struct attended *at, struct draft *draft)
{
    draft->recipients.flags &= ~(uint64_t)RECIPIENTS_STREAMING;
    for (size_t i = 0; i < draft->count; i++) {
        items_tell_reader(at, &draft->readers[i].key);
    }
    if (draft->recipients.root != 0) {
        items_tell_channel(at->records, at->stored_id, NEWS_INBOX_THREAD);
    }
}

static void note_edit(const struct attended *at, const struct command *edit,
                      const struct message *target)
{
    struct recipients before;
    RECORDS_GET(at->records, &before, recipients_record, at->life, target->sequence);
    if (at->records->rc != 0 || (before.author.size == 0 && edit->mentions.size == 0)) {
        return;
    }
    struct draft draft = {.recipients = {.time_ms = (uint64_t)target->timestamp_ms,
                                         .root = before.root,
                                         .flags = before.flags & ~(uint64_t)RECIPIENTS_EVERYONE},
                          .sequence = target->sequence,
                          .author = reader_key_of(message_author_id(target))};
    const struct recipient *readers = before.readers.data;
    for (size_t i = 0; i < before.readers.size / sizeof(*readers); i++) {
        if (readers[i].causes != RECIPIENT_MENTIONED &&
            !items_is_erased(at->records, &readers[i].key)) {
            add_reader(&draft, &readers[i].key, readers[i].causes & ~(unsigned)RECIPIENT_MENTIONED);
        }
    }
    const bool is_root =
        records_get(at->records, RECORD_KEY(thread_root_record, at->life, target->sequence)).size >
        0;
    add_mentions(at, &draft, edit->mentions, is_root ? target->sequence : before.root);
    if (stream_part_of(message_extras(target)) == STREAM_PART_START) {
        draft.stream_flags = RECIPIENTS_STREAMED;
    }
    if ((before.flags & RECIPIENTS_STREAMING) != 0) {
        reveal(at, &draft);
        assistants_note_reply(at, before.root, message_author_id(target));
    }
    store_draft(at, &draft, &before);
}

int attention_note_message(struct chat *chat, struct overlay_channel *channel,
                           struct command *message, const struct message *target,
                           struct buf *memory, enum command_outcome *outcome)
{
    struct record_access records = {.chat = chat, .now_ms = (uint64_t)message->timestamp_ms};
    const struct attended at = attended_of(&records, channel);
    resolve_mentions(&at, message, memory);
    if (message->message_kind == MESSAGE_PLAIN) {
        note_new(&at, message, target);
    } else if (target != NULL) {
        message->is_thread_only = target->is_thread_only;
    }
    if (message->message_kind == MESSAGE_EDIT && target != NULL && !message_is_imported(target) &&
        !message_is_aside(target)) {
        note_edit(&at, message, target);
    }
    if (chat->applier.item_count > ATTENTION_ITEMS_MAX) {
        *outcome = COMMAND_TOO_MANY_ITEMS;
    }
    return records_finish(&records);
}

/* ---- deletions and trims ---- */

/* Takes a message out of the inboxes, and out of the count of its thread. */
static void withdraw(const struct attended *at, uint64_t sequence,
                     const struct recipients *recipients)
{
    struct record_access *records = at->records;
    index_recipients(at, sequence, recipients, &(struct recipients){0});
    if (recipients->root == 0 || (recipients->flags & RECIPIENTS_DELETED) != 0) {
        return;
    }
    struct thread thread;
    RECORDS_GET(records, &thread, thread_record, at->life, recipients->root);
    if (thread.reply_count > 0) {
        thread.reply_count--;
        RECORDS_PUT(records, &thread, thread_record, at->life, recipients->root);
    }
    records_put(
        records,
        RECORD_KEY(thread_reply_record, at->life, recipients->root, recipients->time_ms, sequence),
        (struct bytes){0});
    if (thread.is_crowded != 0) {
        items_tell_channel(records, at->stored_id, NEWS_INBOX_LOSS);
    }
}

int attention_note_deletion(struct chat *chat, struct overlay_channel *channel,
                            const struct message *target)
{
    struct record_access records = {.chat = chat};
    const struct attended at = attended_of(&records, channel);
    struct recipients recipients;
    (void)pins_set(&at, target->sequence, NULL);
    assistants_note_deletion(&at, target->sequence);
    calls_note_deletion(&records, at.life, target);
    RECORDS_GET(&records, &recipients, recipients_record, at.life, target->sequence);
    if (records.rc == 0 && recipients.author.size > 0) {
        const struct recipients deleted = {.root = recipients.root, .flags = RECIPIENTS_DELETED};
        withdraw(&at, target->sequence, &recipients);
        RECORDS_PUT(&records, &deleted, recipients_record, at.life, target->sequence);
    }
    return records_finish(&records);
}

int attention_note_mark(struct chat *chat, struct overlay_channel *channel, struct bytes reader_id,
                        uint64_t mark)
{
    struct record_access records = {.chat = chat};
    const struct attended at = attended_of(&records, channel);
    const struct reader_key reader = reader_key_of(reader_id);
    items_pass(&at, &reader, 0, mark);
    receipts_note_mark(&records, at.stored_id, at.life);
    return records_finish(&records);
}

static void drop_recipients(struct attended *at, uint64_t sequence)
{
    struct recipients recipients;
    RECORDS_GET(at->records, &recipients, recipients_record, at->life, sequence);
    if (at->records->rc != 0) {
        return;
    }
    at->stored_id = recipients.stored_id;
    withdraw(at, sequence, &recipients);
    if (recipients.root != 0) {
        records_put(at->records,
                    RECORD_KEY(reply_index_record, at->life, recipients.root, sequence),
                    (struct bytes){0});
        threads_release(at, recipients.root);
    }
}

int attention_note_drop(struct chat *chat, struct bytes key)
{
    struct key_parts parts;
    const struct record_type *type = record_type_of(key, &parts);
    if (type == NULL) {
        return 0;
    }
    struct record_access records = {.chat = chat};
    struct attended at = {.records = &records, .life = parts.life};
    const struct reader_key *reader = parts.person.data;
    if (type == &recipients_record) {
        drop_recipients(&at, parts.sequence);
    } else if (type == &thread_root_record) {
        if (records_get(&records, RECORD_KEY(thread_root_record, at.life, parts.sequence)).size >
            0) {
            threads_release(&at, parts.sequence);
        }
    } else if (type == &channel_settings_record) {
        const struct bytes id = joins_get(&at, reader, false).stored_id;
        records_put(&records, RECORD_KEY(joined_channel_record, reader, id, at.life),
                    (struct bytes){0});
    } else if (type == &follower_record) {
        threads_drop_follower(&at, parts.root, reader);
    }
    return records_finish(&records);
}
