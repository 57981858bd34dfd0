/* Who has joined which channel. */
#include "base/errors.h"
#include "chat/attention/additions.h"
#include "chat/attention/apply_shared.h"
#include "chat/holds/apply_coverage.h"
#include "chat/make_private/apply_former_ids.h"
#include "chat/presence/receipts.h"
#include "chat/slack/members.h"

#include <string.h>

static void put_conversation(const struct attended *at, const struct conversation *conversation,
                             bool is_minor)
{
    struct chat *chat = at->records->chat;
    RECORDS_PUT(at->records, conversation, conversation_record, at->life);
    if (records_get(at->records, RECORD_KEY(conversations_marker_record)).size == 0) {
        records_put(at->records, RECORD_KEY(conversations_marker_record), bytes_of_text("1"));
        chat->applier.has_first_conversation = true;
    }
    channel_news_add(&chat->news,
                     (struct channel_news_item){.stored_id = at->stored_id, .is_minor = is_minor});
}

void joins_put_conversation(const struct attended *at, const struct conversation *conversation)
{
    put_conversation(at, conversation, false);
}

struct channel_settings joins_get(const struct attended *at, const struct reader_key *reader,
                                  bool is_migrating)
{
    struct channel_settings settings;
    RECORDS_GET(at->records, &settings, channel_settings_record, at->life, reader);
    if (is_migrating && settings.stored_id.size == 0 && !conversation_is_marked(at->stored_id) &&
        items_get_mark(at, reader) != 0) {
        settings.state = JOIN_CURRENT;
    }
    return settings;
}

struct bytes joins_indexed_id(const struct record_access *records, struct bytes reader_id)
{
    return attention_has_upkeep(records) ? reader_id : (struct bytes){0};
}

/* The backfill may have passed the account of somebody who joins without an id. */
static void repeat_backfill(struct record_access *records)
{
    struct follow_backfill backfill;
    RECORDS_GET(records, &backfill, follow_backfill_record);
    if (backfill.stage >= BACKFILL_JOINS) {
        RECORDS_PUT(records, &(struct follow_backfill){.stage = BACKFILL_JOINS},
                    follow_backfill_record);
    }
}

static void put_settings(const struct attended *at, const struct reader_key *reader,
                         struct bytes indexed_id, struct channel_settings settings)
{
    if (settings.state != JOIN_CURRENT ||
        (settings.reader_id.size > 0 && items_is_erased(at->records, reader))) {
        settings.reader_id = (struct bytes){0};
    }
    if (settings.reader_id.size != indexed_id.size) {
        const struct bytes id = indexed_id.size > 0 ? indexed_id : settings.reader_id;
        records_put(at->records, RECORD_KEY(joined_reader_record, at->life, id, reader),
                    settings.reader_id);
    }
    settings.stored_id = at->stored_id;
    RECORDS_PUT(at->records, &settings, channel_settings_record, at->life, reader);
}

void joins_index(const struct attended *at, const struct reader_key *reader, struct bytes user_id)
{
    struct channel_settings settings = joins_get(at, reader, false);
    if (settings.state == JOIN_CURRENT && settings.reader_id.size == 0) {
        settings.reader_id = user_id;
        put_settings(at, reader, (struct bytes){0}, settings);
    }
}

/* Whoever had joined, and is no member after the move to private, has left the public channel. */
static void note_left_out(const struct attended *at, const struct channel_settings *before)
{
    uint8_t subject[ACCOUNT_KEY_BYTES];
    struct channel_member member;
    account_subject_key(before->reader_id, subject);
    if (!records_get_member(at->records, at->life, subject, &member)) {
        slack_note_member(at->records, at->life, before->stored_id, before->reader_id, false);
    }
}

void joins_put(const struct attended *at, const struct reader_key *reader,
               struct channel_settings settings)
{
    const struct channel_settings before = joins_get(at, reader, false);
    /* A join from before the channel was made private counts for nothing, and ends here. */
    const bool is_former = before.state == JOIN_CURRENT && conversation_is_marked(at->stored_id);
    if (is_former) {
        note_left_out(at, &before);
        settings.state = JOIN_ENDED;
        records_put(at->records,
                    RECORD_KEY(joined_channel_record, reader, before.stored_id, at->life),
                    (struct bytes){0});
    }
    const bool was_joined = before.state == JOIN_CURRENT && !is_former;
    const bool is_joined = settings.state == JOIN_CURRENT;
    if (is_joined && !was_joined && settings.reader_id.size == 0) {
        repeat_backfill(at->records);
    }
    put_settings(at, reader, before.reader_id, settings);
    if (is_joined || before.state == JOIN_CURRENT) {
        holds_note_member(at->records, at->life, reader);
    }
    channel_news_add(&at->records->chat->news,
                     (struct channel_news_item){.stored_id = at->stored_id,
                                                .subject = reader->bytes,
                                                .may_be_gone = was_joined && !is_joined});
    if (settings.notify == ATTENTION_ALL || before.notify == ATTENTION_ALL) {
        records_put(at->records, RECORD_KEY(notify_all_record, at->life, reader),
                    bytes_of_text(settings.notify == ATTENTION_ALL ? "1" : ""));
    }
    if (is_joined != was_joined) {
        slack_note_member(at->records, at->life, at->stored_id,
                          is_joined ? settings.reader_id : before.reader_id, is_joined);
        struct conversation conversation = records_get_conversation(at->records, at->life);
        conversation.member_count += is_joined;
        conversation.member_count -= was_joined && conversation.member_count > 0;
        put_conversation(at, &conversation, true);
        records_put(at->records, RECORD_KEY(joined_channel_record, reader, at->stored_id, at->life),
                    is_joined ? at->stored_id : (struct bytes){0});
    }
}

static void put_mark(const struct attended *at, const struct reader_key *reader, uint64_t sequence)
{
    uint8_t mark[sizeof(uint64_t)];
    store_u64(mark, sequence);
    if (sequence > 0) {
        records_put(at->records, RECORD_KEY(read_mark_record, at->life, reader),
                    (struct bytes){mark, sizeof(mark)});
        items_pass(at, reader, 0, sequence);
        receipts_note_mark(at->records, at->stored_id, at->life);
    }
}

static void join(const struct attended *at, const struct reader_key *reader,
                 struct bytes indexed_id, bool is_migrating, bool keeps_items)
{
    struct channel_settings settings = joins_get(at, reader, is_migrating);
    if (settings.state == JOIN_NEVER && items_get_mark(at, reader) == 0) {
        put_mark(at, reader,
                 keeps_items ? items_mark_before_unread(at, reader) : at->last_sequence);
    }
    if (settings.state != JOIN_CURRENT) {
        settings.floor = at->last_sequence;
    }
    settings.state = JOIN_CURRENT;
    settings.reader_id = indexed_id.size > 0 ? indexed_id : settings.reader_id;
    joins_put(at, reader, settings);
}

void joins_join(const struct attended *at, const struct reader_key *reader, struct bytes indexed_id,
                bool is_migrating)
{
    join(at, reader, indexed_id, is_migrating, false);
}

void joins_add(const struct attended *at, struct bytes reader_id, bool is_migrating)
{
    const struct reader_key reader = reader_key_of(reader_id);
    join(at, &reader, reader_id, is_migrating, true);
}

void joins_leave(const struct attended *at, const struct reader_key *reader, bool is_migrating)
{
    struct channel_settings settings = joins_get(at, reader, is_migrating);
    if (settings.state == JOIN_CURRENT) {
        settings.state = JOIN_ENDED;
        joins_put(at, reader, settings);
    }
}

bool joins_is_migrating(struct record_access *records, const struct command *command)
{
    struct join_migration migration;
    RECORDS_GET(records, &migration, join_migration_record);
    return migration.is_done == 0 && command_is_of_person(command);
}

bool joins_open_kept_channel(struct record_access *records, struct bytes id, struct attended *out)
{
    struct overlay_channel *channel = NULL;
    int rc = records->rc == 0 ? apply_find_kept_channel(records->chat, id, &channel) : records->rc;
    records_fail(records, rc == ERR_NOT_FOUND ? 0 : rc);
    if (rc == 0) {
        channel->pins++;
        *out = attended_of(records, channel);
    }
    return rc == 0;
}

bool joins_open_channel(struct record_access *records, struct bytes id, struct attended *out)
{
    if (!joins_open_kept_channel(records, id, out)) {
        return false;
    }
    const bool is_trashed = out->channel->state.is_trashed;
    out->channel->pins -= is_trashed;
    return !is_trashed;
}

/* ---- creators, members and accounts ---- */

int attention_note_creator(struct chat *chat, uint64_t life, struct bytes id,
                           struct overlay_channel *deleted, struct bytes creator_id)
{
    struct record_access records = {.chat = chat};
    const struct attended at = {&records, NULL, life, id,
                                deleted != NULL ? deleted->state.last_sequence : 0};
    const struct reader_key reader = reader_key_of(creator_id);
    uint8_t owner[ACCOUNT_KEY_BYTES];
    char people[COMMAND_ID_BYTES_MAX + 1] = "";
    account_subject_key(creator_id, owner);
    memcpy(people, creator_id.data, creator_id.size);
    if (deleted != NULL) {
        deleted->pins++;
    }
    joins_put_conversation(&at, &(struct conversation){.owner = {owner, sizeof(owner)},
                                                       .people = {people, creator_id.size + 1}});
    slack_note_new_channel(&records, life, id, creator_id);
    joins_join(&at, &reader, joins_indexed_id(&records, creator_id), false);
    if (deleted != NULL) {
        deleted->pins--;
    }
    return records_finish(&records);
}

/* Where nobody has mentioned everyone, the command changes what it always has. */
void attention_note_member(struct record_access *records, const struct overlay_channel *channel,
                           struct bytes member_id)
{
    const struct attended at = {records, NULL, apply_life_of(channel), channel_id(channel), 0};
    struct record_key key = {0};
    if (records_next(records, RECORD_PREFIX(everyone_mention_record, at.life), &key, NULL) ||
        records_next(records, RECORD_PREFIX(thread_mention_record, at.life), &key, NULL)) {
        const struct reader_key reader = reader_key_of(member_id);
        struct channel_settings settings = joins_get(&at, &reader, false);
        settings.floor = channel->state.last_sequence;
        joins_put(&at, &reader, settings);
    }
}

static size_t remove_all(struct record_access *records, struct record_key prefix, size_t budget)
{
    for (struct record_key key = {0}; budget > 0 && records_next(records, prefix, &key, NULL);) {
        records_put(records, key, (struct bytes){0});
        budget--;
    }
    return budget;
}

static bool forget_reader(struct record_access *records, struct reader_key reader)
{
    const struct record_key joins = RECORD_PREFIX(joined_channel_record, &reader);
    size_t budget = ATTENTION_STEP_RECORDS;
    struct bytes id;
    for (struct record_key key = {0}; budget > 0 && records_next(records, joins, &key, &id);) {
        struct overlay_channel *channel = NULL;
        const int rc = apply_find_recorded_channel(records->chat, id, &channel);
        records_fail(records, rc == ERR_NOT_FOUND ? 0 : rc);
        if (rc == 0 && apply_life_of(channel) == attention_key_number(record_key_bytes(&key), 0)) {
            const struct attended at = attended_of(records, channel);
            channel->pins++;
            joins_put(&at, &reader, (struct channel_settings){0});
            channel->pins--;
        }
        records_put(records, key, (struct bytes){0});
        budget--;
    }
    budget = remove_all(records, RECORD_PREFIX(addition_list_record, &reader), budget);
    budget = remove_all(records, RECORD_PREFIX(crowded_thread_record, &reader), budget);
    budget = remove_all(records, RECORD_PREFIX(unread_item_record, &reader), budget);
    return remove_all(records, RECORD_PREFIX(inbox_item_record, &reader), budget) > 0;
}

/* Threads drop a marked reader when they meet one. */
bool attention_forget_reader(struct record_access *records, struct bytes user_id)
{
    const struct reader_key reader = reader_key_of(user_id);
    records_put(records, RECORD_KEY(erased_reader_record, &reader), bytes_of_text("1"));
    const bool has_no_follows =
        !attention_has_upkeep(records) ||
        remove_all(records, RECORD_PREFIX(follow_record, &reader), ATTENTION_STEP_RECORDS) > 0;
    return has_no_follows && forget_reader(records, reader);
}

void attention_note_account(struct record_access *records, struct bytes user_id,
                            bool joins_defaults)
{
    const struct reader_key reader = reader_key_of(user_id);
    (void)forget_reader(records, reader);
    struct bytes ids = records_get(records, RECORD_KEY(default_channels_record));
    struct attended at;
    for (struct bytes id; joins_defaults && account_list_next(&ids, &id);) {
        if (!joins_open_kept_channel(records, id, &at)) {
            continue;
        }
        uint64_t flags = records_get_conversation(records, at.life).flags;
        if ((flags & (CONVERSATION_IS_DEFAULT | CONVERSATION_IS_ARCHIVED)) ==
            CONVERSATION_IS_DEFAULT) {
            put_mark(&at, &reader, at.last_sequence);
            joins_join(&at, &reader, joins_indexed_id(records, user_id), false);
        }
        at.channel->pins--;
    }
}

/* ---- the read marks of older releases ---- */

/* Goes on behind `key`, and empties it at the end of the channel. */
static void migrate_channel(const struct attended *at, struct record_key *key, size_t *budget)
{
    const struct record_key marks = RECORD_PREFIX(read_mark_record, at->life);
    for (; *budget > 0; --*budget) {
        struct reader_key reader;
        if (!records_next(at->records, marks, key, NULL)) {
            key->size = 0;
            return;
        }
        memcpy(&reader, key->data + marks.size, sizeof(reader));
        if (joins_get(at, &reader, false).stored_id.size == 0 &&
            !items_is_erased(at->records, &reader)) {
            joins_put(at, &reader, (struct channel_settings){.state = JOIN_CURRENT});
        }
    }
}

static void migrate(struct record_access *records, struct join_migration migration)
{
    struct record_key key = {.size = migration.mark_key.size};
    struct buf id = {0};
    struct attended at;
    if (key.size > sizeof(key.data)) {
        records_fail(records, ERR_CORRUPT);
    } else if (key.size > 0) {
        memcpy(key.data, migration.mark_key.data, key.size);
    }
    buf_append(&id, migration.channel_id.data, migration.channel_id.size);
    for (size_t budget = ATTENTION_STEP_RECORDS; budget > 0 && records->rc == 0;) {
        int rc = key.size > 0 ? 0 : apply_next_channel(records->chat, &id);
        migration.is_done = rc == ERR_NOT_FOUND || conversation_is_marked(buf_bytes(&id));
        if (migration.is_done != 0) {
            break;
        }
        records_fail(records, buf_failed(&id) ? ERR_NOMEM : rc);
        if (joins_open_kept_channel(records, buf_bytes(&id), &at)) {
            migrate_channel(&at, &key, &budget);
            at.channel->pins--;
        } else {
            key.size = 0;
        }
        budget -= budget > 0;
    }
    migration.channel_id = buf_bytes(&id);
    migration.mark_key = record_key_bytes(&key);
    RECORDS_PUT(records,
                migration.is_done != 0 ? &(struct join_migration){.is_done = 1} : &migration,
                join_migration_record);
    buf_finish(&id);
}

int attention_migrate_joins(struct chat *chat)
{
    if (chat->applier.has_migrated_joins) {
        return 0;
    }
    struct record_access records = {.chat = chat};
    struct join_migration migration;
    RECORDS_GET(&records, &migration, join_migration_record);
    chat->applier.has_migrated_joins = records.rc == 0 && migration.is_done != 0;
    if (records.rc == 0 && migration.is_done == 0) {
        migrate(&records, migration);
    }
    return records_finish(&records);
}
