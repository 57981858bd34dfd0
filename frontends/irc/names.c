/* Maps ids to IRC's names and back, and writes and reads msgids. */
#include "irc/names.h"

#include "base/checksum.h"
#include "base/errors.h"
#include "base/hex.h"
#include "base/percent.h"
#include "base/sha256.h"
#include "base/text.h"
#include "common/namesakes.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <utf8proc.h>

/* No encoded id has this, because its "%" is always followed by a hex digit. */
#define HASH_MARK "%~"
#define HASH_BYTES 16
#define MSGID_CHANNEL_BYTES 17

struct name_rules {
    const char *prefix;
    const char *forbidden;
    const char *forbidden_first;
};

/* Modern IRC, "Channels" and "Clients". A nick must not look like a channel, a mask, a trailing
 * parameter or a membership prefix. */
static const struct name_rules channel_rules = {"#", " ,", ""};
static const struct name_rules private_rules = {"&", " ,", ""};
static const struct name_rules nick_rules = {"", " ,*?!@", "$:#&+~"};

static uint8_t fold(uint8_t byte)
{
    return byte >= 'A' && byte <= 'Z' ? (uint8_t)(byte + ('a' - 'A')) : byte;
}

/* Returns the size of the character at `at` if a name may have it there, and otherwise 0. */
static size_t allowed_size(const struct name_rules *rules, struct bytes text, size_t at)
{
    const uint8_t *first = (const uint8_t *)text.data + at;
    size_t size = bytes_utf8_character((struct bytes){first, text.size - at});
    if (size == 0 || text_is_control(text_code_point((struct bytes){first, size})) ||
        strchr(rules->forbidden, *first) != NULL ||
        (at == 0 && strchr(rules->forbidden_first, *first) != NULL)) {
        return 0;
    }
    return size;
}

/* With one of these characters, a name would look like another. */
static bool is_invisible(struct bytes character)
{
    return utf8proc_get_property((int32_t)text_code_point(character))->ignorable;
}

static const char *encode(const struct name_rules *rules, struct bytes id, char *out)
{
    const uint8_t *data = id.data;
    char *begin = stpcpy(out, rules->prefix);
    char *end = begin;
    for (size_t at = 0; at < id.size;) {
        size_t size =
            data[at] == '%' || fold(data[at]) != data[at] ? 0 : allowed_size(rules, id, at);
        if (size > 1 && rules != &channel_rules && is_invisible((struct bytes){data + at, size})) {
            size = 0;
        }
        if ((size_t)(end - out) + (size > 0 ? size : 3) > IRC_NAME_BYTES_MAX) {
            /* A cryptographic hash, so that nobody can choose an id that looks like another. */
            uint8_t hash[SHA256_DIGEST_LENGTH];
            sha256(id, hash);
            end = hex_write(hash, HASH_BYTES, stpcpy(begin, HASH_MARK));
            break;
        }
        if (size > 0) {
            end = mempcpy(end, data + at, size);
            at += size;
        } else {
            *end++ = '%';
            end = hex_write(&data[at++], 1, end);
        }
    }
    *end = '\0';
    return out;
}

const char *irc_name_of_channel(struct bytes channel_id, char out[IRC_NAME_SIZE])
{
    return encode(&channel_rules, channel_id, out);
}

const char *irc_name_of_user(struct bytes user_id, char out[IRC_NAME_SIZE])
{
    return user_id.size > 0 ? encode(&nick_rules, user_id, out) : memcpy(out, "*", 2);
}

bool irc_name_of_private(const char *name, char out[IRC_NAME_SIZE])
{
    char folded[IRC_NAME_SIZE];
    size_t size = strnlen(name, sizeof(folded));
    for (size_t i = 0; i < size; i++) {
        folded[i] = (char)(name[i] == ' ' ? '-' : fold((uint8_t)name[i]));
    }
    return strncmp(encode(&private_rules, (struct bytes){folded, size}, out) + 1, HASH_MARK, 2) !=
           0;
}

static int decode(const struct name_rules *rules, const char *name, char *out)
{
    size_t skipped = strlen(rules->prefix);
    size_t name_size = strlen(name);
    if (name_size <= skipped || name_size > IRC_NAME_BYTES_MAX ||
        memcmp(name, rules->prefix, skipped) != 0) {
        return ERR_INVALID;
    }
    const struct bytes text = {name + skipped, name_size - skipped};
    for (size_t at = 0, size = 0; at < text.size; at += size) {
        size = allowed_size(rules, text, at);
        if (size == 0) {
            return ERR_INVALID;
        }
    }
    if (bytes_has_prefix(text, bytes_of_text(HASH_MARK))) {
        return ERR_NOT_FOUND;
    }
    uint8_t id[IRC_NAME_SIZE];
    size_t size = 0;
    for (size_t at = 0; at < text.size;) {
        const int escaped = percent_escape_at(text, at);
        id[size++] = escaped >= 0 ? (uint8_t)escaped : fold(((const uint8_t *)text.data)[at]);
        at += escaped >= 0 ? PERCENT_ESCAPE_BYTES : 1;
    }
    if (memchr(id, '\0', size) != NULL || !bytes_is_utf8((struct bytes){id, size})) {
        return ERR_INVALID;
    }
    id[size] = '\0';
    memcpy(out, id, size + 1);
    return 0;
}

int irc_name_to_channel(const char *name, char out[IRC_ID_SIZE])
{
    return decode(&channel_rules, name, out);
}

int irc_name_to_user(const char *nick, char out[IRC_ID_SIZE])
{
    return decode(&nick_rules, nick, out);
}

uint32_t irc_name_to_likeness(const char *name)
{
    char decoded[IRC_ID_SIZE];
    return decode(&private_rules, name, decoded) == 0 ? namesake_likeness(decoded) : 0;
}

bool irc_name_equal(const char *a, const char *b)
{
    return strcasecmp(a, b) == 0; /* the locale is always C */
}

const char *irc_msgid_format(struct bytes channel_id, uint64_t sequence, char out[IRC_MSGID_SIZE])
{
    snprintf(out, IRC_MSGID_SIZE, "%016" PRIx64 "-%" PRIu64,
             checksum64(channel_id.data, channel_id.size), sequence);
    return out;
}

uint64_t irc_msgid_parse(const char *msgid, struct bytes channel_id)
{
    if (strlen(msgid) <= MSGID_CHANNEL_BYTES) {
        return 0;
    }
    char expected[IRC_MSGID_SIZE];
    uint64_t sequence = strtoull(msgid + MSGID_CHANNEL_BYTES, NULL, 10);
    return strcmp(irc_msgid_format(channel_id, sequence, expected), msgid) == 0 ? sequence : 0;
}

bool irc_timestamp_parse(const char *param, int64_t *unix_ms)
{
    static const char prefix[] = "timestamp=";
    return strncmp(param, prefix, strlen(prefix)) == 0 &&
           timestamp_parse(param + strlen(prefix), unix_ms);
}
