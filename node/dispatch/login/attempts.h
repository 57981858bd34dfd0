/* Slows down password guessing. After ATTEMPTS_FREE failures for one user from one network, each
 * further one locks that pair out, for a time that doubles. Other networks are not affected, so a
 * stranger cannot lock a user out. Any thread. */
#ifndef RAFTOGRAM_DISPATCH_ATTEMPTS_H
#define RAFTOGRAM_DISPATCH_ATTEMPTS_H

#include "base/clock.h"
#include "dispatch/dispatch.h"

#define ATTEMPTS_FREE 10
#define ATTEMPTS_LOCK_MIN_NS NS_PER_S
#define ATTEMPTS_LOCK_MAX_NS (900 * NS_PER_S)
#define ATTEMPTS_FORGOTTEN_NS (86400 * NS_PER_S) /* after the last failure */
#define ATTEMPTS_PAIRS_MAX 65536                 /* then the pair that failed longest ago goes */

/* An IPv4 address, or the /64 of an IPv6 address: what one client can have. */
struct attempt_network {
    uint8_t bytes[9];
};
/* `address` may be NULL. */
struct attempt_network attempt_network_of(const char *address);

struct attempt {
    struct attempt_network network;
    uint8_t user[12]; /* the start of the name's SHA-256 */
};
struct attempt attempt_of(const char *address, struct bytes user);

struct attempts;

[[nodiscard]] struct attempts *attempts_create(void);
/* Accepts NULL. */
void attempts_destroy(struct attempts *attempts);

/* False: the pair is locked out, and `status` is TOO_MANY_ATTEMPTS. Times are monotonic. */
[[nodiscard]] bool attempts_allow(struct attempts *attempts, const struct attempt *attempt,
                                  uint64_t now_ns, struct dispatch_status *status);
void attempts_note(struct attempts *attempts, const struct attempt *attempt, bool is_success,
                   uint64_t now_ns);

#endif
