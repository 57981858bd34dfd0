/* One order of a certificate, from the account to the download (RFC 8555, 7.1).
 *
 * CAs issue only a few certificates a week for the same names. So the order and its key are stored
 * before the CA is asked to issue, and an attempt resumes the order that an earlier one has left.
 */
#ifndef RAFTOGRAM_ACME_ORDER_H
#define RAFTOGRAM_ACME_ORDER_H

#include "acme/client.h"

/* Of all pauses while the CA works on one validation, or on issuing. */
#define ACME_POLL_MS_MAX 300000
/* A finalized order is abandoned after so many attempts. They take 40 hours, except near an expiry,
 * so a download that keeps failing uses about five certificates a week. */
#define ACME_ORDER_FAILURES_MAX 13
/* Or after an hour, if the CA refuses to show the order or to finalize it. */
#define ACME_ORDER_REFUSALS_MAX 6
#define ACME_UNFINALIZED_FAILURES_MAX 6

struct acme_order {
    const char *replaces; /* the id of the certificate to renew, or "" */
    acme_install_fn install;
    void *context;
    /* The results. The caller passes `pem` to secret_finish(), also on error. */
    struct buf pem; /* a new key and its chain */
    struct acme_certificate certificate;
};

/* After acme_client_read_directory(). Obtains and installs a certificate. The caller stores it, and
 * only then calls acme_remove_order(). Errors: as in client.h. */
[[nodiscard]] int acme_order(struct acme_client *client, struct acme_order *order);

#endif
