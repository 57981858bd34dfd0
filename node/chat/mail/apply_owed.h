/* The rules of struct mail_owed. With the chat's lock held. */
#ifndef RAFTOGRAM_CHAT_APPLY_OWED_H
#define RAFTOGRAM_CHAT_APPLY_OWED_H

#include "chat/apply_record_access.h"
#include "chat/mail/mail.h"

/* Applies an operation from MAIL_OWE_NOTICE on, or adds the record of a MAIL_REQUEST_RESET.
 * `account` is all zero if there is none. */
enum command_outcome records_change_owed(struct record_access *records,
                                         const struct mail_change *change,
                                         const struct account *account);

#endif
