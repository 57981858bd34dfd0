/* The memberships of guests, with their index and their counts. */
#include "chat/guests/apply_guests.h"

#include "base/errors.h"
#include "chat/admin_events/apply_events.h"
#include "chat/channels/apply_owners.h"
#include "chat/end_users/apply_end_users.h"

static const struct bytes none = {0};

static uint64_t get_count(struct record_access *records, struct record_key key)
{
    const struct bytes value = records_get(records, key);
    return value.size == sizeof(uint64_t) ? load_u64(value.data) : 0;
}

/* Returns the new count. */
static uint64_t change_count(struct record_access *records, struct record_key key, bool is_added)
{
    uint64_t count = get_count(records, key);
    uint8_t value[sizeof(count)];
    count = is_added ? count + 1 : count - (count > 0);
    store_u64(value, count);
    records_put(records, key, (struct bytes){value, count > 0 ? sizeof(value) : 0});
    return count;
}

static bool is_member(struct record_access *records, uint64_t life, struct bytes user_id)
{
    uint8_t subject[ACCOUNT_KEY_BYTES];
    account_subject_key(user_id, subject);
    return records_get(records, RECORD_KEY(guest_member_record, life, subject)).size > 0;
}

/* Returns false if it was so already. */
static bool set_member(struct record_access *records, uint64_t life, struct bytes user_id,
                       bool is_added, struct conversation *conversation)
{
    uint8_t subject[ACCOUNT_KEY_BYTES];
    if (is_member(records, life, user_id) == is_added) {
        return false;
    }
    account_subject_key(user_id, subject);
    records_put(records, RECORD_KEY(guest_member_record, life, subject), is_added ? user_id : none);
    conversation->flags &= ~(uint64_t)CONVERSATION_HAS_GUESTS;
    if (change_count(records, RECORD_KEY(guest_member_count_record, life), is_added) > 0) {
        conversation->flags |= CONVERSATION_HAS_GUESTS;
    }
    return true;
}

/* Has every node load the guest's channels again. A loss also fails their commands in flight.
 * `channel_id` is empty for a loss. */
static void index_channel(struct record_access *records, uint64_t life, struct bytes user_id,
                          struct bytes channel_id)
{
    const bool is_added = channel_id.size > 0;
    uint8_t subject[ACCOUNT_KEY_BYTES];
    account_subject_key(user_id, subject);
    records_put(records, RECORD_KEY(guest_channel_record, subject, life), channel_id);
    (void)change_count(records, RECORD_KEY(guest_channel_count_record, subject), is_added);
    records->index = apply_index(records->chat);
    struct account_standing standing = records_get_standing(records, user_id);
    standing.restricted_index = is_added ? standing.restricted_index : records->index;
    records_put_standing(records, user_id, &standing);
}

/* Also stores the conversation. Returns false if it was so already. */
static bool change_channel(const struct attended *at, struct bytes user_id, bool is_added)
{
    struct conversation conversation = records_get_conversation(at->records, at->life);
    const uint64_t flags = conversation.flags;
    if (!set_member(at->records, at->life, user_id, is_added, &conversation)) {
        return false;
    }
    if (conversation.flags != flags) {
        joins_put_conversation(at, &conversation);
    }
    if (!conversation_is_marked(at->stored_id)) {
        index_channel(at->records, at->life, user_id, is_added ? at->stored_id : none);
    }
    return true;
}

/* ---- public channels ---- */

enum command_outcome guests_grant(const struct attended *at, struct bytes user_id)
{
    struct record_access *records = at->records;
    uint8_t subject[ACCOUNT_KEY_BYTES];
    if (records_is_end_user(records, user_id)) {
        return COMMAND_IS_END_USER;
    }
    if (is_member(records, at->life, user_id)) {
        return COMMAND_OK;
    }
    account_subject_key(user_id, subject);
    if (get_count(records, RECORD_KEY(guest_channel_count_record, subject)) >=
        ACCOUNT_GUEST_CHANNELS_MAX) {
        return COMMAND_TOO_MANY_GUEST_CHANNELS;
    }
    if (get_count(records, RECORD_KEY(guest_member_count_record, at->life)) >=
        GUESTS_OF_CHANNEL_MAX) {
        return COMMAND_TOO_MANY_MEMBERS;
    }
    (void)change_channel(at, user_id, true);
    return COMMAND_OK;
}

void guests_revoke(const struct attended *at, struct bytes user_id)
{
    if (attention_has_upkeep(at->records) && change_channel(at, user_id, false)) {
        attention_order_sweep(at->records, user_id);
        records_note_restriction(at->records);
    }
}

void guests_note_event(const struct attended *at, const struct command *command,
                       struct bytes user_id, bool is_added, uint64_t *count)
{
    if (command->event.size > 0 && is_member(at->records, at->life, user_id) != is_added) {
        events_note_membership(at->records, command, at->stored_id, user_id, count);
    }
}

/* ---- private channels ---- */

void guests_note_member(struct record_access *records, uint64_t life, struct bytes subject,
                        struct conversation *conversation)
{
    struct account account;
    if (attention_has_upkeep(records) && records_get_account(records, subject, &account) &&
        account_is_guest(&account)) {
        (void)set_member(records, life, subject, true, conversation);
    }
}

void guests_note_departure(struct record_access *records, uint64_t life, struct bytes subject,
                           struct conversation *conversation)
{
    if ((conversation->flags & CONVERSATION_HAS_GUESTS) != 0) {
        (void)set_member(records, life, subject, false, conversation);
    }
}

void guests_forget_channel(struct record_access *records, uint64_t life,
                           struct conversation *conversation)
{
    const struct record_key members = RECORD_PREFIX(guest_member_record, life);
    struct bytes user_id;
    if ((conversation->flags & CONVERSATION_HAS_GUESTS) == 0) {
        return;
    }
    for (struct record_key key = {0}; records_next(records, members, &key, &user_id);) {
        const uint8_t *subject = key.data + members.size;
        if (records_get(records, RECORD_KEY(guest_channel_record, subject, life)).size > 0) {
            index_channel(records, life, user_id, none);
        }
        records_put(records, key, none);
    }
    records_put(records, RECORD_KEY(guest_member_count_record, life), none);
    conversation->flags &= ~(uint64_t)CONVERSATION_HAS_GUESTS;
}

/* ---- accounts ---- */

/* Also finds a channel in the trash. It is not pinned, so `out` has only its life and id. */
static bool find_kept(struct record_access *records, struct bytes stored_id, struct attended *out)
{
    struct overlay_channel *channel = NULL;
    int rc = records->rc == 0 ? apply_find_kept_channel(records->chat, stored_id, &channel)
                              : records->rc;
    records_fail(records, rc == ERR_NOT_FOUND ? 0 : rc);
    if (rc == 0) {
        *out = (struct attended){records, NULL, apply_life_of(channel), stored_id, 0};
    }
    return rc == 0;
}

/* The marking ends with a step that finds nothing. */
static void mark_after(struct record_access *records, struct bytes user_id, struct record_key key)
{
    struct account account;
    uint8_t subject[ACCOUNT_KEY_BYTES];
    account_subject_key(user_id, subject);
    const bool is_guest =
        records_get_account(records, user_id, &account) && account_is_guest(&account);
    const struct record_key memberships = RECORD_PREFIX(membership_record, subject);
    size_t count = 0;
    for (; count < GUEST_MARKED_AT_ONCE && records_next(records, memberships, &key, NULL);
         count++) {
        const struct bytes id = {key.data + memberships.size, key.size - memberships.size};
        struct private_id memory;
        struct attended at;
        if (conversation_may_be_private(id) &&
            find_kept(records, conversation_mark_id(id, &memory), &at)) {
            (void)change_channel(&at, user_id, is_guest);
            owners_replace_guest(&at, user_id);
        }
    }
    const struct guest_marking marking = {record_key_bytes(&key)};
    RECORDS_PUT(records, count > 0 ? &marking : NULL, guest_marking_record, user_id);
}

void guests_mark_more(struct record_access *records, struct bytes user_id)
{
    struct guest_marking marking;
    struct record_key key = {0};
    if (RECORDS_FIND(records, &marking, guest_marking_record, user_id)) {
        records_fail(records, marking.after.size > 0 ? record_key_copy(marking.after, &key) : 0);
        mark_after(records, user_id, key);
    }
}

/* Frees what it has read after each account. */
int guests_mark_all(struct chat *chat)
{
    struct record_key key = {0};
    int rc = 0;
    for (bool is_found = true; is_found && rc == 0;) {
        struct record_access records = {.chat = chat};
        struct bytes value;
        struct account account;
        is_found = records_next(&records, RECORD_PREFIX(account_record), &key, &value);
        if (is_found && RECORD_DECODE(account_record, value, &account) == 0 &&
            account_is_guest(&account)) {
            const struct guest_marking marking = {0};
            RECORDS_PUT(&records, &marking, guest_marking_record, account.id);
        }
        rc = records_finish(&records);
    }
    return rc;
}

enum command_outcome guests_begin(struct record_access *records, struct bytes user_id,
                                  struct bytes channels)
{
    const struct reader_key reader = reader_key_of(user_id);
    enum command_outcome outcome = COMMAND_OK;
    struct join_migration migration;
    RECORDS_GET(records, &migration, join_migration_record);
    for (struct bytes id; outcome == COMMAND_OK && account_list_next(&channels, &id);) {
        struct attended at;
        if (!conversation_is_marked(id) && find_kept(records, id, &at) &&
            joins_get(&at, &reader, migration.is_done == 0).state == JOIN_CURRENT) {
            outcome = guests_grant(&at, user_id);
        }
    }
    attention_order_sweep(records, user_id);
    mark_after(records, user_id, (struct record_key){0});
    return outcome;
}

void guests_end(struct record_access *records, struct bytes user_id)
{
    uint8_t subject[ACCOUNT_KEY_BYTES];
    account_subject_key(user_id, subject);
    const struct record_key channels = RECORD_PREFIX(guest_channel_record, subject);
    struct bytes id;
    for (struct record_key key = {0}; records_next(records, channels, &key, &id);) {
        const struct attended at = {records, NULL, load_u64_be(key.data + channels.size), id, 0};
        (void)change_channel(&at, user_id, false);
    }
    mark_after(records, user_id, (struct record_key){0});
}
