/* The subcommand events. */
#include "accounts/accounts.h"
#include "admin_events/methods.h"
#include "cli/complain.h"
#include "cli/field.h"
#include "client/pager.h"
#include "verbs.h"

#include <string.h>

#define LIMIT_DEFAULT 100

static bool may_lack_target(const char *method)
{
    for (const char *const *name = methods_with_optional_target; *name != NULL; name++) {
        if (strcmp(*name, method) == 0) {
            return true;
        }
    }
    return false;
}

static void add_event(struct table *table, const void *item)
{
    const Raftogram__V1__AdminEvent *event = item;
    char time[ACCOUNTS_TIME_BYTES];
    table_add_text(table, accounts_format_time(event->unix_ms, time));
    table_add_text(table, event->actor_id[0] != '\0' ? event->actor_id : "(server)");
    table_add_text(table, event->method);
    const char *absent = may_lack_target(event->method) ? "-" : "(private)";
    table_add_text(table, event->target[0] != '\0' ? event->target : absent);
    const bool has_detail = event->change_case == RAFTOGRAM__V1__ADMIN_EVENT__CHANGE_DETAIL;
    table_add_text(table, has_detail ? event->detail : "-");
}

static int run_events(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__ListAdminEventsRequest request = RAFTOGRAM__V1__LIST_ADMIN_EVENTS_REQUEST__INIT;
    request.page_token = field_of_text(arguments->page);
    request.actor_id = field_of_text(arguments->actor);
    request.target = field_of_text(arguments->target);
    SCOPED(pager) pager = {
        .cluster = cluster,
        .call = {.method = "ListAdminEvents", .request = &request.base},
        .limit = pager_limit(arguments, LIMIT_DEFAULT),
        .is_json = arguments->is_json,
        .is_printed_at_end = true,
        .table = TABLE("TIME", "ACTOR", "METHOD", "TARGET", "DETAIL"),
        .add_row = add_event,
    };
    const int code = pager_print(&pager);
    if (pager.has_more && !arguments->is_json) {
        (void)fflush(stdout);
        complain("there are more: -page %s, or -all", pager.cursor);
    }
    return code;
}

const struct verb verb_events = {
    .name = "events",
    .synopsis = "[-actor U] [-target ID] [-limit N|-all] [-page P]",
    .summary = "Shows who changed accounts and channels",
    .help =
        "  -actor U    only what this user did\n"
        "  -target ID  only events about this account, group or channel\n"
        "  -limit N    at most N, newest first (default 100)\n"
        "  -all        all that the cluster keeps\n"
        "  -page P     continues an earlier list, which has printed this token\n"
        "\n"
        "Only admins may. The id of a private channel shows only with conversations: [manage].\n"
        "\n"
        "Examples:\n"
        "  raftogramctl events\n"
        "  raftogramctl events -all -target general\n",
    .options = OPTION(LIMIT) | OPTION(ALL) | OPTION(PAGE) | OPTION(ACTOR) | OPTION(TARGET),
    .exclusive = {OPTION(LIMIT) | OPTION(ALL)},
    .run = run_events,
};
