/* Groups of accounts, which can be mentioned (docs/design/groups.md). They share the ids of
 * accounts. */
#ifndef RAFTOGRAM_CHAT_GROUP_H
#define RAFTOGRAM_CHAT_GROUP_H

#include "chat/accounts/account.h"
#include "store/message.h"

#define GROUPS_MAX 1000
#define GROUP_MEMBERS_MAX MESSAGE_GROUP_MEMBERS_MAX
#define GROUP_MEMBERS_BYTES_MAX ((size_t)GROUP_MEMBERS_MAX * (ACCOUNT_ID_BYTES_MAX + 1))
#define GROUP_CHANGE_BYTES_MAX (GROUP_MEMBERS_BYTES_MAX + ACCOUNT_NAME_BYTES_MAX + 128)
/* Of one message's groups together, in which a person counts once for each group. */
#define GROUP_MEMBERSHIPS_MAX 3000

/* ---- records (group_records.c) ---- */

/* The group's name. */
RECORD_TYPE(group_record, struct bytes, struct bytes group_id);
RECORD_TYPE(group_member_record, struct bytes, struct bytes group_id, struct bytes user_id);
/* Absent while there is no group. */
RECORD_TYPE(group_count_record, struct bytes, void);

/* ---- the value of a COMMAND_GROUP ---- */

/* The numbers are stored. */
enum group_operation { GROUP_SET = 1, GROUP_DELETE = 2 };

/* The items of the result are a GROUP_SET of the group as it is, or was before its deletion. With
 * COMMAND_USER_NOT_FOUND they are that member's id. */
struct group_change {
    uint64_t operation;
    struct bytes group_id;
    struct bytes name;    /* GROUP_SET: not empty */
    struct bytes members; /* GROUP_SET: a list (account.h), sorted and without repeats */
};

/* Errors: ERR_CORRUPT. */
int group_change_decode(struct bytes value, struct group_change *out);
void group_change_encode(const struct group_change *change, struct buf *out);

#endif
