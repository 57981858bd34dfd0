/* The parts of the recorded log. Each builds on those that record.c calls before it. */
#ifndef RAFTOGRAM_TESTS_RECORDED_SCENES_H
#define RAFTOGRAM_TESTS_RECORDED_SCENES_H

#include <stdint.h>

void record_first_formats(void);
void record_retention(void);
void record_accounts(void);
void record_identities(void);
void record_private_channels(void);
void record_files(void);
void record_hooks(void);
void record_attention(void);
void record_upgrade(void);
void record_joins(void);
void record_policies(void);
void record_trash(void);
void record_making_private(void);
void record_guests(void);
void record_groups(void);
void record_organization(void);
void record_mail(void);
void record_notifications(void);
void record_push(void);
void record_second_factors(void);
void record_renewals(void);
void record_apps(void);
void record_slack(void);
void record_unbound_files(void);
void record_format(unsigned format);
void record_replacements(void);
void record_scheduled(void);
void record_emoji(void);
void record_app_events(void);
void record_views(void);
void record_streams(void);
void record_assistants(void);
void record_channel_names(void);
void record_unsent_mail(void);
void record_known_addresses(void);
void record_languages(void);
void record_imports(void);
void record_people(void);
void record_origins(void);
void record_activity(void);
void record_links(void);
void record_resumed_uploads(void);
void record_muted_events(void);
void record_import_removals(void);
void record_provisioning(void);
void record_group_channels(void);
void record_retention_policy(void);
void record_holds(void);
void record_removals(void);
void record_reaction_share(void);
void record_old_leftovers(void);
void record_old_hold(void);
void record_hold_searches(void);
void record_held_stream(void);
void record_kept_messages(void);
void record_exports(void);
void record_leftovers(void);
void record_rewrites(void);
void record_sessions(void);
void record_leavers(void);
void record_returns(void);
void record_group_grants(void);
void record_end_users(void);
void record_metadata(void);
void record_global_hooks(void);
void record_link_previews(void);
void record_imported_metadata(void);
void record_recordings(void);
void record_series(void);
void record_scheduled_options(void);
void record_emoji_names(void);
void record_calls(void);
void record_ringing(void);
void record_profiles(void);
void record_keywords(void);
void record_end_user_erasure(void);

/* Threads, pins and inbox items, both read and unread. Returns the root of the thread. */
uint64_t converse(const char *channel);
void allow_link_previews(bool is_enabled);

/* ---- jobs.c ---- */

/* `channel`: the one whose trimmed messages have left records; NULL: deleted channels and threads.
 */
void drop_stale_records(const char *channel);
void finish_erasures(void);
void finish_upkeep(void);
void finish_moves(void);
void finish_guests(void);
void finish_group_tasks(void);
void finish_hold_searches(void);
void finish_leftover_scan(void);

#endif
