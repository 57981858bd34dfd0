/* The records of the trash. */
#include "chat/attention/reader_records.h"
#include "chat/channels/conversation.h"
#include "chat/trash/trash.h"

static const struct record_field trashed_fields[] = {
    RECORD_FIELD(trashed, stored_id, STORE_ID_BYTES_MAX, MEANS_CHANNEL_ID),
    RECORD_FIELD(trashed, trashed_by, ACCOUNT_SUBJECT_BYTES_MAX, MEANS_USER_ID),
    RECORD_NUMBER(trashed, trashed_ms),
    RECORD_INTERNAL(trashed, keeper, ACCOUNT_KEY_BYTES),
};

static bool is_trashed(const void *value)
{
    const struct trashed *trashed = value;
    return trashed->stored_id.size > 0 && conversation_is_key_or_none(trashed->keeper);
}

/* Every channel in the trash has a record, and a private one's keeper is its owner or nobody. */
static void reconcile_trashed(struct checker *checker)
{
    const struct checked_channel *channel;
    for (size_t i = 0; (channel = checker_channel_at(checker, i)) != NULL; i++) {
        if (!channel->is_trashed) {
            continue;
        }
        const size_t mark = checker_mark(checker);
        struct trashed trashed;
        struct conversation conversation;
        const bool exists = CHECKER_FIND(checker, &trashed, trashed_record, channel->life);
        (void)CHECKER_FIND(checker, &conversation, conversation_record, channel->life);
        trashed.stored_id = channel->id;
        if (conversation_is_marked(channel->id) && (!exists || trashed.keeper.size > 0)) {
            trashed.keeper = conversation.owner;
        }
        CHECKER_REQUIRE(checker, &trashed, trashed_record, channel->life);
        checker_release(checker, mark);
    }
}

static bool is_outside(struct checker *checker, const struct record *record)
{
    const struct checked_channel *channel = checker_channel(checker, record->parts.life);
    return channel == NULL || !channel->is_trashed;
}

const struct record_type trashed_record = {
    .name = "trashed channel",
    .format = COMMAND_TEAM_FORMAT,
    .key = {KEY_TAG("tc"), KEY_LIFE},
    .value = {VALUE_STRUCT(trashed, trashed_fields), .is_valid = is_trashed},
    .on_export = EXPORTED,
    .if_lost = "the channel stays in the trash until somebody restores or deletes it",
    .reconcile = reconcile_trashed,
    .has_spare = true,
    .on_erasure = POLICY_KEPT("it names who has trashed the channel, until that leaves the trash"),
    .on_channel_deletion = POLICY_REMOVED,
    .on_restore = RESTORE_KEEPS,
    .is_orphan = is_outside,
};

static void derive_index(struct checker *checker)
{
    CHECKER_EACH (checker, record, trashed_record) {
        const uint64_t life = record->parts.life;
        struct trashed trashed;
        CHECKER_DECODE(trashed_record, record, &trashed);
        const struct bytes id = trashed.stored_id;
        checker_expect(checker, RECORD_KEY(trash_index_record, TRASH_ALL, id, life), id);
        if (trashed.keeper.size > 0) {
            checker_expect(checker, RECORD_KEY(trash_index_record, trashed.keeper.data, id, life),
                           id);
        }
    }
}

const struct record_type trash_index_record = {
    .name = "trash index",
    .format = COMMAND_TEAM_FORMAT,
    .key = {KEY_TAG("ti"), KEY_SUBJECT,
            KEY_TEXT(KEY_IS_TERMINATED, "id_start", TRASH_INDEXED_ID_BYTES), KEY_LIFE},
    .value = {VALUE_CHANNEL},
    .on_export = NOT_EXPORTED,
    .derive = derive_index,
    .on_erasure = POLICY_KEPT("it names a public channel's creator, until that leaves the trash"),
    .on_channel_deletion = POLICY_REMOVED,
    .on_restore = RESTORE_KEEPS,
};

const struct record_type *const trash_records[] = {&trashed_record, &trash_index_record, NULL};
