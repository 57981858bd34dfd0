/* The one place that decides what a caller may do in a channel. It is a pure function of facts
 * about the two, which apply gathers with apply_access.h, and dispatch with
 * dispatch/access/channel_access.h.
 *
 * Replaying the log must give the same results, so the rules of an action that apply uses never
 * change. A new restriction needs a new action, which apply asks for only in a new command format.
 * The exception is refusing guests, which dispatch does if the rows of the action's methods name
 * it. Quotas, apply_writers.h and the checks of a login are not decided here. */
#ifndef RAFTOGRAM_CHAT_PERMISSIONS_H
#define RAFTOGRAM_CHAT_PERMISSIONS_H

#include "chat/command.h"

/* What a caller's roles give. The bits are those of enum auth_right. */
enum channel_grant {
    GRANT_READ = 1 << 0, /* these six: on a public channel with this id */
    GRANT_SEND = 1 << 1,
    GRANT_CREATE = 1 << 2,
    GRANT_SEND_AS = 1 << 3,
    GRANT_MODERATE = 1 << 4,
    GRANT_MANAGE = 1 << 5,
    GRANT_PRIVATE_CREATE = 1 << 20, /* these three: of `conversations` */
    GRANT_PRIVATE_MANAGE = 1 << 21,
    GRANT_PRIVATE_ACCESS = 1 << 22,
};
#define GRANTS_PUBLIC 0x3fu

struct caller_facts {
    uint32_t grants;
    bool is_guest;    /* never set in apply: dispatch refuses a guest beforehand */
    bool is_member;   /* of a private channel */
    bool is_owner;    /* of a private channel; the creator of a public one */
    bool is_heir;     /* the owner is disabled, and this member is next in line */
    bool is_poster;   /* the channel's policy lists the caller as a poster */
    bool names_other; /* it names somebody else as the author, reader or user */
    bool is_bot;      /* set only for CHANNEL_ADD_OTHERS (dispatch/access/adding.h) */
};

struct channel_facts {
    bool is_private;
    bool is_direct;
    bool is_default;
    bool is_archived;
    bool is_archived_by_manage;
    bool is_trashed;
    bool is_trashed_by_manage; /* only `manage` may restore it (trash/trash.h) */
    uint8_t rules;             /* enum policy_rule */
};

enum channel_action {
    CHANNEL_NO_ACTION, /* of a method that is about no existing channel */
    CHANNEL_SEE,
    CHANNEL_READ,
    CHANNEL_JOIN,
    CHANNEL_LEAVE,
    CHANNEL_WRITE,
    CHANNEL_POST,
    CHANNEL_REPLY,
    CHANNEL_MENTION_EVERYONE,
    CHANNEL_CURATE,
    CHANNEL_MODERATE,
    CHANNEL_PURGE,
    CHANNEL_ADD_MEMBERS, /* what apply asks of a command that has passed CHANNEL_ADD_OTHERS */
    CHANNEL_ADD_OTHERS,
    CHANNEL_ADD_GUESTS,
    CHANNEL_REMOVE_MEMBERS,
    CHANNEL_REMOVE_SELF,
    CHANNEL_REMOVE_ERASED,
    CHANNEL_SET_OWNER,
    CHANNEL_SET_METADATA,
    CHANNEL_MANAGE,
    CHANNEL_RENAME,
    CHANNEL_SET_RETENTION,
    CHANNEL_SET_DEFAULT,
    CHANNEL_ARCHIVE,
    CHANNEL_UNARCHIVE,
    CHANNEL_SET_POLICY,
    CHANNEL_MAKE_PRIVATE,
    CHANNEL_TRASH,
    CHANNEL_RESTORE,
    CHANNEL_DELETE,
    CHANNEL_MANAGE_HOOKS,
    CHANNEL_POST_BY_HOOK,
    CHANNEL_READ_BY_HOOK,
    CHANNEL_DELETE_HOOK,
    CHANNEL_ACTION_COUNT
};

/* Returns COMMAND_OK, or the refusal. COMMAND_CHANNEL_NOT_FOUND: the caller must not learn that the
 * channel exists. Apply hashes the result, so it must never change for a stored command. */
enum command_outcome channel_check(const struct channel_facts *channel,
                                   const struct caller_facts *caller, enum channel_action action);

static inline bool channel_allows(const struct channel_facts *channel,
                                  const struct caller_facts *caller, enum channel_action action)
{
    return channel_check(channel, caller, action) == COMMAND_OK;
}

/* Writes the names of Channel.permissions, and returns their number. */
size_t channel_list_permissions(const struct channel_facts *channel,
                                const struct caller_facts *caller,
                                const char *out[CHANNEL_ACTION_COUNT]);

/* True if roles alone make the caller a manager, whoever has created or owns the channel. */
bool channel_is_managed_by_role(const struct channel_facts *channel,
                                const struct caller_facts *caller);
/* True for conversations: [manage], which lifts some quotas. */
bool grants_manage_private(uint32_t grants);
/* For a command about several channels. The first returns the grants that do not depend on a
 * channel's id. The second tells whether the grants for one id let the caller add members to that
 * public channel. */
uint32_t grants_for_private(uint32_t grants);
bool grants_add_to_public(uint32_t grants);

/* ---- for those who gather the facts ---- */

/* Sets the facts that the conversation record has. */
void channel_facts_read(struct channel_facts *channel, const struct conversation *conversation);
/* False if the decision depends on nothing of that record, which saves a look-up. */
bool channel_action_needs_record(enum channel_action action, bool is_private);
/* Returns the grants that any caller needs for the action in a public channel. */
uint32_t channel_action_grants(enum channel_action action);
/* Returns the enum policy_rule that restricts it, or 0. */
unsigned channel_action_rule(enum channel_action action);
bool channel_action_refuses_guests(enum channel_action action);
/* For the manual. NULL: no caller asks for it. */
const char *channel_action_text(enum channel_action action);

#endif
