/* The account token of a connection's last call, so that it is hashed once and not for each call.
 * Every call still looks up whether the token is valid. */
#ifndef RAFTOGRAM_DISPATCH_LAST_TOKEN_H
#define RAFTOGRAM_DISPATCH_LAST_TOKEN_H

#include "dispatch/login/login.h"

#define LAST_TOKEN_HEADER_BYTES_MAX 64
#define LAST_TOKEN_DIGEST_BYTES 32

/* Zeroed at first. One thread at a time. */
struct last_token {
    size_t header_size;                          /* 0: none */
    uint8_t header[LAST_TOKEN_HEADER_BYTES_MAX]; /* padded with zeros */
    uint8_t digest[LAST_TOKEN_DIGEST_BYTES];
};

/* Returns the principal, for dispatch_drop_principal(), if the header has an account token that
 * this node knows to be valid. NULL says nothing about the header: call dispatch_login().
 * `is_private` is that of struct dispatch_credential. */
struct principal *last_token_login(struct last_token *last, struct dispatch *dispatch,
                                   struct bytes authorization, bool is_private);
/* Wipes the token. */
void last_token_finish(struct last_token *last);

#endif
