/* A blocking socket, and OpenSSL on it. */
#include "bench/load/tcp.h"

#include "base/address.h"
#include "base/check.h"
#include "base/errors.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <signal.h>
#include <sys/socket.h>
#include <unistd.h>

#define READ_BYTES 65536 /* more than a TLS record, so that poll() sees all that is unread */

static SSL_CTX *create_context(const char *ca)
{
    SSL_CTX *context = SSL_CTX_new(TLS_client_method());
    BIO *pem = BIO_new_mem_buf(ca, -1);
    CHECK(context != NULL);
    CHECK(pem != NULL);
    for (X509 *root; (root = PEM_read_bio_X509(pem, NULL, NULL, NULL)) != NULL; X509_free(root)) {
        (void)X509_STORE_add_cert(SSL_CTX_get_cert_store(context), root);
    }
    BIO_free(pem);
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER, NULL);
    SSL_CTX_clear_mode(context, SSL_MODE_AUTO_RETRY); /* a session ticket must not block a read */
    return context;
}

static bool shake_hands(struct tcp *tcp, const char *host, const char *ca, const char *alpn)
{
    (void)signal(SIGPIPE, SIG_IGN); /* OpenSSL writes without MSG_NOSIGNAL */
    SSL_CTX *context = create_context(ca);
    tcp->tls = SSL_new(context);
    SSL_CTX_free(context);
    CHECK(tcp->tls != NULL);
    if (alpn != NULL) {
        struct buf list = {0};
        buf_printf(&list, "%c%s", (char)strlen(alpn), alpn);
        CHECK(SSL_set_alpn_protos(tcp->tls, list.data, (unsigned)list.size) == 0);
        buf_finish(&list);
    }
    return X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(tcp->tls), host) == 1 &&
           SSL_set_fd(tcp->tls, tcp->fd) == 1 && SSL_connect(tcp->tls) == 1;
}

int tcp_open(struct tcp *tcp, const char *address, const char *ca, const char *alpn)
{
    struct address parts;
    struct sockaddr_in where = {.sin_family = AF_INET};
    *tcp = (struct tcp){.fd = -1};
    if (address_split(address, &parts, NULL) != 0 ||
        inet_pton(AF_INET, parts.host, &where.sin_addr) != 1) {
        return ERR_IO;
    }
    where.sin_port = htons(parts.port);
    tcp->fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (tcp->fd < 0) {
        return ERR_IO;
    }
    const int one = 1;
    (void)setsockopt(tcp->fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof(one));
    if (connect(tcp->fd, (struct sockaddr *)&where, sizeof(where)) != 0 ||
        (ca != NULL && !shake_hands(tcp, parts.host, ca, alpn))) {
        tcp_close(tcp);
        return ERR_IO;
    }
    return 0;
}

void tcp_close(struct tcp *tcp)
{
    SSL_free(tcp->tls);
    if (tcp->fd >= 0) {
        close(tcp->fd);
    }
    *tcp = (struct tcp){.fd = -1};
}

void tcp_write(struct tcp *tcp, struct buf *out)
{
    CHECK(!buf_failed(out));
    for (size_t sent = 0; tcp->fd >= 0 && sent < out->size;) {
        const uint8_t *rest = out->data + sent;
        ssize_t count = tcp->tls != NULL ? SSL_write(tcp->tls, rest, (int)(out->size - sent))
                                         : send(tcp->fd, rest, out->size - sent, MSG_NOSIGNAL);
        if (count == 0 || (count < 0 && (tcp->tls != NULL || errno != EINTR))) {
            (void)shutdown(tcp->fd, SHUT_RDWR);
            break;
        }
        sent += count > 0 ? (size_t)count : 0;
    }
    buf_reset(out);
}

int tcp_read(struct tcp *tcp, struct buf *in)
{
    void *space = buf_extend(in, READ_BYTES);
    CHECK(space != NULL);
    ssize_t count = tcp->tls != NULL ? SSL_read(tcp->tls, space, READ_BYTES)
                                     : recv(tcp->fd, space, READ_BYTES, MSG_DONTWAIT);
    in->size -= READ_BYTES - (count > 0 ? (size_t)count : 0);
    if (count > 0) {
        return 0;
    }
    const bool is_open = tcp->tls != NULL
                             ? SSL_get_error(tcp->tls, (int)count) == SSL_ERROR_WANT_READ
                             : count < 0 && (errno == EAGAIN || errno == EINTR);
    return is_open ? 0 : ERR_CLOSED;
}
