/* Keeps the lists of additions. */
#include "chat/attention/additions.h"
#include "chat/attention/apply_shared.h"

static bool is_unopened(struct record_access *records, const struct reader_key *reader,
                        struct bytes reader_id, const struct addition *addition)
{
    const struct attended at = {.records = records, .life = load_u64(addition->life)};
    uint8_t key[ACCOUNT_KEY_BYTES];
    struct channel_member member;
    account_subject_key(reader_id, key);
    return (joins_get(&at, reader, false).state == JOIN_CURRENT ||
            records_get_member(records, at.life, key, &member)) &&
           items_get_mark(&at, reader) <= load_u64(addition->mark);
}

bool additions_note(const struct attended *at, struct bytes reader_id,
                    const uint8_t adder[ACCOUNT_KEY_BYTES])
{
    const struct reader_key reader_key = reader_key_of(reader_id);
    const struct reader_key *reader = &reader_key;
    const struct record_key key = RECORD_KEY(addition_list_record, reader, adder);
    const struct bytes stored = records_get(at->records, key);
    const struct addition *before = stored.data;
    const size_t count = stored.size / sizeof(*before);
    size_t replaced = 0;
    while (replaced < count && load_u64(before[replaced].life) != at->life) {
        replaced++;
    }
    if (replaced == count && count >= ADDITIONS_UNOPENED_MAX) {
        for (replaced = 0;
             replaced < count && is_unopened(at->records, reader, reader_id, &before[replaced]);) {
            replaced++;
        }
        if (replaced == count) {
            return false;
        }
    }
    struct buf list = {0};
    for (size_t i = 0; i < count; i++) {
        if (i != replaced) {
            buf_append(&list, &before[i], sizeof(before[i]));
        }
    }
    struct addition added;
    store_u64(added.life, at->life);
    store_u64(added.mark, items_get_mark(at, reader));
    buf_append(&list, &added, sizeof(added));
    records_put_buf(at->records, key, &list);
    return true;
}

bool additions_note_private(struct record_access *records, uint64_t life, struct bytes reader_id,
                            struct bytes adder_id)
{
    struct account account;
    uint8_t adder[ACCOUNT_KEY_BYTES];
    if (!attention_has_upkeep(records) || bytes_equal(reader_id, adder_id) ||
        !records_get_account(records, adder_id, &account) ||
        (account.flags & ACCOUNT_IS_BOT) != 0) {
        return true;
    }
    account_subject_key(adder_id, adder);
    return additions_note(&(struct attended){.records = records, .life = life}, reader_id, adder);
}
