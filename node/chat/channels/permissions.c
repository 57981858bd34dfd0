/* The table of actions, and the function that applies it. */
#include "chat/channels/permissions.h"

#include "chat/policy/policy.h"

/* Who may. In a private channel, a holder of conversations: [access] always may. */
enum who {
    /* In a public channel. Without one of these, the row's grants are enough. */
    MANAGE = 1 << 0,
    CREATOR = 1 << 1, /* with `create` */
    /* In a private channel. */
    MEMBER = 1 << 2,
    OWNER = 1 << 3,
    HEIR = 1 << 4,
    PRIVATE_MANAGE = 1 << 5,
    ADDER = 1 << 6, /* a member who is a bot, or holds conversations: [create] */

    MANAGERS = MANAGE | CREATOR | OWNER | PRIVATE_MANAGE,
    HOOK_MANAGERS = MANAGE | CREATOR | OWNER,
};

enum condition {
    NO_GUESTS = 1 << 0,
    NOT_DIRECT = 1 << 1,
    NOT_ARCHIVED = 1 << 2,
    NOT_DEFAULT = 1 << 3,
    ONLY_PUBLIC = 1 << 4,
    ONLY_PRIVATE = 1 << 5,
    ALSO_IN_TRASH = 1 << 6,
    /* Otherwise, whoever has made a channel a default has made it everybody's. */
    ALSO_CREATOR_OF_DEFAULT = 1 << 7,
    /* A creator cannot undo what a holder of `manage` has done. */
    UNDOES_ARCHIVING = 1 << 8,
    UNDOES_POLICY = 1 << 9,
    UNDOES_TRASHING = 1 << 10,
};

struct action_row {
    const char *text;
    uint32_t grants; /* in a public channel, all of these are needed */
    unsigned who;
    unsigned conditions;
    unsigned rule;    /* of a policy, which then leaves it to managers and posters */
    const char *name; /* in Channel.permissions */
};

#define ACTION(action, ...) [CHANNEL_##action] = {.text = __VA_ARGS__}

static const struct action_row actions[CHANNEL_ACTION_COUNT] = {
    ACTION(SEE, "list it and its members", GRANT_READ, MEMBER | PRIVATE_MANAGE),
    ACTION(READ, "read", GRANT_READ, MEMBER, .name = "read"),
    ACTION(JOIN, "join", GRANT_READ, MEMBER, ONLY_PUBLIC | NOT_ARCHIVED),
    ACTION(LEAVE, "leave a public channel", GRANT_READ, MEMBER, ONLY_PUBLIC),
    /* A repeated send succeeds in an archived channel too: see apply_refuse_archived(). */
    ACTION(WRITE, "react, upload, change own messages", GRANT_SEND, MEMBER),
    ACTION(POST, "post", GRANT_SEND, MEMBER, NOT_ARCHIVED, RULE_POSTING, "post"),
    ACTION(REPLY, "reply in a thread", GRANT_SEND, MEMBER, NOT_ARCHIVED, RULE_REPLYING, "reply"),
    ACTION(MENTION_EVERYONE, "mention everyone", GRANT_SEND, MEMBER, 0, RULE_EVERYONE,
           "mention_everyone"),
    ACTION(CURATE, "set the topic, pin", GRANT_SEND, MEMBER, NOT_ARCHIVED, RULE_CURATING, "curate"),
    ACTION(MODERATE, "change others' messages", GRANT_SEND | GRANT_MODERATE, OWNER,
           .name = "moderate"),
    ACTION(PURGE, "purge", GRANT_MODERATE, OWNER),

    ACTION(ADD_MEMBERS, NULL, GRANT_SEND, MEMBER | PRIVATE_MANAGE,
           NO_GUESTS | NOT_DIRECT | NOT_ARCHIVED),
    ACTION(ADD_OTHERS, "add members", GRANT_SEND, OWNER | ADDER | PRIVATE_MANAGE,
           NO_GUESTS | NOT_DIRECT | NOT_ARCHIVED, .name = "add_members"),
    ACTION(ADD_GUESTS, "add guests", GRANT_READ | GRANT_SEND | GRANT_MANAGE,
           MEMBER | PRIVATE_MANAGE, NO_GUESTS | NOT_DIRECT | NOT_ARCHIVED),
    ACTION(REMOVE_MEMBERS, "remove members", 0, MANAGERS, NOT_DIRECT, .name = "remove_members"),
    ACTION(REMOVE_SELF, "leave a private channel", 0, MEMBER | PRIVATE_MANAGE,
           ONLY_PRIVATE | NOT_DIRECT),
    ACTION(REMOVE_ERASED, NULL, 0, PRIVATE_MANAGE, ONLY_PRIVATE | NOT_DIRECT | ALSO_IN_TRASH),
    ACTION(SET_OWNER, "set the owner", 0, OWNER | HEIR | PRIVATE_MANAGE, ONLY_PRIVATE | NOT_DIRECT),
    ACTION(SET_METADATA, "set its metadata", 0, OWNER, NO_GUESTS | ONLY_PRIVATE | NOT_DIRECT),

    ACTION(MANAGE, "count as a manager", 0, MANAGERS, NOT_DIRECT),
    /* This differs from MANAGERS in two ways, on which stored commands depend. */
    ACTION(RENAME, "rename", 0, MANAGE | CREATOR | OWNER, ALSO_CREATOR_OF_DEFAULT,
           .name = "rename"),
    ACTION(SET_RETENTION, "set the retention", 0, MANAGE | OWNER),
    ACTION(SET_DEFAULT, "make it a default", GRANT_MANAGE, MEMBER, ONLY_PUBLIC),
    ACTION(ARCHIVE, "archive", 0, MANAGERS, NOT_DIRECT, .name = "archive"),
    ACTION(UNARCHIVE, "unarchive", 0, MANAGERS, NOT_DIRECT | UNDOES_ARCHIVING),
    ACTION(SET_POLICY, "set the policy", 0, MANAGERS, NOT_DIRECT | UNDOES_POLICY,
           .name = "set_policy"),
    /* The creator becomes the owner, who could undo both. */
    ACTION(MAKE_PRIVATE, "make it private", GRANT_READ | GRANT_PRIVATE_CREATE, MANAGERS,
           NO_GUESTS | NOT_DIRECT | ONLY_PUBLIC | NOT_DEFAULT | UNDOES_ARCHIVING | UNDOES_POLICY,
           .name = "make_private"),
    ACTION(TRASH, "trash", 0, MANAGERS, NOT_DIRECT, .name = "trash"),
    ACTION(RESTORE, "restore", 0, MANAGERS, NOT_DIRECT | ALSO_IN_TRASH | UNDOES_TRASHING),
    ACTION(DELETE, "delete", GRANT_MANAGE, OWNER | PRIVATE_MANAGE, ALSO_IN_TRASH),

    ACTION(MANAGE_HOOKS, "list and delete hooks", 0, HOOK_MANAGERS, .name = "manage_hooks"),
    ACTION(POST_BY_HOOK, "have an incoming hook", GRANT_SEND, HOOK_MANAGERS),
    ACTION(READ_BY_HOOK, "have an outgoing hook", GRANT_READ, HOOK_MANAGERS),
    /* An admin can remove a leaver's hook before a restore lets it post again. */
    ACTION(DELETE_HOOK, NULL, 0, HOOK_MANAGERS, ALSO_IN_TRASH),
};

/* ---- the caller ---- */

static bool holds(const struct caller_facts *caller, uint32_t grants)
{
    return (caller->grants & grants) == grants;
}

static bool has(const struct action_row *row, enum condition condition)
{
    return (row->conditions & condition) != 0;
}

bool grants_manage_private(uint32_t grants)
{
    return (grants & GRANT_PRIVATE_MANAGE) != 0;
}

uint32_t grants_for_private(uint32_t grants)
{
    return grants & (GRANT_PRIVATE_MANAGE | GRANT_PRIVATE_ACCESS);
}

bool grants_add_to_public(uint32_t grants)
{
    return (actions[CHANNEL_ADD_MEMBERS].grants & ~grants) == 0;
}

bool channel_is_managed_by_role(const struct channel_facts *channel,
                                const struct caller_facts *caller)
{
    return channel->is_private
               ? holds(caller, GRANT_PRIVATE_MANAGE) || holds(caller, GRANT_PRIVATE_ACCESS)
               : holds(caller, GRANT_MANAGE);
}

static bool may_know(const struct channel_facts *channel, const struct caller_facts *caller)
{
    const bool is_member = caller->is_member && !channel->is_trashed_by_manage;
    return channel->is_private ? is_member || channel_is_managed_by_role(channel, caller)
                               : (caller->grants & GRANTS_PUBLIC) != 0;
}

static bool qualifies_in_public(const struct channel_facts *channel,
                                const struct caller_facts *caller, const struct action_row *row)
{
    const bool is_default = channel->is_default && !channel->is_trashed;
    const bool is_creator = caller->is_owner && holds(caller, GRANT_CREATE) &&
                            (!is_default || has(row, ALSO_CREATOR_OF_DEFAULT));
    const unsigned is = (holds(caller, GRANT_MANAGE) ? MANAGE : 0) | (is_creator ? CREATOR : 0);
    const unsigned wanted = row->who & (MANAGE | CREATOR);
    return holds(caller, row->grants) && (wanted == 0 || (is & wanted) != 0);
}

static bool qualifies_in_private(const struct caller_facts *caller, const struct action_row *row)
{
    unsigned is = holds(caller, GRANT_PRIVATE_MANAGE) ? PRIVATE_MANAGE : 0;
    if (caller->is_member) {
        is |= MEMBER;
    }
    if (caller->is_member && !caller->is_guest) {
        is |= (caller->is_owner ? OWNER : 0) | (caller->is_heir ? HEIR : 0);
        is |= caller->is_bot || holds(caller, GRANT_PRIVATE_CREATE) ? ADDER : 0;
    }
    return holds(caller, GRANT_PRIVATE_ACCESS) || (is & row->who) != 0;
}

static bool qualifies(const struct channel_facts *channel, const struct caller_facts *caller,
                      const struct action_row *row)
{
    return channel->is_private ? qualifies_in_private(caller, row)
                               : qualifies_in_public(channel, caller, row);
}

/* ---- the channel's state ---- */

static bool undoes_manage(const struct channel_facts *channel, const struct action_row *row)
{
    return (has(row, UNDOES_ARCHIVING) && channel->is_archived_by_manage) ||
           (has(row, UNDOES_POLICY) && (channel->rules & RULES_BY_MANAGE) != 0) ||
           (has(row, UNDOES_TRASHING) && channel->is_trashed_by_manage);
}

static enum command_outcome check_state(const struct channel_facts *channel,
                                        const struct caller_facts *caller,
                                        const struct action_row *row)
{
    if (has(row, channel->is_private ? ONLY_PUBLIC : ONLY_PRIVATE)) {
        return channel->is_private ? COMMAND_NOT_PUBLIC : COMMAND_NOT_PRIVATE;
    }
    if (has(row, NOT_ARCHIVED) && channel->is_archived) {
        return COMMAND_CHANNEL_ARCHIVED;
    }
    if (has(row, NOT_DEFAULT) && channel->is_default) {
        return COMMAND_DEFAULT_CHANNEL;
    }
    if (!channel->is_private && !holds(caller, GRANT_MANAGE) && undoes_manage(channel, row)) {
        return COMMAND_FORBIDDEN;
    }
    if ((channel->rules & row->rule) != 0 && !caller->is_poster &&
        !qualifies(channel, caller, &actions[CHANNEL_MANAGE])) {
        return COMMAND_CHANNEL_RESTRICTED;
    }
    return COMMAND_OK;
}

/* ---- the decision ---- */

enum command_outcome channel_check(const struct channel_facts *channel,
                                   const struct caller_facts *caller, enum channel_action action)
{
    const struct action_row *row = &actions[action];
    if (!may_know(channel, caller) || (channel->is_trashed && !has(row, ALSO_IN_TRASH))) {
        return COMMAND_CHANNEL_NOT_FOUND;
    }
    if (has(row, NO_GUESTS) && caller->is_guest) {
        return COMMAND_FORBIDDEN;
    }
    if (has(row, NOT_DIRECT) && channel->is_direct) {
        return COMMAND_DIRECT_CHANNEL;
    }
    if (!qualifies(channel, caller, row)) {
        return channel->is_trashed ? COMMAND_CHANNEL_NOT_FOUND : COMMAND_FORBIDDEN;
    }
    if (caller->names_other &&
        !holds(caller, channel->is_private ? GRANT_PRIVATE_ACCESS : GRANT_SEND_AS)) {
        return COMMAND_AUTHOR_MISMATCH;
    }
    return check_state(channel, caller, row);
}

/* A name is listed if its action, or the reverse, would take effect. */
static bool is_listed(const struct channel_facts *channel, const struct caller_facts *caller,
                      enum channel_action action)
{
    if (action == CHANNEL_MENTION_EVERYONE && !channel_allows(channel, caller, CHANNEL_POST) &&
        !channel_allows(channel, caller, CHANNEL_REPLY)) {
        return false;
    }
    const bool is_reversed = action == CHANNEL_ARCHIVE && channel->is_archived;
    return channel_allows(channel, caller, is_reversed ? CHANNEL_UNARCHIVE : action);
}

size_t channel_list_permissions(const struct channel_facts *channel,
                                const struct caller_facts *caller,
                                const char *out[CHANNEL_ACTION_COUNT])
{
    size_t count = 0;
    for (enum channel_action action = 0; action < CHANNEL_ACTION_COUNT; action++) {
        if (actions[action].name != NULL && is_listed(channel, caller, action)) {
            out[count++] = actions[action].name;
        }
    }
    return count;
}

/* ---- for those who gather the facts ---- */

void channel_facts_read(struct channel_facts *channel, const struct conversation *conversation)
{
    const uint64_t flags = conversation->flags;
    channel->is_direct = (flags & CONVERSATION_IS_DIRECT) != 0;
    channel->is_default = (flags & CONVERSATION_IS_DEFAULT) != 0;
    channel->is_archived = (flags & CONVERSATION_IS_ARCHIVED) != 0;
    channel->is_archived_by_manage = (flags & CONVERSATION_IS_ARCHIVED_BY_MANAGE) != 0;
    channel->rules = (uint8_t)conversation->rules;
}

bool channel_action_needs_record(enum channel_action action, bool is_private)
{
    const struct action_row *row = &actions[action];
    const unsigned known = NO_GUESTS | ONLY_PUBLIC | ONLY_PRIVATE | ALSO_IN_TRASH;
    return (row->conditions & ~known) != 0 || row->rule != 0 ||
           (row->who & (is_private ? OWNER : CREATOR)) != 0;
}

uint32_t channel_action_grants(enum channel_action action)
{
    return actions[action].grants;
}

unsigned channel_action_rule(enum channel_action action)
{
    return actions[action].rule;
}

bool channel_action_refuses_guests(enum channel_action action)
{
    return has(&actions[action], NO_GUESTS);
}

const char *channel_action_text(enum channel_action action)
{
    return actions[action].text;
}
