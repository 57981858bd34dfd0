/* Threads and their followers. */
#include "base/errors.h"
#include "chat/attention/apply_shared.h"
#include "chat/messages/records.h"

#include <string.h>

static void unlist_crowded(const struct attended *at, uint64_t root,
                           const struct reader_key *reader, struct follower *follower)
{
    if (follower->crowded_cause != 0) {
        records_put(at->records,
                    RECORD_KEY(crowded_thread_record, reader, follower->crowded_cause,
                               follower->crowded_ms, at->life, root),
                    (struct bytes){0});
        follower->crowded_cause = follower->crowded_ms = 0;
    }
}

static void unindex_follow(const struct attended *at, uint64_t root,
                           const struct reader_key *reader, struct follower *follower)
{
    if (follower->followed_ms != 0) {
        records_put(at->records,
                    RECORD_KEY(follow_record, reader, follower->followed_cause,
                               follower->followed_ms, at->life, root),
                    (struct bytes){0});
        follower->followed_cause = follower->followed_ms = 0;
    }
}

void threads_index_follow(const struct attended *at, uint64_t root, const struct reader_key *reader,
                          enum follow_cause cause, uint64_t time_ms, struct follower *follower)
{
    unindex_follow(at, root, reader, follower);
    follower->followed_cause = cause == FOLLOW_ASKED ? FOLLOW_CHOSEN : cause;
    follower->followed_ms = time_ms != 0 ? time_ms : 1;
    records_put(at->records,
                RECORD_KEY(follow_record, reader, follower->followed_cause, follower->followed_ms,
                           at->life, root),
                at->stored_id);
}

/* Moves a thread to the front of the reader's crowded ones. */
static void list_crowded(const struct attended *at, uint64_t root, const struct reader_key *reader,
                         enum follow_cause cause, struct follower *follower)
{
    unlist_crowded(at, root, reader, follower);
    follower->crowded_cause = cause == FOLLOW_MENTIONED ? cause : FOLLOW_CHOSEN;
    follower->crowded_ms = (uint64_t)at->channel->state.last_timestamp_ms;
    records_put(at->records,
                RECORD_KEY(crowded_thread_record, reader, follower->crowded_cause,
                           follower->crowded_ms, at->life, root),
                at->stored_id);
    items_tell_reader(at, reader);
}

/* Adds a reader to those who get each reply, or takes one out. False: there is no room. */
static bool set_pushed(const struct attended *at, uint64_t root, const struct reader_key *reader,
                       bool is_added)
{
    struct reader_key pushed[ATTENTION_PUSHED_MAX];
    struct thread thread;
    RECORDS_GET(at->records, &thread, thread_record, at->life, root);
    if (at->records->rc != 0) {
        return false;
    }
    const struct reader_key *before = thread.pushed.data;
    size_t count = 0;
    for (size_t i = 0; i < thread.pushed.size / sizeof(*before); i++) {
        if (memcmp(&before[i], reader, sizeof(*reader)) != 0) {
            pushed[count++] = before[i];
        }
    }
    const bool has_room = !is_added || count < ATTENTION_PUSHED_MAX;
    if (is_added && has_room) {
        pushed[count++] = *reader;
    }
    if (has_room || thread.is_crowded == 0) {
        thread.is_crowded |= !has_room;
        thread.pushed = (struct bytes){pushed, count * sizeof(*pushed)};
        RECORDS_PUT(at->records, &thread, thread_record, at->life, root);
    }
    return has_room;
}

void threads_follow(const struct attended *at, uint64_t root, const struct reader_key *reader,
                    enum follow_cause cause)
{
    struct follower follower;
    RECORDS_GET(at->records, &follower, follower_record, at->life, root, reader);
    const bool is_new = follower.state == FOLLOWER_UNDECIDED ||
                        (follower.state == FOLLOWER_DECLINED && cause == FOLLOW_ASKED);
    const bool is_chosen = cause == FOLLOW_WROTE || cause == FOLLOW_ASKED;
    const bool becomes_chosen =
        is_chosen && follower.followed_cause != 0 && follower.followed_cause != FOLLOW_CHOSEN;
    const bool moves_up = is_chosen && follower.crowded_cause != 0;
    if ((!is_new && !becomes_chosen && !moves_up) || items_is_erased(at->records, reader) ||
        items_has_left(at, reader)) {
        return;
    }
    if (is_new) {
        follower.state = FOLLOWER_FOLLOWING;
        follower.floor = at->last_sequence;
    }
    if (becomes_chosen || (is_new && attention_has_upkeep(at->records))) {
        threads_index_follow(at, root, reader, cause, at->records->now_ms, &follower);
    } else if (is_new) {
        attention_leave_to_backfill(at->records);
    }
    if (is_new ? !set_pushed(at, root, reader, true) : moves_up) {
        list_crowded(at, root, reader, cause, &follower);
    }
    RECORDS_PUT(at->records, &follower, follower_record, at->life, root, reader);
    at->records->chat->applier.item_count++;
}

void threads_follow_author(const struct attended *at, uint64_t root, struct bytes author_id,
                           enum follow_cause cause)
{
    const bool has_upkeep = attention_has_upkeep(at->records);
    if (author_id.size > 0 && (!has_upkeep || items_may_read(at, author_id))) {
        const struct reader_key author = reader_key_of(author_id);
        threads_follow(at, root, &author, has_upkeep ? cause : FOLLOW_WROTE);
    }
}

static void stop_following(const struct attended *at, uint64_t root,
                           const struct reader_key *reader, enum follower_state state)
{
    struct follower follower;
    RECORDS_GET(at->records, &follower, follower_record, at->life, root, reader);
    follower.state = state;
    unlist_crowded(at, root, reader, &follower);
    unindex_follow(at, root, reader, &follower);
    RECORDS_PUT(at->records, &follower, follower_record, at->life, root, reader);
    (void)set_pushed(at, root, reader, false);
}

void threads_unfollow(const struct attended *at, uint64_t root, const struct reader_key *reader)
{
    stop_following(at, root, reader, FOLLOWER_DECLINED);
    items_unfollow(at, reader, root);
}

void threads_end_follow(const struct attended *at, uint64_t root, const struct reader_key *reader)
{
    stop_following(at, root, reader, FOLLOWER_UNDECIDED);
}

void threads_drop_follower(const struct attended *at, uint64_t root,
                           const struct reader_key *reader)
{
    struct follower follower;
    RECORDS_GET(at->records, &follower, follower_record, at->life, root, reader);
    unlist_crowded(at, root, reader, &follower);
    unindex_follow(at, root, reader, &follower);
}

uint64_t threads_mark(const struct attended *at, uint64_t root, const struct reader_key *reader,
                      uint64_t sequence)
{
    struct follower follower;
    RECORDS_GET(at->records, &follower, follower_record, at->life, root, reader);
    sequence = sequence < at->last_sequence ? sequence : at->last_sequence;
    if (sequence > follower.mark &&
        records_get(at->records, RECORD_KEY(thread_record, at->life, root)).size > 0) {
        follower.mark = sequence;
        RECORDS_PUT(at->records, &follower, follower_record, at->life, root, reader);
        items_pass(at, reader, root, sequence);
        items_tell_reader(at, reader);
    }
    return follower.mark;
}

void threads_open(const struct attended *at, const struct message *root)
{
    struct record_access *records = at->records;
    const struct record_key key = RECORD_KEY(thread_record, at->life, root->sequence);
    if (records_get(records, key).size > 0) {
        return;
    }
    RECORDS_PUT(records, &(struct thread){.holders = 1}, thread_record, at->life, root->sequence);
    records_put(records, RECORD_KEY(thread_root_record, at->life, root->sequence),
                bytes_of_text("1"));
    if (!root->is_from_hook) {
        threads_follow_author(at, root->sequence, message_author_id(root), FOLLOW_ANSWERED);
    }
    /* Whatever is written in a direct channel is meant for all its members. */
    const struct conversation conversation = records_get_conversation(records, at->life);
    struct bytes people = (conversation.flags & CONVERSATION_IS_DIRECT) != 0 ? conversation.people
                                                                             : (struct bytes){0};
    for (struct bytes id; account_list_next(&people, &id);) {
        const struct reader_key member = reader_key_of(id);
        threads_follow(at, root->sequence, &member, FOLLOW_MENTIONED);
    }
    struct recipients recipients;
    RECORDS_GET(records, &recipients, recipients_record, at->life, root->sequence);
    const struct recipient *readers = recipients.readers.data;
    for (size_t i = 0; records->rc == 0 && i < recipients.readers.size / sizeof(*readers); i++) {
        if ((readers[i].causes & RECIPIENT_MENTIONED) != 0) {
            threads_follow(at, root->sequence, &readers[i].key, FOLLOW_MENTIONED);
        }
    }
}

/* A root that the sender cannot see counts only if it can see a reply. */
static bool has_reply_from(const struct attended *at, uint64_t root, uint64_t first)
{
    const struct record_key replies = RECORD_PREFIX(reply_index_record, at->life, root);
    struct record_key key = RECORD_KEY(reply_index_record, at->life, root, first - 1);
    return records_next(at->records, replies, &key, NULL);
}

uint64_t threads_find(const struct attended *at, uint64_t sequence, uint64_t floor, bool opens)
{
    const uint64_t trimmed = at->channel->state.trimmed_sequence;
    const uint64_t first = floor > trimmed ? floor : trimmed + 1;
    if (sequence < first) {
        return has_reply_from(at, sequence, first) ? sequence : 0;
    }
    struct message *message = NULL;
    int rc = apply_find_message(at->records->chat, at->channel, sequence, &message);
    records_fail(at->records, rc == ERR_NOT_FOUND ? 0 : rc);
    uint64_t root = 0;
    if (rc == 0 && message->kind == MESSAGE_PLAIN) {
        root = message->thread_sequence != 0 ? message->thread_sequence : sequence;
    }
    if (root == sequence && opens) {
        threads_open(at, message);
    }
    message_unref(message);
    return root;
}

int attention_find_gone_root(struct chat *chat, struct overlay_channel *channel, uint64_t sequence,
                             struct message **out)
{
    struct record_access records = {.chat = chat};
    const struct attended at = attended_of(&records, channel);
    const uint64_t trimmed = channel->state.trimmed_sequence;
    const bool has_replies = sequence <= trimmed && has_reply_from(&at, sequence, trimmed + 1);
    const int rc = records_finish(&records);
    if (rc != 0 || !has_replies) {
        return rc != 0 ? rc : ERR_NOT_FOUND;
    }
    const struct bytes none = {0};
    struct message *root = message_create(sequence, 0, none, none, none);
    if (root == NULL) {
        return ERR_NOMEM;
    }
    root->is_deleted = true;
    *out = root;
    return 0;
}

void threads_release(const struct attended *at, uint64_t root)
{
    struct thread thread;
    RECORDS_GET(at->records, &thread, thread_record, at->life, root);
    if (thread.holders == 0) {
        return;
    }
    thread.holders--;
    RECORDS_PUT(at->records, &thread, thread_record, at->life, root);
    if (thread.holders == 0) {
        records_put(at->records, RECORD_KEY(thread_end_record, at->life, root), bytes_of_text("1"));
    }
}
