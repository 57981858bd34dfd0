/* Renewal keeps a person logged in by replacing their session token with a new one.
 *
 * The tokens of one login share its created_index and created_ms, and end together. Their owner's
 * list has at most three of them: the first, whose id names the login, the previous one and the
 * newest. Only the last two can be valid, and the previous one only until the newest is in use.
 *
 * The caller's token stays valid at first, because the response may be lost. A token has only one
 * successor: renewing it again replaces the earlier one, even if a thief holds that unused. A thief
 * who renews and uses the new token logs the owner out, which reveals the theft. */
#ifndef RAFTOGRAM_CHAT_RENEWAL_H
#define RAFTOGRAM_CHAT_RENEWAL_H

#include "chat/accounts/account.h"

/* The value of a COMMAND_RENEWAL. Its result is that of an ACCOUNT_LOGIN. If `session` is the id of
 * `token`, it completes a renewal: once format 12 is in use, the previous token then ends after the
 * overlap. */
struct renewal_change {
    struct bytes user_id;
    struct bytes session; /* the id of the caller's token */
    struct bytes token;   /* the hash of the new one */
    uint64_t ttl_ms;
    uint64_t max_ms;     /* the login's longest lifetime, with all renewals */
    uint64_t overlap_ms; /* how long the caller's token keeps working */
};

void renewal_change_encode(const struct renewal_change *change, struct buf *out);
/* Errors: ERR_CORRUPT. */
[[nodiscard]] int renewal_change_decode(struct bytes value, struct renewal_change *out);
/* Appends the whole command. Errors are those of `out`. */
void renewal_append_command(const struct renewal_change *change, struct buf *out);

struct chat;
/* True if the previous token of this session outlasts `until_ms`, and a command can end it. Reads
 * the store. Any thread. */
bool chat_may_complete_renewal(struct chat *chat, struct bytes user_id,
                               const uint8_t id[ACCOUNT_KEY_BYTES], uint64_t until_ms);
/* Returns the id before `id` in an owner's list, as a view of it; NULL: none. */
const uint8_t *renewal_find_previous(struct bytes list, const uint8_t id[ACCOUNT_KEY_BYTES]);

#endif
