/* import: people, channels and history from the export of another chat system, or one channel from
 * a backup. */
#include "base/progress.h"
#include "cli/complain.h"
#include "cli/prompt.h"
#include "import/accounts.h"
#include "import/backup/comeback.h"
#include "import/channels.h"
#include "import/emoji.h"
#include "import/expiry.h"
#include "import/exposure.h"
#include "import/garbled.h"
#include "import/history.h"
#include "import/invalid_text.h"
#include "import/restrictions.h"
#include "import/space.h"
#include "verbs.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

/* Of each call, without -timeout. It leaves time for a restart of the cluster. */
#define TIMEOUT_MS_DEFAULT 30000

static int show_reading(void *context, uint64_t done, uint64_t total)
{
    struct progress *progress = context;
    progress->total = total;
    progress_show(progress, done < total ? done : total);
    return 0;
}

static bool is_of_backup(const struct importer *importer)
{
    return strcmp(importer->format, "backup") == 0;
}

static bool has_yes(const struct importer *importer)
{
    return (importer->arguments->options & OPTION(YES)) != 0;
}

/* A job in the background would be stopped if it read the terminal. */
static bool can_ask(void)
{
    const pid_t foreground = tcgetpgrp(STDIN_FILENO);
    return prompt_has_terminal() && (foreground < 0 || foreground == getpgrp());
}

/* `summary` stands in for the explanation on stderr, if that is not the terminal. */
static int ask(const char *summary, const char *question)
{
    SCOPED(buf) reply = {};
    if (isatty(STDERR_FILENO) != 1) { /* it may be a file that nobody is watching */
        (void)dprintf(STDIN_FILENO, "%s; see the warnings on stderr. %s: ", summary, question);
    }
    int code = prompt_line(question, &reply);
    if (code == 0 && strcasecmp(buf_text(&reply), "yes") != 0 &&
        strcasecmp(buf_text(&reply), "y") != 0) {
        complain("nothing was imported");
        code = EXIT_REFUSED;
    }
    return code;
}

/* A later import does not repair a text, so nothing is replaced without consent. */
static int ask_about_invalid_text(const struct importer *importer, const char *path)
{
    if (source_contents(importer->source)->invalid_file_count == 0 || has_yes(importer)) {
        return 0;
    }
    invalid_text_explain(importer, path);
    if (can_ask()) {
        return ask("The export is not UTF-8",
                   "Import it as it is, with U+FFFD in place of those bytes? (yes/no)");
    }
    complain("nothing was imported; convert the export, or pass -yes to replace those bytes with "
             "U+FFFD");
    return EXIT_REFUSED;
}

/* `options` needs only the spelling of the keys. */
static int read_export(const struct importer *importer, const char *path,
                       struct source_options options, struct source **out)
{
    struct progress progress;
    options.format = importer->format;
    options.path = path;
    options.team = importer->arguments->team;
    options.makes_private = (importer->arguments->options & OPTION(PRIVATE)) != 0;
    options.on_progress = show_reading;
    options.context = &progress;
    struct export_error error;
    progress_begin(&progress, "reading", 0);
    int rc = source_open(&options, out, &error);
    progress_end(&progress);
    if (rc != 0) {
        complain("%s: %s", path, error.text);
        return EXIT_REFUSED;
    }
    return 0;
}

/* Replaces the source if the cluster knows its keys as an earlier import has spelled them. */
static int adopt_earlier_keys(struct importer *importer, const char *path)
{
    const struct source_contents *contents = source_contents(importer->source);
    struct source *earlier = NULL;
    bool has_earlier_names = false;
    int code = 0;
    if (garbled_has_lost_bytes(contents)) {
        code = read_export(importer, path, (struct source_options){.keeps_earlier_names = true},
                           &earlier);
    }
    if (earlier != NULL) {
        code = garbled_has_earlier_names(importer, contents, source_contents(earlier),
                                         &has_earlier_names);
    }
    if (has_earlier_names) {
        source_close(importer->source);
        importer->source = earlier;
        return code;
    }
    source_close(earlier);

    bool is_garbled = false;
    code = code != 0 ? code : garbled_is_needed(importer, contents, &is_garbled);
    if (!is_garbled) {
        return code;
    }
    source_close(importer->source);
    importer->source = NULL;
    return read_export(importer, path, (struct source_options){.garbles_keys = true},
                       &importer->source);
}

static int open_export(struct importer *importer, const char *path)
{
    int code = read_export(importer, path, (struct source_options){0}, &importer->source);
    code = code != 0 ? code : ask_about_invalid_text(importer, path);
    return code != 0 ? code : adopt_earlier_keys(importer, path);
}

static int open_source(struct importer *importer, const char *path)
{
    int code = is_of_backup(importer) ? comeback_open(importer, path) : open_export(importer, path);
    if (code != 0) {
        return code;
    }
    const struct source_contents *contents = source_contents(importer->source);
    for (size_t i = 0; i < contents->skip_count; i++) {
        const struct source_skip *skip = &contents->skips[i];
        struct report *report = &importer->report;
        report_tally(report, skip->is_altered ? &report->altered : &report->skipped, skip->reason,
                     skip->count, skip->example);
    }
    importer->contents = contents;
    return 0;
}

static int print_report(struct importer *importer)
{
    struct report *report = &importer->report;
    if (importer->arguments->is_json) {
        report_print_json(report, importer->is_dry_run);
    } else {
        report_print(report, importer->is_dry_run, buf_text(&importer->web_url));
    }
    report_print_reminder(report, importer->arguments->is_json ? stderr : stdout);
    (void)fflush(stdout);
    if (report->is_incomplete) {
        return importer_fail_without_memory();
    }
    if (report->space.short_nodes.size > 0) {
        complain("the import would not start, because a node does not have enough space");
        return EXIT_REFUSED;
    }
    if (importer->is_exposing) {
        complain("the import would not start: see the first lines for the choices");
        return EXIT_REFUSED;
    }
    if (report->refused_channels > 0) {
        complain("%" PRIu64 " channel%s refused: see the first lines for what helps",
                 report->refused_channels, report->refused_channels == 1 ? " was" : "s were");
        return EXIT_REFUSED;
    }
    return EXIT_DONE;
}

static int run_steps(struct importer *importer, struct carrier *carrier)
{
    const struct source_contents *contents = importer->contents;
    importer->accounts = calloc(contents->person_count + 1, sizeof(*importer->accounts));
    importer->channels = calloc(contents->conversation_count + 1, sizeof(*importer->channels));
    if (importer->accounts == NULL || importer->channels == NULL) {
        return importer_fail_without_memory();
    }
    int code = import_channels_rename(importer);
    if (is_of_backup(importer)) {
        code = code != 0 ? code : comeback_prepare(importer);
    } else {
        code = code != 0 ? code : import_accounts(importer);
        code = code != 0 ? code : import_channels(importer);
        importer->is_exposing = code == 0 && exposure_explain(importer);
        code = code != 0 || importer->is_rehearsal ? code : import_restrictions(importer);
    }
    if (code == 0 && importer->is_rehearsal && importer->is_exposing) {
        complain("nothing was imported");
        return EXIT_REFUSED;
    }
    const bool needs_history = !importer->is_partial || !has_yes(importer);
    return code == 0 && needs_history ? import_history(importer, carrier) : code;
}

/* Leaves the source open. */
static void finish_steps(struct importer *importer)
{
    for (size_t i = 0; importer->channels != NULL && i < importer->contents->conversation_count;
         i++) {
        free(importer->channels[i].id);
        buf_finish(&importer->channels[i].exposing_id);
    }
    free(importer->channels);
    free(importer->accounts);
    buf_finish(&importer->web_url);
    report_finish(&importer->report);
}

/* After a complete rehearsal. */
static int check_space(struct importer *importer)
{
    struct space_report *space = &importer->report.space;
    const int code = space_fill_report(importer);
    if (code != 0 || space->short_nodes.size == 0) {
        return code;
    }
    (void)fputs(buf_text(&space->text), stderr);
    complain("nothing was imported, because a node does not have enough space");
    return EXIT_REFUSED;
}

/* Finds what must be known before the first write: whether the import exposes a channel, whether it
 * fits, and whether messages would lose their times. That cannot be repaired, so a person is asked.
 */
static int rehearse(struct importer *importer, struct carrier *carrier, bool *has_asked)
{
    const bool is_sure_to_fit = space_fits_everything(importer);
    const struct importer real = *importer; /* the carrier points to `importer` */
    importer->is_dry_run = importer->is_rehearsal = true;
    importer->is_partial = is_sure_to_fit;
    importer->report = (struct report){0};
    int code = run_steps(importer, carrier);
    code = code != 0 || is_sure_to_fit ? code : check_space(importer);
    *has_asked = code == 0 && !has_yes(importer) && import_channels_warn_of_late(importer);
    finish_steps(importer);
    *importer = real;
    if (!*has_asked) {
        return code;
    }
    if (can_ask()) {
        return ask("Messages may lose their dates", "Import them anyway? (yes/no)");
    }
    complain("nothing was imported; pass -yes to import these messages although they may lose "
             "their dates");
    return EXIT_REFUSED;
}

/* Whatever can be wrong with the command is found before the first write. */
static int import_export(struct importer *importer, struct carrier *carrier, const char *path)
{
    bool has_asked = false;
    int code = import_accounts_probe(importer);
    code = code != 0 ? code : open_source(importer, path);
    code = code != 0 ? code : expiry_warn(importer);
    if (code == 0 && !importer->is_dry_run) {
        code = rehearse(importer, carrier, &has_asked);
    }
    code = code != 0 ? code : run_steps(importer, carrier);
    code = code != 0 ? code : import_emoji(importer, carrier);
    code = code == 0 && importer->is_dry_run ? space_fill_report(importer) : code;
    if (code != 0 && importer->report.users > 0 && !importer->is_dry_run) {
        complain("the import is incomplete; the same command continues it");
    }
    if (code == 0 && !has_asked) {
        (void)import_channels_warn_of_late(importer);
    }
    return code != 0 ? code : print_report(importer);
}

static int check_flags(const struct importer *importer)
{
    const char *format = importer->format;
    const bool is_slack = strcmp(format, "slack") == 0;
    if (!is_slack && !is_of_backup(importer) && strcmp(format, "mattermost") != 0) {
        complain("import reads slack, mattermost or backup, not \"%s\"; see raftogramctl import -h",
                 format);
        return EXIT_USAGE;
    }
    const option_set foreign =
        importer->arguments->options &
        (is_of_backup(importer) ? OPTION(USER) | OPTION(TEAM) | OPTION(FILES_TOKEN_FILE) |
                                      OPTION(FILES_ORIGIN) | OPTION(PRIVATE) | OPTION(KEEP_ACCESS)
                                : OPTION(CHANNEL) | (is_slack ? OPTION(TEAM) : 0));
    if (foreign != 0) {
        complain("import %s does not take -%s; see raftogramctl import -h", format,
                 flag_of_options(foreign)->name);
        return EXIT_USAGE;
    }
    if (is_of_backup(importer) && importer->arguments->channel == NULL) {
        complain("import backup needs -channel ID; raftogram -restore brings back a whole backup");
        return EXIT_USAGE;
    }
    return 0;
}

static int run_import(struct cluster *cluster, const struct arguments *arguments)
{
    struct importer importer = {
        .cluster = cluster,
        .arguments = arguments,
        .format = arguments->operands[0],
        .is_dry_run = (arguments->options & OPTION(DRY_RUN)) != 0,
    };
    struct carrier *carrier = NULL;
    char path[PATH_MAX];
    const char *roles = arguments->roles != NULL ? arguments->roles : ROLES_DEFAULT;
    int code = check_flags(&importer);
    code = code != 0 ? code : arguments_expand_path(arguments->operands[1], path);
    code = code != 0 ? code : roles_split(roles, &importer.roles);
    code = code != 0 ? code : carrier_create(&importer, &carrier);
    code = code != 0 ? code : cluster_reach(cluster);
    if (code == 0) {
        cluster_set_timeout(cluster,
                            arguments->has_timeout ? arguments->timeout_ms : TIMEOUT_MS_DEFAULT);
        code = import_export(&importer, carrier, path);
    }
    carrier_destroy(carrier);
    finish_steps(&importer);
    source_close(importer.source);
    comeback_close(importer.comeback);
    return code;
}

const struct verb verb_import = {
    .name = "import",
    .synopsis = "slack|mattermost|backup PATH [-dry-run]",
    .summary = "Imports people, channels and history",
    .help =
        "PATH is an export, as a zip or a folder. With backup it is a backup file, of which one\n"
        "channel comes back as a new one.\n"
        "\n"
        "  -channel ID             with backup: that channel\n"
        "  -dry-run                show what would be made, renamed and left out\n"
        "  -rename OLD=NEW         import the channel OLD as NEW; may be repeated\n"
        "  -user SOURCE=ID         the person with this name or id in the export is the existing\n"
        "                          account ID; may be repeated\n"
        "  -roles R                roles of new accounts (default member); guests get none\n"
        "  -team NAME              the team, if a Mattermost export has several\n"
        "  -private                import public channels as private ones, with their members\n"
        "  -keep-access            only name those who have left or become guests, and leave\n"
        "                          open the channels that have become private, or that are\n"
        "                          public in only one of several workspaces\n"
        "  -files-token-file FILE  a token for emoji, and for files whose links have none\n"
        "  -files-origin URL,...   the hosts that get this token\n"
        "                          (default https://files.slack.com)\n"
        "  -yes                    do not ask: bytes that are not UTF-8 become U+FFFD, and\n"
        "                          late messages may lose their dates\n"
        "\n"
        "It needs the permission users. A run that is repeated, also with a later export, adds\n"
        "what is missing. It first restricts those who have left the source or one of its\n"
        "channels, or have become guests. -timeout limits each call (default 30s). Skipped\n"
        "records leave the exit code 0; it is 1 if a channel is refused. Afterwards, the verb\n"
        "invite lets people in. Messages that would lose their dates need a yes on a terminal,\n"
        "or -yes. So does an export that is not UTF-8, or UTF-16 with a byte order mark.\n"
        "\n"
        "Examples:\n"
        "  raftogramctl import slack export.zip -dry-run\n"
        "  raftogramctl import slack export.zip -user ann.lee=ann -files-token-file slack.token\n"
        "  raftogramctl import mattermost export.zip -team sales -rename town-square=general\n"
        "  raftogramctl import backup monday.backup -channel plans -rename plans=old-plans\n",
    .operands_min = 2,
    .operands_max = 2,
    .options = OPTION(DRY_RUN) | OPTION(RENAME) | OPTION(USER) | OPTION(ROLES) | OPTION(TEAM) |
               OPTION(FILES_TOKEN_FILE) | OPTION(FILES_ORIGIN) | OPTION(CHANNEL) | OPTION(YES) |
               OPTION(PRIVATE) | OPTION(KEEP_ACCESS),
    .first_operand = "slack|mattermost|backup",
    .run = run_import,
};
