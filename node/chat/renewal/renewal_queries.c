/* Finds the token that a renewal has replaced. */
#include "chat/accounts/account_queries.h"
#include "chat/chat_internal.h"
#include "chat/renewal/renewal.h"

#include <string.h>

const uint8_t *renewal_find_previous(struct bytes list, const uint8_t id[ACCOUNT_KEY_BYTES])
{
    const struct account_owned *items = list.data;
    for (size_t i = 1; i < list.size / sizeof(*items); i++) {
        if (memcmp(items[i].id, id, ACCOUNT_KEY_BYTES) == 0) {
            return items[i - 1].id;
        }
    }
    return NULL;
}

bool chat_may_complete_renewal(struct chat *chat, struct bytes user_id,
                               const uint8_t id[ACCOUNT_KEY_BYTES], uint64_t until_ms)
{
    if (atomic_load(&chat->command_format) < COMMAND_RESTRICTIONS_FORMAT) {
        return false;
    }
    SCOPED(buf) list = {}, memory = {};
    struct account_token previous;
    struct account_token token;
    if (chat_list_tokens(chat, user_id, &list) != 0) {
        return false;
    }
    const uint8_t *previous_id = renewal_find_previous(buf_bytes(&list), id);
    return previous_id != NULL && chat_find_token(chat, previous_id, &memory, &previous) == 0 &&
           chat_find_token(chat, id, &memory, &token) == 0 &&
           previous.created_index == token.created_index && previous.expires_ms > until_ms;
}
