/* The code of an unsubscribe link: the user id, a dot, and the keyring's seal of the account's
 * secret, in base64url. That secret is derived from the cluster's `key`. No code is stored. */
#ifndef RAFTOGRAM_SERVICES_NOTIFICATIONS_STOP_CODE_H
#define RAFTOGRAM_SERVICES_NOTIFICATIONS_STOP_CODE_H

#include "chat/notifications/notifications.h"

struct dispatch;

struct stop_code {
    struct bytes user_id;
    uint8_t seal[ACCOUNT_KEY_BYTES];
};

/* Without memory, `out` fails. */
void stop_code_append(struct dispatch *dispatch, struct bytes key, const struct account *account,
                      struct buf *out);
/* The user id is a view of `text`. False: it has another form. */
[[nodiscard]] bool stop_code_parse(const char *text, struct stop_code *out);
/* Gives the proof that apply asks for. Errors: ERR_NOT_FOUND (the code is wrong), ERR_NOMEM. */
[[nodiscard]] int stop_code_check(struct dispatch *dispatch, struct bytes key,
                                  const struct account *account, const struct stop_code *code,
                                  uint8_t proof[ACCOUNT_KEY_BYTES]);

#endif
