/* What each mail of this service says. These may read the store. */
#ifndef RAFTOGRAM_SERVICES_MAIL_LETTERS_H
#define RAFTOGRAM_SERVICES_MAIL_LETTERS_H

#include "services/mail/mail.h"

[[nodiscard]] struct mail *letter_invite(struct dispatch *dispatch, const char *inviter,
                                         const struct mail_invite *invite);
[[nodiscard]] struct mail *letter_reset(struct dispatch *dispatch, const struct account *account,
                                        const char *code);
[[nodiscard]] struct mail *letter_confirm(struct dispatch *dispatch, const char *user_id,
                                          struct bytes email, const char *code);
[[nodiscard]] struct mail *letter_test(struct dispatch *dispatch, struct bytes email);

#endif
