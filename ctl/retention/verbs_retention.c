/* The subcommand retention. */
#include "cli/action.h"
#include "cli/age.h"
#include "cli/complain.h"
#include "cli/plural.h"
#include "cli/prompt.h"
#include "retention/policy.h"
#include "verbs.h"

#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

/* These two are the service's. */
#define DELAY_MS_MAX (366 * AGE_DAY_MS)
#define DELAY_MS_DEFAULT (7 * AGE_DAY_MS)
#define DELAY_MS_NOW 1 /* the service takes 0 for the default */

struct change {
    uint64_t ages_ms[RETENTION_KIND_COUNT];
    bool is_named[RETENTION_KIND_COUNT];
    uint64_t delay_ms; /* 0: not given */
};

/* ---- calls ---- */

static Raftogram__V1__SetRetentionPolicyRequest request_of(const struct change *change)
{
    Raftogram__V1__SetRetentionPolicyRequest request =
        RAFTOGRAM__V1__SET_RETENTION_POLICY_REQUEST__INIT;
    request.public_max_age_ms = change->ages_ms[RETENTION_PUBLIC];
    request.private_max_age_ms = change->ages_ms[RETENTION_PRIVATE];
    request.direct_max_age_ms = change->ages_ms[RETENTION_DIRECT];
    request.delay_ms = change->delay_ms;
    return request;
}

static int call_preview(struct cluster *cluster, const struct change *change,
                        Raftogram__V1__PreviewRetentionPolicyResponse **out)
{
    const Raftogram__V1__SetRetentionPolicyRequest request = request_of(change);
    return CLUSTER_CALL(cluster, CALL_READ, "PreviewRetentionPolicy", &request.base, out);
}

static int load(struct cluster *cluster, struct retention_view *out)
{
    SCOPED_PROTO Raftogram__V1__RetentionPolicyResponse *response = NULL;
    const int code = retention_get(cluster, NULL, &response);
    if (code == 0) {
        *out = retention_view_of(response);
    }
    return code;
}

static void print_table(const struct retention_view *view)
{
    char time[ACCOUNTS_TIME_BYTES];
    char from[ACCOUNTS_TIME_BYTES + 8];
    (void)snprintf(from, sizeof(from), "FROM %s",
                   accounts_format_time(view->effective_unix_ms, time));
    const char *const headers[] = {"KIND", "KEEPS MESSAGES", from};
    const bool is_pending = view->effective_unix_ms != 0;
    SCOPED(table) table = {.headers = headers, .columns = is_pending ? 3 : 2};
    for (size_t kind = 0; kind < RETENTION_KIND_COUNT; kind++) {
        char age[AGE_TEXT_BYTES];
        table_add_text(&table, retention_kind_names[kind]);
        table_add_text(&table, age_format(view->present_ms[kind], age));
        if (is_pending) {
            table_add_text(&table, age_format(view->pending_ms[kind], age));
        }
    }
    table_print(&table);
}

/* A limit of more than a day is rounded up to days. */
static const char *format_limit(uint64_t ms, char out[AGE_TEXT_BYTES])
{
    return age_format(ms > AGE_DAY_MS ? roundup(ms, AGE_DAY_MS) : ms, out);
}

static void print_erasure(const struct retention_view *view)
{
    char limit[AGE_TEXT_BYTES];
    if (view->erase_within_ms != 0) {
        accounts_say(stdout, "What is deleted for good leaves the nodes' disks within %s.",
                     format_limit(view->erase_within_ms, limit));
    }
    if (view->backups_kept_ms != 0) {
        accounts_say(stdout, "What is deleted for good leaves the scheduled backups within %s.",
                     format_limit(view->backups_kept_ms, limit));
    }
}

static void print_pause(int64_t until_ms, bool is_finalized)
{
    char time[ACCOUNTS_TIME_BYTES];
    if (until_ms != 0) {
        accounts_say(stdout, "The cluster was restored, so retention deletes nothing until %s.%s",
                     accounts_format_time(until_ms, time),
                     is_finalized ? ""
                                  : " But until the upgrade is finalized, a send applies its "
                                    "channel's own limits.");
    }
}

static void print_policy(const struct arguments *arguments,
                         const Raftogram__V1__RetentionPolicyResponse *response)
{
    const struct retention_view view = retention_view_of(response);
    if (arguments->is_json) {
        output_json(&response->base, NULL);
    } else {
        print_table(&view);
        print_pause(response->paused_until_unix_ms, view.erase_within_ms != 0);
        print_erasure(&view);
    }
}

static int save(struct cluster *cluster, const struct arguments *arguments,
                const struct change *change)
{
    const Raftogram__V1__SetRetentionPolicyRequest request = request_of(change);
    SCOPED_PROTO Raftogram__V1__RetentionPolicyResponse *response = NULL;
    const int code =
        CLUSTER_CALL(cluster, CALL_ONCE, "SetRetentionPolicy", &request.base, &response);
    if (code == 0) {
        print_policy(arguments, response);
    }
    return code;
}

/* ---- show, cancel ---- */

static int run_show(struct cluster *cluster, const struct arguments *arguments)
{
    SCOPED_PROTO Raftogram__V1__RetentionPolicyResponse *response = NULL;
    const int code = retention_get(cluster, NULL, &response);
    if (code == 0) {
        print_policy(arguments, response);
    }
    return code;
}

static int run_cancel(struct cluster *cluster, const struct arguments *arguments)
{
    struct retention_view view;
    const int code = load(cluster, &view);
    if (code != 0) {
        return code;
    }
    if (view.effective_unix_ms == 0) {
        complain("no change is pending; to stop deleting, run retention set KIND=forever");
        return EXIT_REFUSED;
    }
    struct change change = {0};
    memcpy(change.ages_ms, view.present_ms, sizeof(change.ages_ms));
    return save(cluster, arguments, &change);
}

/* ---- set ---- */

static bool parse_positive(const char *text, uint64_t *out_ms)
{
    return age_parse(text, out_ms) && *out_ms > 0;
}

static int read_age(const char *word, struct change *change)
{
    for (size_t kind = 0; kind < RETENTION_KIND_COUNT; kind++) {
        const char *name = retention_kind_names[kind];
        if (strncmp(word, name, strlen(name)) != 0 || word[strlen(name)] != '=') {
            continue;
        }
        const char *age = word + strlen(name) + 1;
        if (change->is_named[kind]) {
            complain("%s is given more than once", name);
            return EXIT_USAGE;
        }
        if (strcmp(age, "forever") != 0 && !parse_positive(age, &change->ages_ms[kind])) {
            return age_complain(name, "forever, or an age like 12h, 90d, 6w or 2y (100y at most)",
                                age);
        }
        change->is_named[kind] = true;
        return 0;
    }
    complain("retention set takes public=AGE, private=AGE and direct=AGE, not \"%s\"", word);
    return EXIT_USAGE;
}

static int read_change(const struct arguments *arguments, struct change *change)
{
    const char *delay = arguments->delay;
    if (delay != NULL && strcmp(delay, "now") == 0) {
        change->delay_ms = DELAY_MS_NOW;
    } else if (delay != NULL &&
               (!parse_positive(delay, &change->delay_ms) || change->delay_ms > DELAY_MS_MAX)) {
        return age_complain("-delay", "now, or like 12h, 30d or 2w (1y at most)", delay);
    }
    int code = 0;
    for (size_t i = 1; i < arguments->operand_count && code == 0; i++) {
        code = read_age(arguments->operands[i], change);
    }
    return code;
}

static bool deletes_more(const uint64_t *ages_ms, const uint64_t *former_ms)
{
    for (size_t kind = 0; kind < RETENTION_KIND_COUNT; kind++) {
        if (ages_ms[kind] != 0 && (former_ms[kind] == 0 || ages_ms[kind] < former_ms[kind])) {
            return true;
        }
    }
    return false;
}

/* All kinds share one date. Without -delay, a pending one never comes closer, and moves away only
 * to give a shorter age its full delay. */
static int keep_pending_date(struct cluster *cluster, const struct retention_view *view,
                             struct change *change)
{
    /* A policy that deletes nothing takes effect at once, so this reads the cluster's clock. */
    SCOPED_PROTO Raftogram__V1__PreviewRetentionPolicyResponse *clock = NULL;
    const int code = call_preview(cluster, &(struct change){0}, &clock);
    if (code != 0) {
        return code;
    }
    const int64_t left_ms = view->effective_unix_ms - clock->effective_unix_ms;
    const int64_t least_ms =
        deletes_more(change->ages_ms, view->pending_ms) ? (int64_t)DELAY_MS_DEFAULT : DELAY_MS_NOW;
    change->delay_ms = MIN((uint64_t)MAX(left_ms, least_ms), DELAY_MS_MAX);
    return 0;
}

static void explain(FILE *file, const struct retention_view *view, const struct change *change,
                    const Raftogram__V1__PreviewRetentionPolicyResponse *preview)
{
    for (size_t kind = 0; kind < RETENTION_KIND_COUNT; kind++) {
        char former[AGE_TEXT_BYTES];
        char age[AGE_TEXT_BYTES];
        if (change->ages_ms[kind] != view->present_ms[kind]) {
            accounts_say(file, "%s: %s instead of %s", retention_kind_names[kind],
                         age_format(change->ages_ms[kind], age),
                         age_format(view->present_ms[kind], former));
        }
    }
    if (!deletes_more(change->ages_ms, view->present_ms)) {
        accounts_say(file, "This deletes no more than the present policy, and applies at once.");
        return;
    }
    const bool is_now = change->delay_ms == DELAY_MS_NOW;
    char time[ACCOUNTS_TIME_BYTES];
    accounts_say(file,
                 "%s%s, this deletes about %" PRIu64 " message%s in %" PRIu64
                 " conversation%s for good, with their files. Others follow as they age.",
                 is_now ? "At once" : "On ",
                 is_now ? "" : accounts_format_time(preview->effective_unix_ms, time),
                 preview->message_count, plural(preview->message_count),
                 preview->conversation_count, plural(preview->conversation_count));
    if (preview->pin_count > 0) {
        accounts_say(file, "That includes %" PRIu64 " pinned message%s.", preview->pin_count,
                     plural(preview->pin_count));
    }
    if (view->erase_within_ms == 0) {
        accounts_say(file, "Until the upgrade is finalized, any legal hold pauses this.");
    } else if (preview->held_conversation_count > 0) {
        accounts_say(file,
                     "Legal holds cover %" PRIu64 " of these conversations. There the messages "
                     "disappear too, but are kept for exports.",
                     preview->held_conversation_count);
    }
    if (!is_now) {
        accounts_say(file, "Until then, \"raftogramctl retention cancel\" takes it back.");
    }
}

static int show_preview(struct cluster *cluster, const struct arguments *arguments,
                        const struct retention_view *view, const struct change *change)
{
    SCOPED_PROTO Raftogram__V1__PreviewRetentionPolicyResponse *preview = NULL;
    const int code = call_preview(cluster, change, &preview);
    if (code != 0) {
        return code;
    }
    if ((arguments->options & OPTION(DRY_RUN)) == 0) {
        explain(stderr, view, change, preview);
    } else if (arguments->is_json) {
        output_json(&preview->base, NULL);
    } else {
        explain(stdout, view, change, preview);
        puts("This was a dry run: nothing was changed.");
    }
    return 0;
}

/* What is not named stays: the service takes a policy as a whole. */
static int run_set(struct cluster *cluster, const struct arguments *arguments)
{
    struct change change = {0};
    struct retention_view view;
    int code = read_change(arguments, &change);
    code = code != 0 ? code : load(cluster, &view);
    if (code != 0) {
        return code;
    }
    for (size_t kind = 0; kind < RETENTION_KIND_COUNT; kind++) {
        change.ages_ms[kind] = change.is_named[kind] ? change.ages_ms[kind] : view.pending_ms[kind];
    }
    if (change.delay_ms == 0 && view.effective_unix_ms != 0) {
        code = keep_pending_date(cluster, &view, &change);
    }
    code = code != 0 ? code : show_preview(cluster, arguments, &view, &change);
    if (code != 0 || (arguments->options & OPTION(DRY_RUN)) != 0) {
        return code;
    }
    code = deletes_more(change.ages_ms, view.present_ms)
               ? prompt_require_yes(arguments, "the policy was not changed")
               : 0;
    return code != 0 ? code : save(cluster, arguments, &change);
}

#define OPTIONS_OF_SET (OPTION(DELAY) | OPTION(DRY_RUN) | OPTION(YES))

static const struct action actions[] = {
    {"show", "no arguments", 0, 0, 0, run_show},
    {"set", "public=AGE, private=AGE or direct=AGE", 1, RETENTION_KIND_COUNT, OPTIONS_OF_SET,
     run_set},
    {"cancel", "no arguments", 0, 0, 0, run_cancel},
};

static int run_retention(struct cluster *cluster, const struct arguments *arguments)
{
    return action_dispatch(actions, sizeof(actions) / sizeof(actions[0]), cluster, arguments);
}

const struct verb verb_retention = {
    .name = "retention",
    .synopsis = "show|set|cancel [KIND=AGE]...",
    .summary = "Deletes old messages in all conversations",
    .help =
        "  show             shows how long messages are kept, a change that is pending, and when\n"
        "                   deleted data leaves the disks and backups\n"
        "  set KIND=AGE...  KIND is public, private or direct. AGE is forever, or like 12h, 90d,\n"
        "                   6w or 2y (365 days each). Other kinds stay, also if they are pending\n"
        "    -delay D         when a shorter age takes effect: like an age, or now (default 7d)\n"
        "    -dry-run         only says what would be deleted, and when\n"
        "    -yes             does not ask; a shorter age needs it without a terminal\n"
        "  cancel           takes back what is pending\n"
        "\n"
        "A longer age applies at once. All pending ages share one date, which only -delay brings\n"
        "closer. A channel's own shorter limit still applies. Changes need the permission users.\n"
        "\n"
        "Examples:\n"
        "  raftogramctl retention set direct=90d public=2y private=2y -dry-run\n"
        "  raftogramctl retention set direct=90d -delay 30d\n"
        "  raftogramctl retention show -o json | jq .pending\n",
    .operands_min = 1,
    .operands_max = 1 + RETENTION_KIND_COUNT,
    .options = OPTIONS_OF_SET,
    .first_operand = "show|set|cancel",
    .run = run_retention,
};
