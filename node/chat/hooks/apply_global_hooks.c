/* Creates, adopts and removes global hooks, and keeps their positions. */
#include "chat/admin_events/admin_event.h"
#include "chat/channels/conversation.h"
#include "chat/hooks/apply_hooks.h"
#include "chat/hooks/global_hook.h"

static bool find_global(struct record_access *records, const uint8_t *id, struct hook *out)
{
    return RECORDS_FIND(records, out, hook_record, id) && hook_is_global(out);
}

/* Takes only what the creator chooses. */
static bool decode_hook(const struct command *command, const struct global_hook_change *change,
                        struct hook *out)
{
    if (RECORD_DECODE(hook_record, change->hook, out) != 0 || out->kind != HOOK_JSON ||
        out->creator.size == 0) {
        return false;
    }
    out->channel_id = (struct bytes){};
    out->life = GLOBAL_HOOKS_LIFE;
    out->created_ms = out->creator_since_ms =
        command->timestamp_ms > 0 ? (uint64_t)command->timestamp_ms : 1;
    return true;
}

static enum command_outcome create(struct record_access *records, const struct command *command,
                                   const struct global_hook_change *change, const uint8_t *id)
{
    struct hook hook;
    if (RECORDS_FIND(records, &hook, hook_record, id)) { /* a repetition */
        apply_withdraw_admin_event(records->chat, command);
        return COMMAND_OK;
    }
    return decode_hook(command, change, &hook)
               ? records_add_hook(records, id, &hook, 0, change->share)
               : COMMAND_REFUSED;
}

/* The leader has checked the caller against `former_creator`. */
static enum command_outcome change_hook(struct record_access *records,
                                        const struct command *command,
                                        const struct global_hook_change *change, const uint8_t *id)
{
    struct hook hook;
    struct hook adopted;
    if (!find_global(records, id, &hook)) {
        return COMMAND_HOOK_NOT_FOUND;
    }
    const bool has_same_creator = bytes_equal(hook.creator, change->former_creator);
    if (change->operation == GLOBAL_HOOK_DELETE) {
        records_remove_hook_of(records, id, change->former_creator);
        return has_same_creator ? COMMAND_OK : COMMAND_HOOK_NOT_FOUND;
    }
    if (!decode_hook(command, change, &adopted)) {
        return COMMAND_REFUSED;
    }
    if (!has_same_creator) {
        return COMMAND_HOOK_NOT_PAUSED;
    }
    if (bytes_equal(hook.creator, adopted.creator)) {
        adopted.creator_since_ms = hook.creator_since_ms;
    }
    return records_adopt_hook(records, id, &hook, adopted, change->share);
}

/* No position is written for a hook or a channel that is gone, since nothing would remove it. */
static void take_positions(struct record_access *records, struct bytes list)
{
    const struct bytes ids = records_get(records, RECORD_KEY(hook_list_record, GLOBAL_HOOKS_LIFE));
    for (struct global_report report; global_reports_next(&list, &report);) {
        struct global_position position;
        RECORDS_GET(records, &position, global_position_record, report.life, report.id);
        if (report.sequence > position.sequence && hook_list_has(ids, report.id) &&
            records_get(records, RECORD_KEY(conversation_record, report.life)).size > 0) {
            position.sequence = report.sequence;
            RECORDS_PUT(records, &position, global_position_record, report.life, report.id);
        }
    }
}

static void sweep(struct record_access *records)
{
    struct global_sweep progress;
    struct record_key key = {};
    if (!RECORDS_FIND(records, &progress, global_sweep_record) ||
        (progress.after.size > 0 && record_key_copy(progress.after, &key) != 0)) {
        return;
    }
    const struct bytes ids = records_get(records, RECORD_KEY(hook_list_record, GLOBAL_HOOKS_LIFE));
    for (size_t i = 0; i < GLOBAL_SWEEP_LOOKS_MAX; i++) {
        struct key_parts parts;
        if (!records_next(records, RECORD_PREFIX(global_position_record), &key, NULL)) {
            records_put(records, RECORD_KEY(global_sweep_record), (struct bytes){});
            return;
        }
        if (record_key_parse(&global_position_record, record_key_bytes(&key), &parts) &&
            !hook_list_has(ids, parts.id.data)) {
            records_put(records, key, (struct bytes){});
        }
    }
    progress.after = record_key_bytes(&key);
    RECORDS_PUT(records, &progress, global_sweep_record);
}

int apply_global_hook(struct chat *chat, const struct command *command, struct command_result *out)
{
    struct record_access records = {.chat = chat};
    struct global_hook_change change;
    uint8_t id[HOOK_ID_BYTES];
    if (global_hook_change_decode(command->value, &change, id) != 0) {
        out->outcome = COMMAND_REFUSED;
    } else if (change.operation == GLOBAL_HOOK_CREATE) {
        out->outcome = create(&records, command, &change, id);
    } else if (change.operation == GLOBAL_HOOK_PROGRESS) {
        out->outcome = records_take_hook_reports(&records, change.reports);
        take_positions(&records, change.positions);
    } else if (change.operation == GLOBAL_HOOK_SWEEP) {
        sweep(&records);
    } else {
        out->outcome = change_hook(&records, command, &change, id);
    }
    return records_finish(&records);
}
