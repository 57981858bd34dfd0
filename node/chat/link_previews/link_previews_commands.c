/* The command that turns link previews on or off. */
#include "chat/apply_record_access.h"
#include "chat/command_type.h"
#include "chat/link_previews/setting.h"

#define SETTING_BYTES_MAX 16

static bool decode(const struct command *command, struct link_previews_setting *out)
{
    return RECORD_DECODE(link_previews_record, command->value, out) == 0 && out->is_enabled <= 1;
}

static int apply(struct chat *chat, const struct command *command, struct command_result *out)
{
    struct link_previews_setting setting;
    if (!decode(command, &setting)) {
        out->outcome = COMMAND_REFUSED;
        return 0;
    }
    struct record_access records = {.chat = chat};
    RECORDS_PUT(&records, &setting, link_previews_record);
    return records_finish(&records);
}

static struct command_footprint footprint(const struct command *command)
{
    return command_footprint_of(FOOTPRINT_GROWS, 1);
}

static void describe(const struct command *command, struct buf *out)
{
    struct link_previews_setting setting;
    if (decode(command, &setting)) {
        buf_append_text(out, setting.is_enabled ? " on" : " off");
    }
}

const struct command_type link_previews_commands[] = {
    {
        .number = COMMAND_LINK_PREVIEWS,
        .name = "link_previews",
        .format = COMMAND_DAILY_FORMAT,
        .fields = {COMMAND_FIELD(value, SETTING_BYTES_MAX)},
        .check = command_check_in_apply,
        .apply = apply,
        .footprint = footprint,
        .describe = describe,
    },
    {0},
};
