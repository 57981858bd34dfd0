/* Ids and keys of private channels. */
#include "chat/channels/conversation.h"

#include "base/check.h"
#include "base/sha256.h"
#include "chat/metadata/metadata.h"
#include "store/store.h"

#include <string.h>

/* A direct channel has several `people`, but no posters. */
static_assert(CONVERSATION_TOPIC_BYTES_MAX + METADATA_BYTES_MAX +
                      CONVERSATION_LIST_BYTES(1 + CONVERSATION_POSTERS_MAX) + STORE_ID_BYTES_MAX +
                      128 <=
                  CONVERSATION_BYTES_MAX,
              "the largest record fits");

void conversation_hash_request(struct bytes subject, struct bytes request_id,
                               uint8_t out[PRIVATE_ID_RANDOM_BYTES])
{
    uint8_t parts[2][SHA256_DIGEST_LENGTH];
    uint8_t hash[SHA256_DIGEST_LENGTH];
    sha256(subject, parts[0]);
    sha256(request_id, parts[1]);
    sha256((struct bytes){parts, sizeof(parts)}, hash);
    memcpy(out, hash, PRIVATE_ID_RANDOM_BYTES);
}

bool conversation_may_be_private(struct bytes id)
{
    const char *text = id.data;
    if (id.size != PRIVATE_ID_BYTES ||
        memcmp(text, PRIVATE_ID_PREFIX, strlen(PRIVATE_ID_PREFIX)) != 0) {
        return false;
    }
    /* Without a branch for each digit, whose outcome no CPU could predict. */
    uint8_t is_hex = 1;
    for (size_t i = strlen(PRIVATE_ID_PREFIX); i < PRIVATE_ID_BYTES; i++) {
        is_hex &= ((uint8_t)(text[i] - '0') < 10) | ((uint8_t)(text[i] - 'a') < 6);
    }
    return is_hex;
}

struct bytes conversation_mark_id(struct bytes id, struct private_id *memory)
{
    CHECK(id.size == PRIVATE_ID_BYTES);
    memory->text[0] = PRIVATE_MARK[0];
    memcpy(memory->text + 1, id.data, id.size);
    return (struct bytes){memory->text, sizeof(memory->text)};
}

struct record_key conversation_key_of_membership(const uint8_t subject[ACCOUNT_KEY_BYTES],
                                                 struct bytes id)
{
    id.size = id.size <= PRIVATE_ID_BYTES ? id.size : PRIVATE_ID_BYTES + 1;
    return RECORD_KEY(membership_record, subject, id);
}
