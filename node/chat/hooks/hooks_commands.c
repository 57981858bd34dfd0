/* The commands of webhooks, whose operations are in hook.h and global_hook.h. */
#include "base/hex.h"
#include "chat/command_fields.h"
#include "chat/hooks/apply_hooks.h"
#include "chat/hooks/global_hook.h"
#include "chat/messages/apply_send.h"

static enum command_fault check(const struct command *command, uint32_t payload_bytes_max)
{
    return command_is_text(command->channel_id, COMMAND_ID_BYTES_MAX) ? COMMAND_FINE
                                                                      : COMMAND_FAULT_CHANNEL_ID;
}

static int apply(struct chat *chat, const struct command *command, struct command_result *out)
{
    struct hook_post post;
    int rc = apply_hook(chat, command, &post, &out->outcome);
    return rc == 0 && post.channel != NULL ? apply_send_to(chat, post.channel, &post.message, out)
                                           : rc;
}

/* A leaked secret cannot wait, and a position that is not written means repeats. */
static struct command_footprint footprint(const struct command *command)
{
    struct hook_change change;
    bool is_urgent = hook_change_decode(command->value, &change) == 0 &&
                     (change.operation == HOOK_DELETE || change.operation == HOOK_PROGRESS);
    return command_footprint_of(is_urgent ? FOOTPRINT_URGENT : FOOTPRINT_GROWS,
                                4 + command->mentions.size);
}

/* Leaves out the secret and the URL. */
static void describe(const struct command *command, struct buf *out)
{
    static const char *const names[] = {[HOOK_CREATE] = "create",
                                        [HOOK_DELETE] = "delete",
                                        [HOOK_POST] = "post",
                                        [HOOK_PROGRESS] = "progress",
                                        [HOOK_ADOPT] = "adopt"};
    struct hook_change change;
    if (hook_change_decode(command->value, &change) == 0) {
        char id[2 * HOOK_ID_BYTES + 1];
        hex_write(change.id.data, change.id.size, id);
        buf_printf(out, " operation=%s hook_id=%s payload_bytes=%zu", names[change.operation], id,
                   command->payload.size);
    }
}

static struct command_footprint global_footprint(const struct command *command)
{
    struct global_hook_change change;
    uint8_t id[HOOK_ID_BYTES];
    if (global_hook_change_decode(command->value, &change, id) != 0 ||
        change.operation == GLOBAL_HOOK_CREATE || change.operation == GLOBAL_HOOK_ADOPT) {
        return command_footprint_of(FOOTPRINT_GROWS, 4);
    }
    size_t rows = 4;
    for (struct global_report report; global_reports_next(&change.positions, &report);) {
        rows++;
    }
    return command_footprint_of(FOOTPRINT_URGENT, rows);
}

static void describe_global(const struct command *command, struct buf *out)
{
    static const char *const names[] = {[GLOBAL_HOOK_CREATE] = "create",
                                        [GLOBAL_HOOK_DELETE] = "delete",
                                        [GLOBAL_HOOK_ADOPT] = "adopt",
                                        [GLOBAL_HOOK_PROGRESS] = "progress",
                                        [GLOBAL_HOOK_SWEEP] = "sweep"};
    struct global_hook_change change;
    uint8_t id[HOOK_ID_BYTES];
    if (global_hook_change_decode(command->value, &change, id) == 0) {
        buf_printf(out, " operation=%s hook_id=", names[change.operation]);
        command_describe_text(change.hook_id, out);
        buf_printf(out, " positions_bytes=%zu", change.positions.size);
    }
}

const struct command_type hooks_commands[] = {
    {
        .number = COMMAND_HOOK,
        .name = "hook",
        .format = 8,
        .fields = {COMMAND_FIELD(value, HOOK_CHANGE_BYTES_MAX),
                   COMMAND_FIELD(channel_id, COMMAND_ID_BYTES_MAX),
                   COMMAND_FIELD(payload, COMMAND_PAYLOAD_BYTES_MAX)},
        .head = COMMAND_HEAD_MENTIONS,
        .check = check,
        .apply = apply,
        .footprint = footprint,
        .describe = describe,
        .may_post = true,
    },
    {
        .number = COMMAND_GLOBAL_HOOK,
        .name = "global_hook",
        .format = COMMAND_END_USERS_FORMAT,
        .fields = {COMMAND_FIELD(value, COMMAND_PAYLOAD_BYTES_MAX)},
        .check = command_check_in_apply,
        .apply = apply_global_hook,
        .footprint = global_footprint,
        .describe = describe_global,
    },
    {0},
};
