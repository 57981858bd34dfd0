/* Nonces, which need no state: each is a MAC of the client's path and of the present period. So a
 * valid one shows that the client receives packets at its address. */
#include "relay/relay_internal.h"

#include "base/hex.h"

#include <openssl/crypto.h>
#include <openssl/hmac.h>

#define PERIOD_NS (1800 * NS_PER_S) /* a nonce also lasts through the next one */

static bool make(const struct relay *relay, const struct relay_path *path, uint64_t period,
                 char out[RELAY_NONCE_BYTES + 1])
{
    uint8_t text[sizeof(period) + sizeof(path->route)];
    uint8_t mac[EVP_MAX_MD_SIZE];
    store_u64(text, period);
    memcpy(text + sizeof(period), &path->route, sizeof(path->route));
    if (HMAC(EVP_sha256(), relay->secret, sizeof(relay->secret), text, sizeof(text), mac, NULL) ==
        NULL) {
        return false;
    }
    hex_write(mac, RELAY_NONCE_BYTES / 2, out);
    return true;
}

bool relay_make_nonce(const struct relay *relay, const struct relay_path *path,
                      char out[RELAY_NONCE_BYTES + 1])
{
    return make(relay, path, net_now_ns(relay->loop) / PERIOD_NS, out);
}

bool relay_is_fresh_nonce(const struct relay *relay, const struct relay_path *path,
                          struct bytes nonce)
{
    char expected[RELAY_NONCE_BYTES + 1];
    for (uint64_t age = 0; age < 2 && nonce.size == RELAY_NONCE_BYTES; age++) {
        if (make(relay, path, net_now_ns(relay->loop) / PERIOD_NS - age, expected) &&
            CRYPTO_memcmp(nonce.data, expected, nonce.size) == 0) {
            return true;
        }
    }
    return false;
}
