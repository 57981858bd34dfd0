/* Ids in base32 (RFC 4648, 6) without padding, and timestamps. */
#include "slack/ids.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>

#define SECOND_MAX UINT64_C(9999999999999) /* later ones read as this one */

static const char alphabet[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";

struct slack_id slack_id(char letter, const char *id)
{
    struct slack_id made = {{letter}};
    char *out = made.text + 1;
    const size_t size = strnlen(id, LOOKUP_ID_BYTES_MAX);
    uint32_t bits = 0;
    unsigned count = 0;
    for (size_t i = 0; i < size; i++) {
        bits = (bits & 0xff) << 8 | (uint8_t)id[i];
        for (count += 8; count >= 5; count -= 5) {
            *out++ = alphabet[bits >> (count - 5) & 31];
        }
    }
    if (count > 0) {
        *out = alphabet[bits << (5 - count) & 31];
    }
    return made;
}

struct slack_id slack_channel_id(const Raftogram__V1__Channel *channel)
{
    const bool is_pair = channel->is_direct && channel->n_member_ids <= 2;
    return slack_id((char)(is_pair ? 'D' : channel->is_private ? 'G' : 'C'), channel->channel_id);
}

static bool copy_id(struct bytes id, char out[LOOKUP_ID_BYTES_MAX + 1])
{
    if (id.size == 0 || id.size > LOOKUP_ID_BYTES_MAX || !bytes_is_utf8(id) ||
        memchr(id.data, '\0', id.size) != NULL) {
        return false;
    }
    memcpy(out, id.data, id.size);
    out[id.size] = '\0';
    return true;
}

bool slack_read_id(struct bytes text, const char *letters, char out[LOOKUP_ID_BYTES_MAX + 1])
{
    const char *data = text.data;
    if (text.size == 0 || text.size > SLACK_ID_BYTES_MAX || data[0] == '\0' ||
        strchr(letters, data[0]) == NULL) {
        return false;
    }
    uint8_t id[LOOKUP_ID_BYTES_MAX];
    size_t size = 0;
    uint32_t bits = 0;
    unsigned count = 0;
    for (size_t i = 1; i < text.size; i++) {
        const char *digit = memchr(alphabet, data[i], sizeof(alphabet) - 1);
        if (digit == NULL) {
            return false;
        }
        bits = (bits & 0xff) << 5 | (uint32_t)(digit - alphabet);
        count += 5;
        if (count >= 8) {
            count -= 8;
            id[size++] = (uint8_t)(bits >> count);
        }
    }
    /* Each id has one spelling. */
    return count < 5 && (bits & ((1u << count) - 1)) == 0 && copy_id((struct bytes){id, size}, out);
}

bool slack_read_user(struct bytes text, char out[LOOKUP_ID_BYTES_MAX + 1])
{
    if (bytes_has_prefix(text, bytes_of_text("@"))) {
        return copy_id((struct bytes){(const char *)text.data + 1, text.size - 1}, out);
    }
    return slack_read_id(text, "UB", out) || copy_id(text, out);
}

struct slack_ts slack_ts(int64_t unix_ms, uint64_t sequence)
{
    struct slack_ts ts;
    const int64_t second = unix_ms / 1000;
    (void)snprintf(ts.text, sizeof(ts.text), "%010" PRIu64 ".%06" PRIu64,
                   second >= SLACK_TS_MODULUS ? (uint64_t)second : sequence / SLACK_TS_MODULUS,
                   sequence % SLACK_TS_MODULUS);
    return ts;
}

struct slack_ts slack_ts_of(const Raftogram__V1__StoredMessage *message)
{
    return slack_ts(message->timestamp_unix_ms, message->sequence);
}

bool slack_read_ts(const char *text, struct slack_moment *out)
{
    struct slack_moment moment = {0};
    if (text == NULL || !isdigit((unsigned char)*text)) {
        return false;
    }
    for (; isdigit((unsigned char)*text); text++) {
        moment.second = moment.second * 10 + (uint64_t)(*text - '0');
        moment.second = moment.second < SECOND_MAX ? moment.second : SECOND_MAX;
    }
    text += *text == '.';
    for (uint32_t weight = SLACK_TS_MODULUS / 10; isdigit((unsigned char)*text); weight /= 10) {
        moment.digits += weight * (uint32_t)(*text++ - '0');
    }
    if (*text == '\0') {
        *out = moment;
    }
    return *text == '\0';
}

uint64_t slack_sequence_from(uint64_t first, uint32_t digits)
{
    return first + (digits + (SLACK_TS_MODULUS - first % SLACK_TS_MODULUS)) % SLACK_TS_MODULUS;
}
