/* Groups of accounts, which can be mentioned and can have channels that follow their membership.
 * The *provider* is the identity provider, which manages groups through SCIM.
 *
 * Groups and accounts share one namespace of ids. So a command need not say which mentions are
 * groups, and a follower that lags cannot get that wrong.
 *
 * Apply stores a mentioned group's members with the message (store/message.h). Unread counts and a
 * salvage work from messages alone, so later changes of the group do not affect them. */
#ifndef RAFTOGRAM_CHAT_GROUP_H
#define RAFTOGRAM_CHAT_GROUP_H

#include "chat/accounts/account.h"
#include "store/message.h"

#define GROUPS_MAX 1000
#define GROUP_MEMBERS_MAX MESSAGE_GROUP_MEMBERS_MAX
#define GROUP_MEMBERS_BYTES_MAX ((size_t)GROUP_MEMBERS_MAX * (ACCOUNT_ID_BYTES_MAX + 1))
#define GROUP_CHANGE_BYTES_MAX (GROUP_MEMBERS_BYTES_MAX + ACCOUNT_NAME_BYTES_MAX + 128)
/* The most members that the groups in one message may have together. A person counts once for each
 * group. */
#define GROUP_MEMBERSHIPS_MAX 3000
/* Only the provider can give a group more than GROUP_MEMBERS_MAX. Such a group is *large*. */
#define GROUP_LARGE_MEMBERS_MAX 10000
#define GROUP_LARGE_MEMBERS_BYTES_MAX ((size_t)GROUP_LARGE_MEMBERS_MAX * (ACCOUNT_ID_BYTES_MAX + 1))
#define GROUP_EXTERNAL_ID_BYTES_MAX 1024
#define GROUP_FULL_NAME_BYTES_MAX 1024 /* at the provider */
#define GROUP_CHANNELS_MAX 50
#define GROUP_CHANNELS_BYTES_MAX \
    (GROUP_CHANNELS_MAX * (sizeof(uint64_t) + ACCOUNT_CHANNEL_ID_BYTES_MAX + 1))
#define GROUP_RESULT_BYTES_MAX (GROUP_CHANGE_BYTES_MAX + GROUP_CHANNELS_BYTES_MAX + 32)
#ifndef GROUP_TASK_PEOPLE_MAX /* the simulator has smaller bounds */
#define GROUP_TASK_PEOPLE_MAX 100
#endif
/* Limits the queue of struct group_task. Beyond it additions are refused; removals never are. */
#define GROUP_TASKS_MAX 100000

/* ---- records (group_records.c) ---- */

/* The group's name. */
RECORD_TYPE(group_record, struct bytes, struct bytes group_id);
RECORD_TYPE(group_member_record, struct bytes, struct bytes group_id, struct bytes user_id);
/* Absent while there is no group. */
RECORD_TYPE(group_count_record, struct bytes, void);

/* Exists once the provider has changed the group, or it has had channels. Such a group has no
 * erased members. */
struct group_details {
    uint64_t member_count;
    uint64_t is_provisioned;
    struct bytes external_id;
    uint64_t created_ms; /* these two: by the provider */
    uint64_t modified_ms;
    struct bytes full_name; /* from format 14 on: the provider's, if it was cut */
};
RECORD_TYPE(group_details_record, struct group_details, struct bytes group_id);

/* Returns as much of the provider's name as a group's name can hold. */
struct bytes group_cut_name(struct bytes full_name);
/* Returns the name as the provider knows it, unless an admin has renamed the group since. */
struct bytes group_full_name(struct bytes name, const struct group_details *details);

/* The group's channels: a numbered list (account.h) of lives and stored ids. An entry is ignored if
 * its channel has since been deleted or has got another id. */
RECORD_TYPE(group_channels_record, struct bytes, struct bytes group_id);

/* True if the list has the channel. Both parts must match, because a channel that is made private
 * keeps its life but changes its id. */
bool groups_has_channel(struct bytes channels, uint64_t life, struct bytes stored_id);
void groups_append_channel(struct buf *channels, uint64_t life, struct bytes stored_id);

/* The numbers are stored. Removals come first. */
enum group_task_kind { GROUP_TASK_REMOVE = 1, GROUP_TASK_ADD = 2 };

/* Queued work for the leader: people who have entered or left a group, and the channels that they
 * are still to be added to or removed from. Each step checks the groups as they are by then, so the
 * order of the tasks does not matter. */
struct group_task {
    struct bytes group_id;
    struct bytes actor_id;
    struct bytes user_ids; /* a list */
    struct bytes channels; /* as in group_channels_record */
};
RECORD_TYPE(group_task_record, struct group_task, uint64_t kind, uint64_t sequence);
RECORD_TYPE(group_task_count_record, struct bytes, void);

/* A grant records that a group has added the person to a private channel. From format 14 on, a
 * group removes only members who have one. The grant outlives that removal, so that a person who is
 * added again regains the history that they could read. */
struct group_grant {
    uint64_t floor; /* these two: as in struct channel_member, after a removal */
    uint64_t bytes_before;
};
RECORD_TYPE(group_grant_record, struct group_grant, uint64_t life,
            const uint8_t subject[ACCOUNT_KEY_BYTES]);
/* The person has entered the group while this channel was archived or in the trash. */
RECORD_TYPE(group_waiter_record, struct bytes, uint64_t life, struct bytes group_id,
            struct bytes user_id);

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
    /* Only in the result about a group with details. A large one comes without `members`. */
    bool has_details;
    uint64_t member_count;
    uint64_t is_provisioned;
    struct bytes channels; /* as in group_channels_record */
};

/* Errors: ERR_CORRUPT. */
[[nodiscard]] int group_change_decode(struct bytes value, struct group_change *out);
[[nodiscard]] int group_result_decode(struct bytes items, struct group_change *out);
void group_change_encode(const struct group_change *change, struct buf *out);
/* True for a sorted list of at most so many different ids. */
bool group_is_member_list(struct bytes list, size_t count_max);
/* Takes the least id from the front of two sorted lists, from both if both have it. `*order` is
 * negative if only `a` has it, and positive if only `b` has. Returns false at the end. */
bool groups_take_least(struct bytes *a, struct bytes *b, struct bytes *out, int *order);

/* ---- the value of a COMMAND_GROUP_CHANNELS ---- */

/* The numbers are stored. */
enum group_channels_operation {
    /* Its result is as that of a GROUP_SET. If a channel is refused, the items are its id. */
    GROUP_CHANNELS_SET = 1,
    /* Proposed by the leader: carries out the first task for one channel. For a removal,
     * `channel_ids` must name that channel, so that the leader knows which later sends may fail. */
    GROUP_CHANNELS_STEP = 2,
};

struct group_channels_change {
    uint64_t operation;
    struct bytes group_id;
    struct bytes channel_ids; /* a list */
    /* What the sender's roles allow: enum channel_grant for private channels, and a list of the
     * ids, new or former, under which it may add members to a public one. */
    uint64_t grants;
    struct bytes public_ids;
};
#define GROUP_CHANNELS_CHANGE_BYTES_MAX (3 * GROUP_CHANNELS_BYTES_MAX + 128)

/* Errors: ERR_CORRUPT. */
[[nodiscard]] int group_channels_decode(struct bytes value, struct group_channels_change *out);
void group_channels_encode(const struct group_channels_change *change, struct buf *out);

#endif
