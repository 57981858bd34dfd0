/* Finds out whether a mail that has waited for the relay may still be sent. */
#ifndef RAFTOGRAM_SERVICES_NOTIFICATIONS_MISSED_RECHECK_H
#define RAFTOGRAM_SERVICES_NOTIFICATIONS_MISSED_RECHECK_H

#include "services/mail/mail.h"

/* The is_current() of a mail with quotes, whose context is its flight. False also after an error.
 */
bool missed_recheck(const struct mail *mail);

#endif
