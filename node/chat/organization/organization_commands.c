/* The commands that set the organization's name and logo, and its links. */
#include "chat/apply_record_access.h"
#include "chat/command_type.h"
#include "chat/organization/links.h"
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

/* Readers rely on whole pairs of texts. */
static bool are_pairs(struct bytes patterns)
{
    const char *texts = patterns.data;
    size_t count = 0;
    for (size_t i = 0; i < patterns.size; i++) {
        count += texts[i] == '\0';
    }
    return count % 2 == 0 && count / 2 <= LINKS_PATTERNS_MAX &&
           (patterns.size == 0 || texts[patterns.size - 1] == '\0');
}

static int apply_links(struct chat *chat, const struct command *command, struct command_result *out)
{
    struct links links;
    if (RECORD_DECODE(links_record, command->value, &links) != 0 || !are_pairs(links.patterns) ||
        !bytes_is_utf8(links.patterns) || !bytes_is_utf8(links.call_url)) {
        out->outcome = COMMAND_REFUSED;
        return 0;
    }
    struct record_access records = {.chat = chat};
    RECORDS_PUT(&records, links.call_url.size + links.patterns.size > 0 ? &links : NULL,
                links_record);
    return records_finish(&records);
}

static void describe_links(const struct command *command, struct buf *out)
{
    buf_printf(out, " bytes=%zu", command->value.size);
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
    {
        .number = COMMAND_LINKS,
        .name = "links",
        .format = COMMAND_SAFE_FORMAT,
        .fields = {COMMAND_FIELD(value, LINKS_URL_BYTES_MAX + LINKS_PATTERNS_BYTES_MAX + 32)},
        .check = command_check_in_apply,
        .apply = apply_links,
        .footprint = footprint,
        .describe = describe_links,
    },
    {0},
};
