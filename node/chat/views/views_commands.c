/* The command that changes or uses a view. */
#include "chat/command_type.h"
#include "chat/views/apply_views.h"

#include <string.h>

static bool is_by_owner(const struct command *command, const struct view_change *change)
{
    const struct view_pair pair = view_pair_of(change->view.bot_id, change->view.user_id);
    return memcmp(command->guard.subject, change->operation <= VIEW_REJECT ? pair.bot : pair.person,
                  ACCOUNT_KEY_BYTES) == 0;
}

static int apply(struct chat *chat, const struct command *command, struct command_result *out)
{
    struct record_access records = {
        .chat = chat, .index = apply_index(chat), .now_ms = (uint64_t)command->timestamp_ms};
    struct view_change change;
    if (view_change_decode(command->value, &change) != 0 ||
        (change.operation != VIEW_SWEEP && !is_by_owner(command, &change))) {
        out->outcome = COMMAND_REFUSED;
    } else if (change.operation == VIEW_SWEEP) {
        views_sweep(&records, change.pairs);
    } else if (change.operation <= VIEW_REJECT) {
        out->outcome = views_set(&records, &change);
    } else {
        views_use(&records, command, &change, out);
    }
    return records_finish(&records);
}

static struct command_footprint footprint(const struct command *command)
{
    enum { ROWS = 6 }; /* an interaction, the view and the ledger */
    struct view_change change;
    const bool is_sweep =
        view_change_decode(command->value, &change) == 0 && change.operation == VIEW_SWEEP;
    return command_footprint_of(is_sweep ? FOOTPRINT_FREES : FOOTPRINT_GROWS, ROWS);
}

static void describe(const struct command *command, struct buf *out)
{
    static const char *const operations[] = {
        "open",        "push",       "update",    "publish",   "close",    "clear", "reject",
        "use_element", "use_submit", "use_close", "use_clear", "use_keep", "sweep"};
    struct view_change change;
    if (view_change_decode(command->value, &change) != 0) {
        return;
    }
    buf_printf(out, " operation=%s bot_id=", operations[change.operation]);
    command_describe_text(change.view.bot_id, out);
    buf_append_text(out, " user_id=");
    command_describe_text(change.view.user_id, out);
    buf_printf(out, " content_bytes=%zu", change.view.content.size);
}

const struct command_type views_commands[] = {
    {
        .number = COMMAND_VIEW,
        .name = "view",
        .format = 12,
        .fields = {COMMAND_FIELD(value, VIEW_CHANGE_BYTES_MAX)},
        .check = command_check_in_apply,
        .apply = apply,
        .footprint = footprint,
        .describe = describe,
        .creates = COMMAND_CREATES_PRIVATE,
        .may_post = true,
    },
    {0},
};
