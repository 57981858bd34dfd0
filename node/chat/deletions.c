/* What counts as a deletion. */
#include "chat/deletions.h"

#include "chat/apply_base.h"
#include "chat/assistants/assistant.h"
#include "chat/attention/preferences.h"
#include "chat/emoji/emoji.h"
#include "chat/groups/group.h"
#include "chat/holds/hold.h"
#include "chat/hooks/hook.h"
#include "chat/organization/organization.h"
#include "chat/records/record_type.h"
#include "chat/scheduled/scheduled.h"
#include "chat/streams/stream.h"
#include "chat/views/view.h"

/* The records that hold what people have written or uploaded. Others, such as indexes and tokens,
 * come and go although nobody deletes anything. */
static const struct record_type *const content_types[] = {
    &file_record,
    &assistant_thread_record,
    &preserved_stream_record,
    &file_chunk_record,
    &preserved_message_record,
    &scheduled_content_record,
    &stream_segment_record,
    &preference_record,
    &avatar_record,
    &logo_record,
    &emoji_image_record,
    &hook_record,
    &group_details_record,
    &home_record,
};

static bool is_content(struct bytes key)
{
    struct key_parts parts;
    for (size_t i = 0; i < RECORD_COUNT(content_types); i++) {
        if (record_key_parse(content_types[i], key, &parts)) {
            return true;
        }
    }
    return false;
}

static bool removes_content(const struct applier *applier, const struct command *command)
{
    if (command->kind == COMMAND_SEND_DUE) {
        return false; /* the scheduled content becomes a message */
    }
    LIST_FOR_EACH (link, &applier->changes) {
        const struct overlay_value *value = LIST_ENTRY(link, struct overlay_change, link)->value;
        if (value->is_deleted && is_content(value_key(value))) {
            return true;
        }
    }
    return false;
}

void deletions_note_command(struct chat *chat, const struct deletions_baseline *before,
                            const struct command *command, unsigned format)
{
    struct applier *applier = &chat->applier;
    bool has_deleted;
    if (before->command_format < COMMAND_EVIDENCE_FORMAT) {
        /* Earlier formats left no marks, so finalizing stands for all that they have deleted. The
         * first command of a new cluster has nothing before it. */
        has_deleted = format >= COMMAND_EVIDENCE_FORMAT && before->command_format != 0;
    } else {
        has_deleted = chat->overlay.removal_count != before->removal_count ||
                      applier->working.value_count < before->value_count ||
                      !list_is_empty(&applier->erased) || removes_content(applier, command);
    }
    if (has_deleted) {
        struct store_deletions *deletions = &applier->working.deletions;
        if (deletions->last_index == 0) {
            deletions->first_ms = (uint64_t)command->timestamp_ms;
        }
        deletions->last_index = apply_index(chat);
    }
}
