/* The record of a person's latest interactions with a bot. */
#include "chat/apps/interaction.h"
#include "chat/records/record_type.h"

const struct record_type interaction_list_record = {
    .name = "latest interactions",
    .format = COMMAND_TEAM_FORMAT,
    .key = {KEY_TAG("Xi"), KEY_LIFE, KEY_SUBJECT},
    .value = {VALUE_BYTES("channels", MEANS_NUMBERED_NAMES,
                          (sizeof(uint64_t) + COMMAND_ID_BYTES_MAX + 1) *
                              INTERACTION_CHANNELS_MAX)},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out; the bot can answer privately again after the person's next interaction",
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_REMOVED,
    .on_restore = RESTORE_KEEPS,
};

const struct record_type *const interaction_records[] = {&interaction_list_record, NULL};
