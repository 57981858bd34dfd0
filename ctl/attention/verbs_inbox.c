/* The subcommand inbox. */
#include "channels/channel.h"
#include "cli/action.h"
#include "cli/complain.h"
#include "cli/field.h"
#include "client/pager.h"
#include "messages/message_output.h"
#include "verbs.h"

#include <stdio.h>
#include <string.h>

#define LIMIT_DEFAULT 20

/* ---- list ---- */

static const char *name_of(Raftogram__V1__InboxItem__Reason reason)
{
    switch (reason) {
    case RAFTOGRAM__V1__INBOX_ITEM__REASON__MENTION:
        return "mention";
    case RAFTOGRAM__V1__INBOX_ITEM__REASON__EVERYONE:
        return "everyone";
    case RAFTOGRAM__V1__INBOX_ITEM__REASON__REPLY:
        return "reply";
    default:
        return "-";
    }
}

static void add_row(struct table *table, const void *value)
{
    const Raftogram__V1__InboxItem *item = value;
    if (item->message != NULL) {
        bool is_edited = item->editor_case == RAFTOGRAM__V1__INBOX_ITEM__EDITOR_EDITOR_ID;
        table_add_text(table, item->is_read ? "no" : "yes");
        table_add_text(table, name_of(item->reason));
        table_add_text(table, item->channel_id);
        message_add_cells(table, item->message, bytes_of_text(item->text),
                          is_edited ? item->editor_id : NULL);
    }
}

static int run_list(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__ListInboxRequest request = RAFTOGRAM__V1__LIST_INBOX_REQUEST__INIT;
    request.unread_only = (arguments->options & OPTION(UNREAD)) != 0;
    request.page_token = field_of_text(arguments->page);
    SCOPED(pager) pager = {
        .cluster = cluster,
        .call = {.method = "ListInbox", .request = &request.base},
        .limit = pager_limit(arguments, LIMIT_DEFAULT),
        .is_json = arguments->is_json,
        .omits_empty_table = true,
        .table = TABLE("UNREAD", "REASON", "CHANNEL", "SEQUENCE", "TIME", "AUTHOR", "MESSAGE"),
        .add_row = add_row,
    };
    const int code = pager_print(&pager);
    if (code != 0 || arguments->is_json) {
        return code;
    }
    (void)fflush(stdout);
    if (pager.has_more) {
        complain("there may be more: -page %s, or -all", pager.cursor);
    } else if (pager.count == 0) {
        complain("no %sitems", request.unread_only ? "unread " : "");
    }
    return EXIT_DONE;
}

/* ---- read ---- */

static uint64_t marked_root(const Raftogram__V1__InboxItem *item)
{
    return item->message->is_thread_only ? item->message->thread_sequence : 0;
}

/* True if the mark of a newer item of the page has passed this one. */
static bool is_covered(const Raftogram__V1__ListInboxResponse *page, size_t at)
{
    const Raftogram__V1__InboxItem *item = page->items[at];
    for (size_t i = 0; i < at; i++) {
        const Raftogram__V1__InboxItem *newer = page->items[i];
        if (newer->message != NULL && strcmp(newer->channel_id, item->channel_id) == 0 &&
            marked_root(newer) == marked_root(item) &&
            newer->message->sequence >= item->message->sequence) {
            return true;
        }
    }
    return false;
}

static int mark_items(struct cluster *cluster, const Raftogram__V1__ListInboxResponse *page)
{
    for (size_t i = 0; i < page->n_items; i++) {
        const Raftogram__V1__InboxItem *item = page->items[i];
        if (item->message == NULL || is_covered(page, i)) {
            continue;
        }
        Raftogram__V1__MarkReadRequest request = RAFTOGRAM__V1__MARK_READ_REQUEST__INIT;
        request.channel_id = item->channel_id;
        request.root_sequence = marked_root(item);
        request.sequence = item->message->sequence;
        int code = channel_call(cluster, CALL_REPEATABLE, "MarkRead", item->channel_id,
                                &request.base, NULL);
        if (code != 0) {
            return code;
        }
    }
    return 0;
}

static int run_read(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__ListInboxRequest request = RAFTOGRAM__V1__LIST_INBOX_REQUEST__INIT;
    request.unread_only = true;
    SCOPED(pager) pager = {.cluster = cluster,
                           .call = {.method = "ListInbox", .request = &request.base}};
    while (pager_next(&pager)) {
        const int code = mark_items(cluster, pager.page);
        if (code != 0) {
            return code;
        }
    }
    if (pager.code == 0) {
        (void)puts(arguments->is_json ? "{}" : "all items are read");
    }
    return pager.code;
}

/* ---- the subcommand ---- */

#define OPTIONS_OF_LIST (OPTION(UNREAD) | OPTION(LIMIT) | OPTION(ALL) | OPTION(PAGE))

static const struct action actions[] = {
    {"list", "no argument", 0, 0, OPTIONS_OF_LIST, run_list},
    {"read", "no argument", 0, 0, 0, run_read},
};

static int run_inbox(struct cluster *cluster, const struct arguments *arguments)
{
    if (arguments->operand_count == 0) {
        return run_list(cluster, arguments);
    }
    return action_dispatch(actions, sizeof(actions) / sizeof(actions[0]), cluster, arguments);
}

const struct verb verb_inbox = {
    .name = "inbox",
    .synopsis = "[list|read] [-unread] [-limit N|-all] [-page P]",
    .summary = "Shows your mentions and the replies to you",
    .help = "  list        shows them, newest first; this is the default\n"
            "    -unread     only the unread ones\n"
            "    -limit N    at most N (default 20)\n"
            "    -all        all of them\n"
            "    -page P     continues an earlier list, which has printed this token\n"
            "  read        marks all as read, and with each what precedes it in its channel or\n"
            "              thread\n"
            "\n"
            "It needs a login with an account.\n"
            "\n"
            "Examples:\n"
            "  raftogramctl inbox -unread\n"
            "  raftogramctl inbox -all -o json | jq -r '.items[].text'\n"
            "  raftogramctl inbox read\n",
    .operands_max = 1,
    .options = OPTIONS_OF_LIST,
    .exclusive = {OPTION(LIMIT) | OPTION(ALL)},
    .first_operand = "list|read",
    .run = run_inbox,
};
