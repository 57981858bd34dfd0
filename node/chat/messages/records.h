/* Keys of the records about messages and readers. Each begins with a 0 byte, which no client's key
 * has, then the record's kind and the channel's *life*: the log index that created the channel. So
 * a channel that is created again has none of its predecessor's records.
 *
 * The records of a message go after the message: the leader looks for those that are left over
 * (stale_records.h) and proposes their removal, a few at a time. */
#ifndef RAFTOGRAM_CHAT_RECORDS_H
#define RAFTOGRAM_CHAT_RECORDS_H

#include "base/buf.h"
#include "chat/chat.h"
#include "chat/records/record.h"

/* The log index that created the channel, the last time. */
static inline uint64_t channel_life(uint64_t number, uint64_t created_index)
{
    return created_index != 0 ? created_index : number;
}

static inline uint64_t channel_info_life(const struct channel_info *info)
{
    return channel_life(info->number, info->created_index);
}

/* The edits of a message: their sequences, 8 bytes each, little-endian. */
RECORD_TYPE(edit_list_record, struct bytes, uint64_t life, uint64_t target_sequence);
/* The reactions to a message that were not taken back: the same. */
RECORD_TYPE(reaction_list_record, struct bytes, uint64_t life, uint64_t target_sequence);
/* A reaction of an author: its sequence. */
RECORD_TYPE(reaction_record, struct bytes, uint64_t life, uint64_t target_sequence,
            const uint8_t *digest);
struct record_key record_of_reaction(uint64_t life, uint64_t target_sequence,
                                     struct bytes author_id, struct bytes payload);
/* The reactions that count in a sender's share: their sequences. Some may have been taken back. */
RECORD_TYPE(reaction_share_record, struct bytes, uint64_t life, uint64_t target_sequence,
            const void *sender);
struct record_key record_of_reaction_share(uint64_t life, uint64_t target_sequence,
                                           struct bytes sender_id);
/* The client message id of a reaction that existed already, so that no message has this id: the
 * sequence of the one that existed. */
RECORD_TYPE(redundant_reaction_record, struct bytes, uint64_t life, uint64_t target_sequence,
            const uint8_t *digest);
struct record_key record_of_redundant_reaction(uint64_t life, uint64_t target_sequence,
                                               struct bytes author_id, struct bytes client_id);
/* Moves a walk's position that is at such a record behind all of its message. Only the daily
 * allowance limits their number. */
void record_skip_redundant_reactions(struct record_key *position);
/* How far somebody has read: a sequence. */
RECORD_TYPE(read_mark_record, struct bytes, uint64_t life, const void *reader);
struct record_key record_of_reader(uint64_t life, struct bytes reader_id);
/* Says that the life is over, until all its records are gone. */
RECORD_TYPE(channel_end_record, struct bytes, uint64_t life);
/* The same for a thread whose root and replies are all trimmed. */
RECORD_TYPE(thread_end_record, struct bytes, uint64_t life, uint64_t root);

/* What the keys of all records about messages of a channel begin with. They are in the order of
 * their targets. */
struct record_key records_of_messages(uint64_t life);
/* Returns the target of a record about a message. */
uint64_t record_target(struct bytes key);
/* Returns the life in a record's key. */
uint64_t record_life(struct bytes key);

#endif
