/* Compares a new message's time with the beginnings of the global hooks. */
#include "chat/hooks/apply_backdated.h"

#include "chat/apply_record_access.h"
#include "chat/channels/conversation.h"
#include "chat/hooks/global_hook.h"

static void note_backdated(struct record_access *records, const struct overlay_channel *channel,
                           const uint8_t *id, const struct hook *hook)
{
    const uint64_t life = apply_life_of(channel);
    const uint64_t sequence = channel->state.last_sequence + 1;
    struct global_position position;
    RECORDS_GET(records, &position, global_position_record, life, id);
    /* A channel without a conversation record has neither an owner nor end users. */
    if (position.creator_since_ms == hook->creator_since_ms ||
        records_get(records, RECORD_KEY(conversation_record, life)).size == 0) {
        return;
    }
    if (position.backdated_sequence == 0) {
        position.backdated_sequence = sequence;
    }
    position.creator_backdated_sequence = sequence;
    position.creator_since_ms = hook->creator_since_ms;
    RECORDS_PUT(records, &position, global_position_record, life, id);
}

int hooks_note_message_time(struct chat *chat, const struct overlay_channel *channel,
                            int64_t time_ms)
{
    struct applier *applier = &chat->applier;
    const uint64_t hooks_index = atomic_load(&chat->hooks_index);
    const uint64_t now_ms = time_ms > 0 ? (uint64_t)time_ms : 0;
    if (!atomic_load(&chat->has_hooks) ||
        (applier->hooks_begin_index == hooks_index && now_ms >= applier->hooks_begin_ms)) {
        return 0;
    }
    struct record_access records = {.chat = chat};
    const struct bytes ids = records_get(&records, RECORD_KEY(hook_list_record, GLOBAL_HOOKS_LIFE));
    uint64_t latest_ms = 0;
    for (size_t at = 0; at + HOOK_ID_BYTES <= ids.size; at += HOOK_ID_BYTES) {
        const uint8_t *id = (const uint8_t *)ids.data + at;
        struct hook hook;
        if (!RECORDS_FIND(&records, &hook, hook_record, id)) {
            continue;
        }
        const uint64_t begin_ms =
            hook.created_ms > hook.creator_since_ms ? hook.created_ms : hook.creator_since_ms;
        latest_ms = begin_ms > latest_ms ? begin_ms : latest_ms;
        if (now_ms < begin_ms) {
            note_backdated(&records, channel, id, &hook);
        }
    }
    if (records.rc == 0) {
        applier->hooks_begin_index = hooks_index;
        applier->hooks_begin_ms = latest_ms;
    }
    return records_finish(&records);
}
