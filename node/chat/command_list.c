/* The features that have commands. */
#include "chat/command_type.h"

/* Each table ends with {0}. */
extern const struct command_type accounts_commands[];
extern const struct command_type activity_commands[];
extern const struct command_type app_features_commands[];
extern const struct command_type apps_commands[];
extern const struct command_type assistants_commands[];
extern const struct command_type attention_commands[];
extern const struct command_type calls_commands[];
extern const struct command_type channel_names_commands[];
extern const struct command_type channels_commands[];
extern const struct command_type cluster_commands[];
extern const struct command_type emoji_commands[];
extern const struct command_type export_commands[];
extern const struct command_type metadata_commands[];
extern const struct command_type end_users_commands[];
extern const struct command_type files_commands[];
extern const struct command_type groups_commands[];
extern const struct command_type holds_commands[];
extern const struct command_type hooks_commands[];
extern const struct command_type import_commands[];
extern const struct command_type interaction_commands[];
extern const struct command_type keywords_commands[];
extern const struct command_type kv_commands[];
extern const struct command_type link_previews_commands[];
extern const struct command_type mail_commands[];
extern const struct command_type make_private_commands[];
extern const struct command_type messages_commands[];
extern const struct command_type notifications_commands[];
extern const struct command_type organization_commands[];
extern const struct command_type people_commands[];
extern const struct command_type policy_commands[];
extern const struct command_type profiles_commands[];
extern const struct command_type provisioning_commands[];
extern const struct command_type push_commands[];
extern const struct command_type renewal_commands[];
extern const struct command_type retention_commands[];
extern const struct command_type scheduled_commands[];
extern const struct command_type second_factor_commands[];
extern const struct command_type slack_commands[];
extern const struct command_type streams_commands[];
extern const struct command_type ticket_commands[];
extern const struct command_type trash_commands[];
extern const struct command_type views_commands[];

/* Messages come first, so that a send is found at once. */
static const struct command_type *const features[] = {
    messages_commands,
    channels_commands,
    attention_commands,
    accounts_commands,
    files_commands,
    hooks_commands,
    people_commands,
    push_commands,
    import_commands,
    trash_commands,
    make_private_commands,
    kv_commands,
    cluster_commands,
    policy_commands,
    renewal_commands,
    scheduled_commands,
    emoji_commands,
    channel_names_commands,
    mail_commands,
    groups_commands,
    organization_commands,
    notifications_commands,
    second_factor_commands,
    apps_commands,
    slack_commands,
    ticket_commands,
    interaction_commands,
    app_features_commands,
    views_commands,
    streams_commands,
    assistants_commands,
    retention_commands,
    holds_commands,
    provisioning_commands,
    activity_commands,
    export_commands,
    end_users_commands,
    metadata_commands,
    calls_commands,
    link_previews_commands,
    profiles_commands,
    keywords_commands,
    NULL,
};

const struct command_type *command_type_find(unsigned number)
{
    for (size_t i = 0; features[i] != NULL; i++) {
        for (const struct command_type *type = features[i]; type->name != NULL; type++) {
            if (type->number == number) {
                return type;
            }
        }
    }
    return NULL;
}

const struct command_type *command_type_at(size_t position)
{
    for (size_t i = 0; features[i] != NULL; i++) {
        for (const struct command_type *type = features[i]; type->name != NULL; type++) {
            if (position-- == 0) {
                return type;
            }
        }
    }
    return NULL;
}
