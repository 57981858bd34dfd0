/* The rules of end users, and their count in each private channel. */
#include "chat/end_users/apply_end_users.h"

#include "base/errors.h"
#include "chat/attention/apply_shared.h"
#include "chat/hooks/apply_periods.h"

static const struct bytes none = {0};

static struct record_key key_of_subject(struct bytes subject)
{
    uint8_t key[ACCOUNT_KEY_BYTES];
    account_subject_key(subject, key);
    return RECORD_KEY(end_user_subject_record, key);
}

bool records_is_end_user(struct record_access *records, struct bytes id)
{
    struct account account;
    return end_user_is_id(id) && records_get_account(records, id, &account) &&
           account_is_end_user(&account);
}

bool records_is_end_user_subject(struct record_access *records, struct bytes subject)
{
    return records_get(records, key_of_subject(subject)).size > 0;
}

void end_users_link(struct record_access *records, struct bytes user_id,
                    const struct end_user *end_user)
{
    RECORDS_PUT(records, end_user, end_user_record, user_id);
    records_put(records, key_of_subject(end_user->subject), user_id);
    records_restrict(records, end_user->subject);
}

/* The key of the subject's standing is a hash that could be guessed, so it goes too. A block of the
 * subject itself stays. */
void end_users_forget(struct record_access *records, struct bytes user_id)
{
    struct end_user end_user;
    records_put(records, RECORD_KEY(erased_end_user_record, user_id), bytes_of_text("1"));
    if (!RECORDS_FIND(records, &end_user, end_user_record, user_id)) {
        return;
    }
    records_put(records, RECORD_KEY(end_user_record, user_id), none);
    if (!bytes_equal(records_get(records, key_of_subject(end_user.subject)), user_id)) {
        return; /* a restore has given it to a later account */
    }
    records_put(records, key_of_subject(end_user.subject), none);
    if (records_get_standing(records, end_user.subject).is_disabled == 0) {
        records_put_standing(records, end_user.subject, NULL);
    }
}

/* ---- the command ---- */

static bool is_private_member(struct record_access *records, struct bytes subject)
{
    uint8_t key[ACCOUNT_KEY_BYTES];
    account_subject_key(subject, key);
    return records_next(records, RECORD_PREFIX(membership_record, key), &(struct record_key){0},
                        NULL);
}

/* Moves a new id into the block of the other end users. The first one keeps its random block.
 * Returns false if an ordinary account is in that. */
static bool place_in_block(struct record_access *records, char id[END_USER_ID_BYTES])
{
    const struct record_key end_users = RECORD_PREFIX(end_user_record);
    struct record_key key = {0};
    if (records_next(records, end_users, &key, NULL)) {
        memcpy(id, key.data + end_users.size, END_USER_BLOCK_BYTES);
        return true;
    }
    const struct bytes block = {id, END_USER_BLOCK_BYTES};
    struct account first;
    key = (struct record_key){0};
    return !records_next(records, RECORD_KEY(account_record, block), &key, NULL) ||
           (records_find_value(records, &account_record, &first, key) &&
            account_is_end_user(&first));
}

/* `memory` holds the account's id. */
static enum command_outcome create(struct record_access *records,
                                   const struct end_user_change *change, struct account *account,
                                   char memory[END_USER_ID_BYTES])
{
    const struct bytes id = {memcpy(memory, change->new_id.data, END_USER_ID_BYTES),
                             END_USER_ID_BYTES};
    if (records_get_account(records, change->subject, account) ||
        is_private_member(records, change->subject) || !place_in_block(records, memory) ||
        records_get_account(records, id, account)) {
        return COMMAND_USER_EXISTS;
    }
    if (change->operation == END_USER_ENROL &&
        records_get_standing(records, change->subject).is_disabled != 0) {
        return COMMAND_USER_DISABLED;
    }
    *account = (struct account){.id = id,
                                .name = change->name,
                                .password_index = records->index,
                                .flags = ACCOUNT_IS_GUEST | ACCOUNT_IS_END_USER};
    records_put_account(records, NULL, account);
    records_restrict(records, account->id);
    end_users_link(records, account->id, &(struct end_user){.subject = change->subject});
    if (!atomic_load(&records->chat->account_changes.has_accounts)) {
        records_put(records, RECORD_KEY(accounts_marker_record), bytes_of_text("1"));
    }
    return COMMAND_OK;
}

static enum command_outcome update(struct record_access *records,
                                   const struct end_user_change *change, struct account *account,
                                   struct buf *metadata)
{
    struct end_user end_user;
    RECORDS_GET(records, &end_user, end_user_record, account->id);
    if (!metadata_merge(end_user.metadata, change->metadata, metadata)) {
        return COMMAND_METADATA_TOO_LARGE;
    }
    records_fail(records, buf_failed(metadata) ? ERR_NOMEM : 0);
    if (!bytes_equal(end_user.metadata, buf_bytes(metadata))) {
        end_user = (struct end_user){change->subject, buf_bytes(metadata)};
        RECORDS_PUT(records, &end_user, end_user_record, account->id);
    }
    if (change->name.size > 0 && !bytes_equal(change->name, account->name)) {
        const struct account before = *account;
        account->name = change->name;
        records_put_account(records, &before, account);
    }
    return COMMAND_OK;
}

int apply_end_user(struct chat *chat, const struct command *command, struct command_result *out)
{
    struct end_user_change change;
    if (end_user_change_decode(command->value, &change) != 0) {
        out->outcome = COMMAND_REFUSED;
        return 0;
    }
    struct record_access records = {
        .chat = chat, .index = apply_index(chat), .now_ms = (uint64_t)command->timestamp_ms};
    struct account account;
    char new_id[END_USER_ID_BYTES];
    SCOPED(buf) metadata = {};
    const struct bytes id = records_get(&records, key_of_subject(change.subject));
    out->outcome = records_get_account(&records, id, &account)
                       ? COMMAND_OK
                       : create(&records, &change, &account, new_id);
    if (out->outcome == COMMAND_OK && change.operation == END_USER_SET) {
        out->outcome = update(&records, &change, &account, &metadata);
    }
    struct buf *result = &chat->applier.result;
    buf_reset(result);
    if (out->outcome == COMMAND_OK) {
        end_user_result_encode(&account, buf_bytes(&metadata), result);
    }
    records_fail(&records, buf_failed(result) ? ERR_NOMEM : 0);
    const int rc = records_finish(&records);
    if (rc == 0 && out->outcome == COMMAND_OK) {
        atomic_store(&chat->account_changes.has_accounts, true);
        out->items = buf_bytes(result);
    }
    return rc;
}

/* ---- channels ---- */

/* Nobody mentions a customer to answer them. */
static void notify_of_all(struct member_list *members, struct bytes id)
{
    const struct attended at = {
        .records = &members->records, .life = members->life, .stored_id = members->stored_id};
    const struct reader_key reader = reader_key_of(id);
    struct channel_settings settings = joins_get(&at, &reader, false);
    settings.notify = ATTENTION_ALL;
    joins_put(&at, &reader, settings);
}

void end_users_note_member(struct member_list *members, struct bytes id, bool is_added)
{
    struct record_access *records = &members->records;
    if (!records_is_end_user(records, id)) {
        return;
    }
    if (is_added && (members->conversation.flags & CONVERSATION_IS_DIRECT) == 0) {
        notify_of_all(members, id);
    }
    struct end_user_channel channel;
    RECORDS_GET(records, &channel, end_user_channel_record, members->life);
    if (channel.count == (is_added ? 0 : 1)) {
        records_end_period(records, members->life, members->stored_id);
    }
    channel.count = is_added ? channel.count + 1 : channel.count - (channel.count > 0);
    RECORDS_PUT(records, &channel, end_user_channel_record, members->life);
    members->conversation.flags |= CONVERSATION_HAS_END_USERS;
}
