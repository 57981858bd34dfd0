/* What a command states about its sender's roles. Only dispatch knows those, and only apply knows
 * the members, owners and policies as of the entry. Released formats store the statement in several
 * ways, which these functions hide. */
#ifndef RAFTOGRAM_CHAT_CLAIMS_H
#define RAFTOGRAM_CHAT_CLAIMS_H

#include "chat/channels/permissions.h"

struct join_change;

struct claims {
    uint32_t grants;     /* enum channel_grant; a command stores those that matter to it */
    bool may_be_private; /* the id has that form. Without this, the next two are not stored. */
    bool is_not_public;  /* the roles do not allow the command in a public channel with this id */
    bool names_other;
    bool is_for_policy; /* it states `manage` and `create`, in case a policy restricts it */
};

/* For what apply and the leader's jobs do in a private channel. */
#define CLAIMS_OF_MEMBER ((struct claims){.may_be_private = true})
#define CLAIMS_OF_MANAGER ((struct claims){GRANT_PRIVATE_MANAGE, .may_be_private = true})
#define CLAIMS_OF_ERASURE \
    ((struct claims){GRANT_PRIVATE_MANAGE, .may_be_private = true, .is_not_public = true})

/* ---- in the options of a command, or of a message of a batch ---- */

void claims_write(struct claims claims, struct command *command);
struct claims claims_read(const struct command *command);

/* A CREATE_CHANNEL states `manage` only for the former id of a channel that was made private. */
void claims_write_former_id(struct command *creation);
bool claims_allow_former_id(struct claims claims);

/* True if it states `moderate`, or else `manage` or `create`, whatever its channel. */
bool claims_cover_moderating(const struct command *command);
bool claims_cover_managing(const struct command *command);
/* True if it states that its sender is an admin, who may approve a name (channel_names/). */
bool claims_cover_naming(const struct command *command);
/* True if it may count toward the limit of unopened channels. */
bool claims_cover_adding(const struct command *command);
/* True if a policy may restrict it. */
bool claims_cover_policy(const struct command *command);

/* ---- in a command's value ---- */

/* The numbers are stored. The lowest byte is an enum command_reach, and some values have no more.
 */
enum manager_claim { CLAIM_MANAGE = 1 << 8, CLAIM_CREATE = 1 << 9 };
#define CLAIMS_MAX 0x3ffu

uint64_t claims_pack(struct claims claims);
struct claims claims_unpack(uint64_t packed);

void claims_write_joins(struct claims claims, struct join_change *change);
struct claims claims_read_joins(const struct join_change *change);

/* ---- deciding ---- */

/* Dispatch has checked what the action needs of everybody, so no command states that. */
struct caller_facts claims_describe_sender(struct claims claims, enum channel_action action);
/* Decides about the sender in a private channel of which no more is known. */
bool claims_allow_in_private(const struct command *command, bool is_member, uint64_t flags,
                             enum channel_action action);

#endif
