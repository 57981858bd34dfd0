/* Keys of records. */
#include "chat/messages/records.h"

#include "base/check.h"
#include "store/client_id.h"

#include <string.h>

enum { LIFE_OFFSET = 2, TARGET_OFFSET = 10 };

/* Without the secret: replicas compare these keys, and converted stores may differ in theirs. */
static struct client_id_digest digest_of(struct bytes what, struct bytes who)
{
    struct client_id_digest digest;
    client_id_digest(&client_id_no_secret, what, who, &digest);
    return digest;
}

struct record_key record_of_reaction_share(uint64_t life, uint64_t target_sequence,
                                           struct bytes sender_id)
{
    const struct client_id_digest sender = digest_of(sender_id, (struct bytes){0});
    return RECORD_KEY(reaction_share_record, life, target_sequence, sender.bytes);
}

struct record_key record_of_redundant_reaction(uint64_t life, uint64_t target_sequence,
                                               struct bytes author_id, struct bytes client_id)
{
    const struct client_id_digest id = digest_of(client_id, author_id);
    return RECORD_KEY(redundant_reaction_record, life, target_sequence, id.bytes);
}

void record_skip_redundant_reactions(struct record_key *position)
{
    struct key_parts parts;
    if (record_key_parse(&redundant_reaction_record, record_key_bytes(position), &parts)) {
        memset(position->data + position->size - CLIENT_ID_DIGEST_BYTES, 0xff,
               CLIENT_ID_DIGEST_BYTES);
    }
}

struct record_key record_of_reader(uint64_t life, struct bytes reader_id)
{
    const struct client_id_digest reader = digest_of(reader_id, (struct bytes){0});
    return RECORD_KEY(read_mark_record, life, reader.bytes);
}

struct record_key records_of_messages(uint64_t life)
{
    return RECORD_PREFIX(edit_list_record, life);
}

uint64_t record_target(struct bytes key)
{
    CHECK(key.size >= TARGET_OFFSET + sizeof(uint64_t));
    return load_u64_be((const uint8_t *)key.data + TARGET_OFFSET);
}

uint64_t record_life(struct bytes key)
{
    CHECK(key.size >= TARGET_OFFSET);
    return load_u64_be((const uint8_t *)key.data + LIFE_OFFSET);
}
