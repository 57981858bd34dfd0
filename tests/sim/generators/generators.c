/* The list of generators. */
#include "generators/generator.h"

extern const struct generator accounts_generator;
extern const struct generator activity_generator;
extern const struct generator admin_events_generator;
extern const struct generator apps_generator;
extern const struct generator attachments_generator;
extern const struct generator attention_generator;
extern const struct generator calls_generator;
extern const struct generator cards_generator;
extern const struct generator channel_names_generator;
extern const struct generator channels_generator;
extern const struct generator cluster_generator;
extern const struct generator emoji_generator;
extern const struct generator erasure_generator;
extern const struct generator export_generator;
extern const struct generator end_users_generator;
extern const struct generator metadata_generator;
extern const struct generator global_hooks_generator;
extern const struct generator guests_generator;
extern const struct generator group_channels_generator;
extern const struct generator groups_generator;
extern const struct generator holds_generator;
extern const struct generator import_generator;
extern const struct generator invites_generator;
extern const struct generator keywords_generator;
extern const struct generator mail_generator;
extern const struct generator make_private_generator;
extern const struct generator messages_generator;
extern const struct generator notifications_generator;
extern const struct generator organization_generator;
extern const struct generator policy_generator;
extern const struct generator preferences_generator;
extern const struct generator preservation_generator;
extern const struct generator profiles_generator;
extern const struct generator provisioning_generator;
extern const struct generator push_generator;
extern const struct generator renewal_generator;
extern const struct generator retention_generator;
extern const struct generator rewrites_generator;
extern const struct generator scheduled_generator;
extern const struct generator second_factor_generator;
extern const struct generator shares_generator;
extern const struct generator slack_generator;
extern const struct generator streams_generator;
extern const struct generator tokens_generator;
extern const struct generator trash_generator;
extern const struct generator views_generator;

const struct generator *const team_generators[] = {
    &accounts_generator,       &admin_events_generator,  &attention_generator,
    &channels_generator,       &channel_names_generator, &cluster_generator,
    &emoji_generator,          &erasure_generator,       &guests_generator,
    &groups_generator,         &import_generator,        &mail_generator,
    &make_private_generator,   &messages_generator,      &organization_generator,
    &notifications_generator,  &policy_generator,        &preferences_generator,
    &push_generator,           &renewal_generator,       &scheduled_generator,
    &second_factor_generator,  &shares_generator,        &trash_generator,
    &apps_generator,           &slack_generator,         &invites_generator,
    &streams_generator,        &views_generator,         &tokens_generator,
    &retention_generator,      &holds_generator, /* those below get the coverage after an entry */
    &preservation_generator,   &attachments_generator,   &provisioning_generator,
    &group_channels_generator, &activity_generator,      &export_generator,
    &rewrites_generator,       &metadata_generator,      &global_hooks_generator,
    &end_users_generator,      &calls_generator,         &cards_generator,
    &keywords_generator,       &profiles_generator,      NULL,
};
