/* What the files that apply attention share. Errors stay in records->rc. */
#ifndef RAFTOGRAM_CHAT_ATTENTION_APPLY_SHARED_H
#define RAFTOGRAM_CHAT_ATTENTION_APPLY_SHARED_H

#include "chat/attention/apply_attention.h"
#include "chat/attention/attention.h"
#include "chat/attention/upkeep.h"
#include "chat/messages/records.h"

#define ATTENTION_STEP_RECORDS 1024 /* that one command walks over */

/* A channel during one command. */
struct attended {
    struct record_access *records;
    struct overlay_channel *channel; /* pinned; NULL: it does not exist yet, or any more */
    uint64_t life;
    struct bytes stored_id;
    uint64_t last_sequence;
};

static inline struct attended attended_of(struct record_access *records,
                                          struct overlay_channel *channel)
{
    return (struct attended){records, channel, apply_life_of(channel), channel_id(channel),
                             channel->state.last_sequence};
}

/* False only in the replay of older logs, whose commands keep their effects. */
static inline bool attention_has_upkeep(const struct record_access *records)
{
    return records->chat->applier.working.command_format >= COMMAND_UPKEEP_FORMAT;
}

/* For a follow or a removal that is left to the backfill. That has begun only if a salvage has lost
 * the format since, and then it starts over. */
static inline void attention_leave_to_backfill(struct record_access *records)
{
    const struct record_key key = RECORD_KEY(follow_backfill_record);
    if (records_get(records, key).size > 0) {
        records_put(records, key, (struct bytes){0});
    }
}

/* ---- apply_items.c: inboxes ---- */

/* True for a guest who is no member of the public channel. */
bool items_is_shut_out(const struct attended *at, struct bytes reader_id);
/* False for such a guest, and in a private channel of which the reader is no member. */
bool items_may_read(const struct attended *at, struct bytes reader_id);
/* True for a former member whose follows and items a sweep has yet to remove. */
bool items_has_left(const struct attended *at, const struct reader_key *reader);
/* Takes a reader off a message's recipients, and the message out of their inbox. */
void items_withdraw(const struct attended *at, uint64_t sequence, const struct reader_key *reader);
/* An erased reader gets no items, and follows and joins nothing. */
bool items_is_erased(struct record_access *records, const struct reader_key *reader);
void items_tell_reader(const struct attended *at, const struct reader_key *reader);
void items_tell_channel(struct record_access *records, struct bytes stored_id, unsigned inbox);
/* Adds a message to a reader's inbox, or removes it. */
void items_put(const struct attended *at, const struct recipients *recipients, uint64_t sequence,
               const struct reader_key *reader, bool is_added);
uint64_t items_get_mark(const struct attended *at, const struct reader_key *reader);
/* Returns the highest mark that leaves all of the reader's items in the channel unread, or 0 if
 * they are too many to look at. */
uint64_t items_mark_before_unread(const struct attended *at, const struct reader_key *reader);
/* Takes what a mark has passed out of the index of unread items. `root` is 0 for the channel's. */
void items_pass(const struct attended *at, const struct reader_key *reader, uint64_t root,
                uint64_t mark);
/* Takes the replies that were items only for a follower out of that index. */
void items_unfollow(const struct attended *at, const struct reader_key *reader, uint64_t root);

/* ---- apply_threads.c ---- */

/* Returns the root of the thread that `sequence` is the root or a reply of, and `opens` the thread
 * if it is new. 0: there is no such message or thread from `floor` on. */
uint64_t threads_find(const struct attended *at, uint64_t sequence, uint64_t floor, bool opens);
/* Opens the thread of a root, unless it exists. */
void threads_open(const struct attended *at, const struct message *root);
/* Has somebody follow from the next message on. One who has declined has to ask. */
void threads_follow(const struct attended *at, uint64_t root, const struct reader_key *reader,
                    enum follow_cause cause);
/* The same for somebody who has written in it, and need not be a member any more. */
void threads_follow_author(const struct attended *at, uint64_t root, struct bytes author_id,
                           enum follow_cause cause);
void threads_unfollow(const struct attended *at, uint64_t root, const struct reader_key *reader);
/* As if the reader had never followed, except for their mark. */
void threads_end_follow(const struct attended *at, uint64_t root, const struct reader_key *reader);
/* Moves a follow to its place in the reader's index. The caller stores `follower`. */
void threads_index_follow(const struct attended *at, uint64_t root, const struct reader_key *reader,
                          enum follow_cause cause, uint64_t time_ms, struct follower *follower);
/* Before the follower's record is dropped. */
void threads_drop_follower(const struct attended *at, uint64_t root,
                           const struct reader_key *reader);
/* Returns the mark, which is 0 while there is no thread. */
uint64_t threads_mark(const struct attended *at, uint64_t root, const struct reader_key *reader,
                      uint64_t sequence);
/* Counts a trimmed root or reply out. The last one leaves the thread's records to the sweeper. */
void threads_release(const struct attended *at, uint64_t root);

/* ---- apply_attend.c ---- */

/* Fills in the result of a command that returns its channel. */
void attend_answer(const struct attended *at, const struct channel_access *access,
                   struct command_result *out);

/* ---- apply_joins.c ---- */

/* Finds and pins a channel. False: it is gone, or in the trash. */
bool joins_open_channel(struct record_access *records, struct bytes id, struct attended *out);
/* The same for erasure and backfills, which go on in the trash. */
bool joins_open_kept_channel(struct record_access *records, struct bytes id, struct attended *out);
/* `is_migrating`: a read mark of an older release counts as a join. */
struct channel_settings joins_get(const struct attended *at, const struct reader_key *reader,
                                  bool is_migrating);
/* Also updates the indexes and the channel's count. */
void joins_put(const struct attended *at, const struct reader_key *reader,
               struct channel_settings settings);
/* Adds a current join to the index of joined readers. Watchers see no change, and are not told. */
void joins_index(const struct attended *at, const struct reader_key *reader, struct bytes user_id);
/* Returns the id for the index of joined readers: none before COMMAND_UPKEEP_FORMAT is in use. */
struct bytes joins_indexed_id(const struct record_access *records, struct bytes reader_id);
void joins_join(const struct attended *at, const struct reader_key *reader, struct bytes indexed_id,
                bool is_migrating);
/* The same at somebody else's request, which must not mark the reader's items as read. */
void joins_add(const struct attended *at, struct bytes reader_id, bool is_migrating);
void joins_leave(const struct attended *at, const struct reader_key *reader, bool is_migrating);
/* Returns `is_migrating` for this command. */
bool joins_is_migrating(struct record_access *records, const struct command *command);
/* Has the channel's watchers look at it. */
void joins_put_conversation(const struct attended *at, const struct conversation *conversation);

/* ---- apply_pins.c ---- */

/* `pinned_by` NULL: unpins. */
enum command_outcome pins_set(const struct attended *at, uint64_t sequence,
                              const struct bytes *pinned_by);

#endif
