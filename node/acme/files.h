/* The client's files in data_dir. Each is replaced atomically, and only its owner can read it.
 * Errors are those of storage/fs.h. */
#ifndef RAFTOGRAM_ACME_FILES_H
#define RAFTOGRAM_ACME_FILES_H

#include "acme/acme.h"
#include "acme/schedule.h"
#include "fetch/fetch.h"

#define ACME_CERTIFICATE_FILE "acme-certificate.pem"
#define ACME_BACKOFF_FILE "acme-backoff.json"
#define ACME_ORDER_FILE "acme-order.json"

/* Logs `rc`, the result of loading a file, unless the file is absent or for other settings. */
void acme_warn_of_file(const char *name, int rc);

/* The file has a line that names the directory, and then `pem`. */
[[nodiscard]] int acme_save_certificate(const struct acme_options *options, struct bytes pem);
/* Appends the file to `pem`. `*is_from_directory` is false if another CA has issued it. */
[[nodiscard]] int acme_load_certificate(const struct acme_options *options, struct buf *pem,
                                        bool *is_from_directory);

struct acme_saved_backoff {
    struct acme_backoff backoff;
    int64_t wall_ms; /* when it was saved */
    char error[ACME_ERROR_BYTES];
};

/* Removes the file if there are no failures. */
[[nodiscard]] int acme_save_backoff(const struct acme_options *options,
                                    const struct acme_saved_backoff *saved);
/* Further errors: ERR_CORRUPT, ERR_VERSION; ERR_FOREIGN if it is about another CA or other names.
 */
[[nodiscard]] int acme_load_backoff(const struct acme_options *options,
                                    struct acme_saved_backoff *out);

/* An order whose certificate is not stored yet. */
struct acme_saved_order {
    char account[FETCH_URL_BYTES_MAX + 1];
    char url[FETCH_URL_BYTES_MAX + 1];
    struct buf key; /* these two are empty until the order is about to be finalized */
    struct buf csr;
    uint32_t failures; /* of attempts to complete it */
    uint32_t refusals; /* those that the CA refused, since it last showed the order as valid */
};

[[nodiscard]] int acme_save_order(const struct acme_options *options,
                                  struct acme_saved_order *order);
/* `out` is zeroed before, and passed to acme_saved_order_finish() after. Errors: as for the
 * backoff. */
[[nodiscard]] int acme_load_order(const struct acme_options *options, struct acme_saved_order *out);
void acme_remove_order(const struct acme_options *options);
/* Leaves it zeroed. */
void acme_saved_order_finish(struct acme_saved_order *order);

#endif
