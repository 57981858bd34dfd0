/* What logins and single sign-on share with the service `accounts`. */
#ifndef RAFTOGRAM_DISPATCH_ACCOUNT_FIELDS_H
#define RAFTOGRAM_DISPATCH_ACCOUNT_FIELDS_H

#include "auth/account.h"
#include "chat/accounts/account_queries.h"

struct dispatch;
struct work;

/* In prepare(). False: accounts are off, and the call has been ended. */
bool accounts_check_enabled(struct work *work);
/* The same for a read. */
[[nodiscard]] bool accounts_prepare_read(struct work *work);
/* True for the ids that IRC clients send passwords to, and for those that mention everybody. */
bool accounts_is_reserved(struct bytes user_id);
/* Lists the id if it is reserved, and the configuration's names that are the id, or could be the id
 * with a number. It initializes `out`. */
void accounts_list_reserved(const struct auth_rules *rules, struct bytes id, struct buf *out);
/* Fills the empty buffer with a token's claim as a display name: cut and cleaned, not refused. */
void accounts_clean_name(const char *name, struct buf *out);
/* Appends the start of the text in the form in which names are searched. */
void accounts_fold(struct bytes text, size_t size_max, struct buf *out);
/* Appends the names of the roles as a list. */
void accounts_list_roles(const struct auth_rules *rules, uint64_t bits, struct buf *out);
/* True for an address that an account can have. */
bool accounts_is_email(struct bytes email);

/* Hashes a new password, in Unicode's form NFKC. On the password thread. Errors: ERR_NOMEM. */
[[nodiscard]] int accounts_hash_password(struct bytes password, char hash[AUTH_HASH_BYTES_MAX]);
/* Sets `*out` to why this cannot be a new password, or to NULL. Errors: ERR_NOMEM. */
[[nodiscard]] int accounts_find_weakness(struct bytes password, const char **out);
/* Checks an account's password, as it is typed and in that form, and copies the hash that it
 * matched. Takes as long for an unknown user. On the password thread. Errors: ERR_ACCESS,
 * ERR_NOMEM, those of the store. */
[[nodiscard]] int accounts_check_password(struct dispatch *dispatch, struct bytes user_id,
                                          struct bytes password, char hash[AUTH_HASH_BYTES_MAX]);

#endif
