/* Approves the names of channels. */
#include "chat/channel_names/apply_names.h"

#include "chat/channel_names/names.h"
#include "chat/channels/apply_access.h"

#include <string.h>

static bool has_names(const struct chat *chat)
{
    return chat->applier.working.command_format >= NAMES_FORMAT;
}

/* After a salvage that has lost the format, the record may be there already. */
int names_begin_offsets(struct chat *chat)
{
    struct record_access records = {.chat = chat};
    struct ts_offsets offsets = {apply_index(chat)};
    (void)RECORDS_FIND(&records, &offsets, ts_offsets_record);
    RECORDS_PUT(&records, &offsets, ts_offsets_record);
    RECORDS_PUT(&records, &offsets, ts_offsets_copy_record);
    return records_finish(&records);
}

/* Returns the channel's approval of this name, for the caller to store. That of another one ends.
 */
static struct name_approval open_approval(struct record_access *records, uint64_t life,
                                          struct bytes stored_id, struct bytes digest)
{
    struct name_approval approval;
    if (RECORDS_FIND(records, &approval, name_approval_record, life)) {
        if (bytes_equal(approval.digest, digest)) {
            return approval;
        }
        records_put(records, RECORD_KEY(approved_name_record, approval.digest, life),
                    (struct bytes){0});
    }
    records_put(records, RECORD_KEY(approved_name_record, digest, life), bytes_of_text("1"));
    return (struct name_approval){
        .digest = digest, .stored_id = stored_id, .index = apply_index(records->chat)};
}

int names_approve(struct chat *chat, uint64_t life, struct bytes stored_id, struct bytes name)
{
    if (!has_names(chat)) {
        return 0;
    }
    struct record_access records = {.chat = chat};
    const struct name_digest digest = name_digest_of(name);
    if ((records_get_conversation(&records, life).flags & CONVERSATION_IS_DIRECT) == 0) {
        struct name_approval approval =
            open_approval(&records, life, stored_id, name_digest_bytes(&digest));
        approval.is_for_all = 1;
        RECORDS_PUT(&records, &approval, name_approval_record, life);
    }
    return records_finish(&records);
}

static void put_bot(struct record_access *records, uint64_t life, struct name_approval approval,
                    const uint8_t bot[ACCOUNT_KEY_BYTES], bool is_added)
{
    uint8_t bots[NAME_BOTS_MAX][ACCOUNT_KEY_BYTES];
    size_t count = 0;
    if (is_added) {
        memcpy(bots[count++], bot, ACCOUNT_KEY_BYTES);
    }
    for (size_t at = 0; at < approval.bots.size && count < NAME_BOTS_MAX; at += ACCOUNT_KEY_BYTES) {
        const uint8_t *other = (const uint8_t *)approval.bots.data + at;
        if (memcmp(other, bot, ACCOUNT_KEY_BYTES) != 0) {
            memcpy(bots[count++], other, ACCOUNT_KEY_BYTES);
        }
    }
    approval.bots = (struct bytes){bots, count * ACCOUNT_KEY_BYTES};
    RECORDS_PUT(records, &approval, name_approval_record, life);
}

void names_put_binding(struct record_access *records, const struct name_binding *binding,
                       const uint8_t bot[ACCOUNT_KEY_BYTES], struct bytes digest)
{
    RECORDS_PUT(records, binding, name_binding_record, bot, digest);
    RECORDS_PUT(records, binding, name_binding_copy_record, bot, digest);
}

void names_note_member(struct record_access *records, const struct overlay_channel *channel,
                       struct bytes user_id, bool is_added)
{
    struct account account;
    if (!records_get_account(records, user_id, &account) ||
        (account.flags & (ACCOUNT_IS_BOT | ACCOUNT_IS_ERASED)) != ACCOUNT_IS_BOT) {
        return;
    }
    const uint64_t life = apply_life_of(channel);
    const struct name_digest digest = name_digest_of(name_bytes(channel->name));
    struct name_approval approval;
    if (is_added) {
        approval = open_approval(records, life, channel_id(channel), name_digest_bytes(&digest));
    } else if (!RECORDS_FIND(records, &approval, name_approval_record, life)) {
        return;
    }
    uint8_t bot[ACCOUNT_KEY_BYTES];
    struct name_binding binding;
    account_subject_key(user_id, bot);
    put_bot(records, life, approval, bot, is_added);
    if (RECORDS_FIND(records, &binding, name_binding_record, bot, approval.digest) &&
        binding.life == life) {
        binding.is_released = !is_added;
        names_put_binding(records, &binding, bot, approval.digest);
    }
}

int names_forget_channel(struct chat *chat, struct overlay_channel *channel)
{
    struct record_access records = {.chat = chat};
    const uint64_t life = apply_life_of(channel);
    struct name_approval approval;
    channel->pins++;
    if (has_names(chat) && RECORDS_FIND(&records, &approval, name_approval_record, life)) {
        records_put(&records, RECORD_KEY(approved_name_record, approval.digest, life),
                    (struct bytes){0});
        records_put(&records, RECORD_KEY(name_approval_record, life), (struct bytes){0});
    }
    channel->pins--;
    return records_finish(&records);
}
