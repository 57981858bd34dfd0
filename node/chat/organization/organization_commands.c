/* The command that sets the organization's name and logo. */
#include "chat/apply_record_access.h"
#include "chat/command_type.h"
#include "chat/organization/organization.h"

#define CHANGE_BYTES_MAX (ORGANIZATION_NAME_BYTES_MAX + ORGANIZATION_LOGO_BYTES_MAX + 32)

static int apply(struct chat *chat, const struct command *command, struct command_result *out)
{
    struct organization_change change;
    if (organization_change_decode(command->value, &change) != 0) {
        out->outcome = COMMAND_REFUSED;
        return 0;
    }
    uint8_t memory[ACCOUNT_KEY_BYTES];
    const struct organization_logo logo = {organization_version_of(change.logo, memory),
                                           change.logo};
    const struct organization organization = {change.name, logo.version};
    struct record_access records = {.chat = chat};
    RECORDS_PUT(&records, change.name.size + change.logo.size > 0 ? &organization : NULL,
                organization_record);
    RECORDS_PUT(&records, change.logo.size > 0 ? &logo : NULL, logo_record);
    return records_finish(&records);
}

static struct command_footprint footprint(const struct command *command)
{
    return command_footprint_of(FOOTPRINT_GROWS, 2);
}

static void describe(const struct command *command, struct buf *out)
{
    struct organization_change change;
    if (organization_change_decode(command->value, &change) == 0) {
        buf_append_text(out, " name=");
        command_describe_text(change.name, out);
        buf_printf(out, " logo_bytes=%zu", change.logo.size);
    }
}

const struct command_type organization_commands[] = {
    {
        .number = COMMAND_ORGANIZATION,
        .name = "organization",
        .format = COMMAND_TEAM_FORMAT,
        .fields = {COMMAND_FIELD(value, CHANGE_BYTES_MAX)},
        .check = command_check_in_apply,
        .apply = apply,
        .footprint = footprint,
        .describe = describe,
    },
    {0},
};
