/* Limits differ by provider and plan, so they are learned from refusals. */
#include "mail/pacing.h"

#include <sys/param.h>

#define SERIAL_NS (3600 * NS_PER_S)
#define CONNECTION_RETRY_NS (250 * NS_PER_MS) /* it doubles */
#define CONNECTION_RETRIES_MAX 4
#define UNCONFIRMED_MAX 2 /* each may be a copy in somebody's mailbox */
#define BULK_PAUSE_MAX_NS (60 * NS_PER_S)
#define HEAD_START_NS (2 * NS_PER_S)
#define DELAY_MAX_S 300
#define FAILURES_MAX 16 /* in 54 minutes; the relay's limits do not count */

static const uint32_t first_delays_s[] = {2, 10, 30, 60, 120};

/* Returns 0 if the mail is not retried here. */
static uint64_t retry_delay_ns(const struct mail *mail)
{
    if (mail->limit == MAIL_LIMIT_CONNECTIONS && mail->attempts <= CONNECTION_RETRIES_MAX) {
        return CONNECTION_RETRY_NS << (mail->attempts - 1);
    }
    const bool may_succeed = mail->outcome == MAIL_DEFERRED || mail->outcome == MAIL_UNUSABLE;
    if (mail->lane != MAIL_BACKGROUND || !may_succeed ||
        mail->unconfirmed_count >= UNCONFIRMED_MAX ||
        mail->attempts - mail->limited_count >= FAILURES_MAX) {
        return 0;
    }
    const uint32_t delay_s = mail->attempts <= sizeof(first_delays_s) / sizeof(first_delays_s[0])
                                 ? first_delays_s[mail->attempts - 1]
                                 : DELAY_MAX_S;
    return MIN(MAX(delay_s, mail->retry_after_s), DELAY_MAX_S) * NS_PER_S;
}

/* Bulk mail backs off, and leaves the capacity to a mail that somebody is waiting for. */
static void pause_bulk(struct pacing *pacing, const struct mail *mail, uint64_t now_ns)
{
    uint64_t pause_ns = 0;
    if (mail->lane != MAIL_BULK) {
        const uint64_t delay_ns = retry_delay_ns(mail);
        pause_ns = MIN(MAX(delay_ns, mail->retry_after_s * NS_PER_S), BULK_PAUSE_MAX_NS);
        /* Bulk mail that waits at the limit too would take all that a rolling quota frees.
         * Limited attempts count here: a refusal of one address can look like a quota, and its
         * notice must not stop all bulk mail for a day. A reset has ended by then. */
        if (pacing->bulk_pause_ns > 0 && mail->attempts < FAILURES_MAX) {
            pause_ns = MAX(pause_ns, delay_ns);
        }
        pause_ns += HEAD_START_NS;
    } else if (now_ns >= pacing->bulk_resume_ns) {
        pause_ns = MIN(MAX(2 * pacing->bulk_pause_ns, NS_PER_S), BULK_PAUSE_MAX_NS);
        pacing->bulk_pause_ns = pause_ns;
    }
    pacing->bulk_resume_ns = MAX(pacing->bulk_resume_ns, now_ns + pause_ns);
}

uint64_t pacing_note(struct pacing *pacing, const struct mail *mail, uint64_t now_ns)
{
    if (mail->outcome == MAIL_ACCEPTED) {
        pacing->bulk_pause_ns = 0;
    }
    if (mail->limit == MAIL_LIMIT_CONNECTIONS) {
        pacing->serial_until_ns = now_ns + SERIAL_NS;
    }
    if (mail->limit != MAIL_LIMIT_NONE) {
        pause_bulk(pacing, mail, now_ns);
    }
    const uint64_t delay_ns = retry_delay_ns(mail);
    return delay_ns > 0 && now_ns + delay_ns < mail->deadline_ns ? now_ns + delay_ns : 0;
}
