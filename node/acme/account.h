/* The account at the CA (RFC 8555, 7.3). */
#ifndef RAFTOGRAM_ACME_ACCOUNT_H
#define RAFTOGRAM_ACME_ACCOUNT_H

#include "acme/client.h"

/* Reads the account key, and the external account's if there is one. Errors: as acme_create(). */
[[nodiscard]] int acme_account_read_keys(struct acme_client *client, char *error,
                                         size_t error_size);
/* After acme_client_read_directory(). Sets the client's `account`, and registers it if it is new.
 * Errors: as in client.h. */
[[nodiscard]] int acme_account_find(struct acme_client *client);

#endif
