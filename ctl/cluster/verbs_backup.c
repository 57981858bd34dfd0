/* backup: saves one from a cluster, and reads files without one. */
#include "backup/backup.h"
#include "backups/backup_now.h"
#include "backups/backup_status.h"
#include "backups/drill.h"
#include "backups/series_actions.h"
#include "base/progress.h"
#include "cli/complain.h"
#include "cli/output.h"
#include "cli/stop.h"
#include "cli/text.h"
#include "cluster/backup_export.h"
#include "cluster/backup_findings.h"
#include "cluster/backup_info.h"
#include "cluster/backup_save.h"
#include "raftogram/v1/messaging.pb-c.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* ---- info, verify ---- */

static int look(void *context)
{
    progress_advance(context, SNAPSHOT_CHUNK_BYTES);
    return 0;
}

static int check(struct backup_file *backup, char *error, size_t error_size)
{
    struct progress progress = {0};
    const struct backup_watch watch = {.look = look, .context = &progress};
    progress_begin(&progress, "reading", backup->bytes);
    int rc = backup_check_chunks(backup, &watch, error, error_size);
    progress_end(&progress);
    if (rc == 0) {
        progress_begin(&progress, "checking the rows", 0);
        rc = backup_check_rows(backup, &watch, error, error_size);
        progress_end(&progress);
    }
    return rc == 0 ? backup_warn_of_findings(backup, error, error_size) : rc;
}

/* ---- the verb ---- */

static int run_file(const char *what, const char *path, const char *files_path,
                    const struct arguments *arguments)
{
    char error[BACKUP_ERROR_BYTES_MAX] = "";
    struct backup_file backup;
    int rc = backup_open(fs_posix(), path, &backup, error, sizeof(error));
    if (rc != 0) {
        complain("%s", error);
        return EXIT_REFUSED;
    }
    if (strcmp(what, "verify") == 0) {
        rc = check(&backup, error, sizeof(error));
    } else if (strcmp(what, "export") == 0) {
        output_make_private();
        rc = backup_export(&backup, files_path, arguments->is_all, error, sizeof(error));
    }
    if (rc != 0) {
        complain("%s", error);
    } else if (strcmp(what, "export") != 0) {
        backup_print_info(&backup, arguments->is_json, "");
    }
    backup_close(&backup);
    return rc == 0 ? EXIT_DONE : EXIT_REFUSED;
}

static int run_on_file(struct cluster *cluster, const struct arguments *arguments)
{
    const char *what = arguments->operands[0];
    char path[PATH_MAX];
    char files_path[PATH_MAX];
    bool has_files = arguments->files_dir != NULL;
    if ((has_files || arguments->is_all) && strcmp(what, "export") != 0) {
        complain("%s goes with backup export only; see raftogramctl backup -h",
                 has_files ? "-files" : "-all");
        return EXIT_USAGE;
    }
    int code = arguments_expand_path(arguments->operands[1], path);
    if (code == 0 && has_files) {
        code = arguments_expand_path(arguments->files_dir, files_path);
    }
    if (code != 0) {
        return code;
    }
    if (strcmp(what, "save") == 0) {
        return backup_save(cluster, arguments, path);
    }
    return run_file(what, path, has_files ? files_path : NULL, arguments);
}

/* Returns NULL unless the action works on the destination of a configuration. */
static const struct action *find_series_action(const struct arguments *arguments)
{
    static const struct action drill = {"drill",  "[ID]", 0, 1, OPTION(CONFIG) | OPTION(CLUSTER),
                                        drill_run};
    return action_find(&drill, 1, arguments) != NULL ? &drill : series_find_action(arguments);
}

static int run_backup(struct cluster *cluster, const struct arguments *arguments)
{
    static const struct action actions[] = {
        {"now", "", 0, 0, 0, backup_now},
        {"own", "", 0, 0, OPTION(YES), backup_own},
        {"series", "", 0, 0, 0, backup_series},
        {"save", "FILE|-", 1, 1, OPTION(ALL) | OPTION(FILES) | OPTION(WITHOUT_S3_FILES),
         run_on_file},
        {"info", "FILE", 1, 1, OPTION(ALL) | OPTION(FILES), run_on_file},
        {"verify", "FILE", 1, 1, OPTION(ALL) | OPTION(FILES), run_on_file},
        {"export", "FILE", 1, 1, OPTION(ALL) | OPTION(FILES), run_on_file},
    };
    const struct action *action = find_series_action(arguments);
    if (action != NULL) {
        return action_run(action, NULL, arguments);
    }
    action = action_find(actions, sizeof(actions) / sizeof(actions[0]), arguments);
    if (action != NULL) {
        return action_run(action, cluster, arguments);
    }
    complain("backup is followed by now, own, series, list, fetch, drill, prune, save, info, "
             "verify or export, "
             "not by \"%s\"; see raftogramctl backup -h",
             arguments->operands[0]);
    return EXIT_USAGE;
}

static bool needs_cluster(const struct arguments *arguments)
{
    return find_series_action(arguments) == NULL;
}

const struct verb verb_backup = {
    .name = "backup",
    .synopsis = "now|own|series | list|fetch|verify|drill|prune -config FILE | "
                "save|info|verify|export FILE",
    .summary = "Manages automatic backups and backup files",
    .help =
        "now takes an automatic backup at once, and waits until it is complete: into the bucket,\n"
        "or into every node's folder. own does the same, and first makes this cluster the one "
        "that\n"
        "prunes them, which a moved or copied one is not.\n"
        "series prints the name of the running cluster's series, for -cluster.\n"
        "\n"
        "With -config, these work on the destination in a node's section backups, without a\n"
        "cluster. Run them with sudo, or as the node's user:\n"
        "  list                 prints the complete backups, oldest first\n"
        "  fetch ID|latest OUT  writes one as a file for raftogram -restore, with its files in "
        "S3.\n"
        "                       It adds the restrictions of the newest one, and lists them\n"
        "  verify               reads them all: exit code 1 on damage, which the next backup "
        "avoids\n"
        "  drill [ID]           restores the latest, or ID, in $TMPDIR or /var/tmp, checks its\n"
        "                       records and files, and starts an isolated node on it: exit code 0\n"
        "                       only if all is whole. It is safe beside the running node\n"
        "  prune                applies backups.keep, and frees what no backup needs\n"
        "\n"
        "save asks the first given address that answers, leader or not. The backup has everything\n"
        "that was acknowledged before. It gets its name when it is complete, synced and read\n"
        "again. With - it goes to stdout; exit code 0 says that it is complete. It includes the\n"
        "files in S3, which with - pass through $TMPDIR or /var/tmp, after the store. If S3 has "
        "lost\n"
        "some, save writes the rest, names them, and exits with 4.\n"
        "info prints what a file is. verify also reads every row and checksum: exit code 1 when a\n"
        "byte is missing or wrong. export prints one JSON object a line, with the type channel,\n"
        "message, object (where a file is in S3), key or hook (without its secret). These three\n"
        "need no cluster.\n"
        "verify warns of records that contradict each other, and then still exits with 0.\n"
        "\n"
        "  -config FILE  a node's configuration, which names the destination\n"
        "  -cluster ID   whose backups, if several clusters have some there\n"
        "  -before TIME  prune also removes all earlier backups, except the newest intact one.\n"
        "                With -cluster, it offers to end that series entirely, if another series\n"
        "                there has a newer intact backup\n"
        "  -yes          does not ask; own needs it without a terminal. With -cluster, prune\n"
        "                ends that series\n"
        "  -skip-damaged fetch writes all that can be read, names what is lost, and exits with 4\n"
        "  -without-s3-files\n"
        "                save writes only the descriptions of files in S3, not their contents\n"
        "  -as-it-was    fetch leaves out the restrictions of the newest backup, so that "
        "disabled,\n"
        "                erased and removed people are back. For undoing such a mistake\n"
        "  -all          export also prints accounts, members, preferences, read marks and the\n"
        "                like, but no passwords, tokens or other secrets\n"
        "  -files DIR    export also writes the files of the messages to DIR, each named by its "
        "id\n"
        "\n"
        "Examples:\n"
        "  raftogramctl backup now\n"
        "  raftogramctl backup list -config /etc/raftogram/raftogram.yaml\n"
        "  raftogramctl backup fetch latest new.backup -config /etc/raftogram/raftogram.yaml\n"
        "  raftogramctl backup drill -config /etc/raftogram/raftogram.yaml\n"
        "  raftogramctl backup save monday.backup\n"
        "  raftogramctl backup verify monday.backup\n"
        "  raftogramctl backup export monday.backup | jq -c 'select(.type==\"key\")'\n"
        "  raftogramctl backup export monday.backup -files attachments > monday.jsonl\n",
    .operands_min = 1,
    .operands_max = 3,
    .options = OPTION(ALL) | OPTION(FILES) | OPTION(CONFIG) | OPTION(CLUSTER) | OPTION(BEFORE) |
               OPTION(YES) | OPTION(SKIP_DAMAGED) | OPTION(WITHOUT_S3_FILES) | OPTION(AS_IT_WAS),
    .is_local = true,
    .needs_cluster = needs_cluster,
    .first_operand = "now|own|series|list|fetch|drill|prune|save|info|verify|export",
    .run = run_backup,
};
