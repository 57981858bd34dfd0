/* Where a bot's token comes from, from command format 13 on. It is paused while its creator or its
 * sponsor is disabled, and ends when one of its ancestors is revoked. It records them all,
 * because one in between may expire. An invite has origins too, and ends in both cases. */
#ifndef RAFTOGRAM_CHAT_ACCOUNTS_ORIGINS_H
#define RAFTOGRAM_CHAT_ACCOUNTS_ORIGINS_H

#include "chat/accounts/account.h"

/* An origin is the subject key of a creator or a sponsor, or the id of an ancestor. That of a
 * login is its created_index, little-endian and padded with zeros. */
RECORD_TYPE(token_origin_record, struct bytes, const uint8_t origin[ACCOUNT_KEY_BYTES],
            const uint8_t token_id[ACCOUNT_KEY_BYTES]);

struct origin_keys {
    size_t count;
    struct record_key keys[2 + ACCOUNT_ANCESTORS_BYTES_MAX / ACCOUNT_KEY_BYTES];
};
/* Returns the token's entries in that index. */
struct origin_keys origin_keys_of(const struct account_token *token);

static inline bool origin_has_person(const struct account_token *token, struct bytes subject)
{
    return subject.size > 0 &&
           (bytes_equal(token->creator, subject) || bytes_equal(token->sponsor, subject));
}

struct chat;
/* Reads the store. Any thread. Errors: ERR_CORRUPT, ERR_IO, ERR_NOMEM. */
[[nodiscard]] int chat_find_token_pause(struct chat *chat, const struct account_token *token,
                                        bool *is_paused);

/* The value of a COMMAND_ADOPT_TOKEN. The token in the command's guard may become an ancestor. */
struct token_adoption {
    struct bytes actor;
    struct bytes user_id; /* the token's bot, creator or sponsor */
    struct bytes token_id;
};
#define TOKEN_ADOPTION_BYTES_MAX (2 * ACCOUNT_SUBJECT_BYTES_MAX + 64)
void token_adoption_encode(const struct token_adoption *adoption, struct buf *out);
/* Errors: ERR_CORRUPT. */
[[nodiscard]] int token_adoption_decode(struct bytes value, struct token_adoption *out);

#endif
