/* Session tickets: their keys, and when a session ends. */
#include "tls/tickets.h"

#include "base/errors.h"
#include "tls/tls_internal.h"

#include <openssl/core_names.h>
#include <openssl/rand.h>
#include <string.h>
#include <time.h>

/* What a ticket has beside OpenSSL's session, which lacks the verified chain. The ticket of a
 * resumed session inherits it. */
struct session_terms {
    int64_t ends_ms;
    int64_t client_expires_ms;
};

int tls_tickets_init(struct tls_tickets *tickets)
{
    /* Fetched once: OpenSSL 3 would search its providers for each ticket. */
    *tickets = (struct tls_tickets){.cipher = EVP_CIPHER_fetch(NULL, "AES-256-CBC", NULL)};
    if (tickets->cipher == NULL) {
        return ERR_NOMEM;
    }
    pthread_mutex_init(&tickets->lock, NULL);
    return 0;
}

void tls_tickets_finish(struct tls_tickets *tickets)
{
    if (tickets != NULL && tickets->cipher != NULL) {
        EVP_CIPHER_free(tickets->cipher);
        pthread_mutex_destroy(&tickets->lock);
        OPENSSL_cleanse(tickets, sizeof(*tickets));
    }
}

/* ---- keys ---- */

/* Under the lock. A key encrypts for one period and decrypts for another. */
static bool rotate(struct tls_tickets *tickets)
{
    const int64_t period = 1 + time(NULL) / TLS_SESSION_SECONDS;
    struct tls_ticket_key *current = &tickets->current;
    if (current->period == period) {
        return true;
    }
    tickets->previous = current->period == period - 1 ? *current : (struct tls_ticket_key){0};
    const bool is_made =
        RAND_priv_bytes((unsigned char *)&current->random, sizeof(current->random)) == 1;
    current->period = is_made ? period : 0;
    return is_made;
}

/* `name` is NULL for the key of new tickets. */
static bool find_key(struct tls_tickets *tickets, const unsigned char *name,
                     struct tls_ticket_key *out)
{
    const size_t size = sizeof(out->random.name);
    pthread_mutex_lock(&tickets->lock);
    const bool is_ready = rotate(tickets);
    const bool is_current = name == NULL || memcmp(name, tickets->current.random.name, size) == 0;
    *out = is_current ? tickets->current : tickets->previous;
    pthread_mutex_unlock(&tickets->lock);
    return is_ready && out->period != 0 &&
           (is_current || memcmp(name, out->random.name, size) == 0);
}

/* OpenSSL's callback. After 0 the handshake goes on without the ticket. */
static int use_key(SSL *ssl, unsigned char *name, unsigned char *iv, EVP_CIPHER_CTX *cipher,
                   EVP_MAC_CTX *mac, int is_new)
{
    struct tls_tickets *tickets = SSL_CTX_get_app_data(SSL_get_SSL_CTX(ssl));
    struct tls_ticket_key key;
    bool is_ready = find_key(tickets, is_new ? NULL : name, &key);
    if (is_ready && is_new) {
        memcpy(name, key.random.name, sizeof(key.random.name));
        is_ready = RAND_bytes(iv, EVP_CIPHER_get_iv_length(tickets->cipher)) == 1;
    }
    char digest[] = "SHA256";
    const OSSL_PARAM params[] = {OSSL_PARAM_construct_utf8_string(OSSL_MAC_PARAM_DIGEST, digest, 0),
                                 OSSL_PARAM_construct_end()};
    is_ready =
        is_ready &&
        EVP_CipherInit_ex2(cipher, tickets->cipher, key.random.cipher, iv, is_new, NULL) == 1 &&
        EVP_MAC_init(mac, key.random.mac, sizeof(key.random.mac), params) == 1;
    OPENSSL_cleanse(&key, sizeof(key));
    return is_ready;
}

/* ---- sessions ---- */

static int64_t earlier(int64_t ms, const X509 *cert)
{
    const int64_t expires_ms = cert != NULL ? tls_time_ms(X509_get0_notAfter(cert)) : INT64_MAX;
    return expires_ms < ms ? expires_ms : ms;
}

/* All are 0 if the session has none. */
static struct session_terms terms_of(SSL_SESSION *session)
{
    struct session_terms terms = {0};
    void *data = NULL;
    size_t size = 0;
    if (SSL_SESSION_get0_ticket_appdata(session, &data, &size) == 1 && size == sizeof(terms)) {
        memcpy(&terms, data, size);
    }
    return terms;
}

int64_t tls_client_expires_ms(const SSL *ssl)
{
    if (SSL_session_reused(ssl) == 1) {
        return terms_of(SSL_get_session(ssl)).client_expires_ms;
    }
    int64_t expires_ms = earlier(INT64_MAX, SSL_get0_peer_certificate(ssl));
    const STACK_OF(X509) *chain = SSL_get0_verified_chain(ssl);
    for (int i = 0; i < sk_X509_num(chain); i++) {
        expires_ms = earlier(expires_ms, sk_X509_value(chain, i));
    }
    return expires_ms;
}

/* OpenSSL's callback before it makes a ticket. */
static int add_terms(SSL *ssl, void *context)
{
    if (SSL_session_reused(ssl) == 1) {
        return 1;
    }
    struct session_terms terms = {
        .ends_ms =
            earlier(((int64_t)time(NULL) + TLS_SESSION_SECONDS) * 1000, SSL_get_certificate(ssl)),
        .client_expires_ms = tls_client_expires_ms(ssl),
    };
    if (terms.client_expires_ms < terms.ends_ms) {
        terms.ends_ms = terms.client_expires_ms;
    }
    return SSL_SESSION_set1_ticket_appdata(SSL_get_session(ssl), &terms, sizeof(terms));
}

/* OpenSSL's callback after it has tried to decrypt a ticket. */
static SSL_TICKET_RETURN check_terms(SSL *ssl, SSL_SESSION *session, const unsigned char *name,
                                     size_t name_size, SSL_TICKET_STATUS status, void *context)
{
    if (status != SSL_TICKET_SUCCESS || (int64_t)time(NULL) * 1000 >= terms_of(session).ends_ms) {
        return SSL_TICKET_RETURN_IGNORE_RENEW;
    }
    /* RFC 8446 C.4: clients use a ticket only once. */
    return SSL_version(ssl) >= TLS1_3_VERSION ? SSL_TICKET_RETURN_USE_RENEW : SSL_TICKET_RETURN_USE;
}

void tls_tickets_attach(struct tls_tickets *tickets, SSL_CTX *context)
{
    if (SSL_CTX_set_app_data(context, tickets) != 1) {
        return; /* without memory, every handshake is a full one */
    }
    (void)SSL_CTX_set_tlsext_ticket_key_evp_cb(context, use_key);
    (void)SSL_CTX_set_session_ticket_cb(context, add_terms, check_terms, NULL);
    (void)SSL_CTX_set_timeout(context, TLS_SESSION_SECONDS);
    (void)SSL_CTX_set_max_early_data(context, 0); /* it could be replayed */
    (void)SSL_CTX_set_num_tickets(context, 1);
    (void)SSL_CTX_clear_options(context, SSL_OP_NO_TICKET);
}
