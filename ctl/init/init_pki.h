/* The CAs of `init` and the certificates that they issue. All keys are P-256, and all text is PEM.
 * Functions that return int return 0, or an exit code after a line on stderr. */
#ifndef RAFTOGRAM_CTL_INIT_PKI_H
#define RAFTOGRAM_CTL_INIT_PKI_H

#include "base/buf.h"

#include <openssl/types.h>

#define INIT_CA_DAYS 3650
#define INIT_CERTIFICATE_DAYS 730 /* Apple accepts at most 825 from a private CA */

/* A certificate, with its key if that is known. Zeroed memory is an empty pair, which is what the
 * functions expect as `out`. It needs init_pair_finish() even if they fail. */
struct init_pair {
    X509 *certificate;
    EVP_PKEY *key;
};

struct init_request {
    const char *common_name;
    const char *alt_names; /* such as "DNS:localhost,IP:127.0.0.1" */
    const char *usages;    /* such as "serverAuth,clientAuth" */
};

[[nodiscard]] int init_pair_create_ca(const char *purpose, struct init_pair *out);
[[nodiscard]] int init_pair_issue(const struct init_pair *ca, const struct init_request *request,
                                  struct init_pair *out);
/* Copies a CA's certificate, with its name and key, and limits it to TLS servers and to
 * `constraints`, such as "permitted;DNS:example.com". `out` gets no key. */
[[nodiscard]] int init_pair_constrain(const struct init_pair *ca, const char *constraints,
                                      struct init_pair *out);
/* `out` gets no certificate. */
[[nodiscard]] int init_pair_create_key(struct init_pair *out);
void init_pair_finish(struct init_pair *pair);

/* Refuses a CA that has expired, or whose key does not match. */
[[nodiscard]] int init_pair_read_ca(const char *certificate_path, const char *key_path,
                                    struct init_pair *out);
[[nodiscard]] int init_pair_read_certificate(const char *path, struct init_pair *out);
[[nodiscard]] int init_pair_read_key(const char *path, struct init_pair *out);

bool init_pair_is_issued_by(const struct init_pair *pair, const struct init_pair *ca);
/* Signs the same names and key again, with a new serial number and validity period. */
[[nodiscard]] int init_pair_renew(struct init_pair *pair, const struct init_pair *ca);

/* These mark `out` as failed on error. */
void init_pair_append_certificate(const struct init_pair *pair, struct buf *out);
void init_pair_append_key(const struct init_pair *pair, struct buf *out);

#define INIT_DATE_BYTES sizeof("2000-01-01")
/* Writes the day on which a certificate that this CA issues now expires. */
void init_pair_format_expiry(const struct init_pair *ca, char out[static INIT_DATE_BYTES]);

#endif
