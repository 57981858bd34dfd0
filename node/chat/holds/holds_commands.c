/* The rows of the holds' commands. */
#include "chat/command_type.h"
#include "chat/holds/apply_holds.h"
#include "chat/holds/hold.h"

/* A hold must be possible on a full node, where people are about to delete. */
static struct command_footprint footprint(const struct command *command)
{
    struct hold_change change = {0};
    (void)hold_change_decode(command->value, &change);
    const bool adds = change.operation == HOLD_SET || change.operation == HOLD_BACKFILL;
    return command_footprint_of(adds ? FOOTPRINT_URGENT : FOOTPRINT_FREES, HOLD_SWEPT_MAX);
}

static void describe(const struct command *command, struct buf *out)
{
    static const char *const names[] = {"set", "release", "backfill", "sweep", "end_sweep"};
    struct hold_change change;
    if (hold_change_decode(command->value, &change) == 0) {
        buf_printf(out, " operation=%s hold=", names[change.operation - HOLD_SET]);
        command_describe_text(change.hold_id, out);
    }
}

static struct command_footprint coverage_footprint(const struct command *command)
{
    return command_footprint_of(FOOTPRINT_URGENT, command->value.size / COVERAGE_TRACE_BYTES + 1);
}

static void describe_coverage(const struct command *command, struct buf *out)
{
    struct coverage_change change;
    if (coverage_change_decode(command->value, &change) == 0) {
        buf_printf(out, " traces=%zu completed_holds=%zu",
                   change.traces.size / COVERAGE_TRACE_BYTES, account_list_count(change.hold_ids));
    }
}

const struct command_type holds_commands[] = {
    {
        .number = COMMAND_HOLD,
        .name = "hold",
        .format = COMMAND_SAFE_FORMAT,
        .fields = {COMMAND_FIELD(value, HOLD_CHANGE_BYTES_MAX)},
        .check = command_check_in_apply,
        .apply = apply_hold,
        .footprint = footprint,
        .describe = describe,
    },
    {
        .number = COMMAND_COVERAGE,
        .name = "coverage",
        .format = COMMAND_EVIDENCE_FORMAT,
        .fields = {COMMAND_FIELD(value, COVERAGE_CHANGE_BYTES_MAX)},
        .check = command_check_in_apply,
        .apply = apply_coverage,
        .footprint = coverage_footprint,
        .describe = describe_coverage,
    },
    {0},
};
