/* End users: the accounts of an application's own users, who log in only with its JWTs.
 *
 * An end user is a guest without public channels. They are in no index of names. An erased one
 * keeps ACCOUNT_IS_END_USER.
 *
 * No other new account may have the prefix of their ids, but one from before format 14 may. So they
 * also share the first digits, chosen such that no other id begins with them. A walk over the team
 * skips that block of ids in one step. */
#ifndef RAFTOGRAM_CHAT_END_USER_H
#define RAFTOGRAM_CHAT_END_USER_H

#include "chat/accounts/account.h"
#include "chat/metadata/metadata.h"

/* ---- ids: the prefix, and random bytes in hexadecimal ---- */

#define END_USER_ID_PREFIX "eu--"
#define END_USER_ID_RANDOM_BYTES 12
#define END_USER_ID_BYTES (sizeof(END_USER_ID_PREFIX) - 1 + 2 * (size_t)END_USER_ID_RANDOM_BYTES)
#define END_USER_BLOCK_BYTES (sizeof(END_USER_ID_PREFIX) - 1 + 6)

static inline bool end_user_has_prefix(struct bytes id)
{
    return bytes_has_prefix(id, bytes_of_text(END_USER_ID_PREFIX));
}

/* True for the form of an end user's id. Only ACCOUNT_IS_END_USER proves that it is one. */
bool end_user_is_id(struct bytes id);
/* Returns a key of account_record that sorts right after the block of this end user's id. */
struct record_key end_user_key_after_block(struct bytes id);
/* Writes a terminated id. */
void end_user_make_id(const uint8_t random[END_USER_ID_RANDOM_BYTES],
                      char out[END_USER_ID_BYTES + 1]);

/* ---- records ---- */

struct end_user {
    struct bytes subject; /* the `sub` of their JWTs */
    struct bytes metadata;
};
RECORD_TYPE(end_user_record, struct end_user, struct bytes user_id);
/* The user id of a subject. */
RECORD_TYPE(end_user_subject_record, struct bytes, const uint8_t subject[ACCOUNT_KEY_BYTES]);
/* An index of the erased ones. */
RECORD_TYPE(erased_end_user_record, struct bytes, struct bytes user_id);

/* How many end users a private channel has. */
struct end_user_channel {
    uint64_t count;
};
/* It exists for each channel with CONVERSATION_HAS_END_USERS. */
RECORD_TYPE(end_user_channel_record, struct end_user_channel, uint64_t life);

/* ---- the value and the result of a COMMAND_END_USER ---- */

#define END_USER_CHANGE_BYTES_MAX (METADATA_BYTES_MAX + 1024)
#define END_USER_RESULT_BYTES_MAX (METADATA_BYTES_MAX + 1024)

/* The numbers are stored. */
enum end_user_operation {
    END_USER_SET = 1,   /* creates or updates */
    END_USER_ENROL = 2, /* for a first login: only creates, and has no metadata */
};

struct end_user_change {
    uint64_t operation;
    struct bytes subject;
    struct bytes new_id;   /* for a subject without an end user; apply may replace its block */
    struct bytes name;     /* empty: unchanged */
    struct bytes metadata; /* to merge */
};
void end_user_change_append_command(const struct end_user_change *change, struct buf *out);
/* Errors: ERR_CORRUPT. */
[[nodiscard]] int end_user_change_decode(struct bytes data, struct end_user_change *out);

void end_user_result_encode(const struct account *account, struct bytes metadata, struct buf *out);
/* Errors: ERR_CORRUPT. */
[[nodiscard]] int end_user_result_decode(struct bytes data, struct account *account,
                                         struct bytes *metadata);

#endif
