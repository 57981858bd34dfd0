/* upgrade: shows what the nodes run, and ends the rollback to earlier releases. */
#include "cli/action.h"
#include "cli/complain.h"
#include "cli/output.h"
#include "cli/prompt.h"
#include "cli/text.h"
#include "cluster/upgrade_view.h"
#include "verbs.h"
#include "json/json.h"

#include <stdio.h>

/* ---- status ---- */

static bool is_open(const Raftogram__V1__UpgradeStatus *upgrade)
{
    return upgrade->rollback_release[0] != '\0';
}

static bool is_limited(const struct upgrade_node *node)
{
    return node->upgrade != NULL && node->upgrade->is_limited;
}

static void add_supported_format(struct table *table, const struct upgrade_node *node)
{
    char text[128] = "unknown";
    if (is_limited(node)) {
        snprintf(text, sizeof(text), "%u (max_format)", node->supported_format);
    } else if (node->supported_format != 0) {
        snprintf(text, sizeof(text), "%u%s%s%s", node->supported_format,
                 node->release[0] != '\0' ? " like " : "", node->release,
                 node->status == NULL ? " (last seen)" : "");
    }
    table_add_text(table, text);
}

static void add_node(struct table *table, const struct upgrade_node *node)
{
    const Raftogram__V1__StatusResponse *status = node->status;
    table_add_text(table, node->member->node_id);
    table_add_text(table, status != NULL ? status->version : "unreachable");
    table_add_text(table, status != NULL && status->commit[0] != '\0' ? status->commit : "-");
    add_supported_format(table, node);
    if (node->upgrade == NULL) {
        table_add_text(table, "-");
        table_add_text(table, "-");
    } else {
        table_add_number(table, node->upgrade->used_format);
        table_add_text(table, is_open(node->upgrade) ? node->upgrade->rollback_release : "closed");
    }
}

/* Prints a sentence with a text from a node in its middle. */
static void print_sentence(FILE *file, const char *before, const char *text, const char *after)
{
    SCOPED(buf) printable = {};
    text_append_printable(&printable, bytes_of_text(text));
    fprintf(file, "%s%s%s\n", before, buf_text(&printable), after);
}

static void print_table(const struct upgrade_view *view)
{
    SCOPED(table) table = TABLE("NODE", "VERSION", "COMMIT", "SUPPORTS", "USES", "ROLLBACK");
    for (size_t i = 0; i < view->node_count; i++) {
        add_node(&table, &view->nodes[i]);
    }
    table_print(&table);
    putchar('\n');
    if (view->strictest == NULL) {
        puts("rollback is unknown: no node that responds reports its formats");
    } else if (!is_open(view->strictest)) {
        puts("rollback is closed: earlier releases refuse this cluster's data");
    } else {
        print_sentence(stdout, "rollback is open, as far back as ",
                       view->strictest->rollback_release,
                       view->unreachable_count > 0 ? ", for the nodes that respond" : "");
    }
}

static void append_text_field(struct buf *out, const char *name, const char *text)
{
    buf_printf(out, "\"%s\":", name);
    json_append_string(out, bytes_of_text(text));
    buf_append_byte(out, ',');
}

static void append_rollback(struct buf *out, const Raftogram__V1__UpgradeStatus *upgrade)
{
    append_text_field(out, "rollback",
                      upgrade == NULL    ? "unknown"
                      : is_open(upgrade) ? "open"
                                         : "closed");
    append_text_field(out, "rollbackRelease", upgrade != NULL ? upgrade->rollback_release : "");
}

static void append_node(struct buf *out, const struct upgrade_node *node)
{
    const Raftogram__V1__StatusResponse *status = node->status;
    buf_append_byte(out, '{');
    append_text_field(out, "nodeId", node->member->node_id);
    buf_printf(out, "\"isReachable\":%s,", status != NULL ? "true" : "false");
    append_text_field(out, "error", node->error);
    append_text_field(out, "version", status != NULL ? status->version : "");
    append_text_field(out, "commit", status != NULL ? status->commit : "");
    append_text_field(out, "release", node->release);
    append_rollback(out, node->upgrade);
    buf_printf(out, "\"isLimited\":%s,", is_limited(node) ? "true" : "false");
    buf_printf(out, "\"supportedFormat\":%u,\"usedFormat\":%u}", node->supported_format,
               node->upgrade != NULL ? node->upgrade->used_format : 0);
}

static void print_json(const struct upgrade_view *view)
{
    SCOPED(buf) text = {};
    buf_append_byte(&text, '{');
    append_rollback(&text, view->strictest);
    buf_append_text(&text, "\"nodes\":[");
    for (size_t i = 0; i < view->node_count; i++) {
        buf_append_text(&text, i > 0 ? "," : "");
        append_node(&text, &view->nodes[i]);
    }
    buf_append_text(&text, "]}\n");
    output_json_text(buf_text(&text));
}

/* Returns the exit code. */
static int report_unreachable(const struct upgrade_view *view)
{
    (void)fflush(stdout);
    for (size_t i = 0; i < view->node_count; i++) {
        const struct upgrade_node *node = &view->nodes[i];
        if (node->status == NULL) {
            complain("%s did not respond: %s", node->member->node_id, node->error);
        }
    }
    return view->unreachable_count > 0 ? EXIT_UNAVAILABLE : EXIT_DONE;
}

/* Such a node was down when the newer format was first used, so its data_dir has no fence. */
static void warn_of_stuck_nodes(const struct upgrade_view *view)
{
    for (size_t i = 0; view->strictest != NULL && i < view->node_count; i++) {
        const struct upgrade_node *node = &view->nodes[i];
        if (node->status != NULL && node->supported_format != 0 && !is_limited(node) &&
            node->supported_format < view->strictest->used_format) {
            complain("warning: %s runs %s, which cannot read the cluster's new writes: upgrade it",
                     node->member->node_id, node->status->version);
        }
    }
}

/* Returns the exit code. */
static int report_too_old(const struct upgrade_view *view)
{
    int code = EXIT_DONE;
    for (size_t i = 0; i < view->node_count; i++) {
        const struct upgrade_node *node = &view->nodes[i];
        if (node->status != NULL && upgrade_is_too_old(node->status)) {
            complain("%s is too old: " UPGRADE_TOO_OLD_TEXT, node->member->node_id);
            code = EXIT_REFUSED;
        }
    }
    return code;
}

static int show_status(struct cluster *cluster, const struct arguments *arguments)
{
    SCOPED(upgrade_view) view = {};
    upgrade_view_init(&view, cluster, arguments->timeout_ms);
    if (view.node_count == 0) {
        return cluster_report_failures(cluster, view.answers, view.answer_count);
    }
    (arguments->is_json ? print_json : print_table)(&view);
    const int code = report_unreachable(&view);
    warn_of_stuck_nodes(&view);
    return report_too_old(&view) != EXIT_DONE ? EXIT_REFUSED : code;
}

/* ---- finalize ---- */

static bool is_finalized(const struct upgrade_view *view)
{
    return view->strictest != NULL && !is_open(view->strictest);
}

/* The leader decides in any case. This names every member that is in the way. It also stops the
 * call to a leader of the previous release, which would finalize only its own format. Returns an
 * exit code. */
static int check_members(const struct upgrade_view *view)
{
    const unsigned newest = view->newest_format;
    int code = EXIT_DONE;
    for (size_t i = 0; i < view->node_count; i++) {
        const struct upgrade_node *node = &view->nodes[i];
        const char *id = node->member->node_id;
        if (is_limited(node)) {
            complain("%s has cluster.max_format: remove that key and restart the node first", id);
            code = EXIT_REFUSED;
        } else if (node->status != NULL && node->supported_format < newest) {
            complain("%s still runs %s: upgrade it first", id, node->status->version);
            code = EXIT_REFUSED;
        } else if (node->status == NULL && node->supported_format < newest) {
            complain("%s does not respond, and is not known to support command format %u: upgrade "
                     "and start it without cluster.max_format, or remove it",
                     id, newest);
            code = EXIT_REFUSED;
        }
    }
    if (code != EXIT_DONE) {
        complain("the upgrade was not finalized (MEMBER_TOO_OLD)");
    }
    return code;
}

static void print_consequence(const struct upgrade_view *view)
{
    static const char consequence[] =
        ": earlier releases will not start on any data_dir, even one restored from a new backup";
    if (view->strictest == NULL) {
        print_sentence(stderr, "finalizing ends any rollback", "", consequence);
    } else if (is_open(view->strictest)) {
        print_sentence(stderr, "finalizing ends the rollback as far back as ",
                       view->strictest->rollback_release, consequence);
    } else {
        fputs("the rollback was closed already\n", stderr);
    }
}

static int call_finalize(struct cluster *cluster, const struct arguments *arguments)
{
    SCOPED_PROTO Raftogram__V1__FinalizeUpgradeResponse *response = NULL;
    int code = CLUSTER_CALL(cluster, CALL_REPEATABLE, "FinalizeUpgrade", NULL, &response);
    if (code != 0) {
        return code;
    }
    if (arguments->is_json) {
        output_json(&response->base, NULL);
    } else {
        printf("the upgrade is finalized: the cluster uses command format %u\n",
               response->used_format);
    }
    return EXIT_DONE;
}

static int finalize(struct cluster *cluster, const struct arguments *arguments)
{
    bool is_dry_run = (arguments->options & OPTION(DRY_RUN)) != 0;
    SCOPED(upgrade_view) view = {};
    upgrade_view_init(&view, cluster, arguments->timeout_ms);
    int code = is_finalized(&view) ? EXIT_DONE : check_members(&view);
    /* The call itself needs only `operate`, so it is made also without any status. */
    if (view.node_count == 0 && is_dry_run) {
        code = cluster_report_failures(cluster, view.answers, view.answer_count);
    }
    if (code == EXIT_DONE) {
        print_consequence(&view);
    }
    const bool ends_rollback = code == EXIT_DONE && !is_dry_run && !is_finalized(&view);
    if (ends_rollback && prompt_is_attended(arguments)) {
        code = prompt_confirm("the upgrade was not finalized");
    }
    return code != EXIT_DONE || is_dry_run ? code : call_finalize(cluster, arguments);
}

/* ---- the subcommand ---- */

static int run_upgrade(struct cluster *cluster, const struct arguments *arguments)
{
    static const struct action actions[] = {
        {"status", "no argument", 0, 0, 0, show_status},
        {"finalize", "no argument", 0, 0, OPTION(DRY_RUN) | OPTION(YES), finalize},
    };
    const struct action *action =
        action_find(actions, sizeof(actions) / sizeof(actions[0]), arguments);
    if (action == NULL) {
        complain("upgrade takes status or finalize; see raftogramctl upgrade -h");
        return EXIT_USAGE;
    }
    return action_run(action, cluster, arguments);
}

const struct verb verb_upgrade = {
    .name = "upgrade",
    .synopsis = "status|finalize [-dry-run] [-yes]",
    .summary = "Shows what each node runs, or ends the rollback",
    .help =
        "  status      each node's version, commit and command formats, and whether the cluster\n"
        "              can be rolled back. Exits with 3 if a node does not respond.\n"
        "  finalize    makes the cluster use the newest format. This is permanent: earlier\n"
        "              releases then do not start on any data_dir, even one restored from a\n"
        "              new backup. It is refused until every member, replicas included, is\n"
        "              upgraded and has no cluster.max_format. It may be repeated.\n"
        "  -dry-run    check the members, say what finalize would end, and change nothing\n"
        "  -yes        do not ask first on a terminal\n"
        "\n"
        "  SUPPORTS    the newest format that the node can read, or its cluster.max_format. Of an\n"
        "              unreachable node: what it last announced to another member.\n"
        "  USES        the newest format in its log or store\n"
        "  ROLLBACK    the oldest release that can run on its data_dir\n"
        "\n"
        "Examples:\n"
        "  raftogramctl upgrade status\n"
        "  raftogramctl upgrade status -o json | jq -r .rollbackRelease\n"
        "  raftogramctl upgrade finalize\n",
    .operands_min = 1,
    .operands_max = 1,
    .options = OPTION(DRY_RUN) | OPTION(YES),
    .first_operand = "status|finalize",
    .run = run_upgrade,
};
