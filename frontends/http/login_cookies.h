/* The cookies that hold the secrets of single sign-ons in progress. Each login has its own, named
 * after the start of its state, so that several tabs can log in at once. Pure. */
#ifndef RAFTOGRAM_HTTP_LOGIN_COOKIES_H
#define RAFTOGRAM_HTTP_LOGIN_COOKIES_H

#include "base/buf.h"

#define LOGIN_COOKIES_MAX 8 /* logins of one browser; then the oldest ends */

/* `request` is the headers of a request. The others append Set-Cookie headers to `out`. */

/* Returns the secrets of the login with this state, or else those of any, or nothing. */
struct bytes login_cookies_find(const char *public_url, struct bytes request, struct bytes state);
/* Removes the cookie of the login with this state. */
void login_cookies_remove(const char *public_url, struct bytes request, struct bytes state,
                          struct buf *out);
/* Removes the oldest, so that one more fits. */
void login_cookies_make_room(const char *public_url, struct bytes request, struct buf *out);
/* `secrets` begin with the state and a dot. */
void login_cookies_add(const char *public_url, const char *secrets, struct buf *out);

#endif
