/* Restrictions: the changes that take access away, and those of legal holds. A restore must not
 * undo them. So each one soon leads to a backup, and the store of an earlier backup can be given
 * those that a later backup shows. That is called *carrying* them. Nothing is granted that way. */
#ifndef RAFTOGRAM_CHAT_RESTRICTIONS_H
#define RAFTOGRAM_CHAT_RESTRICTIONS_H

#include "chat/restrictions/later_state.h"

struct chat;

/* No later log entry has a restriction. After a start it is at least the store's index. Any thread.
 */
uint64_t chat_restriction_index(const struct chat *chat);

/* Its views last for the call, and may hold any bytes that users have chosen. */
struct restriction {
    const char *kind;  /* docs/reference/backups.md lists them */
    struct bytes text; /* one line that says it all */
    struct bytes user_id;
    struct bytes id; /* of a channel, a group or a hold */
    bool is_warning; /* it needs the operator */
};

struct carry_options {
    void (*report)(void *context, const struct restriction *restriction);
    /* True if the role permits nothing beyond `roles`, a list (accounts/account.h). */
    bool (*is_role_within)(void *context, struct bytes role, struct bytes roles);
    void *context;
    struct bytes admin_roles; /* a list of those with the permission `users` */
};

/* Changes the store of an earlier backup of the same cluster, which nothing else may be using. The
 * result depends on the two backups and the roles alone. Without restrictions it writes nothing.
 * `first_index` is that backup's own, from before any such change. Errors: those of the store. */
[[nodiscard]] int restrictions_carry(struct store *store, uint64_t first_index,
                                     struct later_state *later,
                                     const struct carry_options *options);

#endif
