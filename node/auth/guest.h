/* Authorizes guests. In place of roles, a guest's principal has the set of public channels in which
 * it may read and send. It may also open direct channels. rules.c and ranges.c check that set, so
 * it applies to every method. */
#ifndef RAFTOGRAM_AUTH_GUEST_H
#define RAFTOGRAM_AUTH_GUEST_H

#include "auth/auth.h"

#define AUTH_GUEST_CHANNEL_RIGHTS (AUTH_READ | AUTH_SEND)
/* OpenDirect needs it. The other methods that it allows have METHOD_NO_GUESTS. */
#define AUTH_GUEST_CLUSTER_RIGHTS AUTH_PRIVATE_CREATE

struct principal_guest {
    struct principal *credential; /* what the credential alone proves, with its roles */
    bool is_end_user;
    size_t channel_count;
    struct bytes channels[]; /* ascending; each is followed by a 0 byte */
};

/* Creates a guest with the identity of `credential`, which is of these rules. Each id in `channels`
 * is followed by a 0 byte. The caller completes the standing. Errors: ERR_NOMEM. */
[[nodiscard]] int auth_from_guest(const struct auth_rules *rules, struct principal *credential,
                                  struct bytes channels, struct principal **out);

/* Creates an end user: a guest without channels, whose subject is `user_id`. Errors: ERR_NOMEM. */
[[nodiscard]] int auth_from_end_user(const struct auth_rules *rules, struct principal *credential,
                                     struct bytes user_id, struct principal **out);

static inline uint32_t auth_guest_cluster_rights(const struct principal_guest *guest)
{
    return guest->is_end_user ? 0 : AUTH_GUEST_CLUSTER_RIGHTS;
}

/* Returns the position of the first channel that is not before `id`; channel_count if none is. */
size_t auth_guest_seek(const struct principal_guest *guest, struct bytes id);
bool auth_guest_has(const struct principal_guest *guest, struct bytes id);

/* Accepts NULL. */
bool principal_is_end_user(const struct principal *principal);

/* True if two principals of the same rules have the same permissions. */
bool principal_has_same_rights(const struct principal *a, const struct principal *b);

#endif
