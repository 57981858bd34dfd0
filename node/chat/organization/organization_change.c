/* The value of the organization's command, and the version of a logo. */
#include "base/errors.h"
#include "chat/organization/organization.h"
#include "chat/record_codec.h"

static const struct record_field fields[] = {
    RECORD_BYTES(organization_change, name, ORGANIZATION_NAME_BYTES_MAX),
    RECORD_BYTES(organization_change, logo, ORGANIZATION_LOGO_BYTES_MAX),
};

void organization_change_encode(const struct organization_change *change, struct buf *out)
{
    record_encode(fields, RECORD_COUNT(fields), change, out);
}

int organization_change_decode(struct bytes value, struct organization_change *out)
{
    const int rc = record_decode(fields, RECORD_COUNT(fields), value, out);
    return rc == 0 && !bytes_is_utf8(out->name) ? ERR_CORRUPT : rc;
}

struct bytes organization_version_of(struct bytes logo, uint8_t memory[ACCOUNT_KEY_BYTES])
{
    if (logo.size == 0) {
        return (struct bytes){0};
    }
    account_subject_key(logo, memory);
    return (struct bytes){memory, ORGANIZATION_VERSION_BYTES};
}
