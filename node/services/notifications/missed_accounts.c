/* A sorted array. It is read anew when it lacks a reader and accounts have been created. */
#include "services/notifications/missed_accounts.h"

#include "base/array.h"
#include "chat/accounts/account_queries.h"

static int compare(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct reader_key));
}

static int add_account(void *context, struct bytes key, struct bytes value)
{
    struct missed_accounts *accounts = context;
    struct account account;
    int rc = RECORD_DECODE(account_record, value, &account);
    rc = rc == 0 ? ARRAY_RESERVE(&accounts->entries, accounts->count, &accounts->capacity) : rc;
    if (rc == 0) {
        struct missed_account *entry = &accounts->entries[accounts->count++];
        *entry = (struct missed_account){.reader = reader_key_of(account.id)};
        memcpy(entry->user_id, account.id.data, account.id.size);
    }
    return rc;
}

/* In pages, so that no read of the store lasts long. */
static int load(struct missed_accounts *accounts, struct chat *chat)
{
    enum { PAGE = 256 };
    int rc = 0;
    accounts->count = 0;
    for (size_t end = 0; rc == 0 && accounts->count == end; end += PAGE) {
        const struct bytes after = bytes_of_text(end > 0 ? accounts->entries[end - 1].user_id : "");
        rc = chat_walk_team(chat, (struct bytes){0}, after, PAGE, add_account, accounts);
    }
    if (accounts->count > 0) {
        qsort(accounts->entries, accounts->count, sizeof(*accounts->entries), compare);
    }
    return rc;
}

static int refresh(struct missed_accounts *accounts, struct chat *chat)
{
    const uint64_t index = chat_applied(chat);
    SCOPED(buf) ids = {};
    const bool is_same = accounts->index != 0 &&
                         chat_list_renamed(chat, accounts->index, &ids) == 0 && ids.size == 0;
    const int rc = is_same ? 0 : load(accounts, chat);
    accounts->index = rc == 0 ? index : 0;
    accounts->is_current = rc == 0;
    return rc;
}

static const struct missed_account *search(const struct missed_accounts *accounts,
                                           const struct reader_key *reader)
{
    return accounts->count == 0 ? NULL
                                : bsearch(reader, accounts->entries, accounts->count,
                                          sizeof(*accounts->entries), compare);
}

int missed_accounts_find(struct missed_accounts *accounts, struct chat *chat,
                         const struct reader_key *reader, const char **out)
{
    const int rc =
        accounts->is_current || search(accounts, reader) != NULL ? 0 : refresh(accounts, chat);
    const struct missed_account *entry = rc == 0 ? search(accounts, reader) : NULL;
    if (entry == NULL) {
        return rc != 0 ? rc : ERR_NOT_FOUND;
    }
    *out = entry->user_id;
    return 0;
}

void missed_accounts_finish(struct missed_accounts *accounts)
{
    free(accounts->entries);
}
