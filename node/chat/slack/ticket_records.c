/* The records of tickets. */
#include "chat/records/record_type.h"
#include "chat/slack/ticket.h"

const struct record_type ticket_secret_record = {
    .name = "secret of Slack tickets",
    .format = 11,
    .key = {KEY_TAG("cs")},
    .value = {VALUE_FIXED("secret", MEANS_SECRET, TICKET_SECRET_BYTES)},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out; the URLs that Slack apps were given stop working",
    .on_erasure = POLICY_UNRELATED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_VOIDS,
};

static const struct record_field uses_fields[] = {
    RECORD_NUMBER(ticket_uses, floor),
    RECORD_BYTES(ticket_uses, counts, TICKET_COUNTED_MAX * sizeof(struct ticket_count)),
};

static bool is_uses(const void *value)
{
    const struct ticket_uses *uses = value;
    return uses->counts.size % sizeof(struct ticket_count) == 0;
}

const struct record_type ticket_uses_record = {
    .name = "uses of response URLs",
    .format = 11,
    .key = {KEY_TAG("Tu"), KEY_LIFE},
    .value = {VALUE_STRUCT(ticket_uses, uses_fields), .is_valid = is_uses},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out; a response_url may work five more times",
    .has_spare = true,
    .on_erasure = POLICY_UNRELATED,
    .on_channel_deletion = POLICY_REMOVED,
    .on_restore = RESTORE_KEEPS,
};

const struct record_type *const ticket_records[] = {
    &ticket_secret_record,
    &ticket_uses_record,
    NULL,
};
