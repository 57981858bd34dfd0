/* Makes a user id of a name or an address, in any script. Its tables change with Unicode, so apply
 * never calls it. */
#ifndef RAFTOGRAM_DISPATCH_READABLE_ID_H
#define RAFTOGRAM_DISPATCH_READABLE_ID_H

#include "chat/accounts/account.h"

/* Writes the part before "@" in lower-case ASCII, with one hyphen between its words. An id that
 * would begin with a digit gets "user-" in front. Returns false, and writes "", if that part has
 * fewer than two letters. */
bool readable_id_make(struct bytes name, char out[ACCOUNT_ID_BYTES_MAX + 1]);

#endif
