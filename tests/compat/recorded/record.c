/* raftogram-record-log STORE: applies every kind, operation and option of a command to a new store,
 * and prints the log (format.h). `run` compiles it against a release.
 *
 * The log is that of an upgraded cluster: format 11 comes into use with record_upgrade(), and each
 * later one with record_format(). Some work of the leader's jobs is left undone at the end. */
#include "recorder.h"
#include "scenes.h"

#include <stdio.h>

int main(int argc, char **argv)
{
    if (argc != 2) {
        fprintf(stderr, "usage: raftogram-record-log STORE\n");
        return 2;
    }
    recorder_open(argv[1]);
    record_first_formats();
    record_retention();
    record_accounts();
    record_identities();
    record_private_channels();
    record_files();
    record_hooks();
    record_attention();
    record_upgrade();
    record_joins();
    record_policies();
    record_trash();
    record_making_private();
    record_guests();
    record_groups();
    record_organization();
    record_mail();
    record_notifications();
    record_push();
    record_second_factors();
    record_renewals();
    record_apps();
    record_slack();
    record_unbound_files();
    record_format(12);
    record_replacements();
    record_scheduled();
    record_emoji();
    record_app_events();
    record_views();
    record_streams();
    record_assistants();
    record_channel_names();
    record_unsent_mail();
    record_known_addresses();
    record_languages();
    record_format(13);
    record_imports();
    record_people();
    record_origins();
    record_activity();
    record_links();
    record_resumed_uploads();
    record_muted_events();
    record_import_removals();
    record_provisioning();
    record_group_channels();
    record_retention_policy();
    record_holds();
    record_removals();
    record_reaction_share();
    record_old_leftovers();
    record_old_hold();
    record_format(14);
    record_hold_searches();
    record_held_stream();
    record_kept_messages();
    record_exports();
    record_leftovers();
    record_rewrites();
    record_sessions();
    record_leavers();
    record_returns();
    record_group_grants();
    record_end_users();
    record_metadata();
    record_global_hooks();
    record_link_previews();
    record_imported_metadata();
    record_recordings();
    record_series();
    record_scheduled_options();
    record_emoji_names();
    record_calls();
    record_ringing();
    record_profiles();
    record_keywords();
    record_end_user_erasure();
    recorder_close();
    return fflush(stdout) == 0 ? 0 : 1;
}
