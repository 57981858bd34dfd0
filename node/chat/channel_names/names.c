/* The rules that apply and the queries share, and the encoding of a change. */
#include "chat/channel_names/names.h"

#include "base/sha256.h"
#include "chat/command_fields.h"
#include "chat/record_codec.h"

#include <string.h>

struct name_digest name_digest_of(struct bytes name)
{
    uint8_t folded[COMMAND_NAME_BYTES_MAX] = {0};
    const size_t size = name.size < sizeof(folded) ? name.size : sizeof(folded);
    for (size_t i = 0; i < size; i++) {
        const uint8_t byte = ((const uint8_t *)name.data)[i];
        folded[i] = byte == ' ' ? '-' : byte >= 'A' && byte <= 'Z' ? byte | 0x20 : byte;
    }
    uint8_t hash[SHA256_DIGEST_LENGTH];
    struct name_digest digest;
    sha256((struct bytes){folded, size}, hash);
    memcpy(digest.bytes, hash, sizeof(digest.bytes));
    return digest;
}

uint64_t name_spelling_of(struct bytes name)
{
    uint8_t hash[SHA256_DIGEST_LENGTH];
    sha256(name, hash);
    return load_u64(hash);
}

bool name_approval_covers(const struct name_approval *approval,
                          const uint8_t bot[ACCOUNT_KEY_BYTES])
{
    for (size_t at = 0; at < approval->bots.size; at += ACCOUNT_KEY_BYTES) {
        if (memcmp((const uint8_t *)approval->bots.data + at, bot, ACCOUNT_KEY_BYTES) == 0) {
            return true;
        }
    }
    return approval->is_for_all != 0;
}

bool name_binding_is_released(const struct name_binding *binding, struct bytes digest,
                              const struct name_approval *approval)
{
    const bool is_renamed = approval->is_for_all != 0 && approval->index > binding->index &&
                            !bytes_equal(approval->digest, digest);
    return is_renamed || binding->is_released != 0;
}

static const struct record_field change_fields[] = {
    RECORD_BYTES(name_change, bot_id, ACCOUNT_ID_BYTES_MAX),
    RECORD_BYTES(name_change, name, COMMAND_ID_BYTES_MAX),
    RECORD_BYTES(name_change, channel_id, COMMAND_ID_BYTES_MAX),
    RECORD_NUMBER(name_change, is_admin),
    RECORD_NUMBER(name_change, is_not_public),
};

void name_change_encode(const struct name_change *change, struct buf *out)
{
    record_encode(change_fields, RECORD_COUNT(change_fields), change, out);
}

bool name_change_decode(struct bytes value, struct name_change *out)
{
    return record_decode(change_fields, RECORD_COUNT(change_fields), value, out) == 0 &&
           account_is_id(out->bot_id) &&
           command_is_required_text(out->name, COMMAND_ID_BYTES_MAX) &&
           command_is_text(out->channel_id, COMMAND_ID_BYTES_MAX);
}
