/* Reads certificates and keys, and explains files that hold something else. */
#include "auth/pem_file.h"

#include "auth/secret_file.h"
#include "base/errors.h"
#include "base/text_file.h"

#include <errno.h>
#include <fcntl.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define DER_SEQUENCE 0x30
#define DASHES "-----"
#define BEGIN DASHES "BEGIN "
#define DAMAGE_REMEDY "is damaged or cut short; copy it again, with its line breaks"

struct pem_file {
    const char *path;
    struct buf text; /* normalised PEM; any file may hold a private key */
    char *error;
    size_t error_size;
};

static int refuse(const struct pem_file *file, const char *cause, const char *detail)
{
    snprintf(file->error, file->error_size, "%s: %s%s", file->path, cause, detail);
    return ERR_INVALID;
}

static int fail_memory(const struct pem_file *file)
{
    snprintf(file->error, file->error_size, "%s: out of memory", file->path);
    return ERR_NOMEM;
}

static void pem_file_finish(struct pem_file *file)
{
    secret_finish(&file->text);
    ERR_clear_error();
}

static const char *find(struct bytes text, const char *what)
{
    return text.size > 0 ? memmem(text.data, text.size, what, strlen(what)) : NULL;
}

static bool has(const struct pem_file *file, const char *what)
{
    return find(buf_bytes(&file->text), what) != NULL;
}

/* Appends what was written to `bio`, and frees it. Returns false if out of memory. */
static bool take_output(BIO *bio, bool is_written, struct buf *out)
{
    char *data = NULL;
    long size = is_written ? BIO_get_mem_data(bio, &data) : 0;
    if (size > 0) {
        buf_append(out, data, (size_t)size);
    }
    BIO_free(bio); /* wipes its memory */
    return size > 0 && !buf_failed(out);
}

/* ---- from the saved bytes to PEM text ---- */

/* Returns the PEM label of the DER object at the start of `data`, or NULL. */
static const char *der_label(const unsigned char *data, long size)
{
    const struct {
        const ASN1_ITEM *item;
        const char *label;
    } kinds[] = {
        {ASN1_ITEM_rptr(X509), PEM_STRING_X509},
        {ASN1_ITEM_rptr(X509_PUBKEY), PEM_STRING_PUBLIC},
        {ASN1_ITEM_rptr(X509_SIG), PEM_STRING_PKCS8},
        {ASN1_ITEM_rptr(X509_REQ), PEM_STRING_X509_REQ},
        {ASN1_ITEM_rptr(PKCS7), PEM_STRING_PKCS7},
        {ASN1_ITEM_rptr(PKCS12), "PKCS12"},
    };
    for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
        const unsigned char *at = data;
        ASN1_VALUE *value = ASN1_item_d2i(NULL, &at, size, kinds[i].item);
        if (value != NULL) {
            ASN1_item_free(value, kinds[i].item);
            return at == data + size ? kinds[i].label : NULL;
        }
    }
    return NULL;
}

/* Returns false if `saved` is not one DER object of a known kind. */
static bool convert_der(struct bytes saved, struct buf *out)
{
    const unsigned char *data = saved.data;
    if (saved.size == 0 || data[0] != DER_SEQUENCE) {
        return false;
    }
    long size = (long)saved.size;
    const char *label = der_label(data, size);
    const unsigned char *at = data;
    EVP_PKEY *key = label == NULL ? d2i_AutoPrivateKey(NULL, &at, size) : NULL;
    BIO *bio = BIO_new(BIO_s_mem());
    bool is_written = false;
    if (bio != NULL && label != NULL) {
        is_written = PEM_write_bio(bio, label, "", data, size) > 0;
    } else if (bio != NULL && key != NULL) {
        is_written = PEM_write_bio_PrivateKey(bio, key, NULL, NULL, 0, NULL, NULL) == 1;
    }
    EVP_PKEY_free(key);
    return take_output(bio, is_written, out);
}

/* Appends a line without its indentation. Splits an END from a BEGIN that `cat` has joined to it. A
 * block behind a comment sign stays commented out. */
static void append_line(struct bytes line, struct buf *out)
{
    line = text_trim(line);
    const char *joint = find(line, DASHES BEGIN);
    if (joint != NULL && find(line, DASHES "END ") == line.data) {
        size_t size = (size_t)(joint - (const char *)line.data) + strlen(DASHES);
        buf_append(out, line.data, size);
        buf_append_byte(out, '\n');
        line = (struct bytes){joint + strlen(DASHES), line.size - size};
    }
    if (line.size > 0) {
        buf_append(out, line.data, line.size);
        buf_append_byte(out, '\n');
    }
}

static int convert_text(struct pem_file *file, struct bytes saved)
{
    /* Some programs save a string's terminator. In UTF-16 the marker is not found. */
    const char *data = saved.data;
    if (find(saved, BEGIN) != NULL) {
        while (data[saved.size - 1] == '\0') {
            saved.size--;
        }
    }
    SCOPED_SECRET text = {};
    int rc = text_file_decode(file->path, saved, &text, file->error, file->error_size);
    for (size_t at = 0; rc == 0 && at < text.size;) {
        const uint8_t *line = text.data + at;
        const uint8_t *end = memchr(line, '\n', text.size - at);
        size_t size = end != NULL ? (size_t)(end - line) : text.size - at;
        append_line((struct bytes){line, size}, &file->text);
        at += size + 1;
    }
    return rc;
}

static int load(struct pem_file *file, int fd)
{
    SCOPED_SECRET saved = {};
    int rc = text_file_read_bytes(fd, file->path, PEM_FILE_BYTES_MAX, &saved, file->error,
                                  file->error_size);
    if (rc == 0 && !convert_der(buf_bytes(&saved), &file->text)) {
        rc = convert_text(file, buf_bytes(&saved));
    }
    ERR_clear_error();
    if (rc == 0 && buf_failed(&file->text)) {
        return fail_memory(file);
    }
    if (rc == 0 && has(file, BEGIN "PKCS12")) {
        return refuse(file, "is a PKCS#12 archive, not PEM; ",
                      "convert it: openssl pkcs12 -noenc -in FILE -out FILE.pem");
    }
    return rc;
}

static BIO *open_text(struct pem_file *file)
{
    return BIO_new_mem_buf(buf_text(&file->text), (int)file->text.size);
}

/* Continues "no certificate in PEM" or "no private key in PEM" with what the file holds. */
static const char *describe_contents(const struct pem_file *file)
{
    static const struct {
        const char *marker;
        const char *text;
    } kinds[] = {
        {BEGIN "OPENSSH", ", but an OpenSSH key; convert a copy: ssh-keygen -p -m PKCS8 -f FILE"},
        {"PRIVATE KEY" DASHES, ", but a private key; check if key and certificate are swapped"},
        {BEGIN "CERTIFICATE" DASHES,
         ", but a certificate; check if key and certificate are swapped"},
        {"CERTIFICATE REQUEST" DASHES, ", but a certificate request; have a CA sign it"},
        {BEGIN "TRUSTED", ", but one with trust settings; convert it: openssl x509 -in FILE"},
        {BEGIN "PKCS7", ", but a PKCS#7 bundle; convert it: openssl pkcs7 -print_certs"},
        {"PUBLIC KEY" DASHES, ", but a public key; name the right file"},
    };
    for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
        if (has(file, kinds[i].marker)) {
            return kinds[i].text;
        }
    }
    return file->text.size == 0 ? ": the file is empty; write it again"
                                : "; name a file with a " BEGIN "line";
}

/* Nobody is there to type a passphrase. */
static int give_no_passphrase(char *out, int size, int is_writing, void *context)
{
    return -1;
}

/* ---- certificates ---- */

static int parse_certificates(struct pem_file *file, STACK_OF(X509) * list)
{
    BIO *bio = open_text(file);
    X509 *cert = NULL;
    while (bio != NULL && (cert = PEM_read_bio_X509(bio, NULL, give_no_passphrase, NULL)) != NULL &&
           sk_X509_push(list, cert) > 0) {
    }
    BIO_free(bio);
    if (bio == NULL || cert != NULL) {
        X509_free(cert);
        return fail_memory(file);
    }
    /* OpenSSL reports the end of the text as an error. */
    bool is_whole = ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
    if (is_whole && sk_X509_num(list) > 0) {
        return 0;
    }
    return !is_whole || has(file, BEGIN "CERTIFICATE" DASHES)
               ? refuse(file, "a PEM block ", DAMAGE_REMEDY)
               : refuse(file, "no certificate in PEM", describe_contents(file));
}

static int read_certificates(struct pem_file *file, STACK_OF(X509) * list)
{
    int fd = open(file->path, O_RDONLY | O_CLOEXEC | O_NOCTTY);
    if (fd < 0) {
        return text_file_fail(file->path, errno, file->error, file->error_size);
    }
    int rc = load(file, fd);
    close(fd);
    return rc == 0 ? parse_certificates(file, list) : rc;
}

/* Writes the certificate at `first`, and then the others in their order. */
static int write_certificates(const struct pem_file *file, STACK_OF(X509) * list, int first,
                              struct buf *out)
{
    BIO *bio = BIO_new(BIO_s_mem());
    bool is_written = bio != NULL && PEM_write_bio_X509(bio, sk_X509_value(list, first)) == 1;
    for (int i = 0; is_written && i < sk_X509_num(list); i++) {
        is_written = i == first || PEM_write_bio_X509(bio, sk_X509_value(list, i)) == 1;
    }
    return take_output(bio, is_written, out) ? 0 : fail_memory(file);
}

int pem_file_read_certificates(const char *path, struct buf *out, char *error, size_t error_size)
{
    SCOPED(pem_file) file = {.path = path, .error = error, .error_size = error_size};
    STACK_OF(X509) *list = sk_X509_new_null();
    int rc = list != NULL ? read_certificates(&file, list) : fail_memory(&file);
    if (rc == 0) {
        rc = write_certificates(&file, list, 0, out);
    }
    sk_X509_pop_free(list, X509_free);
    return rc;
}

/* ---- keys ---- */

static int parse_private_key(struct pem_file *file, EVP_PKEY **out)
{
    BIO *bio = open_text(file);
    *out = bio != NULL ? PEM_read_bio_PrivateKey(bio, NULL, give_no_passphrase, NULL) : NULL;
    BIO_free(bio);
    if (*out != NULL) {
        return 0;
    }
    if (has(file, BEGIN "ENCRYPTED") || has(file, "Proc-Type: 4,ENCRYPTED")) {
        return refuse(file, "is encrypted: the key has a passphrase; ",
                      "store it without one: openssl pkey -in FILE -out NEW");
    }
    return has(file, "PRIVATE KEY" DASHES) && !has(file, BEGIN "OPENSSH")
               ? refuse(file, "the private key ", DAMAGE_REMEDY)
               : refuse(file, "no private key in PEM", describe_contents(file));
}

/* Appends the key to `out`. The caller frees `*key`, also after an error. */
static int read_private_key(struct pem_file *file, EVP_PKEY **key, struct buf *out)
{
    int fd = -1;
    int rc = secret_file_open(file->path, &fd, file->error, file->error_size);
    if (rc != 0) {
        return rc;
    }
    rc = load(file, fd);
    if (rc == 0) {
        rc = parse_private_key(file, key);
    }
    if (rc == 0) { /* last, because chmod is no remedy for a certificate named by mistake */
        rc = secret_file_check_private(fd, file->path, file->error, file->error_size);
    }
    close(fd);
    if (rc != 0) {
        return rc;
    }
    BIO *bio = BIO_new(BIO_s_mem());
    bool is_written =
        bio != NULL && PEM_write_bio_PrivateKey(bio, *key, NULL, NULL, 0, NULL, NULL) == 1;
    return take_output(bio, is_written, out) ? 0 : fail_memory(file);
}

int pem_file_read_private_key(const char *path, struct buf *out, char *error, size_t error_size)
{
    SCOPED(pem_file) file = {.path = path, .error = error, .error_size = error_size};
    EVP_PKEY *key = NULL;
    int rc = read_private_key(&file, &key, out);
    EVP_PKEY_free(key);
    return rc;
}

int pem_file_read_public_key(const char *path, struct buf *out, char *error, size_t error_size)
{
    SCOPED(pem_file) file = {.path = path, .error = error, .error_size = error_size};
    int fd = -1;
    int rc = secret_file_open(path, &fd, error, error_size);
    if (rc != 0) {
        return rc;
    }
    rc = secret_file_check_public(fd, path, error, error_size);
    if (rc == 0) {
        rc = load(&file, fd);
    }
    close(fd);
    if (rc != 0) {
        return rc;
    }
    buf_append_text(out, buf_text(&file.text));
    return buf_failed(out) ? fail_memory(&file) : 0;
}

/* Returns the position of the key's certificate, or -1. */
static int find_certificate(STACK_OF(X509) * list, EVP_PKEY *key)
{
    for (int i = 0; i < sk_X509_num(list); i++) {
        if (X509_check_private_key(sk_X509_value(list, i), key) == 1) {
            return i;
        }
    }
    return -1;
}

int pem_file_read_pair(const char *cert_path, const char *key_path, struct buf *cert,
                       struct buf *key, char *error, size_t error_size)
{
    SCOPED(pem_file) cert_file = {.path = cert_path, .error = error, .error_size = error_size};
    SCOPED(pem_file) key_file = {.path = key_path, .error = error, .error_size = error_size};
    STACK_OF(X509) *list = sk_X509_new_null();
    EVP_PKEY *parsed = NULL;
    int rc = list != NULL ? read_certificates(&cert_file, list) : fail_memory(&cert_file);
    if (rc == 0) {
        rc = read_private_key(&key_file, &parsed, key);
    }
    int leaf = rc == 0 ? find_certificate(list, parsed) : -1;
    if (leaf >= 0) {
        rc = write_certificates(&cert_file, list, leaf, cert);
    } else if (rc == 0) {
        snprintf(error, error_size, "%s: is not the key of the certificate in %s", key_path,
                 cert_path);
        rc = ERR_INVALID;
    }
    EVP_PKEY_free(parsed);
    sk_X509_pop_free(list, X509_free);
    return rc;
}
