/* Recent logins. The hash of a confirmation is the login's created_index, random bytes up to the
 * end of the id, and zeros. Nobody can find a token with such a hash. */
#include "dispatch/login/recent.h"

#include "base/cluster_time.h"
#include "chat/accounts/account_queries.h"
#include "dispatch/handler.h"

#include <string.h>

#define ZERO_BYTES (ACCOUNT_HASH_BYTES - ACCOUNT_KEY_BYTES)

/* A date far ahead is from a wrong clock, and would stay recent for as long. */
static bool is_recent(const struct account_token *token)
{
    const uint64_t now_ms = (uint64_t)cluster_time_ms();
    const uint64_t login_ms = account_login_ms(token);
    return now_ms < login_ms + ACCOUNT_RECENT_LOGIN_MS &&
           login_ms < now_ms + ACCOUNT_RECENT_LOGIN_MS;
}

bool recent_is_confirmation(const struct account_token *token)
{
    static const uint8_t zeros[ZERO_BYTES];
    return memcmp((const uint8_t *)token->hash.data + ACCOUNT_KEY_BYTES, zeros, ZERO_BYTES) == 0;
}

static bool is_confirmed(struct chat *chat, const struct account_token *session)
{
    SCOPED(buf) list = {};
    SCOPED(buf) memory = {};
    bool is_found = false;
    const int rc = chat_list_tokens(chat, session->owner, &list);
    const struct account_owned *items = (const void *)list.data;
    for (size_t i = 0; rc == 0 && !is_found && i < list.size / sizeof(*items); i++) {
        struct account_token token;
        is_found = load_u64(items[i].id) == session->created_index &&
                   chat_find_token(chat, items[i].id, &memory, &token) == 0 &&
                   recent_is_confirmation(&token) && is_recent(&token);
    }
    return is_found;
}

/* A renewal copies created_ms and created_index, so it changes nothing here. */
bool recent_allows(struct dispatch *dispatch, const struct principal *caller)
{
    if (caller == NULL || caller->standing.token_kind != ACCOUNT_SESSION) {
        return true;
    }
    SCOPED(buf) memory = {};
    struct account_token session;
    return chat_find_token(dispatch->chat, caller->token, &memory, &session) == 0 &&
           (is_recent(&session) || is_confirmed(dispatch->chat, &session));
}

void recent_refuse(struct dispatch_status *status)
{
    dispatch_status_set(status, DISPATCH_FAILED_PRECONDITION, "LOGIN_NOT_RECENT",
                        "this needs a login of the last 10 minutes: log in again or call "
                        "ConfirmLogin, and give scripts an API token");
}

int recent_make_confirmation(struct dispatch *dispatch, const struct principal *caller,
                             uint8_t hash[ACCOUNT_HASH_BYTES])
{
    SCOPED(buf) memory = {};
    struct account_token session;
    const int rc = chat_find_token(dispatch->chat, caller->token, &memory, &session);
    if (rc == 0) {
        store_u64(hash, session.created_index);
        memset(hash + ACCOUNT_KEY_BYTES, 0, ZERO_BYTES);
    }
    return rc;
}
