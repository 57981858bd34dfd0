/* Logs a call in without hashing its token again. */
#include "dispatch/login/last_token.h"

#include "base/cluster_time.h"
#include "dispatch/dispatch_internal.h"
#include "dispatch/login/account_status.h"

#include <string.h>

static_assert(LAST_TOKEN_DIGEST_BYTES == AUTH_DIGEST_BYTES, "frontends cannot include auth");

/* In constant time, because a proxy's connection carries the tokens of several users. */
static bool has_header(const struct last_token *last, struct bytes header)
{
    uint8_t padded[sizeof(last->header)] = {0};
    memcpy(padded, header.data, header.size);
    uint64_t difference = last->header_size ^ header.size;
    for (size_t at = 0; at < sizeof(padded); at += sizeof(difference)) {
        difference |= load_u64(last->header + at) ^ load_u64(padded + at);
    }
    return difference == 0;
}

/* Returns false if the header has no account token. */
static bool set_header(struct last_token *last, struct bytes header)
{
    struct bytes token;
    if (auth_split_header(header, &token) != AUTH_SCHEME_BEARER || !auth_is_account_token(token)) {
        return false;
    }
    *last = (struct last_token){.header_size = header.size};
    memcpy(last->header, header.data, header.size);
    auth_digest(token, last->digest);
    return true;
}

struct principal *last_token_login(struct last_token *last, struct dispatch *dispatch,
                                   struct bytes authorization, bool is_private)
{
    if (!is_private || !access_is_on(dispatch) || authorization.size == 0 ||
        authorization.size > sizeof(last->header) ||
        !(has_header(last, authorization) || set_header(last, authorization))) {
        return NULL;
    }
    struct auth_rules *rules = auth_acquire(dispatch->options.auth);
    struct principal *principal = auth_is_required(rules) && auth_accounts_of(rules)->is_enabled
                                      ? auth_recall_token(rules, last->digest, cluster_time_ms())
                                      : NULL;
    auth_release(rules);
    if (principal != NULL && !account_status_is_current(dispatch, principal)) {
        principal_drop(principal);
        return NULL;
    }
    return principal;
}

void last_token_finish(struct last_token *last)
{
    explicit_bzero(last, sizeof(*last));
}
