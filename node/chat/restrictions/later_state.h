/* What a later backup says about access, collected in memory from the rows of its dump
 * (store/dump.h). Parts of that backup may be unreadable, so a record can be present, absent or
 * unknown. */
#ifndef RAFTOGRAM_CHAT_LATER_STATE_H
#define RAFTOGRAM_CHAT_LATER_STATE_H

#include "chat/records/record.h"
#include "store/dump.h"

/* Zeroed at first. */
struct later_state {
    struct store_meta meta; /* these two: set by the caller */
    int64_t taken_ms;
    bool is_incomplete; /* something that was looked up is unknown */

    struct buf records; /* each a u32 size and the key, then the same for the value */
    size_t *offsets;    /* of the records, in the order of their keys */
    size_t count;
    size_t capacity;
    struct buf gaps;            /* pairs of struct record_key, between which records are unknown */
    struct record_key last_key; /* of any type */
    bool is_in_gap;
    bool has_ended;         /* the records have */
    struct buf private_ids; /* a numbered list (accounts/account.h) of lives and private ids */
    void *authors;          /* a tsearch(3) tree of those who have a message with contents */
    bool has_passed_messages;
    bool may_lack_an_author;
};

/* Takes the rows in their order. Errors: ERR_CORRUPT, ERR_VERSION, ERR_NOMEM. */
[[nodiscard]] int later_add_row(struct later_state *later, const struct store_dump_row *row);
/* Rows are missing at this point. */
void later_skip_rows(struct later_state *later);
/* After the last row. Errors: ERR_NOMEM. */
[[nodiscard]] int later_complete(struct later_state *later);
void later_finish(struct later_state *later);

/* Returns an empty value for a record that is absent or unknown. */
struct bytes later_get(struct later_state *later, struct record_key key);
/* True only if the record is known to be absent. */
bool later_lacks(struct later_state *later, struct record_key key);
/* Moves `key` to the next record with the prefix, or from an empty key to the first. Returns false
 * at the end. */
bool later_next(struct later_state *later, struct record_key prefix, struct record_key *key,
                struct bytes *value);
/* Returns the id of a channel that is private, or was made so before its deletion; or nothing. */
struct bytes later_find_private_id(const struct later_state *later, uint64_t life);
/* True only if it is known that no message has contents of this account any more. */
bool later_lacks_messages_of(struct later_state *later, struct bytes user_id);

#endif
