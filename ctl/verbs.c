/* The table of verbs, the help that is made from it, and the verbs that need no cluster. */
#include "verbs.h"

#include "base/version.h"
#include "cli/complain.h"
#include "completion.h"

#include <string.h>

/* In the order in which help lists them. */
const struct verb *const verbs_all[] = {
    &verb_status,     &verb_channels,     &verb_channel,       &verb_create,
    &verb_send,       &verb_dm,           &verb_conversations, &verb_schedule,
    &verb_remind,     &verb_scheduled,    &verb_history,       &verb_tail,
    &verb_search,     &verb_inbox,        &verb_pin,           &verb_file,
    &verb_call,       &verb_hook,         &verb_app,           &verb_get,
    &verb_put,        &verb_del,          &verb_keys,          &verb_transfer_leader,
    &verb_member,     &verb_backup,       &verb_verify,        &verb_compact,
    &verb_upgrade,    &verb_login,        &verb_logout,        &verb_whoami,
    &verb_totp,       &verb_user,         &verb_end_user,      &verb_group,
    &verb_invite,     &verb_mail,         &verb_events,        &verb_retention,
    &verb_hold,       &verb_organization, &verb_emoji,         &verb_notifications,
    &verb_import,     &verb_export,       &verb_token,         &verb_init,
    &verb_completion, &verb_version,      &verb_help,          NULL,
};
#define VERBS_COUNT (sizeof(verbs_all) / sizeof(verbs_all[0]) - 1)

/* ---- help ---- */

#define VERB_COLUMN_WIDTH 46
#define OVERVIEW_WIDTH 100
#define FLAG_COLUMN_WIDTH 23

static const char intro[] =
    "Usage: raftogramctl [FLAG]... VERB [ARGUMENT]... [FLAG]...\n"
    "\n"
    "Calls a raftogram cluster. Give the address of any node: raftogramctl finds the leader.\n"
    "\n";

static const char exit_codes[] =
    "\n"
    "Exit codes: 0 done, 1 failed or not found, 2 wrong usage, 3 cluster unavailable.\n";

static const char examples[] =
    "\n"
    "Examples:\n"
    "  raftogramctl status\n"
    "  raftogramctl create general -name \"General\"\n"
    "  raftogramctl send general \"Hello\" -author alice\n"
    "  raftogramctl tail general\n"
    "  raftogramctl -addr 10.0.0.1:9000,10.0.0.2:9000 history general -all -o json\n"
    "\n"
    "More: raftogramctl help VERB\n";

static void print_flag(const struct flag *flag, FILE *file)
{
    char left[64];
    snprintf(left, sizeof(left), "-%s%s%s%s%s", flag->name, flag->alias == NULL ? "" : ", -",
             flag->alias == NULL ? "" : flag->alias, flag->value == NULL ? "" : " ",
             flag->value == NULL ? "" : flag->value);
    fprintf(file, "  %-*s %s\n", FLAG_COLUMN_WIDTH, left, flag->summary);
    if (flag->note != NULL) {
        fprintf(file, "  %-*s %s\n", FLAG_COLUMN_WIDTH, "", flag->note);
    }
}

/* Prints the flags that every verb takes. */
static void print_flags(FILE *file)
{
    fputs(
        "\nFlags, before or after the verb, with one or two dashes, -flag VALUE or -flag=VALUE:\n",
        file);
    for (size_t i = 0; i < FLAGS_FIRST_OPTION; i++) {
        print_flag(&flags[i], file);
    }
    fprintf(file, "  %-*s %s\n", FLAG_COLUMN_WIDTH, "--", "ends the flags");
    fputs(exit_codes, file);
}

void verbs_print_overview(FILE *file)
{
    fputs(intro, file);
    for (size_t i = 0; i < VERBS_COUNT; i++) {
        const char *synopsis = verbs_all[i]->synopsis;
        int width = fprintf(file, "  %s ", verbs_all[i]->name);
        int room = OVERVIEW_WIDTH - width;
        const char *cut =
            (int)strlen(synopsis) > room ? memrchr(synopsis, '[', (size_t)room) : NULL;
        if (cut != NULL && cut > synopsis) {
            fprintf(file, "%.*s\n%*s", (int)(cut - synopsis) - 1, synopsis, width, "");
            synopsis = cut;
        }
        width += fprintf(file, "%s", synopsis);
        if (width + 2 > VERB_COLUMN_WIDTH) {
            putc('\n', file);
            width = 0;
        }
        fprintf(file, "%*s%s\n", VERB_COLUMN_WIDTH - width, "", verbs_all[i]->summary);
    }
    print_flags(file);
    fputs(examples, file);
}

void verbs_print_help(const struct verb *verb)
{
    printf("Usage: raftogramctl %s%s%s [FLAG]...\n\n%s.\n\n%s", verb->name,
           verb->synopsis[0] == '\0' ? "" : " ", verb->synopsis, verb->summary, verb->help);
    print_flags(stdout);
}

static int run_help(struct cluster *cluster, const struct arguments *arguments)
{
    if (arguments->operand_count == 0) {
        verbs_print_overview(stdout);
        return EXIT_DONE;
    }
    const struct verb *verb = verb_find(verbs_all, arguments->operands[0]);
    if (verb == NULL) {
        return EXIT_USAGE;
    }
    verbs_print_help(verb);
    return EXIT_DONE;
}

const struct verb verb_help = {
    .name = "help",
    .synopsis = "[VERB]",
    .summary = "Explains a verb, with examples",
    .help = "Examples:\n"
            "  raftogramctl help tail\n",
    .operands_max = 1,
    .is_local = true,
    .first_operand = "verb",
    .run = run_help,
};

/* ---- completion ---- */

static int run_completion(struct cluster *cluster, const struct arguments *arguments)
{
    const char *shell = arguments->operands[0];
    if (!completion_print(shell, verbs_all, VERBS_COUNT)) {
        complain(
            "no completion for the shell \"%s\", only for bash, zsh and fish; see raftogramctl "
            "completion -h",
            shell);
        return EXIT_USAGE;
    }
    return EXIT_DONE;
}

const struct verb verb_completion = {
    .name = "completion",
    .synopsis = "bash|zsh|fish",
    .summary = "Prints the completion script for a shell",
    .help = "It completes verbs, flags, channels, keys and nodes. It asks the cluster of -addr or\n"
            "$RAFTOGRAM_ADDR for them, within one second.\n"
            "\n"
            "Examples:\n"
            "  source <(raftogramctl completion bash)\n"
            "  raftogramctl completion zsh > ~/.zfunc/_raftogramctl\n"
            "  raftogramctl completion fish | source\n",
    .operands_min = 1,
    .operands_max = 1,
    .is_local = true,
    .first_operand = "bash|zsh|fish",
    .run = run_completion,
};

/* ---- version ---- */

static int run_version(struct cluster *cluster, const struct arguments *arguments)
{
    if (arguments->is_json) {
        printf("{\"version\":\"" RAFTOGRAM_VERSION "\",\"commit\":\"%s\"}\n", version_commit);
    } else {
        /* Scripts compare all of stdout with the version, so the commit goes to stderr. */
        puts("raftogramctl " RAFTOGRAM_VERSION);
        fflush(stdout);
        fprintf(stderr, "commit %s\n", version_commit);
    }
    return EXIT_DONE;
}

const struct verb verb_version = {
    .name = "version",
    .synopsis = "",
    .summary = "Prints the version of raftogramctl",
    .help = "The commit follows on stderr, or as a field with -o json. status shows the version\n"
            "and the commit of each node.\n"
            "\n"
            "Examples:\n"
            "  raftogramctl version\n",
    .is_local = true,
    .run = run_version,
};
