/* The subcommand events. */
#include "accounts/accounts.h"
#include "admin_events/methods.h"
#include "cli/complain.h"
#include "cli/field.h"
#include "verbs.h"

#include "json/json.h"

#include <string.h>

#define LIMIT_DEFAULT 100
#define PAGE_EVENTS_MAX 1000

struct listing {
    bool is_json;
    const char *actor_id; /* NULL: any, as the next */
    const char *target;
    struct table table;
    struct buf elements; /* of the JSON array */
    struct buf page_token;
    uint64_t count;
};

static bool may_lack_target(const char *method)
{
    for (const char *const *name = methods_with_optional_target; *name != NULL; name++) {
        if (strcmp(*name, method) == 0) {
            return true;
        }
    }
    return false;
}

static void add_event(struct listing *listing, const Raftogram__V1__AdminEvent *event)
{
    char time[ACCOUNTS_TIME_BYTES];
    if (listing->is_json) {
        buf_append_text(&listing->elements, listing->count > 0 ? "," : "");
        json_encode(&event->base, JSON_NAMES_CAMEL, &listing->elements);
    } else {
        table_add_text(&listing->table, accounts_format_time(event->unix_ms, time));
        table_add_text(&listing->table, event->actor_id[0] != '\0' ? event->actor_id : "(server)");
        table_add_text(&listing->table, event->method);
        const char *absent = may_lack_target(event->method) ? "-" : "(private)";
        table_add_text(&listing->table, event->target[0] != '\0' ? event->target : absent);
        table_add_text(
            &listing->table,
            event->change_case == RAFTOGRAM__V1__ADMIN_EVENT__CHANGE_DETAIL ? event->detail : "-");
    }
    listing->count++;
}

static int add_page(struct cluster *cluster, uint64_t limit, struct listing *listing)
{
    Raftogram__V1__ListAdminEventsRequest request = RAFTOGRAM__V1__LIST_ADMIN_EVENTS_REQUEST__INIT;
    request.limit = limit < PAGE_EVENTS_MAX ? (uint32_t)limit : PAGE_EVENTS_MAX;
    request.page_token = field_of_text(buf_text(&listing->page_token));
    request.actor_id = field_of_text(listing->actor_id);
    request.target = field_of_text(listing->target);
    const struct cluster_call call = {
        .kind = CALL_READ,
        .path = ACCOUNTS_PATH("ListAdminEvents"),
        .request = &request.base,
        .response = &raftogram__v1__list_admin_events_response__descriptor,
    };
    Raftogram__V1__ListAdminEventsResponse *page;
    int code = cluster_call(cluster, &call, (ProtobufCMessage **)&page);
    if (code != 0) {
        return code;
    }
    for (size_t i = 0; i < page->n_events; i++) {
        add_event(listing, page->events[i]);
    }
    buf_reset(&listing->page_token);
    buf_append_text(&listing->page_token, page->next_page_token);
    raftogram__v1__list_admin_events_response__free_unpacked(page, NULL);
    return 0;
}

static int print(struct listing *listing)
{
    if (!listing->is_json) {
        table_print(&listing->table);
        if (listing->page_token.size > 0) {
            (void)fflush(stdout);
            complain("there are more: -page %s, or -all", buf_text(&listing->page_token));
        }
        return EXIT_DONE;
    }
    SCOPED(buf) text = {};
    buf_printf(&text, "{\"events\":[%s],\"nextPageToken\":", buf_text(&listing->elements));
    json_append_string(&text, buf_bytes(&listing->page_token));
    buf_append_text(&text, "}");
    const bool has_failed = buf_failed(&text) || buf_failed(&listing->elements);
    if (has_failed) {
        complain("out of memory");
    } else {
        output_json_text(buf_text(&text));
        putchar('\n');
    }
    return has_failed ? EXIT_REFUSED : EXIT_DONE;
}

static int run_events(struct cluster *cluster, const struct arguments *arguments)
{
    static const char *const headers[] = {"TIME", "ACTOR", "METHOD", "TARGET", "DETAIL"};
    struct listing listing = {.is_json = arguments->is_json,
                              .actor_id = arguments->actor,
                              .target = arguments->target,
                              .table = {.headers = headers, .columns = 5}};
    buf_append_text(&listing.page_token, field_of_text(arguments->page));
    uint64_t limit = arguments->limit != 0 ? arguments->limit : LIMIT_DEFAULT;
    limit = arguments->is_all ? UINT64_MAX : limit;
    int code;
    do {
        code = add_page(cluster, limit - listing.count, &listing);
    } while (code == 0 && listing.page_token.size > 0 && listing.count < limit);
    code = code == 0 ? print(&listing) : code;
    table_finish(&listing.table);
    buf_finish(&listing.elements);
    buf_finish(&listing.page_token);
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
