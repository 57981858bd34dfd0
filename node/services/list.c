/* The services, in the order in which they start. */
#include "dispatch/handler.h"
#include "services/accounts/accounts.h"
#include "services/activity/activity.h"
#include "services/admin_events/admin_events.h"
#include "services/agreement/agreement.h"
#include "services/app_features/app_features.h"
#include "services/apps/apps.h"
#include "services/assistants/assistants.h"
#include "services/attention/attention.h"
#include "services/backups/backups.h"
#include "services/blocks/blocks.h"
#include "services/calls/calls.h"
#include "services/channel_names/channel_names.h"
#include "services/channels/channels.h"
#include "services/cluster/cluster.h"
#include "services/conversations/conversations.h"
#include "services/emoji/emoji.h"
#include "services/end_users/end_users.h"
#include "services/export/export.h"
#include "services/files/files.h"
#include "services/groups/groups.h"
#include "services/holds/holds.h"
#include "services/hooks/hooks.h"
#include "services/import/import.h"
#include "services/keyring/keyring.h"
#include "services/keywords/keywords.h"
#include "services/kv/kv.h"
#include "services/languages/languages.h"
#include "services/link_previews/link_previews.h"
#include "services/mail/mail.h"
#include "services/make_private/make_private.h"
#include "services/messages/messages.h"
#include "services/metadata/metadata.h"
#include "services/notifications/notifications.h"
#include "services/organization/organization.h"
#include "services/people/people.h"
#include "services/policy/policy.h"
#include "services/presence/presence.h"
#include "services/previews/previews.h"
#include "services/profiles/profiles.h"
#include "services/provisioning/provisioning.h"
#include "services/push/push.h"
#include "services/renewal/renewal.h"
#include "services/retention/retention.h"
#include "services/scheduled/scheduled.h"
#include "services/search/search.h"
#include "services/second_factor/second_factor.h"
#include "services/slack/slack.h"
#include "services/streams/streams.h"
#include "services/trash/trash.h"
#include "services/views/views.h"

const struct service *const services[] = {
    &agreement_service,
    &keyring_service,
    &languages_service,
    &cluster_service,
    &kv_service,
    &messages_service,
    &channels_service,
    &accounts_service,
    &files_service,
    &previews_service,
    &hooks_service,
    &search_service,
    &presence_service,
    &people_service,
    &attention_service,
    &push_service,
    &import_service,
    &policy_service,
    &groups_service,
    &trash_service,
    &make_private_service,
    &organization_service,
    &admin_events_service,
    &backups_service,
    &mail_service,
    &notifications_service,
    &second_factor_service,
    &renewal_service,
    &apps_service,
    &slack_service,
    &scheduled_service,
    &emoji_service,
    &app_features_service,
    &blocks_service,
    &views_service,
    &streams_service,
    &assistants_service,
    &channel_names_service,
    &retention_service,
    &holds_service,
    &provisioning_service,
    &activity_service,
    &export_service,
    &end_users_service,
    &metadata_service,
    &conversations_service,
    &calls_service,
    &link_previews_service,
    &keywords_service,
    &profiles_service,
    NULL,
};
