/* Looks people up in a guest's channels. No step depends on whether an id has an account. */
#include "chat/guests/apply_contacts.h"

#include "base/errors.h"
#include "chat/channels/apply_access.h"
#include "chat/end_users/apply_end_users.h"
#include "chat/guests/guest.h"

struct search {
    struct record_access *records;
    bool skips_direct;
    size_t lookup_count;
    size_t count;
    struct bytes missing[MESSAGE_MENTIONS_MAX];
};

static bool is_guest(struct record_access *records, struct bytes id)
{
    struct account account;
    return account_is_id(id) && records_get_account(records, id, &account) &&
           account_is_guest(&account);
}

static bool has_restrictions(const struct record_access *records)
{
    return records->chat->applier.working.command_format >= COMMAND_RESTRICTIONS_FORMAT;
}

static bool is_direct(const struct attended *at)
{
    return conversation_is_marked(at->stored_id) &&
           (records_get_conversation(at->records, at->life).flags & CONVERSATION_IS_DIRECT) != 0;
}

static bool is_in(const struct attended *at, struct bytes id)
{
    if (conversation_is_marked(at->stored_id)) {
        return items_may_read(at, id);
    }
    const struct reader_key reader = reader_key_of(id);
    return joins_get(at, &reader, false).state == JOIN_CURRENT;
}

static void search_in(struct search *search, const struct attended *at)
{
    size_t count = 0;
    for (size_t i = 0; i < search->count; i++) {
        if (!is_in(at, search->missing[i])) {
            search->missing[count++] = search->missing[i];
        }
    }
    search->count = count;
}

static void search_channel(struct search *search, struct bytes stored_id)
{
    struct overlay_channel *channel = NULL;
    const int rc = apply_find_live_channel(search->records->chat, stored_id, &channel);
    search->lookup_count += 1 + search->count;
    if (rc != 0) {
        records_fail(search->records, rc == ERR_NOT_FOUND ? 0 : rc);
        return;
    }
    channel->pins++;
    const struct attended at = attended_of(search->records, channel);
    if (!search->skips_direct || !is_direct(&at)) {
        search_in(search, &at);
    }
    channel->pins--;
}

static bool is_over(const struct search *search)
{
    return search->count == 0 || search->lookup_count > ATTENTION_ITEMS_MAX;
}

static void search_channels_of(struct search *search, struct bytes guest_id)
{
    uint8_t subject[ACCOUNT_KEY_BYTES];
    account_subject_key(guest_id, subject);
    struct record_key prefix = RECORD_PREFIX(guest_channel_record, subject);
    struct record_key key = {0};
    struct bytes id;
    while (!is_over(search) && records_next(search->records, prefix, &key, &id)) {
        search_channel(search, id);
    }
    prefix = RECORD_PREFIX(membership_record, subject);
    key.size = 0;
    while (!is_over(search) && records_next(search->records, prefix, &key, NULL)) {
        struct private_id memory;
        id = (struct bytes){key.data + prefix.size, key.size - prefix.size};
        if (id.size != PRIVATE_ID_BYTES) {
            records_fail(search->records, ERR_CORRUPT);
            return;
        }
        search_channel(search, conversation_mark_id(id, &memory));
    }
}

struct bytes guests_limit_mentions(const struct attended *at, const struct command *message,
                                   struct bytes ids, struct buf *memory)
{
    struct record_access *records = at->records;
    if (!has_restrictions(records) || message->is_from_hook ||
        message_id_is_imported(message->client_message_id) ||
        !is_guest(records, message->author_id)) {
        return ids;
    }
    struct search search = {.records = records, .lookup_count = records->chat->applier.item_count};
    struct bytes id;
    for (struct bytes rest = ids;
         search.count < MESSAGE_MENTIONS_MAX && account_list_next(&rest, &id);) {
        search.missing[search.count++] = id;
    }
    search_in(&search, at);
    if (!records_is_end_user(records, message->author_id)) {
        search_channels_of(&search, message->author_id);
    }
    records->chat->applier.item_count = search.lookup_count;
    for (size_t next = 0; account_list_next(&ids, &id);) {
        if (next < search.count && bytes_equal(search.missing[next], id)) {
            next++;
        } else {
            account_list_add(memory, id);
        }
    }
    records_fail(records, buf_failed(memory) ? ERR_NOMEM : 0);
    return records->rc == 0 ? buf_bytes(memory) : (struct bytes){0};
}

bool guests_may_command(const struct attended *at, struct bytes user_id, struct bytes bot_id)
{
    if (!is_guest(at->records, user_id)) {
        return true;
    }
    if (!is_in(at, bot_id)) {
        return false;
    }
    return !has_restrictions(at->records) || !is_direct(at) ||
           guests_may_use_app(at->records, user_id, bot_id);
}

bool guests_may_use_app(struct record_access *records, struct bytes user_id, struct bytes bot_id)
{
    if (!is_guest(records, user_id)) {
        return true;
    }
    /* A direct channel proves nothing: the guest opens one by pressing any button of the bot. */
    struct search search = {
        .records = records, .skips_direct = true, .count = 1, .missing = {bot_id}};
    search_channels_of(&search, user_id);
    return search.count == 0;
}
