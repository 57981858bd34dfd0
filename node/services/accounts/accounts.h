/* The service `accounts`: registration, logins, users, invites and tokens. */
#ifndef RAFTOGRAM_SERVICES_ACCOUNTS_H
#define RAFTOGRAM_SERVICES_ACCOUNTS_H

#include "base/buf.h"

/* User.avatar_url is this, the user id, a slash and the version of the picture. */
#define ACCOUNTS_AVATARS_PATH "/v1/avatars/"

extern const struct service accounts_service;

struct work;
/* In prepare(): refuses if accounts are off. False: the call has been ended. */
bool accounts_check_enabled(struct work *work);

/* In prepare(), for a method that responds as Login does: creates a token, and gives its hash,
 * which lasts as long as the call. False: the call has been ended. */
bool accounts_begin_session(struct work *work, struct bytes *token);
/* For `applied`, after a command whose result is that of an ACCOUNT_LOGIN. */
void accounts_respond_session(struct work *work);
/* For `applied`, after a command whose result is an account: responds with a UserResponse. It
 * replaces work->kept. */
void accounts_respond_result(struct work *work);

/* In prepare(): refuses an image that may not be a picture. An empty one passes. False: the call
 * has been ended. */
bool accounts_check_image(struct work *work, const char *field, struct bytes image);
/* Returns NULL if it passes, or what follows the field's name in the error. */
const char *accounts_find_image_problem(struct bytes data);
/* Returns the content type of a picture; NULL if it is none. */
const char *accounts_image_type(struct bytes image);

/* In prepare(), as its last step: has the caller's own password verified, with the limits of a
 * login. If it is right, `then` runs on the password thread with the hash that it matched, and ends
 * or submits the call. The hash is valid until work_keep(). False: the call has been ended. */
bool accounts_verify_own(struct work *work, const char *password,
                         void (*then)(struct work *work, struct bytes verified));

/* In place of work_submit(), on a node that has caught up, for a command that relies on a password
 * or a reset link. If the account has a second factor, the command goes with the code, which may be
 * "". Its apply asks records_lacks_second_factor(). May read the store. */
void accounts_submit_with_code(struct work *work, struct bytes user_id, const char *code);
/* As second_factor_hash_code(), but it also takes the digits of other scripts. It may shorten the
 * request's lifetime_ms. */
void accounts_hash_code(struct work *work, struct bytes user_id, const char *code, uint8_t *out);
/* In place of work_refuse_result(), which would take a wrong code for a success. */
bool accounts_refuse_result(struct work *work);

struct account;
struct dispatch;
/* Whether plain text must show the id beside the account's name: the name is shared or misleading.
 * May read the store. Any thread. */
bool accounts_needs_id(struct dispatch *dispatch, const struct account *account);

/* Appends the address of the web UI, which ends with a slash: http.public_url, or else this node's.
 * Appends nothing if there is neither. */
void accounts_append_web_url(const struct dispatch *dispatch, struct buf *out);

#endif
