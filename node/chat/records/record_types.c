/* The list of the features that have records. */
#include "chat/records/record_types.h"

/* Each ends with NULL. */
extern const struct record_type *const account_records[];
extern const struct record_type *const address_records[];
extern const struct record_type *const origin_records[];
extern const struct record_type *const channel_records[];
extern const struct record_type *const name_records[];
extern const struct record_type *const member_records[];
extern const struct record_type *const message_records[];
extern const struct record_type *const reader_records[];
extern const struct record_type *const join_records[];
extern const struct record_type *const inbox_records[];
extern const struct record_type *const thread_records[];
extern const struct record_type *const upkeep_records[];
extern const struct record_type *const preference_records[];
extern const struct record_type *const file_records[];
extern const struct record_type *const hook_records[];
extern const struct record_type *const share_records[];
extern const struct record_type *const push_records[];
extern const struct record_type *const import_records[];
extern const struct record_type *const erasure_records[];
extern const struct record_type *const group_records[];
extern const struct record_type *const guest_records[];
extern const struct record_type *const trash_records[];
extern const struct record_type *const move_records[];
extern const struct record_type *const organization_records[];
extern const struct record_type *const emoji_records[];
extern const struct record_type *const admin_event_records[];
extern const struct record_type *const mail_records[];
extern const struct record_type *const notification_records[];
extern const struct record_type *const second_factor_records[];
extern const struct record_type *const app_records[];
extern const struct record_type *const app_features_records[];
extern const struct record_type *const views_records[];
extern const struct record_type *const interaction_records[];
extern const struct record_type *const slack_records[];
extern const struct record_type *const stream_records[];
extern const struct record_type *const assistant_records[];
extern const struct record_type *const scheduled_records[];
extern const struct record_type *const ticket_records[];
extern const struct record_type *const retention_records[];
extern const struct record_type *const hold_records[];
extern const struct record_type *const provisioning_records[];
extern const struct record_type *const activity_records[];
extern const struct record_type *const end_user_records[];
extern const struct record_type *const call_records[];
extern const struct record_type *const keywords_records[];
extern const struct record_type *const profiles_records[];
extern const struct record_type *const link_previews_records[];

static const struct record_type *const *const features[] = {
    account_records,       channel_records,      member_records,    message_records,
    reader_records,        join_records,         inbox_records,     thread_records,
    upkeep_records,        preference_records,   file_records,      hook_records,
    share_records,         push_records,         import_records,    erasure_records,
    group_records,         guest_records,        trash_records,     move_records,
    organization_records,  admin_event_records,  mail_records,      notification_records,
    second_factor_records, app_records,          slack_records,     ticket_records,
    interaction_records,   address_records,      scheduled_records, emoji_records,
    name_records,          app_features_records, views_records,     stream_records,
    assistant_records,     origin_records,       retention_records, hold_records,
    provisioning_records,  activity_records,     end_user_records,  call_records,
    link_previews_records, keywords_records,     profiles_records,
};

const struct record_type *record_type_at(size_t index)
{
    for (size_t i = 0; i < RECORD_COUNT(features); i++) {
        for (const struct record_type *const *type = features[i]; *type != NULL; type++) {
            if (index-- == 0) {
                return *type;
            }
        }
    }
    return NULL;
}

const struct record_type *record_type_of(struct bytes key, struct key_parts *parts)
{
    for (size_t i = 0; key.size > 1 && i < RECORD_COUNT(features); i++) {
        for (const struct record_type *const *type = features[i]; *type != NULL; type++) {
            if ((*type)->key[0].name[0] == ((const char *)key.data)[1] &&
                record_key_parse(*type, key, parts)) {
                return *type;
            }
        }
    }
    return NULL;
}
