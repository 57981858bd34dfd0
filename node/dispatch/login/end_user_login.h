/* Creates the account of an end user at their first login. For the files of dispatch. */
#ifndef RAFTOGRAM_DISPATCH_END_USER_LOGIN_H
#define RAFTOGRAM_DISPATCH_END_USER_LOGIN_H

#include "auth/account.h"
#include "chat/end_users/end_user.h"
#include "dispatch/dispatch.h"

/* The memory is the caller's until done(). */
struct end_user_enrolment {
    /* In: the principal of a JWT with the claim `end_user`. Only read during the call. */
    const struct principal *token;
    /* Runs once, on any thread, possibly inside end_user_enrol(). Must not block. */
    void (*done)(struct end_user_enrolment *enrolment);
    /* Out. */
    struct dispatch_status status;
};

/* Any thread. Ends within DISPATCH_DEADLINE_MAX_MS. */
void end_user_enrol(struct dispatch *dispatch, struct end_user_enrolment *enrolment);

/* True for a JWT that is new to this node and whose subject is no end user here, if another node
 * may know better. A cluster without end users never waits for that, nor does a node without a
 * leader: guards and read barriers cover those cases (account_status.h). */
bool end_user_may_be_unknown(struct dispatch *dispatch, const struct principal *token);

/* True if the configuration or the hooks have this subject, so that no end user may. */
bool end_user_is_reserved(const struct auth_rules *rules, struct bytes subject);
/* Gives the change a random id, and appends its command. */
void end_user_append_command(struct end_user_change change, struct buf *out);

#endif
