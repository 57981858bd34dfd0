/* The steps of a drill, and its report. */
#include "backups/drill.h"

#include "backups/drill_contents.h"
#include "backups/drill_folder.h"
#include "backups/drill_node.h"
#include "backups/series_actions.h"
#include "backups/series_fetch.h"
#include "backups/series_session.h"
#include "base/clock.h"
#include "base/container.h"
#include "base/unconst.h"
#include "cli/complain.h"
#include "cli/output.h"
#include "cli/stop.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

struct drill {
    struct arguments fetch; /* as for backup fetch, so that both choose the same backup */
    struct drill_folder folder;
    char path[PATH_MAX + sizeof(DRILL_BACKUP_NAME)];
    char id[BACKUPS_ID_BYTES]; /* empty: it was pruned as soon as it had been fetched */
    struct backup_info info;
    struct drill_contents contents;
    bool is_damaged;
    bool has_report;
    bool has_served;
};

static bool find_id_among(struct drill *drill, const struct backups_entry *entries, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (entries[i].unix_ms == drill->info.taken_ms && entries[i].index == drill->info.index) {
            memcpy(drill->id, entries[i].id, sizeof(drill->id));
            return true;
        }
    }
    return false;
}

/* A running cluster may have stored the latest backup after the session's listing. */
static void find_id(struct drill *drill, struct series_session *session)
{
    struct backups_entry *entries = NULL;
    size_t count = 0;
    if (!find_id_among(drill, session->entries, session->count) &&
        backups_list(session->backups, &entries, &count) == 0) {
        (void)find_id_among(drill, entries, count);
    }
    progress_end(&session->progress);
    free(entries);
}

/* Only the drill's report belongs on stdout. */
static int run_quietly(int (*step)(struct series_session *), struct series_session *session)
{
    const int output = fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 0);
    const int sink = open("/dev/null", O_WRONLY | O_CLOEXEC);
    int code = EXIT_REFUSED;
    if (output >= 0 && sink >= 0 && dup2(sink, STDOUT_FILENO) >= 0) {
        code = step(session);
        (void)fflush(stdout);
        (void)dup2(output, STDOUT_FILENO);
    } else {
        complain("cannot redirect the output: %s", strerror(errno));
    }
    if (output >= 0) {
        (void)close(output);
    }
    if (sink >= 0) {
        (void)close(sink);
    }
    return code;
}

static struct drill *drill_of(const struct series_session *session)
{
    return CONTAINER_OF(unconst(session->arguments), struct drill, fetch);
}

static int fetch(struct series_session *session)
{
    return series_fetch_from(session, &drill_of(session)->is_damaged);
}

/* Otherwise the node would report success until its own verification reaches the damage. */
static int mark_damage(struct series_session *session)
{
    complain("verifying all backups, so that the node learns of the damage");
    return run_quietly(series_verify, session);
}

static int check_fetched(struct drill *drill, struct series_session *session)
{
    char error[BACKUP_ERROR_BYTES_MAX];
    struct backup_file backup;
    if (backup_open(fs_posix(), drill->path, &backup, error, sizeof(error)) != 0) {
        complain("%s", error);
        return EXIT_REFUSED;
    }
    drill->info = backup.info;
    find_id(drill, session);
    const bool is_checked =
        drill_folder_check_space(&drill->folder, backup.store_bytes + DRILL_NODE_BYTES) &&
        drill_contents_check(&backup, &drill->contents);
    backup_close(&backup);
    return is_checked ? 0 : EXIT_REFUSED;
}

static int run_steps(struct series_session *session)
{
    struct drill *drill = drill_of(session);
    if (session->count == 0) {
        return series_refuse_empty(session);
    }
    if (!drill_node_check_program(&drill->folder)) {
        return EXIT_REFUSED;
    }
    int code = run_quietly(fetch, session);
    if (code == 0) {
        code = check_fetched(drill, session);
    }
    if (code != 0) {
        return code;
    }
    drill->has_served = drill_node_run(&drill->folder, session->config);
    drill->has_report = drill->has_served || !stop_is_wanted();
    const bool is_whole =
        drill->contents.lost_file_count == 0 && drill->contents.finding_count == 0;
    return is_whole && drill->has_served ? EXIT_DONE : EXIT_REFUSED;
}

static void print_json(const struct drill *drill, int64_t age_s, bool is_whole)
{
    const struct drill_contents *contents = &drill->contents;
    printf("{\"id\":\"%s\",\"unixMs\":\"%" PRId64 "\",\"ageSeconds\":%" PRId64, drill->id,
           drill->info.taken_ms, age_s);
    printf(",\"accountCount\":%" PRIu64, contents->account_count);
    printf(",\"channelCount\":%" PRIu64, drill->info.channel_count);
    printf(",\"messageCount\":%" PRIu64, drill->info.message_count);
    printf(",\"fileCount\":%" PRIu64, contents->file_count);
    printf(",\"lostFileCount\":%" PRIu64, contents->lost_file_count);
    printf(",\"findingCount\":%" PRIu64, contents->finding_count);
    printf(",\"isWhole\":%s}\n", is_whole ? "true" : "false");
}

static void print_text(const struct drill *drill, int64_t age_s, bool is_whole)
{
    const struct drill_contents *contents = &drill->contents;
    char time[64], age[64];
    output_format_time((uint64_t)drill->info.taken_ms, time, sizeof(time));
    output_format_seconds((uint64_t)llabs(age_s), age, sizeof(age));
    printf("backup    %s\n", drill->id);
    if (drill->info.taken_ms == 0) {
        puts("age       unknown");
    } else {
        printf("age       %s%s (taken %s)\n", age, age_s < 0 ? " in the future" : "", time);
    }
    printf("accounts  %" PRIu64 "\n", contents->account_count);
    printf("channels  %" PRIu64 "\n", drill->info.channel_count);
    printf("messages  %" PRIu64 "\n", drill->info.message_count);
    printf("files     %" PRIu64 "\n", contents->file_count);
    if (is_whole) {
        puts("The backup is whole, and a node has started on it.");
    } else {
        printf("THE DRILL FAILED: lost files: %" PRIu64 "; inconsistent records: %" PRIu64
               "; the node %s\n",
               contents->lost_file_count, contents->finding_count,
               drill->has_served ? "has started" : "has failed");
    }
}

int drill_run(struct cluster *cluster, const struct arguments *arguments)
{
    if (arguments->config == NULL) {
        complain(
            "backup drill needs -config FILE, a node's configuration; see raftogramctl backup -h");
        return EXIT_USAGE;
    }
    /* A core file would keep decrypted data. */
    (void)setrlimit(RLIMIT_CORE, &(struct rlimit){0});
    struct drill drill = {.fetch = *arguments};
    if (!drill_folder_open(&drill.folder)) {
        return EXIT_REFUSED;
    }
    (void)snprintf(drill.path, sizeof(drill.path), "%s/" DRILL_BACKUP_NAME, drill.folder.path);
    drill.fetch.operands[0] = unconst("fetch");
    drill.fetch.operands[1] =
        arguments->operand_count > 1 ? arguments->operands[1] : unconst("latest");
    drill.fetch.operands[2] = drill.path;
    drill.fetch.operand_count = 3;
    drill.fetch.options |= OPTION(AS_IT_WAS);
    const int code = series_run(&drill.fetch, "fetching", run_steps);
    const bool is_removed = drill_folder_close(&drill.folder);
    if (drill.is_damaged) {
        (void)series_run(&drill.fetch, "verifying", mark_damage);
    }
    if (drill.has_report) {
        const int64_t age_s = (clock_wall_ms(clock_system()) - drill.info.taken_ms) / 1000;
        (arguments->is_json ? print_json : print_text)(&drill, age_s, code == EXIT_DONE);
    }
    return is_removed ? code : EXIT_REFUSED;
}
