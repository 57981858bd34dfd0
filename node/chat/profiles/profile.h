/* What people say about themselves beside their name, as the log and the store hold it. */
#ifndef RAFTOGRAM_CHAT_PROFILE_H
#define RAFTOGRAM_CHAT_PROFILE_H

#include "chat/accounts/account.h"

#define PROFILE_TITLE_BYTES_MAX 128
#define PROFILE_PRONOUNS_BYTES_MAX 64
#define PROFILE_PHONE_BYTES_MAX 64

struct profile {
    struct bytes title; /* the identity provider's hides it */
    struct bytes pronouns;
    struct bytes phone;
};
RECORD_TYPE(profile_record, struct profile, struct bytes user_id);

bool profile_is_valid(const struct profile *profile);

/* ---- the value of a COMMAND_PROFILE. The items of its result are the account's record ---- */

/* The numbers are stored. */
enum profile_field {
    PROFILE_NAME = 1 << 0,
    PROFILE_TITLE = 1 << 1,
    PROFILE_PRONOUNS = 1 << 2,
    PROFILE_PHONE = 1 << 3,
};

struct profile_change {
    struct bytes user_id;
    uint64_t fields;   /* what to set; the others stay */
    struct bytes name; /* with `folded`, as in struct account_change */
    struct bytes folded;
    struct profile profile;
};

/* Appends the whole command. */
void profile_encode_command(const struct profile_change *change, struct buf *out);
void profile_change_encode(const struct profile_change *change, struct buf *out);
/* Errors: ERR_CORRUPT. */
[[nodiscard]] int profile_change_decode(struct bytes value, struct profile_change *out);

#endif
