/* export: writes conversations from a backup, for another chat system or for people to read. */
#include "base/clock.h"
#include "base/unconst.h"
#include "base/unnamed_file.h"
#include "chat/holds/participation.h"
#include "cli/complain.h"
#include "cli/output.h"
#include "cli/stop.h"
#include "cli/text.h"
#include "cluster/backup_save.h"
#include "export/files.h"
#include "export/formats.h"
#include "export/manifest.h"
#include "export/selection.h"
#include "export/sums.h"
#include "json/json.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <sys/param.h>
#include <unistd.h>

#define HOLD_WAIT_MS_MIN 1000 /* between two backups; it doubles */
#define HOLD_WAIT_MS_MAX 60000
#define HOLD_IS_SEARCHING (-1) /* in place of an exit code */
#define NOT_RECORDED "the export cannot be recorded as an admin event: "

static bool is_given(const struct arguments *arguments, option_set option)
{
    return (arguments->options & option) != 0;
}

static struct export_selection selection_of(const struct arguments *arguments)
{
    return (struct export_selection){
        .hold_id = arguments->hold_id,
        .user_ids = arguments->users.values,
        .user_count = arguments->users.count,
        .channel_ids = arguments->channel_ids.values,
        .channel_count = arguments->channel_ids.count,
        .since_ms = is_given(arguments, OPTION(SINCE)) ? arguments->since_unix_ms : INT64_MIN,
        .before_ms = is_given(arguments, OPTION(BEFORE)) ? arguments->before_unix_ms : INT64_MAX,
        .has_private = is_given(arguments, OPTION(PRIVATE) | OPTION(HOLD)),
        .has_deleted = is_given(arguments, OPTION(DELETED) | OPTION(HOLD)),
    };
}

static bool are_ids(const char *const *ids, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        const struct bytes id = bytes_of_text(ids[i]);
        if (id.size == 0 || id.size > STORE_ID_BYTES_MAX || !bytes_is_utf8(id)) {
            return false;
        }
    }
    return true;
}

static int check_usage(const struct arguments *arguments, const struct export_selection *selection)
{
    const char *out = arguments->operands[0];
    const char *error = NULL;
    if (arguments->format == NULL) {
        error = "export wants -format slack or -format html";
    } else if (out[0] == '\0' || strcmp(out, "-") == 0) {
        error = "OUT is the path of a new file or folder";
    } else if (selection->hold_id != NULL && selection->user_count + selection->channel_count > 0) {
        error = "-hold selects all that the hold covers, and cannot have -user or -channel";
    } else if (selection->user_count > PARTICIPANTS_MAX) {
        static_assert(PARTICIPANTS_MAX == 2048);
        error = "-user may be given at most 2048 times";
    } else if (!are_ids(selection->user_ids, selection->user_count)) {
        error = "the id of -user is empty, too long, or not UTF-8";
    } else if (!are_ids(&selection->hold_id, selection->hold_id != NULL)) {
        error = "the id of -hold is empty, too long, or not UTF-8";
    } else if (arguments->backup != NULL && arguments->backup[0] == '\0') {
        error = "the path of -backup is empty";
    } else if (selection->since_ms >= selection->before_ms) {
        error = "-since must be earlier than -before";
    }
    if (error != NULL) {
        complain("%s; see raftogramctl export -h", error);
    }
    return error != NULL ? EXIT_USAGE : 0;
}

static int refuse_target(const struct export_target *target, int error)
{
    complain("%s: %s", target->path,
             error == EEXIST ? "it exists already, and an export replaces nothing"
                             : strerror(error));
    return EXIT_REFUSED;
}

/* ---- the result ---- */

static void print_counts(const struct export_source *source, const char *path, bool is_json)
{
    struct export_count rows[EXPORT_COUNTS];
    export_list_counts(source, rows);
    SCOPED(buf) text = {};
    buf_append_text(&text, is_json ? "{\"path\":" : "exported to        ");
    if (is_json) {
        json_append_string(&text, bytes_of_text(path));
    } else {
        text_append_printable(&text, bytes_of_text(path));
    }
    for (size_t i = 0; i < EXPORT_COUNTS; i++) {
        if (is_json) {
            buf_printf(&text, ",\"%s\":%" PRIu64, rows[i].member, rows[i].count);
        } else {
            buf_printf(&text, "\n%-18s %" PRIu64, rows[i].label, rows[i].count);
        }
    }
    buf_append_text(&text, is_json ? "}\n" : "\n");
    output_json_text(buf_text(&text));
}

static int report(const struct export_source *source, const struct arguments *arguments,
                  const char *path)
{
    const uint64_t trashed_count = source->omitted[OMITTED_TRASHED_CHANNELS].count;
    const uint64_t bucket_count = source->omitted[OMITTED_FILES_IN_BUCKET].count;
    const uint64_t lost_count = source->omitted[OMITTED_LOST_FILES].count;
    print_counts(source, path, arguments->is_json);
    if (source->is_hold_incomplete) {
        complain("the hold had not found all its conversations, so the export has looked for its "
                 "people's conversations in the backup");
    }
    if (!source->selection.has_private && source->selection.channel_count == 0) {
        complain("private channels and direct conversations are left out: -private adds them");
    }
    if (trashed_count > 0) {
        complain("channels in the trash are left out (%" PRIu64 "): -deleted adds them",
                 trashed_count);
    }
    if (bucket_count > 0) {
        complain("files in S3 are missing (%" PRIu64 "): %s, or give -backup a file that "
                 "has their contents",
                 bucket_count, arguments->backup != NULL ? "leave out -backup" : "try again");
    }
    if (lost_count > 0) {
        complain("the objects of files are missing from S3, or damaged (%" PRIu64
                 "): " EXPORT_MANIFEST_NAME " lists them",
                 lost_count);
    }
    return bucket_count + lost_count > 0 ? EXIT_INCOMPLETE : EXIT_DONE;
}

/* ---- the steps ---- */

/* Before the upgrade is finalized, and on a full disk, the cluster cannot store the event. That
 * must not keep anybody from their data. */
static int record_event(struct cluster *cluster, const struct export_source *source,
                        const char *format)
{
    const struct export_selection *selection = &source->selection;
    if (chat_command_format(source->chat) < COMMAND_EVIDENCE_FORMAT) {
        complain(NOT_RECORDED "the upgrade is not finalized");
        return 0;
    }
    Raftogram__V1__ExportRequest request = RAFTOGRAM__V1__EXPORT_REQUEST__INIT;
    request.format = unconst(format);
    request.hold_id = unconst(selection->hold_id != NULL ? selection->hold_id : "");
    request.user_ids = (char **)unconst((const void *)selection->user_ids);
    request.n_user_ids = selection->user_count;
    request.channel_ids = (char **)unconst((const void *)selection->channel_ids);
    request.n_channel_ids = selection->channel_count;
    request.has_private = selection->has_private;
    request.has_deleted = selection->has_deleted;
    if (selection->since_ms != INT64_MIN) {
        request.since_case = RAFTOGRAM__V1__EXPORT_REQUEST__SINCE_SINCE_UNIX_MS;
        request.since_unix_ms = selection->since_ms;
    }
    if (selection->before_ms != INT64_MAX) {
        request.before_case = RAFTOGRAM__V1__EXPORT_REQUEST__BEFORE_BEFORE_UNIX_MS;
        request.before_unix_ms = selection->before_ms;
    }
    struct answer refusal = {0};
    const int code =
        CLUSTER_CALL(cluster, CALL_REPEATABLE, "Export", &request.base, NULL, .refusal = &refusal);
    if (refusal.code == GRPC_STATUS_OK) {
        return code;
    }
    complain(NOT_RECORDED "%s (%s)", refusal.message, refusal.reason);
    return strcmp(refusal.reason, "DISK_FULL") == 0 ? 0 : EXIT_REFUSED;
}

static int write_target(struct export_source *source, struct cluster *cluster,
                        const struct arguments *arguments, struct export_target *target)
{
    struct timeline timeline;
    export_sums_open(source, target->parent);
    if (cluster != NULL) {
        export_files_open(source, cluster, arguments, target->parent);
    }
    timeline_open(&timeline, source, target->parent);
    if (!source->has_failed) {
        (target->is_folder ? export_write_html : export_write_slack)(&timeline, target);
    }
    timeline_close(&timeline);
    export_files_close(source);
    export_sums_close(source);
    export_source_check_stop(source);
    if (source->has_failed) {
        return EXIT_REFUSED;
    }
    const int error = export_target_commit(target);
    return error != 0 ? refuse_target(target, error) : report(source, arguments, target->path);
}

static int export_source(struct export_source *source, struct cluster *cluster,
                         const struct arguments *arguments, struct export_target *target)
{
    if (cluster != NULL && export_is_hold_searching(source)) {
        return HOLD_IS_SEARCHING;
    }
    export_select(source);
    if (source->has_failed) {
        return EXIT_REFUSED;
    }
    const int code = cluster != NULL ? record_event(cluster, source, arguments->format) : 0;
    return code != 0 ? code : write_target(source, cluster, arguments, target);
}

/* `cluster` is that of a temporary backup, or else NULL. */
static int export_backup(struct cluster *cluster, const struct arguments *arguments,
                         const char *backup_path, struct export_target *target)
{
    struct export_source source = {.selection = selection_of(arguments)};
    export_source_open(&source, backup_path);
    const int code =
        source.has_failed ? EXIT_REFUSED : export_source(&source, cluster, arguments, target);
    export_source_close(&source);
    return code;
}

/* The backup holds everything, so it never gets a name. */
static int export_new_backup(struct cluster *cluster, const struct arguments *arguments,
                             struct export_target *target)
{
    const int fd = unnamed_file_create(target->parent);
    if (fd < 0) {
        complain("cannot write a temporary file in %s: %s", target->parent, strerror(errno));
        return EXIT_REFUSED;
    }
    int code = backup_save_to(cluster, arguments, target->parent, fd);
    if (code == 0) {
        char path[sizeof("/proc/self/fd/2147483647")];
        (void)snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
        code = export_backup(cluster, arguments, path, target);
    }
    (void)close(fd);
    return code;
}

/* With the permission `backup` alone, only another backup tells whether a hold is complete. */
static int export_cluster(struct cluster *cluster, const struct arguments *arguments,
                          struct export_target *target)
{
    int code;
    for (int wait_ms = HOLD_WAIT_MS_MIN;
         (code = export_new_backup(cluster, arguments, target)) == HOLD_IS_SEARCHING;
         wait_ms = MIN(2 * wait_ms, HOLD_WAIT_MS_MAX)) {
        if (wait_ms == HOLD_WAIT_MS_MIN) {
            complain("waiting until the hold has found all its conversations");
        }
        const uint64_t until_ns =
            clock_monotonic_ns(clock_system()) + (uint64_t)wait_ms * NS_PER_MS;
        while (!stop_is_wanted() && clock_monotonic_ns(clock_system()) < until_ns) {
            stop_wait(HOLD_WAIT_MS_MIN);
        }
        if (stop_is_wanted()) {
            complain("interrupted: nothing was exported");
            return EXIT_REFUSED;
        }
    }
    return code;
}

static int run_export(struct cluster *cluster, const struct arguments *arguments)
{
    const struct export_selection selection = selection_of(arguments);
    char path[PATH_MAX];
    char backup_path[PATH_MAX];
    int code = check_usage(arguments, &selection);
    if (code == 0) {
        code = arguments_expand_path(arguments->operands[0], path);
    }
    if (code == 0 && arguments->backup != NULL) {
        code = arguments_expand_path(arguments->backup, backup_path);
    }
    if (code == 0) {
        code = stop_catch();
    }
    if (code != 0) {
        return code;
    }
    (void)signal(SIGXFSZ, SIG_IGN); /* the write fails instead, and the rest is removed */
    struct export_target target;
    const int error = export_target_open(&target, path, strcmp(arguments->format, "html") == 0);
    if (error != 0) {
        code = refuse_target(&target, error);
    } else if (arguments->backup != NULL) {
        code = export_backup(NULL, arguments, backup_path, &target);
    } else {
        code = export_cluster(cluster, arguments, &target);
    }
    export_target_close(&target);
    return code;
}

static bool needs_cluster(const struct arguments *arguments)
{
    return arguments->backup == NULL;
}

const struct verb verb_export = {
    .name = "export",
    .synopsis = "-format slack|html OUT",
    .summary = "Writes conversations as a Slack export or as web pages",
    .help =
        "It reads a backup. Without -backup it takes a temporary one beside OUT, gets files in S3\n"
        "through a node, and records an admin event. All that needs only the permission backup.\n"
        "OUT must not exist, and appears only when it is complete. It has SHA256SUMS, and\n"
        "export.json, which says what was left out. If files are missing, the exit code is 4.\n"
        "\n"
        "  -format slack  a zip in the layout of Slack's export, which import slack also reads\n"
        "  -format html   a folder of pages for a browser, with earlier versions of edited texts\n"
        "  -backup FILE   read this backup, without a cluster; for files in S3, one from backup "
        "fetch\n"
        "  -private       also private channels and direct conversations\n"
        "  -user ID       only conversations that this person was ever in, or has written or\n"
        "                 reacted in; may be repeated\n"
        "  -channel ID    only this conversation; may be repeated\n"
        "  -hold ID       all that this hold covers, with -private and -deleted; it waits until\n"
        "                 the hold is complete\n"
        "  -since TIME    only messages written, edited, reacted to or deleted from this time on\n"
        "                 (2026-03-01, 90d; UTC by default), and the first ones of their threads\n"
        "  -before TIME   the same, before this time\n"
        "  -deleted       also all that a hold has kept, and channels in the trash\n"
        "\n"
        "Examples:\n"
        "  raftogramctl export -format slack everything.zip -private\n"
        "  raftogramctl export -format html case-17 -hold case-17\n"
        "  raftogramctl export -format html spring -private -user ann -user bob \\\n"
        "      -since 2026-03-01 -before 2026-07-01\n",
    .operands_min = 1,
    .operands_max = 1,
    .options = OPTION(FORMAT) | OPTION(BACKUP) | OPTION(USER) | OPTION(CHANNEL) | OPTION(SINCE) |
               OPTION(BEFORE) | OPTION(PRIVATE) | OPTION(DELETED) | OPTION(HOLD),
    .single_options = OPTION(FORMAT) | OPTION(SINCE) | OPTION(BEFORE),
    .repeated_options = OPTION(CHANNEL),
    .formats = {"slack", "html"},
    .is_user_an_id = true,
    .is_local = true,
    .needs_cluster = needs_cluster,
    .run = run_export,
};
