/* age's key files: comments, and a secret key in Bech32 (BIP 173). */
#include "auth/secret_file.h"
#include "backups/age.h"
#include "base/ascii.h"
#include "base/errors.h"
#include "base/random.h"
#include "base/text_file.h"
#include "base/utc.h"

#include <ctype.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <strings.h>
#include <time.h>
#include <unistd.h>

#define KEY_FILE_BYTES_MAX (64u << 10)
#define SECRET_PREFIX "age-secret-key-"
#define KEY_DIGITS 52 /* of 5 bits each, the last with 4 of padding */
#define DIGITS (KEY_DIGITS + 6)
#define EXPECTED "the file needs one line AGE-SECRET-KEY-1..., as age-keygen writes it"
#define IS_ENCRYPTED "is encrypted, as with a passphrase; save the output of: age -d FILE"

static const char alphabet[] = "qpzry9x8gf2tvdw0s3jn54khce6mua7l";

/* Other things that get saved as a key file, by how their first line begins. */
static const struct {
    const char *start, *problem;
} mistakes[] = {
    {"age1", "is a public key, which cannot read backups back; " EXPECTED},
    {"AGE-PLUGIN-", "is the identity of an age plugin, which is not supported; " EXPECTED},
    {"AGE-SECRET-KEY-PQ-", "is a post-quantum key, which is not supported; " EXPECTED},
    {"-----BEGIN AGE", IS_ENCRYPTED},
    {"-----BEGIN OPENSSH", "is an SSH key; " EXPECTED},
    {"ssh-", "is an SSH key; " EXPECTED},
    {"-----BEGIN", "is a PEM or PGP block, not an age key; " EXPECTED},
};

static uint32_t add_to_checksum(uint32_t sum, unsigned digit)
{
    static const uint32_t generator[] = {0x3b6a57b2, 0x26508e6d, 0x1ea119fa, 0x3d4233dd,
                                         0x2a1462b3};
    uint32_t next = (sum & 0x1ffffff) << 5 ^ digit;
    for (unsigned i = 0; i < 5; i++) {
        next ^= (sum >> (25 + i) & 1) * generator[i];
    }
    return next;
}

/* Writes what follows the prefix and its "1", in lower case. */
static void encode(const char *prefix, const uint8_t *key, char out[DIGITS])
{
    uint32_t sum = 1;
    for (size_t i = 0; i <= strlen(prefix); i++) {
        sum = add_to_checksum(sum, (uint8_t)prefix[i] >> 5);
    }
    for (size_t i = 0; prefix[i] != '\0'; i++) {
        sum = add_to_checksum(sum, (uint8_t)prefix[i] & 31);
    }
    for (unsigned i = 0; i < DIGITS; i++) {
        unsigned digit = 0;
        for (unsigned bit = 5 * i; bit < 5 * i + 5; bit++) {
            digit = digit << 1 | (bit / 8 < AGE_KEY_BYTES && (key[bit / 8] & 0x80 >> bit % 8) != 0);
        }
        sum = add_to_checksum(sum, digit);
        out[i] = alphabet[digit];
    }
    for (unsigned i = KEY_DIGITS; i < DIGITS; i++) {
        out[i] = alphabet[(sum ^ 1) >> 5 * (DIGITS - 1 - i) & 31];
    }
}

static bool decode_secret(const char digits[DIGITS], uint8_t *key)
{
    memset(key, 0, AGE_KEY_BYTES);
    for (unsigned bit = 0; bit < 8 * AGE_KEY_BYTES; bit++) {
        const char *found = strchr(alphabet, tolower((uint8_t)digits[bit / 5]));
        if (found != NULL && ((found - alphabet) & 0x10 >> bit % 5) != 0) {
            key[bit / 8] |= (uint8_t)(0x80 >> bit % 8);
        }
    }
    /* This checks the alphabet, the padding and the checksum. */
    char canonical[DIGITS];
    encode(SECRET_PREFIX, key, canonical);
    const bool is_valid = strncasecmp(digits, canonical, DIGITS) == 0;
    explicit_bzero(canonical, sizeof(canonical));
    return is_valid;
}

static int compute_recipient(struct age_identity *identity)
{
    size_t size = AGE_KEY_BYTES;
    EVP_PKEY *key = EVP_PKEY_new_raw_private_key(EVP_PKEY_X25519, NULL, identity->secret, size);
    const bool is_done =
        key != NULL && EVP_PKEY_get_raw_public_key(key, identity->recipient, &size) == 1;
    EVP_PKEY_free(key);
    ERR_clear_error();
    return is_done ? 0 : ERR_NOMEM;
}

/* Returns the line without its comment, and without spaces and quotes around it. */
static struct bytes content_of(const char *line)
{
    const struct bytes text = text_trim((struct bytes){line, strcspn(line, "#")});
    const char *data = text.data;
    const bool is_quoted =
        text.size >= 2 && (data[0] == '"' || data[0] == '\'') && data[text.size - 1] == data[0];
    return is_quoted ? text_trim((struct bytes){data + 1, text.size - 2}) : text;
}

/* Returns what is wrong, or NULL. */
static const char *parse_key(struct bytes text, uint8_t *key)
{
    for (size_t i = 0; i < sizeof(mistakes) / sizeof(mistakes[0]); i++) {
        if (ascii_has_prefix(text, mistakes[i].start)) {
            return mistakes[i].problem;
        }
    }
    const size_t start = strlen(SECRET_PREFIX "1");
    if (!ascii_has_prefix(text, SECRET_PREFIX "1")) {
        return memmem(text.data, text.size, "AGE-SECRET-KEY-1", start) != NULL
                   ? "has other characters before the key; leave only the key on its line"
                   : "is neither an age key nor a # comment; " EXPECTED;
    }
    if (text.size != start + DIGITS) {
        return text.size < start + DIGITS
                   ? "the key is cut short or wrapped; put all its 74 characters on one line"
                   : "is longer than a key's 74 characters; leave only the key on its line";
    }
    return decode_secret((const char *)text.data + start, key)
               ? NULL
               : "the key's checksum is wrong, so a character was changed; copy it again";
}

static int parse_lines(const char *path, char *rest, uint8_t *key, char *error, size_t error_size)
{
    bool has_key = false;
    bool has_public_key = false;
    for (size_t number = 1; rest != NULL; number++) {
        const char *line = strsep(&rest, "\n");
        const struct bytes text = content_of(line);
        has_public_key |= strstr(line, "age1") != NULL;
        /* age-keygen prints the latter on the terminal, from where it is copied with the rest. */
        if (text.size == 0 || ascii_has_prefix(text, "Public key: age1")) {
            continue;
        }
        const char *problem = parse_key(text, key);
        if (problem == NULL && has_key) {
            problem = "is a second key; keep only the one for these backups";
        }
        if (problem != NULL) {
            snprintf(error, error_size, "%s:%zu: %s", path, number, problem);
            return ERR_INVALID;
        }
        has_key = true;
    }
    if (!has_key) {
        snprintf(error, error_size, "%s: holds %s; " EXPECTED, path,
                 has_public_key ? "only comments or a public key" : "no key");
        return ERR_INVALID;
    }
    return 0;
}

static void wipe(struct buf *buf)
{
    if (buf->data != NULL) {
        explicit_bzero(buf->data, buf->capacity);
    }
    buf_finish(buf);
}

int age_parse_identity(const char *path, struct bytes saved, struct age_identity *out, char *error,
                       size_t error_size)
{
    if (ascii_has_prefix(saved, "age-encryption.org/")) {
        snprintf(error, error_size, "%s: " IS_ENCRYPTED, path);
        return ERR_INVALID;
    }
    struct age_identity identity;
    struct buf text = {0};
    int rc = text_file_decode(path, saved, &text, error, error_size);
    if (rc == 0) {
        buf_append_byte(&text, '\0');
        rc = buf_failed(&text)
                 ? ERR_NOMEM
                 : parse_lines(path, (char *)text.data, identity.secret, error, error_size);
    }
    if (rc == 0) {
        rc = compute_recipient(&identity);
    }
    if (rc == 0) {
        *out = identity;
    } else if (rc == ERR_NOMEM) {
        snprintf(error, error_size, "%s: out of memory", path);
    }
    explicit_bzero(&identity, sizeof(identity));
    wipe(&text);
    return rc;
}

int age_read_identity(const char *path, struct age_identity *out, char *error, size_t error_size)
{
    int fd = -1;
    int rc = secret_file_open(path, &fd, error, error_size);
    if (rc != 0) {
        return rc;
    }
    struct buf saved = {0};
    rc = secret_file_check_private(fd, path, error, error_size);
    if (rc == 0) {
        rc = text_file_read_bytes(fd, path, KEY_FILE_BYTES_MAX, &saved, error, error_size);
    }
    close(fd);
    if (rc == 0) {
        rc = age_parse_identity(path, buf_bytes(&saved), out, error, error_size);
    }
    wipe(&saved);
    return rc;
}

int age_generate_identity(struct buf *out)
{
    struct age_identity identity;
    random_bytes(identity.secret, AGE_KEY_BYTES);
    int rc = compute_recipient(&identity);
    if (rc != 0) {
        return rc;
    }
    const struct utc_text created = utc_format((int64_t)time(NULL) * 1000, UTC_SECONDS);
    char digits[DIGITS + 1] = "";
    encode("age", identity.recipient, digits);
    buf_printf(out, "# created: %s\n# public key: age1%s\n", created.text, digits);
    encode(SECRET_PREFIX, identity.secret, digits);
    for (size_t i = 0; i < DIGITS; i++) {
        digits[i] = (char)toupper((uint8_t)digits[i]);
    }
    buf_printf(out, "AGE-SECRET-KEY-1%s\n", digits);
    explicit_bzero(digits, sizeof(digits));
    explicit_bzero(&identity, sizeof(identity));
    return buf_failed(out) ? ERR_NOMEM : 0;
}
