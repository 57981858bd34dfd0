/* Keys of records. */
#include "chat/messages/records.h"

#include "base/check.h"
#include "store/client_id.h"

#include <assert.h>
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

struct record_key record_of_redundant_reactions(uint64_t life, uint64_t target_sequence,
                                                struct bytes author_id)
{
    const struct client_id_digest author = digest_of(author_id, (struct bytes){0});
    return RECORD_KEY(redundant_reactions_record, life, target_sequence, author.bytes);
}

struct redundant_reaction redundant_reaction_of(struct bytes client_id, uint64_t sequence)
{
    const struct client_id_digest id = digest_of(client_id, (struct bytes){0});
    struct redundant_reaction reaction;
    static_assert(sizeof(reaction.id_digest) == sizeof(id.bytes), "the whole digest");
    memcpy(reaction.id_digest, id.bytes, sizeof(id.bytes));
    store_u64(reaction.sequence, sequence);
    return reaction;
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
