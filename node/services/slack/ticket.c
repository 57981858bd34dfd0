/* The form of a ticket: its fields with their seal, then their HMAC, in base64url. */
#include "services/slack/ticket.h"

#include "auth/hmac.h"
#include "base/base64.h"
#include "base/errors.h"
#include "chat/record_codec.h"

#include <string.h>

#define TICKET_BYTES_MAX 896
#define SEAL_PURPOSE "ticket"
#define SUFFIX_BYTES (1 + KEYRING_SEAL_BYTES)

struct wire {
    struct bytes token_id;
    uint64_t purpose;
    uint64_t expires_ms;
    struct bytes first; /* a direct channel, or a file's id */
    uint64_t first_number;
    struct bytes second; /* a channel, or a file's name */
    uint64_t second_number;
    struct bytes about;
};

static const struct record_field fields[] = {
    RECORD_BYTES(wire, token_id, TICKET_TOKEN_ID_BYTES),
    RECORD_NUMBER(wire, purpose),
    RECORD_NUMBER(wire, expires_ms),
    RECORD_BYTES(wire, first, TICKET_CHANNEL_ID_BYTES_MAX),
    RECORD_NUMBER(wire, first_number),
    RECORD_BYTES(wire, second, TICKET_CHANNEL_ID_BYTES_MAX),
    RECORD_NUMBER(wire, second_number),
    RECORD_BYTES(wire, about, TICKET_CHANNEL_ID_BYTES_MAX),
};

static bool sign(const struct ticket_signer *signer, struct bytes content,
                 uint8_t out[HMAC_SHA256_BYTES])
{
    return hmac_sha256((struct bytes){signer->key, sizeof(signer->key)}, content, out) == 0;
}

/* The seal follows a 0 byte at the end of a field that has space for it. */
static struct bytes *carrier_of(struct wire *wire)
{
    return wire->purpose == TICKET_UPLOAD ? &wire->about : &wire->first;
}

/* `out` is empty. The seal covers the fields as they are without it. */
static void encode_sealed(const struct keyring_key *key, struct wire wire, struct buf *out)
{
    struct bytes *carrier = carrier_of(&wire);
    SCOPED(buf) field = {};
    uint8_t suffix[SUFFIX_BYTES] = {0};
    record_encode(fields, RECORD_COUNT(fields), &wire, out);
    const bool is_sealed =
        !buf_failed(out) && keyring_seal(key, SEAL_PURPOSE, buf_bytes(out), suffix + 1) == 0;
    buf_append(&field, carrier->data, carrier->size);
    buf_append(&field, suffix, sizeof(suffix));
    *carrier = buf_bytes(&field);
    buf_reset(out);
    record_encode(fields, RECORD_COUNT(fields), &wire, out);
    out->failed |= !is_sealed || buf_failed(&field);
}

void ticket_append(const struct ticket_signer *signer, const struct ticket *ticket, struct buf *out)
{
    struct wire wire = {.token_id = {signer->token_id, sizeof(signer->token_id)},
                        .purpose = ticket->purpose,
                        .expires_ms = ticket->expires_ms};
    if (ticket->purpose == TICKET_RESPONSE) {
        wire.first = bytes_of_text(ticket->response.direct_channel_id);
        wire.first_number = ticket->response.direct_sequence;
        wire.second = bytes_of_text(ticket->response.channel_id);
        wire.second_number = ticket->response.sequence;
        wire.about = bytes_of_text(ticket->response.about_channel_id);
    } else if (ticket->purpose == TICKET_UPLOAD) {
        wire.first = (struct bytes){ticket->upload.file_id, sizeof(ticket->upload.file_id)};
        wire.first_number = ticket->upload.size;
        wire.second = bytes_of_text(ticket->upload.name);
    }
    SCOPED(buf) data = {};
    uint8_t mac[HMAC_SHA256_BYTES] = {0};
    encode_sealed(&signer->sealer, wire, &data);
    out->failed |= !sign(signer, buf_bytes(&data), mac);
    buf_append(&data, mac, sizeof(mac));
    out->failed |= buf_failed(&data);
    base64_append(out, buf_bytes(&data), BASE64_URL);
}

/* Returns the fields, which the HMAC follows in `memory`. Empty: `text` is no ticket. */
static struct bytes decode(struct bytes text, uint8_t memory[TICKET_BYTES_MAX])
{
    const size_t size = base64_decoded_size(text);
    const bool is_valid = size > HMAC_SHA256_BYTES && size <= TICKET_BYTES_MAX &&
                          base64_decode(text, BASE64_URL, memory);
    return (struct bytes){memory, is_valid ? size - HMAC_SHA256_BYTES : 0};
}

static bool copy(void *out, size_t size_max, struct bytes field)
{
    if (field.size > 0 && field.size <= size_max) {
        memcpy(out, field.data, field.size);
    }
    return field.size <= size_max;
}

bool ticket_parse(struct bytes text, struct ticket *ticket, uint8_t token_id[TICKET_TOKEN_ID_BYTES])
{
    uint8_t memory[TICKET_BYTES_MAX];
    struct wire wire;
    if (record_decode(fields, RECORD_COUNT(fields), decode(text, memory), &wire) != 0 ||
        wire.token_id.size != TICKET_TOKEN_ID_BYTES || wire.purpose < TICKET_SOCKET ||
        wire.purpose > TICKET_RESPONSE) {
        return false;
    }
    memcpy(token_id, wire.token_id.data, TICKET_TOKEN_ID_BYTES);
    memset(ticket, 0, sizeof(*ticket));
    ticket->purpose = (enum ticket_purpose)wire.purpose;
    ticket->expires_ms = wire.expires_ms;
    if (ticket->purpose == TICKET_UPLOAD) {
        ticket->upload.size = wire.first_number;
        return copy(ticket->upload.file_id, sizeof(ticket->upload.file_id), wire.first) &&
               copy(ticket->upload.name, TICKET_FILE_NAME_BYTES_MAX, wire.second);
    }
    ticket->response.direct_sequence = wire.first_number;
    ticket->response.sequence = wire.second_number;
    return copy(ticket->response.direct_channel_id, TICKET_CHANNEL_ID_BYTES_MAX, wire.first) &&
           copy(ticket->response.channel_id, TICKET_CHANNEL_ID_BYTES_MAX, wire.second) &&
           copy(ticket->response.about_channel_id, TICKET_CHANNEL_ID_BYTES_MAX, wire.about);
}

bool ticket_is_signed(const struct ticket_signer *signer, struct bytes text)
{
    uint8_t memory[TICKET_BYTES_MAX];
    uint8_t mac[HMAC_SHA256_BYTES];
    const struct bytes content = decode(text, memory);
    return content.size > 0 && sign(signer, content, mac) &&
           hmac_is_equal(mac, memory + content.size, sizeof(mac));
}

int ticket_check_seal(const struct keyring *ring, struct bytes text)
{
    uint8_t memory[TICKET_BYTES_MAX];
    struct wire wire;
    if (record_decode(fields, RECORD_COUNT(fields), decode(text, memory), &wire) != 0 ||
        carrier_of(&wire)->size < SUFFIX_BYTES) {
        return ERR_NOT_FOUND;
    }
    struct bytes *carrier = carrier_of(&wire);
    carrier->size -= SUFFIX_BYTES;
    const uint8_t *suffix = (const uint8_t *)carrier->data + carrier->size;
    if (suffix[0] != 0) {
        return ERR_NOT_FOUND;
    }
    SCOPED(buf) content = {};
    record_encode(fields, RECORD_COUNT(fields), &wire, &content);
    return buf_failed(&content) ? ERR_NOMEM
                                : keyring_check(ring, SEAL_PURPOSE, buf_bytes(&content),
                                                (struct bytes){suffix + 1, KEYRING_SEAL_BYTES});
}
