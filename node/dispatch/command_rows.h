/* What a service declares about its commands: how the leader checks one that a follower forwards,
 * and how a refusal is reported to the caller. */
#ifndef RAFTOGRAM_DISPATCH_COMMAND_ROWS_H
#define RAFTOGRAM_DISPATCH_COMMAND_ROWS_H

#include "dispatch/handler.h"

/* The caller that a follower has named, and the leader's own configuration. */
struct leader_check {
    struct dispatch *dispatch;
    const struct auth_rules *rules;
    struct principal *principal; /* NULL only for a rule with is_open */
    const struct dispatch_method *method;
};

/* With authentication, the leader refuses a forwarded command whose kind has no rule. */
struct command_rule {
    unsigned kind; /* enum command_kind; 0 ends a table */
    /* Returns NODE_OK, NODE_FORBIDDEN or NODE_HIDDEN. The method is a write, and the command has
     * been decoded. Runs on the node's thread. */
    enum node_outcome (*check)(const struct leader_check *leader, const struct command *command);
    /* True for a command that nodes send on their own, which is then not checked. NULL: never. */
    bool (*needs_no_caller)(const struct command *command);
    bool is_open;        /* the caller may be unauthenticated */
    bool is_of_accounts; /* its method may be one of Accounts or Import */
};

/* NULL: the kind has none. */
const struct command_rule *command_rule_find(unsigned kind);

/* Checks the method's permission on the command's key, or else as leader_check_channel() does. */
enum node_outcome leader_check_target(const struct leader_check *leader,
                                      const struct command *command);
/* Checks the method's permission on the channel_id, the author, and what the options claim. */
enum node_outcome leader_check_channel(const struct leader_check *leader,
                                       const struct command *message);
/* True if the caller has all these permissions on the cluster. */
bool leader_check_has_rights(const struct leader_check *leader, uint32_t rights);
bool leader_check_is_caller(const struct leader_check *leader, struct bytes user_id);

/* The status of a call that ends with this outcome. */
struct refusal_row {
    unsigned outcome; /* enum command_outcome */
    int code;
    const char *reason; /* NULL ends a table */
    const char *text;
};

#endif
