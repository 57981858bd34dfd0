/* Session tickets (RFC 5077, RFC 8446 4.6.1). The client keeps the session, so the node keeps only
 * two keys, which never leave its memory. Any thread.
 *
 * A session ends TLS_SESSION_SECONDS after its full handshake, however often it is resumed, or
 * earlier with the node's certificate or any of the client's chain. */
#ifndef RAFTOGRAM_TLS_TICKETS_H
#define RAFTOGRAM_TLS_TICKETS_H

#include <openssl/ssl.h>
#include <pthread.h>
#include <stdint.h>

struct tls_ticket_key {
    int64_t period; /* of TLS_SESSION_SECONDS since 1970, in which it encrypts; 0: no key */
    struct {
        unsigned char name[16];
        unsigned char cipher[32];
        unsigned char mac[32];
    } random;
};

struct tls_tickets {
    pthread_mutex_t lock;
    EVP_CIPHER *cipher;
    struct tls_ticket_key current;
    struct tls_ticket_key previous;
};

/* Errors: ERR_NOMEM. */
[[nodiscard]] int tls_tickets_init(struct tls_tickets *tickets);
void tls_tickets_finish(struct tls_tickets *tickets);
/* Makes the connections of `context` issue and accept tickets. `tickets` outlives them. */
void tls_tickets_attach(struct tls_tickets *tickets, SSL_CTX *context);
/* Returns the earliest expiry of the client's chain, as the session's full handshake verified it:
 * milliseconds since 1970. INT64_MAX if the client showed no certificate. */
int64_t tls_client_expires_ms(const SSL *ssl);

#endif
