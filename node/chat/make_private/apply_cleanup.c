/* Removes what those who were left out have in a channel that was made private: their joins, their
 * follows and their items. Readers are known only by a hash of their id, so membership is that of
 * the move. Whoever was added since starts as any new member does. */
#include "base/errors.h"
#include "chat/attention/apply_shared.h"
#include "chat/make_private/apply_move.h"
#include "chat/records/record_type.h"

#include <stdlib.h>
#include <string.h>

struct step {
    struct attended at;
    struct move_cleanup cleanup;
    size_t spent; /* records that were looked at or changed */
};

static int compare_readers(const void *left, const void *right)
{
    return memcmp(left, right, sizeof(struct reader_key));
}

static bool was_left_out(const struct step *step, const struct reader_key *reader)
{
    const struct bytes members = step->cleanup.members;
    return bsearch(reader, members.data, members.size / sizeof(*reader), sizeof(*reader),
                   compare_readers) == NULL;
}

/* The move has ended the members' joins. */
static void end_join(struct step *step, const struct reader_key *reader)
{
    if (joins_get(&step->at, reader, false).state == JOIN_CURRENT) {
        joins_put(&step->at, reader, (struct channel_settings){.floor = step->at.last_sequence});
    }
}

static struct follower get_follower(struct step *step, uint64_t root,
                                    const struct reader_key *reader)
{
    struct follower follower;
    RECORDS_GET(step->at.records, &follower, follower_record, step->at.life, root, reader);
    return follower;
}

static void end_follow(struct step *step, uint64_t root, const struct reader_key *reader)
{
    threads_end_follow(&step->at, root, reader);
    step->cleanup.followed_sequence = step->at.last_sequence;
}

/* Somebody who is added after the move follows behind their JOINED message. Times could not tell
 * that, because a new leader's clock may be behind. */
static void end_earlier_follow(struct step *step, uint64_t root, const struct reader_key *reader)
{
    const struct follower follower = get_follower(step, root, reader);
    if (follower.state == FOLLOWER_FOLLOWING && follower.floor <= step->cleanup.last_sequence &&
        was_left_out(step, reader)) {
        end_follow(step, root, reader);
    }
}

/* After the move, somebody who was left out gets items only as a follower. A first reply makes one
 * of those whom the root mentions. */
static void withdraw_items(struct step *step, uint64_t sequence)
{
    struct record_access *records = step->at.records;
    const bool is_earlier = sequence <= step->cleanup.last_sequence;
    struct recipients recipients;
    struct buf kept = {0};
    RECORDS_GET(records, &recipients, recipients_record, step->at.life, sequence);
    const struct recipient *readers = recipients.readers.data;
    for (size_t i = 0; i < recipients.readers.size / sizeof(*readers); i++) {
        const struct reader_key *reader = &readers[i].key;
        const bool is_out = was_left_out(step, reader);
        if (is_out && is_earlier &&
            get_follower(step, sequence, reader).followed_cause == FOLLOW_MENTIONED) {
            end_follow(step, sequence, reader);
        }
        if (is_out && (is_earlier ||
                       (readers[i].causes == RECIPIENT_FOLLOWING &&
                        get_follower(step, recipients.root, reader).state == FOLLOWER_UNDECIDED))) {
            items_put(&step->at, &recipients, sequence, reader, false);
        } else {
            buf_append(&kept, &readers[i], sizeof(*readers));
        }
        step->spent += is_out;
    }
    records_fail(records, buf_failed(&kept) ? ERR_NOMEM : 0);
    if (kept.size != recipients.readers.size) {
        recipients.readers = buf_bytes(&kept);
        RECORDS_PUT(records, &recipients, recipients_record, step->at.life, sequence);
    }
    buf_finish(&kept);
}

/* Returns false for a message that is too new to concern anybody who was left out. */
static bool clean_up(struct step *step, struct bytes key)
{
    struct key_parts parts;
    if (record_key_parse(&channel_settings_record, key, &parts)) {
        end_join(step, parts.person.data);
    } else if (record_key_parse(&follower_record, key, &parts)) {
        end_earlier_follow(step, parts.root, parts.person.data);
    } else if (record_key_parse(&recipients_record, key, &parts)) {
        if (parts.sequence > step->cleanup.last_sequence &&
            parts.sequence > step->cleanup.followed_sequence) {
            return false;
        }
        withdraw_items(step, parts.sequence);
    }
    return true;
}

/* Returns true at the end of the last stage. */
static bool take_step(struct step *step, struct record_key *key)
{
    struct record_access *records = step->at.records;
    for (; step->spent < MOVE_STEP_RECORDS && records->rc == 0; step->spent++) {
        const bool is_last = step->cleanup.stage != MOVE_AT_READERS;
        const struct record_key prefix =
            is_last ? records_of_messages(step->at.life) : attention_key_of_channel(step->at.life);
        if (records_next(records, prefix, key, NULL) && clean_up(step, record_key_bytes(key))) {
            record_skip_redundant_reactions(key);
            continue;
        }
        if (is_last) {
            return true;
        }
        step->cleanup.stage = MOVE_AT_MESSAGES;
        key->size = 0;
    }
    return false;
}

int apply_move_cleanup(struct chat *chat, uint64_t life)
{
    struct record_access records = {.chat = chat};
    struct step step = {0};
    struct overlay_channel *channel = NULL;
    struct record_key key = {0};
    if (!RECORDS_FIND(&records, &step.cleanup, move_cleanup_record, life)) {
        return records_finish(&records);
    }
    records_fail(&records,
                 step.cleanup.after.size > 0 ? record_key_copy(step.cleanup.after, &key) : 0);
    const int rc = apply_find_kept_channel(chat, step.cleanup.stored_id, &channel);
    records_fail(&records, rc == ERR_NOT_FOUND ? 0 : rc);
    bool is_done = true;
    if (rc == 0) {
        channel->pins++;
        step.at = attended_of(&records, channel);
        is_done = take_step(&step, &key);
        channel->pins--;
    }
    step.cleanup.after = record_key_bytes(&key);
    RECORDS_PUT(&records, is_done ? NULL : &step.cleanup, move_cleanup_record, life);
    return records_finish(&records);
}
