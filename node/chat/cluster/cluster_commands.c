/* The commands that finalize an upgrade (finalize.h): one kind for each format. */
#include "chat/attention/upkeep.h"
#include "chat/chat_internal.h"
#include "chat/cluster/finalize_value.h"
#include "chat/command_type.h"
#include "chat/guests/apply_guests.h"

extern const struct command_type cluster_commands[];

static unsigned format_of(enum command_kind kind)
{
    const struct command_type *row = cluster_commands;
    while (row->number != kind) {
        row++;
    }
    return row->format;
}

static int apply(struct chat *chat, const struct command *command, struct command_result *out)
{
    struct finalize finalize;
    const unsigned format = format_of(command->kind);
    bool is_valid = finalize_decode(command->value, &finalize) == 0 && finalize.format == format;
    out->outcome = is_valid ? COMMAND_OK : COMMAND_REFUSED;
    /* So a new cluster is complete at once, and its log stays still until somebody writes. */
    const struct store_meta *meta = &chat->applier.working;
    const bool is_first = meta->command_format == 0 && meta->channel_count == 0;
    const int rc = is_valid && is_first && format >= 12 ? attention_skip_backfill(chat) : 0;
    return rc == 0 && is_valid && format == COMMAND_SAFE_FORMAT ? guests_mark_all(chat) : rc;
}

static struct command_footprint footprint(const struct command *command)
{
    return command_footprint_of(FOOTPRINT_URGENT, 1);
}

static void describe(const struct command *command, struct buf *out)
{
    struct finalize finalize;
    if (finalize_decode(command->value, &finalize) == 0) {
        buf_printf(out, " format=%u", (unsigned)finalize.format);
    }
}

#define FINALIZE(number_, name_, format_)                     \
    {                                                         \
        .number = (number_),                                  \
        .name = (name_),                                      \
        .format = (format_),                                  \
        .fields = {COMMAND_FIELD(value, FINALIZE_BYTES_MAX)}, \
        .check = command_check_in_apply,                      \
        .apply = apply,                                       \
        .footprint = footprint,                               \
        .describe = describe,                                 \
    }

const struct command_type cluster_commands[] = {
    FINALIZE(COMMAND_FINALIZE_UPGRADE, "finalize_upgrade", COMMAND_FINALIZE_FORMAT),
    FINALIZE(COMMAND_FINALIZE_12, "finalize_12", 12),
    FINALIZE(COMMAND_FINALIZE_13, "finalize_13", 13),
    FINALIZE(COMMAND_FINALIZE_14, "finalize_14", 14),
    {0},
};
