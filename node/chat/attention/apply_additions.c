/* Keeps the lists of additions. */
#include "chat/attention/additions.h"
#include "chat/attention/apply_shared.h"

#include <string.h>

static bool is_unopened(struct record_access *records, const struct reader_key *reader,
                        struct bytes reader_id, const struct addition *addition)
{
    const struct attended at = {.records = records, .life = load_u64(addition->life)};
    uint8_t key[ACCOUNT_KEY_BYTES];
    struct channel_member member;
    account_subject_key(reader_id, key);
    const struct channel_settings settings = joins_get(&at, reader, false);
    /* Nobody can leave a direct channel, so hiding it counts as that. */
    return (settings.state == JOIN_CURRENT || records_get_member(records, at.life, key, &member)) &&
           settings.hidden_until == 0 && items_get_mark(&at, reader) <= load_u64(addition->mark);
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

static bool is_person(struct record_access *records, struct bytes id)
{
    struct account account;
    return records_get_account(records, id, &account) && (account.flags & ACCOUNT_IS_BOT) == 0;
}

bool additions_note_private(struct record_access *records, uint64_t life, struct bytes reader_id,
                            struct bytes adder_id, enum adder kind)
{
    uint8_t adder[ACCOUNT_KEY_BYTES];
    if (!attention_has_upkeep(records) || bytes_equal(reader_id, adder_id) ||
        (kind != ADDER_HAS_JWT && !is_person(records, adder_id))) {
        return true;
    }
    account_subject_key(adder_id, adder);
    return additions_note(&(struct attended){.records = records, .life = life}, reader_id, adder);
}

static bool is_bot(struct record_access *records, struct bytes id)
{
    struct account account;
    return records_get_account(records, id, &account) && (account.flags & ACCOUNT_IS_BOT) != 0;
}

bool additions_note_direct(struct record_access *records, uint64_t life, struct bytes people,
                           const uint8_t opener[ACCOUNT_KEY_BYTES])
{
    if (records->chat->applier.working.command_format < COMMAND_RESTRICTIONS_FORMAT ||
        account_list_count(people) <= 2) {
        return true;
    }
    struct bytes opener_id = {0};
    for (struct bytes list = people, id; account_list_next(&list, &id);) {
        uint8_t key[ACCOUNT_KEY_BYTES];
        account_subject_key(id, key);
        opener_id = memcmp(key, opener, sizeof(key)) == 0 ? id : opener_id;
    }
    if (opener_id.size == 0 || is_bot(records, opener_id)) {
        return true;
    }
    const struct attended at = {.records = records, .life = life};
    for (struct bytes id; account_list_next(&people, &id);) {
        if (!bytes_equal(id, opener_id) && !is_bot(records, id) &&
            !additions_note(&at, id, opener)) {
            return false;
        }
    }
    return true;
}
