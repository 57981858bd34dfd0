/* Finds the erased accounts among all. */
#include "chat/people/erased_accounts.h"

#include "base/errors.h"
#include "chat/accounts/account.h"
#include "chat/chat_internal.h"

#include <stdlib.h>
#include <string.h>

#define PAGE_ACCOUNTS 256

struct reading {
    struct erased_accounts *erased;
    struct record_key after;
    size_t seen; /* of one page */
};

uint64_t chat_erasure_index(const struct chat *chat)
{
    return atomic_load(&chat->erasure_index);
}

static int take_account(void *context, struct bytes key, struct bytes value)
{
    (void)key;
    struct reading *reading = context;
    struct account account;
    if (RECORD_DECODE(account_record, value, &account) != 0) {
        return ERR_CORRUPT;
    }
    reading->after = RECORD_KEY(account_record, account.id);
    reading->seen++;
    if ((account.flags & ACCOUNT_IS_ERASED) != 0) {
        uint8_t subject[ACCOUNT_KEY_BYTES];
        account_subject_key(account.id, subject);
        buf_append(&reading->erased->keys, subject, sizeof(subject));
        reading->erased->mark += account.password_index; /* the entry that began its erasure */
    }
    return buf_failed(&reading->erased->keys) ? ERR_NOMEM : 0;
}

static int compare_keys(const void *a, const void *b)
{
    return memcmp(a, b, ACCOUNT_KEY_BYTES);
}

int erased_accounts_read(struct chat *chat, struct erased_accounts *out)
{
    *out = (struct erased_accounts){0};
    const struct record_key prefix = RECORD_PREFIX(account_record);
    struct reading reading = {.erased = out};
    do {
        const struct record_key after = reading.after;
        reading.seen = 0;
        int rc = chat_walk_values(chat, record_key_bytes(&after), record_key_bytes(&prefix),
                                  PAGE_ACCOUNTS, take_account, &reading);
        if (rc != 0) {
            return rc;
        }
    } while (reading.seen > 0);
    if (out->keys.size > 0) {
        qsort(out->keys.data, out->keys.size / ACCOUNT_KEY_BYTES, ACCOUNT_KEY_BYTES, compare_keys);
    }
    return 0;
}

void erased_accounts_finish(struct erased_accounts *erased)
{
    buf_finish(&erased->keys);
}

bool erased_accounts_have(const struct erased_accounts *erased, struct bytes subject_key)
{
    return erased->keys.size > 0 && subject_key.size == ACCOUNT_KEY_BYTES &&
           bsearch(subject_key.data, erased->keys.data, erased->keys.size / ACCOUNT_KEY_BYTES,
                   ACCOUNT_KEY_BYTES, compare_keys) != NULL;
}
