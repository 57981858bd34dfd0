/* The commands of scheduled messages. */
#include "chat/command_type.h"
#include "chat/scheduled/apply_scheduled.h"

#include <inttypes.h>

#define ROWS 6 /* of a message of weight 1 */

static struct command_footprint change_footprint(const struct command *command)
{
    struct scheduled_change change;
    const bool is_cancel =
        scheduled_change_decode(command->value, &change) == 0 && change.added.user_id.size == 0;
    return command_footprint_of(is_cancel ? FOOTPRINT_FREES : FOOTPRINT_GROWS, ROWS);
}

static void describe_change(const struct command *command, struct buf *out)
{
    struct scheduled_change change;
    if (scheduled_change_decode(command->value, &change) != 0) {
        return;
    }
    if (change.removed_id != 0) {
        buf_printf(out, " removed=%" PRIu64, change.removed_id);
    }
    if (change.added.user_id.size > 0) {
        buf_append_text(out, " user_id=");
        command_describe_text(change.added.user_id, out);
        buf_append_text(out, " channel_id=");
        command_describe_text(change.added.channel_id, out);
        buf_printf(out, " send_ms=%" PRIu64 " bytes=%zu", change.added.send_ms,
                   change.content.payload.size);
    }
    if (scheduled_repeats(&change.added)) {
        buf_printf(out, " weekdays=%" PRIu64 " day_of_month=%" PRIu64 " time_zone=",
                   change.added.weekdays, change.added.day_of_month);
        command_describe_text(change.added.time_zone, out);
    }
}

static struct command_footprint due_footprint(const struct command *command)
{
    struct due_item items[DUE_ITEMS_MAX];
    const size_t count = due_list_decode(command->value, items);
    size_t rows = ROWS;
    for (size_t i = 0; i < count; i++) {
        rows += ROWS + items[i].weight;
    }
    return command_footprint_of(FOOTPRINT_GROWS, rows);
}

static void describe_due(const struct command *command, struct buf *out)
{
    struct due_item items[DUE_ITEMS_MAX];
    const size_t count = due_list_decode(command->value, items);
    for (size_t i = 0; i < count; i++) {
        buf_printf(out, "%s%" PRIu64, i == 0 ? " ids=" : ",", items[i].id);
    }
}

const struct command_type scheduled_commands[] = {
    {
        .number = COMMAND_SCHEDULED,
        .name = "scheduled",
        .format = 12,
        .fields = {COMMAND_FIELD(value, COMMAND_PAYLOAD_BYTES_MAX)},
        .check = command_check_in_apply,
        .apply = apply_scheduled,
        .footprint = change_footprint,
        .describe = describe_change,
        .creates = COMMAND_CREATES_PRIVATE,
        .result_items_bytes_max = sizeof(uint64_t),
    },
    {
        .number = COMMAND_SEND_DUE,
        .name = "send_due",
        .format = 12,
        .fields = {COMMAND_FIELD(value, (size_t)DUE_ITEMS_MAX *DUE_ITEM_BYTES_MAX)},
        .check = command_check_in_apply,
        .apply = apply_send_due,
        .footprint = due_footprint,
        .describe = describe_due,
        .creates = COMMAND_CREATES_PRIVATE,
    },
    {0},
};
