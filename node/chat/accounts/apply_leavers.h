/* Closes the ways by which a disabled person could come back. For the files of apply, with the
 * chat's lock held. Before records_has_identity_rules(), these do nothing. */
#ifndef RAFTOGRAM_CHAT_ACCOUNTS_APPLY_LEAVERS_H
#define RAFTOGRAM_CHAT_ACCOUNTS_APPLY_LEAVERS_H

#include "chat/apply_record_access.h"

/* Remembers the invite that a new account came by, if it has uses left. */
void leavers_note_invite(struct record_access *records, struct bytes user_id,
                         const struct account_token *invite);
/* True if that invite is still open. The event of a disabling then has this word. */
bool leavers_has_invite(struct record_access *records, struct bytes user_id);
#define LEAVERS_ENDED_INVITE "endedInvite"
/* Returns the detail of the event with which the person is about to be disabled or enabled. */
const char *leavers_describe(struct record_access *records, struct bytes user_id, bool is_disabled);
/* Ends that invite, and returns whether it was open. */
bool leavers_end_invite(struct record_access *records, struct bytes user_id);

/* Call it before a disabled person is enabled, with the account as it will be stored. Ends their
 * sessions and tokens, which were kept only to tell their callers why they are refused. Takes away
 * an address that the provider has since given to somebody else. */
void leavers_prepare_return(struct record_access *records, struct account *account);

#endif
