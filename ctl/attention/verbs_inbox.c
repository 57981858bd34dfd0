/* The subcommand inbox. */
#include "channels/channel.h"
#include "cli/action.h"
#include "cli/complain.h"
#include "cli/field.h"
#include "messages/message_output.h"
#include "verbs.h"
#include "json/json.h"

#include <stdio.h>
#include <string.h>

#define SERVICE "/raftogram.v1.Messenger/"
#define LIMIT_DEFAULT 20
#define PAGE_ITEMS_MAX 1000

struct listing {
    struct cluster *cluster;
    bool is_json;
    bool is_unread_only;
    uint64_t limit;
    uint64_t pages;
    uint64_t items;        /* of the earlier pages */
    struct buf page_token; /* of the next page */
    struct table table;
    /* Returns 0 or an exit code. */
    int (*take)(struct listing *listing, const Raftogram__V1__ListInboxResponse *page);
};

/* A page may be short or empty, so only the token tells the end. */
static int read_pages(struct listing *listing)
{
    int code = 0;
    do {
        Raftogram__V1__ListInboxRequest request = RAFTOGRAM__V1__LIST_INBOX_REQUEST__INIT;
        Raftogram__V1__ListInboxResponse *page;
        uint64_t left = listing->limit - listing->items;
        request.unread_only = listing->is_unread_only;
        request.limit = left < PAGE_ITEMS_MAX ? (uint32_t)left : PAGE_ITEMS_MAX;
        request.page_token = field_of_text(buf_text(&listing->page_token));
        code = channel_call(listing->cluster, CALL_READ, SERVICE "ListInbox", "", &request.base,
                            &raftogram__v1__list_inbox_response__descriptor, &page);
        if (code != 0) {
            return code;
        }
        code = listing->take(listing, page);
        listing->pages++;
        listing->items += page->n_items;
        buf_reset(&listing->page_token);
        buf_append_text(&listing->page_token, page->next_page_token);
        raftogram__v1__list_inbox_response__free_unpacked(page, NULL);
    } while (code == 0 && listing->page_token.size > 0 && listing->items < listing->limit);
    return code;
}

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

static int print_rows(struct listing *listing, const Raftogram__V1__ListInboxResponse *page)
{
    for (size_t i = 0; i < page->n_items; i++) {
        const Raftogram__V1__InboxItem *item = page->items[i];
        if (item->message != NULL) {
            bool is_edited = item->editor_case == RAFTOGRAM__V1__INBOX_ITEM__EDITOR_EDITOR_ID;
            table_add_text(&listing->table, item->is_read ? "no" : "yes");
            table_add_text(&listing->table, name_of(item->reason));
            table_add_text(&listing->table, item->channel_id);
            message_add_cells(&listing->table, item->message, bytes_of_text(item->text),
                              is_edited ? item->editor_id : NULL);
        }
    }
    if (page->n_items > 0) {
        table_print(&listing->table);
    }
    return 0;
}

/* All pages together are one ListInboxResponse. */
static int print_elements(struct listing *listing, const Raftogram__V1__ListInboxResponse *page)
{
    SCOPED(buf) text = {};
    buf_append_text(&text, listing->pages == 0 ? "{\"items\":[" : "");
    for (size_t i = 0; i < page->n_items; i++) {
        buf_append_text(&text, listing->items + i > 0 ? "," : "");
        json_encode(&page->items[i]->base, JSON_NAMES_CAMEL, &text);
    }
    output_json_text(buf_text(&text));
    return 0;
}

static void print_end(struct listing *listing)
{
    if (listing->is_json) {
        SCOPED(buf) text = {};
        buf_append_text(&text, "],\"nextPageToken\":");
        json_append_string(&text, buf_bytes(&listing->page_token));
        buf_append_text(&text, "}\n");
        output_json_text(buf_text(&text));
        return;
    }
    (void)fflush(stdout);
    if (listing->page_token.size > 0) {
        complain("there may be more: -page %s, or -all", buf_text(&listing->page_token));
    } else if (listing->items == 0) {
        complain("no %sitems", listing->is_unread_only ? "unread " : "");
    }
}

static int run_list(struct cluster *cluster, const struct arguments *arguments)
{
    static const char *const headers[] = {"UNREAD", "REASON", "CHANNEL", "SEQUENCE",
                                          "TIME",   "AUTHOR", "MESSAGE"};
    uint64_t limit = arguments->limit != 0 ? arguments->limit : LIMIT_DEFAULT;
    struct listing listing = {
        .cluster = cluster,
        .is_json = arguments->is_json,
        .is_unread_only = (arguments->options & OPTION(UNREAD)) != 0,
        .limit = arguments->is_all ? UINT64_MAX : limit,
        .table = {.headers = headers, .columns = 7},
        .take = arguments->is_json ? print_elements : print_rows,
    };
    buf_append_text(&listing.page_token, field_of_text(arguments->page));
    int code = read_pages(&listing);
    if (code == 0) {
        print_end(&listing);
    }
    table_finish(&listing.table);
    buf_finish(&listing.page_token);
    return code;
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

static int mark_items(struct listing *listing, const Raftogram__V1__ListInboxResponse *page)
{
    for (size_t i = 0; i < page->n_items; i++) {
        const Raftogram__V1__InboxItem *item = page->items[i];
        if (item->message == NULL || is_covered(page, i)) {
            continue;
        }
        Raftogram__V1__MarkReadRequest request = RAFTOGRAM__V1__MARK_READ_REQUEST__INIT;
        ProtobufCMessage *response;
        request.channel_id = item->channel_id;
        request.root_sequence = marked_root(item);
        request.sequence = item->message->sequence;
        int code =
            channel_call(listing->cluster, CALL_REPEATABLE, SERVICE "MarkRead", item->channel_id,
                         &request.base, &raftogram__v1__mark_read_response__descriptor, &response);
        if (code != 0) {
            return code;
        }
        protobuf_c_message_free_unpacked(response, NULL);
    }
    return 0;
}

static int run_read(struct cluster *cluster, const struct arguments *arguments)
{
    struct listing listing = {
        .cluster = cluster, .is_unread_only = true, .limit = UINT64_MAX, .take = mark_items};
    int code = read_pages(&listing);
    if (code == 0) {
        (void)puts(arguments->is_json ? "{}" : "all items are read");
    }
    buf_finish(&listing.page_token);
    return code;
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
    const struct action *action =
        action_find(actions, sizeof(actions) / sizeof(actions[0]), arguments);
    if (action == NULL) {
        complain("inbox is followed by list or read, not by \"%s\"; see raftogramctl inbox -h",
                 arguments->operands[0]);
        return EXIT_USAGE;
    }
    return action_run(action, cluster, arguments);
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
