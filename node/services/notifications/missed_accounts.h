/* Finds the account of a reader's key, which is a hash. Zeroed memory is valid. */
#ifndef RAFTOGRAM_SERVICES_NOTIFICATIONS_MISSED_ACCOUNTS_H
#define RAFTOGRAM_SERVICES_NOTIFICATIONS_MISSED_ACCOUNTS_H

#include "chat/attention/attention.h"
#include "chat/chat.h"

struct missed_accounts {
    struct missed_account {
        struct reader_key reader; /* first */
        char user_id[ACCOUNT_ID_BYTES_MAX + 1];
    } *entries; /* sorted */
    size_t count;
    size_t capacity;
    uint64_t index;  /* of the log: it has every account that was created up to there */
    bool is_current; /* the owner clears it when later accounts may be asked for */
};

/* `*out` is valid until the next call. Errors: ERR_NOT_FOUND, ERR_NOMEM, those of the store. */
[[nodiscard]] int missed_accounts_find(struct missed_accounts *accounts, struct chat *chat,
                                       const struct reader_key *reader, const char **out);
void missed_accounts_finish(struct missed_accounts *accounts);

#endif
