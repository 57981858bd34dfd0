/* The command that sets the organization's name and logo. */
#include "chat/apply_record_access.h"
#include "chat/command_type.h"
#include "chat/organization/organization.h"
#include "chat/record_codec.h"

#define CHANGE_BYTES_MAX (ORGANIZATION_NAME_BYTES_MAX + ORGANIZATION_LOGO_BYTES_MAX + 32)

static const struct record_field fields[] = {
    RECORD_BYTES(organization_change, name, ORGANIZATION_NAME_BYTES_MAX),
    RECORD_BYTES(organization_change, logo, ORGANIZATION_LOGO_BYTES_MAX),
};

void organization_encode_command(const struct organization_change *change, struct buf *out)
{
    struct buf value = {0};
    record_encode(fields, RECORD_COUNT(fields), change, &value);
    command_encode(&(struct command){.kind = COMMAND_ORGANIZATION, .value = buf_bytes(&value)},
                   out);
    out->failed |= buf_failed(&value);
    buf_finish(&value);
}

struct bytes organization_version_of(struct bytes logo, uint8_t memory[ACCOUNT_KEY_BYTES])
{
    if (logo.size == 0) {
        return (struct bytes){0};
    }
    account_subject_key(logo, memory);
    return (struct bytes){memory, ORGANIZATION_VERSION_BYTES};
}

static bool decode(const struct command *command, struct organization_change *out)
{
    return record_decode(fields, RECORD_COUNT(fields), command->value, out) == 0 &&
           bytes_is_utf8(out->name);
}

static int apply(struct chat *chat, const struct command *command, struct command_result *out)
{
    struct organization_change change;
    if (!decode(command, &change)) {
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
    if (decode(command, &change)) {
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
