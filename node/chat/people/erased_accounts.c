/* Finds the erased accounts among all. */
#include "chat/people/erased_accounts.h"

#include "base/errors.h"
#include "chat/accounts/account_queries.h"
#include "chat/chat_internal.h"
#include "chat/end_users/end_user.h"
#include "chat/records/record_queries.h"

#include <stdlib.h>
#include <string.h>

#define PAGE_ACCOUNTS 256

struct reading {
    struct erased_accounts *erased;
    char after[ACCOUNT_ID_BYTES_MAX + 1];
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
    memcpy(reading->after, account.id.data, account.id.size);
    reading->after[account.id.size] = '\0';
    reading->seen++;
    if ((account.flags & ACCOUNT_IS_ERASED) != 0) {
        uint8_t subject[ACCOUNT_KEY_BYTES];
        account_subject_key(account.id, subject);
        buf_append(&reading->erased->keys, subject, sizeof(subject));
        reading->erased->mark += account.password_index; /* the entry that began its erasure */
    }
    return buf_failed(&reading->erased->keys) ? ERR_NOMEM : 0;
}

static int read_end_users(struct chat *chat, struct reading *reading)
{
    const struct record_key prefix = RECORD_PREFIX(erased_end_user_record);
    SCOPED(buf) value = {};
    int rc;
    for (struct record_key key = {0}; (rc = chat_next_record(chat, &prefix, &key, NULL)) == 0;) {
        const struct bytes id = {key.data + prefix.size, key.size - prefix.size};
        rc = chat_read_record(chat, RECORD_KEY(account_record, id), &value);
        if (rc == 0 && value.size > 0) {
            rc = take_account(reading, (struct bytes){0}, buf_bytes(&value));
        }
        if (rc != 0) {
            return rc;
        }
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

static int compare_keys(const void *a, const void *b)
{
    return memcmp(a, b, ACCOUNT_KEY_BYTES);
}

int erased_accounts_read(struct chat *chat, struct erased_accounts *out)
{
    *out = (struct erased_accounts){0};
    struct reading reading = {.erased = out};
    do {
        reading.seen = 0;
        int rc = chat_walk_team(chat, (struct bytes){0}, bytes_of_text(reading.after),
                                PAGE_ACCOUNTS, take_account, &reading);
        if (rc != 0) {
            return rc;
        }
    } while (reading.seen > 0);
    const int rc = read_end_users(chat, &reading);
    if (rc != 0) {
        return rc;
    }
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
