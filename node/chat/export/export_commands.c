/* The command that records an export. Its value is the detail of its admin event, and it changes
 * nothing else. */
#include "chat/admin_events/apply_events.h"
#include "chat/command_type.h"

#include <string.h>

static int apply(struct chat *chat, const struct command *command, struct command_result *out)
{
    const struct bytes value = command->value;
    char detail[ADMIN_EVENT_DETAIL_BYTES_MAX + 1];
    if (value.size == 0 || value.size >= sizeof(detail) || !bytes_is_utf8(value) ||
        memchr(value.data, '\0', value.size) != NULL) {
        out->outcome = COMMAND_REFUSED;
        return 0;
    }
    memcpy(detail, value.data, value.size);
    detail[value.size] = '\0';
    struct record_access records = {.chat = chat};
    events_note_change(&records, command, (struct bytes){0}, detail, false);
    return records_finish(&records);
}

static struct command_footprint footprint(const struct command *command)
{
    return command_footprint_of(FOOTPRINT_GROWS, 1);
}

static void describe(const struct command *command, struct buf *out)
{
    buf_append_text(out, " selection=");
    command_describe_text(command->value, out);
}

const struct command_type export_commands[] = {
    {
        .number = COMMAND_EXPORT,
        .name = "export",
        .format = COMMAND_EVIDENCE_FORMAT,
        .fields = {COMMAND_FIELD(value, ADMIN_EVENT_DETAIL_BYTES_MAX)},
        .check = command_check_in_apply,
        .apply = apply,
        .footprint = footprint,
        .describe = describe,
    },
    {0},
};
