/* Writes the mail about a digest. */
#ifndef RAFTOGRAM_SERVICES_NOTIFICATIONS_MISSED_LETTER_H
#define RAFTOGRAM_SERVICES_NOTIFICATIONS_MISSED_LETTER_H

#include "services/mail/mail.h"
#include "services/notifications/missed_digest.h"

/* The digest is not empty. Its end and the account decide the Message-ID. The caller owns `*out`.
 * Errors: ERR_NOMEM, those of the store. */
[[nodiscard]] int missed_letter_write(struct dispatch *dispatch, const struct account *account,
                                      const struct missed_digest *digest, bool includes_text,
                                      struct mail **out);

#endif
