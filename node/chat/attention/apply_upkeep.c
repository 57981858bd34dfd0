/* The steps of the backfill and of the sweeps (upkeep.h). */
#include "base/errors.h"
#include "chat/attention/apply_shared.h"
#include "chat/attention/upkeep.h"
#include "chat/records/record_type.h"

#include <string.h>

/* ---- sweeps ---- */

/* Starting over could starve the end of a long inbox, so a running sweep is repeated instead. */
void attention_order_sweep(struct record_access *records, struct bytes user_id)
{
    const struct reader_key reader = reader_key_of(user_id);
    struct inbox_sweep sweep = {.user_id = user_id};
    (void)RECORDS_FIND(records, &sweep, inbox_sweep_record, &reader);
    sweep.is_repeated |= sweep.stage != SWEEP_FOLLOWS || sweep.after.size > 0;
    RECORDS_PUT(records, &sweep, inbox_sweep_record, &reader);
}

void attention_note_departure(struct record_access *records, struct bytes member_id)
{
    if (attention_has_upkeep(records)) {
        attention_order_sweep(records, member_id);
    } else {
        attention_leave_to_backfill(records);
    }
}

/* One command of a sweep. */
struct sweeper {
    struct attended at; /* the channel of the last record, without `channel` */
    const struct reader_key *reader;
    struct bytes user_id;
    uint8_t subject[ACCOUNT_KEY_BYTES];
    uint64_t floor; /* what comes before it is hidden; UINT64_MAX: the reader is no member */
};

static bool is_kept(const struct attended *at)
{
    struct overlay_channel *channel = NULL;
    int rc = apply_find_kept_channel(at->records->chat, at->stored_id, &channel);
    records_fail(at->records, rc == ERR_NOT_FOUND ? 0 : rc);
    return rc == 0 && apply_life_of(channel) == at->life;
}

/* The records of a deleted channel are left to their own sweeper. */
static void enter_channel(struct sweeper *sweeper, uint64_t life, struct bytes stored_id)
{
    struct record_access *records = sweeper->at.records;
    struct channel_member member;
    if (life == sweeper->at.life) {
        return;
    }
    sweeper->at = (struct attended){.records = records, .life = life, .stored_id = stored_id};
    /* The id may be the former one of a channel that was made private. */
    if ((records_get_conversation(records, life).flags & CONVERSATION_IS_PRIVATE) == 0) {
        const bool is_hidden =
            items_is_shut_out(&sweeper->at, sweeper->user_id) && is_kept(&sweeper->at);
        sweeper->floor = is_hidden ? UINT64_MAX : 0;
    } else {
        sweeper->floor = records_get_member(records, life, sweeper->subject, &member) ? member.floor
                                                                                      : UINT64_MAX;
    }
}

/* Returns true at the end of the stage. */
static bool sweep_records(struct sweeper *sweeper, enum sweep_stage stage, struct record_key *key)
{
    const struct record_type *type = stage == SWEEP_FOLLOWS ? &follow_record : &inbox_item_record;
    const struct record_key prefix = RECORD_PREFIX(*type, sweeper->reader);
    for (size_t i = 0; i < UPKEEP_STEP_RECORDS; i++) {
        struct bytes stored_id;
        struct key_parts parts;
        if (!records_next(sweeper->at.records, prefix, key, &stored_id)) {
            return true;
        }
        if (!record_key_parse(type, record_key_bytes(key), &parts)) {
            continue;
        }
        enter_channel(sweeper, parts.life, stored_id);
        if (stage == SWEEP_FOLLOWS && sweeper->floor == UINT64_MAX) {
            threads_end_follow(&sweeper->at, parts.root, sweeper->reader);
        } else if (stage != SWEEP_FOLLOWS && parts.sequence < sweeper->floor) {
            items_withdraw(&sweeper->at, parts.sequence, sweeper->reader);
        }
    }
    return false;
}

static void continue_sweep(struct record_access *records, const struct reader_key *reader)
{
    struct sweeper sweeper = {.at.records = records, .reader = reader};
    struct inbox_sweep sweep;
    struct record_key key = {0};
    if (!RECORDS_FIND(records, &sweep, inbox_sweep_record, reader)) {
        return;
    }
    sweeper.user_id = sweep.user_id;
    account_subject_key(sweep.user_id, sweeper.subject);
    records_fail(records, sweep.after.size > 0 ? record_key_copy(sweep.after, &key) : 0);
    if (sweep.stage == SWEEP_FOLLOWS && sweep_records(&sweeper, SWEEP_FOLLOWS, &key)) {
        sweep.stage = SWEEP_ITEMS;
        key.size = 0;
    }
    const bool is_done = sweep.stage != SWEEP_FOLLOWS && sweep_records(&sweeper, SWEEP_ITEMS, &key);
    const struct inbox_sweep again = {.user_id = sweep.user_id};
    sweep.after = record_key_bytes(&key);
    if (is_done) {
        RECORDS_PUT(records, sweep.is_repeated != 0 ? &again : NULL, inbox_sweep_record, reader);
    } else {
        RECORDS_PUT(records, &sweep, inbox_sweep_record, reader);
    }
}

/* ---- the backfill ---- */

/* Nothing has recorded when a follow began. The thread's latest reply is the best substitute. Its
 * cause is known only in a crowded thread, so the others count as chosen. */
static void index_follower(const struct attended *at, const struct key_parts *parts)
{
    struct record_access *records = at->records;
    const struct reader_key *reader = parts->person.data;
    struct record_key reply = {0};
    struct follower follower;
    RECORDS_GET(records, &follower, follower_record, at->life, parts->root, reader);
    if (follower.state != FOLLOWER_FOLLOWING || follower.followed_ms != 0 ||
        items_is_erased(records, reader)) {
        return;
    }
    const uint64_t time_ms =
        records_next(records, RECORD_PREFIX(thread_reply_record, at->life, parts->root), &reply,
                     NULL)
            ? ~attention_key_number(record_key_bytes(&reply), 1)
            : (uint64_t)at->channel->state.last_timestamp_ms;
    const enum follow_cause cause =
        follower.crowded_cause == FOLLOW_MENTIONED ? FOLLOW_MENTIONED : FOLLOW_CHOSEN;
    threads_index_follow(at, parts->root, reader, cause, time_ms, &follower);
    RECORDS_PUT(records, &follower, follower_record, at->life, parts->root, reader);
}

/* Goes on behind `key`, and empties it at the end of the channel. Jumps over each thread's replies.
 */
static void backfill_channel(const struct attended *at, struct record_key *key, size_t *budget)
{
    const struct record_key threads = RECORD_PREFIX(follower_record, at->life);
    for (; *budget > 0; --*budget) {
        struct key_parts parts;
        if (!records_next(at->records, threads, key, NULL)) {
            key->size = 0;
            return;
        }
        if (record_key_parse(&follower_record, record_key_bytes(key), &parts)) {
            index_follower(at, &parts);
        } else if (key->size >= threads.size + sizeof(uint64_t)) {
            const struct record_key followers =
                RECORD_PREFIX(follower_record, at->life, load_u64_be(key->data + threads.size));
            if (bytes_compare(record_key_bytes(key), record_key_bytes(&followers)) < 0) {
                *key = followers;
            }
        }
    }
}

/* `id` is the channel of `key`. Returns true after the last channel. */
static bool backfill_follows(struct record_access *records, struct buf *id, struct record_key *key)
{
    for (size_t budget = UPKEEP_STEP_RECORDS; budget > 0 && records->rc == 0;) {
        struct attended at;
        int rc = key->size > 0 ? 0 : apply_next_channel(records->chat, id);
        if (rc == ERR_NOT_FOUND) {
            return true;
        }
        records_fail(records, buf_failed(id) ? ERR_NOMEM : rc);
        if (joins_open_kept_channel(records, buf_bytes(id), &at)) {
            /* The channel may have been deleted and created again. */
            const struct record_key threads = RECORD_PREFIX(follower_record, at.life);
            if (!bytes_has_prefix(record_key_bytes(key), record_key_bytes(&threads))) {
                key->size = 0;
            }
            backfill_channel(&at, key, &budget);
            at.channel->pins--;
        } else {
            key->size = 0;
        }
        budget -= budget > 0;
    }
    return false;
}

/* Returns true after the last account. */
static bool backfill_accounts(struct record_access *records, struct record_key *key)
{
    for (size_t i = 0; i < UPKEEP_STEP_RECORDS; i++) {
        uint8_t subject[ACCOUNT_KEY_BYTES];
        struct key_parts parts;
        if (!records_next(records, RECORD_PREFIX(account_record), key, NULL)) {
            return true;
        }
        if (record_key_parse(&account_record, record_key_bytes(key), &parts)) {
            account_subject_key(parts.person, subject);
            struct account account;
            if (records_get(records, RECORD_KEY(past_member_record, subject)).size > 0 ||
                (records_get_account(records, parts.person, &account) &&
                 account_is_guest(&account))) {
                attention_note_departure(records, parts.person);
            }
        }
    }
    return false;
}

static void index_join(struct record_access *records, struct bytes user_id,
                       const struct reader_key *reader, struct bytes channel_id)
{
    struct attended at;
    if (!joins_open_kept_channel(records, channel_id, &at)) {
        return;
    }
    joins_index(&at, reader, user_id);
    at.channel->pins--;
}

/* `key` is the last of the joins of the account `user_id`; empty: that one is done. Returns true
 * after the last account. */
static bool backfill_joins(struct record_access *records, struct bytes *user_id,
                           struct record_key *key)
{
    for (size_t i = 0; i < UPKEEP_STEP_RECORDS && records->rc == 0; i++) {
        if (key->size == 0) {
            struct record_key last =
                user_id->size > 0 ? RECORD_KEY(account_record, *user_id) : (struct record_key){0};
            struct account account = {0};
            struct bytes value;
            if (!records_next(records, RECORD_PREFIX(account_record), &last, &value)) {
                return true;
            }
            records_fail(records, RECORD_DECODE(account_record, value, &account));
            *user_id = account.id;
        }
        const struct reader_key reader = reader_key_of(*user_id);
        struct bytes channel_id;
        if (records_next(records, RECORD_PREFIX(joined_channel_record, &reader), key,
                         &channel_id)) {
            index_join(records, *user_id, &reader, channel_id);
        } else {
            key->size = 0;
        }
    }
    return false;
}

static void continue_backfill(struct record_access *records)
{
    struct follow_backfill backfill;
    struct record_key key = {0};
    struct buf id = {0};
    RECORDS_GET(records, &backfill, follow_backfill_record);
    records_fail(records, backfill.after.size > 0 ? record_key_copy(backfill.after, &key) : 0);
    buf_append(&id, backfill.channel_id.data, backfill.channel_id.size);
    records_fail(records, buf_failed(&id) ? ERR_NOMEM : 0);
    if ((backfill.stage == BACKFILL_FOLLOWS && backfill_follows(records, &id, &key)) ||
        (backfill.stage == BACKFILL_ACCOUNTS && backfill_accounts(records, &key)) ||
        (backfill.stage == BACKFILL_JOINS && backfill_joins(records, &backfill.user_id, &key))) {
        backfill = (struct follow_backfill){.stage = backfill.stage + 1};
    } else {
        backfill.channel_id = buf_bytes(&id);
        backfill.after = record_key_bytes(&key);
    }
    RECORDS_PUT(records, &backfill, follow_backfill_record);
    buf_finish(&id);
}

int apply_upkeep(struct chat *chat, const struct command *command, struct command_result *out)
{
    struct record_access records = {.chat = chat};
    struct upkeep_change change;
    if (upkeep_change_decode(command->value, &change) != 0) {
        out->outcome = COMMAND_REFUSED;
    } else if (change.reader.size > 0) {
        continue_sweep(&records, change.reader.data);
    } else {
        continue_backfill(&records);
    }
    return records_finish(&records);
}

int attention_skip_backfill(struct chat *chat)
{
    struct record_access records = {.chat = chat};
    const struct follow_backfill done = {.stage = BACKFILL_DONE};
    RECORDS_PUT(&records, &done, follow_backfill_record);
    return records_finish(&records);
}
