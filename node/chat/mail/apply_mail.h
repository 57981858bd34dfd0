/* What the other commands of accounts need of mail. With the chat's lock held. */
#ifndef RAFTOGRAM_CHAT_APPLY_MAIL_H
#define RAFTOGRAM_CHAT_APPLY_MAIL_H

#include "chat/apply_record_access.h"

/* Without the index of invites, at most one gives an existing account an address, so that an
 * erasure can find it. Ends the present one, and notes the token id of the next, which may be
 * empty. */
void records_replace_addressed_invite(struct record_access *records, struct bytes user_id,
                                      struct bytes next);
/* Removes the failures in which the relay quotes the address. */
void records_remove_mail_failures(struct record_access *records, struct bytes email);

#endif
