/* Writes the mail again and compares, so that whatever decides its words is covered. */
#include "services/notifications/missed_recheck.h"

#include "base/errors.h"
#include "chat/accounts/account_queries.h"
#include "dispatch/handler.h"
#include "services/notifications/missed_letter.h"
#include "services/notifications/missed_term.h"

#include <stdlib.h>

#define FRESH_NS (100 * NS_PER_MS) /* so a fast relay does not double the cost of a mail */

static int write_again(const struct missed_flight *flight, const struct account *account,
                       const char *user_id, struct mail **out)
{
    struct dispatch *dispatch = flight->term->dispatch;
    struct missed_digest *digest = calloc(1, sizeof(*digest));
    if (digest == NULL) {
        return ERR_NOMEM;
    }
    digest->after_ms = flight->after_ms;
    digest->until_ms = flight->until_ms;
    digest->limit = MISSED_MESSAGES_MAX;
    int rc = missed_digest_gather(digest, dispatch, user_id);
    if (rc == 0) {
        rc = missed_letter_write(dispatch, account, digest, mail_options_of(dispatch).includes_text,
                                 out);
    }
    missed_digest_clear(digest);
    free(digest);
    return rc;
}

bool missed_recheck(const struct mail *mail)
{
    const struct missed_flight *flight = mail->context;
    if (clock_monotonic_ns(clock_system()) < flight->written_ns + FRESH_NS) {
        return true;
    }
    SCOPED(buf) memory = {};
    struct account account;
    struct mail *again = NULL;
    const bool is_current =
        chat_find_account(flight->term->dispatch->chat, bytes_of_text(mail->user_id), &memory,
                          &account) == 0 &&
        write_again(flight, &account, mail->user_id, &again) == 0 && mail_equals(mail, again);
    mail_destroy(again);
    return is_current;
}
