/* The table of failed logins. */
#include "dispatch/login/attempts.h"

#include "base/memory.h"
#include "chat/accounts/account.h"
#include "chat/hash_table.h"

#include <arpa/inet.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

struct failures {
    UT_hash_handle hh;
    struct attempt attempt;
    uint64_t count;
    uint64_t last_ns;
};

struct attempts {
    pthread_mutex_t lock;
    struct failures *pairs; /* in the order of their last failure */
};

struct attempt_network attempt_network_of(const char *address)
{
    struct attempt_network network = {0};
    uint8_t parsed[sizeof(struct in6_addr)] = {0};
    if (address != NULL && inet_pton(AF_INET, address, parsed) == 1) {
        network.bytes[0] = AF_INET;
    } else if (address != NULL && inet_pton(AF_INET6, address, parsed) == 1) {
        network.bytes[0] = AF_INET6;
    }
    memcpy(network.bytes + 1, parsed, sizeof(network.bytes) - 1);
    return network;
}

struct attempt attempt_of(const char *address, struct bytes user)
{
    struct attempt attempt = {.network = attempt_network_of(address)};
    account_subject_key(user, attempt.user);
    return attempt;
}

struct attempts *attempts_create(void)
{
    struct attempts *attempts = NEW(struct attempts);
    pthread_mutex_init(&attempts->lock, NULL);
    return attempts;
}

void attempts_destroy(struct attempts *attempts)
{
    if (attempts == NULL) {
        return;
    }
    struct failures *pair = attempts->pairs;
    HASH_CLEAR(hh, attempts->pairs);
    while (pair != NULL) {
        struct failures *next = pair->hh.next;
        free(pair);
        pair = next;
    }
    pthread_mutex_destroy(&attempts->lock);
    free(attempts);
}

static struct failures *find(struct attempts *attempts, const struct attempt *attempt)
{
    struct failures *pair;
    HASH_FIND(hh, attempts->pairs, attempt, sizeof(*attempt), pair);
    return pair;
}

static uint64_t locked_until_ns(const struct failures *pair)
{
    if (pair == NULL || pair->count < ATTEMPTS_FREE) {
        return 0;
    }
    uint64_t lock_ns = ATTEMPTS_LOCK_MIN_NS;
    for (uint64_t i = ATTEMPTS_FREE; i < pair->count && lock_ns < ATTEMPTS_LOCK_MAX_NS; i++) {
        lock_ns *= 2;
    }
    return pair->last_ns + (lock_ns < ATTEMPTS_LOCK_MAX_NS ? lock_ns : ATTEMPTS_LOCK_MAX_NS);
}

bool attempts_allow(struct attempts *attempts, const struct attempt *attempt, uint64_t now_ns,
                    struct dispatch_status *status)
{
    pthread_mutex_lock(&attempts->lock);
    uint64_t until_ns = locked_until_ns(find(attempts, attempt));
    pthread_mutex_unlock(&attempts->lock);
    if (now_ns < until_ns) {
        dispatch_status_set(status, DISPATCH_RESOURCE_EXHAUSTED, "TOO_MANY_ATTEMPTS",
                            "too many wrong passwords: try again in %" PRIu64 " s",
                            (until_ns - now_ns - 1) / NS_PER_S + 1);
    }
    return now_ns >= until_ns;
}

/* Takes the pair out of the table, or makes room for it. */
static struct failures *take(struct attempts *attempts, const struct attempt *attempt)
{
    struct failures *pair = find(attempts, attempt);
    if (pair == NULL && HASH_COUNT(attempts->pairs) < ATTEMPTS_PAIRS_MAX) {
        return NEW(struct failures);
    }
    if (pair == NULL) {
        pair = attempts->pairs;
        pair->count = 0;
    }
    HASH_DEL(attempts->pairs, pair);
    return pair;
}

void attempts_note(struct attempts *attempts, const struct attempt *attempt, bool is_success,
                   uint64_t now_ns)
{
    pthread_mutex_lock(&attempts->lock);
    bool is_needed = !is_success || find(attempts, attempt) != NULL;
    struct failures *pair = is_needed ? take(attempts, attempt) : NULL;
    if (pair != NULL && !is_success) {
        pair->attempt = *attempt;
        pair->count = now_ns < pair->last_ns + ATTEMPTS_FORGOTTEN_NS ? pair->count + 1 : 1;
        pair->last_ns = now_ns;
        HASH_ADD(hh, attempts->pairs, attempt, sizeof(pair->attempt), pair);
    }
    if (pair != NULL && (is_success || pair->hh.tbl == NULL)) {
        free(pair);
    }
    pthread_mutex_unlock(&attempts->lock);
}
