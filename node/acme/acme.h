/* Keeps this node supplied with a certificate from an ACME CA (RFC 8555), on a thread of its own.
 *
 * Names are validated by HTTP-01. The response to a challenge is its token and acme_thumbprint(),
 * so every node that has the account key can give it, and no state is shared.
 *
 * Reading order: acme.c (the thread), schedule.c (when to order), order.c (the steps of an order),
 * account.c, client.c (signed requests), protocol.c (responses), keys.c (signatures and
 * certificates), files.c (data_dir). schedule.c and protocol.c are pure. */
#ifndef RAFTOGRAM_ACME_ACME_H
#define RAFTOGRAM_ACME_ACME_H

#include "base/buf.h"

#define ACME_NAMES_MAX 16
#define ACME_ERROR_BYTES 4096 /* a CA's link may have a token with all names */

/* All strings must outlive the client. */
struct acme_options {
    const char *const *names; /* distinct DNS names, in lower case */
    size_t name_count;        /* 1 to ACME_NAMES_MAX */
    const char *account_key_file;
    const char *contact; /* "", or a mail address */
    const char *directory;
    const char *ca_file;    /* of the directory's own certificate; "": the system's CAs */
    const char *eab_key_id; /* these two: "" without an external account (RFC 8555, 7.3.4) */
    const char *eab_key_file;
    const char *data_dir;
};

struct acme_status {
    int64_t expires_ms;           /* since 1970; 0: there is no certificate */
    int64_t next_order_ms;        /* in the past while an order is in progress */
    uint64_t orders;              /* attempts since the start */
    uint32_t failures;            /* since the last success */
    char error[ACME_ERROR_BYTES]; /* of the last failure, in printable ASCII */
};

/* Puts a certificate into use. `pem` has its key, and then its chain. Returns 0 or an ERR_*. */
typedef int (*acme_install_fn)(void *context, struct bytes pem);

struct acme;

/* Reads the keys and ca_file, and touches neither data_dir nor the network. On error,
 * `error` is one line. Errors: ERR_INVALID, ERR_NOT_FOUND, ERR_ACCESS, ERR_IO, ERR_NOMEM. */
[[nodiscard]] int acme_create(const struct acme_options *options, struct acme **out, char *error,
                              size_t error_size);
/* Reads data_dir, and installs the stored certificate if there is a usable one. Later ones are
 * installed on the client's thread. */
void acme_load(struct acme *acme, acme_install_fn install, void *context);
/* After acme_load(), once challenges are served. Errors: ERR_NOMEM. */
[[nodiscard]] int acme_start(struct acme *acme);
/* Interrupts an order, which the next start resumes. Returns false if the thread hangs with a file:
 * then the client must not be destroyed. Accepts NULL. */
bool acme_stop(struct acme *acme);
/* After acme_stop(), or if it was not started. Accepts NULL. */
void acme_destroy(struct acme *acme);

/* The JWK thumbprint of the account key, in base64url. Valid as long as the client. */
const char *acme_thumbprint(const struct acme *acme);
/* Any thread. */
void acme_get_status(struct acme *acme, struct acme_status *out);

#endif
