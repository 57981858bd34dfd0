/* The record of a cleanup, and what a lost tombstone means for other records. */
#include "chat/files/file.h"
#include "chat/make_private/move.h"
#include "chat/records/checking.h"

/* Returns the private channel of this life if the id does not lead there. */
static const struct checked_channel *find_lost(struct checker *checker, uint64_t life,
                                               struct bytes stored_id)
{
    const struct checked_channel *channel = checker_channel(checker, life);
    return channel != NULL && conversation_is_marked(channel->id) && stored_id.size > 0 &&
                   !conversation_is_marked(stored_id) &&
                   checker_channel_by_id(checker, stored_id) != channel
               ? channel
               : NULL;
}

/* Without its tombstone, the files with a former id would be swept as those of a deleted channel,
 * and its items would leave the inboxes. */
static void reconcile_former_ids(struct checker *checker)
{
    CHECKER_EACH (checker, record, file_record) {
        struct file file;
        CHECKER_DECODE(file_record, record, &file);
        const struct checked_channel *channel = find_lost(checker, file.life, file.channel_id);
        if (channel != NULL) {
            file.channel_id = channel->id;
            CHECKER_REQUIRE(checker, &file, file_record, record->parts.id.data);
        }
    }
    CHECKER_EACH (checker, record, recipients_record) {
        const struct key_parts *at = &record->parts;
        struct recipients recipients;
        CHECKER_DECODE(recipients_record, record, &recipients);
        const struct checked_channel *channel = find_lost(checker, at->life, recipients.stored_id);
        if (channel != NULL) {
            recipients.stored_id = channel->id;
            CHECKER_REQUIRE(checker, &recipients, recipients_record, at->life, at->sequence);
        }
    }
}

static const struct record_field cleanup_fields[] = {
    RECORD_FIELD(move_cleanup, stored_id, STORE_ID_BYTES_MAX, MEANS_CHANNEL_ID),
    RECORD_NUMBER(move_cleanup, last_sequence),
    RECORD_BYTES(move_cleanup, members, (MOVE_MEMBERS_MAX + 1) * sizeof(struct reader_key)),
    RECORD_NUMBER(move_cleanup, followed_sequence),
    RECORD_NUMBER(move_cleanup, stage),
    RECORD_BYTES(move_cleanup, after, RECORD_KEY_BYTES_MAX),
};

static bool is_cleanup(const void *value)
{
    const struct move_cleanup *cleanup = value;
    return cleanup->members.size > 0 && cleanup->members.size % sizeof(struct reader_key) == 0;
}

const struct record_type move_cleanup_record = {
    .name = "cleanup after making private",
    .format = COMMAND_TEAM_FORMAT,
    .key = {KEY_TAG("Gp"), KEY_LIFE},
    .value = {VALUE_STRUCT(move_cleanup, cleanup_fields), .is_valid = is_cleanup},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out; what non-members had in the channel stays stored, but hidden",
    .reconcile = reconcile_former_ids,
    .on_erasure = POLICY_KEPT("it has hashes of the members' ids until the cleanup ends"),
    .on_channel_deletion = POLICY_REMOVED,
    .on_restore = RESTORE_KEEPS,
};

const struct record_type *const move_records[] = {&move_cleanup_record, NULL};
