/* Whether a session's login is recent. Any thread.
 *
 * ConfirmLogin proposes an ordinary, short login, so apply checks its password and code like any
 * other's. That needs no command of its own. */
#ifndef RAFTOGRAM_DISPATCH_RECENT_H
#define RAFTOGRAM_DISPATCH_RECENT_H

#include "chat/accounts/account.h"
#include "dispatch/dispatch.h"

/* True for every credential but a session. Reads the store, and is false if that fails. */
bool recent_allows(struct dispatch *dispatch, const struct principal *caller);
/* Sets LOGIN_NOT_RECENT. */
void recent_refuse(struct dispatch_status *status);

/* Turns a random hash into that of a confirmation of the caller's login, which is a session that
 * no token opens. Errors: ERR_NOT_FOUND (the session has ended), those of the store. */
[[nodiscard]] int recent_make_confirmation(struct dispatch *dispatch,
                                           const struct principal *caller,
                                           uint8_t hash[ACCOUNT_HASH_BYTES]);
bool recent_is_confirmation(const struct account_token *token);

#endif
